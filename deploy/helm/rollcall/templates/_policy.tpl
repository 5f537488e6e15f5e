{{/* A value as a literal of CEL, in which the elements of a list or a map need one type. */}}
{{- define "rollcall.cel" -}}
{{- if kindIs "map" . -}}
{ {{- range $key, $value := . }}{{ toJson $key }}: dyn({{ include "rollcall.cel" $value }}), {{ end -}} }
{{- else if kindIs "slice" . -}}
[{{ range . }}dyn({{ include "rollcall.cel" . }}), {{ end }}]
{{- else -}}
{{ toRawJson . }}
{{- end -}}
{{- end }}

{{/* The ports of a list of containers, in their order. Kubernetes 1.34 lacks flatten(), so the indexes pass through a text. */}}
{{- define "rollcall.policy.portsOf" -}}
{{ . }}.transformList(i, c, dyn(c).?ports.orValue([]).transformList(j, p, string(i) + ':' + string(j)).join(' '))
  .join(' ').split(' ').filter(at, at != '').map(at, {{ . }}[int(at.split(':')[0])].ports[int(at.split(':')[1])])
{{- end }}

{{/* The pods that a policy sees. Takes "root" and "operations". */}}
{{- define "rollcall.policy.match" -}}
objectSelector:
  matchExpressions: [{ key: rollcall.dev/service, operator: Exists }]
{{- with (.root.Values.injection).namespaceSelector }}
namespaceSelector: {{ toJson . }}
{{- end }}
resourceRules:
  - { apiGroups: [""], apiVersions: [v1], resources: [pods], operations: {{ toJson .operations }} }
{{- end }}

{{/*
What all policies derive from a pod. Takes "root", "sidecar" and "isDefault". _inject.tpl has the same steps.
A variable is evaluated when it is used, so those after "malformed" can rely on the syntax of the annotations.
*/}}
{{- define "rollcall.policy.variables" -}}
{{- $sidecar := .sidecar -}}
{{- $problems := $sidecar.problems -}}
- name: spec
  expression: dyn(object.spec)
- name: service
  expression: object.metadata.labels['rollcall.dev/service']
- name: given
  expression: object.metadata.?annotations.orValue({})
- name: release
  expression: >-
    variables.given[?'rollcall.dev/release'].orValue(
      dyn(namespaceObject).metadata.?annotations[?'rollcall.dev/release'].orValue('{{ ternary $sidecar.release "" .isDefault }}'))
- name: isMine
  expression: variables.release == '{{ $sidecar.release }}'
- name: allContainers
  expression: variables.spec.?containers.orValue([]) + variables.spec.?initContainers.orValue([])
- name: hasAgent
  expression: variables.allContainers.exists(c, c.name == 'rollcall')

# Annotations
- name: rules
  expression: >-
    {
      {{- range $name, $rule := $sidecar.annotations }}
      'rollcall.dev/{{ $name }}': {{ toRawJson (pick $rule "pattern" "use") }},
      {{- end }}
    }
- name: malformed
  expression: >-
    variables.given.filter(key, key.lowerAscii().startsWith('rollcall.dev/')).map(key,
      !(key in variables.rules) ? 'annotation ' + key + ' is unknown: use one of {{ keys $sidecar.annotations | sortAlpha | join ", " }}'
      : size(bytes(variables.given[key])) > {{ $sidecar.maxLength }} ? 'annotation ' + key + ': use at most {{ $sidecar.maxLength }} bytes'
      : variables.given[key].matches('^(' + variables.rules[key].pattern + ')$') ? ''
      : 'annotation ' + key + ': use ' + variables.rules[key].use).filter(text, text != '')

# Ports
- name: containers
  expression: variables.spec.?containers.orValue([]).filter(c, c.name == variables.given[?'rollcall.dev/container'].orValue(c.name))
- name: declared
  expression: >-
    {{- include "rollcall.policy.portsOf" "variables.containers" | nindent 4 }}
- name: tcp
  expression: variables.declared.filter(p, p.protocol == 'TCP')
- name: probes
  expression: >-
    variables.containers.map(c, [?c.?readinessProbe.?httpGet, ?c.?readinessProbe.?tcpSocket, ?c.?readinessProbe.?grpc].map(action, {
      'probe': dyn(c.readinessProbe),
      'action': dyn(action),
      'covers': dyn(c.?ports.orValue([]).map(p, p.containerPort)),
      'port': dyn(type(action.port) == int ? action.port
        : c.?ports.orValue([]).filter(p, p.?name.orValue('') == action.port)[?0].containerPort.orValue(0))
    })).filter(found, size(found) > 0).map(found, found[0])
- name: choice
  expression: variables.given[?'rollcall.dev/port'].orValue('')
- name: port
  expression: >-
    variables.choice == 'none' ? 0
    : variables.choice.matches('^[0-9]+$') ? int(variables.choice)
    : int((variables.tcp + variables.declared).filter(p, variables.choice == '' || variables.choice == p.?name.orValue(''))[?0]
      .containerPort.orValue(variables.choice == '' ? variables.probes[?0].port.orValue(0) : 0))
- name: isTcp
  expression: variables.tcp.exists(p, p.containerPort == variables.port) || !variables.declared.exists(p, p.containerPort == variables.port)
- name: tcpNames
  expression: variables.tcp.map(p, p.?name.orValue(''))
- name: names
  expression: variables.tcpNames.transformList(i, name, name.matches('^[a-z]') && variables.tcpNames.indexOf(name) == i, name)

# Checks. All HTTP checks of an agent's flags have the same headers.
- name: check
  expression: variables.given[?'rollcall.dev/check'].orValue('')
- name: headers
  expression: variables.probes.filter(p, has(p.probe.httpGet))[?0].action.?httpHeaders.orValue([])
- name: followsProbes
  expression: variables.port != 0 && variables.check == ''
- name: usedProbes
  expression: variables.probes.filter(p, variables.followsProbes)
# The containers whose exec probes report to the agent.
- name: reporting
  expression: variables.containers.filter(c, variables.followsProbes && c.?readinessProbe.?exec.hasValue())

# Listeners. On the network of a node, the default ports may belong to etcd.
- name: hostNetwork
  expression: variables.spec.?hostNetwork.orValue(false)
- name: allPorts
  expression: >-
    {{- include "rollcall.policy.portsOf" "variables.allContainers" | nindent 4 }}
- name: taken
  expression: >-
    variables.allPorts.map(p, int(p.containerPort)) + variables.probes.map(p, int(p.port)) + [variables.port]
    + (variables.hostNetwork ? [2379, 2381] : [])
- name: agentPort
  expression: >-
    variables.given[?'rollcall.dev/agent-port'].optMap(text, [int(dyn(text))]).orValue({{ toJson $sidecar.agentPorts }})
      .filter(port, !(port in variables.taken))[?0].orValue(0)
- name: metricsPort
  expression: >-
    variables.given[?'rollcall.dev/metrics-port'].optMap(text, [int(dyn(text))]).orValue({{ toJson $sidecar.metricsPorts }})
      .filter(port, !(port in variables.taken) && port != variables.agentPort)[?0].orValue(0)

# Credentials, resources and the drain
- name: user
  expression: >-
    variables.given[?'rollcall.dev/user'].orValue(
      dyn({{ toJson ($sidecar.users | default list) }}).filter(user, variables.service.matches(user.pattern))[?0].name
        .orValue('rollcall.dev/secret' in variables.given ? variables.service : ''))
{{- range $kind := list "request" "limit" }}
{{- $defaults := get $sidecar.container.resources (print $kind "s") }}
- name: {{ $kind }}sGiven
  expression: >-
    {
      {{- range $name := keys $defaults | concat (list "cpu" "memory") | uniq | sortAlpha }}
      ?'{{ $name }}': variables.given[?'rollcall.dev/{{ $name }}-{{ $kind }}'].optMap(text, string(text))
        {{- with get $defaults $name }}.or(optional.of({{ include "rollcall.text" . }})){{ end }},
      {{- end }}
    }
{{- end }}
# The agent keeps the class of a guaranteed pod, and has a CPU limit if all others have. It shares pod-level resources.
- name: shared
  expression: size(variables.spec.?resources.?requests.orValue({})) + size(variables.spec.?resources.?limits.orValue({})) > 0
- name: limited
  expression: "!variables.shared && variables.allContainers.all(c, c.?resources.?limits.?cpu.hasValue())"
- name: guaranteed
  expression: >-
    variables.limited && variables.allContainers.all(c, ['cpu', 'memory'].all(name, name in c.resources.limits
      && quantity(string(c.resources.?requests[?name].orValue(c.resources.limits[name]))) == quantity(string(c.resources.limits[name]))))
- name: limits
  expression: >-
    {
      {{- range $name := keys $sidecar.container.resources.limits | sortAlpha }}
      {{- if ne $name "cpu" }}
      '{{ $name }}': variables.limitsGiven['{{ $name }}'],
      {{- end }}
      {{- end }}
      ?'cpu': variables.limitsGiven.?cpu.or(!variables.limited ? optional.none() : optional.of(
        quantity(variables.requestsGiven.cpu).isLessThan(quantity('{{ $sidecar.cpuLimit }}')) ? '{{ $sidecar.cpuLimit }}' : variables.requestsGiven.cpu))
    }
- name: requests
  expression: >-
    variables.requestsGiven.transformMap(name, given,
      !(name in ['cpu', 'memory']) || 'rollcall.dev/' + name + '-request' in variables.given ? given
      : variables.shared ? '0' : variables.guaranteed ? variables.limits[name] : given)
- name: drainSeconds
  expression: "variables.port == 0 ? 0 : int(variables.given[?'rollcall.dev/drain-seconds'].orValue('{{ $sidecar.drainSeconds }}'))"

# The first reason to refuse the pod; empty for none.
- name: problem
  expression: >-
    variables.service == '' ? {{ quote $problems.service }}
    : size(variables.malformed) > 0 ? variables.malformed.join('; ')
    : variables.hasAgent ? ''
    : size(variables.given[?'rollcall.dev/meta'].orValue('').split(',')) > 64 ? {{ quote $problems.meta }}
    : size(variables.containers) == 0 ? {{ quote $problems.container }}
    : variables.probes.exists(p, p.port == 0) ? {{ quote $problems.probePort }}
    : variables.port == 0 && !(variables.choice in ['', 'none']) ? {{ quote $problems.port }}
    : variables.port == 0 && variables.choice == '' && variables.spec.restartPolicy == 'Always' ? {{ quote $problems.noPort }}
    : variables.port == 0 && ['tags', 'meta', 'weight', 'warm-up', 'ttl', 'check'].exists(name, 'rollcall.dev/' + name in variables.given)
      ? {{ quote $problems.unregistered }}
    : variables.port != 0 && size(variables.names) > 32 ? {{ quote $problems.manyPorts }}
    : !variables.isTcp && size(variables.probes) + size(variables.reporting) == 0 && variables.check == '' ? {{ quote $problems.noCheck }}
    : variables.usedProbes.exists(p, has(p.probe.httpGet) && p.action.?httpHeaders.orValue([]) != variables.headers)
      ? {{ quote $problems.headers }}
    : variables.agentPort < 1024 ? {{ quote $problems.agentPort }}
    : variables.metricsPort < 1024 ? {{ quote $problems.metricsPort }}
    {{- if not .root.Values.join }}
    : variables.spec.dnsPolicy == 'Default' || variables.hostNetwork && variables.spec.dnsPolicy == 'ClusterFirst' ? {{ quote $problems.dns }}
    {{- end }}
    {{- if $sidecar.volumes }}
    : ['user', 'secret', 'certificates'].exists(name, 'rollcall.dev/' + name in variables.given) ? {{ quote $problems.credentials }}
    {{- end }}
    {{- if (.root.Values.auth).enabled }}
    : variables.user == '' ? {{ quote $problems.user }}
    {{- end }}
    : quantity(variables.limits.memory).isLessThan(quantity('{{ $sidecar.minMemory }}')) ? {{ quote $problems.minMemory }}
    : quantity(variables.limits.memory).isLessThan(quantity(variables.requests.memory)) ? {{ quote $problems.memory }}
    : has(variables.limits.cpu) && quantity(variables.limits.cpu).isLessThan(quantity(variables.requests.cpu)) ? {{ quote $problems.cpu }}
    : ''
{{- end }}
