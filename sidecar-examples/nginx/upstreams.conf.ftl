<#ftl output_format="nginx">
upstream web {
<#list resolved("web") as i>
  server ${i.hostport} weight=${i.weight}; # ${i.id}
<#else>
  # nginx refuses an empty upstream. With this server, it responds with 502.
  server 127.0.0.1:1 down;
</#list>
}
