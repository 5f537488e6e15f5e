{{/*
An agent beside a service, as a native sidecar. Charts that depend on this one can use it, too:

  initContainers:
    {{- include "rollcall.agent" (dict "image" "rollcall:0.3.0" "join" "rollcall.default.svc:2379" "service" "web" "port" 8080) | nindent 4 }}

"join" is a list of addresses, or a text with commas between them.
With "certificates" true, the pod needs a volume "rollcall-certificates" with the files ca.crt, agent.crt and agent.key.
With a "user", it needs a volume "rollcall-password" with the file "password".
"environment" is a dictionary of more variables, and "volumeMounts" a list of more mounts.
*/}}
{{- define "rollcall.agent" -}}
{{- $join := list -}}
{{- range regexFindAll "[^,\\s\"']+" (join "," .join) -1 -}}
{{- $join = append $join (ternary . (print "https://" .) (or (not $.certificates) (contains "://" .))) -}}
{{- end -}}
- name: rollcall
  image: {{ required "rollcall.agent needs an image" .image | quote }}
  restartPolicy: Always
  env:
    - { name: ROLLCALL_NAME, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
    - { name: ROLLCALL_JOIN, value: {{ join "," $join | quote }} }
    - { name: ROLLCALL_APP_NAME, value: {{ include "rollcall.text" .service }} }
    - { name: ROLLCALL_APP_PORT, value: {{ .port | quote }} }
    - { name: ROLLCALL_LISTEN_CLIENT_URLS, value: "http://localhost:2379" }
    - { name: ROLLCALL_LISTEN_METRICS_URLS, value: "http://0.0.0.0:2381" }
    {{- if .certificates }}
    - { name: ROLLCALL_CERTS_DIR, value: /certificates }
    {{- end }}
    {{- if .user }}
    - { name: ROLLCALL_AGENT_USER, value: {{ include "rollcall.text" .user }} }
    - { name: ROLLCALL_AGENT_PASSWORD_FILE, value: /password/password }
    {{- end }}
    {{- range $name, $value := .environment }}
    - { name: {{ $name | quote }}, value: {{ include "rollcall.text" $value }} }
    {{- end }}
  ports:
    - { name: metrics, containerPort: 2381 }
  # The service starts when the agent runs, even if the voters are not available.
  startupProbe: { httpGet: { path: /livez, port: 2381 }, periodSeconds: 1, failureThreshold: 120 }
  livenessProbe: { httpGet: { path: /livez, port: 2381 }, timeoutSeconds: 5, failureThreshold: 6 }
  lifecycle:
    preStop:
      exec: { command: [/opt/rollcall/bin/rollcall, drain, --wait, --until-restart] }
  resources:
    requests: { cpu: 20m, memory: 128Mi }
    limits: { memory: 256Mi } # the preStop hook needs about 90 MiB
  securityContext:
    {{- include "rollcall.securityContext" . | nindent 4 }}
  {{- if or .certificates .user .volumeMounts }}
  volumeMounts:
    {{- if .certificates }}
    - { name: rollcall-certificates, mountPath: /certificates, readOnly: true }
    {{- end }}
    {{- if .user }}
    - { name: rollcall-password, mountPath: /password, readOnly: true }
    {{- end }}
    {{- with .volumeMounts }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
  {{- end }}
{{- end }}

{{- define "rollcall.securityContext" -}}
runAsNonRoot: true
runAsUser: 65532
runAsGroup: 65532
readOnlyRootFilesystem: true
allowPrivilegeEscalation: false
capabilities: { drop: [ALL] }
seccompProfile: { type: RuntimeDefault }
{{- end }}
