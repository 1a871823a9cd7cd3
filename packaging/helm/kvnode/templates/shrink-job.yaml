apiVersion: batch/v1
kind: Job
metadata:
  name: {{ .Release.Name }}-shrink
  labels: {{- include "kvnode.labels" . | nindent 4 }}
  annotations:
    # Before the pods go, since the majority may need them. And afterwards, for a pod that
    # was replaced in between and has added itself again.
    helm.sh/hook: pre-upgrade,pre-rollback,post-upgrade,post-rollback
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
            - bash
            - -c
            - | {{- .Files.Get "files/shrink.sh" | trim | nindent 14 }}
          env:
            {{- include "kvnode.env" . | nindent 12 }}
            - {name: NAME, value: {{ quote .Release.Name }}}
            - {name: REPLICAS, value: {{ quote .Values.replicas }}}
          resources:
            requests: {cpu: 10m, memory: 64Mi}
            limits: {memory: 64Mi}
          volumeMounts: {{- include "kvnode.secretMounts" . | indent 12 }}
