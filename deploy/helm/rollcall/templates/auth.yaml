{{- if (.Values.auth).enabled }}
{{- if not .Values.voters }}{{ fail "auth.enabled needs voters: set it in the release that has them" }}{{ end }}
{{- $users := list "root" "rollcall-voter" }}
{{- range .Values.auth.services }}
{{- $users = append $users (include "rollcall.userOf" .) }}
{{- end }}
{{- range $namespace, $entries := .Values.auth.namespaces }}
{{- if not $.Values.auth.createSecrets }}{{ fail "auth.namespaces needs auth.createSecrets: otherwise create the copies yourself" }}{{ end }}
{{- range $entries }}
{{- if not (has . $.Values.auth.services) }}{{ fail (printf "auth.namespaces.%s: add %s to auth.services" $namespace .) }}{{ end }}
{{- end }}
{{- end }}
{{- $syncUser := include "rollcall.syncUser" . }}
{{- if has $syncUser $users }}{{ fail "the user rollcall-sync belongs to the sync: remove it from auth.services" }}{{ end }}
{{- $users = append $users $syncUser | compact | uniq }}
{{- if .Values.auth.createSecrets }}
{{- range $user := $users }}
{{- $name := printf "%s-user-%s" (include "rollcall.name" $) $user }}
{{- $existing := lookup "v1" "Secret" $.Release.Namespace $name }}
{{- $password := ($existing.data).password | default (randAlphaNum 32 | b64enc) }}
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
  password: {{ quote $password }}
{{- range $namespace, $entries := omit ($.Values.auth.namespaces | default dict) $.Release.Namespace }}
{{- $wanted := list }}
{{- range $entries }}{{ $wanted = append $wanted (include "rollcall.userOf" .) }}{{ end }}
{{- if has $user $wanted }}
---
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}
  namespace: {{ quote $namespace }}
  labels:
    {{- include "rollcall.labels" $ | nindent 4 }}
data:
  password: {{ quote $password }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- /* The voters are stopped during a restore. The upgrade that starts them again runs the Job. */}}
{{- if not (.Values.backups).restore }}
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
      {{- $services := .Values.auth.services | default list }}
      {{- if or $services $syncUser }}
      initContainers:
        {{- if $services }}
        {{- include "rollcall.authCommand" (list $ "grant" (prepend $services "grant-service" | toJson | trimAll "[]")) | nindent 8 }}
        {{- end }}
        {{- if $syncUser }}
        {{- $words := list "grant-sync" (print "--for=" $syncUser) (print "--cluster=" (.Values.sync.cluster | default "kubernetes")) }}
        {{- if ne (toString .Values.sync.direction) "out" }}
        {{- $allowed := .Values.sync.services | default $services }}
        {{- if not $allowed }}{{ fail "the sync may register no service: list them in sync.services, or \"*\" for all" }}{{ end }}
        {{- $words = concat $words $allowed }}
        {{- end }}
        {{- include "rollcall.authCommand" (list $ "grant-sync" (toJson $words | trimAll "[]")) | nindent 8 }}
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
{{- end }}
