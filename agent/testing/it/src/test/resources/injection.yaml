# Pods for InjectionIT. "given" has annotations without their prefix. The default "spec" has one container with the port 8080.
# "env", "args" (after "agent") and "stored" (by JSON pointer) describe the result. "warns" and "refused" are parts of messages.

only the label:
  env: { ROLLCALL_APP_NAME: orders, ROLLCALL_APP_PORT: "8080", ROLLCALL_JOIN: "https://registry.default.svc:2379", ROLLCALL_AGENT_USER: orders }
  args: []
  stored:
    /initContainers/0/restartPolicy: Always
    /containers/0/lifecycle/preStop/sleep/seconds: 5
    /terminationGracePeriodSeconds: 35
    /volumes/1/secret/secretName: registry-user-orders
    /imagePullSecrets: [{ name: pull }]
an HTTPS probe with a named port, headers and thresholds:
  spec:
    containers:
      - ports: [{ name: http, containerPort: 8080 }, { name: admin, containerPort: 8443 }]
        readinessProbe:
          httpGet:
            { port: admin, scheme: HTTPS, path: "ready?a=1,2&b=$(POD_IP) c", httpHeaders: [{ name: Accept, value: 'a, "$(POD_IP)"' }, { name: E, value: "" }] }
          periodSeconds: 4
          timeoutSeconds: 3
          successThreshold: 2
          failureThreshold: 1000000
  env: { ROLLCALL_APP_PORT: "8080,http=8080,admin=8443" }
  args: ["--check=https://[10.9.1.2]:8443/ready?a=1,2&b=$(POD_IP)%20c", --check-status=200-399, --check-tls-verify=false, --check-interval=4s,
    --check-timeout=3s, --check-rise=2, --check-fall=100, "--check-header=User-Agent: kube-probe/1.34",
    '--check-header=Accept: a, "$(POD_IP)"', "--check-header=E: "]
a gRPC probe and no declared port:
  spec: { containers: [{ readinessProbe: { grpc: { port: 9090, service: a.B } } }] }
  env: { ROLLCALL_APP_PORT: "9090" }
  args: ["--check=grpc://[10.9.1.2]:9090/a.B", --check-interval=10s, --check-timeout=1s, --check-rise=1]
several containers:
  spec:
    initContainers: [{ name: migrate }, { name: proxy, restartPolicy: Always, ports: [{ containerPort: 2381 }] }]
    containers:
      - { name: logs, lifecycle: { postStart: { exec: { command: [x] } } } }
      - { name: app, ports: [{ name: http, containerPort: 80 }] }
      - { name: cache, ports: [{ name: http, containerPort: 81 }], readinessProbe: { httpGet: { port: http } } }
      - { name: rpc, readinessProbe: { grpc: { port: 82 }, timeoutSeconds: 7 } }
  env: { ROLLCALL_APP_PORT: "80,http=80" }
  args: ["--check=http://[10.9.1.2]:81/", "--check=grpc://[10.9.1.2]:82/", "--check=tcp://[10.9.1.2]:80", --check-status=200-399,
    --check-interval=10s, --check-timeout=7s, --check-rise=1, "--check-header=User-Agent: kube-probe/1.34"]
  stored:
    /initContainers/1/name: migrate
    /initContainers/0/livenessProbe/httpGet/port: 12381
    /containers/0/lifecycle: { postStart: { exec: { command: [x] } }, preStop: { sleep: { seconds: 5 } } }
probes with different headers:
  spec:
    containers:
      - { name: a, readinessProbe: { httpGet: { port: 80 } } }
      - { name: b, readinessProbe: { httpGet: { port: 81, httpHeaders: [{ name: A, value: b }] } } }
  refused: different headers
two probes with the same headers:
  spec:
    containers:
      - { name: a, readinessProbe: { httpGet: { port: 80, host: localhost, httpHeaders: [{ name: A, value: b }] } } }
      - { name: b, readinessProbe: { httpGet: { port: 81, httpHeaders: [{ name: A, value: b }] } } }
  args: ["--check=http://localhost:80/", "--check=http://[10.9.1.2]:81/", --check-status=200-399, --check-interval=10s, --check-timeout=1s,
    --check-rise=1, "--check-header=User-Agent: kube-probe/1.34", "--check-header=A: b"]
a chosen container and port:
  given: { container: b, port: two }
  spec:
    containers:
      - { name: a, ports: [{ name: a, containerPort: 80 }], readinessProbe: { tcpSocket: { port: 80 } } }
      - { name: b, ports: [{ containerPort: 81 }, { name: two, containerPort: 82 }], readinessProbe: { tcpSocket: { port: 81, host: "::1" } } }
  env: { ROLLCALL_APP_PORT: "82,two=82" }
  args: ["--check=tcp://[::1]:81", --check-interval=10s, --check-timeout=1s, --check-rise=1]
