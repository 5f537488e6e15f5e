{{- if .Values.voters }}
{{- $auth := .Values.auth | default dict -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ include "rollcall.name" . | quote }}
  labels:
    {{- include "rollcall.labels" . | nindent 4 }}
spec:
  serviceName: {{ include "rollcall.name" . }}-peers
  replicas: {{ .Values.voters }}
  # A voter is ready when it has a leader, so the first ones must start together.
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      {{- include "rollcall.labels" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "rollcall.labels" . | nindent 8 }}
        {{- with .Values.podLabels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      {{- with .Values.podAnnotations }}
      annotations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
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
            - name: ROLLCALL_INITIAL_CLUSTER
              value: {{ include "rollcall.initialCluster" . }}
            # A voter whose volume was lost rejoins by itself.
            - { name: ROLLCALL_VOTERS, value: "{{ .Values.voters }}" }
            - name: ROLLCALL_ADVERTISE_CLIENT_URLS
              value: {{ include "rollcall.scheme" . }}://$(ROLLCALL_NAME).{{ include "rollcall.name" . }}-peers.$(NAMESPACE).svc:2379
            - { name: ROLLCALL_LISTEN_PEER_URLS, value: "{{ include "rollcall.scheme" . }}://0.0.0.0:2380" }
            - { name: ROLLCALL_LISTEN_CLIENT_URLS, value: "{{ include "rollcall.scheme" . }}://0.0.0.0:2379" }
            - { name: ROLLCALL_LISTEN_METRICS_URLS, value: "http://0.0.0.0:2381" }
            {{- if .Values.certificates }}
            - { name: ROLLCALL_CERTS_DIR, value: /certificates }
            {{- end }}
            {{- if $auth.enabled }}
            # A voter whose volume was lost needs them to rejoin.
            - { name: ROLLCALL_AGENT_USER, value: rollcall-voter }
            - { name: ROLLCALL_AGENT_PASSWORD_FILE, value: /password/password }
            {{- end }}
            {{- range $name, $value := .Values.environment }}
            - { name: {{ $name }}, value: {{ include "rollcall.text" $value }} }
            {{- end }}
          ports:
            - { name: client, containerPort: 2379 }
            - { name: peer, containerPort: 2380 }
            - { name: metrics, containerPort: 2381 }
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
            {{- if .Values.certificates }}
            - { name: certificates, mountPath: /certificates, readOnly: true }
            {{- end }}
            {{- if $auth.enabled }}
            - { name: password, mountPath: /password, readOnly: true }
            {{- end }}
            {{- with .Values.extraVolumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
      {{- if or .Values.certificates $auth.enabled .Values.extraVolumes }}
      volumes:
        {{- if .Values.certificates }}
        - { name: certificates, secret: { secretName: {{ .Values.certificates | quote }}, defaultMode: 0440 } }
        {{- end }}
        {{- if $auth.enabled }}
        - { name: password, secret: { secretName: {{ include "rollcall.name" . }}-user-rollcall-voter, defaultMode: 0440 } }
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
    - ports: [{ port: peer }]
      from:
        - podSelector:
            matchLabels:
              {{- include "rollcall.labels" . | nindent 14 }}
{{- end }}
{{- end }}
