openapi: 3.1.1
info:
  title: Rollcall
  version: "1"
  summary: The HTTP interface of a node (`member-agent`), on port 9190.
  description: |
    Every node answers every route. [http.md](reference/http.md) says who uses which part, and has the rules that hold for all routes:
    tokens, errors, retries, limits, versions.

    Answers have exactly the fields that are listed here. Requests may have further fields, which the node ignores.
servers:
  - url: http://127.0.0.1:9190
    description: The sidecar on the same host.
tags:
  - name: clusters
    description: Argus's control plane. Its clients work unchanged.
  - name: shards
    description: shardman's routes, for bots that ask for a shard. [bots.md](reference/writing-a-client.md) says how a bot must behave.
  - name: reading
    description: What a node knows, for people, scripts and the view.
  - name: operating
    description: What `member-agent leave`, `drain`, `forget` and `forget-cluster` send.
  - name: monitoring
    description: For probes and Prometheus.
  - name: page
    description: The view, for browsers.
security:
  - viewerToken: []
  - readToken: []
  - queryToken: []
  - cookie: []

paths:
  /fleet/register:
    post:
      tags: [clusters]
      operationId: registerCluster
      summary: Register a cluster and get its number.
      description: >-
        A cluster that registers again keeps its number. A new one waits for its number: up to 6 s, or 1 s while no majority
        of the voters is in reach.
      security: &ingest
        - ingestToken: []
        - workerToken: []
        - queryToken: []
      parameters:
        - name: reserve
          in: query
          description: >-
            Only claim a number, as `import-numbers` does. A new cluster is down and unleased until its bot arrives. A known
            one is left unchanged. The `lease` of the answer is empty.
          schema: {enum: ["yes"]}
        - name: unused
          in: query
          description: >-
            With `reserve`: up to 1,000 numbers to use up first, as FIRST-LAST. Until they are, nothing is registered and
            `number` is null: ask again. The answer is 409 if another cluster is found among them.
          schema: {type: string, pattern: "^[0-9]+-[0-9]+$"}
      requestBody:
        required: true
        description: JSON, whatever `Content-Type` says. Numbers are taken as text.
        content:
          application/json:
            schema: {$ref: "#/components/schemas/Registration"}
            example: {"identity": "shop-bot-1", "fleet": "asia", "version": "0.4.2", "scrape_target": "10.0.0.1:9191"}
      responses:
        "200":
          description: The cluster is registered.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Registered"}
              example: {"number": 1, "lease": "mx9yv30VLpj0XbLFJu8hk9B1eJeCB-SAlj8PPkwoqYg", "settled": true}
        "400": {$ref: "#/components/responses/BadBodyText"}
        "401": {$ref: "#/components/responses/UnauthorizedText"}
        "403":
          description: >-
            The mesh has as many clusters as `--max-clusters` allows, or a page of another site sent the request.
          content: {text/plain: {schema: {$ref: "#/components/schemas/ErrorText"}, example: "fleet cluster cap reached\n"}}
        "409": {$ref: "#/components/responses/LeasedToAnother"}
        "413": {$ref: "#/components/responses/TooLargeText"}
        "429": {$ref: "#/components/responses/TooManyText"}
        "503": {$ref: "#/components/responses/UnavailableText"}
  /fleet/heartbeat:
    post:
      tags: [clusters]
      operationId: beatCluster
      summary: Say that a cluster is alive, and report its metrics.
      description: >-
        Send one every `--heartbeat-interval` (15 s). A cluster is down after `--ttl-factor` intervals (3) without one.
      security: *ingest
      requestBody:
        required: true
        description: JSON, whatever `Content-Type` says.
        content:
          application/json:
            schema: {$ref: "#/components/schemas/Heartbeat"}
            example:
              {"identity": "shop-bot-1", "snapshot": {"metrics": {"shards": {"samples": [{"name": "discord_shard_up",
              "labels": {"shard": "0"}, "value": 1}, {"name": "discord_shard_latency_seconds", "labels": {"shard": "0"},
              "value": 0.082}]}, "guilds": {"samples": [{"name": "discord_guilds", "labels": {}, "value": 1200}]}}}}
      responses:
        "204": {description: The heartbeat is accepted.}
        "400": {$ref: "#/components/responses/BadBodyText"}
        "401": {$ref: "#/components/responses/UnauthorizedText"}
        "403": {$ref: "#/components/responses/OtherSiteText"}
        "404":
          description: No such cluster. Register it, then go on.
          content:
            text/plain:
              schema: {$ref: "#/components/schemas/ErrorText"}
              example: "unknown identity: register first\n"
        "409": {$ref: "#/components/responses/LeasedToAnother"}
        "413": {$ref: "#/components/responses/TooLargeText"}
        "429": {$ref: "#/components/responses/TooManyText"}
        "503": {$ref: "#/components/responses/UnavailableText"}
  /api/fleet/view:
    get:
      tags: [clusters]
      operationId: readArgusView
      summary: All fleets with their clusters, in Argus's shape.
      description: >-
        Clusters without a number are not listed here, only in `/v1/fleets`. Nor are those of a node that was restarted, until
        it hears them: this route can only say up or down, and a restart should neither hide a dead bot nor alarm anybody.
      parameters:
        - {$ref: "#/components/parameters/Look"}
        - {$ref: "#/components/parameters/IfNoneMatch"}
      responses:
        "200":
          description: The fleets in the order of their names, the clusters in the order of their numbers.
          headers: {ETag: {$ref: "#/components/headers/ETag"}}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/ArgusView"}
              example:
                {"generated_at": "2026-12-17T12:53:24.281000+00:00", "fleets": [{"name": "asia", "clusters_up": 1,
                "clusters_total": 1, "rollup": {"latency_seconds": 0.082, "shards_up": 1.0, "guilds": 1200.0,
                "cached_users": 0.0, "interactions_rate": 0.0, "error_rate": 0.0, "duration_p95_seconds": 0.0,
                "ratelimits_rate": 0.0, "uptime_seconds": 0.0}, "clusters": [{"number": 1, "identity": "shop-bot-1",
                "fleet": "asia", "status": "up", "last_seen": "2026-12-17T12:53:22.773000+00:00",
                "metrics": {"latency_seconds": 0.082, "shards_up": 1.0, "guilds": 1200.0, "cached_users": 0.0,
                "interactions_rate": 0.0, "error_rate": 0.0, "duration_p95_seconds": 0.0, "ratelimits_rate": 0.0,
                "uptime_seconds": 0.0}, "shards": [{"shard_id": "0", "status": "up", "latency_seconds": 0.082}]}]}],
                "global": {"latency_seconds": 0.082, "shards_up": 1.0, "guilds": 1200.0, "cached_users": 0.0,
                "interactions_rate": 0.0, "error_rate": 0.0, "duration_p95_seconds": 0.0, "ratelimits_rate": 0.0,
                "uptime_seconds": 0.0}}
        "304": {$ref: "#/components/responses/NotModified"}
        "401": {$ref: "#/components/responses/UnauthorizedText"}
        "429": {$ref: "#/components/responses/TooManyText"}
  /api/fleet/cluster:
    get:
      tags: [clusters]
      operationId: readArgusCluster
      summary: One cluster with its last metrics, in Argus's shape.
      parameters:
        - {name: fleet, in: query, required: true, schema: {type: string, minLength: 1}, example: asia}
        - {name: number, in: query, required: true, schema: {type: string, pattern: "^[0-9]+$"}, example: "1"}
        - {$ref: "#/components/parameters/Look"}
      responses:
        "200":
          description: The cluster, and up to 60 points of its history, oldest first.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/ArgusClusterHistory"}
              example:
                {"cluster": {"number": 1, "identity": "shop-bot-1", "fleet": "asia", "status": "up",
                "last_seen": "2026-12-17T12:53:22.773000+00:00", "metrics": {"latency_seconds": 0.082, "shards_up": 1.0,
                "guilds": 1200.0, "cached_users": 0.0, "interactions_rate": 0.0, "error_rate": 0.0,
                "duration_p95_seconds": 0.0, "ratelimits_rate": 0.0, "uptime_seconds": 0.0}, "shards": [{"shard_id": "0",
                "status": "up", "latency_seconds": 0.082}]}, "history": [{"t": "2026-12-17T12:53:22.773000+00:00",
                "metrics": {"latency_seconds": 0.082, "shards_up": 1.0, "guilds": 1200.0, "cached_users": 0.0,
                "interactions_rate": 0.0, "error_rate": 0.0, "duration_p95_seconds": 0.0, "ratelimits_rate": 0.0,
                "uptime_seconds": 0.0}}]}
        "400":
          description: A parameter is missing, or `number` is not a number.
          content:
            text/plain:
              schema: {$ref: "#/components/schemas/ErrorText"}
              example: "fleet and numeric number required\n"
        "401": {$ref: "#/components/responses/UnauthorizedText"}
        "404":
          description: No cluster has this number.
          content: {text/plain: {schema: {$ref: "#/components/schemas/ErrorText"}, example: "cluster not found\n"}}
        "429": {$ref: "#/components/responses/TooManyText"}
  /api/fleet/targets:
    get:
      tags: [clusters]
      operationId: readTargets
      summary: Where Prometheus finds the bots' own metrics (HTTP service discovery).
      description: Lists the clusters that have a number and registered a `scrape_target`.
      parameters:
        - {$ref: "#/components/parameters/IfNoneMatch"}
      responses:
        "200":
          description: One entry for each cluster.
          headers: {ETag: {$ref: "#/components/headers/ETag"}}
          content:
            application/json:
              schema: {type: array, items: {$ref: "#/components/schemas/Target"}}
              example:
                [{"targets": ["10.0.0.1:9191"], "labels": {"cluster": "shop-bot-1", "fleet": "asia",
                "__metrics_path__": "/metrics"}}]
        "304": {$ref: "#/components/responses/NotModified"}
        "401": {$ref: "#/components/responses/UnauthorizedText"}
        "429": {$ref: "#/components/responses/TooManyText"}
  /api/config:
    get:
      tags: [clusters]
      operationId: readConfiguration
      summary: The settings that Argus's clients ask for.
      responses:
        "200":
          description: The settings of this node.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Configuration"}
              example:
                {"fleet": true, "namespace": "discord", "version": "0.8.0", "auth_required": true,
                "analytics_enabled": false, "interval": 15}
        "401": {$ref: "#/components/responses/UnauthorizedText"}
        "429": {$ref: "#/components/responses/TooManyText"}

  /connect:
    get:
      tags: [shards]
      operationId: connect
      summary: Get a shard to run.
      description: Gives the lowest free shard of the application that the secret belongs to.
      security: &bots
        - shardSecret: []
      parameters:
        - name: Rollcall-Instance
          in: header
          description: >-
            Gives the bot the shard that the former process of this name had, and ends that one's session. Send it only if
            the former process is gone. At most 128 bytes.
          schema: {type: string}
          example: shop-bot-0
        - name: Rollcall-Cluster
          in: header
          description: The `identity` of the cluster that runs the shard, for the view. An unknown one is ignored.
          schema: {type: string}
          example: shop-bot-1
        - name: Rollcall-Handover
          in: header
          description: >-
            With any value, the bot can take over a session at Discord. Then the answer has `handover` if the former bot on the
            shard left one, and no identify is reserved.
          schema: {type: string}
        - name: Rollcall-Room
          in: header
          description: The bot can load a shard beside its holder (docs/internals/switching.md).
          schema: {type: string}
        - name: Rollcall-Standby
          in: header
          description: >-
            With any value, the bot can wait with its events. It may get a shard whose guilds another bot still serves (`standby`).
          schema: {type: string}
        - name: Rollcall-Lease
          in: header
          description: With `short`, a node with `--failover fast` gives a lease of 10 s.
          schema: {type: string}
        - name: Rollcall-Uptime
          in: header
          description: The seconds since a spare's process started, if it can restart. It then takes part in rolling restarts.
          schema: {type: number}
        - name: Rollcall-Crashed
          in: header
          description: With any value, the bot's program has crashed and has not run since. Its cluster does not retire.
          schema: {type: string}
        - name: Rollcall-Process
          in: header
          description: A random name of the bot's process, which is new after each restart. Send it with `/beat` too.
          schema: {type: string}
        - name: Rollcall-Place
          in: header
          description: With `Rollcall-Process`, which one of its shards the process asks for.
          schema: {type: integer, default: 0}
        - name: Rollcall-Failed
          in: header
          description: With any value, the bot lost its last shard while it was not connected. Other spares go first.
          schema: {type: string}
        - name: Rollcall-Identify
          in: header
          description: >-
            With any value, the bot sends `/identify` when it is ready, and no turn is reserved for it. `sleep_duration` is an
            estimate then.
          schema: {type: string}
      responses:
        "200":
          description: The shard is yours.
          headers:
            Rollcall-Run-Seconds: {$ref: "#/components/headers/RunSeconds"}
            Rollcall-Lifeline: {$ref: "#/components/headers/Lifeline"}
            Rollcall-Hold-Seconds:
              description: Only for a short lease. The bot may hold its events and keep beating for this long after it lapses.
              schema: {type: integer}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Session"}
              example: {"shard_id": 0, "max_shards": 2, "session_id": "01MA210Z6QA2KHG4FB54002000", "sleep_duration": 0.0}
        "401":
          description: Other bots hold all shards. Ask again in some seconds.
          headers: {Rollcall-Leave: {$ref: "#/components/headers/Leave"}}
          content: {application/json: {schema: {$ref: "#/components/schemas/Error"}, example: {detail: No Shards Available}}}
        "403": {$ref: "#/components/responses/WrongSecret"}
        "422": {$ref: "#/components/responses/Invalid"}
        "503":
          description: This node cannot give out a shard now. Ask again, or ask another node.
          headers:
            Retry-After: {$ref: "#/components/headers/RetryAfter"}
            Rollcall-Drained: {description: The node is drained. A bot on its host must ask no other., schema: {const: "1"}}
          content: {application/json: {schema: {$ref: "#/components/schemas/Error"}}}
  /beat:
    post:
      tags: [shards]
      operationId: beat
      summary: Keep a shard.
      description: >-
        Send one every 5 s, to any node. The `Content-Type` `application/vnd.rollcall.host` is reserved for `member-agent exec`.
      security: *bots
      requestBody:
        required: true
        description: A form, or JSON with any other `Content-Type`.
        content:
          application/json:
            schema: {$ref: "#/components/schemas/Beat"}
            example: {"session_id": "01MA210Z6QA2KHG4FB54002000", "guild_count": 1200, "latency": 0.082}
          application/x-www-form-urlencoded:
            schema: {$ref: "#/components/schemas/Beat"}
      responses:
        "204":
          description: Run on for `Rollcall-Run-Seconds`, counted from when you sent this beat.
          headers:
            Rollcall-Run-Seconds: {$ref: "#/components/headers/RunSeconds"}
            Rollcall-Lifeline: {$ref: "#/components/headers/Lifeline"}
            Rollcall-Leave: {$ref: "#/components/headers/Leave"}
            Rollcall-Switch:
              description: >-
                What to do in a live resize: `prepare 16`, `now`, or `at` and a time. Only for bots that send `max_shards`.
              schema: {type: string}
              example: prepare 16
            Rollcall-Rest-Share:
              description: The requests a second that this process may send to Discord. Without it, the last share holds.
              schema: {type: string}
              example: "12.0"
            Rollcall-Dropped:
              description: The fields of this beat that were invalid or too large, with commas between them. The rest counts.
              schema: {type: string}
              example: extra
        "401":
          description: The pool has fewer shards now, and yours is gone. Stop it at once.
          content: {application/json: {schema: {$ref: "#/components/schemas/Error"}, example: {detail: No Shards Available}}}
        "403": {$ref: "#/components/responses/WrongSecret"}
        "404": {$ref: "#/components/responses/SessionNotFound"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "422": {$ref: "#/components/responses/Invalid"}
        "503":
          description: Not renewed. Run on until the time of the last 204 is over, and keep beating.
          headers: {Retry-After: {$ref: "#/components/headers/RetryAfter"}}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Error"}
              example: {detail: "not renewed: run on until the time of the last 204 is over, and keep beating"}
  /identify:
    post:
      tags: [shards]
      operationId: identify
      summary: Wait for this shard's turn to identify with Discord.
      description: Answers when the turn has come, after 45 s at the latest. Wait 50 s for the answer.
      security: *bots
      parameters:
        - name: session_id
          in: query
          description: >-
            From `/connect`. It may stand in the body instead, as in `/beat`. A process with several shards repeats this parameter,
            up to 32 times.
          schema: {type: string}
          example: 01MA210Z6QA2KHG4FB54002000
        - name: first
          in: query
          description: With 1, the process has not used the longer turn that it got before, and exchanges it for this one.
          schema: {type: string}
        - name: seconds
          in: query
          description: How long the process needs to identify its shards, at most 10 for each. Without it, half a second.
          schema: {type: integer, minimum: 1, maximum: 320}
      requestBody:
        content:
          application/json: {schema: {$ref: "#/components/schemas/Beat"}}
          application/x-www-form-urlencoded: {schema: {$ref: "#/components/schemas/Beat"}}
      responses:
        "200":
          description: Identify now.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Permit"}
              example: {"permit_seconds": 0.5}
        "403": {$ref: "#/components/responses/WrongSecret"}
        "404": {$ref: "#/components/responses/SessionNotFound"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "422": {$ref: "#/components/responses/Invalid"}
        "503":
          description: Do not identify; ask again. The turn is over 45 s away, or a newer request of this session waits.
          headers: {Retry-After: {$ref: "#/components/headers/RetryAfter"}}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Error"}
              example: {detail: "not this shard's turn: do not identify, ask again"}
  /place:
    post:
      tags: [shards]
      operationId: reportPlace
      summary: Report for a program of `member-agent exec`.
      description: >-
        A heartbeat whose samples have the namespace `discord`. If the snapshot has an uptime, the program is registered as a
        cluster when needed. A cluster that its bot has registered is left alone while it is up, and for the rest of that run.
      security: *bots
      parameters:
        - {name: fleet, in: query, description: "Without it, the region of the node.", schema: {type: string}}
        - {name: look, in: query, description: "With `yes`, the node asks the coordinator for `shards`.", schema: {type: string}}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/Heartbeat"}
            example: {"identity": "tokyo-1-p0", "snapshot": {"metrics": {}}}
      responses:
        "200":
          description: What the host needs to know for its share of the pool.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Share"}
              example: {"fleet": "asia", "nodes": 3, "heartbeat_interval": 15, "shards": 12}
        "400":
          description: The body or the fleet is invalid.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Error"}
              example: {detail: "identity is required"}
        "403": {$ref: "#/components/responses/WrongSecret"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "422": {$ref: "#/components/responses/Invalid"}
  /call:
    post:
      tags: [shards]
      operationId: call
      summary: Call a handler in the processes of the bot.
      description: Without `shard` and `guild`, all processes are targets. The call runs at most once in each.
      security: *bots
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/Call"}
            example: {"name": "guild_name", "args": "81384788765712384"}
      responses:
        "200":
          description: Every target gave a value.
          content: {application/json: {schema: {$ref: "#/components/schemas/CallAnswer"}}}
        "400":
          description: The call is invalid.
          content: {application/json: {schema: {$ref: "#/components/schemas/CallRefusal"}}}
        "403": {$ref: "#/components/responses/WrongSecret"}
        "404":
          description: The bot has no such shard.
          content: {application/json: {schema: {$ref: "#/components/schemas/CallRefusal"}}}
        "413":
          description: The arguments have over 1 MiB, or the body over 4 MiB.
          content:
            application/json:
              schema: {anyOf: [{$ref: "#/components/schemas/CallRefusal"}, {$ref: "#/components/schemas/Error"}]}
        "422": {$ref: "#/components/responses/Invalid"}
        "429":
          description: The queue of calls is full.
          content: {application/json: {schema: {$ref: "#/components/schemas/CallRefusal"}}}
        "502":
          description: A target gave no value, or a shard has no process.
          content: {application/json: {schema: {$ref: "#/components/schemas/CallAnswer"}}}
  /calls:
    get:
      tags: [shards]
      operationId: connectForCalls
      summary: Open a process's connection for calls.
      description: "Send `Connection: Upgrade` and `Upgrade: rollcall-calls`. calls.md describes the lines that follow."
      security: *bots
      responses:
        "101":
          description: The connection carries lines of JSON from here on.
          headers: {Upgrade: {schema: {type: string}, example: rollcall-calls}}
        "403": {$ref: "#/components/responses/WrongSecret"}
        "422": {$ref: "#/components/responses/Invalid"}
        "426":
          description: The request asks for no upgrade.
          headers: {Upgrade: {schema: {type: string}, example: rollcall-calls}}
          content: {application/json: {schema: {$ref: "#/components/schemas/Error"}}}
  /totals:
    get:
      tags: [shards]
      operationId: totals
      summary: The guilds and shards of the whole bot.
      security: *bots
      responses:
        "200":
          description: Unless it is complete, `guilds` is at least the last complete count.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Totals"}
              example: {"complete": true, "guilds": 3600, "shards": 3, "running_shards": 3}
        "403": {$ref: "#/components/responses/WrongSecret"}
        "422": {$ref: "#/components/responses/Invalid"}
        "503":
          description: The node has not heard the pool's coordinator yet.
          content: {application/json: {schema: {$ref: "#/components/schemas/CallRefusal"}}}
  /disconnect:
    get:
      tags: [shards]
      operationId: disconnect
      summary: Give a shard back.
      description: Close the connection to Discord first. Another bot may get the shard at once.
      security: *bots
      parameters:
        - name: Rollcall-Crashed
          in: header
          description: With any value, the bot gives the shard back after a crash. Its cluster goes down and does not retire.
          schema: {type: string}
        - name: session_id
          in: query
          required: true
          description: From `/connect`.
          schema: {type: string}
          example: 01MA210Z6QA2KHG4FB54002000
        - name: switched_at
          in: query
          description: The bot leaves the events from these milliseconds since 1970 on to its standbys (docs/internals/switching.md).
          schema: {type: integer}
      responses:
        "204": {description: The shard is free.}
        "400": {$ref: "#/components/responses/BadParameter"}
        "403": {$ref: "#/components/responses/WrongSecret"}
        "404": {$ref: "#/components/responses/SessionNotFound"}
        "422": {$ref: "#/components/responses/Invalid"}
        "503": {$ref: "#/components/responses/Unavailable"}
  /handover:
    post:
      tags: [shards]
      operationId: handOver
      summary: Give a shard back, and leave something for its next bot.
      description: >-
        As `/disconnect`. The body is any JSON of at most 512 bytes. For a minute, the next `/connect` that gives out this shard
        has it as `handover`, if that bot sends `Rollcall-Handover`. With the session's data a bot can resume at Discord without
        an identify. It is dropped if the coordinator of the shards or their number changes.
      security: *bots
      parameters:
        - name: session_id
          in: query
          required: true
          description: From `/connect`.
          schema: {type: string}
          example: 01MA210Z6QA2KHG4FB54002000
      requestBody:
        required: true
        content:
          application/json:
            schema: {}
            example: {"session_id": "9f3b6c", "resume_gateway_url": "wss://gateway-us-east1-b.discord.gg", "seq": 4711}
      responses:
        "204": {description: The shard is free.}
        "403": {$ref: "#/components/responses/WrongSecret"}
        "404": {$ref: "#/components/responses/SessionNotFound"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "422": {$ref: "#/components/responses/Invalid"}
        "503": {$ref: "#/components/responses/Unavailable"}
  /status:
    get:
      tags: [shards]
      operationId: readShardStatus
      summary: The shards that bots run now.
      description: >-
        Shows the application that the secret belongs to, or the default one without a secret. With `--protect-status` the
        secret is required.
      security:
        - {}
        - shardSecret: []
      parameters:
        - {$ref: "#/components/parameters/Look"}
        - {$ref: "#/components/parameters/IfNoneMatch"}
      responses:
        "200":
          description: The held shards in order. Further applications get no `ETag`.
          headers: {ETag: {$ref: "#/components/headers/OptionalETag"}}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/ShardStatus"}
              example:
                {"total_shards": 2, "shards": [{"shard_id": 0, "last_beat": "2026-12-17T12:53:22.779Z", "guild_count": 1200,
                "latency": 0.082, "extra": null}]}
        "304": {$ref: "#/components/responses/NotModified"}
        "403": {$ref: "#/components/responses/WrongSecret"}
        "422": {$ref: "#/components/responses/Invalid"}
        "429":
          description: Too many reads from this address.
          headers: {Retry-After: {$ref: "#/components/headers/RetryAfter"}}
          content: {application/json: {schema: {$ref: "#/components/schemas/Error"}, example: {detail: read rate exceeded}}}

  /v1/status:
    get:
      tags: [reading]
      operationId: readNode
      summary: The node that answers.
      responses:
        "200":
          description: Its name, its view of the voters, and its gossip traffic since it started.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Node"}
              example:
                {"name": "tokyo-1", "node_id": "de525a02eab7cadccf29a856997f4182", "version": "0.8.0", "region": "asia",
                "started_at": "2026-12-17T12:53:22.677Z", "members": {"alive": 1, "suspect": 0, "dead": 0, "left": 0},
                "epoch": 1, "voters": ["tokyo-1"], "has_majority": true, "without_majority": "stop",
                "lineage": "96044eec6e6a50b2f06737db70465371", "is_voter": true, "is_resigned": false, "is_closed": true, "is_founding": false, "founder": null, "quarrel": null,
                "synchronised": true,
                "map": {"entries": 6, "fingerprint": "e1749565543dcb38"}, "group_keys": ["5ab3958b"],
                "traffic": {"sent_bytes": 0, "received_bytes": 0, "sent_datagrams": 0, "received_datagrams": 0,
                "dropped": {"too_short": 0, "too_long": 0, "version": 0, "unknown_key": 0, "forged": 0, "replayed": 0,
                "malformed": 0, "own_echo": 0, "quota": 0}}, "refused": [{"address": "10.0.0.7", "count": 58}]}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "429": {$ref: "#/components/responses/TooMany"}
  /v1/members:
    get:
      tags: [reading]
      operationId: readMembers
      summary: All nodes of the mesh, as this one sees them.
      parameters:
        - {$ref: "#/components/parameters/IfNoneMatch"}
      responses:
        "200":
          description: The nodes in the order of their ids, this one included.
          headers: {ETag: {$ref: "#/components/headers/ETag"}}
          content:
            application/json:
              schema: {type: array, items: {$ref: "#/components/schemas/Member"}}
              example:
                [{"name": "tokyo-1", "node_id": "de525a02eab7cadccf29a856997f4182", "address": "127.0.0.1:9189",
                "http": "127.0.0.1:9190", "region": "asia", "version": "0.8.0", "state": "alive", "incarnation": 1,
                "voter": true, "admitted": true, "since": "2026-12-17T12:53:22.677Z", "rtt_seconds": null, "max_seconds": 60.0,
                "lease_grace": 10.0, "group_keys": ["5ab3958b"]}]
        "304": {$ref: "#/components/responses/NotModified"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "429": {$ref: "#/components/responses/TooMany"}
  /v1/fleets:
    get:
      tags: [reading]
      operationId: readFleets
      summary: All fleets with their clusters, in full.
      parameters:
        - {$ref: "#/components/parameters/Look"}
        - {$ref: "#/components/parameters/IfNoneMatch"}
      responses:
        "200":
          description: The fleets in the order of their names. Clusters without a number come last.
          headers: {ETag: {$ref: "#/components/headers/ETag"}}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Fleets"}
              example:
                {"generated_at": "2026-12-17T12:53:24.281Z", "node": "tokyo-1", "metrics_live": true, "metrics_as_of": null,
                "global": {"clusters_up": 1, "clusters_down": 0, "clusters_unknown": 0, "clusters_pending": 0,
                "clusters_total": 1, "rollup": {"latency_seconds": 0.082, "shards_up": 1.0, "guilds": 1200.0, "cached_users": 0.0,
                "interactions_rate": 0.0, "error_rate": 0.0, "duration_p95_seconds": 0.0, "ratelimits_rate": 0.0,
                "uptime_seconds": 0.0}}, "fleets": [{"name": "asia", "clusters_up": 1, "clusters_down": 0,
                "clusters_unknown": 0, "clusters_pending": 0, "clusters_total": 1, "rollup": {"latency_seconds": 0.082, "shards_up": 1.0,
                "guilds": 1200.0, "cached_users": 0.0, "interactions_rate": 0.0, "error_rate": 0.0,
                "duration_p95_seconds": 0.0, "ratelimits_rate": 0.0, "uptime_seconds": 0.0}, "clusters": [{"number": 1,
                "pending": false, "pending_reason": null, "identity": "shop-bot-1", "fleet": "asia", "status": "up",
                "down_reason": null, "since": "2026-12-17T12:53:22.761Z", "last_seen": "2026-12-17T12:53:22.773Z",
                "home": "tokyo-1", "home_id": "de525a02eab7cadccf29a856997f4182", "version": "0.4.2",
                "scrape_target": "10.0.0.1:9191", "metrics": {"latency_seconds": 0.082, "shards_up": 1.0, "guilds": 1200.0,
                "cached_users": 0.0, "interactions_rate": 0.0, "error_rate": 0.0, "duration_p95_seconds": 0.0,
                "ratelimits_rate": 0.0, "uptime_seconds": 0.0}, "shards": [{"shard_id": "0", "status": "up",
                "latency_seconds": 0.082}]}]}]}
        "304": {$ref: "#/components/responses/NotModified"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "429": {$ref: "#/components/responses/TooMany"}
  /v1/overview:
    get:
      tags: [reading]
      operationId: readOverview
      summary: The whole mesh on one page, with what is wrong.
      description: Its size does not grow with the number of clusters. The view's first page shows it.
      parameters:
        - {$ref: "#/components/parameters/Look"}
      responses:
        "200":
          description: Whether the bots run, at most 100 problems, totals, and the last 12 events.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Overview"}
              example:
                {"generated_at": "2026-12-17T12:53:24.080Z", "cursor": "2jwfckvylo7wu-6", "node": "tokyo-1",
                "region": "asia", "version": "0.8.0", "started_at": "2026-12-17T12:53:22.677Z", "heartbeat_interval": 15.0,
                "ingest_token_needed": true, "synchronised": true, "has_majority": true, "without_majority": "stop",
                "members": {"alive": 1, "suspect": 0, "dead": 0, "left": 0}, "elsewhere": [],
                "bots": "down", "headline": ["The bot is partly down: 1 of 2 shards runs"], "problem_count": 1,
                "problems": [{"kind": "bot down", "subject": "default", "severity": "down",
                "since": "2026-12-17T12:53:02.912Z", "what": [{"text": "Shard 1", "is": "shards",
                "application": "default"}, " has no bot"], "why": ["Last heard at ",
                {"text": "node-1", "is": "node"}, ". The bot is offline in its guilds."],
                "remedy": ["Read the bot's log there, and restart it, or start it on another host."], "consequences": []}],
                "metrics_live": true, "metrics_as_of": null,
                "fleets": [{"name": "asia", "states": {"up": 1, "suspect": 0, "pending": 0, "down": 0}, "shards_up": 1,
                "shards_total": 1, "rollup": {"latency_seconds": 0.082, "shards_up": 1.0, "guilds": 1200.0,
                "cached_users": 0.0, "interactions_rate": 0.0, "error_rate": 0.0, "duration_p95_seconds": 0.0,
                "ratelimits_rate": 0.0, "uptime_seconds": 0.0}}], "global": {"states": {"up": 1, "suspect": 0, "pending": 0,
                "down": 0}, "shards_up": 1, "shards_total": 1, "rollup": {"latency_seconds": 0.082, "shards_up": 1.0,
                "guilds": 1200.0, "cached_users": 0.0, "interactions_rate": 0.0, "error_rate": 0.0,
                "duration_p95_seconds": 0.0, "ratelimits_rate": 0.0, "uptime_seconds": 0.0},
                "trend": {"t": ["2026-12-17T12:53:22.763Z"], "clusters_up": [1], "latency_seconds": [0], "shards_up": [0],
                "guilds": [0], "cached_users": [0], "interactions_rate": [0], "error_rate": [0], "duration_p95_seconds": [0],
                "ratelimits_rate": [0], "uptime_seconds": [0]}}, "pools": [{"name": "default", "total_shards": 2,
                "max_concurrency": 2, "source": "setting", "configured_shards": 2, "resize": null,
                "recommended_shards": null, "wished_shards": 2,
                "should_grow": false, "largest_guild_count": 1200, "identify": null, "counts": {"held": 1, "grace": 0,
                "lost": 0, "free": 1}}], "events": [{"kind": "shard", "at": "2026-12-17T12:53:22.912Z", "change": "held",
                "application": "default", "shard_id": 0, "home": "tokyo-1", "home_id": "de525a02eab7cadccf29a856997f4182",
                "identity": "shop-bot-1", "fleet": "asia", "number": 1}]}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "429": {$ref: "#/components/responses/TooMany"}
  /v1/fleet:
    get:
      tags: [reading]
      operationId: readFleet
      summary: One fleet, a row for each cluster.
      parameters:
        - {name: name, in: query, required: true, schema: {type: string, minLength: 1}, example: asia}
        - {$ref: "#/components/parameters/Since"}
        - {$ref: "#/components/parameters/Look"}
      responses:
        "200":
          description: The fleet. With `since`, only the rows that changed.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Fleet"}
              example:
                {"generated_at": "2026-12-17T12:53:24.080Z", "node": "tokyo-1", "cursor": "2jwfckvylo7wu-6",
                "partial": false, "name": "asia", "metrics_live": true, "metrics_as_of": null, "states": {"up": 1,
                "suspect": 0, "pending": 0, "down": 0}, "shards_up": 1, "shards_total": 1,
                "rollup": {"latency_seconds": 0.082, "shards_up": 1.0, "guilds": 1200.0, "cached_users": 0.0,
                "interactions_rate": 0.0, "error_rate": 0.0, "duration_p95_seconds": 0.0, "ratelimits_rate": 0.0,
                "uptime_seconds": 0.0}, "trend": {"t": ["2026-12-17T12:53:22.763Z"], "clusters_up": [1],
                "latency_seconds": [0], "shards_up": [0], "guilds": [0], "cached_users": [0], "interactions_rate": [0],
                "error_rate": [0], "duration_p95_seconds": [0], "ratelimits_rate": [0], "uptime_seconds": [0]},
                "columns": ["identity", "number", "status", "down_reason", "since", "last_seen", "home", "version",
                "shards_up", "shards_total", "guilds", "latency_seconds", "interactions_rate", "error_rate"],
                "rows": [["shop-bot-1", 1, "up", null, "2026-12-17T12:53:22.761Z", "2026-12-17T12:53:22.773Z", "tokyo-1",
                "0.4.2", 1, 1, 1200, 0.082, 0, 0]], "suspect_homes": []}
        "400": {$ref: "#/components/responses/BadParameter"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/TooMany"}
  /v1/cluster:
    get:
      tags: [reading]
      operationId: readCluster
      summary: One cluster in full, with its history.
      parameters:
        - {name: identity, in: query, required: true, schema: {type: string, minLength: 1}, example: shop-bot-1}
        - {$ref: "#/components/parameters/Look"}
      responses:
        "200":
          description: The cluster, its metrics over time, its shards, and the last 50 events about it.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/ClusterPage"}
              example:
                {"generated_at": "2026-12-17T12:53:24.080Z", "node": "tokyo-1", "metrics_live": true, "metrics_as_of": null,
                "cluster": {"number": 1, "pending": false, "pending_reason": null, "identity": "shop-bot-1", "fleet": "asia",
                "status": "up", "down_reason": null, "since": "2026-12-17T12:53:22.761Z",
                "last_seen": "2026-12-17T12:53:22.773Z", "home": "tokyo-1", "home_id": "de525a02eab7cadccf29a856997f4182",
                "version": "0.4.2", "scrape_target": "10.0.0.1:9191", "metrics": {"latency_seconds": 0.082, "shards_up": 1.0,
                "guilds": 1200.0, "cached_users": 0.0, "interactions_rate": 0.0, "error_rate": 0.0,
                "duration_p95_seconds": 0.0, "ratelimits_rate": 0.0, "uptime_seconds": 0.0}, "shards": [{"shard_id": "0",
                "status": "up", "latency_seconds": 0.082}]}, "home_state": "alive", "home_http": "127.0.0.1:9190",
                "has_majority": true, "pool_shards": [{"application": "default", "shard_id": 0, "state": "held",
                "ends_at": "2026-12-17T12:54:22.778Z"}], "history": {"t": ["2026-12-17T12:53:22.773Z"],
                "latency_seconds": [0.082], "shards_up": [1], "guilds": [1200], "cached_users": [0],
                "interactions_rate": [0], "error_rate": [0], "duration_p95_seconds": [0], "ratelimits_rate": [0],
                "uptime_seconds": [0]}, "events": [{"kind": "shard", "at": "2026-12-17T12:53:22.912Z", "change": "held",
                "application": "default", "shard_id": 0, "home": "tokyo-1", "home_id": "de525a02eab7cadccf29a856997f4182",
                "identity": "shop-bot-1", "fleet": "asia", "number": 1}], "events_since": "2026-12-17T12:53:22.678Z"}
        "400": {$ref: "#/components/responses/BadParameter"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/TooMany"}
  /v1/shards:
    get:
      tags: [reading]
      operationId: readShards
      summary: The shard pool of each application, a row for each shard.
      parameters:
        - {$ref: "#/components/parameters/Since"}
        - {$ref: "#/components/parameters/Look"}
        - {$ref: "#/components/parameters/IfNoneMatch"}
      responses:
        "200":
          description: The pools. With a valid `since`, only the rows that changed, and no `ETag`.
          headers: {ETag: {$ref: "#/components/headers/OptionalETag"}}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Shards"}
              example:
                {"generated_at": "2026-12-17T12:53:24.281Z", "node": "tokyo-1", "cursor": "2jwfckvylo7wu-6",
                "partial": false, "applications": [{"name": "default", "total_shards": 2, "max_concurrency": 2,
                "source": "setting", "configured_shards": 2, "resize": null, "recommended_shards": null,
                "wished_shards": 2, "should_grow": false,
                "largest_guild_count": 1200, "identify": null, "counts": {"held": 1, "grace": 0, "lost": 0, "free": 1},
                "has_majority": true, "coordinator": "tokyo-1", "term": 1, "problems": [], "columns": ["shard_id", "state", "holder",
                "identity", "fleet", "number", "lease_seconds_left", "guilds", "latency_seconds", "since", "last_beat"],
                "rows": [[0, "held", "tokyo-1", "shop-bot-1", "asia", 1, 58.497, 1200, 0.082, "2026-12-17T12:53:22.775Z",
                "2026-12-17T12:53:22.779Z"], [1, "free", null, null, null, null, null, null, null,
                "2026-12-17T12:53:22.912Z", null]]}]}
        "304": {$ref: "#/components/responses/NotModified"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "429": {$ref: "#/components/responses/TooMany"}
  /v1/guild:
    get:
      tags: [reading]
      operationId: readGuild
      summary: The shard, cluster and node that serve a guild, or served it last.
      parameters:
        - {name: id, in: query, required: true, schema: {type: string, pattern: "^[0-9]+$"}, example: "1258291200004194303"}
        - {$ref: "#/components/parameters/Look"}
      responses:
        "200":
          description: An element for each pool of known size. The node does not know whether the bot has joined the guild.
          content:
            application/json:
              schema:
                type: object
                additionalProperties: false
                required: [generated_at, guild_id, applications]
                properties:
                  generated_at: {type: string, format: date-time}
                  guild_id: {type: string}
                  applications:
                    type: array
                    items:
                      type: object
                      additionalProperties: false
                      required: [name, status, shard_id, node]
                      properties:
                        name: {type: string}
                        status: {enum: [up, down, unknown]}
                        shard_id: {type: integer, description: "During a resize, under the count that serves the guild."}
                        node: {type: [string, "null"]}
                        cluster: {$ref: "#/components/schemas/Program"}
        "400": {$ref: "#/components/responses/BadParameter"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "429": {$ref: "#/components/responses/TooMany"}
  /v1/failure:
    get:
      tags: [operating]
      operationId: readFailure
      summary: The failures of a cluster, with the last lines of the latest one.
      description: The node asks the one that has the lines, and waits up to 4 s.
      security: [{viewerToken: []}, {queryToken: []}, {cookie: []}]
      parameters:
        - {name: cluster, in: query, required: true, description: Its name or identity., schema: {type: string}, example: "asia #1"}
      responses:
        "200":
          description: If the cluster has failed, there is either `output` or `output_missing`.
          content:
            application/json:
              schema:
                type: object
                additionalProperties: false
                required: [generated_at, cluster]
                properties:
                  generated_at: {type: string, format: date-time}
                  cluster: {$ref: "#/components/schemas/Program"}
                  output: {type: string, description: "At most 40 lines and 4 KiB, with known secrets masked."}
                  output_missing: {type: string, description: "Why the lines are not available, for people."}
        "400": {$ref: "#/components/responses/BadParameter"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403":
          description: The token can only read. A node without a viewer token accepts only its host token.
          content: {application/json: {schema: {$ref: "#/components/schemas/Error"}}}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/TooMany"}
  /v1/logs:
    post:
      tags: [operating]
      operationId: readLogs
      summary: The recent output of the bot's processes on all hosts.
      description: It changes nothing. The node asks each `exec`, and waits up to 4 s.
      security: [{viewerToken: []}, {queryToken: []}]
      requestBody:
        content:
          application/json:
            schema:
              type: object
              description: It has at most one of `cluster`, `shard` and `guild`.
              additionalProperties: false
              properties:
                cluster: {type: string, description: Its name or identity.}
                shard: {type: integer, minimum: 0}
                guild: {type: [string, integer]}
                application: {type: string, description: All by default.}
                lines: {type: integer, minimum: 0, default: 100, description: How many of the last lines. Ignored with `cursor`.}
                cursor: {type: array, description: "That of the previous answer, from any node. Only later lines are returned."}
            example: {"shard": 0, "lines": 20}
      responses:
        "200":
          description: The lines, oldest first.
          content:
            application/json:
              schema:
                type: object
                additionalProperties: false
                required: [lines, missing, cursor]
                properties:
                  lines:
                    type: array
                    items:
                      type: object
                      additionalProperties: false
                      required: [at, identity, name, node, text]
                      properties:
                        at: {type: string, format: date-time, description: By the clock of the process's host.}
                        identity: {type: string}
                        name: {type: string, description: The cluster's name.}
                        node: {type: string, description: The node that its `exec` uses.}
                        text: {type: string, description: "Without colours and known secrets. It may have other control characters."}
                  missing:
                    type: array
                    description: The nodes from which lines may be missing.
                    items:
                      type: object
                      additionalProperties: false
                      required: [node, reason]
                      properties:
                        node: {type: string}
                        reason: {type: string, description: For people.}
                  cursor: {type: array, description: Send it back unchanged to follow the output.}
        "400": {$ref: "#/components/responses/BadParameter"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403":
          description: The token can only read. A node without a viewer token accepts only its host token.
          content: {application/json: {schema: {$ref: "#/components/schemas/Error"}}}
        "404": {$ref: "#/components/responses/NotFound"}
        "413": {$ref: "#/components/responses/TooLarge"}
  /v1/scale:
    get:
      tags: [reading]
      operationId: readScale
      summary: How many bots an application needs, for an autoscaler.
      parameters:
        - name: application
          in: query
          description: The name of the application, as `/v1/shards` has it.
          schema: {type: string, default: default}
          example: default
        - {$ref: "#/components/parameters/Look"}
      responses:
        "200":
          description: The numbers, the same at each node.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Scale"}
              example: {wished_replicas: 8, wished_shards: 16, wished_hosts: 3, shards: 8, held: 8}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/TooMany"}
        "503": {$ref: "#/components/responses/Unavailable"}
  /v1/events:
    get:
      tags: [reading]
      operationId: readEvents
      summary: A stream of changes (server-sent events).
      description: |
        The name of an event is the `kind` in its data. The data is an `Event`, with two exceptions:

        - `reset`: events were missed for good, so read the documents again. The data is an `Error`.
        - `picture`: the documents have changed, or 5 s have passed. The data is a `PictureChange`. It has no id, and comes
          only if `kinds` names it.

        A node tells only what it has watched. It has `shard` events while it coordinates or follows the pool, and none for
        the time before its start.

        A comment comes after 10 s without an event. The node drops a reader that takes nothing for 20 s.
      parameters:
        - name: kinds
          in: query
          description: Which events to send, between commas. By default all but `picture`.
          schema: {type: string}
          example: member,cluster,number,voters,shard,picture
        - name: Last-Event-ID
          in: header
          description: Go on after this event. The node keeps the last 8,192; an id that it does not know gets a `reset`.
          schema: {type: string}
        - name: last_event_id
          in: query
          description: The same, for clients that cannot set the header.
          schema: {type: string}
      responses:
        "200":
          description: The stream. It goes on until one side closes the connection.
          headers:
            X-Accel-Buffering: {description: Tells nginx not to hold events back., required: true, schema: {const: "no"}}
          content:
            text/event-stream:
              schema: {type: string}
              example: |
                id: 21nn06uff7nmh-7
                event: voters
                data: {"kind":"voters","at":"2026-12-17T12:50:58.527Z","has_majority":true}
        "400": {$ref: "#/components/responses/BadParameter"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "429": {$ref: "#/components/responses/TooMany"}
        "503":
          description: 512 clients read events from this node already. Ask another node.
          headers: {Retry-After: {$ref: "#/components/headers/RetryAfter"}}
          content:
            application/json: {schema: {$ref: "#/components/schemas/Error"}, example: {detail: too many readers of events}}

  /v1/history:
    get:
      tags: [reading]
      operationId: readHistory
      summary: The events and outages of the whole mesh, for up to 30 days.
      parameters:
        - {$ref: "#/components/parameters/From"}
        - {$ref: "#/components/parameters/Until"}
        - {$ref: "#/components/parameters/Application"}
        - {$ref: "#/components/parameters/Shard"}
        - name: after
          in: query
          description: The `cursor` of a former answer of the same node. You get only what is new or has changed.
          schema: {type: string}
        - {name: limit, in: query, description: The newest ones are kept., schema: {type: integer, default: 1000, maximum: 100000}}
      responses:
        "200":
          description: Oldest first. An outage is included if any part of it lies in the time.
          content: {application/json: {schema: {$ref: "#/components/schemas/History"}}}
        "400": {$ref: "#/components/responses/BadParameter"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/TooMany"}
  /v1/availability:
    get:
      tags: [reading]
      operationId: readAvailability
      summary: A timeline for each shard, and its availability over a day and a month.
      parameters:
        - {$ref: "#/components/parameters/From"}
        - {$ref: "#/components/parameters/Until"}
        - {$ref: "#/components/parameters/Application"}
        - {$ref: "#/components/parameters/Shard"}
        - {name: order, in: query, description: "With `worst`, by the time offline.", schema: {enum: [shard, worst], default: shard}}
        - {name: offset, in: query, schema: {type: integer, default: 0}}
        - {name: limit, in: query, schema: {type: integer, default: 100, maximum: 500}}
      responses:
        "200":
          description: One application; without the parameter, the first.
          content: {application/json: {schema: {$ref: "#/components/schemas/Availability"}}}
        "400": {$ref: "#/components/responses/BadParameter"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/TooMany"}
  /v1/shards/{application}/restart:
    post:
      tags: [operating]
      operationId: restart
      summary: Restart the bot of one shard, or of all shards in turn.
      security: &host
        - hostToken: []
      parameters:
        - {name: application, in: path, required: true, schema: {type: string}, example: default}
        - {name: shard, in: query, description: Give either this or `all`., schema: {type: integer}}
        - {name: all, in: query, schema: {const: true}}
        - name: deploy_id
          in: query
          description: >-
            Names one push of code, in 1 to 64 bytes. It needs `all`. A new id supersedes a deploy that is under way. A request
            with the same id, or with none, joins the deploy that this node leads.
          schema: {type: string, minLength: 1, maxLength: 64}
        - {name: soak, in: query, description: "How long each shard must stay up, from `1s` to `1h`.", schema: {type: string, default: 5s}}
        - &parallel {name: parallel, in: query, description: "How many clusters may be under way at once, after the first. By default half of them, at most 8 or as many as can identify in four turns, and one without standbys.", schema: {type: integer, minimum: 1}}
        - &standby {name: standby, in: query, description: Stop each bot before the next one starts., schema: {const: false}}
        - {$ref: "#/components/parameters/Timeout"}
        - {$ref: "#/components/parameters/Force"}
      responses:
        "202":
          description: It has begun, or the same one was under way. `/v1/action` has the progress.
          content: {application/json: {schema: {$ref: "#/components/schemas/Action"}}}
        "400": {$ref: "#/components/responses/BadParameter"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/NotOnHost"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/NotNow"}
  /v1/shards/{application}/rebalance:
    post:
      tags: [operating]
      operationId: rebalance
      summary: Move processes to the nodes with the fewest shards, with standbys.
      security: *host
      parameters:
        - {name: application, in: path, required: true, schema: {type: string}, example: default}
        - *parallel
        - {$ref: "#/components/parameters/Timeout"}
        - {$ref: "#/components/parameters/Force"}
      responses:
        "202":
          description: It has begun, or was under way. `/v1/action` has the progress.
          content: {application/json: {schema: {$ref: "#/components/schemas/Action"}}}
        "400": {$ref: "#/components/responses/BadParameter"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/NotOnHost"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/NotNow"}
  /v1/shards/{application}/stop:
    post:
      tags: [operating]
      operationId: stop
      summary: Stop the bot on all hosts. The answer does not wait for its processes to end.
      security: *host
      parameters:
        - {name: application, in: path, required: true, schema: {type: string}, example: default}
      responses:
        "200":
          description: The state of the stop, as this node knows it.
          content: {application/json: {schema: {$ref: "#/components/schemas/Stop"}}}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/NotOnHost"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409":
          description: A node or an `exec` is too old to obey, or the mesh has not reached feature level 6.
          content: {application/json: {schema: {$ref: "#/components/schemas/Error"}}}
        "503": {$ref: "#/components/responses/Unavailable"}
  /v1/shards/{application}/resume:
    post:
      tags: [operating]
      operationId: resume
      summary: Start a stopped bot again.
      security: *host
      parameters:
        - {name: application, in: path, required: true, schema: {type: string}, example: default}
      responses:
        "200":
          description: The state of the stop, as this node knows it.
          content: {application/json: {schema: {$ref: "#/components/schemas/Stop"}}}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/NotOnHost"}
        "404": {$ref: "#/components/responses/NotFound"}
        "503": {$ref: "#/components/responses/Unavailable"}
  /v1/shards/{application}/stopped:
    get:
      tags: [reading]
      operationId: readStop
      summary: Whether the bot is stopped, and which hosts have yet to confirm that.
      parameters:
        - {name: application, in: path, required: true, schema: {type: string}, example: default}
      responses:
        "200":
          description: The state of the stop, as this node knows it.
          content: {application/json: {schema: {$ref: "#/components/schemas/Stop"}}}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/TooMany"}
  /v1/evacuate:
    post:
      tags: [operating]
      operationId: evacuate
      summary: Drain this node, and move its shards to spares.
      security: *host
      parameters:
        - *parallel
        - *standby
        - {$ref: "#/components/parameters/Timeout"}
        - {$ref: "#/components/parameters/Force"}
      responses:
        "202":
          description: It has begun, or was under way. When `/v1/action` says `done`, the host can be switched off.
          content: {application/json: {schema: {$ref: "#/components/schemas/Action"}}}
        "400": {$ref: "#/components/responses/BadParameter"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/NotOnHost"}
        "409": {$ref: "#/components/responses/NotNow"}
  /v1/undrain:
    post:
      tags: [operating]
      operationId: undrain
      summary: Give out shards again, and cancel an evacuation.
      security: *host
      responses:
        "204": {description: It is no longer drained.}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/NotOnHost"}
  /v1/action:
    get:
      tags: [operating]
      operationId: readAction
      summary: The action that this node leads, or its last one.
      responses:
        "200":
          description: Its progress.
          content: {application/json: {schema: {$ref: "#/components/schemas/Action"}}}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/TooMany"}
  /v1/action/check:
    get:
      tags: [operating]
      operationId: checkAction
      summary: What an action would do at this node. Nothing changes.
      description: It also takes the parameters of that action, such as `all`, `shard` and `shards`.
      parameters:
        - {name: kind, in: query, required: true, schema: {enum: [restart, evacuation, rebalance, drain, leave, resize, forget]}, example: drain}
        - {name: application, in: query, schema: {type: string, default: default}}
        - {$ref: "#/components/parameters/Force"}
      responses:
        "200":
          description: Whether it is possible now.
          content: {application/json: {schema: {$ref: "#/components/schemas/ActionCheck"}}}
        "400": {$ref: "#/components/responses/BadParameter"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "429": {$ref: "#/components/responses/TooMany"}

  /v1/action/cancel:
    post:
      tags: [operating]
      operationId: cancelAction
      summary: End it. A bot that was already asked to leave still does.
      security: *host
      responses:
        "200":
          description: How it ended.
          content: {application/json: {schema: {$ref: "#/components/schemas/Action"}}}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/NotOnHost"}
        "404": {$ref: "#/components/responses/NotFound"}
  /v1/leave:
    post:
      tags: [operating]
      operationId: leave
      summary: Hand over this node's vote, say goodbye to the other nodes, and stop.
      security: &operator
        - viewerToken: []
        - queryToken: []
      parameters:
        - {$ref: "#/components/parameters/Checked"}
        - {$ref: "#/components/parameters/Force"}
      responses:
        "200":
          description: With `checked` or `force`, the action is done.
          content: {application/json: {schema: {$ref: "#/components/schemas/Action"}}}
        "204": {description: The node leaves and then ends.}
        "409":
          description: The majority needs this node, and no other can take its vote, or a check has failed. It keeps running.
          content: {application/json: {schema: {$ref: "#/components/schemas/Error"}}}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/OtherSite"}
  /v1/drain:
    post:
      tags: [operating]
      operationId: drain
      summary: Give out no more shards at this node.
      description: >-
        Its bots run on. If it coordinates a pool, another voter takes over. If the majority needs its vote, it hands that over
        before it answers; a failure is a problem in `/v1/overview`. This lasts until `/v1/undrain` or a restart.
      security: *operator
      parameters:
        - {name: strict, in: query, description: Answer 409 if the vote could not be handed over., schema: {type: boolean}}
        - {$ref: "#/components/parameters/Checked"}
        - {$ref: "#/components/parameters/Force"}
      responses:
        "200":
          description: With `checked` or `force`, the action is done.
          content: {application/json: {schema: {$ref: "#/components/schemas/Action"}}}
        "204": {description: "`/connect` gets 503 here from now on."}
        "409":
          description: With `strict`, the node is drained, but the majority still needs it. With `checked`, `detail` says what was changed.
          content: {application/json: {schema: {$ref: "#/components/schemas/Error"}}}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/OtherSite"}
  /v1/webhooks/test:
    post:
      tags: [operating]
      operationId: testWebhooks
      summary: Send a test message to each webhook of this node.
      description: The node tries each webhook once, and waits up to 10 s for its answer.
      security: *operator
      responses:
        "200":
          description: What the webhooks answered, also if they refused the message. The list is empty if the node has none.
          content:
            application/json:
              schema:
                type: object
                additionalProperties: false
                required: [node, webhooks]
                properties:
                  node: {type: string}
                  webhooks:
                    type: array
                    items:
                      type: object
                      additionalProperties: false
                      required: [setting, delivered, status, detail]
                      properties:
                        setting: {type: string, description: The flag or variable that sets the webhook.}
                        delivered: {type: boolean}
                        status: {type: [integer, "null"], description: The status of its answer; null if none came.}
                        detail: {type: string, description: A sentence for people. It never has the URL.}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/OtherSite"}
  /v1/rotate-key:
    post:
      tags: [operating]
      operationId: rotateKey
      summary: Change the group key of the mesh.
      description: >-
        Only a voter can do it. The other nodes take the new key within seconds; `group_keys` in `/v1/members` shows the
        progress.
      security: *host
      parameters:
        - name: without
          in: query
          description: The names or `node_id`s of nodes that do not get the new key. It may be repeated.
          schema: {type: array, items: {type: string}}
      responses:
        "200":
          description: The voters have decided it.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/RotatedKey"}
              example: {group_key: 1a2b3c4d}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/NotOnHost"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409":
          description: The node does not vote, or is itself to be shut out.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Error"}
              example: {detail: "a node cannot shut itself out: ask another voter"}
        "503": {$ref: "#/components/responses/Unavailable"}
  /v1/admit:
    post:
      tags: [operating]
      operationId: admit
      summary: Choose which nodes can become voters.
      description: >-
        Only a voter accepts this. Afterwards only the present voters and admitted nodes can become voters. Earlier admissions
        stay. With `proof`, any node accepts it, and admits only itself.
      security: *host
      parameters:
        - name: name
          in: query
          description: The names or `node_id`s of further nodes. It may be repeated.
          schema: {type: array, items: {type: string}}
        - name: proof
          in: query
          description: What `member-agent init --join` made for this node from a join code, in hexadecimal digits.
          schema: {type: string}
      responses:
        "204": {description: "`admitted` in `/v1/members` shows all nodes that can become voters."}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/NotOnHost"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409":
          description: The node does not vote, several members have that name, there are no voters yet, or no voter made the join code.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Error"}
              example: {detail: "several members have the name tokyo-2: use the node_id in `members --json`"}
  /v1/members/{name}/forget:
    post:
      tags: [operating]
      operationId: forget
      summary: Remove a node that is dead or left.
      security: *operator
      parameters:
        - name: name
          in: path
          required: true
          description: The node's name, or its `node_id`. A living node of the same name stays.
          schema: {type: string}
          example: tokyo-2
      responses:
        "204": {description: The node is forgotten in the whole mesh.}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/OtherSite"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409":
          description: The node is alive.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Error"}
              example: {detail: "this member is alive: only a dead or left one can be forgotten"}
        "503": {$ref: "#/components/responses/Unavailable"}
  /v1/clusters/{identity}/forget:
    post:
      tags: [operating]
      operationId: forgetCluster
      summary: Remove a cluster that is down.
      description: >-
        Its number stays taken. If a bot registers again under the identity, it gets that number back.
      security: *operator
      parameters:
        - name: identity
          in: path
          required: true
          schema: {type: string}
          example: shop-bot-1
      responses:
        "204": {description: The cluster is forgotten in the whole mesh.}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/OtherSite"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409":
          description: The cluster is not down.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Error"}
              example: {detail: only a cluster that is down can be forgotten}
        "503": {$ref: "#/components/responses/Unavailable"}
  /v1/shards/{application}/resize:
    post:
      tags: [operating]
      operationId: resize
      summary: Change the number of shards of an application.
      description: >-
        A multiple or a divisor of the present number lets the shards move one after the other. `/v1/shards` shows the
        progress. The former number turns back.
      security: *operator
      parameters:
        - name: application
          in: path
          required: true
          description: The name of the application, as `/v1/shards` has it.
          schema: {type: string}
          example: default
        - name: shards
          in: query
          required: true
          schema: {type: integer, minimum: 1, maximum: 16384}
          example: 50
        - name: restart_all
          in: query
          description: Whether any number will do, though shards that share guilds stop together then.
          schema: {type: boolean, default: false}
        - name: live
          in: query
          description: Whether bots change while they run. Then `shards` must be a multiple of the present number, or any larger one under `exec --processes`.
          schema: {type: boolean, default: false}
        - {$ref: "#/components/parameters/Checked"}
        - {$ref: "#/components/parameters/Force"}
      responses:
        "200":
          description: The pool has this number, and its shards move. With `checked` or `force`, the body is the action.
          content:
            application/json:
              schema: {oneOf: [{$ref: "#/components/schemas/Resized"}, {$ref: "#/components/schemas/Action"}]}
              example: {from: 50, to: 50}
        "400":
          description: The number is missing or out of range.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Error"}
              example: {detail: "shards must be 1 to 16384"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/OtherSite"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409":
          description: The shards cannot move one by one to this number, another resize is under way, or a check has failed.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Error"}
              example: {detail: "6 is neither a multiple nor a divisor of 4, and shards that share guilds would stop together; --restart-all allows that"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /metrics:
    get:
      tags: [monitoring]
      operationId: readMetrics
      summary: The node's own metrics, for Prometheus.
      responses:
        "200":
          description: Prometheus's text format, version 0.0.4. Each metric comes with a `HELP` line.
          content:
            text/plain:
              schema: {type: string}
              example: |
                # HELP rollcall_has_majority Whether a majority of the voters is here, so that they decide.
                # TYPE rollcall_has_majority gauge
                rollcall_has_majority 1
        "401": {$ref: "#/components/responses/UnauthorizedText"}
        "429": {$ref: "#/components/responses/TooManyText"}
  /healthz:
    get:
      tags: [monitoring]
      operationId: readHealth
      summary: Whether the node and its gossip loop run.
      security: []
      responses:
        "200": {description: They do., content: {text/plain: {schema: {const: "ok\n"}, example: "ok\n"}}}
        "503":
          description: The gossip loop has not run for 5 s.
          content: {text/plain: {schema: {type: string}, example: "the gossip loop is stuck\n"}}
  /readyz:
    get:
      tags: [monitoring]
      operationId: readReadiness
      summary: The same as `/healthz`.
      description: A drained node adds the header `Rollcall-Drained`.
      security: []
      responses:
        "200": {description: It is ready., content: {text/plain: {schema: {const: "ready\n"}, example: "ready\n"}}}
        "503":
          description: The gossip loop has not run for 5 s.
          content: {text/plain: {schema: {type: string}, example: "the gossip loop is stuck\n"}}

  /readyz/joined:
    get:
      tags: [monitoring]
      operationId: readJoined
      summary: Whether the node has joined its mesh, and a rollout may go on to the next host. For readiness probes.
      description: >-
        After its start, a node passes when it is in sync and no voter is missing. The first nodes of a mesh pass it without a
        majority, if they reach all addresses of `--join`.
      security: []
      responses:
        "200": {description: It has., content: {text/plain: {schema: {const: "joined\n"}, example: "joined\n"}}}
        "503":
          description: Not yet, a voter is missing, or it cannot join, as with a wrong group key.
          content: {text/plain: {schema: {type: string}}}
  /:
    get:
      tags: [page]
      operationId: readPage
      summary: The view.
      parameters:
        - {$ref: "#/components/parameters/IfNoneMatch"}
      responses:
        "200":
          description: The page. It reads the routes under `/v1`.
          headers: {ETag: {$ref: "#/components/headers/ETag"}}
          content: {text/html: {schema: {type: string}, example: "<!doctype html>..."}}
        "303":
          description: The address had a valid `?token=`. The node sets it as a cookie, and leads to the address without it.
          headers:
            Location: {required: true, schema: {type: string}, example: ./}
            Set-Cookie: {required: true, schema: {type: string, pattern: "^rollcall_token=.*; HttpOnly; SameSite=Strict$"}}
        "304": {$ref: "#/components/responses/NotModified"}
        "401":
          description: The token is missing or wrong. A browser gets a form that asks for it.
          headers: {WWW-Authenticate: {$ref: "#/components/headers/WWWAuthenticate"}}
          content:
            text/html: {schema: {type: string}, example: "<!doctype html>..."}
            text/plain: {schema: {$ref: "#/components/schemas/ErrorText"}, example: "unauthorized\n"}
        "429": {$ref: "#/components/responses/TooManyText"}
  /assets/{name}:
    get:
      tags: [page]
      operationId: readAsset
      summary: A script or a style sheet of the view.
      description: They hold no secret. An unknown name is treated like any unknown path.
      security: []
      parameters:
        - {name: name, in: path, required: true, schema: {type: string}, example: main.js}
        - {$ref: "#/components/parameters/IfNoneMatch"}
      responses:
        "200":
          description: The file.
          headers: {ETag: {$ref: "#/components/headers/ETag"}}
          content:
            text/javascript: {schema: {type: string}, example: "import { Feed } from \"./feed.js\";"}
            text/css: {schema: {type: string}}
        "304": {$ref: "#/components/responses/NotModified"}
        "401": {$ref: "#/components/responses/UnauthorizedText"}
        "404":
          description: No such file.
          content: {text/plain: {schema: {$ref: "#/components/schemas/ErrorText"}, example: "not found\n"}}
        "429": {$ref: "#/components/responses/TooManyText"}

components:
  securitySchemes:
    viewerToken:
      type: http
      scheme: bearer
      description: The viewer token (`--viewer-token`, else `--token`). It reads, and operates nodes.
    readToken:
      type: http
      scheme: bearer
      description: The read token (`--read-token`). It only reads.
    workerToken:
      type: http
      scheme: bearer
      description: The worker token (`--worker-token`). It counts as an ingest token, and as a shard secret.
    hostToken:
      type: http
      scheme: bearer
      description: >-
        The second line of the file `client` in the node's state directory. Only root and the node's user can read it, and
        there is a new one at each start. `member-agent` finds it by itself.
    ingestToken:
      type: http
      scheme: bearer
      description: The ingest token (`--ingest-token`, else `--token`). It registers clusters and sends their heartbeats.
    queryToken:
      type: apiKey
      in: query
      name: token
      description: The same token in the address, for clients that cannot set a header. A `Bearer` header wins over it.
    cookie:
      type: apiKey
      in: cookie
      name: rollcall_token
      description: The read or viewer token, as `/?token=` set it. It reads, and is never enough for a POST.
    shardSecret:
      type: apiKey
      in: header
      name: Authorization
      description: >-
        The bare secret of an application: `--shard-secret`, else `--token`, else `--ingest-token`; of a further application
        `--application`. `--worker-token` also counts for the default one. It may stand after `Bearer`.
        The header must be there even if no secret is set.

  parameters:
    Look:
      name: look
      in: query
      description: >-
        A node gets the metrics of other nodes' clusters only while somebody reads them, so the first read may take a second.
        With `no` it answers at once, with the metrics that it has.
      schema: {enum: ["no"]}
    Since:
      name: since
      in: query
      description: >-
        The `cursor` of a former answer of the same node. You get only the rows that changed since, or all rows if the node
        cannot tell.
      schema: {type: string}
    From:
      name: since
      in: query
      description: A duration such as `12h`, or a time of RFC 3339, by default in UTC. Without it, a day before `until`.
      schema: {type: string}
    Until: {name: until, in: query, description: "In the same forms; by default now.", schema: {type: string}}
    Application: {name: application, in: query, schema: {type: string}}
    Shard: {name: shard, in: query, description: Only this shard., schema: {type: integer}}
    Timeout:
      name: timeout
      in: query
      description: How long each wait may take, from `15s` to `24h`.
      schema: {type: string, default: 180s}

    Checked:
      name: checked
      in: query
      description: Wait for other actions, and refuse if a shard would be left without a bot or the mesh without a majority.
      schema: {type: boolean, default: false}

    Force:
      name: force
      in: query
      description: Skip the checks, and do not wait for other actions.
      schema: {type: boolean, default: false}
    IfNoneMatch:
      name: If-None-Match
      in: header
      description: The `ETag` of a former answer. If nothing has changed you get 304 without a body.
      schema: {type: string}

  headers:
    ETag: {description: Names this version of the document., required: true, schema: {type: string, pattern: '^"[^"]+"$'}}
    OptionalETag: {description: Names this version of the document., schema: {type: string, pattern: '^"[^"]+"$'}}
    RetryAfter: {description: Ask again after so many seconds., required: true, schema: {type: integer, minimum: 1}}
    Lifeline:
      description: >-
        A ticket, a space, and the address of a Unix socket. A bot on this host may send the ticket and a newline there. The
        shard is freed when the bot's end of that connection closes.
      schema: {type: string}
    Leave:
      description: An operator wants the shard back, or this spare to restart (docs/reference/writing-a-client.md).
      schema: {enum: [restart, move]}
    RunSeconds:
      description: How long the bot may run the shard, in seconds, counted from when it sent this request.
      required: true
      schema: {type: integer, minimum: 1}
    WWWAuthenticate: {description: Which kind of token is missing., required: true, schema: {const: Bearer}}

  responses:
    NotModified:
      description: The document is still the one that `If-None-Match` names.
      headers: {ETag: {$ref: "#/components/headers/ETag"}}
    Unauthorized:
      description: The token is missing or wrong.
      headers: {WWW-Authenticate: {$ref: "#/components/headers/WWWAuthenticate"}}
      content: {application/json: {schema: {$ref: "#/components/schemas/Error"}, example: {detail: unauthorized}}}
    UnauthorizedText:
      description: The token is missing or wrong.
      headers: {WWW-Authenticate: {$ref: "#/components/headers/WWWAuthenticate"}}
      content: {text/plain: {schema: {$ref: "#/components/schemas/ErrorText"}, example: "unauthorized\n"}}
    OtherSite:
      description: >-
        The token can only read, or a browser sent this for a page of another site, which `--cors-origins` does not list.
      content:
        application/json:
          schema: {$ref: "#/components/schemas/Error"}
          example: {detail: "refused: another site sent this"}
    NotOnHost:
      description: This is not the token of the node's host, or a browser sent this for a page of another site.
      content:
        application/json:
          schema: {$ref: "#/components/schemas/Error"}
          example: {detail: "only root on the host of this node can do that, with `member-agent`"}
    OtherSiteText:
      description: A browser sent this for a page of another site, which `--cors-origins` does not list.
      content:
        text/plain: {schema: {$ref: "#/components/schemas/ErrorText"}, example: "refused: another site sent this\n"}
    TooMany:
      description: This address has read more than `--read-limit` allows in a minute.
      headers: {Retry-After: {$ref: "#/components/headers/RetryAfter"}}
      content: {application/json: {schema: {$ref: "#/components/schemas/Error"}, example: {detail: read rate exceeded}}}
    TooManyText:
      description: More requests in a minute than `--register-limit`, `--beat-limit` or `--read-limit` allows.
      headers: {Retry-After: {$ref: "#/components/headers/RetryAfter"}}
      content: {text/plain: {schema: {$ref: "#/components/schemas/ErrorText"}, example: "read rate exceeded\n"}}
    TooLarge:
      description: The body is over 4 MiB.
      content: {application/json: {schema: {$ref: "#/components/schemas/Error"}, example: {detail: the body is over 4 MiB}}}
    TooLargeText:
      description: The body is over 4 MiB.
      content: {text/plain: {schema: {$ref: "#/components/schemas/ErrorText"}, example: "the body is over 4 MiB\n"}}
    Unavailable:
      description: This node cannot do it now. Ask again, or ask another node.
      headers: {Retry-After: {$ref: "#/components/headers/RetryAfter"}}
      content:
        application/json:
          schema: {$ref: "#/components/schemas/Error"}
          example: {detail: "no shard can be given out now: ask again"}
    UnavailableText:
      description: The node is stopping, or cannot write to its disk. Ask again, or ask another node.
      headers: {Retry-After: {$ref: "#/components/headers/RetryAfter"}}
      content:
        text/plain:
          schema: {$ref: "#/components/schemas/ErrorText"}
          example: "this node is stopping: ask again, or ask another\n"
    LeasedToAnother:
      description: With `--require-lease`, the `lease` is not the one that the last registration returned.
      content:
        text/plain: {schema: {$ref: "#/components/schemas/ErrorText"}, example: "identity is leased to another holder\n"}
    BadBodyText:
      description: The body is not a JSON object, or a field is missing, too long or not text. The answer says which.
      content: {text/plain: {schema: {$ref: "#/components/schemas/ErrorText"}, example: "identity required\n"}}
    BadParameter:
      description: A parameter is missing or not valid. The answer says which.
      content: {application/json: {schema: {$ref: "#/components/schemas/Error"}, example: {detail: name required}}}
    NotFound:
      description: There is none of this name.
      content: {application/json: {schema: {$ref: "#/components/schemas/Error"}, example: {detail: not found}}}
    NotNow:
      description: It is not possible now. The answer says why.
      content: {application/json: {schema: {$ref: "#/components/schemas/Error"}, example: {detail: a resize is under way}}}
    WrongSecret:
      description: The secret is wrong.
      content: {application/json: {schema: {$ref: "#/components/schemas/Error"}, example: {detail: Invalid Token}}}
    SessionNotFound:
      description: The session has no shard any more, or never had one. Stop the shard at once.
      content: {application/json: {schema: {$ref: "#/components/schemas/Error"}, example: {detail: Session Not Found}}}
    Invalid:
      description: The header `Authorization`, a parameter or the body is missing or not valid.
      content:
        application/json:
          schema: {$ref: "#/components/schemas/InvalidRequest"}
          example: {detail: [{loc: [header, authorization], msg: field required, type: value_error.missing}]}

  schemas:
    # Errors
    Error:
      type: object
      required: [detail]
      properties:
        detail: {type: string, description: "A sentence for people. Programs look at the status."}
      additionalProperties: false
    ErrorText: {type: string, pattern: "^[^\n]+\n$", description: A sentence for people. Programs look at the status.}
    InvalidRequest:
      type: object
      description: What is wrong with a request, in the shape of FastAPI.
      required: [detail]
      properties:
        detail:
          type: array
          minItems: 1
          items:
            type: object
            required: [loc, msg, type]
            properties:
              loc:
                type: array
                description: Where it is, for example `["body", "latency"]`; for invalid JSON with the offset in bytes.
                items: {type: [string, integer]}
              msg: {type: string}
              type: {type: string}
            additionalProperties: false
      additionalProperties: false

    # What clusters send and get
    Registration:
      type: object
      required: [identity]
      properties:
        identity: {type: [string, number], description: "Names the cluster in the whole mesh, 1 to 256 bytes."}
        fleet: {type: [string, number, "null"], description: "At most 256 bytes. Without it the fleet is `default`."}
        version: {type: [string, number, "null"], description: "The bot's version, for the view. At most 64 bytes."}
        scrape_target:
          type: [string, "null"]
          description: "`HOST:PORT` of the bot's own metrics. If it is missing the node keeps the former one."
        lease: {type: [string, "null"], description: "The last `lease`, where nodes run with `--require-lease`."}
    Registered:
      type: object
      required: [number, lease, settled]
      properties:
        number: {type: [integer, "null"], minimum: 1, description: The cluster's number in its fleet. It never changes.}
        lease: {type: string, pattern: "^([A-Za-z0-9_-]{43})?$", description: A new secret. Send it with the next request.}
        settled:
          type: boolean
          description: Whether the cluster has its number. If not, it gets one later, and the next registration tells it.
      additionalProperties: false
    Heartbeat:
      type: object
      required: [identity]
      properties:
        identity: {type: [string, number]}
        snapshot:
          description: >-
            Argus's snapshot of the bot's Prometheus metrics, for example `{"metrics": {"guilds": {"samples": [{"name":
            "discord_guilds", "labels": {}, "value": 12}]}}}`. The node keeps the former one if this is not an object.
        lease: {type: [string, "null"], description: "The last `lease`, where nodes run with `--require-lease`."}

    # Argus's answers
    Metrics:
      type: object
      description: >-
        The nine metrics of a cluster, or of all living clusters of a fleet or the mesh. The object is empty if the node does
        not know them. A metric that the bot has not reported is 0. Rates, errors and durations are those of the last 5 minutes.
        A node that has heard the bot for less begins with its first heartbeat there.
      properties:
        latency_seconds: {type: number, description: The highest latency of a Discord shard.}
        shards_up: {type: number, description: Discord shards that are connected.}
        guilds: {type: number}
        cached_users: {type: number}
        interactions_rate: {type: number, description: Interactions a second.}
        error_rate: {type: number, description: "The share of commands that failed, 0 to 1."}
        duration_p95_seconds: {type: number, description: The 95th percentile of the duration of commands.}
        ratelimits_rate: {type: number, description: Rate limits hit a second.}
        uptime_seconds: {type: number, description: The longest uptime.}
      additionalProperties: false
      oneOf:
        - {minProperties: 9}
        - {maxProperties: 0}
    DiscordShard:
      type: object
      description: A shard as the bot reports it.
      required: [shard_id, status, latency_seconds]
      properties:
        shard_id: {type: string}
        status: {enum: [up, down]}
        latency_seconds:
          type: [number, "null"]
          description: Null if the bot has not reported it; 0 in Argus's routes.
      additionalProperties: false
    ArgusCluster:
      type: object
      required: [number, identity, fleet, status, last_seen, metrics, shards]
      properties:
        number: {type: integer, minimum: 1}
        identity: {type: string}
        fleet: {type: string}
        status: {enum: [up, down]}
        last_seen: {type: string, format: date-time}
        metrics: {$ref: "#/components/schemas/Metrics"}
        shards: {type: array, items: {$ref: "#/components/schemas/DiscordShard"}}
      additionalProperties: false
    ArgusView:
      type: object
      required: [generated_at, global, fleets]
      properties:
        generated_at: {type: string, format: date-time}
        global: {$ref: "#/components/schemas/Metrics"}
        fleets:
          type: array
          items:
            type: object
            required: [name, clusters_up, clusters_total, rollup, clusters]
            properties:
              name: {type: string}
              clusters_up: {type: integer}
              clusters_total: {type: integer}
              rollup: {$ref: "#/components/schemas/Metrics"}
              clusters: {type: array, items: {$ref: "#/components/schemas/ArgusCluster"}}
            additionalProperties: false
      additionalProperties: false
    ArgusClusterHistory:
      type: object
      required: [cluster, history]
      properties:
        cluster: {$ref: "#/components/schemas/ArgusCluster"}
        history:
          type: array
          maxItems: 60
          items:
            type: object
            required: [t, metrics]
            properties:
              t: {type: string, format: date-time}
              metrics: {$ref: "#/components/schemas/Metrics"}
            additionalProperties: false
      additionalProperties: false
    Target:
      type: object
      required: [targets, labels]
      properties:
        targets: {type: array, minItems: 1, maxItems: 1, items: {type: string}}
        labels:
          type: object
          required: [cluster, fleet, __metrics_path__]
          properties:
            cluster: {type: string}
            fleet: {type: string}
            __metrics_path__: {const: /metrics}
          additionalProperties: false
      additionalProperties: false
    Configuration:
      type: object
      required: [fleet, namespace, version, auth_required, analytics_enabled, interval]
      properties:
        fleet: {const: true}
        namespace: {type: string, description: The prefix of the metrics in snapshots.}
        version: {type: string, description: Rollcall's version.}
        auth_required: {type: boolean, description: Whether readers need a token.}
        analytics_enabled: {const: false}
        interval: {type: number, description: Seconds between two heartbeats.}
      additionalProperties: false

    # What bots send and get
    Session:
      type: object
      required: [shard_id, max_shards, session_id, sleep_duration]
      properties:
        shard_id: {type: integer, minimum: 0}
        max_shards: {type: integer, minimum: 1, description: The size of the pool. Discord calls it `shard_count`.}
        session_id: {type: string, pattern: "^[0-7][0-9A-HJKMNP-TV-Z]{25}$", description: A ULID. Send it with each request.}
        sleep_duration: {type: number, minimum: 0, description: Seconds until this shard's turn to identify.}
        handover: {description: "What the former bot on the shard left for this one with `/handover`."}
        standby: {type: boolean, description: "Keep the events to yourself until an answer to `/beat` says when to begin."}
      additionalProperties: false
    Beat:
      type: object
      description: A field that is missing counts as null.
      required: [session_id]
      properties:
        session_id: {type: string, description: From `/connect`.}
        guild_count: {type: [integer, string, "null"], description: How many guilds the shard has.}
        latency: {type: [number, string, "null"], description: "The latency of the shard, in seconds."}
        loop_delay:
          type: [number, string, "null"]
          description: "How late the bot's event loop is on average, in seconds. From 0.5 on, the pool should have more shards."
        gateway_state:
          enum: [starting, connected, disconnected, hung, null]
          description: The bot's connection to Discord. A bot that sends it beats at least every 5 s.
        close_code: {description: "With `disconnected`: the gateway's close code, if there is one."}
        hung_seconds: {description: "With `hung`: the time since the bot's last sign of life."}
        rest_limit: {description: "Discord's global limit for the bot, from 1 to 100,000 requests a second. It asks for a share."}
        loading_guilds: {description: "While the bot's library is not ready: the guilds that are not complete."}
        has_gate: {description: "`true` if the bot can switch to a standby (docs/internals/switching.md)."}
        standby_for: {description: "The number of shards, while the bot stands by for the holder of its shard."}
        rest_demand: {description: "With `rest_limit`: the requests a second that this process wants."}
        extra: {description: "Anything, for `/status` and the view. Dropped beyond 16 KiB of JSON without white space. Text in a form."}
        max_shards:
          description: >-
            For a live resize: the number of shards under which the bot handles events, 0 for a standby.
        ready_for: {description: "For a live resize: the number of shards for which the bot has another connection, or 0."}
        switched_at: {description: "For a live resize: since when the bot handles events under `max_shards`, in milliseconds, or 0."}
    Call:
      type: object
      required: [name]
      additionalProperties: false
      properties:
        name: {type: string, description: Of the handler.}
        args: {description: Any JSON of up to 1 MiB.}
        shard: {type: integer, minimum: 0}
        guild: {type: [string, integer], description: The id of a guild.}
        timeout: {type: number, exclusiveMinimum: 0, maximum: 100, default: 10, description: Seconds.}
    CallAnswer:
      type: object
      required: [complete, shard_count, missing, results]
      additionalProperties: false
      properties:
        complete: {type: boolean}
        shard_count: {type: integer}
        missing: {type: array, items: {type: integer}, description: The shards on which no process takes calls.}
        results:
          type: array
          description: In the order of their shards.
          items:
            type: object
            required: [process, node, shards]
            additionalProperties: false
            properties:
              process: {type: [string, "null"], description: Null if the node did not answer.}
              node: {type: string}
              shards: {type: array, items: {type: integer}}
              value: {description: What the handler returned. It is absent if there is an error.}
              error: {type: string, description: One of the codes in calls.md.}
              message: {type: string}
              name: {type: string, description: The type of the handler's error.}
    CallRefusal:
      type: object
      required: [complete, error, message]
      additionalProperties: false
      properties:
        complete: {const: false}
        error: {type: string, enum: [invalid, no_such_shard, too_large, busy, unreachable]}
        message: {type: string}
    Totals:
      type: object
      required: [complete, guilds, shards, running_shards]
      additionalProperties: false
      properties:
        complete: {type: boolean}
        guilds: {type: integer}
        shards: {type: integer}
        running_shards: {type: integer}
    Permit:
      type: object
      required: [permit_seconds]
      properties:
        permit_seconds: {type: number, description: How long the turn lasts.}
      additionalProperties: false
    Share:
      type: object
      required: [fleet, nodes, heartbeat_interval, shards]
      properties:
        fleet: {type: string}
        nodes: {type: integer, description: The living nodes that are not drained.}
        heartbeat_interval: {type: number}
        shards: {type: [integer, "null"], description: "The size of the pool, if this node knows it now."}
      additionalProperties: false
    ShardStatus:
      type: object
      required: [total_shards, shards]
      properties:
        total_shards: {type: integer, minimum: 0, description: The size of the pool; 0 while it is unknown.}
        shards:
          type: array
          items:
            type: object
            required: [shard_id, last_beat, guild_count, latency, extra]
            properties:
              shard_id: {type: integer, minimum: 0}
              last_beat: {type: string, format: date-time}
              guild_count: {type: [integer, "null"]}
              latency: {type: [number, "null"]}
              extra: {description: As the bot sent it.}
            additionalProperties: false
      additionalProperties: false

    # Nodes
    NodeID: {type: string, pattern: "^[0-9a-f]{32}$", description: Names a node for ever. Names can be used again.}
    NodeState:
      enum: [alive, suspect, dead, left, forgotten]
      description: A node in doubt is `suspect`. One that said goodbye has `left`. An operator had one `forgotten`.
    NodeCounts:
      type: object
      required: [alive, suspect, dead, left]
      properties:
        alive: {type: integer}
        suspect: {type: integer}
        dead: {type: integer}
        left: {type: integer}
      additionalProperties: false
    Founder:
      type: [string, "null"]
      description: The host that all wait for while there are no voters, the first one of `--join`. It chooses the voters.
    Upgrade:
      type: object
      required: [mesh_level, waiting]
      properties:
        mesh_level: {type: integer}
        waiting:
          type: array
          description: The features above the level of the mesh.
          items:
            type: object
            required: [feature, level, nodes]
            properties:
              feature: {type: string}
              level: {type: integer}
              nodes: {type: array, items: {type: string}, description: The nodes that lack it. Empty in the rollback window.}
            additionalProperties: false
      additionalProperties: false
    Quarrel:
      type: [object, "null"]
      description: A node of another mesh that was founded apart, and has the same group key.
      required: [lineage, member, address, yielding]
      properties:
        lineage: {type: string}
        member: {type: string}
        address: {type: string}
        yielding:
          type: [string, "null"]
          description: The lineage of the mesh that gives out no shards until an operator has chosen one of the two.
      additionalProperties: false
    Node:
      type: object
      required: [name, node_id, version, region, started_at, members, epoch, voters, has_majority, without_majority,
        lineage, is_voter, is_resigned, is_closed, is_founding, founder, quarrel, synchronised, map, group_keys, traffic,
        refused]
      properties:
        name: {type: string}
        node_id: {$ref: "#/components/schemas/NodeID"}
        version: {type: string}
        region: {type: string}
        started_at: {type: string, format: date-time}
        certificate:
          type: object
          description: When the certificate for HTTPS is valid; missing without HTTPS.
          properties:
            starts_at: {type: string, format: date-time}
            ends_at: {type: string, format: date-time}
        members: {$ref: "#/components/schemas/NodeCounts"}
        epoch: {type: [integer, "null"], description: The version of the voter set; null while there are no voters.}
        voters: {type: array, items: {type: string}, description: Names of the nodes that decide numbers and shards.}
        has_majority: {type: boolean, description: "Whether a majority of the voters is in reach, so that they can decide."}
        without_majority: {$ref: "#/components/schemas/WithoutMajority"}
        lineage: {type: [string, "null"], description: Names the mesh since its founding.}
        is_voter: {type: boolean}
        is_closed: {type: boolean, description: Whether only admitted nodes can become voters.}
        hosts_that_may_fail: {type: integer, description: How many hosts may fail at once before the majority is lost.}
        margin: {$ref: "#/components/schemas/Margin"}
        is_resigned: {type: boolean, description: Whether this node gave up voting.}
        is_founding: {type: boolean, description: "Whether there are no voters, and this node may choose the first ones."}
        founder: {$ref: "#/components/schemas/Founder"}
        quarrel: {$ref: "#/components/schemas/Quarrel"}
        synchronised: {type: boolean, description: Whether this node has compared its data with a peer.}
        map:
          type: object
          description: The data that all nodes share. Nodes with one fingerprint have the same.
          required: [entries, fingerprint]
          properties:
            entries: {type: integer}
            fingerprint: {type: string, pattern: "^[0-9a-f]{16}$"}
          additionalProperties: false
        group_keys: {type: array, items: {type: string}, description: Hints of the keys in use. The first one encrypts.}
        traffic:
          type: object
          description: Gossip since the node started.
          required: [sent_bytes, received_bytes, sent_datagrams, received_datagrams, dropped]
          properties:
            sent_bytes: {type: integer}
            received_bytes: {type: integer}
            sent_datagrams: {type: integer}
            received_datagrams: {type: integer}
            dropped:
              type: object
              description: Datagrams that were dropped, by reason.
              required: &reasons
                [too_short, too_long, version, unknown_key, forged, replayed, malformed, own_echo, quota]
              propertyNames: {enum: *reasons}
              additionalProperties: {type: integer}
          additionalProperties: false
        refused:
          type: array
          description: |-
            Clients with 5 or more requests without a valid token or shard secret in the last 5 minutes, the worst first.
          items:
            type: object
            required: [address, count]
            properties: {address: {type: string}, count: {type: integer}}
            additionalProperties: false
        commit: {type: [string, "null"], description: The commit of its program; null if unknown.}
        feature_level: {type: integer, description: Which formats this node can read.}
        mesh_level: {type: integer, description: The feature level that the mesh has reached.}
        upgrade: {$ref: "#/components/schemas/Upgrade"}
      additionalProperties: false
    Member:
      type: object
      required: [name, node_id, address, http, region, version, state, incarnation, voter, admitted, since, rtt_seconds,
        max_seconds, lease_grace, group_keys]
      properties:
        name: {type: string}
        node_id: {$ref: "#/components/schemas/NodeID"}
        address: {type: string, description: Where it gossips.}
        http: {type: [string, "null"], description: Where it serves these routes.}
        region: {type: string}
        version: {type: [string, "null"], description: Null until the node has told it.}
        state: {$ref: "#/components/schemas/NodeState"}
        incarnation: {type: integer, description: Rises when the node restarts or refutes a suspicion.}
        voter: {type: boolean}
        drained: {type: boolean}
        clusters: {type: integer, description: How many clusters send their heartbeats to it.}
        admitted: {type: boolean, description: Whether it can become a voter. All can until somebody uses `/v1/admit`.}
        since: {type: string, format: date-time, description: When it entered its state.}
        rtt_seconds: {type: [number, "null"], description: The round trip from the node that answers.}
        max_seconds: {type: [number, "null"], description: "Its `--max-seconds`; null if it gives out no shards."}
        lease_grace: {type: [number, "null"], description: "Its `--lease-grace`; null if it gives out no shards."}
        group_keys: {type: [array, "null"], items: {type: string}, description: Null until the node has told them.}
        commit: {type: [string, "null"], description: The commit of its program; null if unknown.}
        feature_level: {type: [integer, "null"], description: Null until the node has told it.}
      additionalProperties: false

    # Clusters
    Freshness:
      type: object
      required: [metrics_live, metrics_as_of]
      properties:
        metrics_live: {type: boolean, description: Whether the metrics are up to date.}
        metrics_as_of: {type: [string, "null"], format: date-time, description: "If they are not: from when they are."}
    ClusterCounts:
      type: object
      description: A pending cluster, which has no number yet, is also counted by its status.
      required: [clusters_up, clusters_down, clusters_unknown, clusters_pending, clusters_total, rollup]
      properties:
        clusters_up: {type: integer}
        clusters_down: {type: integer, description: Without the retired ones.}
        clusters_stopped: {type: integer, description: Those of `states.down` whose bot is stopped. Absent if there are none.}
        clusters_retired: {type: integer}
        clusters_unknown: {type: integer}
        clusters_pending: {type: integer}
        clusters_total: {type: integer}
        rollup: {$ref: "#/components/schemas/Metrics"}
    ClusterStates:
      type: object
      required: [states, shards_up, shards_total, rollup]
      properties:
        states:
          type: object
          description: "Each cluster counts once. `suspect`: its node is suspect, or its `status` is `unknown`."
          required: [up, suspect, pending, down]
          properties:
            up: {type: integer}
            suspect: {type: integer}
            pending: {type: integer}
            down: {type: integer}
          additionalProperties: false
        clusters_starting: {type: integer, description: Those of `states.down` that are starting or moving. Absent if there are none.}
        clusters_retired: {type: integer, description: They are not part of `states`.}
        shards_up: {type: integer, description: Discord shards of living clusters that are connected.}
        shards_total: {type: integer}
        rollup: {$ref: "#/components/schemas/Metrics"}
        unreported: {$ref: "#/components/schemas/MetricNames", description: The metrics that no living cluster reports.}
    MetricNames:
      type: array
      items: {type: string, description: A key of `Metrics`.}
    WithoutMajority:
      type: string
      enum: [stop, witness, run]
      description: >-
        What bots do while there is no majority: `stop`; with `witness`, run on until Discord shows that another host has taken
        over; or `run` on at the risk that two run one shard.
    PendingReason:
      enum: [deciding, no founder, quarrel, no majority, voters full, damaged roll]
      description: >-
        Why clusters wait for their numbers. `deciding`: it takes a moment. `no founder`: no voters exist yet. The others
        need an operator; `member-agent doctor` says what to do.
    DownReason: {enum: [missed beats, node dead, left, not connected, null]}
    Cluster:
      type: object
      required: [number, pending, pending_reason, identity, fleet, status, down_reason, since, last_seen, home, home_id,
        version, scrape_target, metrics, shards]
      properties:
        number: {type: [integer, "null"], minimum: 1}
        pending: {type: boolean, description: Whether the cluster waits for its number.}
        pending_reason: {oneOf: [{$ref: "#/components/schemas/PendingReason"}, {type: "null"}]}
        identity: {type: string}
        fleet: {type: string}
        status:
          enum: [up, unknown, down]
          description: >-
            `unknown`: its node is dead or has left, and the bot may run on. Or its node was restarted, and has not heard it yet.
        down_reason: {$ref: "#/components/schemas/DownReason"}
        phase: {$ref: "#/components/schemas/Phase"}
        retired: {type: boolean, description: "Whether it is down, and had given its shards back or was a spare."}
        since: {type: string, format: date-time, description: When it entered its status.}
        last_seen: {type: string, format: date-time}
        home: {type: [string, "null"], description: The node that the cluster sends its heartbeats to.}
        home_id: {$ref: "#/components/schemas/NodeID"}
        version: {type: string}
        scrape_target: {type: string}
        unreported: {$ref: "#/components/schemas/MetricNames", description: "The metrics that nobody reports, and that read as 0."}
        metrics: {$ref: "#/components/schemas/Metrics"}
        shards: {type: array, items: {$ref: "#/components/schemas/DiscordShard"}}
      additionalProperties: false
    Fleets:
      type: object
      required: [generated_at, node, global, fleets]
      allOf: [{$ref: "#/components/schemas/Freshness"}]
      properties:
        generated_at: {type: string, format: date-time}
        node: {type: string, description: The node that answers.}
        global: {$ref: "#/components/schemas/ClusterCounts", unevaluatedProperties: false}
        fleets:
          type: array
          items:
            required: [name, clusters]
            allOf: [{$ref: "#/components/schemas/ClusterCounts"}]
            properties:
              name: {type: string}
              clusters: {type: array, items: {$ref: "#/components/schemas/Cluster"}}
            unevaluatedProperties: false
      unevaluatedProperties: false
    MetricColumns:
      type: object
      description: Metrics over time. Value N of each list belongs to time N in `t`.
      required: &columns
        [t, latency_seconds, shards_up, guilds, cached_users, interactions_rate, error_rate, duration_p95_seconds,
          ratelimits_rate, uptime_seconds]
      properties:
        t: {type: array, items: {type: string, format: date-time}}
        latency_seconds: &values {type: array, items: {type: number}}
        shards_up: *values
        guilds: *values
        cached_users: *values
        interactions_rate: *values
        error_rate: *values
        duration_p95_seconds: *values
        ratelimits_rate: *values
        uptime_seconds: *values
    Trend:
      required: [clusters_up]
      allOf: [{$ref: "#/components/schemas/MetricColumns"}]
      properties:
        clusters_up: {type: array, items: {type: integer}}
      unevaluatedProperties: false
    Fleet:
      type: object
      required: [generated_at, node, cursor, partial, name, trend, columns, rows, suspect_homes]
      allOf:
        - {$ref: "#/components/schemas/Freshness"}
        - {$ref: "#/components/schemas/ClusterStates"}
      properties:
        generated_at: {type: string, format: date-time}
        node: {type: string, description: The node that answers.}
        cursor: {type: string, description: "For the next `since`."}
        partial: {type: boolean, description: Whether these are only the rows that changed after `since`.}
        name: {type: string}
        trend: {$ref: "#/components/schemas/Trend"}
        columns:
          description: The names of the values in a row.
          const: [identity, number, status, down_reason, since, last_seen, home, version, shards_up, shards_total, guilds,
            latency_seconds, interactions_rate, error_rate]
        rows:
          type: array
          items:
            type: array
            minItems: 14
            prefixItems:
              - {type: string}
              - {type: [integer, "null"]}
              - {enum: [up, unknown, down]}
              - {$ref: "#/components/schemas/DownReason"}
              - {type: string, format: date-time}
              - {type: string, format: date-time}
              - {type: [string, "null"]}
              - {type: string}
              - {type: [integer, "null"]}
              - {type: [integer, "null"]}
              - {type: [number, "null"]}
              - {type: [number, "null"]}
              - {type: [number, "null"]}
              - {type: [number, "null"]}
            items: false
        retired: {type: array, items: {type: string}, description: Identities of the retired clusters.}
        phases: {type: object, additionalProperties: {$ref: "#/components/schemas/Phase"}, description: "By identity, for the clusters of `exec` that are not up."}
        suspect_homes: {type: array, items: {type: string}, description: Names of the nodes that are suspect.}
      unevaluatedProperties: false
    Stop:
      type: object
      required: [application, stopped, unconfirmed]
      properties:
        application: {type: string}
        stopped: {type: boolean}
        unconfirmed:
          type: array
          description: The hosts that may still run a process of a stopped bot. If it is stopped and this is empty, none runs.
          items:
            type: object
            required: [host, reason]
            properties:
              host: {type: string}
              reason: {enum: [stopping, node unreachable, exec silent, holds shards]}
            additionalProperties: false
      additionalProperties: false
    Phase:
      enum: [up, starting, moving, down, unknown, retired, stopped]
      description: What a cluster of `exec` is doing. While it is starting or moving, its `status` is `down`.
    Program:
      type: object
      description: A cluster with what `start` or `exec --processes` reports about its program.
      additionalProperties: false
      required: [name, identity, status, node, shards, failures]
      properties:
        name: {type: string}
        identity: {type: string}
        status: {enum: [up, down, unknown, retired]}
        node: {type: string}
        shards: {type: array, items: {type: integer}}
        version: {type: string}
        phase: {$ref: "#/components/schemas/Phase"}
        moving_from: {type: string, description: The node that it has lost.}
        moving_to: {type: string, description: Absent until a node is chosen.}
        guilds: {type: integer}
        generation: {type: integer, description: The last deploy that its host knew of when its process started.}
        version_since: {type: string, format: date-time, description: Crashes and moves do not change it.}
        memory_bytes: {type: integer, description: "Resident memory. Like the next three, only in `/v1/shards` and `/v1/cluster`, once it is measured."}
        processors: {type: number, description: The processor seconds that it takes each second.}
        loop_delay_seconds: {type: number, description: How late its event loop was in the last 5 s. Needs an adapter.}
        events_per_second: {type: number, description: Gateway events. Needs an adapter.}
        failures:
          type: array
          description: Newest first. Up to ten, or only the latest in `/v1/shards` and `/v1/guild`.
          items:
            type: object
            additionalProperties: false
            required: [at, node, reason, exit_code, signal, standby]
            properties:
              at: {type: string, format: date-time}
              node: {type: string, description: The node that `exec` reported it to.}
              reason: {type: string, description: For people.}
              exit_code: {type: integer, description: "As in a shell: 128 plus the number of a signal. Zero if it was rejected."}
              signal: {type: [string, "null"]}
              standby: {type: boolean}
              rejected: {const: true, description: "It was a canary, and still ran when the old process took over again."}
              version: {type: string}
    HostLoad:
      type: object
      description: The sum of the hosts that run `exec` at one node, within the limits of their cgroups.
      additionalProperties: false
      required: [node, clusters, memory_bytes, free_memory_bytes, usable_memory_bytes, processors, usable_processors]
      properties:
        node: {type: string}
        clusters: {type: integer}
        memory_bytes: {type: integer}
        free_memory_bytes: {type: integer, description: File caches count as free.}
        usable_memory_bytes: {type: integer, description: What would be free without the bot.}
        processors: {type: number}
        cannot_start: {const: true, description: Every start or trial of the program has failed there.}
        usable_processors: {type: number, description: What other programs leave to the bot.}
    ClusterPage:
      type: object
      required: [generated_at, node, cluster, home_state, home_http, has_majority, pool_shards, history, events,
        events_since]
      allOf: [{$ref: "#/components/schemas/Freshness"}]
      properties:
        program: {$ref: "#/components/schemas/Program"}
        may_read_output: {type: boolean, description: Whether `/v1/failure` accepts this request's token.}
        generated_at: {type: string, format: date-time}
        node: {type: string, description: The node that answers.}
        cluster: {$ref: "#/components/schemas/Cluster"}
        from_prometheus: {$ref: "#/components/schemas/MetricNames", description: The metrics whose values are from Prometheus.}
        home_state: {oneOf: [{$ref: "#/components/schemas/NodeState"}, {type: "null"}]}
        home_http: {type: [string, "null"]}
        has_majority: {type: boolean}
        pool_shards:
          type: array
          description: The shards that it holds.
          items:
            type: object
            required: [application, shard_id, state, ends_at]
            properties:
              application: {type: string}
              shard_id: {type: integer}
              state: {enum: [held, grace, lost]}
              ends_at: {type: string, format: date-time, description: "When its time ends, or when the shard is free."}
            additionalProperties: false
        history: {$ref: "#/components/schemas/MetricColumns", unevaluatedProperties: false}
        events: {type: array, maxItems: 50, items: {$ref: "#/components/schemas/Event"}, description: Newest first.}
        events_since: {type: string, format: date-time, description: "When the node started, and began to see events."}
      unevaluatedProperties: false

    # Shards
    History:
      type: object
      required: [generated_at, complete, cursor, omitted, events]
      properties:
        generated_at: {type: string, format: date-time}
        complete: {type: boolean, description: False while this node lacks records of other nodes. Ask again.}
        cursor: {type: string}
        omitted: {type: integer, description: Earlier events beyond `limit`.}
        events:
          type: array
          items:
            type: object
            required: [id, kind, at, text]
            properties:
              id: {type: string}
              kind: {enum: [outage, shard, pool, node, cluster, voters]}
              at: {type: string, format: date-time, description: "For an outage, its start."}
              text: {type: string}
              story: {type: string, description: "The text by cluster, which covers the events that name this one in `told_by`."}
              told_by: {type: string, description: An event's id. Neither field appears with the parameter `shard`.}
              change: {type: string, description: "For all but outages, such as `bot stopped` or `bot resumed`."}
              cause: {type: string, description: "This and the next three are for outages. docs/reference/history.md lists the causes."}
              state: {enum: [ongoing, over, end unknown]}
              end: {type: [string, "null"], format: date-time}
              seconds: {type: number}
              application: {type: string}
              shard_id: {type: integer}
              node: {type: string}
              identity: {type: string}
            additionalProperties: false
      additionalProperties: false
    TimeShares:
      type: object
      required: [availability, connected_seconds, held_seconds, down_seconds, unknown_seconds]
      properties:
        availability: {type: [number, "null"], description: "The share of the observed time without an outage, from 0 to 1."}
        connected_seconds: {type: integer}
        held_seconds: {type: integer, description: With a bot that does not report its connection.}
        down_seconds: {type: number}
        unknown_seconds: {type: integer}
      additionalProperties: false
    Availability:
      type: object
      required: [generated_at, complete, application, applications, since, until, total_shards, day, month, shards]
      properties:
        generated_at: {type: string, format: date-time}
        complete: {type: boolean}
        application: {type: string}
        applications: {type: array, items: {type: string}}
        since: {type: string, format: date-time}
        until: {type: string, format: date-time}
        total_shards: {type: integer}
        day: {$ref: "#/components/schemas/TimeShares", description: The sum over all shards.}
        month: {$ref: "#/components/schemas/TimeShares"}
        shards:
          type: array
          items:
            type: object
            required: [shard_id, day, month, timeline]
            properties:
              shard_id: {type: integer}
              day: {$ref: "#/components/schemas/TimeShares"}
              month: {$ref: "#/components/schemas/TimeShares"}
              timeline:
                type: array
                description: Between these stretches, the shard was connected.
                items:
                  type: object
                  required: [state, start, end]
                  properties:
                    state: {enum: [down, held, unknown]}
                    start: {type: string, format: date-time}
                    end: {type: string, format: date-time}
                    cause: {type: string, description: "That of an outage, or `stopped` with the state `unknown`."}
                  additionalProperties: false
            additionalProperties: false
      additionalProperties: false
    Action:
      type: object
      required: [kind, started_at, state, done, total, message, steps]
      properties:
        kind: {enum: [restart, evacuation, rebalance, drain, leave, resize]}
        application: {type: string}
        shard_id: {type: integer}
        started_at: {type: string, format: date-time}
        state: {enum: [running, done, failed, cancelled]}
        done: {type: integer, description: Shards.}
        total: {type: integer}
        seconds_left: {type: integer, description: "An estimate, while shards move."}
        message: {type: string, description: "What it waits for, or how it ended."}
        failed_cluster: {type: string, description: "The identity of the cluster whose new process has stopped it, for `/v1/failure`."}
        steps: {type: array, items: {type: string}, description: A sentence for each finished step.}
      additionalProperties: false

    ActionCheck:
      type: object
      required: [kind, state, message, steps]
      properties:
        kind: {type: string}
        state: {enum: [possible, refused]}
        message: {type: string, description: "If it is refused, what is missing."}
        steps: {type: array, items: {type: string}, description: What it would do.}
      additionalProperties: false
    RotatedKey:
      type: object
      required: [group_key]
      properties:
        group_key: {type: string, description: Names the new key. It is a part of its hash.}
      additionalProperties: false
    Resized:
      type: object
      required: [from, to]
      properties:
        from: {type: integer}
        to: {type: integer}
      additionalProperties: false
    Scale:
      type: object
      required: [wished_replicas, wished_shards, shards, held]
      properties:
        wished_replicas: {type: integer, description: "How many bots should run, if each runs one shard."}
        wished_shards: {type: integer, description: "How many shards the pool should have. `resize` changes their number."}
        wished_hosts:
          type: integer
          description: How many hosts should run `exec --processes`, with room for a failover. Absent while figures are missing, or a dead node would lower it.
        shards: {type: integer, description: How many shards the pool has.}
        held: {type: integer, description: How many of them a bot runs.}
      additionalProperties: false
    ShardState:
      enum: [free, starting, connected, disconnected, silent, held]
    Pool:
      type: object
      description: The shards of one application.
      required: [name, total_shards, max_concurrency, source, configured_shards, resize, recommended_shards, wished_shards, should_grow,
        largest_guild_count, identify, counts]
      properties:
        name: {type: string}
        stopped: {const: true, description: Only while an operator has stopped the bot.}
        is_stale: {const: true, description: Only while no coordinator answers this node. The rest is then out of date.}
        total_shards: {type: [integer, "null"], description: Null while it is unknown.}
        max_concurrency: {type: [integer, "null"], description: How many bots may identify at once.}
        source: {enum: [setting, discord, null], description: Who says how many shards there are.}
        configured_shards: {type: [integer, "null"], description: "`--max-shards` of this node."}
        resize:
          type: [object, "null"]
          description: The change of the number of shards that is under way.
          required: [former_shards, moved_shards, missing_bots, unable_bots]
          properties:
            former_shards: {type: integer}
            moved_shards: {type: integer, description: Shards that run under the new number.}
            missing_bots: {type: integer, description: How many more bots the next shards need.}
            unable_bots: {type: integer, description: How many bots cannot take part in a live resize.}
            stall: {type: [string, "null"], description: Why it makes no progress.}
          additionalProperties: false
        recommended_shards: {type: [integer, "null"], description: What Discord recommends.}
        wished_shards: {type: [integer, "null"], description: "How many shards the pool should have: a multiple of `total_shards`."}
        spares: {type: integer, description: Bots that wait for a shard. Those that name neither an instance nor a process count once for each node.}
        standbys:
          type: object
          description: Only while there are some.
          required: [shards, ready_shards]
          properties: {shards: {type: integer}, ready_shards: {type: integer}}
        loading_guilds: {type: integer, description: "The guilds that bots and standbys have yet to load, if there are any."}
        progress:
          type: object
          description: "Only in `/v1/shards`, during a start, a rolling restart or a resize."
          required: [kind, done, total]
          properties:
            kind: {enum: [start, restart, resize]}
            done: {type: integer, description: Shards.}
            total: {type: integer}
            seconds_left: {type: integer, description: "An estimate. It is left out while a start lacks processes, or a resize has stalled."}
        restart_led_by: {type: [string, "null"], description: The node that leads a rolling restart.}
        should_grow: {type: boolean, description: Whether that is more than it has.}
        largest_guild_count: {type: [integer, "null"], description: "Guilds on the fullest shard. Discord allows 2,500."}
        was_used: {type: boolean, description: Whether a bot has ever had one of its shards.}
        guilds: {type: [integer, "null"], description: "The guilds of the shards that run, by their beats."}
        latency_seconds: {type: [number, "null"], description: The latency of the slowest shard that runs.}
        identify:
          type: [object, "null"]
          description: How often bots may identify in a day. Null until the pool has a size.
          required: [total, left, reset_at]
          properties:
            total: {type: integer}
            left: {type: integer}
            reset_at: {type: string, format: date-time}
            assumed: {const: true, description: Present if Discord has not told the limit.}
          additionalProperties: false
        states:
          type: object
          description: The number of shards in each state. `counts` is about their leases.
          propertyNames: {$ref: "#/components/schemas/ShardState"}
          additionalProperties: {type: integer}
        counts:
          type: object
          required: [held, grace, lost, free]
          properties:
            held: {type: integer, description: A bot runs them.}
            grace: {type: integer, description: "Their sessions ended, and they are free soon."}
            lost: {type: integer, description: "Their node has died or left, and their bots have not beaten since."}
            free: {type: integer}
          additionalProperties: false
    Shards:
      type: object
      required: [generated_at, node, cursor, partial, applications]
      properties:
        generated_at: {type: string, format: date-time}
        node: {type: string, description: The node that answers.}
        cursor: {type: string, description: "For the next `since`."}
        partial: {type: boolean, description: Whether these are only the rows that changed after `since`.}
        applications:
          type: array
          items:
            required: [has_majority, coordinator, term, problems, columns, rows]
            allOf: [{$ref: "#/components/schemas/Pool"}]
            properties:
              has_majority: {type: boolean}
              stop_headline: {$ref: "#/components/schemas/Phrase", description: "For a stopped bot: which hosts have not confirmed, and how to resume."}
              coordinator: {type: [string, "null"], description: The node that gives out the shards.}
              term: {type: [integer, "null"], description: Counts the coordinators.}
              clusters: {type: array, description: Also complete with `since`., items: {$ref: "#/components/schemas/Program"}}
              deployed_version: {type: string, description: The version of most clusters. Absent during a deploy.}
              deploy:
                type: object
                description: The latest `restart --all`. It needs feature level 6.
                required: [generation, state, led_by, started_at]
                properties:
                  generation: {type: integer, description: "Counts the deploys of the pool, from 1."}
                  state: {enum: [running, done, failed, cancelled], description: It stays `running` if its leader dies.}
                  led_by: {type: string}
                  started_at: {type: string, format: date-time, description: To the minute.}
                  version: {type: string, description: The label that all clusters had when it was done.}
                additionalProperties: false
              standby_processes:
                type: array
                items:
                  type: object
                  required: [node, first_shard, last_shard, ready, trial]
                  properties:
                    node: {type: string}
                    first_shard: {type: integer}
                    last_shard: {type: integer}
                    ready: {type: boolean}
                    trial: {type: boolean, description: "It only tests its host, and never takes over."}
                    reserve: {const: true, description: "It is the old process of a canary, and takes over if that fails."}
              hosts: {type: array, description: Absent if no host reports its load., items: {$ref: "#/components/schemas/HostLoad"}}
              shard_states:
                type: array
                description: An element for each row.
                items:
                  type: object
                  required: [shard_id, state, close_code]
                  properties:
                    shard_id: {type: integer}
                    state: {$ref: "#/components/schemas/ShardState"}
                    close_code: {type: [integer, "null"]}
                    extra_json: {type: string, description: "The `extra` of the bot's last beat as JSON text, if it had one."}
                  additionalProperties: false
              problems: {$ref: "#/components/schemas/Problems"}
              columns:
                description: >-
                  The names of the values in a row. `holder` is the node at which the bot beat last. `lease_seconds_left` is
                  the time until the bot must stop, or until a shard in `grace` or `lost` is free.
                const: [shard_id, state, holder, identity, fleet, number, lease_seconds_left, guilds, latency_seconds, since,
                  last_beat]
              rows:
                type: array
                items:
                  type: array
                  minItems: 11
                  prefixItems:
                    - {type: integer}
                    - {enum: [held, grace, lost, free]}
                    - {type: [string, "null"]}
                    - {type: [string, "null"]}
                    - {type: [string, "null"]}
                    - {type: [integer, "null"]}
                    - {type: [number, "null"]}
                    - {type: [integer, "null"]}
                    - {type: [number, "null"]}
                    - {type: string, format: date-time}
                    - {type: [string, "null"], format: date-time}
                  items: false
            unevaluatedProperties: false
      additionalProperties: false

    # The overview
    Overview:
      type: object
      required: [generated_at, cursor, node, region, version, started_at, heartbeat_interval, ingest_token_needed,
        synchronised, has_majority, without_majority, members, elsewhere, bots, headline, problem_count, problems, fleets,
        global, pools, events]
      allOf: [{$ref: "#/components/schemas/Freshness"}]
      properties:
        generated_at: {type: string, format: date-time}
        cursor: {type: string, description: Changes when a document changes.}
        node: {type: string, description: The node that answers.}
        region: {type: string}
        version: {type: string}
        started_at: {type: string, format: date-time}
        heartbeat_interval: {type: number}
        ingest_token_needed: {type: boolean}
        synchronised: {type: boolean, description: Whether this node has compared its data with a peer.}
        has_majority: {type: boolean, description: "Whether a majority of the voters is in reach, so that they can decide."}
        without_majority: {$ref: "#/components/schemas/WithoutMajority"}
        members: {$ref: "#/components/schemas/NodeCounts"}
        actions:
          type: array
          description: >-
            The actions of all nodes: failed and interrupted ones of the last day, then running ones in the
            order of their turns. `/v1/action` at `node` has the details.
          items:
            type: object
            required: [kind, state, node]
            properties:
              kind: {enum: [restart, evacuation, rebalance, drain, leave, resize]}
              state: {enum: [running, failed, interrupted], description: An action is interrupted if its node is gone.}
              node: {type: string}
              application: {type: string}
              started_at: {type: string, format: date-time, description: For a failure or a rolling restart.}
              failure: {$ref: "#/components/schemas/Phrase", description: The program that failed after its start.}
              deploy:
                type: object
                description: For a rolling restart of clusters that has begun.
                required: [clusters, replaced_clusters]
                properties:
                  clusters: {type: integer}
                  replaced_clusters: {type: integer}
                  version: {type: string, description: "The new label, once a process has shown it."}
                additionalProperties: false
              granted_shards: {type: integer, description: The shards that got a new holder since then.}
            additionalProperties: false
        elsewhere:
          type: array
          maxItems: 8
          description: Other nodes that serve the same.
          items:
            type: object
            required: [name, region, http]
            properties:
              name: {type: string}
              region: {type: string}
              http: {type: string}
            additionalProperties: false
        fleets:
          type: array
          items:
            required: [name]
            allOf: [{$ref: "#/components/schemas/ClusterStates"}]
            properties:
              name: {type: string}
            unevaluatedProperties: false
        global:
          required: [trend]
          allOf: [{$ref: "#/components/schemas/ClusterStates"}]
          properties:
            trend: {$ref: "#/components/schemas/Trend"}
          unevaluatedProperties: false
        bots:
          enum: [up, down, unknown, none]
          description: >-
            Whether the bots run. `down` means that at least one does not, or stops soon; `unknown` that they start, may be
            down, are not heard, or do not report their connections; and `none` that there never was one.
        headline: {$ref: "#/components/schemas/Phrase", description: The same in words.}
        problem_count: {type: integer, description: How many problems there are. At most 100 are listed.}
        problems: {$ref: "#/components/schemas/Problems"}
        stopped:
          type: array
          items: {type: string}
          description: The stopped applications, if any. `bots` leaves them out, and is `unknown` if there is no other.
        is_pending:
          type: boolean
          description: This node lacks the news to tell whether the bots run. Within 15 s it has them, or calls that a problem.
        margin: {$ref: "#/components/schemas/Margin"}
        pools: {type: array, items: {$ref: "#/components/schemas/Pool", unevaluatedProperties: false}}
        events: {type: array, maxItems: 12, items: {$ref: "#/components/schemas/Event"}, description: Newest first.}
        upgrade: {$ref: "#/components/schemas/Upgrade"}
        majority_since: {deprecated: true, type: string, format: date-time, description: When `has_majority` last changed.}
        pending_reason: {deprecated: true, $ref: "#/components/schemas/PendingReason"}
        is_founding: {deprecated: true, type: boolean}
        quarrel: {deprecated: true, $ref: "#/components/schemas/Quarrel"}
        voters: {deprecated: true, type: array, items: {type: object, required: [name, state]}}
        troubles: {deprecated: true, type: object, required: [members, down, pending, shards, pool_shards]}
      unevaluatedProperties: false
    Margin:
      type: object
      description: What may still fail.
      required: [hosts_that_may_fail, voters, regions, pools, alerting_nodes, summary]
      properties:
        hosts_that_may_fail: {type: integer, description: How many hosts may fail at once before the majority is lost.}
        voters:
          type: array
          items:
            type: object
            required: [name, state]
            properties:
              name: {type: string}
              state: {enum: [voting, "off", disk failed, restored, catching up]}
            additionalProperties: false
        regions:
          type: array
          items:
            type: object
            required: [name, may_fail]
            properties:
              name: {type: string}
              may_fail: {type: boolean, description: Whether the voters keep their majority without this region.}
            additionalProperties: false
        pools:
          type: array
          description: The pools that bots use. `/v1/status` has them only while the node follows them.
          items:
            type: object
            required: [application, spares, spares_at, identifies_left]
            properties:
              application: {type: string}
              spares: {type: integer}
              spares_at:
                type: array
                maxItems: 16
                items:
                  type: object
                  required: [node, spares]
                  properties: {node: {type: string}, spares: {type: integer}}
                  additionalProperties: false
              largest_host_may_fail:
                type: boolean
                description: Whether the other hosts have room for its clusters. Absent with one host, or while figures are missing.
              identifies_left: {type: [integer, "null"]}
            additionalProperties: false
        alerting_nodes: {type: array, items: {type: string}, description: Running nodes whose webhooks work.}
        summary: {type: array, items: {$ref: "#/components/schemas/Phrase"}, description: The same in sentences.}
      additionalProperties: false
    Problems:
      type: array
      maxItems: 100
      description: What is wrong, the worst first.
      items:
        type: object
        required: [kind, subject, severity, since, what, why, remedy, consequences]
        properties:
          kind:
            enum: [bot down, cluster down, cluster pending, cluster disconnected, shared identity, similar fleets, node
              dead, node suspect, node left, node removed, node alone, no voters, no majority, voters, old copy, limit,
              prometheus, quarrel, pool
              size, resize, max shards, identifies, refused requests, weak secret, group key, other group key, disk, clock, clone,
              name, settings, drained, upgrade, outdated node, slow disk, unreachable, path mtu, out of sync, hidden node,
              unreported, witness,
              shard disconnected, shard starting, crash loop, bot token, extra, not known, webhook, certificate, margin, spares,
              link, calls, load, memory, memory limit, balance, versions, cannot start, rest limit, no signs, deploy,
              failing commands, crashes, stop]
          subject:
            type: string
            description: The node, cluster, fleet or application that it is about. Empty for the whole mesh.
          severity:
            enum: [down, warning, notice]
            description: "`down`: bots do not run. `notice`: nothing is wrong."
          action:
            enum: [now, soon, wait, none]
            description: "When the operator has to act. `wait`: Rollcall is repairing it."
          since: {type: [string, "null"], format: date-time, description: Null if no running node saw it begin.}
          what: {$ref: "#/components/schemas/Phrase"}
          why: {$ref: "#/components/schemas/Phrase"}
          remedy: {$ref: "#/components/schemas/Phrase", description: What to do.}
          consequences:
            type: array
            description: What else is wrong because of it.
            items: {$ref: "#/components/schemas/Phrase"}
        additionalProperties: false
    Phrase:
      type: array
      description: A text in parts. Join them. Names and commands are objects, so that a page can show them as links.
      items:
        oneOf:
          - {type: string}
          - type: object
            required: [text, is]
            properties:
              text: {type: string}
              is: {enum: [command, node, fleet, cluster, shards]}
              identity: {type: string, description: Of a cluster.}
              application: {type: string, description: Of shards.}
            additionalProperties: false

    # Events
    Event:
      type: object
      description: One change, as this node saw it.
      required: [kind]
      discriminator:
        propertyName: kind
        mapping:
          member: "#/components/schemas/MemberEvent"
          cluster: "#/components/schemas/ClusterEvent"
          number: "#/components/schemas/NumberEvent"
          voters: "#/components/schemas/VotersEvent"
          shard: "#/components/schemas/ShardEvent"
      oneOf:
        - {$ref: "#/components/schemas/MemberEvent"}
        - {$ref: "#/components/schemas/ClusterEvent"}
        - {$ref: "#/components/schemas/NumberEvent"}
        - {$ref: "#/components/schemas/VotersEvent"}
        - {$ref: "#/components/schemas/ShardEvent"}
    MemberEvent:
      type: object
      description: A node entered a state, or has a new incarnation.
      required: [kind, at, name, node_id, region, state, previous, incarnation]
      properties:
        kind: {const: member}
        at: {type: string, format: date-time}
        name: {type: string}
        node_id: {$ref: "#/components/schemas/NodeID"}
        region: {type: string}
        state: {$ref: "#/components/schemas/NodeState"}
        previous: {oneOf: [{$ref: "#/components/schemas/NodeState"}, {type: "null"}], description: Null for a new node.}
        incarnation: {type: integer}
      additionalProperties: false
    ClusterEvent:
      type: object
      required: [kind, at, change, identity, fleet, number, home, home_id]
      properties:
        kind: {const: cluster}
        at: {type: string, format: date-time}
        change:
          enum: [registered, up, down, moved, joined]
          description: "`moved` is to another node, `joined` to another fleet."
        down_reason: {$ref: "#/components/schemas/DownReason", description: Only with `down`.}
        starting: {const: true, description: With the `down` of a cluster that has never been up.}
        retired: {const: true, description: Only with `down`.}
        stopped: {const: true, description: "Only with `down`, if the bot was stopped."}
        from: {type: [string, "null"], description: "The former node or fleet, with `moved` and `joined`."}
        identity: {type: string}
        fleet: {type: string}
        number: {type: [integer, "null"]}
        home: {type: [string, "null"]}
        home_id: {$ref: "#/components/schemas/NodeID"}
      additionalProperties: false
    NumberEvent:
      type: object
      description: A cluster got its number.
      required: [kind, at, identity, fleet, number, home, home_id]
      properties:
        kind: {const: number}
        at: {type: string, format: date-time}
        identity: {type: string}
        fleet: {type: string}
        number: {type: integer}
        home: {type: [string, "null"]}
        home_id: {$ref: "#/components/schemas/NodeID"}
      additionalProperties: false
    VotersEvent:
      type: object
      description: The voters can decide again, or can no longer.
      required: [kind, at, has_majority]
      properties:
        kind: {const: voters}
        at: {type: string, format: date-time}
        has_majority: {type: boolean}
      additionalProperties: false
    ShardEvent:
      type: object
      description: A shard entered a state, or its bot went on to another node.
      required: [kind, at, change, application, shard_id, home, home_id]
      properties:
        kind: {const: shard}
        at: {type: string, format: date-time}
        change: {enum: [held, ended, lost, free]}
        process: {enum: [started, deployed, returned], description: "For a cluster's new session. `returned`: the old process of a canary."}
        application: {type: string}
        shard_id: {type: integer}
        home: {type: [string, "null"], description: The node at which the bot beats, or did.}
        home_id: {$ref: "#/components/schemas/NodeID"}
        identity: {type: string, description: "The cluster that runs it, or did, if its bot said so."}
        fleet: {type: string}
        number: {type: [integer, "null"]}
      dependentRequired: {identity: [fleet, number], fleet: [identity], number: [identity]}
      additionalProperties: false
    PictureChange:
      type: object
      required: [generated_at, cursor, newest_event]
      properties:
        generated_at: {type: string, format: date-time}
        cursor: {type: string, description: The `cursor` of the newest documents.}
        newest_event: {type: string, description: The id of the last event.}
      additionalProperties: false
