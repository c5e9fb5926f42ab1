# A bot with a node beside it, on each of your hosts. Three hosts make two shards and a spare. See docs/containers.md.
# Change what is marked with "your", and leave out --max-shards if your bot chooses its shards itself.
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
    image: rollcall:0.6.0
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
    network_mode: host
    restart: unless-stopped
    init: true
    # The bot stops before its node: it finishes its handlers and gives its shard back.
    depends_on: [rollcall]
    stop_grace_period: 30s
    environment:
      DISCORD_TOKEN: ${DISCORD_TOKEN-}
      # For rollcall-discord.
      ROLLCALL_URL: http://127.0.0.1:9190
      SECRET_KEY: ${ARGUS_FLEET_TOKEN-}
      # For argus-dpy.
      ARGUS_CLUSTER_ID: ${ARGUS_CLUSTER_ID:?add a unique name for this bot to .env}
      ARGUS_FLEET_URL: http://127.0.0.1:9190
      ARGUS_FLEET_TOKEN: ${ARGUS_FLEET_TOKEN-}
      ARGUS_FLEET_GROUP: default # your region

volumes:
  settings:
  state:
