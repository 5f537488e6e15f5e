{{- $api := include "rollcall.injectionApi" . }}
{{- if $api }}
{{- $values := .Values.injection | default dict }}
{{- $sidecar := include "rollcall.sidecar" . | fromYaml }}
{{- $name := printf "%s.%s.rollcall.dev" (include "rollcall.name" .) .Release.Namespace }}
{{- $isDefault := $values.default }}
{{- if not (kindIs "bool" $isDefault) }}
  {{- $isDefault = true }}
  {{- if not $values.namespaceSelector }}
    {{- $defaults := list }}
    {{- range (lookup $api "MutatingAdmissionPolicy" "" "").items }}
      {{- if eq (dig "labels" "rollcall.dev/default" "" .metadata) "true" }}{{ $defaults = append $defaults .metadata.name }}{{ end }}
    {{- end }}
    {{- $isDefault = or (not $defaults) (has $name $defaults) }}
  {{- end }}
{{- end }}
{{- $variables := include "rollcall.policy.variables" (dict "root" . "sidecar" $sidecar "isDefault" $isDefault) }}
# Adds the agent. It leaves a pod with a problem alone, because only a validating policy can refuse it with a message.
apiVersion: {{ $api }}
kind: MutatingAdmissionPolicy
metadata:
  name: {{ $name }}
  labels:
    {{- include "rollcall.labels" . | nindent 4 }}
    rollcall.dev/default: {{ quote $isDefault }}
spec:
  failurePolicy: Fail
  reinvocationPolicy: IfNeeded
  matchConstraints:
    {{- include "rollcall.policy.match" (dict "root" . "operations" (list "CREATE")) | nindent 4 }}
  variables:
    {{- $variables | nindent 4 }}

    # The kubelet expands $(NAME) in arguments and variables, so each $ of the pod's own texts is doubled.
    - name: probeUrls
      expression: >-
        variables.usedProbes.map(p,
          (has(p.probe.httpGet) ? p.action.scheme.lowerAscii() : has(p.probe.grpc) ? 'grpc' : 'tcp') + '://'
          + p.action.?host.optMap(host, (host.contains(':') ? '[' + host + ']' : host).replace('$', '$$')).orValue('[$(POD_IP)]')
          + ':' + string(p.port)
          + (has(p.probe.httpGet) ? (p.action.path.startsWith('/') ? '' : '/') + p.action.path.replace(' ', '%20')
            : has(p.probe.grpc) ? '/' + p.action.?service.orValue('') : '').replace('$', '$$'))
    - name: execChecks
      expression: >-
        variables.reporting.map(c, {{ toRawJson $sidecar.execProbe.check }} + ' /probes/' + c.name + ' '
          + string(c.readinessProbe.periodSeconds + 2 * c.readinessProbe.timeoutSeconds + {{ $sidecar.execProbe.slack }}))
    - name: timings
      expression: variables.usedProbes.map(p, dyn(p.probe)) + variables.reporting.map(c, dyn(c.readinessProbe))
    # The probes of other containers say nothing about the registered port, and the result of an exec probe outlasts a crash.
    - name: needsPortCheck
      expression: >-
        variables.isTcp && size(variables.timings) > 0
        && !variables.usedProbes.exists(p, size(variables.containers) == 1 || variables.port == p.port || variables.port in p.covers)
    - name: checks
      expression: >-
        variables.check != ''
        ? [variables.check.replace('$', '$$').replace('://:', '://[$(POD_IP)]:', variables.check.matches('^[a-z]+://:') ? 1 : 0)]
        : variables.probeUrls + variables.execChecks + (variables.needsPortCheck ? ['tcp://[$(POD_IP)]:' + string(variables.port)] : [])
    # Three failures are also the agent's default, with which one refused connection is enough.
    - name: args
      expression: >-
        ['agent'] + variables.checks.map(url, '--check=' + url)
        + (variables.checks.exists(url, url.startsWith('http')) ? ['--check-status=200-399'] : [])
        + (variables.checks.exists(url, url.matches('^(https|tls|grpcs):')) ? ['--check-tls-verify=false'] : [])
        + variables.timings[?0].optMap(timing, [
            '--check-interval=' + string([86400, int(timing.periodSeconds)].min()) + 's',
            '--check-timeout=' + string([3600, (variables.timings.map(p, int(p.timeoutSeconds))
              + variables.reporting.map(c, {{ $sidecar.execProbe.slack }})).max()].min()) + 's',
            '--check-rise=' + string([100, int(timing.successThreshold)].min())]
          + (timing.failureThreshold == 3 ? [] : ['--check-fall=' + string([100, int(timing.failureThreshold)].min())])
          + (variables.usedProbes.exists(p, has(p.probe.httpGet)) && !variables.headers.exists(h, h.name.lowerAscii() == 'user-agent')
            ? ['--check-header=User-Agent: {{ $sidecar.userAgent }}'] : [])
          + variables.headers.map(h, ('--check-header=' + h.name + ': ' + h.value).replace('$', '$$'))).orValue([])
    - name: certificates
      expression: >-
        variables.given[?'rollcall.dev/certificates'].orValue({{ toJson (.Values.certificates | default "") }})
    # Those with an empty value are not set.
    - name: settings
      expression: >-
        {
          'ROLLCALL_LISTEN_CLIENT_URLS': 'http://localhost:' + string(variables.agentPort),
          'ROLLCALL_ENDPOINTS': 'http://localhost:' + string(variables.agentPort),
          'ROLLCALL_LISTEN_METRICS_URLS': 'http://0.0.0.0:' + string(variables.metricsPort),
          'ROLLCALL_APP_NAME': string(variables.service),
          'ROLLCALL_APP_ADDRESS': '$(POD_IP)',
          'ROLLCALL_APP_PORT': ([string(variables.port)] + variables.names.map(name,
            string(name) + '=' + string(variables.tcp.filter(p, p.?name.orValue('') == name)[0].containerPort))).join(','),
          'ROLLCALL_CERTS_DIR': variables.certificates == '' ? '' : '/certificates',
          'ROLLCALL_AGENT_USER': string(variables.user),
          'ROLLCALL_AGENT_PASSWORD_FILE': variables.user == '' ? '' : '/password/password',
          {{- range $annotation, $rule := $sidecar.annotations }}
          {{- with $rule.variable }}
          '{{ . }}': variables.given[?'rollcall.dev/{{ $annotation }}'].orValue('').replace('$', '$$'),
          {{- end }}
          {{- end }}
        }
    - name: env
      expression: >-
        ({{ include "rollcall.cel" $sidecar.env }}.filter(v, variables.settings[?v.name].orValue('') == '')
          + {{ toJson $sidecar.settings }}.filter(name, variables.settings[name] != '')
            .map(name, dyn({'name': name, 'value': variables.settings[name]})))
        .filter(v, variables.port != 0 || !v.name.startsWith('ROLLCALL_APP_'))
    # With both ports declared, the scheduler keeps two agents with the same ports off the network of one node.
    - name: ports
      expression: >-
        [{
          'containerPort': dyn(variables.metricsPort),
          'name': dyn(variables.allPorts.exists(p, p.?name.orValue('') == 'rollcall-agent') ? '' : 'rollcall-agent')
        }] + (variables.hostNetwork ? [{'containerPort': dyn(variables.agentPort)}] : [])
    - name: podVolumes
      expression: >-
        (variables.certificates == '' ? [] : [{'name': dyn('rollcall-certificates'), 'secret': dyn({
          'secretName': dyn(variables.certificates), 'items': dyn({{ toJson $sidecar.certificates.items }})})}])
        + (variables.user == '' ? [] : [{'name': dyn('rollcall-password'), 'secret': dyn({
          'secretName': variables.given[?'rollcall.dev/secret'].orValue('{{ $sidecar.secretPrefix }}' + variables.user)})}])
        + (size(variables.reporting) == 0 ? [] : [{{ include "rollcall.cel" $sidecar.execProbe.volume }}])
    - name: volumes
      expression: >-
        dyn({{ include "rollcall.cel" $sidecar.volumes }}) + dyn(variables.podVolumes)
    - name: mounts
      expression: >-
        dyn({{ include "rollcall.cel" $sidecar.mounts }}) + dyn(variables.podVolumes.map(v,
          {'name': dyn(v.name), 'mountPath': dyn(v.name.replace('rollcall-', '/')), 'readOnly': dyn(true)}))
    - name: imagePullSecrets
      expression: >-
        dyn({{ toJson (.Values.imagePullSecrets | default list) }}).map(name, {'name': name})
    # The indexes of the containers that get a hook. It only waits, because it also runs when a liveness probe restarts its container.
    - name: delayed
      expression: >-
        variables.spec.containers.transformList(i, c, variables.drainSeconds > 0
          && variables.spec.terminationGracePeriodSeconds > 0 && !c.?lifecycle.?preStop.hasValue(), i)
    - name: wrapped
      expression: variables.spec.containers.transformList(i, c, variables.reporting.exists(one, one.name == c.name), i)
  mutations:
    # An ApplyConfiguration cannot set atomic lists such as "args".
    - patchType: JSONPatch
      jsonPatch:
        expression: >-
          !variables.isMine || variables.hasAgent || variables.problem != '' ? [] :
          (has(object.metadata.annotations) ? [] : [JSONPatch{op: 'add', path: '/metadata/annotations', value: {}}])
          + ['initContainers', 'volumes', 'imagePullSecrets'].filter(field, !(field in variables.spec))
            .map(field, JSONPatch{op: 'add', path: '/spec/' + field, value: []})
          + [
            JSONPatch{op: 'add', path: '/metadata/annotations/rollcall.dev~1release', value: variables.release},
            JSONPatch{op: 'add', path: '/spec/initContainers/0', value: {{ include "rollcall.cel" (omit $sidecar.container "env" "ports" "volumeMounts") }}},
            JSONPatch{op: 'add', path: '/spec/initContainers/0/args', value: variables.args},
            JSONPatch{op: 'add', path: '/spec/initContainers/0/env', value: variables.env},
            JSONPatch{op: 'add', path: '/spec/initContainers/0/ports', value: variables.ports},
            JSONPatch{op: 'add', path: '/spec/initContainers/0/startupProbe/httpGet/port', value: variables.metricsPort},
            JSONPatch{op: 'add', path: '/spec/initContainers/0/livenessProbe/httpGet/port', value: variables.metricsPort},
            JSONPatch{op: 'add', path: '/spec/initContainers/0/readinessProbe/httpGet/port', value: variables.metricsPort},
            JSONPatch{op: 'add', path: '/spec/initContainers/0/readinessProbe/httpGet/path',
              value: '/livez?listed=' + variables.given[?'rollcall.dev/listing-timeout'].orValue('{{ $sidecar.listingTimeout }}')},
            JSONPatch{op: 'add', path: '/spec/initContainers/0/resources/requests', value: variables.requests},
            JSONPatch{op: 'add', path: '/spec/initContainers/0/resources/limits', value: variables.limits},
            JSONPatch{op: 'add', path: '/spec/initContainers/0/volumeMounts', value: variables.mounts},
            JSONPatch{op: 'add', path: '/spec/terminationGracePeriodSeconds',
              value: variables.spec.terminationGracePeriodSeconds + (size(variables.delayed) > 0 ? variables.drainSeconds : 0)}
          ]
          + variables.delayed.filter(i, !has(variables.spec.containers[i].lifecycle))
            .map(i, JSONPatch{op: 'add', path: '/spec/containers/' + string(i) + '/lifecycle', value: {}})
          + variables.delayed.map(i, JSONPatch{op: 'add', path: '/spec/containers/' + string(i) + '/lifecycle/preStop',
              value: {'sleep': {'seconds': variables.drainSeconds}}})
          + variables.wrapped.filter(i, !has(variables.spec.containers[i].volumeMounts))
            .map(i, JSONPatch{op: 'add', path: '/spec/containers/' + string(i) + '/volumeMounts', value: []})
          + variables.wrapped.map(i, JSONPatch{op: 'add', path: '/spec/containers/' + string(i) + '/volumeMounts/-',
              value: {{ include "rollcall.cel" $sidecar.execProbe.mount }}})
          + variables.wrapped.map(i, JSONPatch{op: 'add', path: '/spec/containers/' + string(i) + '/readinessProbe/exec/command',
              value: {{ toRawJson $sidecar.execProbe.wrapper }}
                + ['{{ $sidecar.execProbe.mount.mountPath }}/' + string(variables.spec.containers[i].name)]
                + variables.spec.containers[i].readinessProbe.exec.?command.orValue([])})
          {{- range list "volumes" "imagePullSecrets" }}
          + variables.{{ . }}.filter(item, !variables.spec.?{{ . }}.orValue([]).exists(own, own.?name.orValue('') == item.name))
            .map(item, JSONPatch{op: 'add', path: '/spec/{{ . }}/-', value: item})
          {{- end }}
---
apiVersion: {{ $api }}
kind: MutatingAdmissionPolicyBinding
metadata:
  name: {{ $name }}
  labels:
    {{- include "rollcall.labels" . | nindent 4 }}
spec:
  policyName: {{ $name }}
---
# It never refuses an update, which could keep a pod from being deleted.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: deny.{{ $name }}
  labels:
    {{- include "rollcall.labels" . | nindent 4 }}
spec:
  failurePolicy: Fail
  matchConstraints:
    {{- include "rollcall.policy.match" (dict "root" . "operations" (list "CREATE")) | nindent 4 }}
  variables:
    {{- $variables | nindent 4 }}
  validations:
    - expression: "!variables.isMine || variables.problem == ''"
      messageExpression: variables.problem
    # The client sees the refusal of only one release, so this one also says what it would object to.
    - expression: variables.hasAgent{{ if not $isDefault }} || variables.release == ''{{ end }}
      messageExpression: >-
        'the release "' + variables.release + '" has added no agent: '
        + (variables.problem == '' ? '' : variables.problem + '; otherwise ')
        + 'check the annotation rollcall.dev/release of the pod and its namespace, or try again if the release is new'
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: warn.{{ $name }}
  labels:
    {{- include "rollcall.labels" . | nindent 4 }}
