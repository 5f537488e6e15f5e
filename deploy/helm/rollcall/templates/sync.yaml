{{- if (.Values.sync).enabled }}
{{- $sync := .Values.sync }}
{{- $name := print (include "rollcall.name" .) "-sync" }}
{{- $image := $sync.image | default .Values.image }}
{{- if and (not $sync.image) (include "rollcall.isNative" (dict "image" $image)) }}
{{- fail "the sync needs the JVM image: set sync.image" }}
{{- end }}
{{- $direction := $sync.direction | default "both" }}
{{- $namespaces := $sync.namespaces | default list | uniq }}
{{- if ne (empty $sync.user) (empty $sync.secret) }}{{ fail "sync.user and sync.secret belong together: set both or neither" }}{{ end }}
{{- $ownUser := include "rollcall.syncUser" . }}
{{- $votersOf := include "rollcall.votersOf" . }}
{{- if and $votersOf $sync.user }}{{ fail "the sync joins by its ServiceAccount: remove sync.user and sync.secret" }}{{ end }}
{{- if and $sync.services (not $ownUser) (not $votersOf) }}
{{- fail "sync.services limits the user that the chart creates: set auth.enabled, and no sync.user" }}
{{- end }}
{{- $user := $sync.user | default $ownUser }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}
  labels:
    {{- include "rollcall.syncLabels" . | nindent 4 }}
{{- /* Releases in two namespaces can have the same name. */}}
{{- $role := printf "%s.%s" $name .Release.Namespace }}
{{- $kind := ternary "ClusterRole" "Role" (empty $namespaces) }}
{{- range $namespaces | default (list "") }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: {{ $kind }}
metadata:
  name: {{ $role }}
  {{- with . }}
  namespace: {{ quote . }}
  {{- end }}
  labels:
    {{- include "rollcall.syncLabels" $ | nindent 4 }}
rules:
  - { apiGroups: [""], resources: [services], verbs: [list, watch] }
  - { apiGroups: [""], resources: [events], verbs: [create] }
  - apiGroups: [discovery.k8s.io]
    resources: [endpointslices]
    verbs: [list, watch{{ if ne $direction "in" }}, create, update, delete{{ end }}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: {{ $kind }}Binding
metadata:
  name: {{ $role }}
  {{- with . }}
  namespace: {{ quote . }}
  {{- end }}
  labels:
    {{- include "rollcall.syncLabels" $ | nindent 4 }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: {{ $kind }}, name: {{ $role }} }
subjects:
  - { kind: ServiceAccount, name: {{ $name }}, namespace: {{ quote $.Release.Namespace }} }
{{- end }}
---
# Prometheus finds the replicas by the DNS records of this Service.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  labels:
    {{- include "rollcall.syncLabels" . | nindent 4 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    {{- include "rollcall.syncLabels" . | nindent 4 }}
  ports:
    - { name: metrics, port: 2381 }
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}
  labels:
    {{- include "rollcall.syncLabels" . | nindent 4 }}
spec:
  replicas: {{ dig "replicas" 1 $sync }}
  selector:
    matchLabels:
      {{- include "rollcall.syncLabels" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "rollcall.syncLabels" . | nindent 8 }}
    spec:
      serviceAccountName: {{ $name }}
      enableServiceLinks: false
      securityContext: { fsGroup: 65532 }
      {{- include "rollcall.placement" . }}
      {{- with .Values.imagePullSecrets }}
      imagePullSecrets:
        {{- range . }}
        - name: {{ . | quote }}
        {{- end }}
      {{- end }}
      topologySpreadConstraints:
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              {{- include "rollcall.syncLabels" . | nindent 14 }}
      {{- if $votersOf }}
      # The sync has the rights of this agent.
      initContainers:
        {{- $agent := dict "image" $image "native" false "votersOf" $votersOf "join" .Values.join "metricsPort" 12381 }}
        {{- $container := omit (include "rollcall.agent" $agent | fromYamlArray | first) "lifecycle" "readinessProbe" }}
        {{- toYaml (list (set $container "imagePullPolicy" .Values.imagePullPolicy)) | nindent 8 }}
      {{- end }}
      containers:
        - name: sync
          image: {{ quote $image }}
          imagePullPolicy: {{ .Values.imagePullPolicy }}
          args:
            - kubernetes
            - sync
            - --cluster={{ $sync.cluster | default "kubernetes" }}
            - --direction={{ $direction }}
            - --expire-after={{ $sync.expireAfter | default "1h" }}
            - --listen=0.0.0.0:2381
            {{- with $namespaces }}
            - --namespaces={{ join "," . }}
            {{- end }}
            {{- with $user }}
            - {{ print "--user=" . | quote }}
            - --password-file=/password/password
            {{- end }}
          env:
            - { name: ROLLCALL_ENDPOINTS, value: {{ ternary (include "rollcall.members" .) "http://localhost:2379" (not $votersOf) | quote }} }
            {{- if .Values.certificates }}
            - { name: ROLLCALL_CACERT, value: /certificates/ca.crt }
            - { name: ROLLCALL_CERT, value: /certificates/agent.crt }
            - { name: ROLLCALL_KEY, value: /certificates/agent.key }
            {{- end }}
            {{- range $name, $value := $sync.environment }}
            - { name: {{ $name }}, value: {{ include "rollcall.text" $value }} }
            {{- end }}
          ports:
            - { name: metrics, containerPort: 2381 }
          startupProbe: { httpGet: { path: /livez, port: metrics }, periodSeconds: 2, failureThreshold: 120 }
          livenessProbe: { httpGet: { path: /livez, port: metrics }, timeoutSeconds: 5, failureThreshold: 6 }
          {{- /* With --wait, Helm runs the Job that creates the user only when all pods are ready. */}}
          {{- if not $ownUser }}
          readinessProbe: { httpGet: { path: /readyz, port: metrics }, timeoutSeconds: 5, periodSeconds: 5 }
          {{- end }}
          resources:
            {{- $resources := dict "requests" (dict "cpu" "50m" "memory" "256Mi") "limits" (dict "memory" "256Mi") }}
            {{- toYaml (mergeOverwrite $resources ($sync.resources | default dict)) | nindent 12 }}
          securityContext:
            {{- include "rollcall.securityContext" . | nindent 12 }}
      {{- if $votersOf }}
      volumes:
        {{- include "rollcall.agentVolumes" $votersOf | nindent 8 }}
      {{- else if or .Values.certificates $user }}
          volumeMounts:
            {{- if .Values.certificates }}
            - { name: certificates, mountPath: /certificates, readOnly: true }
            {{- end }}
            {{- if $user }}
            - { name: password, mountPath: /password, readOnly: true }
            {{- end }}
      volumes:
        {{- if .Values.certificates }}
        - name: certificates
          secret:
            secretName: {{ .Values.certificates | quote }}
            defaultMode: 0440
            {{- include "rollcall.agentCertificates" . | nindent 12 }}
        {{- end }}
        {{- if $user }}
        - name: password
          secret:
            secretName: {{ $sync.secret | default (printf "%s-user-%s" (include "rollcall.name" .) $user) | quote }}
            defaultMode: 0440
        {{- end }}
      {{- end }}
{{- end }}
