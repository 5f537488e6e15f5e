{{/*
An agent beside a service, as a native sidecar. "rollcall.inject" derives it from a pod. Charts can also describe it themselves:

  initContainers:
    {{- include "rollcall.agent" (dict "image" "rollcall:0.6.0" "votersOf" "default/rollcall" "service" "web" "port" 8080) | nindent 4 }}
  volumes:
    {{- include "rollcall.agentVolumes" "default/rollcall" | nindent 4 }}

"votersOf" is NAMESPACE/NAME of the release whose voters admit the pod by its ServiceAccount.
Other voters need "join": a list of addresses, or a text with commas between them.
With "certificates" true, the pod needs a volume "rollcall-certificates" with the files ca.crt, agent.crt and agent.key.
With a "user", it needs a volume "rollcall-password" with the file "password".
"environment" is a dictionary of more variables, "volumeMounts" a list of more mounts, and "metricsPort" replaces 2381.
"native", "resources" and "listingTimeout" are like the values of those names below "injection".
*/}}
{{- define "rollcall.agent" -}}
{{- $native := include "rollcall.isNative" . -}}
{{- $metrics := .metricsPort | default 2381 -}}
- name: rollcall
  image: {{ required "rollcall.agent needs an image" .image | quote }}
  restartPolicy: Always
  env:
    - { name: ROLLCALL_NAME, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
    - { name: ROLLCALL_JOIN, value: {{ include "rollcall.joinUrls" . | quote }} }
    {{- with .votersOf }}
    - { name: ROLLCALL_JOIN_KUBERNETES, value: {{ quote . }} }
    {{- end }}
    {{- if hasKey . "service" }}
    - { name: ROLLCALL_APP_NAME, value: {{ include "rollcall.text" .service }} }
    {{- end }}
    {{- if .port }}
    - { name: ROLLCALL_APP_PORT, value: {{ .port | quote }} }
    {{- end }}
    - { name: ROLLCALL_LISTEN_CLIENT_URLS, value: "http://localhost:2379" }
    - { name: ROLLCALL_LISTEN_METRICS_URLS, value: "http://0.0.0.0:{{ $metrics }}" }
    {{- if not $native }}
    - { name: ROLLCALL_PID_FILE, value: "/dev/shm/rollcall-$(ROLLCALL_NAME).pid" }
    {{- end }}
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
    - { name: {{ ternary "metrics" "rollcall-agent" (not .metricsPort) }}, containerPort: {{ $metrics }} }
  # The service starts when the agent runs, even if the voters are not available.
  startupProbe: { httpGet: { path: /livez, port: {{ $metrics }} }, periodSeconds: 1, failureThreshold: 120 }
  livenessProbe: { httpGet: { path: /livez, port: {{ $metrics }} }, timeoutSeconds: 5, failureThreshold: 6 }
  # A new pod is ready once the registry lists it, and then stays ready.
  readinessProbe: { httpGet: { path: "/livez?listed={{ .listingTimeout | default "30s" }}", port: {{ $metrics }} }, periodSeconds: 2, timeoutSeconds: 5, failureThreshold: 30 }
  {{- /* An HTTP hook would have to accept drains from the network, because the kubelet has no credentials. */}}
  lifecycle:
    preStop:
      exec:
        {{- if $native }}
        command: [/opt/rollcall/bin/rollcall, drain, --wait, --until-restart]
        {{- else }}
        # The signal drains without a second JVM.
        command:
          - /bin/sh
          - -c
          - read -r pid <"$ROLLCALL_PID_FILE" && kill -USR1 "$pid"
        {{- end }}
  resources:
    {{- $requests := dict "cpu" "20m" "memory" (ternary "128Mi" "48Mi" (not $native)) }}
    {{- $limits := dict "memory" (ternary "256Mi" "96Mi" (not $native)) }}
    {{- toYaml (mergeOverwrite (dict "requests" $requests "limits" $limits) (.resources | default dict)) | nindent 4 }}
  securityContext:
    {{- include "rollcall.securityContext" . | nindent 4 }}
  {{- if or .certificates .user .volumeMounts .votersOf }}
  volumeMounts:
    {{- if .votersOf }}
    - { name: rollcall-account, mountPath: /var/run/secrets/rollcall, readOnly: true }
    - { name: rollcall-data, mountPath: /data }
    {{- end }}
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

{{/* Not empty for the native image. Takes "image" and "native". */}}
{{- define "rollcall.isNative" -}}
{{- if ternary .native (regexMatch "\\bnative\\b" (base (toString .image))) (kindIs "bool" .native) }}true{{ end }}
{{- end }}

{{/* The value of --join. Takes "join" or "votersOf", and "certificates". */}}
{{- define "rollcall.joinUrls" -}}
{{- $join := list -}}
{{- $service := regexReplaceAll "(.*)/(.*)" (.votersOf | default "") "${2}.${1}.svc:2379" -}}
{{- range regexFindAll "[^,\\s\"']+" (join "," (.join | default $service)) -1 -}}
{{- $join = append $join (ternary . (print "https://" .) (or (not $.certificates) (contains "://" .))) -}}
{{- end -}}
{{- join "," $join -}}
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
