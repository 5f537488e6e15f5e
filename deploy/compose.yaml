# A complete, secure cluster: three voters, two services with an agent beside each instance, two gateways, Prometheus and Grafana.
#
#   docker compose -f deploy/compose.yaml up -d --wait
#
#   http://127.0.0.1:8000/web/        HAProxy, which uses DNS; /orders/ is the other service
#   http://127.0.0.1:8001/web/        Envoy, which uses xDS
#   https://127.0.0.1:2379/ui/        the web page of a voter; deploy/README.md says how to log in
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
  healthcheck: { test: [CMD, rollcall-ready], interval: 5s, timeout: 5s, retries: 3, start_period: 10m }

# A container's network ends when it stops. So an idle container owns the network that a program shares with its agent, and each of
# the two can restart alone. Host name, aliases and ports belong to that container.
x-network: &network
  <<: *rollcall
  entrypoint: [sleep, infinity]
  stop_signal: SIGKILL
  healthcheck: { disable: true }

# Each agent keeps its key in its own volume, where the service "invitations" also puts its invitation.
x-invited: &invited
  invitations: { condition: service_completed_successfully }

x-joins: &joins
  ROLLCALL_JOIN_FILE: /data/invitation
  ROLLCALL_LISTEN_METRICS_URLS: http://0.0.0.0:2381

# An invitation needs a quorum, so a voter waits only for its own.
x-invited-voter: &invited-voter
  entrypoint: [sh, -c, "trap exit TERM; until [ -e /data/invitation ]; do sleep 1; done; exec /opt/rollcall/bin/rollcall agent"]

x-voter-environment: &voter-environment
  # Hourly, in /data/backups. Mount another disk there, or they are lost with the volume.
  ROLLCALL_BACKUP_DIR: backups
  ROLLCALL_LISTEN_PEER_URLS: https://0.0.0.0:2380
  ROLLCALL_LISTEN_METRICS_URLS: http://0.0.0.0:2381

# An agent beside a service shares its network, so it registers the address of the service. Its depends_on lets it drain before the
# service stops.
x-agent-environment: &agent-environment
  <<: *joins
  ROLLCALL_APP_PORT: 8080

# Replace it with your service.
x-service: &service
  image: nginx:1.28-alpine
  restart: unless-stopped

x-service-file: &service-file ./compose/service.conf:/etc/nginx/conf.d/default.conf:ro

services:
  voter-1:
    <<: *rollcall
    environment:
      <<: *voter-environment
      # If its volume is lost, remove this, and add the two anchors that voter-2 has. It would found a second cluster.
      ROLLCALL_INIT: "true"
      ROLLCALL_NAME: voter-1
      ROLLCALL_INITIAL_ADVERTISE_PEER_URLS: https://voter-1:2380
      ROLLCALL_ADVERTISE_CLIENT_URLS: https://voter-1:2379
    volumes: [voter-1:/data]
    ports: ["127.0.0.1:2379:2379"]
  voter-2:
    <<: [*rollcall, *invited-voter]
    environment:
      <<: [*voter-environment, *joins]
      ROLLCALL_NAME: voter-2
      ROLLCALL_INITIAL_ADVERTISE_PEER_URLS: https://voter-2:2380
      ROLLCALL_ADVERTISE_CLIENT_URLS: https://voter-2:2379
    volumes: [voter-2:/data]
  voter-3:
    <<: [*rollcall, *invited-voter]
    environment:
      <<: [*voter-environment, *joins]
      ROLLCALL_NAME: voter-3
      ROLLCALL_INITIAL_ADVERTISE_PEER_URLS: https://voter-3:2380
      ROLLCALL_ADVERTISE_CLIENT_URLS: https://voter-3:2379
    volumes: [voter-3:/data]

  # Ends when each agent has its key or an invitation. For a further agent, add its volume here and a line to the script.
  invitations:
    <<: *rollcall
    restart: "no"
    entrypoint: [sh, /invite.sh]
    stop_signal: SIGKILL
    healthcheck: { disable: true }
    volumes:
      - ./compose/invite.sh:/invite.sh:ro
      - voter-1:/agents/voter-1
      - voter-2:/agents/voter-2
      - voter-3:/agents/voter-3
      - web-1-agent:/agents/web-1
      - web-2-agent:/agents/web-2
      - orders-agent:/agents/orders
      - gateway-agent:/agents/gateway
      - envoy-agent:/agents/envoy
      - prometheus-agent:/agents/prometheus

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
    depends_on: { <<: *invited, web-1: { condition: service_started } }
    volumes: [web-1-agent:/data]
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
    depends_on: { <<: *invited, web-2: { condition: service_started } }
    volumes: [web-2-agent:/data]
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
    depends_on: { <<: *invited, orders: { condition: service_started } }
    volumes: [orders-agent:/data]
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
    depends_on: { <<: *invited, gateway: { condition: service_started } }
    volumes: [gateway-agent:/data]
    environment: { <<: *joins, ROLLCALL_NAME: gateway, ROLLCALL_DNS_LISTEN: "127.0.0.1:8600" }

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
    depends_on: { <<: *invited, envoy: { condition: service_started } }
    volumes: [envoy-agent:/data]
    environment: { <<: *joins, ROLLCALL_NAME: envoy }

  prometheus-network:
    <<: *network
    hostname: prometheus
    networks: { default: { aliases: [prometheus] } }
    ports: ["127.0.0.1:9090:9090"]
  prometheus:
    image: prom/prometheus:v3.5.0
    restart: unless-stopped
    volumes:
      - ./compose/prometheus.yaml:/etc/prometheus/prometheus.yml:ro
      - ./monitoring/alerts.yaml:/etc/prometheus/alerts.yaml:ro
      - prometheus:/prometheus
      - prometheus-agent:/agent:ro # has its token
    depends_on: *invited
    network_mode: service:prometheus-network
  prometheus-agent:
    <<: *rollcall
    network_mode: service:prometheus-network
    depends_on: *invited
    volumes: [prometheus-agent:/data]
    environment: { <<: *joins, ROLLCALL_NAME: prometheus }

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
  web-1-agent:
  web-2-agent:
  orders-agent:
  gateway-agent:
  envoy-agent:
  prometheus-agent:
  prometheus:
