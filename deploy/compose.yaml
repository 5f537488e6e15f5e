# A complete example: three voters, two services with an agent beside each instance, two gateways, Prometheus and Grafana.
#
#   docker compose -f deploy/compose.yaml up -d --wait
#
#   http://127.0.0.1:8000/web/        HAProxy, which uses DNS; /orders/ is the other service
#   http://127.0.0.1:8001/web/        Envoy, which uses xDS
#   http://127.0.0.1:2379/v1/services an agent
#   http://127.0.0.1:9090/alerts      Prometheus
#   http://127.0.0.1:3000/            Grafana
name: rollcall

x-rollcall: &rollcall
  image: rollcall:0.6.0
  restart: unless-stopped
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  mem_limit: 256m
  stop_grace_period: 30s
  # Healthy once the agent serves lookups. A service that cannot start without discovery waits for that with
  #   depends_on: { web-1-agent: { condition: service_healthy } }
  # Nothing here does, so that everything also starts while the voters have no quorum.
  healthcheck: { test: [CMD, rollcall-ready], interval: 5s, timeout: 5s, retries: 3, start_period: 2m }

# A container's network ends when it stops. So an idle container owns the network that a program shares with its agent, and each of
# the two can restart alone. Host name, aliases and ports belong to that container.
x-network: &network
  <<: *rollcall
  entrypoint: [sleep, infinity]
  stop_signal: SIGKILL
  healthcheck: { disable: true }

x-voter: &voter
  # All voters have the name "rollcall", too.
  networks: { default: { aliases: [rollcall] } }

x-voter-environment: &voter-environment
  ROLLCALL_INITIAL_CLUSTER: voter-1=http://voter-1:2380,voter-2=http://voter-2:2380,voter-3=http://voter-3:2380
  # A voter whose volume was lost rejoins by itself.
  ROLLCALL_VOTERS: "3"
  # Hourly, in /data/backups. Mount another disk there, or they are lost with the volume.
  ROLLCALL_BACKUP_DIR: backups
  ROLLCALL_LISTEN_PEER_URLS: http://0.0.0.0:2380
  ROLLCALL_LISTEN_CLIENT_URLS: http://0.0.0.0:2379
  ROLLCALL_LISTEN_METRICS_URLS: http://0.0.0.0:2381

# An agent beside a service shares its network, so it registers the address of the service. Its depends_on lets it drain before the
# service stops.
x-agent-environment: &agent-environment
  ROLLCALL_JOIN: voter-1:2379,voter-2:2379,voter-3:2379
  ROLLCALL_LISTEN_METRICS_URLS: http://0.0.0.0:2381
  ROLLCALL_APP_PORT: 8080

# Replace it with your service.
x-service: &service
  image: nginx:1.28-alpine
  restart: unless-stopped

x-service-file: &service-file ./compose/service.conf:/etc/nginx/conf.d/default.conf:ro

