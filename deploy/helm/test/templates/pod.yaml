{{- $agent := dict "image" "rollcall" "join" "registry:2379" "service" "shop" "port" 8080 "user" "shop" }}
{{- $_ := set $agent "environment" (dict "ROLLCALL_SERVICES_FILE" "/config/services.yaml") }}
{{- $_ := set $agent "volumeMounts" (list (dict "name" "config" "mountPath" "/config")) }}
apiVersion: v1
kind: Pod
metadata:
  name: web
spec:
  initContainers:
    {{- include "rollcall.agent" (mergeOverwrite $agent (.Values.agent | default dict)) | nindent 4 }}
  containers:
    - { name: shop, image: shop }
  volumes:
    - { name: rollcall-password, secret: { secretName: registry-user-shop } }
    - { name: rollcall-certificates, secret: { secretName: certificates } }
    - { name: config, configMap: { name: services } }
