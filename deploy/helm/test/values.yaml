rollcall:
  fullnameOverride: registry
  insecure: true
  auth: { enabled: true, services: [shop] }
  nodeSelector: { disk: ssd }
  tolerations: [{ key: node-role.kubernetes.io/control-plane, operator: Exists }]
  priorityClassName: system-cluster-critical
  affinity:
    podAntiAffinity:
      requiredDuringSchedulingIgnoredDuringExecution:
        - { topologyKey: kubernetes.io/hostname, labelSelector: { matchLabels: { app.kubernetes.io/instance: registry } } }
  podLabels: { team: platform }
  podAnnotations: { prometheus.io/port: "2381" }
  serviceAnnotations: { service.kubernetes.io/topology-mode: Auto }
  extraVolumes: [{ name: backups, persistentVolumeClaim: { claimName: backups } }]
  extraVolumeMounts: [{ name: backups, mountPath: /backups }]
