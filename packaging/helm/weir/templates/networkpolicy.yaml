{{- if (.Values.networkPolicy).enabled }}
{{- $console := include "weir.variables" . | fromYaml | dig "WEIR_CONSOLE_ADDRESS" "value" "" | regexFind "[0-9]+$" | default 9404 }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "weir.fullname" . }}
  namespace: {{ include "weir.namespace" . | quote }}
  labels: {{- include "weir.labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels: {{- include "weir.selectorLabels" . | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    # The nodes reach each other on every port. Nobody else reaches the quorum and internal ports.
    - from:
        - podSelector:
            matchLabels: {{- include "weir.selectorLabels" . | nindent 14 }}
    # An empty list of sources allows all.
    - from: {{ toJson .Values.networkPolicy.clientsFrom }}
      ports:
        - {port: 9400}
        - {port: {{ $console }}}
    - from: {{ toJson .Values.networkPolicy.metricsFrom }}
      ports:
        - {port: 9403}
    {{- with .Values.networkPolicy.extraIngress }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
{{- end }}
