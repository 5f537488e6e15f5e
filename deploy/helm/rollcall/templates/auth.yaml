{{- if (.Values.auth).enabled }}
{{- if not .Values.voters }}{{ fail "auth.enabled needs voters: set it in the release that has them" }}{{ end }}
{{- $users := list "root" "rollcall-voter" }}
{{- range .Values.auth.services }}
{{- $users = append $users (regexReplaceAll "-*\\*$" . "") }}
{{- end }}
{{- $users = uniq $users }}
{{- if .Values.auth.createSecrets }}
{{- range $user := $users }}
{{- $name := printf "%s-user-%s" (include "rollcall.name" $) $user }}
{{- $existing := lookup "v1" "Secret" $.Release.Namespace $name }}
---
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}
  labels:
    {{- include "rollcall.labels" $ | nindent 4 }}
  annotations:
    helm.sh/resource-policy: keep # like the volumes, whose store has the user
data:
  password: {{ if $existing }}{{ $existing.data.password | quote }}{{ else }}{{ randAlphaNum 32 | b64enc | quote }}{{ end }}
{{- end }}
{{- end }}
---
# Creates the users that do not exist yet, and enables authentication. It is repeated until the voters are ready.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ include "rollcall.name" . }}-auth
  annotations:
    helm.sh/hook: post-install,post-upgrade
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  backoffLimit: 20
  template:
    spec:
      restartPolicy: OnFailure
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext: { fsGroup: 65532 }
      {{- include "rollcall.placement" . }}
      {{- with .Values.imagePullSecrets }}
      imagePullSecrets:
        {{- range . }}
        - name: {{ . | quote }}
        {{- end }}
      {{- end }}
      {{- with .Values.auth.services }}
      initContainers:
        {{- range $i, $service := . }}
        {{- include "rollcall.authCommand" (list $ (printf "grant-%d" $i) (printf "grant-service, %q" $service)) | nindent 8 }}
        {{- end }}
      {{- end }}
      containers:
        {{- include "rollcall.authCommand" (list $ "init" "init") | nindent 8 }}
      volumes:
        - name: passwords
          projected:
            defaultMode: 0440
            sources:
              {{- range $users }}
              - secret: { name: {{ include "rollcall.name" $ }}-user-{{ . }}, items: [{ key: password, path: {{ . }}.password }] }
              {{- end }}
        {{- if .Values.certificates }}
        - name: certificates
          secret:
            secretName: {{ .Values.certificates | quote }}
            defaultMode: 0440
            {{- include "rollcall.agentCertificates" . | nindent 12 }}
        {{- end }}
{{- end }}
