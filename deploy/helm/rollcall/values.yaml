# Number of voters, 3 or 5. Do not change it after the first start: docs/membership.md describes how to add a member.
# With 0, a chart that depends on this one gets only the template of the agent.
voters: 3

# Name of the StatefulSet and the Service; default: that of the release. Do not change it after the first start either.
fullnameOverride: ""

image: rollcall:0.3.0
imagePullPolicy: IfNotPresent
imagePullSecrets: [] # names of Secrets

# More flags of the voters, as variables. docs/flags.md lists all.
environment: {} # ROLLCALL_AUTO_COMPACTION_RETENTION: 8h

# Name of a Secret with the files that "rollcall certs init" creates. Without it, nothing is encrypted.
certificates: ""

auth:
  # Enables authentication. Each user has a Secret such as rollcall-user-root with the key "password".
  enabled: false
  # Services, or prefixes such as "team-a-*", whose agents get a user that can change no other.
  services: []
  # Set it to false to provide the Secrets yourself, also those of root and rollcall-voter. Tools that only render the chart must.
  createSecrets: true

storage:
  size: 8Gi # the store may grow to 2 GiB, and each copy needs as much again
  className: "" # default: the storage class of the Kubernetes cluster

resources:
  requests: { cpu: 100m, memory: 256Mi }
  limits: { memory: 256Mi }

# Fields of the voters' pods. The first three also apply to the Job that creates users.
nodeSelector: {}
tolerations: []
priorityClassName: ""
affinity: {}
podLabels: {}
podAnnotations: {}
extraVolumes: []
extraVolumeMounts: []

# Annotations of the Service for clients.
serviceAnnotations: {}

# Accept connections to the peer port from voters only.
networkPolicy: true

# A Deployment that shows how a service runs with an agent.
example: false
