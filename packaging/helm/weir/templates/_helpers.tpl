{{/*
'helm upgrade --reuse-values' ignores the defaults of a newer chart. The templates must therefore accept the absence of
every value that an earlier chart lacked, as in (.Values.serviceAccount).create.
*/}}

{{/* The chart's name, which is its alias if a parent chart gives it one. */}}
{{- define "weir.name" -}}
{{ .Values.nameOverride | default .Chart.Name }}
{{- end }}

{{/* The name of the objects. A dependency shares the release's name with other charts, so it appends its own. */}}
{{- define "weir.fullname" -}}
{{- if .Values.fullnameOverride }}
  {{- .Values.fullnameOverride }}
{{- else if or .Values.nameOverride (contains "/charts/" .Template.BasePath) }}
  {{- .Release.Name }}-{{ include "weir.name" . }}
{{- else }}
  {{- .Release.Name }}
{{- end }}
{{- end }}

{{- define "weir.namespace" -}}
{{ .Values.namespaceOverride | default .Release.Namespace }}
{{- end }}

{{- define "weir.serviceAccountName" -}}
{{- if (.Values.serviceAccount).create }}
  {{- .Values.serviceAccount.name | default (include "weir.fullname" .) }}
{{- else }}
  {{- (.Values.serviceAccount).name | default "default" }}
{{- end }}
{{- end }}

{{/* The selector of a StatefulSet is immutable, so it contains neither versions nor the user's labels. */}}
{{- define "weir.selectorLabels" -}}
app.kubernetes.io/name: {{ include "weir.name" . | quote }}
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "weir.labels" -}}
{{- $standard := dict
  "app.kubernetes.io/version" .Chart.AppVersion
  "app.kubernetes.io/managed-by" .Release.Service
  "helm.sh/chart" (printf "%s-%s" .Chart.Name .Chart.Version | replace "+" "_") }}
{{- merge (include "weir.selectorLabels" . | fromYaml) $standard (.Values.commonLabels | default dict) | toYaml }}
{{- end }}

{{/* The DNS domain of the pods. */}}
{{- define "weir.domain" -}}
{{ include "weir.fullname" . }}.{{ include "weir.namespace" . }}.svc
{{- end }}

{{- define "weir.bootstrapHost" -}}
{{ include "weir.fullname" . }}-bootstrap.{{ include "weir.namespace" . }}.svc
{{- end }}

{{- define "weir.registryName" -}}
{{ (.Values.registryService).name | default (printf "%s-registry" (include "weir.fullname" .)) }}
{{- end }}

{{- define "weir.registryHost" -}}
{{ include "weir.registryName" . }}.{{ include "weir.namespace" . }}.svc
{{- end }}

{{/*
The cluster id for the pods, or nothing if the nodes generate it. Earlier charts derived an id from the name. A release
that has this id keeps it, because its image may be one that does not start without an id.
*/}}
{{- define "weir.clusterId" -}}
{{- if .Values.clusterId }}
  {{- .Values.clusterId }}
{{- else }}
  {{- $derived := regexReplaceAll "^(.{8})(.{4})(.{4})(.{4})(.{12}).*" (include "weir.domain" . | sha256sum) "$1-$2-$3-$4-$5" }}
  {{- $installed := lookup "apps/v1" "StatefulSet" (include "weir.namespace" .) (include "weir.fullname" .) }}
  {{- range dig "spec" "template" "spec" "containers" list $installed }}
    {{- if and (eq .name "weir") (has (dict "name" "WEIR_CLUSTER_ID" "value" $derived) (.env | default list)) }}
      {{- $derived }}
    {{- end }}
  {{- end }}
{{- end }}
{{- end }}
