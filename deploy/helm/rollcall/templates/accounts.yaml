{{- if and (include "rollcall.votersOf" .) .Values.voters }}
{{- $name := include "rollcall.name" . }}
{{- $namespace := .Release.Namespace }}
{{- $hosts := dict }}
{{- if .Values.example }}{{ $_ := set $hosts (print $namespace "/web") (dict "services" (list "web")) }}{{ end }}
{{- range $account, $services := .Values.serviceAccounts }}
  {{- if not (regexMatch "^([*]/[*]|[a-z0-9][a-z0-9-]*/([*]|[a-z0-9][a-z0-9.-]*))$" $account) }}
    {{- fail (printf "serviceAccounts.%s: use NAMESPACE/NAME, NAMESPACE/* or */*" $account) }}
  {{- end }}
  {{- /* Helm reads the empty list of --set as a list of one empty text. */}}
  {{- if kindIs "slice" $services }}{{ $_ := set $hosts $account (dict "services" (compact $services)) }}{{ end }}
{{- end }}
{{- if (.Values.sync).enabled }}
  {{- $sync := .Values.sync }}
  {{- $account := printf "%s/%s-sync" $namespace $name }}
  {{- if hasKey $hosts $account }}{{ fail (printf "the account %s belongs to the sync: use sync.services" $account) }}{{ end }}
  {{- $services := list }}
  {{- if ne (toString $sync.direction) "out" }}
    {{- $services = $sync.services }}
    {{- if not $services }}{{ fail "the sync may register no service: list them in sync.services, or \"*\" for all" }}{{ end }}
  {{- end }}
  {{- $_ := set $hosts $account (dict "services" $services "sync" ($sync.cluster | default "kubernetes")) }}
{{- end -}}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ quote $name }}
  labels:
    {{- include "rollcall.labels" . | nindent 4 }}
---
# The accounts that may join, and the services that each may register. The voters read a change without a restart.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-accounts
  labels:
    {{- include "rollcall.labels" . | nindent 4 }}
data:
  accounts.json: |
    {{- toPrettyJson (dict "voters" (printf "%s/%s" $namespace $name) "hosts" $hosts) | nindent 4 }}
---
# The voters publish their addresses and the hash of their authority here, and no secret. Without data, an upgrade keeps that.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ quote $name }}
  labels:
    {{- include "rollcall.labels" . | nindent 4 }}
{{- $voters := dict "kind" "ServiceAccount" "name" $name "namespace" $namespace }}
{{- $pods := dict "kind" "Group" "name" "system:serviceaccounts" "apiGroup" "rbac.authorization.k8s.io" }}
{{- range list (dict "role" "publish" "verbs" "get, patch" "subject" $voters) (dict "role" "join" "verbs" "get" "subject" $pods) }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}-{{ .role }}
  labels:
    {{- include "rollcall.labels" $ | nindent 4 }}
rules:
  - { apiGroups: [""], resources: [configmaps], resourceNames: [{{ quote $name }}], verbs: [{{ .verbs }}] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}-{{ .role }}
  labels:
    {{- include "rollcall.labels" $ | nindent 4 }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}-{{ .role }} }
subjects:
  - {{ toJson .subject }}
{{- end }}
{{- end }}
