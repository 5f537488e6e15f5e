{{- if .Values.example }}
{{- $votersOf := include "rollcall.votersOf" . }}
{{- if $votersOf }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: web
---
{{- end }}
# A service with an agent in each pod.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
spec:
  replicas: 2
  selector:
    matchLabels: { app: web }
  template:
    metadata:
      labels: { app: web }
    spec:
      {{- if $votersOf }}
      serviceAccountName: web
      {{- end }}
      automountServiceAccountToken: false
      enableServiceLinks: false
      initContainers:
        {{- $agent := dict "image" .Values.image "votersOf" $votersOf "service" "web" "port" 8080 }}
        {{- if not $votersOf }}{{ $_ := set $agent "join" (printf "%s:2379" (include "rollcall.name" .)) }}{{ end }}
        {{- if (.Values.auth).enabled }}
        {{- if not (has "web" .Values.auth.services) }}{{ fail "the example needs its user: add web to auth.services" }}{{ end }}
        {{- $_ := set $agent "user" "web" }}
        {{- end }}
        {{- include "rollcall.agent" (set $agent "certificates" (ne .Values.certificates "")) | nindent 8 }}
      containers:
        - name: web
          image: nginxinc/nginx-unprivileged:1.28-alpine
          ports:
            - containerPort: 8080
          # The hooks of all containers run at the same time, and the agent stops last. The service must keep running until the
          # agent has drained it and clients have stopped using it.
          lifecycle:
            preStop: { sleep: { seconds: 10 } }
          resources:
            requests: { cpu: 20m, memory: 32Mi }
            limits: { memory: 64Mi }
          securityContext:
            runAsNonRoot: true
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities: { drop: [ALL] }
            seccompProfile: { type: RuntimeDefault }
          volumeMounts:
            - { name: tmp, mountPath: /tmp }
      volumes:
        - { name: tmp, emptyDir: {} }
        {{- with $votersOf }}
        {{- include "rollcall.agentVolumes" . | nindent 8 }}
        {{- end }}
        {{- if .Values.certificates }}
        - name: rollcall-certificates
          secret:
            secretName: {{ .Values.certificates | quote }}
            {{- include "rollcall.agentCertificates" . | nindent 12 }}
        {{- end }}
        {{- if (.Values.auth).enabled }}
        - { name: rollcall-password, secret: { secretName: {{ include "rollcall.name" . }}-user-web } }
        {{- end }}
{{- end }}
