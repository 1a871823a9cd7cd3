{{- $scheme := include "kvnode.scheme" . -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "kvnode.labels" . | nindent 4 }}
  annotations:
    kvnode/initial-replicas: {{ quote .Values.initialReplicas }}
spec:
  # The template does not depend on this, so a change of size restarts no pod.
  replicas: {{ .Values.replicas }}
  serviceName: {{ .Release.Name }}-peers
  # No member is ready before the others have started.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {{- include "kvnode.labels" . | nindent 6 }}
  template:
    metadata:
      labels: {{- include "kvnode.labels" . | nindent 8 }}
      annotations: {{- toYaml .Values.podAnnotations | nindent 8 }}
    spec:
      {{- include "kvnode.pod" . | nindent 6 }}
      affinity:
        {{- with .Values.affinity }}
        {{- toYaml . | nindent 8 }}
        {{- else }}
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {{- include "kvnode.labels" . | nindent 20 }}
        {{- end }}
      initContainers:
        - name: configure
          {{- include "kvnode.container" . | nindent 10 }}
          command:
            - kvctl
            - pod
            - prepare
            - $(POD_NAME)
            - --address=$(POD_NAME).$(DOMAIN):9021
            - --cluster={{ include "kvnode.addresses" (list . "" 9021) }}
            - --volume=/mnt/data
            {{- with .Values.backups.restore }}
            - {{ print "--restore=/mnt/backups/" . | quote }}
            {{- end }}
            {{- include "kvnode.login" . | indent 12 }}
          env:
            {{- include "kvnode.env" . | nindent 12 }}
          resources: {{- toYaml .Values.resources | nindent 12 }}
          volumeMounts:
            {{- include "kvnode.memberMounts" . | nindent 12 }}
            {{- include "kvnode.loginMount" . | indent 12 }}
      containers:
        - name: kvnode
          {{- include "kvnode.container" . | nindent 10 }}
          command:
            - kvnode
            - --config=/mnt/data/kvnode.conf
            - --data-dir=/mnt/data/member
            {{- if .Values.backups.enabled }}
            - --backup-dir=/mnt/backups
            {{- end }}
            {{- if .Values.tls.secretName }}
            - --tls-cert=/mnt/tls/tls.crt
            - --tls-key=/mnt/tls/tls.key
            - --tls-ca=/mnt/tls/ca.crt
            {{- end }}
            {{- if .Values.tls.clientAuth }}
            - --tls-client-ca=/mnt/tls/ca.crt
            {{- end }}
            {{- if .Values.tokens.secretName }}
            - --tokens=/mnt/tokens/tokens
            {{- end }}
            {{- range $name, $value := .Values.options }}
            {{- if not (has (toJson $value) (list "null" "[]")) }}
            - {{ printf "--%s=%s" $name (include "kvnode.optionValue" $value) | quote }}
            {{- end }}
            {{- end }}
          env:
            {{- include "kvnode.env" . | nindent 12 }}
            - {name: KVNODE_NAME, value: $(POD_NAME)}
            - {name: KVNODE_ADVERTISE_CLIENT_URLS, value: "{{ $scheme }}://$(POD_NAME).$(DOMAIN):9121"}
          ports:
            - {name: client, containerPort: 9121}
            - {name: peer, containerPort: 9021}
          # A member first reads and checks its log, which may take minutes.
          startupProbe:
            {{- include "kvnode.live" . | nindent 12 }}
            periodSeconds: 2
            failureThreshold: 1800
          livenessProbe:
            {{- include "kvnode.live" . | nindent 12 }}
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            {{- if .Values.tls.clientAuth }}
            exec:
              command: [sh, -c, 'exec kvctl health --timeout 1s --endpoints "$KVNODE_ADVERTISE_CLIENT_URLS"']
            {{- else }}
            httpGet: {path: /readyz, port: client, scheme: {{ upper $scheme }}}
            {{- end }}
            periodSeconds: 2
            timeoutSeconds: 2
          resources: {{- toYaml .Values.resources | nindent 12 }}
          volumeMounts: {{- include "kvnode.memberMounts" . | nindent 12 }}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {{- include "kvnode.claim" .Values.data | nindent 8 }}
    {{- if .Values.backups.enabled }}
    - metadata: {name: backups}
      spec: {{- include "kvnode.claim" .Values.backups | nindent 8 }}
    {{- end }}
