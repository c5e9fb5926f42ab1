# A bot under `member-agent exec`: three Nomad clients that share its shards, each with a node. See docs/operating/containers.md.
# Build the bot's image from a file in deploy/images, and change what is marked with "your".
#
# Set max_kill_timeout = "130s" in the `client` block of each Nomad client. Its default of 30 s would cut a handover short.
# Then make the secrets, once:
#
#   WORKER=$(openssl rand -hex 24) READ=$(openssl rand -hex 24)
#   nomad var put nomad/jobs/bot discord_token="$DISCORD_TOKEN" \
#     group_key="$(member-agent keygen)" token="$(openssl rand -hex 24)" \
#     worker_tokens="$WORKER" worker_token="$WORKER" read_tokens="$READ"
#   nomad job run rollcall.nomad.hcl
#
# The nodes accept the lists in worker_tokens and read_tokens. Bots send worker_token. Give $READ to browsers and Prometheus.
job "bot" {
  group "bot" {
    count = 3 # your number of clients; at least 3

    # Raise this after you change a secret, and run the job again. The templates restart nothing, because they would restart
    # all nodes at once.
    meta {
      secrets_version = "1"
    }

    constraint {
      distinct_hosts = true
    }

    # With the Nomad Autoscaler, and Prometheus as its APM: as many clients as the load and a failover need.
    scaling {
      enabled = false
      min     = 3
      max     = 3 # your number of clients

      policy {
        # Only running clients count, so the hour outlasts a restart. An empty result changes nothing.
        check "hosts" {
          source = "prometheus"
          query  = "max(max_over_time(rollcall_wished_hosts{application=\"default\"}[1h]))"

          strategy "pass-through" {}
        }
      }
    }

    # The clients that may run the bot. List the same ones in ROLLCALL_JOIN below.
    constraint {
      attribute = "${attr.unique.network.ip-address}"
      operator  = "set_contains_any"
      value     = "10.0.0.1,10.0.0.2,10.0.0.3" # your clients
    }

    # One client at a time, so that a majority of the voters stays.
    update {
      max_parallel     = 1
      health_check     = "checks"
      min_healthy_time = "15s"

      # The first start of a large bot waits for Discord's identify limit.
      healthy_deadline  = "15m"
      progress_deadline = "20m"
    }

    # A node that cannot join, or has not taken over the vote of a lost disk, stops the deployment.
    service {
      name     = "rollcall"
      provider = "nomad"
      port     = "http"

      check {
        type     = "http"
        path     = "/readyz/joined"
        interval = "2s"
        timeout  = "2s"
      }
    }

    # The next client stops only when this one can take its clusters.
    service {
      name     = "bot"
      provider = "nomad"
      port     = "ready"

      check {
        type     = "http"
        path     = "/readyz"
        interval = "2s"
        timeout  = "2s"
      }
    }

    # Keep the ports static: ROLLCALL_JOIN and the bot name them. Open the first for UDP and TCP.
    network {
      mode = "host"
      port "gossip" {
        static = 9189
      }
      port "http" {
        static = 9190
      }
      port "ready" {
        static = 9188
      }
    }

    # Keeps the state of the node and of `exec` when the job changes. A node that moves to another client begins anew.
    ephemeral_disk {
      sticky = true
    }

    task "rollcall" {
      driver       = "docker"
      kill_timeout = "15s"

      # It starts before the bot, and ends after it.
      lifecycle {
        hook    = "prestart"
        sidecar = true
      }

      config {
        image        = "rollcall:0.8.0" # in your registry
        network_mode = "host"
      }

      env {
        ROLLCALL_NAME           = "${node.unique.name}"
        ROLLCALL_REGION         = "${node.datacenter}"
        ROLLCALL_STATE_DIR      = "${NOMAD_ALLOC_DIR}/data/rollcall"
        ROLLCALL_GROUP_KEY_FILE = "${NOMAD_SECRETS_DIR}/group-key"
        ROLLCALL_TOKEN_FILE     = "${NOMAD_SECRETS_DIR}/token"

        ROLLCALL_WORKER_TOKEN_FILE = "${NOMAD_SECRETS_DIR}/worker-tokens"
        ROLLCALL_READ_TOKEN_FILE   = "${NOMAD_SECRETS_DIR}/read-tokens"

        # With IPv6, write the clients as [fd00::1]:9189.
        ROLLCALL_JOIN   = "10.0.0.1:9189,10.0.0.2:9189,10.0.0.3:9189" # your clients
        ROLLCALL_GOSSIP = "0.0.0.0:9189"
        ROLLCALL_HTTP   = "[::]:9190"

        # Otherwise the first client would found a second mesh if it lost its disk and could not reach the others.
        ROLLCALL_BOOTSTRAP_EXPECT = "3"

        # Only for a new mesh. Later, use `member-agent resize`.
        ROLLCALL_MAX_SHARDS = "2" # your shards

        ROLLCALL_WITHOUT_MAJORITY = "witness"
        ROLLCALL_FAILOVER         = "fast"
      }

      # 10001 is the user of the image.
      template {
        destination = "secrets/group-key"
        data        = "{{ with nomadVar \"nomad/jobs/bot\" }}{{ .group_key }}{{ end }}"
        change_mode = "noop"
        perms       = "0400"
        uid         = 10001
        gid         = 10001
      }

      template {
        destination = "secrets/token"
        data        = "{{ with nomadVar \"nomad/jobs/bot\" }}{{ .token }}{{ end }}"
        change_mode = "noop"
        perms       = "0400"
        uid         = 10001
        gid         = 10001
      }

      template {
        destination = "secrets/worker-tokens"
        data        = "{{ with nomadVar \"nomad/jobs/bot\" }}{{ .worker_tokens }}{{ end }}"
        change_mode = "noop"
        perms       = "0400"
        uid         = 10001
        gid         = 10001
      }

      template {
        destination = "secrets/read-tokens"
        data        = "{{ with nomadVar \"nomad/jobs/bot\" }}{{ .read_tokens }}{{ end }}"
        change_mode = "noop"
        perms       = "0400"
        uid         = 10001
        gid         = 10001
      }

      resources {
        cpu    = 50
        memory = 64
      }
    }

    task "bot" {
      driver = "docker"

      # Twice --stop-timeout and 10 s: the clusters move to other clients, and then the programs end.
      kill_timeout = "130s"

      # Other drivers send SIGINT, which stops `exec` without a handover.
      kill_signal = "SIGTERM"

      config {
        image        = "bot" # your bot
        network_mode = "host"

        # `exec` is process 1: it reaps orphans and handles signals, so the container needs no init.
        entrypoint = [
          "member-agent", "exec", "--processes=auto", "--restart=always", "--rest-limit=50", "--stop-timeout=60s",
          "--ready-http=[::]:9188", "--",
        ]
        args = ["python", "bot.py"] # your program
      }

      # In a rollout, a client runs up to twice its even share of the processes.
      resources {
        cpu    = 500
        memory = 1024 # your bot's need
      }

      template {
        destination = "secrets/rollcall.env"
        env         = true
        change_mode = "noop"
        perms       = "0400"
        data        = <<-END
          DISCORD_TOKEN={{ with nomadVar "nomad/jobs/bot" }}{{ .discord_token }}{{ end }}
          SECRET_KEY={{ with nomadVar "nomad/jobs/bot" }}{{ .worker_token }}{{ end }}
          ARGUS_FLEET_TOKEN={{ with nomadVar "nomad/jobs/bot" }}{{ .worker_token }}{{ end }}
          END
      }

      env {
        ROLLCALL_URL = "http://127.0.0.1:9190"

        # `exec` notes its clusters here, to start them after a reboot without a majority.
        STATE_DIRECTORY = "${NOMAD_ALLOC_DIR}/data/rollcall-bot"

        # Only for a bot with argus-dpy.
        ARGUS_CLUSTER_ID  = "bot-${NOMAD_ALLOC_INDEX}"
        ARGUS_FLEET_URL   = "http://127.0.0.1:9190"
        ARGUS_FLEET_GROUP = "${node.datacenter}"
      }
    }
  }
}
