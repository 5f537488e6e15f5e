<#ftl output_format="haproxy">
<#--
  Forwards http://127.0.0.1:8000/ to the instances of the service "web", in the ratio of their weights. In this directory:

    rollcall template haproxy.cfg.ftl --to generated.cfg --once
    haproxy -W -D -p haproxy.pid -f generated.cfg
    rollcall template haproxy.cfg.ftl --to generated.cfg --exec 'kill -USR2 "$(cat haproxy.pid)"'
-->
defaults
  mode http
  # Keep this: an agent trusts requests from its own host unless they are marked as forwarded.
  option forwardfor
  timeout connect 2s
  timeout client 30s
  timeout server 30s
  retries 3
  option redispatch 1

frontend http
  bind 127.0.0.1:8000
  default_backend web

backend web
  balance roundrobin
<#-- HAProxy takes weights up to 256, so the largest one becomes 256. -->
<#assign instances = resolved("web"), largest = (instances?map(i -> i.weight)?max)!1>
<#list instances as i>
  server ${i.id} ${i.hostport} weight ${(256 * i.weight / largest)?ceiling}
</#list>
