# The image of a discord.js bot, with member-agent and the adapter. Copy this file into the bot's folder as Dockerfile, list
# .env and node_modules in .dockerignore, and run `docker build --tag bot .`. See docs/operating/containers.md.
FROM rollcall:0.8.0 AS rollcall

# member-agent is static, so the base image can also be Alpine.
FROM node:22-bookworm-slim
COPY --from=rollcall /usr/bin/member-agent /usr/bin/
COPY --from=rollcall /usr/share/doc/rollcall /usr/share/doc/rollcall
# The witness asks Discord over HTTPS, and cannot use the root certificates inside Node.js.
COPY --from=rollcall /etc/ssl/certs/ca-certificates.crt /etc/ssl/certs/
COPY --from=rollcall /usr/share/rollcall/adapters/discord.js /usr/share/rollcall/adapters/discord.js
# Mount a volume here for the state of `exec`. Docker gives a new volume the owner of this directory.
ENV STATE_DIRECTORY=/var/lib/rollcall-bot
RUN install -d -o 10001 -m 700 "$STATE_DIRECTORY"
WORKDIR /bot
COPY package*.json ./
# package.json may name Rollcall's packages by their paths on your machine. The copies above replace them.
RUN npm uninstall --omit=dev --install-links rollcall-agent-linux-x64 rollcall-agent-linux-arm64 rollcall-discord.js \
    && npm install --omit=dev --install-links /usr/share/rollcall/adapters/discord.js
COPY . ./
USER 10001
ENTRYPOINT ["member-agent", "exec", "--processes=auto", "--restart=always", "--rest-limit=50", "--"]
CMD ["node", "bot.js"]
