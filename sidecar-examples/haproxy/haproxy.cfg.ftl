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
<#-- HAProxy takes weights up to 256, so the largest one becomes 256. Each server passes its rounding error on to the next,
     so that the parts of a split keep their shares. -->
<#assign instances = resolved("web"), largest = (instances?map(i -> i.weight)?max)!1, error = 0>
<#list instances?sort_by("weight") as i>
  <#assign exact = 256 * i.weight / largest + error, error = exact - exact?round>
  server ${i.id} ${i.hostport} weight ${[1, exact?round]?max}
</#list>