ports that the agent would use:
  spec: { containers: [{ ports: [{ name: rollcall-agent, containerPort: 2379 }, { name: metrics, containerPort: 2381 }] }] }
  env: { ROLLCALL_ENDPOINTS: "http://localhost:12379", ROLLCALL_APP_PORT: "2379,rollcall-agent=2379,metrics=2381" }
  stored: { /initContainers/0/ports: [{ containerPort: 12381, protocol: TCP }] }
ports that cannot be named:
  spec: { containers: [{ ports: [{ name: dns, containerPort: 53, protocol: UDP }, { name: 9p, containerPort: 564 }] }] }
  env: { ROLLCALL_APP_PORT: "564" }
  warns: only TCP ports
UDP with a probe:
  spec: { containers: [{ ports: [{ containerPort: 53, protocol: UDP }], readinessProbe: { tcpSocket: { port: 81 } } }] }
  env: { ROLLCALL_APP_PORT: "53" }
an exec probe:
  spec: &exec { containers: [{ ports: [{ containerPort: 80 }], readinessProbe: { exec: { command: [x] } } }] }
  stored:
    /containers/0/readinessProbe/exec/command/3: /rollcall-probes/app
    /containers/0/readinessProbe/exec/command/4: x
    /initContainers/0/args/2: "--check=tcp://[$(POD_IP)]:80"
    /initContainers/0/volumeMounts/2/mountPath: /probes
exec probes beside another probe, and a port that is not TCP:
  spec:
    volumes: [{ name: data, emptyDir: {} }]
    containers:
      - { name: a, ports: [{ containerPort: 53, protocol: UDP }], volumeMounts: [{ name: data, mountPath: /data }],
          readinessProbe: { exec: { command: [sh, -c, 'pg_isready -U "$(USER)" $$'] }, periodSeconds: 3, timeoutSeconds: 8 } }
      - { name: b, readinessProbe: { httpGet: { port: 81 } } }
      - { name: c, readinessProbe: { exec: { command: [redis-cli, ping] } } }
  stored:
    /containers/0/readinessProbe/exec/command/6: 'pg_isready -U "$(USER)" $$'
    /containers/0/volumeMounts/1/name: rollcall-probes
    /containers/1/volumeMounts: null
    /containers/2/readinessProbe/exec/command/3: /rollcall-probes/c
UDP with an exec probe:
  spec: { containers: [{ ports: [{ containerPort: 53, protocol: UDP }], readinessProbe: { exec: { command: [x] } } }] }
  env: { ROLLCALL_APP_PORT: "53" }
an exec probe and a check:
  given: { check: "http://:80/$(POD_IP)" }
  spec: *exec
  args: ["--check=http://[10.9.1.2]:80/$(POD_IP)", --check-status=200-399]
  stored: { /containers/0/readinessProbe/exec/command: [x] }
an own User-Agent, and a strict wait:
  given: { listing-timeout: never }
  spec: { containers: [{ readinessProbe: { httpGet: { port: 2381, httpHeaders: [{ name: user-agent, value: a }] } } }] }
  args: ["--check=http://[10.9.1.2]:2381/", --check-status=200-399, --check-interval=10s, --check-timeout=1s, --check-rise=1, "--check-header=user-agent: a"]
  stored: { /initContainers/0/readinessProbe/httpGet: { path: "/livez?listed=never", port: 12381, scheme: HTTP } }
a guaranteed pod:
  spec: { containers: [{ ports: [{ containerPort: 80 }], resources: { requests: { cpu: 1000m }, limits: { cpu: 1, memory: 1Gi } } }] }
  stored: { /initContainers/0/resources: { requests: { cpu: 250m, memory: 256Mi }, limits: { cpu: 250m, memory: 256Mi } } }
a limit of CPU, as a quota requires:
  spec: { containers: [{ ports: [{ containerPort: 80 }], resources: { requests: { cpu: 100m }, limits: { cpu: 1 } } }] }
  stored: { /initContainers/0/resources: { requests: { cpu: 20m, memory: 128Mi }, limits: { cpu: 250m, memory: 256Mi } } }
pod-level resources that the containers use up:
  spec:
    resources: &all { requests: { cpu: 100m, memory: 200Mi }, limits: { cpu: 100m, memory: 200Mi } }
    containers: [{ ports: [{ containerPort: 80 }], resources: *all }]
  stored: { /initContainers/0/resources/requests: { cpu: "0", memory: "0" } }
an own hook:
  spec: { containers: [{ ports: [{ containerPort: 80 }], lifecycle: { preStop: { exec: { command: [x] } } } }] }
  stored: { /containers/0/lifecycle/preStop: { exec: { command: [x] } }, /terminationGracePeriodSeconds: 30 }
  warns: at least 5 seconds
a short grace period:
  spec: { terminationGracePeriodSeconds: 1 }
  stored: { /terminationGracePeriodSeconds: 6 }
