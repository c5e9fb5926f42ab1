# Runs as many pods as the bot's load needs, with KEDA 2.15 or newer (https://keda.sh). Once the pods run, remove `replicas` from
# rollcall.yaml: each apply would set it back. A new pod gets running clusters through `member-agent rebalance`.
#
# The number falls by one, and Kubernetes ignores changes of up to 10 %. For ten pods or more, see docs/operating/containers.md.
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
    horizontalPodAutoscalerConfig:
      behavior:
        scaleDown:
          # Only running pods count, so the number also falls while one restarts.
          stabilizationWindowSeconds: 3600
          # One pod a minute, so that a majority of the voters stays.
          policies:
            - {type: Pods, value: 1, periodSeconds: 60}
  triggers:
    - name: hosts
      type: metrics-api
      metricType: AverageValue
      metadata:
        # While a node does not know the number, it answers 503 or leaves the field out. Both are errors, and change nothing.
        url: http://rollcall.default.svc:9190/v1/scale?application=default # your namespace instead of the first "default"
        valueLocation: wished_hosts # includes room for a failover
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
