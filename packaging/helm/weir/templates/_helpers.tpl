{{- define "weir.selectorLabels" -}}
app.kubernetes.io/name: weir
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end }}

{{- define "weir.labels" -}}
{{ include "weir.selectorLabels" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- end }}

{{/* The DNS domain of the pods. */}}
{{- define "weir.domain" -}}
{{ .Release.Name }}.{{ .Release.Namespace }}.svc
{{- end }}

{{/* A random id would change with every upgrade, and the nodes would reject their volumes. */}}
{{- define "weir.clusterId" -}}
{{- $hash := include "weir.domain" . | sha256sum }}
{{- .Values.clusterId | default (regexReplaceAll "^(.{8})(.{4})(.{4})(.{4})(.{12}).*" $hash "$1-$2-$3-$4-$5") }}
{{- end }}

{{/* The configuration keys that all nodes share, as YAML. The user's keys take precedence. */}}
{{- define "weir.config" -}}
{{- $domain := include "weir.domain" . }}
{{- $initial := list }}
{{- $added := list }}
{{- range $index := until (int .Values.replicas) }}
  {{- $id := add1 $index }}
  {{- $address := printf "%s-%d.%s:9402" $.Release.Name $id $domain }}
  {{- if le $id (int $.Values.initialVoters) }}
    {{- $initial = append $initial (printf "%d@%s" $id $address) }}
  {{- else }}
    {{- $added = append $added $address }}
  {{- end }}
{{- end }}
{{- $config := dict
  "cluster.id" (include "weir.clusterId" .)
  "cluster.initial.nodes" (join "," $initial)
  "internal.advertised.address" (printf "%s-$(WEIR_NODE_ID).%s:9402" .Release.Name $domain)
  "metrics.address" "0.0.0.0:9403"
  "console.allowed.hosts" (printf "%s-bootstrap.%s.svc" .Release.Name .Release.Namespace) }}
{{- with $added }}
  {{- $_ := set $config "cluster.bootstrap" (join "," .) }}
{{- end }}
{{- if .Values.tls.enabled }}
  {{- $_ := set $config "tls.dir" "/etc/weir/tls/node-$(WEIR_NODE_ID)" }}
{{- end }}
{{- range $key, $value := .Values.config }}
  {{- /* Helm reads numbers as floats, and would print 10485760 as 1.048576e+07. */}}
  {{- $_ := set $config $key (kindIs "string" $value | ternary $value (toJson $value)) }}
{{- end }}
{{- if not .Values.tls.enabled }}
  {{- $_ := set $config "insecure.listeners" "true" }}
{{- end }}
{{- toYaml $config }}
{{- end }}
