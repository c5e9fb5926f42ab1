# A bot with a node beside it, on each of your hosts. Change what is marked with "your".
#
#   docker compose run --rm --user root rollcall init           # on the first host
#   docker compose run --rm --user root rollcall init --join    # on each other host
#   docker compose up --detach                                  # on every host
#
# `init` prints the token. Put it into the file .env: ARGUS_FLEET_TOKEN=...
services:
  rollcall:
    image: rollcall:0.4.0
    command: run --config /etc/rollcall/rollcall.json
    # Nodes on other hosts must reach this one at its own address.
    network_mode: host
    restart: unless-stopped
    volumes:
      - settings:/etc/rollcall
      - state:/var/lib/rollcall

  bot:
    image: bot # your bot
    network_mode: host
    restart: unless-stopped
    environment:
      ARGUS_FLEET_URL: http://127.0.0.1:9190
      ARGUS_FLEET_TOKEN: ${ARGUS_FLEET_TOKEN-}
      ARGUS_FLEET_GROUP: default # your region

volumes:
  settings:
  state:
