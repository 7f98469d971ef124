# With three stores, each holds all data; with more, each holds a part. Before you scale down, empty the last store with
# `shoal ctl store remove`, and wait until it is a tombstone.
apiVersion: v1
kind: Service
metadata:
  name: shoal-store
  labels: &labels { app.kubernetes.io/name: shoal, app.kubernetes.io/component: store }
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: *labels
  ports:
    - { name: grpc, port: 20160 }
    - { name: status, port: 20180 }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: shoal-store
spec:
  maxUnavailable: 1
  selector:
    matchLabels: &labels { app.kubernetes.io/name: shoal, app.kubernetes.io/component: store }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: shoal-store
  labels: &labels { app.kubernetes.io/name: shoal, app.kubernetes.io/component: store }
spec:
  serviceName: shoal-store
  replicas: 3
  podManagementPolicy: Parallel
  # Gives an updated store time to catch up before the next one is stopped.
  minReadySeconds: 30
  selector:
    matchLabels: *labels
  template:
    metadata:
      labels: *labels
      annotations: { prometheus.io/scrape: 'true', prometheus.io/port: '20180' }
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
      # A stopping store first transfers its Raft leaders.
      terminationGracePeriodSeconds: 60
      containers:
        - name: store
          image: shoal
          securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
          args:
            - store
            - --config=/etc/shoal/shoal.toml
            - --data-dir=/data/store
            - --addr=0.0.0.0:20160
            - --advertise-addr=$(POD_NAME).shoal-store:20160
            - --labels=zone=$(ZONE),host=$(NODE_NAME)
          env:
            - name: POD_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - name: NODE_NAME
              valueFrom: { fieldRef: { fieldPath: spec.nodeName } }
            # Kubernetes 1.35 and later copy this label from the node. It is empty in earlier versions.
            - name: ZONE
              valueFrom: { fieldRef: { fieldPath: "metadata.labels['topology.kubernetes.io/zone']" } }
          ports:
            - { name: grpc, containerPort: 20160 }
            - { name: status, containerPort: 20180 }
          # The status port opens once the store has replayed its log and registered with PD.
          startupProbe: { httpGet: { path: /live, port: status }, periodSeconds: 2, failureThreshold: 900 }
          # This fails if the store's disk has failed, and does not depend on other processes.
          livenessProbe: { httpGet: { path: /health, port: status }, periodSeconds: 10, timeoutSeconds: 5, failureThreshold: 6 }
          readinessProbe: { httpGet: { path: /health, port: status }, periodSeconds: 5, timeoutSeconds: 3 }
          resources:
            requests: { cpu: '1', memory: 4Gi }
            limits: { memory: 4Gi }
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
