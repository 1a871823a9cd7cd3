{{- define "kvnode.labels" -}}
app.kubernetes.io/name: kvnode
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "kvnode.domain" -}}
{{ .Release.Name }}-peers.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{- define "kvnode.scheme" -}}
{{ if .Values.tls.secretName }}https{{ else }}http{{ end }}
{{- end }}

{{/* The addresses of the initial members. Takes the context, a prefix and a port. */}}
{{- define "kvnode.addresses" -}}
{{- $top := first . }}
{{- range $i := until (int $top.Values.initialReplicas) }}
{{- if $i }},{{ end }}
{{- index $ 1 }}{{ $top.Release.Name }}-{{ $i }}.{{ include "kvnode.domain" $top }}:{{ last $ }}
{{- end }}
{{- end }}

{{/* YAML reads `off` as false. Without toJson, 1572864 would become 1.572864e+06. */}}
{{- define "kvnode.optionValue" -}}
{{- if kindIs "string" . }}{{ . }}
{{- else if kindIs "bool" . }}{{ ternary "on" "off" . }}
{{- else if kindIs "slice" . }}{{ join "," . }}
{{- else }}{{ toJson . }}
{{- end }}
{{- end }}

{{/* What all pods have in common. */}}
{{- define "kvnode.pod" -}}
automountServiceAccountToken: false
enableServiceLinks: false
{{- with .Values.podSpec }}
{{ toYaml . }}
{{- end }}
volumes:
{{- range $name, $x := pick .Values "tls" "tokens" "users" }}
{{- with $x.secretName }}
  - name: {{ $name }}
    secret: {secretName: {{ quote . }}, defaultMode: 0440}
{{- end }}
{{- end }}
{{- end }}

{{- define "kvnode.secretMounts" -}}
{{- range $name, $x := pick .Values "tls" "tokens" }}
{{- if $x.secretName }}
- {name: {{ $name }}, mountPath: /mnt/{{ $name }}, readOnly: true}
{{- end }}
{{- end }}
{{- end }}

{{/* Only kvctl gets the password. It needs none if it has a token. */}}
{{- define "kvnode.loginMount" -}}
{{- if dig "users" "secretName" "" .Values.AsMap }}
- {name: users, mountPath: /mnt/users, readOnly: true}
{{- end }}
{{- end }}

{{- define "kvnode.login" -}}
{{- if and (include "kvnode.loginMount" .) (not .Values.tokens.secretName) }}
- --login=/mnt/users
{{- end }}
{{- end }}

{{- define "kvnode.memberMounts" -}}
- {name: data, mountPath: /mnt/data}
{{- if .Values.backups.enabled }}
- {name: backups, mountPath: /mnt/backups}
{{- end }}
{{- include "kvnode.secretMounts" . }}
{{- end }}

{{- define "kvnode.container" -}}
image: "{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}"
imagePullPolicy: {{ .Values.image.pullPolicy }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
{{- end }}

{{/* With these, kvctl needs no options in any container. */}}
{{- define "kvnode.env" -}}
- {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
- {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
- {name: DOMAIN, value: {{ include "kvnode.domain" . }}}
- name: KVCTL_ENDPOINTS
  value: {{ include "kvnode.addresses" (list . (print (include "kvnode.scheme" .) "://") 9121) }}
{{- if .Values.tls.secretName }}
- {name: KVCTL_TLS_CA, value: /mnt/tls/ca.crt}
- {name: KVCTL_TLS_CERT, value: /mnt/tls/tls.crt}
- {name: KVCTL_TLS_KEY, value: /mnt/tls/tls.key}
{{- end }}
{{- with .Values.tokens.secretName }}
- {name: KVCTL_TOKEN, valueFrom: {secretKeyRef: {name: {{ quote . }}, key: admin.token}}}
{{- end }}
{{- end }}

{{/* The kubelet has no client certificate. */}}
{{- define "kvnode.live" -}}
{{- if .Values.tls.clientAuth -}}
tcpSocket: {port: client}
{{- else -}}
httpGet: {path: /livez, port: client, scheme: {{ include "kvnode.scheme" . | upper }}}
{{- end }}
{{- end }}

{{- define "kvnode.claim" -}}
accessModes: [ReadWriteOnce]
resources: {requests: {storage: {{ .size }}}}
{{- with .storageClass }}
storageClassName: {{ quote . }}
{{- end }}
{{- end }}
