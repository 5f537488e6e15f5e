{{/*
What the policies of injection.yaml and the template "rollcall.inject" share, as YAML: all that does not depend on the pod.
Takes the root context.
*/}}
{{- define "rollcall.sidecar" -}}
{{- $values := .Values.injection | default dict }}
{{- $agent := dict "image" ($values.image | default .Values.image) "native" $values.native "resources" $values.resources }}
{{- $_ := set $agent "join" (include "rollcall.members" .) }}
{{- $_ = set $agent "votersOf" (include "rollcall.votersOf" .) }}
{{- $container := include "rollcall.agent" $agent | fromYamlArray | first }}
{{- $_ = set $container "imagePullPolicy" .Values.imagePullPolicy }}
{{- $minMiB := ternary 96 48 (not (include "rollcall.isNative" $agent)) }}
{{- $environment := $values.environment | default dict }}
{{- $port := "([1-9][0-9]{0,3}|[1-5][0-9]{4}|6[0-4][0-9]{3}|65[0-4][0-9]{2}|655[0-2][0-9]|6553[0-5])" }}
{{- $label := "[a-z0-9]([a-z0-9-]*[a-z0-9])?" }}
{{- $tag := "[^,\\s[:cntrl:]][^,[:cntrl:]]*" }}
{{- $pair := "[^,=\\s[:cntrl:]]{1,512}=[^,[:cntrl:]]{0,512}" }}
{{- $octet := "(25[0-5]|2[0-4][0-9]|1?[0-9]?[0-9])" }}
release: {{ include "rollcall.release" . | quote }}
container: {{ toJson $container }}
{{- /* The volumes that every agent has, and their mounts. */}}
volumes: {{ ternary (include "rollcall.agentVolumes" $agent.votersOf | fromYamlArray) list (ne $agent.votersOf "") | toJson }}
mounts: {{ $container.volumeMounts | default list | toJson }}
env:
  - { name: POD_NAME, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
  - { name: POD_NAMESPACE, valueFrom: { fieldRef: { fieldPath: metadata.namespace } } }
  - { name: POD_IP, valueFrom: { fieldRef: { fieldPath: status.podIP } } }
  {{- /* Pods of two namespaces can have the same name. */}}
  {{- $name := dict "name" "ROLLCALL_NAME" "value" ($environment.ROLLCALL_NAME | default "$(POD_NAME).$(POD_NAMESPACE)") }}
  - {{ toJson $name }}
  {{- $zone := dict "name" "ROLLCALL_ZONE" "valueFrom" (dict "fieldRef" (dict "fieldPath" "metadata.labels['topology.kubernetes.io/zone']")) }}
  {{- range append (rest $container.env) $zone }}
  {{- if not (hasKey $environment .name) }}
  - {{ toJson . }}
  {{- end }}
  {{- end }}
  {{- range $name, $value := omit $environment "ROLLCALL_NAME" }}
  - { name: {{ $name }}, value: {{ include "rollcall.text" $value }} }
  {{- end }}
{{- /* The variables that depend on the pod, in their order. */}}
settings: [ROLLCALL_LISTEN_CLIENT_URLS, ROLLCALL_ENDPOINTS, ROLLCALL_LISTEN_METRICS_URLS, ROLLCALL_CERTS_DIR, ROLLCALL_AGENT_USER,
  ROLLCALL_AGENT_PASSWORD_FILE, ROLLCALL_ZONE, ROLLCALL_APP_NAME, ROLLCALL_APP_ADDRESS, ROLLCALL_APP_PORT, ROLLCALL_APP_TAGS,
  ROLLCALL_APP_META, ROLLCALL_APP_WEIGHT, ROLLCALL_APP_WARM_UP, ROLLCALL_APP_TTL]
drainSeconds: {{ dig "drainSeconds" 5 $values | int | quote }}
minMemory: {{ $minMiB }}Mi
listingTimeout: {{ $values.listingTimeout | default "30s" }}
{{- /* For pods in which each container has a limit, which their class or a quota may require. */}}
cpuLimit: {{ ternary "250m" "100m" (not (include "rollcall.isNative" $agent)) }}
userAgent: kube-probe/{{ .Capabilities.KubeVersion.Major }}.{{ .Capabilities.KubeVersion.Minor }}
{{- /*
Only the kubelet can run an exec probe, and the pod's account may not read the result from the API server. So the probe also writes its
exit code to a shared file, in place, because the agent may read it at any time. A probe that is killed leaves the file to get old.
*/}}
execProbe:
  volume: { name: rollcall-probes, emptyDir: { medium: Memory, sizeLimit: 1Mi } }
  mount: { name: rollcall-probes, mountPath: /rollcall-probes }
  wrapper: [/bin/sh, -c, '(exec "$@"); code=$?; umask 022; echo $code 1<>"$0"; exit $code']
  {{- /* Its arguments are the file, and the greatest age in seconds. */}}
  check: >-
    exec:/bin/sh -c '[ -e "$0" ] || { echo "the readiness probe has not run: if its container has no /bin/sh, set the annotation rollcall.dev/check"; exit 2; };
    find "$0" -newermt "$1 seconds ago" | grep -q . || { echo "the readiness probe has no result within $1 s"; exit 2; };
    read -r code <"$0"; echo "exit code $code of the readiness probe"; [ "$code" = 0 ] || exit 2'
  {{- /* Seconds for the delays of the kubelet, and for the check's own processes. */}}
  slack: 5
agentPorts: [2379, 12379, 22379, 23379]
metricsPorts: [2381, 12381, 22381, 23381]
certificates: {{ include "rollcall.agentCertificates" . | fromYaml | toJson }}
secretPrefix: {{ include "rollcall.name" . }}-user-
{{- /* In reverse order, a name precedes its prefixes, and a long prefix precedes a short one. */}}
users:
  {{- if (.Values.auth).enabled }}
  {{- range .Values.auth.services | default list | sortAlpha | reverse }}
  - { pattern: "(?i)^{{ replace "*" ".*" . }}$", name: {{ include "rollcall.userOf" . | quote }} }
  {{- end }}
  {{- end }}
maxLength: 2000
{{- /* The annotations below rollcall.dev/: the pattern of the whole value, advice if it does not match, and the variable that gets it. */}}
annotations:
  tags: { variable: ROLLCALL_APP_TAGS, pattern: '({{ $tag }}(, *{{ $tag }})*)?', use: tags with commas between them }
  meta: { variable: ROLLCALL_APP_META, pattern: '({{ $pair }}(, *{{ $pair }})*)?', use: KEY=VALUE with commas between the pairs }
  zone: { variable: ROLLCALL_ZONE, pattern: '[^\s[:cntrl:]]{1,512}', use: a name without spaces }
  weight: { variable: ROLLCALL_APP_WEIGHT, pattern: '{{ $port }}', use: a number from 1 to 65535 }
  warm-up: { variable: ROLLCALL_APP_WARM_UP, pattern: '([0-9]{1,3}|[12][0-9]{3}|3[0-5][0-9]{2}|3600)s|([1-5]?[0-9]|60)m|1h', use: 'a time up to 1h, such as 60s or 5m' }
  ttl: { variable: ROLLCALL_APP_TTL, pattern: '([2-9]|[1-9][0-9]{1,3})s|[1-9][0-9]{0,2}m', use: 2s to 9999s or 1m to 999m }
  container: { pattern: '{{ $label }}', use: the name of a container }
  port: { pattern: '{{ $port }}|[0-9-]*[a-z][a-z0-9-]*', use: 'the number or name of a port, or none' }
  check:
    {{- $address := printf "(|localhost|127(\\.%s){3}|\\[::1\\]):%s" $octet $port }}
    pattern: '(tcp|tls)://{{ $address }}|https?://{{ $address }}(/[!-~]*)?|grpcs?://{{ $address }}(/[!-~]{0,512})?|ttl:[1-9][0-9]{0,3}[smh]'
    use: 'a check such as http://:8080/ready, tcp://:8080, grpc://localhost:9090/NAME or ttl:30s'
  drain-seconds: { pattern: '0|[1-9][0-9]{0,3}', use: a number from 0 to 9999 }
  listing-timeout: { pattern: 'never|[0-9]{1,4}[smh]', use: 'a time such as 30s, or never' }
  user: { pattern: '[A-Za-z0-9@_][A-Za-z0-9@._-]*', use: the name of a user }
  secret: &secret { pattern: '{{ $label }}(\.{{ $label }})*', use: the name of a Secret }
  certificates: *secret
  cpu-request: &cpu { pattern: '[0-9]{1,6}(m|\.[0-9]{1,3})?', use: a quantity such as 50m or 0.5 }
  cpu-limit: *cpu
  memory-request: &memory { pattern: '[0-9]{1,6}(\.[0-9]{1,3})?[MG]i?', use: a quantity such as 192Mi or 1Gi }
  memory-limit: *memory
  agent-port: &port { pattern: '{{ $port }}', use: a number from 1024 to 65535 }
  metrics-port: *port
  release: { pattern: '{{ $label }}/[a-z0-9.-]+', use: NAMESPACE/NAME of the voters' Service }
problems:
  service: "the label rollcall.dev/service is empty: give it the name of the service"
  container: "annotation rollcall.dev/container: the pod has no container of this name"
  port: "annotation rollcall.dev/port: no container declares a port of this name"
  noPort: "the pod declares no port: declare one, or set the annotation rollcall.dev/port to its number, or to none for an agent that only looks services up"
  unregistered: "the annotations rollcall.dev/tags, rollcall.dev/meta, rollcall.dev/weight, rollcall.dev/warm-up, rollcall.dev/ttl and rollcall.dev/check need a port to register: declare one, or remove them"
  manyPorts: "the pod has more than 32 named ports: remove names, or choose a container with the annotation rollcall.dev/container"
  meta: "annotation rollcall.dev/meta: use at most 64 pairs"
  probePort: "a readiness probe names a port that its container does not declare: correct the probe"
  headers: "the HTTP readiness probes have different headers, which the agent cannot repeat: make them equal, or set the annotation rollcall.dev/container or rollcall.dev/check"
  noCheck: "the port of the service is not TCP, so the agent cannot check it: add a readiness probe, or the annotation rollcall.dev/check"
  agentPort: "annotation rollcall.dev/agent-port: use a free port from 1024 to 65535"
  metricsPort: "annotation rollcall.dev/metrics-port: use a free port from 1024 to 65535"
  dns: "the agent cannot resolve the name of the voters with this dnsPolicy: use ClusterFirstWithHostNet"
  user: "the service has no user: add it to the value auth.services of the chart, or set the annotation rollcall.dev/secret"
  credentials: "the annotations rollcall.dev/user, rollcall.dev/secret and rollcall.dev/certificates have no effect, because the pod joins by its ServiceAccount: remove them"
  minMemory: "annotation rollcall.dev/memory-limit: the agent needs at least {{ $minMiB }}Mi"
  memory: "the agent would request more memory than its limit: change the annotation rollcall.dev/memory-request or rollcall.dev/memory-limit"
  cpu: "the agent would request more CPU than its limit: change the annotation rollcall.dev/cpu-request or rollcall.dev/cpu-limit"
{{- end }}

{{/* The name by which pods choose between releases. */}}
{{- define "rollcall.release" }}{{ .Release.Namespace }}/{{ include "rollcall.name" . }}{{ end }}

{{/* The API version of the MutatingAdmissionPolicy; empty without injection. */}}
{{- define "rollcall.injectionApi" -}}
{{- $values := .Values.injection | default dict }}
{{- $enabled := dig "enabled" false $values | toString }}
{{- $api := "" }}
{{- range list "admissionregistration.k8s.io/v1beta1" "admissionregistration.k8s.io/v1" }}
  {{- if $.Capabilities.APIVersions.Has (print . "/MutatingAdmissionPolicy") }}{{ $api = . }}{{ end }}
{{- end }}
{{- /* Without a cluster, Helm knows no kinds. */}}
{{- if and (not $api) (semverCompare ">=1.36.0-0" .Capabilities.KubeVersion.Version) }}{{ $api = "admissionregistration.k8s.io/v1" }}{{ end }}
{{- if eq $enabled "true" }}
  {{- required "injection.enabled needs MutatingAdmissionPolicy: use Kubernetes 1.36, enable it in 1.34 or 1.35, or use the template rollcall.inject" $api }}
{{- else if and (eq $enabled "auto") (or .Values.voters .Values.join .Values.votersOf) }}
  {{- $api }}
{{- end }}
{{- end }}
