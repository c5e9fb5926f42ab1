# A bot of three processes on three Nomad clients, each with a node beside it. Change what is marked with "your". Then make
# the secrets, once:
#
#   nomad var put nomad/jobs/bot group_key="$(member-agent keygen)" token="$(openssl rand -hex 24)"
#   nomad job run rollcall.nomad.hcl
job "bot" {
  group "bot" {
    count = 3

    constraint {
      distinct_hosts = true
    }

    # With the Nomad Autoscaler, and Prometheus as its APM: as many processes as the bot has shards. Take `distinct_hosts` and
    # the fixed ports out if there are more than clients.
    scaling {
      enabled = false
      min     = 3
      max     = 20

      policy {
        check "shards" {
          source = "prometheus"
          query  = "max(rollcall_wished_replicas{application=\"default\"})"

          strategy "pass-through" {}
        }
      }
    }

    # The clients of ROLLCALL_JOIN below. The first of them must run a node, because it chooses the voters.
    constraint {
      attribute = "${attr.unique.network.ip-address}"
      operator  = "set_contains_any"
      value     = "10.0.0.1,10.0.0.2,10.0.0.3" # your clients
    }

    # One process at a time, so that a majority of the voters stays.
    update {
      max_parallel = 1
    }

    network {
      mode = "host"
      port "gossip" {
        static = 9189
      }
      port "http" {
        static = 9190
      }
    }

    # Keeps the state of a node when the job changes. A node that moves to another client begins anew.
    ephemeral_disk {
      sticky = true
    }

    task "rollcall" {
      driver = "docker"

      # It starts before the bot, and ends after it.
      lifecycle {
        hook    = "prestart"
        sidecar = true
      }

      config {
        image        = "rollcall:0.4.0" # in your registry
        network_mode = "host"
      }

      env {
        ROLLCALL_NAME           = "${node.unique.name}"
        ROLLCALL_REGION         = "${node.datacenter}"
        ROLLCALL_GOSSIP         = "${NOMAD_ADDR_gossip}"
        ROLLCALL_JOIN           = "10.0.0.1:9189,10.0.0.2:9189,10.0.0.3:9189" # your clients
        ROLLCALL_STATE_DIR      = "${NOMAD_ALLOC_DIR}/data/rollcall"
        ROLLCALL_GROUP_KEY_FILE = "${NOMAD_SECRETS_DIR}/group-key"
        ROLLCALL_TOKEN_FILE     = "${NOMAD_SECRETS_DIR}/token"
      }

      template {
        destination = "secrets/group-key"
        data        = "{{ with nomadVar \"nomad/jobs/bot\" }}{{ .group_key }}{{ end }}"
      }

      template {
        destination = "secrets/token"
        data        = "{{ with nomadVar \"nomad/jobs/bot\" }}{{ .token }}{{ end }}"
      }

      resources {
        cpu    = 50
        memory = 64
      }
    }

    task "bot" {
      driver = "docker"

      config {
        image        = "bot" # your bot
        network_mode = "host"
      }

      template {
        destination = "secrets/rollcall.env"
        env         = true
        data        = <<-END
          ARGUS_FLEET_URL=http://127.0.0.1:9190
          ARGUS_FLEET_TOKEN={{ with nomadVar "nomad/jobs/bot" }}{{ .token }}{{ end }}
          END
      }

      env {
        CLUSTER_ID        = "bot-${NOMAD_ALLOC_INDEX}"
        ARGUS_FLEET_GROUP = "${node.datacenter}"
      }
    }
  }
}
