# Three PD members, of which two must be up. Do not scale this set; add members as docs/operate/operation.md describes.
apiVersion: v1
kind: Service
metadata:
  name: shoal-pd
  labels: &labels { app.kubernetes.io/name: shoal, app.kubernetes.io/component: pd }
spec:
  clusterIP: None
  # The members must find each other before they can become ready.
  publishNotReadyAddresses: true
  selector: *labels
  ports:
    - { name: grpc, port: 2379 }
    - { name: status, port: 2378 }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: shoal-pd
spec:
  maxUnavailable: 1
  selector:
    matchLabels: &labels { app.kubernetes.io/name: shoal, app.kubernetes.io/component: pd }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: shoal-pd
  labels: &labels { app.kubernetes.io/name: shoal, app.kubernetes.io/component: pd }
spec:
  serviceName: shoal-pd
  replicas: 3
  podManagementPolicy: Parallel
  selector:
    matchLabels: *labels
  template:
    metadata:
      labels: *labels
      annotations: { prometheus.io/scrape: 'true', prometheus.io/port: '2378' }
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
        - name: pd
          image: shoal
          securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
          args:
            - pd
            - --config=/etc/shoal/shoal.toml
            - --data-dir=/data/pd
            - --name=$(POD_NAME)
            - --addr=0.0.0.0:2379
            - --advertise-addr=$(POD_NAME).shoal-pd:2379
            - --initial-cluster=shoal-pd-0=shoal-pd-0.shoal-pd:2379,shoal-pd-1=shoal-pd-1.shoal-pd:2379,shoal-pd-2=shoal-pd-2.shoal-pd:2379
          env:
            - name: POD_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
          ports:
            - { name: grpc, containerPort: 2379 }
            - { name: status, containerPort: 2378 }
          startupProbe: { httpGet: { path: /live, port: status }, periodSeconds: 1, failureThreshold: 120 }
          # /health fails while PD has no leader, and restarting members then would prolong the outage.
          livenessProbe: { httpGet: { path: /live, port: status }, periodSeconds: 10, timeoutSeconds: 5, failureThreshold: 6 }
          readinessProbe: { httpGet: { path: /health, port: status }, periodSeconds: 5, timeoutSeconds: 3 }
          resources:
            requests: { cpu: 250m, memory: 512Mi }
            limits: { memory: 1Gi }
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
        resources: { requests: { storage: 10Gi } }
