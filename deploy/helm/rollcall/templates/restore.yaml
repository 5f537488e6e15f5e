{{- $backups := .Values.backups | default dict }}
{{- if $backups.restore }}
{{- if not .Values.voters }}{{ fail "backups.restore needs voters: set it in the release that has them" }}{{ end }}
{{- range splitList "," (include "rollcall.initialCluster" .) }}
{{- $voter := splitn "=" 2 . }}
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
    spec:
      restartPolicy: OnFailure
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
          args:
            - snapshot
            - restore
            - {{ $backups.restore | replace "$" "$$" | quote }}
            - --name={{ $voter._0 }}
            - --data-dir={{ ($.Values.environment).ROLLCALL_DATA_DIR | default "/data/rollcall" }}
            - --replace
            - --bump-revision=1000000000
            - --mark-compacted
            - --initial-cluster={{ include "rollcall.initialCluster" $ }}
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
