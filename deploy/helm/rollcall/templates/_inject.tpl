{{/*
Adds the agent to a pod or a pod template, as the policy of injection.yaml does. A chart that depends on this one writes:

  template:
    {{- include "rollcall.inject" (dict "chart" .Subcharts.rollcall "pod" (include "orders.pod" . | fromYaml)) | nindent 4 }}

The steps and their names are those of _policy.tpl. InjectionIT compares the results.
*/}}
{{- define "rollcall.inject" -}}
{{- $root := required "rollcall.inject needs \"chart\": pass .Subcharts.rollcall" .chart }}
{{- if not ((.pod).spec).containers }}{{ fail (print "rollcall.inject needs a \"pod\" with containers " ((.pod).Error | default "")) }}{{ end }}
{{- $pod := .pod | toJson | fromJson }}
{{- $labels := ($pod.metadata).labels | default dict }}
{{- $wanted := hasKey $labels "rollcall.dev/service" }}
{{- range concat $pod.spec.containers ($pod.spec.initContainers | default list) }}
  {{- if eq .name "rollcall" }}{{ $wanted = false }}{{ end }}
{{- end }}
{{- if $wanted }}
  {{- $state := dict "root" $root "pod" $pod "service" (get $labels "rollcall.dev/service") "sidecar" (include "rollcall.sidecar" $root | fromYaml) }}
  {{- range list "annotations" "ports" "checks" "listeners" "credentials" "resources" "container" "pod" }}
    {{- $_ := include (print "rollcall.inject." .) $state }}
  {{- end }}
{{- end }}
{{- toYaml $pod }}
{{- end }}

{{/* Sets "given": the annotations without their prefix. */}}
{{- define "rollcall.inject.annotations" }}
{{- if not .service }}{{ fail .sidecar.problems.service }}{{ end }}
{{- $given := dict }}
{{- range $key, $value := .pod.metadata.annotations }}
  {{- if hasPrefix "rollcall.dev/" (lower $key) }}
    {{- $name := trimPrefix "rollcall.dev/" $key }}
    {{- $rule := get $.sidecar.annotations $name }}
    {{- if not $rule }}{{ fail (printf "annotation %s is unknown: use one of %s" $key (keys $.sidecar.annotations | sortAlpha | join ", ")) }}{{ end }}
    {{- if not (kindIs "string" $value) }}{{ fail (printf "annotation %s: put its value in quotes" $key) }}{{ end }}
    {{- if gt (len $value) (int $.sidecar.maxLength) }}{{ fail (printf "annotation %s: use at most %v bytes" $key $.sidecar.maxLength) }}{{ end }}
    {{- if not (mustRegexMatch (printf "^(%s)$" $rule.pattern) $value) }}{{ fail (printf "annotation %s: use %s" $key $rule.use) }}{{ end }}
    {{- $_ := set $given $name $value }}
  {{- end }}
{{- end }}
{{- if gt (len (splitList "," (get $given "meta"))) 64 }}{{ fail .sidecar.problems.meta }}{{ end }}
{{- if ne ($given.release | default .sidecar.release) .sidecar.release }}
  {{- fail (print "annotation rollcall.dev/release: remove it, because the template belongs to " .sidecar.release) }}
{{- end }}
{{- $_ := set . "given" $given }}
{{- end }}

