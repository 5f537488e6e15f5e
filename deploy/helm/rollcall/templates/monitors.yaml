{{- if (.Values.monitors).enabled }}
{{- $kinds := list "sidecars" }}
{{- if .Values.voters }}{{ $kinds = append $kinds "voters" }}{{ end }}
{{- if (.Values.sync).enabled }}{{ $kinds = append $kinds "sync" }}{{ end }}
{{- range $kind := $kinds }}
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ include "rollcall.name" $ }}-{{ $kind }}
  labels:
    {{- toYaml (merge dict ($.Values.monitors.labels | default dict) (include "rollcall.labels" $ | fromYaml)) | nindent 4 }}
spec:
  {{- if eq $kind "sidecars" }}
  namespaceSelector: { any: true }
  selector:
    matchExpressions: [{ key: rollcall.dev/service, operator: Exists }]
  {{- else }}
  selector:
    matchLabels:
      {{- include (ternary "rollcall.syncLabels" "rollcall.labels" (eq $kind "sync")) $ | nindent 6 }}
  {{- end }}
  podMetricsEndpoints:
    - port: {{ ternary "rollcall-agent" "metrics" (eq $kind "sidecars") }}
      interval: {{ $.Values.monitors.interval | default "30s" }}
      {{- /* Any pod can pass for a sidecar, and would get the token. */}}
      {{- if and (eq $kind "voters") $.Values.monitors.tokenSecret }}
      authorization:
        credentials: { name: {{ $.Values.monitors.tokenSecret | quote }}, key: token }
      {{- end }}
      relabelings:
        {{- if eq $kind "sidecars" }}
        - action: keep
          sourceLabels: [__meta_kubernetes_pod_annotation_rollcall_dev_release]
          regex: {{ include "rollcall.release" $ | regexQuoteMeta | quote }}
        {{- end }}
        # The alerts and the dashboard expect these labels.
        - { action: replace, targetLabel: job, replacement: rollcall }
        - { action: replace, targetLabel: cluster, replacement: {{ include "rollcall.release" $ | quote }} }
{{- end }}
{{- end }}