no grace period:
  spec: { terminationGracePeriodSeconds: 0 }
  stored: { /terminationGracePeriodSeconds: 0, /containers/0/lifecycle: null }
  warns: within the grace period
a Job without ports:
  spec: { restartPolicy: Never, containers: [{}] }
  env: { ROLLCALL_APP_NAME: null }
  stored: { /containers/0/lifecycle: null }
only lookups:
  given: { port: none, zone: a }
  env: { ROLLCALL_APP_NAME: null, ROLLCALL_ZONE: a }
the network of the node:
  spec: { hostNetwork: true, dnsPolicy: ClusterFirstWithHostNet }
  stored: { /initContainers/0/ports/0/hostPort: 12381, /initContainers/0/ports/1/hostPort: 12379 }
all annotations:
  given: { tags: "$(POD_IP), it's \"ü\" \\ $$", meta: "a=b=c, d=", zone: eu-1, weight: "70", warm-up: 90s, ttl: 1m, port: "81", check: "ttl:30s", drain-seconds: "0",
    user: u, secret: s, certificates: c, cpu-request: "0.5", cpu-limit: 500m, memory-request: 200M, memory-limit: 1Gi, agent-port: "2381",
    metrics-port: "9000", release: default/registry }
  env: { ROLLCALL_APP_TAGS: "$(POD_IP), it's \"ü\" \\ $$", ROLLCALL_APP_META: "a=b=c, d=", ROLLCALL_ZONE: eu-1, ROLLCALL_APP_WEIGHT: "70",
    ROLLCALL_APP_WARM_UP: 90s, ROLLCALL_APP_TTL: 1m, ROLLCALL_APP_PORT: "81", ROLLCALL_AGENT_USER: u, ROLLCALL_LISTEN_CLIENT_URLS: "http://localhost:2381" }
  stored:
    /initContainers/0/resources: { requests: { cpu: 500m, memory: 200M }, limits: { cpu: 500m, memory: 1Gi } }
    /containers/0/lifecycle: null
    /volumes/0/secret/secretName: c
    /volumes/1/secret/secretName: s
the longest prefix, and own volumes:
  service: Team-a-x_1
  given: { tags: "" }
  spec: { volumes: [{ name: rollcall-password, emptyDir: {} }], imagePullSecrets: [{ name: own }, { name: pull }] }
  env: { ROLLCALL_AGENT_USER: team-a }
  stored: { /volumes/0/emptyDir: {}, /imagePullSecrets: [{ name: own }, { name: pull }] }
a Secret of a user that the chart does not know:
  service: "007"
  given: { secret: s }
  env: { ROLLCALL_AGENT_USER: "007" }

an empty label: { service: "", refused: rollcall.dev/service }
a service without a user: { service: other, refused: auth.services }
a misspelt annotation: { given: { tag: a }, refused: rollcall.dev/tag is unknown }
an empty tag: { given: { tags: "a,,b" }, refused: rollcall.dev/tags }
metadata without a value: { given: { meta: a }, refused: rollcall.dev/meta }
a line break: { given: { zone: "a\n" }, refused: rollcall.dev/zone }
a weight out of range: { given: { weight: "65536" }, refused: rollcall.dev/weight }
a warm-up out of range: { given: { warm-up: 2h }, refused: rollcall.dev/warm-up }
a command as the check: { given: { check: "exec:true" }, refused: rollcall.dev/check }
no quantity: { given: { memory-request: lots }, refused: rollcall.dev/memory-request }
too little memory: { given: { memory-limit: 64Mi, memory-request: 64Mi }, refused: "rollcall.dev/memory-limit: the agent needs at least 96Mi" }
more memory than the limit: { given: { memory-request: 1Gi }, refused: rollcall.dev/memory-request }
more CPU than the limit: { given: { cpu-limit: 10m }, refused: rollcall.dev/cpu-limit }
an unknown container: { given: { container: x }, refused: rollcall.dev/container }
an unknown port: { given: { port: x }, refused: "rollcall.dev/port: no container" }
an unknown release: { given: { release: a/b }, refused: rollcall.dev/release }
a taken port: { given: { agent-port: "8080" }, refused: rollcall.dev/agent-port }
a privileged port: { given: { metrics-port: "81" }, refused: rollcall.dev/metrics-port }
tags without a port: { given: { port: none, tags: a }, refused: need a port }
no port: { spec: { containers: [{}] }, refused: declares no port }
a probe of an unknown port: { spec: { containers: [{ readinessProbe: { httpGet: { port: x } } }] }, refused: correct the probe }
UDP without a probe: { spec: { containers: [{ ports: [{ containerPort: 53, protocol: UDP }] }] }, refused: is not TCP }
the resolver of the node: { spec: { hostNetwork: true }, refused: ClusterFirstWithHostNet }
