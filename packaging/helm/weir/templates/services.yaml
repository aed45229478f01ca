apiVersion: v1
kind: Service
metadata:
  name: {{ include "weir.fullname" . }}
  namespace: {{ include "weir.namespace" . | quote }}
  labels: {{- include "weir.labels" . | nindent 4 }}
    weir.dev/service: headless
spec:
  clusterIP: None
  # The nodes must find each other before any of them is ready.
  publishNotReadyAddresses: true
  selector: {{- include "weir.selectorLabels" . | nindent 4 }}
  ports:
    - {name: client, port: 9400}
    - {name: quorum, port: 9401}
    - {name: internal, port: 9402}
    - {name: metrics, port: 9403}
{{- range $key, $name := dict "service" (printf "%s-bootstrap" (include "weir.fullname" .)) "registryService" (include "weir.registryName" .) }}
{{- $service := get $.Values $key | default dict }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ quote $name }}
  namespace: {{ include "weir.namespace" $ | quote }}
  labels: {{- include "weir.labels" $ | nindent 4 }}
  annotations: {{ $service.annotations | default dict | toJson }}
spec:
  type: {{ $service.type | default "ClusterIP" }}
  {{- range $field, $value := pick $service "loadBalancerSourceRanges" "loadBalancerClass" "externalTrafficPolicy" }}
  {{- if $value }}
  {{ $field }}: {{ toJson $value }}
  {{- end }}
  {{- end }}
  {{- if eq $key "service" }}
  # Kafka and gRPC clients retry, and an unready node usually serves them. One offline partition must not empty this
  # service.
  publishNotReadyAddresses: true
  {{- end }}
  selector: {{- include "weir.selectorLabels" $ | nindent 4 }}
  ports:
    - name: client
      port: 9400
      {{- with $service.nodePort }}
      nodePort: {{ . }}
      {{- end }}
{{- end }}
