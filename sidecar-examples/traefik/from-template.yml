# Forwards http://127.0.0.1:8000/.. to the service "web". Unlike traefik.yml, it follows weights and splits, and has a standby.
#
#   rollcall template routes.yml.ftl --to routes.yml --once
#   rollcall template routes.yml.ftl --to routes.yml &
#   traefik --configFile=from-template.yml

global:
  checkNewVersion: false
  sendAnonymousUsage: false

entryPoints:
  http:
    address: 127.0.0.1:8000 # an upload may take 60 s (transport.respondingTimeouts.readTimeout)

providers:
  # Traefik applies at most one change in this time. The default of 2 s would use most of the drain delay.
  providersThrottleDuration: 100ms
  file:
    filename: routes.yml
