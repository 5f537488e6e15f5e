# Number of voters, 3 or 5. An upgrade may raise it, as docs/reference/kubernetes.md describes. Helm refuses to lower it.
# With 0, a chart that depends on this one gets only the templates of the agent.
voters: 3

# Name of the StatefulSet and the Service; default: that of the release. Do not change it after the first start either.
fullnameOverride: ""

image: rollcall:0.6.0
imagePullPolicy: IfNotPresent
imagePullSecrets: [] # names of Secrets

# More flags of the voters, as variables. docs/reference/flags.md lists all.
environment: {} # ROLLCALL_AUTO_COMPACTION_RETENTION: 8h

# The ServiceAccounts whose pods may join, as NAMESPACE/NAME, NAMESPACE/* or */*, each with the services or prefixes that it may
# register. The most specific entry counts. With an empty list, its pods may only look services up; false removes an entry.
serviceAccounts: {} # shop/orders: [orders, team-a-*]

# true: nothing is encrypted, and without auth.enabled every pod may change everything. auto: only if the installed voters have no TLS.
insecure: auto

# In place of the cluster's own authority: a Secret with the files of an outside one, named as "rollcall certs init" names them.
certificates: ""

# In place of serviceAccounts, for a release with certificates or insecure: users with passwords.
auth:
  # Enables authentication. Each user has a Secret such as rollcall-user-root with the key "password".
  enabled: false
  # Services, or prefixes such as "team-a-*", whose agents get a user that can change no other.
  services: []
  # Other namespaces that get copies of these Secrets, each with its entries of the list above. The namespaces must exist.
  namespaces: {} # shop: [orders]
  # Set it to false to provide the Secrets yourself, also those of root and rollcall-voter. Tools that only render the chart must.
  createSecrets: true

storage:
  size: 8Gi # the store may grow to 2 GiB, and each copy needs as much again
  className: "" # default: the storage class of the Kubernetes cluster

resources:
  requests: { cpu: 100m, memory: 256Mi }
  limits: { memory: 256Mi }

# Fields of the voters' pods. The first three also apply to the sync and to the Job that creates users.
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

# Pods with the label rollcall.dev/service get an agent. docs/reference/kubernetes.md lists their annotations.
injection:
  # true fails unless the cluster serves MutatingAdmissionPolicy; auto does without then. The policies need cluster-wide permissions.
  enabled: false
  # A label selector for the namespaces; default: all.
  namespaceSelector: {}
  # Whether pods that name no release belong to this one. auto: with a namespaceSelector, or if no other release takes them.
  default: auto
  image: "" # default: the image above
  # Whether that is the native image, which needs less memory. auto: if its name or tag has the word "native".
  native: auto
  # Default: requests of 20m and 128Mi, and a limit of 256Mi; with the native image, 48Mi and 96Mi.
  resources: {}
  # Time between the drain of a pod and the SIGTERM of its containers.
  drainSeconds: 5
  # How long a healthy new pod waits for the store before it becomes ready unlisted. With never, a rollout stops without a quorum.
  listingTimeout: 30s
  # More flags of the agents, as variables.
  environment: {}

# With voters=0: NAMESPACE/NAME of the release whose voters admit the agents by their ServiceAccounts.
votersOf: ""

# Members for the injected agents and the sync, as HOST:PORT; default: the voters of this release, or of votersOf.
join: []

# The voters answer DNS queries, at a Service such as rollcall-dns.
dns:
  enabled: false
  domain: rollcall
  clusterIP: "" # CoreDNS forwards to an IP address; default: Kubernetes chooses one

# Each voter saves backups of the store.
backups:
  enabled: false
  interval: 1h
  keep: 6
  # A PersistentVolumeClaim with ReadWriteMany. Without it, the backups are on the data volume, and are lost with it.
  existingClaim: ""
  # The path of a backup in the pods. While it is set, the voters are stopped, and Jobs replace their stores: see docs/reference/kubernetes.md.
  restore: ""

# PodMonitors of the Prometheus Operator for voters, sidecars and the sync.
monitors:
  enabled: false
  interval: 30s
  labels: {} # those that your Prometheus selects
  # A Secret whose key "token" has the result of "rollcall token create monitor --lookups". The metrics that name services need it.
  tokenSecret: ""

# Runs "rollcall kubernetes sync".
sync:
  enabled: false
  replicas: 1 # a second one takes over when the first one fails
  image: "" # default: the image above; the native image lacks the sync
  cluster: kubernetes # must differ between Kubernetes clusters that share a store
  namespaces: [] # default: all
  direction: both # or in, or out
  expireAfter: 1h # how long its instances stay when no sync runs; at least 15s
  # The services or prefixes that it may register, or "*" for all. With auth.enabled, the default is auth.services.
  services: []
  # For a store whose users this release does not create: the user, and a Secret with the key "password".
  user: ""
  secret: ""
  resources: {} # default: requests of 50m and 256Mi, and a limit of 256Mi
  environment: {}
