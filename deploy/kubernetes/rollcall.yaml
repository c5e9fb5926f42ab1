# A bot under `member-agent exec`: three pods that share its shards, each with a node. See docs/operating/containers.md.
# Build the bot's image from a file in deploy/images, and change what is marked with "your". Then make the secrets, once:
#
#   WORKER=$(openssl rand -hex 24) READ=$(openssl rand -hex 24)
#   kubectl create secret generic rollcall --from-literal=discord-token="$DISCORD_TOKEN" \
#     --from-literal=group-key="$(member-agent keygen)" --from-literal=token="$(openssl rand -hex 24)" \
#     --from-literal=worker-tokens="$WORKER" --from-literal=worker-token="$WORKER" \
#     --from-literal=read-tokens="$READ" --from-literal=read-token="$READ"
#   kubectl apply -f rollcall.yaml
#
# The nodes accept the lists in worker-tokens and read-tokens. Bots send worker-token, and KEDA sends read-token.
# The view: kubectl port-forward bot-0 9190, then http://127.0.0.1:9190/?token=$READ
apiVersion: v1
kind: Service
metadata:
  name: rollcall
spec:
  clusterIP: None
  # The nodes look for each other before they are ready.
  publishNotReadyAddresses: true
  selector:
    app: bot
  ports:
    - {name: gossip, port: 9189, protocol: UDP}
    - {name: calls, port: 9189, protocol: TCP}
    - {name: http, port: 9190}
---
# Evictions take one pod at a time, so that a majority of the voters stays. Rollouts ignore this budget.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: bot
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app: bot
---
# A StatefulSet, because its pods have lasting names and disks: so each node keeps its vote.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: bot
spec:
  serviceName: rollcall
  replicas: 3 # your pods; at least 3
  # The voters must start together. A rollout may then ignore an unready pod with a lower number, so check all pods first.
  podManagementPolicy: Parallel
  # A rollout waits this long after each pod, so that its bot can connect, or its readiness probe can fail.
  minReadySeconds: 15
  selector:
    matchLabels:
      app: bot
  template:
    metadata:
      labels:
        app: bot
    spec:
      # Twice --stop-timeout and 10 s: the clusters move to other pods, and the programs end. Then the node has 15 s.
      terminationGracePeriodSeconds: 145
      securityContext:
        fsGroup: 10001
        # Otherwise each start makes the node's key readable for the group.
        fsGroupChangePolicy: OnRootMismatch
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app: bot
      initContainers:
        # A sidecar: it starts before the bot, and ends after it.
        - name: rollcall
          image: rollcall:0.8.0 # in your registry
          restartPolicy: Always
          env:
            - {name: ROLLCALL_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: ROLLCALL_REGION, value: default} # your region
            # Only for a new mesh. Later, use `member-agent resize`.
            - {name: ROLLCALL_MAX_SHARDS, value: "2"} # your shards
            - {name: ROLLCALL_FAILOVER, value: fast}
            - {name: ROLLCALL_WITHOUT_MAJORITY, value: witness}
            # IPv4, and IPv6 if there is any. The node finds the pod's address itself.
            - {name: ROLLCALL_GOSSIP, value: "[::]:9189"}
            - {name: ROLLCALL_HTTP, value: "[::]:9190"}
            - {name: ROLLCALL_JOIN, value: "bot-0.rollcall:9189,bot-1.rollcall:9189,bot-2.rollcall:9189"}
            # Otherwise bot-0 would found a second mesh if it lost its disk and could not reach the others.
            - {name: ROLLCALL_BOOTSTRAP_EXPECT, value: "3"}
            - {name: ROLLCALL_STATE_DIR, value: /var/lib/rollcall/state}
            - {name: ROLLCALL_GROUP_KEY_FILE, value: /etc/rollcall/group-key}
            - {name: ROLLCALL_TOKEN_FILE, value: /etc/rollcall/token}
            - {name: ROLLCALL_WORKER_TOKEN_FILE, value: /etc/rollcall/worker-tokens}
            - {name: ROLLCALL_READ_TOKEN_FILE, value: /etc/rollcall/read-tokens}
          ports:
            - {name: gossip, containerPort: 9189, protocol: UDP}
            - {name: calls, containerPort: 9189, protocol: TCP}
            - {name: http, containerPort: 9190}
          startupProbe:
            httpGet: {path: /readyz, port: http}
            periodSeconds: 1
            failureThreshold: 60
          # A node that cannot join, or has not taken over the vote of a lost disk, stops the rollout.
          readinessProbe:
            httpGet: {path: /readyz/joined, port: http}
            periodSeconds: 2
            # 16 s. With Parallel, Kubernetes 1.33 ignores minReadySeconds, and an eviction always does.
            successThreshold: 9
            failureThreshold: 3
          livenessProbe:
            httpGet: {path: /healthz, port: http}
          resources:
            requests: {cpu: 10m, memory: 32Mi}
            limits: {memory: 256Mi}
          securityContext:
            runAsNonRoot: true
            runAsUser: 10001
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: state, mountPath: /var/lib/rollcall}
            - {name: secrets, mountPath: /etc/rollcall, readOnly: true}
      containers:
        - name: bot
          image: bot # your bot
          # `exec` is process 1: it reaps orphans and handles signals.
          command:
            - member-agent
            - exec
            - --processes=auto
            - --restart=always
            - --rest-limit=50
            - --stop-timeout=60s
            - --ready-http=[::]:9188
            - --
          args: [python, bot.py] # your program
          # `exec` places clusters by this limit. Without one, each pod would count its whole machine as its own.
          resources:
            requests: {memory: 1Gi} # your bot's need: twice a pod's even share of the processes
            limits: {memory: 1Gi} # the same
          ports:
            - {name: ready, containerPort: 9188}
          # The next pod stops only when this one's bot works, and can take its clusters.
          readinessProbe:
            httpGet: {path: /readyz, port: ready}
            periodSeconds: 2
          volumeMounts:
            # A folder of the node's disk. The bot cannot see the node's keys.
            - {name: state, subPath: bot, mountPath: /var/lib/rollcall-bot}
          env:
            # `exec` notes its clusters here, to start them after a reboot without a majority.
            - {name: STATE_DIRECTORY, value: /var/lib/rollcall-bot}
            - {name: DISCORD_TOKEN, valueFrom: {secretKeyRef: {name: rollcall, key: discord-token}}}
            - {name: ROLLCALL_URL, value: "http://127.0.0.1:9190"}
            - {name: SECRET_KEY, valueFrom: {secretKeyRef: {name: rollcall, key: worker-token}}}
            # Only for a bot with argus-dpy.
            - {name: ARGUS_CLUSTER_ID, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: ARGUS_FLEET_URL, value: "http://127.0.0.1:9190"}
            - {name: ARGUS_FLEET_GROUP, value: default} # your region
            - {name: ARGUS_FLEET_TOKEN, valueFrom: {secretKeyRef: {name: rollcall, key: worker-token}}}
      volumes:
        - name: secrets
          secret:
            secretName: rollcall
            defaultMode: 0440
            items:
              - {key: group-key, path: group-key}
              - {key: token, path: token}
              - {key: worker-tokens, path: worker-tokens}
              - {key: read-tokens, path: read-tokens}
  volumeClaimTemplates:
    - metadata:
        name: state
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 1Gi
