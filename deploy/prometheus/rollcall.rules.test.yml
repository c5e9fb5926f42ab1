# promtool test rules rollcall.rules.test.yml
rule_files: [rollcall.rules.yml]
evaluation_interval: 15s

tests:
  - name: A bot that restarts calls nobody. One that stays down does, once for all nodes
    interval: 15s
    input_series:
      - {series: 'rollcall_problem{instance="host-1", kind="bot down", subject="music"}', values: 1x6 stale}
      - {series: 'rollcall_problem{instance="host-1", kind="bot down", subject="games"}', values: 1x40}
      - {series: 'rollcall_problem{instance="host-2", kind="bot down", subject="games"}', values: 1x40}
      - {series: 'up{job="rollcall", instance="host-1"}', values: 1x40}
    alert_rule_test:
      - {alertname: RollcallBotDown, eval_time: 105s, exp_alerts: []}
      - alertname: RollcallBotDown
        eval_time: 3m
        exp_alerts:
          - exp_labels: {severity: critical, subject: games}
            exp_annotations:
              summary: "Shards of games have no bot"
              description: >-
                The bot is offline in their guilds. Look at its log, and start it. `member-agent doctor` says how many shards run.

  - name: Each kind of problem has one alert
    interval: 15s
    input_series:
      - {series: 'rollcall_problem{kind="bot down", subject="default"}', values: 1x80}
      - {series: 'rollcall_problem{kind="cluster down", subject="asia"}', values: 1x80}
      - {series: 'rollcall_problem{kind="node dead", severity="warning", subject="tokyo-1"}', values: 1x80}
      - {series: 'rollcall_problem{kind="node dead", severity="down", subject="tokyo-2"}', values: 1x80}
      - {series: 'rollcall_problem{kind="no majority", subject=""}', values: 1x80}
      - {series: 'rollcall_problem{kind="quarrel", subject=""}', values: 1x80}
      - {series: 'rollcall_problem{kind="identifies", subject="default"}', values: 1x80}
      - {series: 'rollcall_problem{kind="clock", subject="tokyo-1"}', values: 1x80}
      - {series: 'rollcall_problem{kind="pool size", subject="default"}', values: 1x80}
      - {series: 'up{job="rollcall", instance="host-1"}', values: 1x80}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 16m
        exp_samples:
          - {labels: '{alertname="RollcallBotDown"}', value: 1}
          - {labels: '{alertname="RollcallClusterDown"}', value: 1}
          - {labels: '{alertname="RollcallNodeDead"}', value: 1}
          - {labels: '{alertname="RollcallNodeDeadWithBots"}', value: 1}
          - {labels: '{alertname="RollcallNoMajority"}', value: 1}
          - {labels: '{alertname="RollcallMeshesMet"}', value: 1}
          - {labels: '{alertname="RollcallIdentifiesLow"}', value: 1}
          - {labels: '{alertname="RollcallClock"}', value: 1}
          - {labels: '{alertname="RollcallOtherProblem"}', value: 1}

  - name: What only one node knows is told with the name of that node
    interval: 15s
    input_series:
      - {series: 'rollcall_problem{instance="host-1", kind="refused requests", subject="127.0.0.1"}', values: 1x20}
      - {series: 'rollcall_problem{instance="host-2", kind="refused requests", subject="127.0.0.1"}', values: 1x20}
      - {series: 'rollcall_problem{instance="host-2", kind="disk", subject="tokyo-2"}', values: 1x20}
      - {series: 'up{job="rollcall", instance="host-1"}', values: 1x20}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 3m
        exp_samples:
          - {labels: '{alertname="RollcallRefusedRequests", instance="host-1"}', value: 1}
          - {labels: '{alertname="RollcallRefusedRequests", instance="host-2"}', value: 1}
          - {labels: '{alertname="RollcallDisk", instance="host-2"}', value: 1}

  - name: A node that is not scraped is told after 5 minutes
    interval: 15s
    input_series:
      - {series: 'up{job="rollcall", instance="host-1"}', values: 1x40}
      - {series: 'up{job="rollcall", instance="host-2"}', values: 0x40}
    alert_rule_test:
      - {alertname: RollcallNotScraped, eval_time: 4m, exp_alerts: []}
      - alertname: RollcallNotScraped
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: warning, job: rollcall, instance: host-2}
            exp_annotations:
              summary: Prometheus gets no metrics from host-2
              description: &check >-
                Check that the node runs, that Prometheus reaches its port 9190, and that the token is right.

  - name: So is a mesh of which no node is scraped
    interval: 15s
    alert_rule_test:
      - alertname: RollcallNotScraped
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: warning, job: rollcall}
            exp_annotations: {summary: Prometheus gets no metrics from any node, description: *check}

  - name: A planned scale-down raises no alert. Host 4 leaves, and host 5 is drained and switched off
    interval: 15s
    input_series:
      - {series: 'up{job="rollcall", instance="host-1"}', values: 1x120}
      - {series: 'up{job="rollcall", instance="host-2"}', values: 1x120}
      - {series: 'up{job="rollcall", instance="host-3"}', values: 1x120}
      - {series: 'up{job="rollcall", instance="host-4"}', values: 1x4 0x115}
      - {series: 'up{job="rollcall", instance="host-5"}', values: 1x8 0x111}
      - {series: 'rollcall_members{job="rollcall", instance="host-1", state="alive"}', values: 5x4 4x4 3x110}
      - {series: 'rollcall_members{job="rollcall", instance="host-4", state="alive"}', values: 5x4 stale}
      - {series: 'rollcall_members{job="rollcall", instance="host-1", state="left"}', values: 0x4 1x115}
      - {series: 'rollcall_members{job="rollcall", instance="host-1", state="dead"}', values: 0x9 1x110}
      - {series: 'rollcall_clusters{job="rollcall", instance="host-1", state="up"}', values: 5x4 4x3 3x111}
      - {series: 'rollcall_clusters{job="rollcall", instance="host-1", state="retired"}', values: 0x4 1x3 2x111}
    promql_expr_test:
      - {expr: 'max_over_time(ALERTS{alertstate="firing"}[30m])', eval_time: 30m, exp_samples: []}

  - name: A living node that is not scraped is told, also after a scale-down
    interval: 15s
    input_series:
      - {series: 'up{job="rollcall", instance="host-1"}', values: 1x40}
      - {series: 'up{job="rollcall", instance="host-2"}', values: 0x40}
      - {series: 'rollcall_members{job="rollcall", instance="host-1", state="alive"}', values: 2x40}
      - {series: 'rollcall_members{job="rollcall", instance="host-1", state="left"}', values: 1x40}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 6m
        exp_samples: [{labels: '{alertname="RollcallNotScraped", instance="host-2"}', value: 1}]

  - name: A node that dies has one alert
    interval: 15s
    input_series:
      - {series: 'up{job="rollcall", instance="host-1"}', values: 1x40}
      - {series: 'up{job="rollcall", instance="host-2"}', values: 0x40}
      - {series: 'rollcall_members{job="rollcall", instance="host-1", state="alive"}', values: 1x40}
      - {series: 'rollcall_problem{kind="node dead", severity="warning", subject="tokyo-2"}', values: 1x40}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 6m
        exp_samples: [{labels: '{alertname="RollcallNodeDead"}', value: 1}]

  - name: If all nodes are silent, each is told
    interval: 15s
    input_series:
      - {series: 'up{job="rollcall", instance="host-1"}', values: 1x4 0x35}
      - {series: 'up{job="rollcall", instance="host-2"}', values: 1x4 0x35}
      - {series: 'rollcall_members{job="rollcall", instance="host-1", state="alive"}', values: 2x4 stale}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 7m
        exp_samples: [{labels: '{alertname="RollcallNotScraped"}', value: 2}]
