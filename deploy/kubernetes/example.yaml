---
# Source: rollcall/templates/example.yaml
apiVersion: v1
kind: ServiceAccount
metadata:
  name: web
---
# Source: rollcall/templates/example.yaml
# A service with an agent in each pod.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
spec:
  replicas: 2
  selector:
    matchLabels: { app: web }
  template:
    metadata:
      labels: { app: web }
    spec:
      serviceAccountName: web
      automountServiceAccountToken: false
      enableServiceLinks: false
      initContainers:
        - name: rollcall
          image: "rollcall:0.6.0"
          restartPolicy: Always
          env:
            - { name: ROLLCALL_NAME, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
            - { name: ROLLCALL_JOIN, value: "rollcall.default.svc:2379" }
            - { name: ROLLCALL_JOIN_KUBERNETES, value: "default/rollcall" }
            - { name: ROLLCALL_APP_NAME, value: "web" }
            - { name: ROLLCALL_APP_PORT, value: "8080" }
            - { name: ROLLCALL_LISTEN_CLIENT_URLS, value: "http://localhost:2379" }
            - { name: ROLLCALL_LISTEN_METRICS_URLS, value: "http://0.0.0.0:2381" }
            - { name: ROLLCALL_PID_FILE, value: "/dev/shm/rollcall-$(ROLLCALL_NAME).pid" }
          ports:
            - { name: metrics, containerPort: 2381 }
          # The service starts when the agent runs, even if the voters are not available.
          startupProbe: { httpGet: { path: /livez, port: 2381 }, periodSeconds: 1, failureThreshold: 120 }
          livenessProbe: { httpGet: { path: /livez, port: 2381 }, timeoutSeconds: 5, failureThreshold: 6 }
          # A new pod is ready once the registry lists it, and then stays ready.
          readinessProbe: { httpGet: { path: "/livez?listed=30s", port: 2381 }, periodSeconds: 2, timeoutSeconds: 5, failureThreshold: 30 }
          lifecycle:
            preStop:
              exec:
                # The signal drains without a second JVM.
                command:
                  - /bin/sh
                  - -c
                  - read -r pid <"$ROLLCALL_PID_FILE" && kill -USR1 "$pid"
          resources:
            limits:
              memory: 256Mi
            requests:
              cpu: 20m
              memory: 128Mi
          securityContext:
            runAsNonRoot: true
            runAsUser: 65532
            runAsGroup: 65532
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities: { drop: [ALL] }
            seccompProfile: { type: RuntimeDefault }
          volumeMounts:
            - { name: rollcall-account, mountPath: /var/run/secrets/rollcall, readOnly: true }
            - { name: rollcall-data, mountPath: /data }
      containers:
        - name: web
          image: nginxinc/nginx-unprivileged:1.28-alpine
          ports:
            - containerPort: 8080
          # The hooks of all containers run at the same time, and the agent stops last. The service must keep running until the
          # agent has drained it and clients have stopped using it.
          lifecycle:
            preStop: { sleep: { seconds: 10 } }
          resources:
            requests: { cpu: 20m, memory: 32Mi }
            limits: { memory: 64Mi }
          securityContext:
            runAsNonRoot: true
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities: { drop: [ALL] }
            seccompProfile: { type: RuntimeDefault }
          volumeMounts:
            - { name: tmp, mountPath: /tmp }
      volumes:
        - { name: tmp, emptyDir: {} }
        - name: rollcall-account
          projected:
            sources:
              # The voters get only this token, which the API server does not accept.
              - serviceAccountToken: { path: token, audience: "rollcall:default/rollcall", expirationSeconds: 600 }
              - serviceAccountToken: { path: api-token }
              - configMap: { name: kube-root-ca.crt, items: [{ key: ca.crt, path: ca.crt }] }
        - { name: rollcall-data, emptyDir: { medium: Memory } }
