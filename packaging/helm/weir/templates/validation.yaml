{{- /* Refuses combinations of values that the schema cannot describe. Renders no object. */}}
{{- if lt (int .Values.replicas) (int .Values.initialVoters) }}
  {{- fail (printf "replicas=%v is less than initialVoters=%v: raise replicas, or set initialVoters=1" .Values.replicas .Values.initialVoters) }}
{{- end }}

{{- range $key, $value := .Values.config }}
  {{- if regexMatch "://[^/]*@" (toString $value) }}
    {{- fail (printf "config.%s contains credentials, which everyone who can read the pod would see: use secretConfig" $key) }}
  {{- end }}
{{- end }}

{{- range $key := list "service" "registryService" }}
  {{- $service := get $.Values $key | default dict }}
  {{- $type := $service.type | default "ClusterIP" }}
  {{- if and (ne $type "ClusterIP") (include "weir.isClientPortInsecure" $) (not $service.allowInsecure) }}
    {{- fail (printf "%s.type=%s exposes a client port without TLS, so everyone who can reach it has full access: set tls.enabled=true and remove the client listener from insecure.listeners, or accept this with %s.allowInsecure=true" $key $type $key) }}
  {{- end }}
  {{- if and $service.nodePort (eq $type "ClusterIP") }}
    {{- fail (printf "%s.nodePort has no effect with %s.type=ClusterIP: use NodePort or LoadBalancer, or remove it" $key $key) }}
  {{- end }}
  {{- if and $service.loadBalancerSourceRanges (ne $type "LoadBalancer") }}
    {{- fail (printf "%s.loadBalancerSourceRanges does not restrict %s.type=%s: use LoadBalancer, or networkPolicy.clientsFrom" $key $key $type) }}
  {{- end }}
{{- end }}

{{- if has (include "weir.registryName" .) (list (include "weir.fullname" .) (printf "%s-bootstrap" (include "weir.fullname" .))) }}
  {{- fail (printf "registryService.name=%s is the name of another service of this chart: choose a different one" (include "weir.registryName" .)) }}
{{- end }}

{{- $metrics := get (include "weir.variables" . | fromYaml).WEIR_METRICS_ADDRESS "value" }}
{{- if or (not (hasSuffix ":9403" $metrics)) (regexMatch `^(127\.|localhost|\[::1])` $metrics) }}
  {{- fail (printf "the probes cannot reach metrics.address=%q, so Kubernetes would keep restarting the nodes: use 0.0.0.0:9403" $metrics) }}
{{- end }}

{{- /* Kubernetes appends 11 characters for a pod label, whose limit is 63. */}}
{{- if gt (len (include "weir.fullname" .)) 52 }}
  {{- fail (printf "the name %s has more than 52 characters: set a shorter fullnameOverride" (include "weir.fullname" .)) }}
{{- end }}
