<#ftl output_format="haproxy">
<#--
  Forwards http://127.0.0.1:8000/ to the instances of the service "web", in the ratio of their weights. In this directory:

    rollcall template haproxy.cfg.ftl --to generated.cfg --once
    haproxy -D -p haproxy.pid -f generated.cfg
    rollcall template haproxy.cfg.ftl --to generated.cfg --exec 'haproxy -D -p haproxy.pid -f generated.cfg -x haproxy.sock -sf $(cat haproxy.pid)'
-->
<#-- HAProxy takes weights up to 256, so the largest one becomes 256. Each server passes its rounding error on to the next,
     so that the parts of a split keep their shares. -->
<#macro servers list backup=false>
  <#local largest = (list?map(i -> i.weight)?max)!1, error = 0>
  <#list list?sort_by("weight") as i>
    <#local exact = 256 * i.weight / largest + error, error = exact - exact?round>
  server <#if backup>standby:</#if>${i.id} ${i.hostport} weight ${[1, exact?round]?max}<#if backup> backup no-check observe none</#if>
  </#list>
</#macro>
global
  # Each change starts a new worker. The old one closes its remaining streams and WebSockets after this time.
  hard-stop-after 5m
  stats socket unix@haproxy.sock mode 600 level admin expose-fd listeners # passes the port on to the new worker
  tune.bufsize 32768 # the limit of all headers together

defaults
  mode http
  # Keep this: an agent trusts requests from its own host unless they are marked as forwarded.
  option forwardfor
  timeout client 50s
  # A response may take any time, unless its client leaves. HAProxy warns without a value.
  timeout server 24d
  timeout tunnel 24d
  option abortonclose
  option tcpka
  # A request that was not sent goes on to other servers, for 20 s at most. Linux repeats a lost SYN after 1 s.
  timeout connect ${resilience?then("1250ms", "20s")}
  retries ${resilience?then(15, 0)}
  option redispatch 1

frontend http
  bind 127.0.0.1:8000
  default_backend web

backend web
  balance roundrobin
<#if standby("web")?has_content>
  # The standby gets the requests while all other servers are ejected for failed connections. Checks bring them back.
  default-server observe layer4 error-limit 2 on-error mark-down check inter 1h fastinter 1s downinter 1s rise 1
  timeout check 1s
  option allbackups
</#if>
  <@servers resolved("web")/>
  <@servers standby("web") true/>
