# Forwards /web/ to the service "web", and /orders/ to "orders". docs/reference/xds.md explains it.

node:
  id: gateway
  cluster: gateway
  # "fast" needs Linux; write "on" elsewhere. "off" ends the ejection of failing instances and the standby.
  metadata: { rollcall.resilience: fast }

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
              grpc.max_receive_message_length: { int_value: 67108864 }

static_resources:
  listeners:
    - address: { socket_address: { address: 0.0.0.0, port_value: 8000 } }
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
                      # A request that was not sent goes on to other endpoints: two in this zone, the other zones and the standby.
                      # With "reset" in retry_on, one request could crash six instances.
                      # Envoy keeps 16 MiB of a request for that. A larger body can fail at a dead instance.
                      request_body_buffer_limit: 16777216
                      retry_policy:
                        retry_on: connect-failure,refused-stream,reset-before-request
                        num_retries: 5
                        host_selection_retry_max_attempts: 10
                        retry_host_predicate:
                          - name: other_hosts
                            typed_config:
                              "@type": type.googleapis.com/envoy.extensions.retry.host.previous_hosts.v3.PreviousHostsPredicate
                        retry_priority:
                          name: other_priorities
                          typed_config:
                            "@type": type.googleapis.com/envoy.extensions.retry.priority.previous_priorities.v3.PreviousPrioritiesConfig
                            update_frequency: 2
                      # A response may take any time.
                      routes:
                        - match: { prefix: /orders/ }
                          route: { cluster: orders, prefix_rewrite: /, timeout: 0s, idle_timeout: 0s }
                        - match: { prefix: /web/ }
                          route: { cluster: web, prefix_rewrite: /, timeout: 0s, idle_timeout: 0s }
                http_filters:
                  - name: router
                    typed_config: { "@type": type.googleapis.com/envoy.extensions.filters.http.router.v3.Router }
