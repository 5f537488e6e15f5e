{{- $dns := .Values.dns | default dict }}
{{- $backups := .Values.backups | default dict }}
{{- if and (or $dns.enabled $backups.enabled) (not .Values.voters) }}
{{- fail "dns.enabled and backups.enabled need voters: set them in the release that has them" }}
{{- end }}
{{- $running := dig "spec" "replicas" 0 (lookup "apps/v1" "StatefulSet" .Release.Namespace (include "rollcall.name" .)) }}
{{- if lt (int .Values.voters) (int $running) }}
{{- fail (printf "voters=%v would delete pods that are still members, which can cost the quorum: set voters=%v, or first remove those members and scale the StatefulSet down" .Values.voters $running) }}
{{- end }}
{{- if .Values.voters }}
{{- $backupClaim := and $backups.enabled $backups.existingClaim }}
{{- $trust := include "rollcall.trust" . }}
{{- $accounts := eq $trust "accounts" }}
{{- $environment := dict }}
{{- if $dns.enabled }}
{{- $_ := set $environment "ROLLCALL_DNS_LISTEN" "0.0.0.0:8600" }}
{{- $_ = set $environment "ROLLCALL_DNS_DOMAIN" ($dns.domain | default "rollcall") }}
{{- end }}
{{- if $backups.enabled }}
{{- $_ := set $environment "ROLLCALL_BACKUP_DIR" (ternary "/data/backups" "/backups" (not $backupClaim)) }}
{{- $_ = set $environment "ROLLCALL_BACKUP_INTERVAL" ($backups.interval | default "1h") }}
{{- $_ = set $environment "ROLLCALL_BACKUP_KEEP" ($backups.keep | default 6) }}
{{- end }}
{{- range $name, $value := .Values.environment }}
{{- if hasKey $environment $name }}{{ fail (printf "environment.%s is also set by dns or backups: remove it" $name) }}{{ end }}
{{- $_ := set $environment $name $value }}
{{- end }}
{{- if eq $trust "plain" }}{{ $_ := set $environment "ROLLCALL_INSECURE" "true" }}{{ end }}
{{- if and (include "rollcall.hasGrown" .) (not (hasKey $environment "ROLLCALL_INITIAL_CLUSTER_STATE")) }}
{{- $_ := set $environment "ROLLCALL_INITIAL_CLUSTER_STATE" "existing" }}
{{- end }}
{{- $auth := .Values.auth | default dict -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ include "rollcall.name" . | quote }}
  labels:
    {{- include "rollcall.labels" . | nindent 4 }}
