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
---
apiVersion: v1
kind: Service
metadata:
  name: {{ include "weir.fullname" . }}-bootstrap
  namespace: {{ include "weir.namespace" . | quote }}
  labels: {{- include "weir.labels" . | nindent 4 }}
  annotations: {{ toJson .Values.service.annotations }}
spec:
  type: {{ .Values.service.type }}
  {{- range $key, $value := pick .Values.service "loadBalancerSourceRanges" "loadBalancerClass" "externalTrafficPolicy" }}
  {{- if $value }}
  {{ $key }}: {{ toJson $value }}
  {{- end }}
  {{- end }}
  # A node that is not ready usually still serves clients. One offline partition must not empty this service.
  publishNotReadyAddresses: true
  selector: {{- include "weir.selectorLabels" . | nindent 4 }}
  ports:
    - name: client
      port: 9400
      {{- with .Values.service.nodePort }}
      nodePort: {{ . }}
      {{- end }}
