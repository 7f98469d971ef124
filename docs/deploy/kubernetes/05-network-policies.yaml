# Only Shoal's own pods may connect to the gRPC ports. Your network plugin must support network policies.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: shoal
  labels: { app.kubernetes.io/name: shoal }
spec:
  podSelector:
    matchLabels: { app.kubernetes.io/name: shoal }
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector:
            matchLabels: { app.kubernetes.io/name: shoal }
    # MySQL clients may connect from anywhere, because they need an account.
    - ports:
        - port: mysql
    # The status ports have no authentication. Name the namespace of your Prometheus here.
    - from:
        - namespaceSelector:
            matchLabels: { kubernetes.io/metadata.name: monitoring }
      ports:
        - port: status