spec:
  serviceName: {{ include "rollcall.name" . }}-peers
  replicas: {{ ternary .Values.voters 0 (not $backups.restore) }}
  # A voter is ready when it has a leader, so the first ones must start together.
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      {{- include "rollcall.labels" . | nindent 6 }}
      {{- if $accounts }}
      # A selector cannot change, so the API server refuses this StatefulSet in place of voters that have no authority.
      rollcall.dev/trust: accounts
      {{- end }}
  template:
    metadata:
      labels:
        {{- include "rollcall.labels" . | nindent 8 }}
        {{- if $accounts }}
        rollcall.dev/trust: accounts
        {{- end }}
        {{- with .Values.podLabels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      {{- with .Values.podAnnotations }}
      annotations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      {{- if $accounts }}
      serviceAccountName: {{ include "rollcall.name" . | quote }}
      {{- end }}
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 60
      securityContext: { fsGroup: 65532, fsGroupChangePolicy: OnRootMismatch }
      {{- with .Values.imagePullSecrets }}
      imagePullSecrets:
        {{- range . }}
        - name: {{ . | quote }}
        {{- end }}
      {{- end }}
      {{- include "rollcall.placement" . }}
      {{- with .Values.affinity }}
      affinity:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      # A node whose taint keeps voters away must not count as an empty place for one.
      topologySpreadConstraints:
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: DoNotSchedule
          nodeTaintsPolicy: Honor
          labelSelector:
            matchLabels:
              {{- include "rollcall.labels" . | nindent 14 }}
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          nodeTaintsPolicy: Honor
          labelSelector:
            matchLabels:
              {{- include "rollcall.labels" . | nindent 14 }}
      containers:
        - name: rollcall
          image: {{ .Values.image | quote }}
          imagePullPolicy: {{ .Values.imagePullPolicy }}
          env:
            - { name: NAMESPACE, valueFrom: { fieldRef: { fieldPath: metadata.namespace } } }
            - { name: ROLLCALL_NAME, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
            {{- if $accounts }}
            # The first pod founds the cluster, and the others join it.
            - { name: ROLLCALL_JOIN_KUBERNETES, value: {{ include "rollcall.release" . | quote }} }
            - { name: ROLLCALL_SERVICE_ACCOUNTS_FILE, value: /accounts/accounts.json }
            - name: ROLLCALL_INITIAL_ADVERTISE_PEER_URLS
              value: https://$(ROLLCALL_NAME).{{ include "rollcall.name" . }}-peers.$(NAMESPACE).svc:2380
            {{- else }}
            - name: ROLLCALL_INITIAL_CLUSTER
              value: {{ include "rollcall.initialCluster" . }}
            {{- end }}
            # A voter whose volume was lost rejoins by itself.
            - { name: ROLLCALL_VOTERS, value: "{{ .Values.voters }}" }
            - name: ROLLCALL_ADVERTISE_CLIENT_URLS
              value: {{ include "rollcall.scheme" . }}://$(ROLLCALL_NAME).{{ include "rollcall.name" . }}-peers.$(NAMESPACE).svc:2379
            - { name: ROLLCALL_LISTEN_PEER_URLS, value: "{{ include "rollcall.scheme" . }}://0.0.0.0:2380" }
            - { name: ROLLCALL_LISTEN_CLIENT_URLS, value: "{{ include "rollcall.scheme" . }}://0.0.0.0:2379" }
            - { name: ROLLCALL_LISTEN_METRICS_URLS, value: "http://0.0.0.0:2381" }
            {{- if .Values.certificates }}
            - { name: ROLLCALL_CERTS_DIR, value: /certificates }
            # For the commands that run in this container.
            {{- $url := printf "https://$(ROLLCALL_NAME).%s-peers.$(NAMESPACE).svc:2379" (include "rollcall.name" .) }}
            {{- $commands := dict "ENDPOINTS" $url "CACERT" "/certificates/ca.crt" "CERT" "/certificates/agent.crt" "KEY" "/certificates/agent.key" }}
            {{- range $name, $value := $commands }}
            {{- if not (hasKey $environment (print "ROLLCALL_" $name)) }}
            - { name: ROLLCALL_{{ $name }}, value: {{ quote $value }} }
            {{- end }}
            {{- end }}
            {{- end }}
            {{- if $auth.enabled }}
            # A voter whose volume was lost needs them to rejoin.
            - { name: ROLLCALL_AGENT_USER, value: rollcall-voter }
            - { name: ROLLCALL_AGENT_PASSWORD_FILE, value: /password/password }
            {{- end }}
            {{- range $name, $value := $environment }}
            - { name: {{ $name }}, value: {{ include "rollcall.text" $value }} }
            {{- end }}
          ports:
            - { name: client, containerPort: 2379 }
            - { name: peer, containerPort: 2380 }
            - { name: metrics, containerPort: 2381 }
            {{- /* Helm merges ports by their number in an upgrade, so the same number for TCP would be lost. Services need no entry. */}}
            {{- if $dns.enabled }}
            - { name: dns, containerPort: 8600, protocol: UDP }
            {{- end }}
          # A large store takes a while to load.
          startupProbe: { httpGet: { path: /livez, port: metrics }, periodSeconds: 2, failureThreshold: 300 }
          livenessProbe: { httpGet: { path: /livez, port: metrics }, timeoutSeconds: 5, failureThreshold: 6 }
          readinessProbe: { httpGet: { path: /readyz, port: metrics }, timeoutSeconds: 5, periodSeconds: 5 }
          resources:
            {{- toYaml .Values.resources | nindent 12 }}
          securityContext:
            {{- include "rollcall.securityContext" . | nindent 12 }}
          volumeMounts:
            - { name: data, mountPath: /data }
            {{- if $accounts }}
            - { name: rollcall-account, mountPath: /var/run/secrets/rollcall, readOnly: true }
            - { name: accounts, mountPath: /accounts, readOnly: true }
            {{- end }}
            {{- if .Values.certificates }}
            - { name: certificates, mountPath: /certificates, readOnly: true }
            {{- end }}
            {{- if $auth.enabled }}
            - { name: password, mountPath: /password, readOnly: true }
            {{- end }}
            {{- if $backupClaim }}
            - { name: backups, mountPath: /backups }
            {{- end }}
            {{- with .Values.extraVolumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
      {{- if or $accounts .Values.certificates $auth.enabled $backupClaim .Values.extraVolumes }}
      volumes:
        {{- if $accounts }}
        {{- include "rollcall.accountVolume" (include "rollcall.release" .) | nindent 8 }}
        - { name: accounts, configMap: { name: {{ include "rollcall.name" . }}-accounts } }
        {{- end }}
        {{- if .Values.certificates }}
        - { name: certificates, secret: { secretName: {{ .Values.certificates | quote }}, defaultMode: 0440 } }
        {{- end }}
        {{- if $auth.enabled }}
        - { name: password, secret: { secretName: {{ include "rollcall.name" . }}-user-rollcall-voter, defaultMode: 0440 } }
        {{- end }}
        {{- with $backupClaim }}
        - { name: backups, persistentVolumeClaim: { claimName: {{ quote . }} } }
        {{- end }}
        {{- with .Values.extraVolumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      {{- end }}
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ . | quote }}
        {{- end }}
        resources: { requests: { storage: {{ .Values.storage.size | quote }} } }
---
# Gives each voter a stable name. Members must find each other before they are ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "rollcall.name" . }}-peers
  labels:
    {{- include "rollcall.labels" . | nindent 4 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    {{- include "rollcall.labels" . | nindent 4 }}
  ports:
    - { name: client, port: 2379 }
    - { name: peer, port: 2380 }
    - { name: metrics, port: 2381 }
---
# The address for clients and agents: any voter that is ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "rollcall.name" . | quote }}
  labels:
    {{- include "rollcall.labels" . | nindent 4 }}
  {{- with .Values.serviceAnnotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  selector:
    {{- include "rollcall.labels" . | nindent 4 }}
  ports:
    - { name: client, port: 2379 }
{{- if $dns.enabled }}
---
# The address to which CoreDNS forwards: any voter that is ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "rollcall.name" . }}-dns
  labels:
    {{- include "rollcall.labels" . | nindent 4 }}
spec:
  {{- with $dns.clusterIP }}
  clusterIP: {{ quote . }}
  {{- end }}
  selector:
    {{- include "rollcall.labels" . | nindent 4 }}
  ports:
    - { name: dns, port: 53, targetPort: 8600, protocol: UDP }
    - { name: dns-tcp, port: 53, targetPort: 8600, protocol: TCP }
{{- end }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "rollcall.name" . | quote }}
  labels:
    {{- include "rollcall.labels" . | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      {{- include "rollcall.labels" . | nindent 6 }}
{{- if .Values.networkPolicy }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "rollcall.name" . | quote }}
  labels:
    {{- include "rollcall.labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels:
      {{- include "rollcall.labels" . | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - ports: [{ port: client }, { port: metrics }]
    {{- if $dns.enabled }}
    - ports: [{ port: 8600, protocol: UDP }, { port: 8600, protocol: TCP }]
    {{- end }}
    - ports: [{ port: peer }]
      from:
        - podSelector:
            matchLabels:
              {{- include "rollcall.labels" . | nindent 14 }}
{{- end }}
{{- end }}