{{/* Sets "containers", their "probes", those "reporting" an exec probe, the "port" to register (0 for none), and "namedPorts". */}}
{{- define "rollcall.inject.ports" }}
{{- $containers := list }}
{{- $tcp := list }}
{{- $others := list }}
{{- $probes := list }}
{{- range .pod.spec.containers }}
  {{- if eq .name ($.given.container | default .name) }}
    {{- $containers = append $containers . }}
    {{- $probe := .readinessProbe | default dict }}
    {{- $action := coalesce $probe.httpGet $probe.tcpSocket $probe.grpc | default dict }}
    {{- $probed := int $action.port }}
    {{- $numbers := list }}
    {{- range .ports }}
      {{- if eq (.protocol | default "TCP") "TCP" }}{{ $tcp = append $tcp . }}{{ else }}{{ $others = append $others . }}{{ end }}
      {{- if eq (get . "name") (toString $action.port) }}{{ $probed = int .containerPort }}{{ end }}
      {{- $numbers = append $numbers (int .containerPort) }}
    {{- end }}
    {{- if $action }}
      {{- if not $probed }}{{ fail $.sidecar.problems.probePort }}{{ end }}
      {{- $probes = append $probes (dict "probe" $probe "action" $action "port" $probed "covers" (append $numbers $probed)) }}
    {{- end }}
  {{- end }}
{{- end }}
{{- if not $containers }}{{ fail .sidecar.problems.container }}{{ end }}
{{- $choice := get .given "port" }}
{{- $port := atoi $choice }}
{{- if ne $choice "none" }}
  {{- range concat $tcp $others }}
    {{- if and (not $port) (has $choice (list "" .name)) }}{{ $port = int .containerPort }}{{ end }}
  {{- end }}
  {{- if and $choice (not $port) }}{{ fail .sidecar.problems.port }}{{ end }}
  {{- if and $probes (not $port) }}{{ $port = (first $probes).port }}{{ end }}
  {{- if and (not $port) (eq (.pod.spec.restartPolicy | default "Always") "Always") }}{{ fail .sidecar.problems.noPort }}{{ end }}
{{- end }}
{{- if and (not $port) (pick .given "tags" "meta" "weight" "warm-up" "ttl" "check") }}{{ fail .sidecar.problems.unregistered }}{{ end }}
{{- $isTcp := true }}
{{- range $others }}{{ if eq (int .containerPort) $port }}{{ $isTcp = false }}{{ end }}{{ end }}
{{- $names := list }}
{{- $named := list }}
{{- range $tcp }}
  {{- if eq (int .containerPort) $port }}{{ $isTcp = true }}{{ end }}
  {{- if and (regexMatch "^[a-z]" (get . "name")) (not (has .name $names)) }}
    {{- $names = append $names .name }}
    {{- $named = append $named (printf "%s=%d" .name (int .containerPort)) }}
  {{- end }}
{{- end }}
{{- if and $port (gt (len $named) 32) }}{{ fail .sidecar.problems.manyPorts }}{{ end }}
{{- $reporting := list }}
{{- range $containers }}
  {{- if and $port (not $.given.check) (.readinessProbe).exec }}{{ $reporting = append $reporting . }}{{ end }}
{{- end }}
{{- if not (or $isTcp $probes $reporting .given.check) }}{{ fail .sidecar.problems.noCheck }}{{ end }}
{{- range $name, $value := dict "containers" $containers "probes" $probes "reporting" $reporting "port" $port "isTcp" $isTcp "namedPorts" $named }}
  {{- $_ := set $ $name $value }}
{{- end }}
{{- end }}

