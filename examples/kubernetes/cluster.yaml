# A cluster of three primaries and three replicas. Applications connect to starling:6379 with a
# cluster client. Replace `image: starling` with the name under which you pushed the image.

# DNS names for the pods. A node is not ready until the cluster exists, and the Job that creates the
# cluster needs these names. They must therefore be published before the pods are ready.
apiVersion: v1
kind: Service
metadata: { name: starling-nodes }
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { app: starling }
  ports:
    - { name: redis, port: 6379 }
    - { name: http, port: 9121 }
---
# The address for clients, which leads only to nodes that are ready.
apiVersion: v1
kind: Service
metadata: { name: starling }
spec:
  selector: { app: starling }
  ports:
    - { name: redis, port: 6379 }
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: starling }
spec:
  serviceName: starling-nodes
  replicas: 6
  # The default, OrderedReady, starts the second pod only when the first is ready. It would wait
  # forever, because no pod is ready until the cluster exists.
  podManagementPolicy: Parallel
  minReadySeconds: 10
  selector:
    matchLabels: { app: starling }
  template:
    metadata:
      labels: { app: starling }
    spec:
      securityContext: { runAsUser: 999, runAsGroup: 999, fsGroup: 999 }
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: { app: starling }
      containers:
        - name: starling
          image: starling
          env:
            - name: POD_IP
              valueFrom:
                fieldRef: { fieldPath: status.podIP }
          command:
            - sh
            - -c
            - |
              # Nodes remember each other by IP address. If all pods restart at once, every
              # address is stale, so a restarted member announces its new one by DNS name.
              announce() {
                for i in 0 1 2 3 4 5; do
                  timeout 5 redis-cli -h starling-$i.starling-nodes cluster meet $POD_IP 6379
                done >/dev/null 2>&1
              }
              connected() {
                nodes=$(redis-cli -e cluster nodes) && ! echo "$nodes" | grep -qE 'disconnected|noaddr'
              }
              if grep -v myself nodes.conf 2>/dev/null | grep -q @; then
                until announce; sleep 2; connected; do :; done &
              fi
              exec redis-server --cluster-enabled yes --cluster-announce-ip $POD_IP \
                --appendonly yes --protected-mode no --http-port 9121 --http-bind 0.0.0.0
          ports:
            - { name: redis, containerPort: 6379 }
            - { name: bus, containerPort: 16379 }
            - { name: http, containerPort: 9121 }
          # /healthz responds even while the data set is loading. A slow command delays the
          # response.
          livenessProbe:
            httpGet: { path: /healthz, port: 9121 }
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: { path: /readyz, port: 9121 }
            periodSeconds: 5
            timeoutSeconds: 5
          volumeMounts:
            - { name: data, mountPath: /data }
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 1Gi }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: { name: starling }
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app: starling }
---
# Forms the cluster once all nodes respond. It does nothing if the cluster exists.
apiVersion: batch/v1
kind: Job
metadata: { name: starling-create }
spec:
  template:
    spec:
      restartPolicy: OnFailure
      containers:
        - name: create
          image: starling
          command:
            - sh
            - -c
            - |
              for i in 0 1 2 3 4 5; do
                until timeout 5 redis-cli -e -h starling-$i.starling-nodes ping; do sleep 1; done
                nodes="$nodes starling-$i.starling-nodes:6379"
              done
              redis-cli -h starling-0.starling-nodes cluster info | grep -q slots_assigned:16384 ||
                redis-cli --cluster create $nodes --cluster-replicas 1 --cluster-yes
