# The nodes decide what is wrong, and these rules decide when to call somebody. Restarts are over before `for` ends.
# Most problems are known to every node: `max by` makes one alert of them. Some are known to one node only, and keep its
# name in `instance`.
groups:
  - name: rollcall
    rules:
      - alert: RollcallBotDown
        expr: max by (subject) (rollcall_problem{kind="bot down"})
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "Shards of {{ $labels.subject }} have no bot"
          description: >-
            The bot is offline in their guilds. Look at its log, and start it. `member-agent doctor` says how many shards run.

      - alert: RollcallShardNotConnected
        expr: max by (kind, subject) (rollcall_problem{kind=~"shard disconnected|shard starting|crash loop"})
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "Shards of {{ $labels.subject }} are not connected to Discord"
          description: Run `member-agent doctor`. It names the shards, and the close code if there is one.

      - alert: RollcallClusterDown
        expr: max by (subject) (rollcall_problem{kind=~"cluster down|node removed"})
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "Clusters of {{ $labels.subject }} are down"
          description: Look at the bot's log, and restart it. `member-agent view --down` names the clusters.

      - alert: RollcallNodeDeadWithBots
        expr: max by (subject) (rollcall_problem{kind=~"node dead|node left", severity="down"})
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Node {{ $labels.subject }} is gone, and its bots are not heard"
          description: Start the host again. If only the node died, point its bots at another node.

      - alert: RollcallNodeDead
        expr: max by (subject) (rollcall_problem{kind=~"node dead|node left", severity!="down"})
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Node {{ $labels.subject }} is gone"
          description: >-
            Start it again, or let UDP through. If it is gone for good, run `member-agent forget {{ $labels.subject }}`.

      - alert: RollcallNoMajority
        expr: max(rollcall_problem{kind=~"no majority|no voters"})
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: Most voters are missing, so no bot gets a shard
          description: Running bots stop after a minute. Start the voters that `member-agent doctor` names.

      - alert: RollcallMeshesMet
        expr: max(rollcall_problem{kind="quarrel"})
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: Two meshes with the same group key have met
          description: One of them gives out no shards. `member-agent doctor` says how to choose the one that stays.

      - alert: RollcallIdentifiesLow
        expr: max by (subject) (rollcall_problem{kind="identifies"})
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.subject }} has few identifies left today"
          description: Without them no bot can start before tomorrow. Stop the bot that starts again and again.

      - alert: RollcallRefusedRequests
        expr: max by (instance, subject) (rollcall_problem{kind="refused requests"})
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} refuses the token of {{ $labels.subject }}"
          description: >-
            A bot with an old token loses its shards. Give it the present one. Until all bots have it, list both on the
            nodes, as NEW,OLD.

      - alert: RollcallDisk
        expr: max by (instance) (rollcall_problem{kind="disk"})
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The disk of {{ $labels.instance }} takes no writes"
          description: Free some space. Until then the node does not vote, and no cluster can register there.

      - alert: RollcallClock
        expr: max by (subject) (rollcall_problem{kind="clock"})
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The clock of node {{ $labels.subject }} is wrong"
          description: Run a time service (NTP) on its host.

      - alert: RollcallOtherProblem
        expr: |-
          max by (kind, subject) (rollcall_problem{
            kind!~"bot down|cluster down|node removed|node dead|node left",
            kind!~"shard disconnected|shard starting|crash loop",
            kind!~"no majority|no voters|quarrel|identifies|refused requests|disk|clock"})
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Rollcall has a problem: {{ $labels.kind }} {{ $labels.subject }}"
          description: Run `member-agent doctor`. It says why, and what to do.

      # While all living nodes are scraped, a silent target has left, was drained, or has the alert of a dead node.
      - alert: RollcallNotScraped
        expr: |-
          (up{job="rollcall"} == 0
            unless on () sum(up{job="rollcall"}) >= max(rollcall_members{job="rollcall", state="alive"}))
          or absent(up{job="rollcall"})
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Prometheus gets no metrics from {{ or $labels.instance `any node` }}"
          description: Check that the node runs, that Prometheus reaches its port 9190, and that the token is right.
