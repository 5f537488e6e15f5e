<#ftl output_format="yaml">
<#--
  Forwards all requests to the service "web", with its weights and its standby. from-template.yml has the commands.
  Traefik fails over only by health checks of its own, so set the path at which a healthy instance responds with 200.
-->
<#assign health_path = "/health">
<#assign instances = resolved("web"), others = standby("web")>
<#macro balancer name endpoints checked>
    ${name}:
      loadBalancer:
        serversTransport: rollcall
        servers: [<#list endpoints as i>{url: "http://${i.hostport}", weight: ${i.weight}}<#sep>, </#list>]
  <#if checked>
        healthCheck:
          path: "${health_path}"
          interval: 1s
          timeout: 1250ms
          followRedirects: false
          # An agent trusts requests from its own host unless they are marked as forwarded.
          headers: {X-Forwarded-For: 127.0.0.1}
  </#if>
</#macro>
http:
  routers:
    web:
      rule: PathPrefix(`/`)
      service: web
      middlewares: [retry]
  middlewares:
    # Repeats a request that was not sent with another instance, for 30 s at most.
    retry:
      retry: {attempts: ${resilience?then(24, 1)}}
  serversTransports:
    rollcall:
      forwardingTimeouts: {dialTimeout: ${resilience?then("1250ms", "30s")}}
  services:
<#if instances?has_content && others?has_content>
    web:
      failover: {service: web-local, fallback: web-rest}
    # If the checks fail at both sites, as with a wrong path, the local instances keep their requests.
    web-rest:
      failover: {service: web-standby, fallback: web-unchecked}
  <@balancer "web-local" instances true/>
  <@balancer "web-standby" others true/>
  <@balancer "web-unchecked" instances false/>
<#else>
  <@balancer "web" instances false/>
</#if>
