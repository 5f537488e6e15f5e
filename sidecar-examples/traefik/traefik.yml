# Forwards http://127.0.0.1:8000/web/.. to the instances of the service "web" that have the tag traefik.enable=true.
#
#   rollcall --service web --service-port 8080 --service-tag traefik.enable=true
#   traefik --configFile=traefik.yml

global:
  checkNewVersion: false
  sendAnonymousUsage: false

entryPoints:
  http:
    address: 127.0.0.1:8000 # an upload may take 60 s (transport.respondingTimeouts.readTimeout)
    http:
      # Repeats a request that was not sent with another instance.
      middlewares: [rollcall-retry@http]

serversTransport:
  forwardingTimeouts:
    dialTimeout: 1250ms # Linux repeats a lost SYN after 1 s

providers:
  # Traefik takes no middleware from this file, so the agent defines it.
  http:
    endpoint: http://127.0.0.1:2379/v1/traefik/middlewares
    pollInterval: 24h
  # Traefik applies at most one change in this time. The default of 2 s would use most of the drain delay.
  providersThrottleDuration: 100ms
  consulCatalog:
    endpoint:
      address: 127.0.0.1:2379
    # Without this, Traefik polls every 15 s, and sends requests to instances that were drained and stopped.
    watch: true
    exposedByDefault: false
    # An agent trusts requests from its own host unless they are marked as forwarded. Traefik does not mark those of TCP routers
    # and health checks, so it ignores instances whose tags ask for them.
    constraints: '!TagRegex(`(?i)^traefik\.(tcp|http\.services\.[^=]*\.healthcheck)\b`)'
    defaultRule: "PathPrefix(`/{{ .Name }}/`)"
