{{- if (.Values.serviceMonitor).enabled }}
{{- $monitor := .Values.serviceMonitor }}
{{- $scheme := include "weir.metricsScheme" . }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ include "weir.fullname" . }}
  namespace: {{ include "weir.namespace" . | quote }}
  labels: {{- merge dict ($monitor.labels | default dict) (include "weir.labels" . | fromYaml) | toYaml | nindent 4 }}
spec:
  selector:
    matchLabels: {{- include "weir.selectorLabels" . | nindent 6 }}
      weir.dev/service: headless
  endpoints:
    - port: metrics
      scheme: {{ $scheme }}
      {{- with $monitor.interval }}
      interval: {{ . }}
      {{- end }}
      {{- $metricRelabelings := $monitor.metricRelabelings | default list }}
      {{- if $monitor.kafkaExporter }}
      params: {include: [kafka-exporter]}
      {{- /* Dashboards for kafka-exporter expect one instance, but the reporting node can change. */}}
      {{- $oneInstance := dict "action" "replace" "sourceLabels" (list "__name__") "regex" "kafka_.*" "targetLabel" "instance" "replacement" (include "weir.fullname" .) }}
      {{- $metricRelabelings = prepend $metricRelabelings $oneInstance }}
      {{- end }}
      {{- if $monitor.tlsConfig }}
      tlsConfig: {{ toJson $monitor.tlsConfig }}
      {{- else if eq $scheme "https" }}
      {{- $secret := required "Prometheus needs credentials for the metrics: set serviceMonitor.profileSecret, or add metrics to insecure.listeners under config" $monitor.profileSecret | quote }}
      tlsConfig:
        ca:
          secret: {name: {{ $secret }}, key: ca.crt}
        cert:
          secret: {name: {{ $secret }}, key: tls.crt}
        keySecret: {name: {{ $secret }}, key: tls.key}
      {{- end }}
      relabelings:
        # A node's certificate contains its name, not its IP address.
        - action: replace
          sourceLabels: [__meta_kubernetes_pod_name]
          targetLabel: __address__
          replacement: "${1}.{{ include "weir.domain" . }}:9403"
        # The supplied alerts need one job for each cluster, whose name starts with "weir".
        - action: replace
          targetLabel: job
          replacement: weir/{{ include "weir.namespace" . }}/{{ include "weir.fullname" . }}
      metricRelabelings: {{ toJson $metricRelabelings }}
{{- end }}