spec:
  failurePolicy: Ignore
  matchConstraints:
    {{- include "rollcall.policy.match" (dict "root" . "operations" (list "CREATE" "UPDATE")) | nindent 4 }}
  variables:
    {{- $variables | nindent 4 }}
    - name: registers
      expression: request.operation == 'CREATE' && variables.isMine && variables.problem == '' && variables.port != 0
  validations:
    - expression: request.operation != 'CREATE' || variables.hasAgent || variables.release != ''
      message: "no release has added an agent: set the annotation rollcall.dev/release, for example to {{ $sidecar.release }}"
    - expression: request.operation != 'CREATE' || !variables.isMine || !variables.hasAgent || 'rollcall.dev/release' in variables.given
      message: the pod has its own container named rollcall, so its label and annotations of rollcall.dev have no effect
    - expression: "!variables.registers || variables.declared.all(p, !has(p.name) || p.name in variables.names)"
      message: only TCP ports whose names begin with a letter become named ports
    - expression: >-
        !variables.registers || variables.containers.all(c, c.?lifecycle.?preStop.?sleep.?seconds.orValue(0) >= variables.drainSeconds)
      messageExpression: >-
        'a container may get SIGTERM before clients have stopped using it: its preStop hook has to take at least '
        + string(variables.drainSeconds) + ' seconds, within the grace period'
    - expression: >-
        request.operation != 'UPDATE' || !variables.isMine
        || object.metadata.?labels[?'rollcall.dev/service'] == oldObject.metadata.?labels[?'rollcall.dev/service']
        && variables.rules.all(key, variables.given[?key] == oldObject.metadata.?annotations[?key])
      message: "the label and the annotations of rollcall.dev take effect only when a pod is created: replace the pod"
{{- range list "Deny" "Warn" }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ lower . }}.{{ $name }}
  labels:
    {{- include "rollcall.labels" $ | nindent 4 }}
spec:
  policyName: {{ lower . }}.{{ $name }}
  validationActions: [{{ . }}]
{{- end }}
{{- end }}