{{/* Sets "args". */}}
{{- define "rollcall.inject.checks" }}
{{- $checks := list }}
{{- $options := list }}
{{- if .given.check }}
  {{- $checks = list (regexReplaceAll "^([a-z]+)://:" (replace "$" "$$" .given.check) "${1}://[$$(POD_IP)]:") }}
{{- else if and .port (or .probes .reporting) }}
  {{- $http := dict }}
  {{- range reverse .probes }}{{ $http = .probe.httpGet | default $http }}{{ end }}
  {{- $covered := and (eq (len .containers) 1) (not .reporting) }}
  {{- $timings := list }}
  {{- $timeout := 1 }}
  {{- range .probes }}
    {{- if or (not .probe.httpGet) (deepEqual (.action.httpHeaders | default list) ($http.httpHeaders | default list)) }}
      {{- $host := get .action "host" | replace "$" "$$" }}
      {{- $address := printf "%s:%d" (ternary (printf "[%s]" $host) $host (contains ":" $host) | default "[$(POD_IP)]") .port }}
      {{- $url := print "tcp://" $address }}
      {{- if .probe.httpGet }}
        {{- $path := get .action "path" | trimPrefix "/" | replace " " "%20" | replace "$" "$$" }}
        {{- $url = printf "%s://%s/%s" (.action.scheme | default "HTTP" | lower) $address $path }}
      {{- else if .probe.grpc }}
        {{- $url = printf "grpc://%s/%s" $address (.action.service | default "" | replace "$" "$$") }}
      {{- end }}
      {{- $checks = append $checks $url }}
      {{- $covered = or $covered (has $.port .covers) }}
      {{- $timeout = max $timeout .probe.timeoutSeconds }}
      {{- $timings = append $timings .probe }}
    {{- else }}
      {{- fail $.sidecar.problems.headers }}
    {{- end }}
  {{- end }}
  {{- range .reporting }}
    {{- $probe := .readinessProbe }}
    {{- $age := add ($probe.periodSeconds | default 10) (mul 2 ($probe.timeoutSeconds | default 1)) $.sidecar.execProbe.slack }}
    {{- $checks = append $checks (printf "%s /probes/%s %d" $.sidecar.execProbe.check .name $age) }}
    {{- $timeout = max $timeout $probe.timeoutSeconds $.sidecar.execProbe.slack }}
    {{- $timings = append $timings $probe }}
  {{- end }}
  {{- if and .isTcp (not $covered) }}{{ $checks = append $checks (printf "tcp://[$(POD_IP)]:%d" .port) }}{{ end }}
  {{- $timing := first $timings }}
  {{- $options = list
        (printf "--check-interval=%ds" (min 86400 ($timing.periodSeconds | default 10)))
        (printf "--check-timeout=%ds" (min 3600 $timeout))
        (printf "--check-rise=%d" (min 100 ($timing.successThreshold | default 1))) }}
  {{- $fall := min 100 ($timing.failureThreshold | default 3) }}
  {{- if ne $fall 3 }}{{ $options = append $options (printf "--check-fall=%d" $fall) }}{{ end }}
  {{- $named := not $http }}
  {{- range $http.httpHeaders }}{{ $named = or $named (eq (lower .name) "user-agent") }}{{ end }}
  {{- if not $named }}{{ $options = append $options (print "--check-header=User-Agent: " .sidecar.userAgent) }}{{ end }}
  {{- range $http.httpHeaders }}
    {{- $options = append $options (printf "--check-header=%s: %s" .name (get . "value") | replace "$" "$$") }}
  {{- end }}
{{- end }}
{{- $args := list "agent" }}
{{- range $checks }}{{ $args = append $args (print "--check=" .) }}{{ end }}
{{- if regexMatch "(?m)^http" (join "\n" $checks) }}{{ $args = append $args "--check-status=200-399" }}{{ end }}
{{- if regexMatch "(?m)^(https|tls|grpcs):" (join "\n" $checks) }}{{ $args = append $args "--check-tls-verify=false" }}{{ end }}
{{- $_ := set . "args" (concat $args $options) }}
{{- end }}

{{/* Sets "agentPort", "metricsPort", and the "portNames" of the pod. */}}
{{- define "rollcall.inject.listeners" }}
{{- $spec := .pod.spec }}
{{- $taken := list .port }}
{{- $names := list }}
{{- if $spec.hostNetwork }}{{ $taken = concat $taken (list 2379 2381) }}{{ end }}
{{- range .probes }}{{ $taken = append $taken .port }}{{ end }}
{{- range concat $spec.containers ($spec.initContainers | default list) }}
  {{- range .ports }}
    {{- $taken = append $taken (int .containerPort) }}
    {{- $names = append $names .name }}
  {{- end }}
{{- end }}
{{- range $kind := list "agent" "metrics" }}
  {{- $candidates := get $.sidecar (print $kind "Ports") }}
  {{- with get $.given (print $kind "-port") }}{{ $candidates = list . }}{{ end }}
  {{- $port := 0 }}
  {{- range reverse $candidates }}{{ if not (has (int .) $taken) }}{{ $port = int . }}{{ end }}{{ end }}
  {{- if lt $port 1024 }}{{ fail (get $.sidecar.problems (print $kind "Port")) }}{{ end }}
  {{- $taken = append $taken $port }}
  {{- $_ := set $ (print $kind "Port") $port }}
{{- end }}
{{- $dns := $spec.dnsPolicy | default "ClusterFirst" }}
{{- if and (not .root.Values.join) (or (eq $dns "Default") (and $spec.hostNetwork (eq $dns "ClusterFirst"))) }}
  {{- fail .sidecar.problems.dns }}
{{- end }}
{{- $_ := set . "portNames" $names }}
{{- end }}

