{{- $backups := .Values.backups | default dict }}
{{- if $backups.restore }}
{{- if not .Values.voters }}{{ fail "backups.restore needs voters: set it in the release that has them" }}{{ end }}
{{- $accounts := include "rollcall.votersOf" . }}
{{- $directory := (.Values.environment).ROLLCALL_DATA_DIR | default "/data/rollcall" }}
{{- range $index, $_ := splitList "," (include "rollcall.initialCluster" .) }}
{{- $voter := splitn "=" 2 . }}
{{- if lookup "batch/v1" "Job" $.Release.Namespace (print "restore-" $voter._0) }}
---
# Helm would keep the Job of an earlier restore, which is complete. It deletes it for this hook of the same name, which runs no pod.
apiVersion: batch/v1
kind: Job
metadata:
  name: restore-{{ $voter._0 }}
  annotations:
    helm.sh/hook: pre-install,pre-upgrade
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  completions: 0
  template:
    spec:
      restartPolicy: Never
      containers:
        - name: none
          image: {{ $.Values.image | quote }}
          securityContext:
            {{- include "rollcall.securityContext" $ | nindent 12 }}
{{- end }}
---
# Replaces the store of one voter. The command fails, and is repeated, while that voter still holds the lock of its directory.
apiVersion: batch/v1
kind: Job
metadata:
  name: restore-{{ $voter._0 }}
  labels:
    {{- include "rollcall.labels" $ | nindent 4 }}
spec:
  template:
    metadata:
      labels: { rollcall.dev/restore: {{ include "rollcall.name" $ | quote }} }
      # A template cannot change, so an upgrade without hooks fails if the Job of an earlier restore exists.
      annotations: { rollcall.dev/helm-revision: "{{ $.Release.Revision }}" }
    spec:
      restartPolicy: Never # so that the log of a failed attempt stays
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext: { fsGroup: 65532, fsGroupChangePolicy: OnRootMismatch }
      {{- with $.Values.imagePullSecrets }}
      imagePullSecrets:
        {{- range . }}
        - name: {{ quote . }}
        {{- end }}
      {{- end }}
      {{- include "rollcall.placement" $ }}
      containers:
        - name: restore
          image: {{ $.Values.image | quote }}
          imagePullPolicy: {{ $.Values.imagePullPolicy }}
          env:
            - { name: NAMESPACE, valueFrom: { fieldRef: { fieldPath: metadata.namespace } } }
          {{- if $accounts }}
          # The first voter starts the restored cluster with a new key. The others join it without a store: they run the same command
          # only so that they keep their store if the file is wrong, or the voter still runs.
          command:
            - /bin/sh
            - -c
            - /opt/rollcall/bin/rollcall "$@" && cd "$0" && rm -rf identity{{ if $index }} log.db* log.end state-*.db*{{ end }}
            - {{ quote $directory }}
          {{- end }}
          args:
            - snapshot
            - restore
            - {{ $backups.restore | replace "$" "$$" | quote }}
            - --name={{ $voter._0 }}
            - --data-dir={{ $directory }}
            - --replace
            {{- /* A second restore has to pass the revisions that clients have seen since the first one. Revisions have 43 bits. */}}
            - --bump-revision={{ min $.Release.Revision 1000 | mul 1000000000 }}
            - --mark-compacted
            - --initial-cluster={{ ternary (include "rollcall.initialCluster" $) . (not $accounts) }}
            - --initial-advertise-peer-urls={{ $voter._1 }}
          resources:
            {{- toYaml $.Values.resources | nindent 12 }}
          securityContext:
            {{- include "rollcall.securityContext" $ | nindent 12 }}
          volumeMounts:
            - { name: data, mountPath: /data }
            {{- if $backups.existingClaim }}
            - { name: backups, mountPath: /backups }
            {{- end }}
      volumes:
        - { name: data, persistentVolumeClaim: { claimName: data-{{ $voter._0 }} } }
        {{- with $backups.existingClaim }}
        - { name: backups, persistentVolumeClaim: { claimName: {{ quote . }} } }
        {{- end }}
{{- end }}
{{- end }}
