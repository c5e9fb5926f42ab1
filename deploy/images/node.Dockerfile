# The image of a discord.js bot, with member-agent and the adapter. Copy this file into the bot's folder as Dockerfile, list
# .env and node_modules in .dockerignore, and run `docker build --tag bot .`. See docs/operating/containers.md.
FROM rollcall:0.8.0 AS rollcall

# member-agent is static, so the base image can also be Alpine.
FROM node:22-bookworm-slim
COPY --from=rollcall /usr/bin/member-agent /usr/bin/
COPY --from=rollcall /usr/share/doc/rollcall /usr/share/doc/rollcall
# The witness asks Discord over HTTPS, and cannot use the root certificates inside Node.js.
COPY --from=rollcall /etc/ssl/certs/ca-certificates.crt /etc/ssl/certs/
# The same path as on a host, so a package.json that names the adapter works too.
COPY --from=rollcall /usr/share/rollcall/adapters/discord.js /usr/share/rollcall/adapters/discord.js
WORKDIR /bot
COPY package*.json ./
RUN npm install --omit=dev --install-links /usr/share/rollcall/adapters/discord.js
COPY . ./
USER 10001
ENTRYPOINT ["member-agent", "exec", "--processes=auto", "--restart=always", "--rest-limit=50", "--"]
CMD ["node", "bot.js"]
