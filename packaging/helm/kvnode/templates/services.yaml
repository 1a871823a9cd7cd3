apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "kvnode.labels" . | nindent 4 }}
spec:
  selector: {{- include "kvnode.labels" . | nindent 4 }}
  ports:
    - {name: client, port: 9121}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-peers
  labels: {{- include "kvnode.labels" . | nindent 4 }}
spec:
  clusterIP: None
  # Members have to find each other to become ready.
  publishNotReadyAddresses: true
  selector: {{- include "kvnode.labels" . | nindent 4 }}
  ports:
    - {name: client, port: 9121}
    - {name: peer, port: 9021}
