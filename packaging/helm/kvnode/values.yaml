image:
  repository: kvnode
  # By default the version of the chart.
  tag: ""
  pullPolicy: IfNotPresent

# The number of members. Change it with `helm upgrade`, not with `kubectl scale`.
replicas: 3
# How many of them bootstrap the cluster. This cannot change, and they are never removed.
initialReplicas: 3

# Options of kvnode, without dashes. Values may contain $(POD_NAME) and $(POD_IP).
options:
  host: 0.0.0.0
  listen: 0.0.0.0:9021

tls:
  # A Secret with tls.crt, tls.key and ca.crt, for both peers and clients.
  secretName: ""
  # Whether clients need a certificate of that authority.
  clientAuth: false

tokens:
  # A Secret with `tokens`, the file for --tokens, and `admin.token`, one of its tokens,
  # with which the chart adds and removes members.
  secretName: ""

users:
  # For a cluster with users and without tokens: a Secret with `username` and `password` of
  # a user with the role root, as whom the chart adds and removes members.
  secretName: ""

# Kubernetes does not allow changes to the volumes of a StatefulSet.
data:
  size: 8Gi
  storageClass: ""

# A second volume for each member. It must hold one backup more than the option backup-keep
# (24 by default), so 16Gi are enough for a store of about 600Mi.
backups:
  enabled: true
  size: 16Gi
  storageClass: ""
  # The name of a backup on the volume of pod 0, which restores it if it has no data.
  restore: ""

# The memory limit determines how many keys the store can have.
resources:
  requests: {cpu: 100m, memory: 1Gi}
  limits: {memory: 1Gi}

clusterDomain: cluster.local
podAnnotations: {}

# Further fields for the spec of all pods, such as nodeSelector, tolerations,
# imagePullSecrets or priorityClassName.
podSpec:
  securityContext:
    runAsNonRoot: true
    runAsUser: 10001
    runAsGroup: 10001
    fsGroup: 10001
    fsGroupChangePolicy: OnRootMismatch
    seccompProfile: {type: RuntimeDefault}

# By default, members prefer different nodes.
affinity: {}
