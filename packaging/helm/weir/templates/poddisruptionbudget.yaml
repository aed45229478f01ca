{{- if .Values.podDisruptionBudget | default dict | dig "enabled" true }}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "weir.fullname" . }}
  namespace: {{ include "weir.namespace" . | quote }}
  labels: {{- include "weir.labels" . | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- include "weir.selectorLabels" . | nindent 6 }}
{{- end }}
