global:
  scrape_interval: 10s
  evaluation_interval: 10s

rule_files: [alerts.yaml]

scrape_configs:
  - job_name: rollcall
    # Only a token gets the metrics that name services: rollcall token create monitor --lookups
    authorization: { credentials_file: /agent/monitor.token }
    static_configs:
      - targets: ["voter-1:2381", "voter-2:2381", "voter-3:2381", "web-1:2381", "web-2:2381", "orders:2381", "gateway:2381", "envoy:2381", "prometheus:2381"]

  # All instances that are registered, from the agent beside Prometheus. For an agent on another host, write https, and add
  # "authorization: {credentials_file: FILE}" and "tls_config: {ca_file: FILE}" beside "url".
  - job_name: services
    http_sd_configs:
      - url: http://127.0.0.1:2379/v1/prometheus/targets
        refresh_interval: 10s
    relabel_configs:
      - { source_labels: [__meta_rollcall_service], target_label: service }
      - { source_labels: [__meta_rollcall_id], target_label: instance }