{{/* Sets "user", "certificates", and the "volumes" of the agent. */}}
{{- define "rollcall.inject.credentials" }}
{{- if and .sidecar.volumes (pick .given "user" "secret" "certificates") }}{{ fail .sidecar.problems.credentials }}{{ end }}
{{- $user := get .given "user" }}
{{- range .sidecar.users }}
  {{- if regexMatch .pattern $.service }}{{ $user = $user | default .name }}{{ end }}
{{- end }}
{{- if .given.secret }}{{ $user = $user | default .service }}{{ end }}
{{- if and (.root.Values.auth).enabled (not $user) }}{{ fail .sidecar.problems.user }}{{ end }}
{{- $certificates := .given.certificates | default .root.Values.certificates }}
{{- $volumes := list }}
{{- with $certificates }}
  {{- $volumes = append $volumes (dict "name" "rollcall-certificates" "secret" (dict "secretName" . "items" $.sidecar.certificates.items)) }}
{{- end }}
{{- with $user }}
  {{- $secret := $.given.secret | default (print $.sidecar.secretPrefix .) }}
  {{- $volumes = append $volumes (dict "name" "rollcall-password" "secret" (dict "secretName" $secret)) }}
{{- end }}
{{- if .reporting }}{{ $volumes = append $volumes .sidecar.execProbe.volume }}{{ end }}
{{- $_ := merge . (dict "user" $user "certificates" $certificates "volumes" $volumes) }}
{{- end }}

{{- define "rollcall.inject.resources" }}
{{- $resources := .sidecar.container.resources }}
{{- $shared := or (.pod.spec.resources).requests (.pod.spec.resources).limits }}
{{- $limited := not $shared }}
{{- $guaranteed := $limited }}
{{- range concat .pod.spec.containers (.pod.spec.initContainers | default list) }}
  {{- $limits := (.resources).limits | default dict }}
  {{- $requests := merge (dict) ((.resources).requests | default dict) $limits }}
  {{- $limited = and $limited (hasKey $limits "cpu") }}
  {{- range list "cpu" "memory" }}
    {{- $same := eq (include "rollcall.quantity" (get $limits .)) (include "rollcall.quantity" (get $requests .)) }}
    {{- $guaranteed = and $guaranteed (hasKey $limits .) $same }}
  {{- end }}
{{- end }}
{{- range $name := list "memory" "cpu" }}
  {{- with get $.given (print $name "-request") }}{{ $_ := set $resources.requests $name . }}{{ end }}
  {{- with get $.given (print $name "-limit") }}{{ $_ := set $resources.limits $name . }}{{ end }}
  {{- if and $limited (eq $name "cpu") (not $resources.limits.cpu) }}
    {{- $small := lt (include "rollcall.quantity" $resources.requests.cpu | float64) (include "rollcall.quantity" $.sidecar.cpuLimit | float64) }}
    {{- $_ := set $resources.limits "cpu" (ternary $.sidecar.cpuLimit $resources.requests.cpu $small) }}
  {{- end }}
  {{- if and (or $shared $guaranteed) (not (get $.given (print $name "-request"))) }}
    {{- $_ := set $resources.requests $name (ternary (get $resources.limits $name) "0" $guaranteed) }}
  {{- end }}
  {{- with get $resources.limits $name }}
    {{- $limit := include "rollcall.quantity" . | float64 }}
    {{- if and (eq $name "memory") (lt $limit (include "rollcall.quantity" $.sidecar.minMemory | float64)) }}
      {{- fail $.sidecar.problems.minMemory }}
    {{- end }}
    {{- if lt $limit (include "rollcall.quantity" (get $resources.requests $name) | float64) }}{{ fail (get $.sidecar.problems $name) }}{{ end }}
  {{- end }}
{{- end }}
{{- end }}

{{/* A quantity of Kubernetes as a number. */}}
{{- define "rollcall.quantity" }}
{{- $unit := regexFind "[A-Za-z]*$" (toString .) }}
{{- $factors := dict "" 1 "m" 0.001 "k" 1e3 "M" 1e6 "G" 1e9 "Ki" 1024 "Mi" 1048576 "Gi" 1073741824 }}
{{- mulf (trimSuffix $unit (toString .)) (get $factors $unit) }}
{{- end }}

