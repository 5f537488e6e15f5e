<#ftl output_format="nginx">
<#-- nginx ejects any number of servers. So it ejects only to reach a standby, and never the standby itself. -->
<#assign others = standby("web"), ejection = others?has_content?then("max_fails=3 fail_timeout=2s", "max_fails=0")>
upstream web {
<#list resolved("web") as i>
  server ${i.hostport} weight=${i.weight} ${ejection?no_esc}; # ${i.id}
<#else>
  # nginx refuses an empty upstream. With this server, it responds with 502.
  server 127.0.0.1:1 down;
</#list>
<#list others as i>
  server ${i.hostport} weight=${i.weight} max_fails=0 backup; # ${i.id} at ${i.site}
</#list>
}
<#-- A backup server is tried only after all others are ejected, which one request does not achieve. -->
<#list others>
upstream web_standby {
<#items as i>
  server ${i.hostport} weight=${i.weight} max_fails=0; # ${i.id} at ${i.site}
</#items>
}
</#list>
map "" $web_standby { default ${others?has_content?then("web_standby", "web")?no_esc}; }
<#if !resilience>
proxy_next_upstream off;
map "$upstream_status $upstream_bytes_sent" $give_up { volatile; default 1; "504 0" 0; }
</#if>
