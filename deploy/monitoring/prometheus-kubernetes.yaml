# Scrape jobs for a Prometheus in the Kubernetes cluster. alerts.yaml expects the first.
scrape_configs:
  - job_name: rollcall
    # Only a token gets the metrics that name services: rollcall token create monitor --lookups. An open cluster needs none.
    authorization: { credentials_file: /etc/rollcall/monitor.token }
    dns_sd_configs:
      - names: [_metrics._tcp.rollcall-peers.default.svc, _metrics._tcp.rollcall-sync.default.svc]
        refresh_interval: 10s

  # All instances that are registered. With TLS, use https and a tls_config with a client certificate.
  # With authentication and no TLS, add "authorization: {credentials_file: FILE}" with a token of "rollcall token create".
  - job_name: services
    http_sd_configs:
      - url: http://rollcall.default.svc:2379/v1/prometheus/targets
        refresh_interval: 10s
    relabel_configs:
      - { source_labels: [__meta_rollcall_service], target_label: service }
      - { source_labels: [__meta_rollcall_id], target_label: instance }