services:
  voter-1:
    <<: [*rollcall, *voter]
    environment:
      <<: *voter-environment
      ROLLCALL_NAME: voter-1
      ROLLCALL_ADVERTISE_CLIENT_URLS: http://voter-1:2379
    volumes: [voter-1:/data]
    ports: ["127.0.0.1:2379:2379"]
  voter-2:
    <<: [*rollcall, *voter]
    environment:
      <<: *voter-environment
      ROLLCALL_NAME: voter-2
      ROLLCALL_ADVERTISE_CLIENT_URLS: http://voter-2:2379
    volumes: [voter-2:/data]
  voter-3:
    <<: [*rollcall, *voter]
    environment:
      <<: *voter-environment
      ROLLCALL_NAME: voter-3
      ROLLCALL_ADVERTISE_CLIENT_URLS: http://voter-3:2379
    volumes: [voter-3:/data]

  web-1-network:
    <<: *network
    hostname: web-1
    networks: { default: { aliases: [web-1] } }
  web-1:
    <<: *service
    network_mode: service:web-1-network
    volumes: [*service-file, ./compose/names/web-1.conf:/etc/nginx/name.conf:ro]
  web-1-agent:
    <<: *rollcall
    network_mode: service:web-1-network
    depends_on: [web-1]
    environment: { <<: *agent-environment, ROLLCALL_APP_NAME: web, ROLLCALL_NAME: web-1 }
  web-2-network:
    <<: *network
    hostname: web-2
    networks: { default: { aliases: [web-2] } }
  web-2:
    <<: *service
    network_mode: service:web-2-network
    volumes: [*service-file, ./compose/names/web-2.conf:/etc/nginx/name.conf:ro]
  web-2-agent:
    <<: *rollcall
    network_mode: service:web-2-network
    depends_on: [web-2]
    environment: { <<: *agent-environment, ROLLCALL_APP_NAME: web, ROLLCALL_NAME: web-2 }
  orders-network:
    <<: *network
    hostname: orders
    networks: { default: { aliases: [orders] } }
  orders:
    <<: *service
    network_mode: service:orders-network
    volumes: [*service-file, ./compose/names/orders.conf:/etc/nginx/name.conf:ro]
  orders-agent:
    <<: *rollcall
    network_mode: service:orders-network
    depends_on: [orders]
    environment: { <<: *agent-environment, ROLLCALL_APP_NAME: orders, ROLLCALL_NAME: orders }

  gateway-network:
    <<: *network
    hostname: gateway
    networks: { default: { aliases: [gateway] } }
    ports: ["127.0.0.1:8000:8000"]
  gateway:
    image: haproxy:3.2-alpine
    restart: unless-stopped
    volumes: [./compose/haproxy.cfg:/usr/local/etc/haproxy/haproxy.cfg:ro]
    network_mode: service:gateway-network
  gateway-agent:
    <<: *rollcall
    network_mode: service:gateway-network
    depends_on: [gateway]
    environment:
      ROLLCALL_NAME: gateway
      ROLLCALL_JOIN: voter-1:2379,voter-2:2379,voter-3:2379
      ROLLCALL_LISTEN_METRICS_URLS: http://0.0.0.0:2381
      ROLLCALL_DNS_LISTEN: 127.0.0.1:8600

  envoy-network:
    <<: *network
    hostname: envoy
    networks: { default: { aliases: [envoy] } }
    ports: ["127.0.0.1:8001:8000"]
  envoy:
    image: envoyproxy/envoy:v1.40.2
    restart: unless-stopped
    command: [envoy, -c, /usr/local/etc/envoy.yaml]
    volumes: [./compose/envoy.yaml:/usr/local/etc/envoy.yaml:ro]
    network_mode: service:envoy-network
  envoy-agent:
    <<: *rollcall
    network_mode: service:envoy-network
    depends_on: [envoy]
    environment:
      ROLLCALL_NAME: envoy
      ROLLCALL_JOIN: voter-1:2379,voter-2:2379,voter-3:2379
      ROLLCALL_LISTEN_METRICS_URLS: http://0.0.0.0:2381

  prometheus:
    image: prom/prometheus:v3.5.0
    restart: unless-stopped
    volumes:
      - ./compose/prometheus.yaml:/etc/prometheus/prometheus.yml:ro
      - ./monitoring/alerts.yaml:/etc/prometheus/alerts.yaml:ro
      - prometheus:/prometheus
    ports: ["127.0.0.1:9090:9090"]

  grafana:
    image: grafana/grafana:12.1.0
    restart: unless-stopped
    environment:
      GF_AUTH_ANONYMOUS_ENABLED: "true"
      GF_AUTH_DISABLE_LOGIN_FORM: "true"
      GF_DASHBOARDS_DEFAULT_HOME_DASHBOARD_PATH: /etc/dashboards/rollcall.json
    volumes:
      - ./compose/grafana-datasource.yaml:/etc/grafana/provisioning/datasources/rollcall.yaml:ro
      - ./compose/grafana-dashboards.yaml:/etc/grafana/provisioning/dashboards/rollcall.yaml:ro
      - ./monitoring/dashboard.json:/etc/dashboards/rollcall.json:ro
    ports: ["127.0.0.1:3000:3000"]

volumes:
  voter-1:
  voter-2:
  voter-3:
  prometheus:
