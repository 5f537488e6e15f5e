# Forwards http://127.0.0.1:8000/web/ to the service "web", and /orders/ to "orders". docs/xds.md explains it.
#
#   envoy -c envoy.yaml

node: { id: gateway, cluster: gateway }

dynamic_resources:
  # All services are clusters.
  cds_config: { ads: {} }
  ads_config:
    api_type: GRPC
    set_node_on_first_message_only: true
    grpc_services:
      - google_grpc:
          target_uri: 127.0.0.1:2379
          stat_prefix: xds
          channel_args:
            args:
              # Envoy reconnects within 3 s instead of 30 s.
              grpc.max_reconnect_backoff_ms: { int_value: 3000 }
              grpc.service_config: { string_value: '{"methodConfig": [{"name": [{}], "waitForReady": true}]}' }
              # Pings find an agent whose host has lost power.
              grpc.keepalive_time_ms: { int_value: 10000 }
              grpc.http2.max_pings_without_data: { int_value: 0 }

static_resources:
  listeners:
    - address: { socket_address: { address: 127.0.0.1, port_value: 8000 } }
      filter_chains:
        - filters:
            - name: http
              typed_config:
                "@type": type.googleapis.com/envoy.extensions.filters.network.http_connection_manager.v3.HttpConnectionManager
                stat_prefix: gateway
                # Adds X-Forwarded-For. An agent trusts requests from its own host unless they are marked as forwarded.
                use_remote_address: true
                http_protocol_options: { accept_http_10: true, default_host_for_http_10: gateway }
                upgrade_configs: [{ upgrade_type: websocket }]
                route_config:
                  # The clusters arrive after the routes.
                  validate_clusters: false
                  virtual_hosts:
                    - name: all
                      domains: ["*"]
                      routes:
                        - match: { prefix: /orders/ }
                          route: { cluster: orders, prefix_rewrite: / }
                        - match: { prefix: /web/ }
                          route: { cluster: web, prefix_rewrite: / }
                http_filters:
                  - name: router
                    typed_config: { "@type": type.googleapis.com/envoy.extensions.filters.http.router.v3.Router }
