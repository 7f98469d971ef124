# MySQL gateways, which store no table data. Clients connect to the service `shoal` on port 3306.
apiVersion: v1
kind: Service
metadata:
  name: shoal
  labels: &labels { app.kubernetes.io/name: shoal, app.kubernetes.io/component: sql }
spec:
  selector: *labels
  ports:
    - { name: mysql, port: 3306, targetPort: mysql }
---
apiVersion: v1
kind: Service
metadata:
  name: shoal-sql
  labels: &labels { app.kubernetes.io/name: shoal, app.kubernetes.io/component: sql }
spec:
  clusterIP: None
  selector: *labels
  ports:
    - { name: mysql, port: 4000 }
    - { name: status, port: 10081 }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: shoal-sql
spec:
  maxUnavailable: 1
  selector:
    matchLabels: &labels { app.kubernetes.io/name: shoal, app.kubernetes.io/component: sql }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: shoal-sql
  labels: &labels { app.kubernetes.io/name: shoal, app.kubernetes.io/component: sql }
spec:
  serviceName: shoal-sql
  replicas: 2
  podManagementPolicy: Parallel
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
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector: { matchLabels: *labels }
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        fsGroup: 1000
        seccompProfile: { type: RuntimeDefault }
      # This must exceed the sum of graceful-wait-s and drain-s.
      terminationGracePeriodSeconds: 60
      containers:
        - name: sql
          image: shoal
          securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
          args:
            - sql
            - --config=/etc/shoal/shoal.toml
            - --data-dir=/data/sql
            - --labels=zone=$(ZONE)
          env:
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
            - { name: status, containerPort: 10081 }
          startupProbe: { httpGet: { path: /live, port: status }, periodSeconds: 1, failureThreshold: 600 }
          livenessProbe: { httpGet: { path: /live, port: status }, periodSeconds: 10, timeoutSeconds: 5, failureThreshold: 6 }
          # This fails once the gateway is asked to stop, and while it cannot reach PD or the stores.
          readinessProbe: { httpGet: { path: /health, port: status }, periodSeconds: 3, timeoutSeconds: 3, failureThreshold: 2 }
          resources:
            requests: { cpu: 500m, memory: 2Gi }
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
        resources: { requests: { storage: 10Gi } }
