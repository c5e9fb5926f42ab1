# Runs a pod for each shard and a spare, with KEDA 2.15 or newer (https://keda.sh). Once the pods run, remove `replicas` from
# rollcall.yaml: each apply would set it back. `member-agent resize`, or a node's `--grow-to`, changes the number of shards.
#
# Kubernetes ignores changes of less than 10 %. So after a small step, such as from 40 to 42 shards, set the number of pods
# once: kubectl scale statefulset bot --replicas 43
apiVersion: keda.sh/v1alpha1
kind: ScaledObject
metadata:
  name: bot
spec:
  scaleTargetRef:
    apiVersion: apps/v1
    kind: StatefulSet
    name: bot
  # At least three nodes, so that one of them may fail.
  minReplicaCount: 3
  maxReplicaCount: 100 # your limit
  advanced:
    scalingModifiers:
      formula: shards + 1 # your spares
      target: "1" # your shards for each pod
      metricType: AverageValue
    horizontalPodAutoscalerConfig:
      behavior:
        scaleDown:
          # One pod a minute, so that a majority of the voters stays.
          policies:
            - {type: Pods, value: 1, periodSeconds: 60}
  triggers:
    - name: shards
      type: metrics-api
      metricType: AverageValue
      metadata:
        # While a node does not know the number, it answers 503, and nothing changes.
        url: http://rollcall.default.svc:9190/v1/scale?application=default # your namespace instead of the first "default"
        valueLocation: wished_replicas
        targetValue: "1"
        authMode: bearer
      authenticationRef:
        name: rollcall
---
apiVersion: keda.sh/v1alpha1
kind: TriggerAuthentication
metadata:
  name: rollcall
spec:
  secretTargetRef:
    - {parameter: token, name: rollcall, key: read-token}
