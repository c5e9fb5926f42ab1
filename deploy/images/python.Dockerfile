# The image of a Python bot, with member-agent and the adapter. Copy this file into the bot's folder as Dockerfile, list
# .env and venv in .dockerignore, and run `docker build --tag bot .`. See docs/operating/containers.md.
FROM rollcall:0.8.0 AS rollcall

# member-agent is static, so the base image can also be Alpine.
FROM python:3.13-slim-bookworm
COPY --from=rollcall /usr/bin/member-agent /usr/bin/
COPY --from=rollcall /usr/share/doc/rollcall /usr/share/doc/rollcall
COPY --from=rollcall /usr/share/rollcall/adapters/python /opt/rollcall-adapter
# Mount a volume here for the state of `exec`. Docker gives a new volume the owner of this directory.
ENV STATE_DIRECTORY=/var/lib/rollcall-bot
RUN install -d -o 10001 -m 700 "$STATE_DIRECTORY"
WORKDIR /bot
COPY requirements.txt ./
# `pip freeze` names Rollcall's packages by their paths on your machine. The copies above replace them.
RUN sed -i -E '/^[^#]*rollcall[-_](agent|adapters)/d' requirements.txt \
    && pip install --no-cache-dir --requirement requirements.txt /opt/rollcall-adapter
COPY . ./
USER 10001
ENTRYPOINT ["member-agent", "exec", "--processes=auto", "--restart=always", "--rest-limit=50", "--"]
CMD ["python", "bot.py"]
