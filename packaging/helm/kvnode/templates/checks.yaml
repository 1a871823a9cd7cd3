{{- $initial := int .Values.initialReplicas }}
{{- $replicas := int .Values.replicas }}
{{- if or (lt $initial 1) (lt $replicas $initial) }}
{{- fail "replicas must be at least initialReplicas, and that at least 1" }}
{{- end }}
{{- if and (eq $initial 1) (gt $replicas 1) (not (get .Values.options "cluster-id")) }}
{{- fail "set options.cluster-id before a single member grows; otherwise pod 0 could begin a second cluster after losing its volume" }}
{{- end }}
{{- if and .Values.tls.clientAuth (not .Values.tls.secretName) }}
{{- fail "tls.clientAuth needs tls.secretName" }}
{{- end }}
{{- if and .Values.backups.restore (not .Values.backups.enabled) }}
{{- fail "backups.restore needs backups.enabled" }}
{{- end }}
{{- range $name, $_ := pick .Values.options "id" "cluster" "join" "port" "data-dir" "config" }}
{{- fail (printf "options.%s is set by the chart" $name) }}
{{- end }}
{{- range $name, $value := dict "options.cluster-id" (get .Values.options "cluster-id") "image.tag" .Values.image.tag }}
{{- /* Options are written with toJson, which keeps the digits of a number below 2^53. */}}
{{- $isExact := and (ne $name "image.tag") (regexMatch "^[1-8][0-9]{15}$" (toJson $value)) }}
{{- if and (kindIs "float64" $value) (contains "e" (toString $value)) (not $isExact) }}
{{- fail (printf "put %s in quotes; YAML reads it as a number" $name) }}
{{- end }}
{{- end }}
{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace .Release.Name }}
{{- if ne $initial (int (dig "metadata" "annotations" "kvnode/initial-replicas" $initial .)) }}
{{- fail "initialReplicas cannot change" }}
{{- end }}
{{- end }}
