{{- /* Refuses combinations of values that the schema cannot describe. Renders no object. */}}
{{- if lt (int .Values.replicas) (int .Values.initialVoters) }}
  {{- fail (printf "replicas=%v is less than initialVoters=%v: raise replicas, or set initialVoters=1" .Values.replicas .Values.initialVoters) }}
{{- end }}

{{- range $key, $value := .Values.config }}
  {{- if regexMatch "://[^/]*@" (toString $value) }}
    {{- fail (printf "config.%s contains credentials, which everyone who can read the pod would see: use secretConfig" $key) }}
  {{- end }}
{{- end }}

{{- if and (ne .Values.service.type "ClusterIP") (include "weir.isClientPortInsecure" .) (not .Values.service.allowInsecure) }}
  {{- fail (printf "service.type=%s exposes a client port without TLS, so everyone who can reach it has full access: set tls.enabled=true and remove the client listener from insecure.listeners, or accept this with service.allowInsecure=true" .Values.service.type) }}
{{- end }}

{{- if and .Values.service.nodePort (eq .Values.service.type "ClusterIP") }}
  {{- fail "service.nodePort has no effect with service.type=ClusterIP: use NodePort or LoadBalancer, or remove it" }}
{{- end }}

{{- if and .Values.service.loadBalancerSourceRanges (ne .Values.service.type "LoadBalancer") }}
  {{- fail (printf "service.loadBalancerSourceRanges does not restrict service.type=%s: use LoadBalancer, or networkPolicy.clientsFrom" .Values.service.type) }}
{{- end }}

{{- $metrics := get (include "weir.variables" . | fromYaml).WEIR_METRICS_ADDRESS "value" }}
{{- if or (not (hasSuffix ":9403" $metrics)) (regexMatch `^(127\.|localhost|\[::1])` $metrics) }}
  {{- fail (printf "the probes cannot reach metrics.address=%q, so Kubernetes would keep restarting the nodes: use 0.0.0.0:9403" $metrics) }}
{{- end }}

{{- /* Kubernetes appends 11 characters for a pod label, whose limit is 63. */}}
{{- if gt (len (include "weir.fullname" .)) 52 }}
  {{- fail (printf "the name %s has more than 52 characters: set a shorter fullnameOverride" (include "weir.fullname" .)) }}
{{- end }}