{{/* Completes the container. */}}
{{- define "rollcall.inject.container" }}
{{- $container := .sidecar.container }}
{{- $url := printf "http://localhost:%d" .agentPort }}
{{- $settings := dict "ROLLCALL_LISTEN_CLIENT_URLS" $url "ROLLCALL_ENDPOINTS" $url "ROLLCALL_LISTEN_METRICS_URLS" (printf "http://0.0.0.0:%d" .metricsPort) }}
{{- if .port }}
  {{- $_ := merge $settings (dict "ROLLCALL_APP_NAME" .service "ROLLCALL_APP_ADDRESS" "$(POD_IP)" "ROLLCALL_APP_PORT" (prepend .namedPorts .port | join ",")) }}
{{- end }}
{{- if .certificates }}{{ $_ := set $settings "ROLLCALL_CERTS_DIR" "/certificates" }}{{ end }}
{{- if .user }}{{ $_ := merge $settings (dict "ROLLCALL_AGENT_USER" .user "ROLLCALL_AGENT_PASSWORD_FILE" "/password/password") }}{{ end }}
{{- range $name, $value := .given }}
  {{- $variable := (get $.sidecar.annotations $name).variable }}
  {{- if and $variable $value }}{{ $_ := set $settings $variable (replace "$" "$$" $value) }}{{ end }}
{{- end }}
{{- $env := list }}
{{- range .sidecar.env }}
  {{- if and (not (hasKey $settings .name)) (or $.port (not (hasPrefix "ROLLCALL_APP_" .name))) }}{{ $env = append $env . }}{{ end }}
{{- end }}
{{- range $name := .sidecar.settings }}
  {{- with get $settings $name }}{{ $env = append $env (dict "name" $name "value" .) }}{{ end }}
{{- end }}
{{- $ports := list (dict "containerPort" .metricsPort) }}
{{- if not (has "rollcall-agent" .portNames) }}{{ $_ := set (first $ports) "name" "rollcall-agent" }}{{ end }}
{{- if .pod.spec.hostNetwork }}{{ $ports = append $ports (dict "containerPort" .agentPort) }}{{ end }}
{{- $mounts := .sidecar.mounts }}
{{- range .volumes }}
  {{- $mounts = append $mounts (dict "name" .name "mountPath" (replace "rollcall-" "/" .name) "readOnly" true) }}
{{- end }}
{{- $_ := mergeOverwrite $container (dict "args" .args "env" $env "ports" $ports "volumeMounts" $mounts) }}
{{- $_ = set $container.startupProbe.httpGet "port" .metricsPort }}
{{- $_ = set $container.livenessProbe.httpGet "port" .metricsPort }}
{{- $_ = set $container.readinessProbe.httpGet "port" .metricsPort }}
{{- $_ = set $container.readinessProbe.httpGet "path" (print "/livez?listed=" (get .given "listing-timeout" | default .sidecar.listingTimeout)) }}
{{- end }}

{{/* Adds the container, the hooks, the reports of exec probes, the volumes and the Secrets of the image to the pod. */}}
{{- define "rollcall.inject.pod" }}
{{- $spec := .pod.spec }}
{{- $_ := set .pod.metadata "annotations" (set (.pod.metadata.annotations | default dict) "rollcall.dev/release" .sidecar.release) }}
{{- $_ = set $spec "initContainers" (prepend ($spec.initContainers | default list) .sidecar.container) }}
{{- $seconds := get .given "drain-seconds" | default .sidecar.drainSeconds | atoi }}
{{- $grace := ternary 30 (int $spec.terminationGracePeriodSeconds) (kindIs "invalid" $spec.terminationGracePeriodSeconds) }}
{{- range $spec.containers }}
  {{- if and $.port $seconds (gt $grace 0) (not (.lifecycle).preStop) }}
    {{- $_ = set . "lifecycle" (set (.lifecycle | default dict) "preStop" (dict "sleep" (dict "seconds" $seconds))) }}
    {{- $_ = set $spec "terminationGracePeriodSeconds" (add $grace $seconds) }}
  {{- end }}
{{- end }}
{{- range .reporting }}
  {{- $report := $.sidecar.execProbe }}
  {{- $exec := .readinessProbe.exec }}
  {{- $_ = set $exec "command" (concat $report.wrapper (list (print $report.mount.mountPath "/" .name)) ($exec.command | default list)) }}
  {{- $_ = set . "volumeMounts" (append (.volumeMounts | default list) $report.mount) }}
{{- end }}
{{- $pullSecrets := list }}
{{- range .root.Values.imagePullSecrets }}{{ $pullSecrets = append $pullSecrets (dict "name" .) }}{{ end }}
{{- range $field, $items := dict "volumes" (concat .sidecar.volumes .volumes) "imagePullSecrets" $pullSecrets }}
  {{- $names := list }}
  {{- range get $spec $field | default list }}{{ $names = append $names .name }}{{ end }}
  {{- range $items }}
    {{- if not (has .name $names) }}{{ $_ = set $spec $field (append (get $spec $field | default list) .) }}{{ end }}
  {{- end }}
{{- end }}
{{- end }}
