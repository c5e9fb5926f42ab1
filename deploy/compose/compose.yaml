# A bot under `member-agent exec` with a node beside it, on each of your hosts. See docs/operating/containers.md.
# Build the bot's image from a file in deploy/images, and change what is marked with "your".
#
#   echo "ARGUS_CLUSTER_ID=$(hostname)" >>.env                          # on every host
#   docker compose run --rm --user root rollcall init --max-shards 2    # on the first host, with your shards
#   docker compose run --rm --user root rollcall init --join            # on each other host
#
# `init` prints a line ARGUS_FLEET_TOKEN=... Add it to .env, and also DISCORD_TOKEN=... Then, on every host:
#
#   docker compose up --detach
services:
  rollcall:
    image: rollcall:0.8.0
    command: run --config /etc/rollcall/rollcall.json
    # Nodes on other hosts must reach this one at its own address.
    network_mode: host
    restart: unless-stopped
    stop_grace_period: 15s
    volumes:
      - settings:/etc/rollcall
      - state:/var/lib/rollcall

  bot:
    image: bot # your bot
    # `exec` is process 1: it reaps orphans and handles signals, so the container needs no init.
    entrypoint:
      - member-agent
      - exec
      - --processes=auto
      - --restart=always
      - --rest-limit=50
      - --stop-timeout=60s
      - --ready-http=127.0.0.1:9188
      - --
    command: [python, bot.py] # your program
    network_mode: host
    restart: unless-stopped
    # Compose stops the bot before its node. Docker's engine does not, so run `docker compose stop bot` before a reboot.
    depends_on: [rollcall]
    # Twice --stop-timeout and 10 s: the clusters move to other hosts, and then the programs end.
    stop_grace_period: 130s
    healthcheck:
      # Slim images have bash, but no curl.
      test:
        - CMD
        - bash
        - -c
        - exec 3<>/dev/tcp/127.0.0.1/9188 && printf 'GET /readyz HTTP/1.0\r\n\r\n' >&3 && grep -q '200 OK' <&3
      interval: 5s
      start_period: 15m
    volumes:
      - bot-state:/var/lib/rollcall-bot
    environment:
      # `exec` notes its clusters here, to start them after a reboot without a majority.
      STATE_DIRECTORY: /var/lib/rollcall-bot
      DISCORD_TOKEN: ${DISCORD_TOKEN-}
      ROLLCALL_URL: http://127.0.0.1:9190
      SECRET_KEY: ${ARGUS_FLEET_TOKEN-}
      # Only for a bot with argus-dpy.
      ARGUS_CLUSTER_ID: ${ARGUS_CLUSTER_ID:?add a unique name for this bot to .env}
      ARGUS_FLEET_URL: http://127.0.0.1:9190
      ARGUS_FLEET_TOKEN: ${ARGUS_FLEET_TOKEN-}
      ARGUS_FLEET_GROUP: default # your region

volumes:
  settings:
  state:
  bot-state:
