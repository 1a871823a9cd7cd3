{{- /*
Members are removed before their pods go, since the majority may need them. And afterwards,
for a pod that was replaced in between and has added itself again. After an installation,
old volumes may have brought back a larger cluster.
*/}}
{{- range $job, $hooks := dict "shrink" "pre-upgrade,pre-rollback,post-upgrade,post-rollback" "check" "post-install" }}
{{- with $ }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ .Release.Name }}-{{ $job }}
  labels: {{- include "kvnode.labels" . | nindent 4 }}
  annotations:
    helm.sh/hook: {{ $hooks }}
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  activeDeadlineSeconds: 240
  template:
    spec:
      {{- include "kvnode.pod" . | nindent 6 }}
      restartPolicy: Never
      containers:
        - name: shrink
          {{- include "kvnode.container" . | nindent 10 }}
          command:
            - kvctl
            - pod
            - shrink
            - {{ quote .Release.Name }}
            - --domain=$(DOMAIN)
            - --replicas={{ .Values.replicas }}
            {{- if eq $job "shrink" }}
            - --may-be-down
            {{- else if not (or .Values.tokens.secretName .Values.users.secretName) }}
            - --may-be-refused
            {{- end }}
            {{- include "kvnode.login" . | indent 12 }}
          env:
            {{- include "kvnode.env" . | nindent 12 }}
          resources:
            requests: {cpu: 10m, memory: 64Mi}
            limits: {memory: 64Mi}
          volumeMounts:
            {{- include "kvnode.secretMounts" . | indent 12 }}
            {{- include "kvnode.loginMount" . | indent 12 }}
{{- end }}
{{- end }}
