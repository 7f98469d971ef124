# Every process has its metrics on its status port.
global:
  scrape_interval: 15s
rule_files: [alerts.yml]
# alerting:
#   alertmanagers:
#     - static_configs: [{ targets: ['127.0.0.1:9093'] }]
scrape_configs:
  - job_name: shoal
    static_configs:
      # A single server. For a cluster, list every process, such as ['10.0.0.1:10081', '10.0.0.2:10081', '10.0.0.3:10081'].
      - targets: ['127.0.0.1:10081']
