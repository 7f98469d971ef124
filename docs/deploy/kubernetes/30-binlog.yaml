# Binlog nodes, for replicas, CDC tools and point-in-time recovery. Both write identical files.
apiVersion: v1
kind: Service
metadata:
  name: shoal-binlog
  labels: &labels { app.kubernetes.io/name: shoal, app.kubernetes.io/component: binlog }
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: *labels
  ports:
    - { name: grpc, port: 20170 }
    - { name: status, port: 20190 }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: shoal-binlog
spec:
  maxUnavailable: 1
  selector:
    matchLabels: &labels { app.kubernetes.io/name: shoal, app.kubernetes.io/component: binlog }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: shoal-binlog
  labels: &labels { app.kubernetes.io/name: shoal, app.kubernetes.io/component: binlog }
spec:
  serviceName: shoal-binlog
  replicas: 2
  selector:
    matchLabels: *labels
  template:
    metadata:
      labels: *labels
      annotations: { prometheus.io/scrape: 'true', prometheus.io/port: '20190' }
    spec:
      # Variables that begin with SHOAL_ are settings.
      enableServiceLinks: false
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector: { matchLabels: *labels }
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        fsGroup: 1000
        seccompProfile: { type: RuntimeDefault }
      terminationGracePeriodSeconds: 30
      containers:
        - name: binlog
          image: shoal
          securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
          args:
            - binlog
            - --config=/etc/shoal/shoal.toml
            - --data-dir=/data/binlog
            - --addr=0.0.0.0:20170
            - --advertise-addr=$(POD_NAME).shoal-binlog:20170
          env:
            - name: POD_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
          ports:
            - { name: grpc, containerPort: 20170 }
            - { name: status, containerPort: 20190 }
          startupProbe: { httpGet: { path: /live, port: status }, periodSeconds: 2, failureThreshold: 900 }
          livenessProbe: { httpGet: { path: /live, port: status }, periodSeconds: 10, timeoutSeconds: 5, failureThreshold: 6 }
          readinessProbe: { httpGet: { path: /health, port: status }, periodSeconds: 5, timeoutSeconds: 3 }
          resources:
            requests: { cpu: 250m, memory: 1Gi }
            limits: { memory: 2Gi }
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
        resources: { requests: { storage: 50Gi } }
