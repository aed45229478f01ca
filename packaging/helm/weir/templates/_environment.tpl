{{/* The configuration keys that the chart sets unless the user does, as YAML. */}}
{{- define "weir.defaultConfig" -}}
{{- $name := include "weir.fullname" . }}
{{- $domain := include "weir.domain" . }}
{{- $initial := list }}
{{- $added := list }}
{{- range $index := until (int .Values.replicas) }}
  {{- $id := add1 $index }}
  {{- $address := printf "%s-%d.%s:9402" $name $id $domain }}
  {{- if le $id (int $.Values.initialVoters) }}
    {{- $initial = append $initial (printf "%d@%s" $id $address) }}
  {{- else }}
    {{- $added = append $added $address }}
  {{- end }}
{{- end }}
{{- with include "weir.clusterId" . }}
cluster.id: {{ quote . }}
{{- end }}
cluster.initial.nodes: {{ join "," $initial | quote }}
{{- with $added }}
cluster.bootstrap: {{ join "," . | quote }}
{{- end }}
internal.advertised.address: "{{ $name }}-$(WEIR_NODE_ID).{{ $domain }}:9402"
metrics.address: "0.0.0.0:9403"
console.allowed.hosts: "{{ include "weir.bootstrapHost" . }},{{ include "weir.registryHost" . }}"
# Always set, so that a source in envFrom, which the chart cannot read, does not change it.
insecure.listeners: "false"
{{- if .Values.tls.enabled }}
tls.dir: /etc/weir/tls/node-$(WEIR_NODE_ID)
{{- end }}
{{- end }}

{{- define "weir.variableOf" -}}
WEIR_{{ . | upper | replace "." "_" }}
{{- end }}

{{/*
A node's environment as a YAML map from each variable's name to its "value" or "valueFrom". The sources in ascending
precedence are the chart, env, config and secretConfig. Templates that depend on a key read it here, so that they agree
with the node wherever the user has set it.
*/}}
{{- define "weir.variables" -}}
{{- $variables := dict }}
{{- /* A variable is empty if the pod lacks the label, which a node treats as unset. */}}
{{- range $name, $label := dict "WEIR_NODE_ID" "apps.kubernetes.io/pod-index" "WEIR_BROKER_RACK" (.Values.zones).rackLabel }}
  {{- if $label }}
    {{- $field := dict "fieldPath" (printf "metadata.labels['%s']" $label) }}
    {{- $_ := set $variables $name (dict "valueFrom" (dict "fieldRef" $field)) }}
  {{- end }}
{{- end }}
{{- range $key, $value := include "weir.defaultConfig" . | fromYaml }}
  {{- $_ := set $variables (include "weir.variableOf" $key) (dict "value" $value) }}
{{- end }}
{{- with $secret := (.Values.tieredStorage).credentialsSecret }}
  {{- range list "AWS_ACCESS_KEY_ID" "AWS_SECRET_ACCESS_KEY" }}
    {{- $_ := set $variables . (dict "valueFrom" (dict "secretKeyRef" (dict "name" $secret "key" .))) }}
  {{- end }}
{{- end }}
{{- with (.Values.tieredStorage).region }}
  {{- $_ := set $variables "AWS_REGION" (dict "value" .) }}
{{- end }}
{{- range .Values.env }}
  {{- $_ := set $variables .name (omit . "name") }}
{{- end }}
{{- range $key, $value := .Values.config }}
  {{- /* Helm reads numbers as floats, and would print 10485760 as 1.048576e+07. */}}
  {{- $text := kindIs "string" $value | ternary $value (toJson $value) }}
  {{- $_ := set $variables (include "weir.variableOf" $key) (dict "value" $text) }}
{{- end }}
{{- range $key, $reference := .Values.secretConfig }}
  {{- $_ := set $variables (include "weir.variableOf" $key) (dict "valueFrom" (dict "secretKeyRef" $reference)) }}
{{- end }}
{{- if not .Values.tls.enabled }}
  {{- $_ := set $variables "WEIR_INSECURE_LISTENERS" (dict "value" "true") }}
{{- end }}
{{- toYaml $variables }}
{{- end }}

{{/* The container's env list. $(NAME) refers only to earlier entries, so the pod's labels and env come first. */}}
{{- define "weir.env" -}}
{{- $variables := include "weir.variables" . | fromYaml }}
{{- $names := list "WEIR_NODE_ID" }}
{{- if ($variables.WEIR_BROKER_RACK).valueFrom }}
  {{- $names = append $names "WEIR_BROKER_RACK" }}
{{- end }}
{{- range .Values.env }}
  {{- $names = append $names .name }}
{{- end }}
{{- $entries := list }}
{{- range concat $names (keys $variables | sortAlpha) | uniq }}
  {{- $entries = append $entries (set (get $variables .) "name" .) }}
{{- end }}
{{- toYaml $entries }}
{{- end }}

{{- define "weir.insecureListeners" -}}
{{- $variable := (include "weir.variables" . | fromYaml).WEIR_INSECURE_LISTENERS }}
{{- $value := get $variable "value" | toString }}
{{- if or $variable.valueFrom (contains "$(" $value) }}
  {{- fail "insecure.listeners is a reference, but the probes and the service depend on its value: set the value itself under config" }}
{{- end }}
{{- lower $value }}
{{- end }}

{{/* Not empty if the client port accepts connections without TLS, which have full access. */}}
{{- define "weir.isClientPortInsecure" -}}
{{ include "weir.insecureListeners" . | regexFind "true|client" }}
{{- end }}

{{- define "weir.metricsScheme" -}}
{{ include "weir.insecureListeners" . | regexMatch "true|metrics" | ternary "http" "https" }}
{{- end }}
