# The configuration file of all processes (docs/reference/configuration.md). A change takes effect when they restart.
apiVersion: v1
kind: ConfigMap
metadata:
  name: shoal
  labels: { app.kubernetes.io/name: shoal }
data:
  shoal.toml: |
    [pd]
    # For `shoal ctl`.
    endpoints = ["shoal-node-0.shoal-node:20160", "shoal-node-1.shoal-node:20160", "shoal-node-2.shoal-node:20160"]
    # The replicas of a store that is unreachable for longer are recreated on other stores.
    max-store-down-s = 1800

    [server]
    host = "0.0.0.0"
    # A stopping node keeps serving until the load balancers notice, then closes connections between transactions.
    # terminationGracePeriodSeconds of the nodes must exceed the sum of these two.
    graceful-wait-s = 15
    drain-s = 30

    [security]
    # A pod with an empty volume joins with the secret shoal-join (docs/operate/kubernetes.md).
    join-secret-file = "/etc/shoal-join/secret"

    [log]
    level = "info"
