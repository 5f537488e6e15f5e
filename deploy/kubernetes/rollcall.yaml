---
# Source: rollcall/templates/voters.yaml
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: "rollcall"
  labels:
    app.kubernetes.io/name: rollcall
    app.kubernetes.io/instance: "rollcall"
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: rollcall
      app.kubernetes.io/instance: "rollcall"
  policyTypes: [Ingress]
  ingress:
    - ports: [{ port: client }, { port: metrics }]
    - ports: [{ port: peer }]
      from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: rollcall
              app.kubernetes.io/instance: "rollcall"
---
# Source: rollcall/templates/voters.yaml
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: "rollcall"
  labels:
    app.kubernetes.io/name: rollcall
    app.kubernetes.io/instance: "rollcall"
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: rollcall
      app.kubernetes.io/instance: "rollcall"
---
# Source: rollcall/templates/accounts.yaml
apiVersion: v1
kind: ServiceAccount
metadata:
  name: "rollcall"
  labels:
    app.kubernetes.io/name: rollcall
    app.kubernetes.io/instance: "rollcall"
---
# Source: rollcall/templates/accounts.yaml
# The accounts that may join, and the services that each may register. The voters read a change without a restart.
apiVersion: v1
kind: ConfigMap
metadata:
  name: rollcall-accounts
  labels:
    app.kubernetes.io/name: rollcall
    app.kubernetes.io/instance: "rollcall"
data:
  accounts.json: |
    {
      "hosts": {
        "default/web": {
          "services": [
            "web"
          ]
        }
      },
      "voters": "default/rollcall"
    }
---
# Source: rollcall/templates/accounts.yaml
# The voters publish their addresses and the hash of their authority here, and no secret. Without data, an upgrade keeps that.
apiVersion: v1
kind: ConfigMap
metadata:
  name: "rollcall"
  labels:
    app.kubernetes.io/name: rollcall
    app.kubernetes.io/instance: "rollcall"
---
# Source: rollcall/templates/accounts.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: rollcall-publish
  labels:
    app.kubernetes.io/name: rollcall
    app.kubernetes.io/instance: "rollcall"
rules:
  - { apiGroups: [""], resources: [configmaps], resourceNames: ["rollcall"], verbs: [get, patch] }
---
# Source: rollcall/templates/accounts.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: rollcall-join
  labels:
    app.kubernetes.io/name: rollcall
    app.kubernetes.io/instance: "rollcall"
rules:
  - { apiGroups: [""], resources: [configmaps], resourceNames: ["rollcall"], verbs: [get] }
---
# Source: rollcall/templates/accounts.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: rollcall-publish
  labels:
    app.kubernetes.io/name: rollcall
    app.kubernetes.io/instance: "rollcall"
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: rollcall-publish }
subjects:
  - {"kind":"ServiceAccount","name":"rollcall","namespace":"default"}
---
# Source: rollcall/templates/accounts.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: rollcall-join
  labels:
    app.kubernetes.io/name: rollcall
    app.kubernetes.io/instance: "rollcall"
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: rollcall-join }
subjects:
  - {"apiGroup":"rbac.authorization.k8s.io","kind":"Group","name":"system:serviceaccounts"}
---
# Source: rollcall/templates/voters.yaml
# Gives each voter a stable name. Members must find each other before they are ready.
apiVersion: v1
kind: Service
metadata:
  name: rollcall-peers
  labels:
    app.kubernetes.io/name: rollcall
    app.kubernetes.io/instance: "rollcall"
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: rollcall
    app.kubernetes.io/instance: "rollcall"
  ports:
    - { name: client, port: 2379 }
    - { name: peer, port: 2380 }
    - { name: metrics, port: 2381 }
---
# Source: rollcall/templates/voters.yaml
# The address for clients and agents: any voter that is ready.
apiVersion: v1
kind: Service
metadata:
  name: "rollcall"
  labels:
    app.kubernetes.io/name: rollcall
    app.kubernetes.io/instance: "rollcall"
spec:
  selector:
    app.kubernetes.io/name: rollcall
    app.kubernetes.io/instance: "rollcall"
  ports:
    - { name: client, port: 2379 }
