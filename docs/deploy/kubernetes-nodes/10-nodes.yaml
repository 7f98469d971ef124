# Equal nodes. Clients connect to the service `shoal` on port 3306. Before you scale down, remove the last node with
# `shoal ctl node remove`, and wait until its store is a tombstone.
apiVersion: v1
kind: Service
metadata:
  name: shoal
  labels: &labels { app.kubernetes.io/name: shoal, app.kubernetes.io/component: node }
spec:
  selector: *labels
  ports:
    - { name: mysql, port: 3306, targetPort: mysql }
---
apiVersion: v1
kind: Service
metadata:
  name: shoal-node
  labels: &labels { app.kubernetes.io/name: shoal, app.kubernetes.io/component: node }
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: *labels
  ports:
    - { name: grpc, port: 20160 }
    - { name: status, port: 10081 }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: shoal-node
spec:
  maxUnavailable: 1
  selector:
    matchLabels: &labels { app.kubernetes.io/name: shoal, app.kubernetes.io/component: node }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: shoal-node
  labels: &labels { app.kubernetes.io/name: shoal, app.kubernetes.io/component: node }
spec:
  serviceName: shoal-node
  replicas: 3
  podManagementPolicy: Parallel
  # Gives an updated node time to catch up before the next one is stopped.
  minReadySeconds: 30
  selector:
    matchLabels: *labels
  template:
    metadata:
      labels: *labels
      annotations: { prometheus.io/scrape: 'true', prometheus.io/port: '10081' }
    spec:
      # Variables that begin with SHOAL_ are settings.
      enableServiceLinks: false
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector: { matchLabels: *labels }
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: { matchLabels: *labels }
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        fsGroup: 1000
        seccompProfile: { type: RuntimeDefault }
      # This must exceed the sum of graceful-wait-s and drain-s, and leave time to transfer the Raft leaders.
      terminationGracePeriodSeconds: 90
      containers:
        - name: node
          image: shoal
          securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
          args:
            - start
            - --config=/etc/shoal/shoal.toml
            - --data-dir=/data/node
            - --addr=0.0.0.0:20160
            - --advertise-addr=$(POD_NAME).shoal-node:20160
            - --join=shoal-node-0.shoal-node:20160,shoal-node-1.shoal-node:20160,shoal-node-2.shoal-node:20160
            - --labels=zone=$(ZONE),host=$(NODE_NAME)
          env:
            - name: POD_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - name: NODE_NAME
              valueFrom: { fieldRef: { fieldPath: spec.nodeName } }
            # Kubernetes 1.35 and later copy this label from the node. It is empty in earlier versions.
            - name: ZONE
              valueFrom: { fieldRef: { fieldPath: "metadata.labels['topology.kubernetes.io/zone']" } }
            # Credentials for backups to S3. The secret is optional.
            - name: AWS_ACCESS_KEY_ID
              valueFrom: { secretKeyRef: { name: shoal-backup, key: access-key, optional: true } }
            - name: AWS_SECRET_ACCESS_KEY
              valueFrom: { secretKeyRef: { name: shoal-backup, key: secret-access-key, optional: true } }
          ports:
            - { name: mysql, containerPort: 4000 }
            - { name: grpc, containerPort: 20160 }
            - { name: status, containerPort: 10081 }
          # The status port opens once the node has verified its directory.
          startupProbe: { httpGet: { path: /live, port: status }, periodSeconds: 2, failureThreshold: 900 }
          livenessProbe: { httpGet: { path: /live, port: status }, periodSeconds: 10, timeoutSeconds: 5, failureThreshold: 6 }
          # This fails once the node is asked to stop, and while it cannot reach PD or the stores.
          readinessProbe: { httpGet: { path: /health, port: status }, periodSeconds: 3, timeoutSeconds: 3, failureThreshold: 2 }
          resources:
            requests: { cpu: '2', memory: 8Gi }
            limits: { memory: 8Gi }
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: settings, mountPath: /etc/shoal }
            - { name: join, mountPath: /etc/shoal-join, readOnly: true }
      volumes:
        - { name: settings, configMap: { name: shoal } }
        # The mode is 0440 in octal.
        - { name: join, secret: { secretName: shoal-join, defaultMode: 288 } }
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources: { requests: { storage: 100Gi } }
