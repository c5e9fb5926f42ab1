# The image of a Python bot, with member-agent and the adapter. Copy this file into the bot's folder as Dockerfile, list
# .env in .dockerignore, and run `docker build --tag bot .`. See docs/operating/containers.md.
FROM rollcall:0.8.0 AS rollcall

# member-agent is static, so the base image can also be Alpine.
FROM python:3.13-slim-bookworm
COPY --from=rollcall /usr/bin/member-agent /usr/bin/
COPY --from=rollcall /usr/share/doc/rollcall /usr/share/doc/rollcall
COPY --from=rollcall /usr/share/rollcall/adapters/python /opt/rollcall-adapter
WORKDIR /bot
COPY requirements.txt ./
RUN pip install --no-cache-dir --requirement requirements.txt /opt/rollcall-adapter
COPY . ./
USER 10001
ENTRYPOINT ["member-agent", "exec", "--processes=auto", "--restart=always", "--rest-limit=50", "--"]
CMD ["python", "bot.py"]
