{{/* The name of the StatefulSet and the Service, and the prefix of all other names. */}}
{{- define "rollcall.name" }}{{ .Values.fullnameOverride | default .Release.Name }}{{ end }}

{{/* A value as a string of YAML. Helm reads numbers as floats, and "quote" alone turns 8000000 into "8e+06". */}}
{{- define "rollcall.text" }}{{ ternary (toJson .) . (kindIs "float64" .) | quote }}{{ end }}

{{- define "rollcall.labels" -}}
app.kubernetes.io/name: rollcall
app.kubernetes.io/instance: {{ include "rollcall.name" . | quote }}
{{- end }}

{{- define "rollcall.syncLabels" -}}
app.kubernetes.io/name: rollcall-sync
app.kubernetes.io/instance: {{ include "rollcall.name" . | quote }}
{{- end }}

{{/* The addresses of the store, for pods of any namespace. */}}
{{- define "rollcall.members" -}}
{{- if not (or .Values.voters .Values.join .Values.votersOf) }}
{{- fail "this release has no voters: set votersOf to the release that has them, or set join to the addresses of the members" }}
{{- end }}
{{- $release := .Values.votersOf | default (include "rollcall.release" .) }}
{{- include "rollcall.joinUrls" (dict "join" .Values.join "votersOf" $release "certificates" .Values.certificates) }}
{{- end }}

{{/* "helm upgrade --reuse-values" leaves out the defaults of values that are new in a chart, so the templates repeat them. */}}

{{/* The user for an entry of auth.services. */}}
{{- define "rollcall.userOf" }}{{ regexReplaceAll "-*\\*$" . "" }}{{ end }}

{{/* The user that the chart creates for the sync; empty for none. */}}
{{- define "rollcall.syncUser" -}}
{{- if and (.Values.auth).enabled (.Values.sync).enabled (not (.Values.sync).user) }}rollcall-sync{{ end }}
{{- end }}

{{/* The value of --initial-cluster. Pods have stable names in the headless Service. */}}
{{- define "rollcall.initialCluster" -}}
{{- range $i := until (int .Values.voters) -}}
{{- if $i }},{{ end -}}
{{ include "rollcall.name" $ }}-{{ $i }}={{ include "rollcall.scheme" $ }}://{{ include "rollcall.name" $ }}-{{ $i }}.{{ include "rollcall.name" $ }}-peers.$(NAMESPACE).svc:2380
{{- end -}}
{{- end }}

{{/*
Not empty if this upgrade or an earlier one has added voters. These must not found a cluster, however long the others are down.
*/}}
{{- define "rollcall.hasGrown" -}}
{{- $installed := lookup "apps/v1" "StatefulSet" .Release.Namespace (include "rollcall.name" .) }}
{{- range dig "spec" "template" "spec" "containers" list $installed }}
{{- range .env }}
{{- if and (eq .name "ROLLCALL_INITIAL_CLUSTER") (lt (len (splitList "," (toString .value))) (int $.Values.voters)) }}true{{ end }}
{{- if and (eq .name "ROLLCALL_INITIAL_CLUSTER_STATE") (eq (toString .value) "existing") }}true{{ end }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rollcall.scheme" }}{{ ternary "http" "https" (eq (include "rollcall.trust" .) "plain") }}{{ end }}

{{/* The nodes on which the voters, the sync and the Job may run, each field on a new line. */}}
{{- define "rollcall.placement" -}}
{{- range $field := list "nodeSelector" "tolerations" "priorityClassName" }}
{{- with get $.Values $field }}
{{- toYaml (dict $field .) | nindent 6 }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rollcall.agentCertificates" -}}
items: # the other keys belong on voters
  - { key: ca.crt, path: ca.crt }
  - { key: agent.crt, path: agent.crt }
  - { key: agent.key, path: agent.key }
{{- end }}

{{/* A container that runs "rollcall auth". Takes a list: the root context, its name, and the words after "auth". */}}
{{- define "rollcall.authCommand" -}}
{{- $root := index . 0 -}}
- name: {{ index . 1 }}
  image: {{ $root.Values.image | quote }}
  imagePullPolicy: {{ $root.Values.imagePullPolicy }}
  command: [/opt/rollcall/bin/rollcall, auth, {{ index . 2 }}, --directory=/passwords]
  env:
    - { name: ROLLCALL_ENDPOINTS, value: "{{ include "rollcall.scheme" $root }}://{{ include "rollcall.name" $root }}:2379" }
    {{- if $root.Values.certificates }}
    - { name: ROLLCALL_CACERT, value: /certificates/ca.crt }
    - { name: ROLLCALL_CERT, value: /certificates/agent.crt }
    - { name: ROLLCALL_KEY, value: /certificates/agent.key }
    {{- end }}
  resources:
    requests: { cpu: 20m, memory: 128Mi }
    limits: { memory: 256Mi }
  securityContext:
    {{- include "rollcall.securityContext" . | nindent 4 }}
  volumeMounts:
    - { name: passwords, mountPath: /passwords, readOnly: true }
    {{- if $root.Values.certificates }}
    - { name: certificates, mountPath: /certificates, readOnly: true }
    {{- end }}
{{- end }}