---
# Source: rollcall/templates/voters.yaml
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: "rollcall"
  labels:
    app.kubernetes.io/name: rollcall
    app.kubernetes.io/instance: "rollcall"
spec:
  serviceName: rollcall-peers
  replicas: 3
  # A voter is ready when it has a leader, so the first ones must start together.
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      app.kubernetes.io/name: rollcall
      app.kubernetes.io/instance: "rollcall"
      # A selector cannot change, so the API server refuses this StatefulSet in place of voters that have no authority.
      rollcall.dev/trust: accounts
  template:
    metadata:
      labels:
        app.kubernetes.io/name: rollcall
        app.kubernetes.io/instance: "rollcall"
        rollcall.dev/trust: accounts
    spec:
      serviceAccountName: "rollcall"
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 60
      securityContext: { fsGroup: 65532, fsGroupChangePolicy: OnRootMismatch }
      # A node whose taint keeps voters away must not count as an empty place for one.
      topologySpreadConstraints:
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: DoNotSchedule
          nodeTaintsPolicy: Honor
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: rollcall
              app.kubernetes.io/instance: "rollcall"
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          nodeTaintsPolicy: Honor
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: rollcall
              app.kubernetes.io/instance: "rollcall"
      containers:
        - name: rollcall
          image: "rollcall:0.6.0"
          imagePullPolicy: IfNotPresent
          env:
            - { name: NAMESPACE, valueFrom: { fieldRef: { fieldPath: metadata.namespace } } }
            - { name: ROLLCALL_NAME, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
            # The first pod founds the cluster, and the others join it.
            - { name: ROLLCALL_JOIN_KUBERNETES, value: "default/rollcall" }
            - { name: ROLLCALL_SERVICE_ACCOUNTS_FILE, value: /accounts/accounts.json }
            - name: ROLLCALL_INITIAL_ADVERTISE_PEER_URLS
              value: https://$(ROLLCALL_NAME).rollcall-peers.$(NAMESPACE).svc:2380
            # A voter whose volume was lost rejoins by itself.
            - { name: ROLLCALL_VOTERS, value: "3" }
            - name: ROLLCALL_ADVERTISE_CLIENT_URLS
              value: https://$(ROLLCALL_NAME).rollcall-peers.$(NAMESPACE).svc:2379
            - { name: ROLLCALL_LISTEN_PEER_URLS, value: "https://0.0.0.0:2380" }
            - { name: ROLLCALL_LISTEN_CLIENT_URLS, value: "https://0.0.0.0:2379" }
            - { name: ROLLCALL_LISTEN_METRICS_URLS, value: "http://0.0.0.0:2381" }
          ports:
            - { name: client, containerPort: 2379 }
            - { name: peer, containerPort: 2380 }
            - { name: metrics, containerPort: 2381 }
          # A large store takes a while to load.
          startupProbe: { httpGet: { path: /livez, port: metrics }, periodSeconds: 2, failureThreshold: 300 }
          livenessProbe: { httpGet: { path: /livez, port: metrics }, timeoutSeconds: 5, failureThreshold: 6 }
          readinessProbe: { httpGet: { path: /readyz, port: metrics }, timeoutSeconds: 5, periodSeconds: 5 }
          resources:
            limits:
              memory: 256Mi
            requests:
              cpu: 100m
              memory: 256Mi
          securityContext:
            runAsNonRoot: true
            runAsUser: 65532
            runAsGroup: 65532
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities: { drop: [ALL] }
            seccompProfile: { type: RuntimeDefault }
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: rollcall-account, mountPath: /var/run/secrets/rollcall, readOnly: true }
            - { name: accounts, mountPath: /accounts, readOnly: true }
      volumes:
        - name: rollcall-account
          projected:
            sources:
              # The voters get only this token, which the API server does not accept.
              - serviceAccountToken: { path: token, audience: "rollcall:default/rollcall", expirationSeconds: 600 }
              - serviceAccountToken: { path: api-token }
              - configMap: { name: kube-root-ca.crt, items: [{ key: ca.crt, path: ca.crt }] }
        - { name: accounts, configMap: { name: rollcall-accounts } }
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources: { requests: { storage: "8Gi" } }
