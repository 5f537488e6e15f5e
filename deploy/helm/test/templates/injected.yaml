{{- range .Values.pods }}
---
{{ include "rollcall.inject" (dict "chart" $.Subcharts.rollcall "pod" .) }}
{{- end }}
