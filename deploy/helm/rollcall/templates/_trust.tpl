{{/*
How voters and agents prove themselves. Takes the root context.

  accounts      by their ServiceAccounts, to the cluster's own authority
  certificates  by the Secret in the value of that name
  plain         not at all, or only by passwords

Voters keep the form with which they were installed, so this fails before an upgrade would stop them.
*/}}
{{- define "rollcall.trust" -}}
{{- $values := .Values }}
{{- $insecure := toString $values.insecure }}
{{- if eq (toString ($values.environment).ROLLCALL_INSECURE) "true" }}{{ $insecure = "true" }}{{ end }}
{{- $installed := "" }}
{{- if $values.voters }}{{ $installed = include "rollcall.installedTrust" . }}{{ end }}
{{- $form := "accounts" }}
{{- if $values.certificates }}
  {{- $form = "certificates" }}
{{- else if or (eq $insecure "true") (and (eq $installed "plain") (ne $insecure "false")) (not (or $values.voters $values.votersOf)) }}
  {{- $form = "plain" }}
{{- end }}
{{- if and (eq $installed "accounts") (ne $form "accounts") }}
  {{- fail "the installed voters have their own authority, and cannot change that: remove the values certificates and insecure" }}
{{- end }}
{{- if eq $form "accounts" }}
  {{- if and $installed (ne $installed "accounts") }}
    {{- $steps := dict "plain" "set insecure=true" "certificates" "set certificates as before" "volumes" "set certificates as before, or insecure=true" }}
    {{- fail (printf "the stores of this release have no authority of their own: %s. docs/reference/kubernetes.md says how to move them" (get $steps $installed)) }}
  {{- end }}
  {{- if ($values.auth).enabled }}
    {{- fail "auth.enabled is for a release with certificates or insecure=true: remove it, and list the pods' accounts in serviceAccounts" }}
  {{- end }}
{{- else if or $values.serviceAccounts $values.votersOf }}
  {{- fail "serviceAccounts and votersOf have no effect with certificates, or in a release without TLS: remove them" }}
{{- end }}
{{- if and $values.votersOf (or $values.voters $values.serviceAccounts ($values.sync).enabled) }}
  {{- fail "votersOf needs voters=0: set serviceAccounts and sync in the release that has the voters" }}
{{- end }}
{{- $form }}
{{- end }}

{{/* The form of the installed voters; "volumes" if only volumes without an authority are left; empty for none, or without a cluster. */}}
{{- define "rollcall.installedTrust" -}}
{{- $name := include "rollcall.name" . }}
{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
  {{- $form := get .spec.selector.matchLabels "rollcall.dev/trust" | default "plain" }}
  {{- range (first .spec.template.spec.containers).env }}
    {{- if eq .name "ROLLCALL_CERTS_DIR" }}{{ $form = "certificates" }}{{ end }}
  {{- end }}
  {{- $form }}
{{- else }}
  {{- /* A claim has the labels of its StatefulSet's selector. */}}
  {{- $labels := dig "metadata" "labels" dict (lookup "v1" "PersistentVolumeClaim" .Release.Namespace (printf "data-%s-0" $name)) }}
  {{- if hasKey $labels "app.kubernetes.io/instance" }}{{ get $labels "rollcall.dev/trust" | default "volumes" }}{{ end }}
{{- end }}
{{- end }}

{{/* NAMESPACE/NAME of the release whose voters admit pods by their ServiceAccounts; empty in the other forms. */}}
{{- define "rollcall.votersOf" -}}
{{- if eq (include "rollcall.trust" .) "accounts" }}{{ .Values.votersOf | default (include "rollcall.release" .) }}{{ end }}
{{- end }}

{{/* The volume with which an agent proves its ServiceAccount. Takes NAMESPACE/NAME of the voters. */}}
{{- define "rollcall.accountVolume" -}}
- name: rollcall-account
  projected:
    sources:
      # The voters get only this token, which the API server does not accept.
      - serviceAccountToken: { path: token, audience: "rollcall:{{ . }}", expirationSeconds: 600 }
      - serviceAccountToken: { path: api-token }
      - configMap: { name: kube-root-ca.crt, items: [{ key: ca.crt, path: ca.crt }] }
{{- end }}

{{/* The volumes that "rollcall.agent" needs with "votersOf". Takes that value. */}}
{{- define "rollcall.agentVolumes" -}}
{{ include "rollcall.accountVolume" . }}
- { name: rollcall-data, emptyDir: { medium: Memory } }
{{- end }}
