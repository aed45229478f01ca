{{- if lt (int .Values.replicas) (int .Values.initialVoters) }}
{{- fail (printf "replicas=%v is less than initialVoters=%v: raise replicas, or set initialVoters=1" .Values.replicas .Values.initialVoters) }}
{{- end }}
{{- $config := include "weir.config" . | fromYaml }}
{{- range $key, $value := $config }}
{{- if regexMatch "://[^/]*@" (toString $value) }}
{{- fail (printf "config.%s contains credentials, which everyone who can read the pod would see: use secretConfig" $key) }}
{{- end }}
{{- end }}
{{- $scheme := regexMatch "true|metrics" (get $config "insecure.listeners") | ternary "HTTP" "HTTPS" }}
{{- $zones := .Values.zones | default dict }}
{{- $hasRack := or (hasKey $config "broker.rack") (hasKey (.Values.secretConfig | default dict) "broker.rack") }}
{{- range .Values.env }}
{{- $hasRack = or $hasRack (eq .name "WEIR_BROKER_RACK") }}
{{- end }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "weir.labels" . | nindent 4 }}
spec:
  serviceName: {{ .Release.Name }}
  replicas: {{ .Values.replicas }}
  ordinals:
    start: 1
  # No node is ready without a majority, so the pods must start together. Updates still replace one at a time.
  podManagementPolicy: Parallel
  updateStrategy:
    type: {{ .Values.maintenance | ternary "OnDelete" .Values.updateStrategy }}
  selector:
    matchLabels: {{- include "weir.selectorLabels" . | nindent 6 }}
  template:
    metadata:
      labels: {{- merge (include "weir.labels" . | fromYaml) .Values.podLabels | toYaml | nindent 8 }}
      annotations: {{ toJson .Values.podAnnotations }}
    spec:
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: {{ .Values.maintenance | ternary 1 60 }}
      securityContext: {{- toYaml .Values.podSecurityContext | nindent 8 }}
      imagePullSecrets: {{ toJson .Values.image.pullSecrets }}
      priorityClassName: {{ .Values.priorityClassName | quote }}
      nodeSelector: {{ toJson .Values.nodeSelector }}
      tolerations: {{ toJson .Values.tolerations }}
      {{- if or .Values.topologySpreadConstraints (eq ($zones.spread | default "none") "none") }}
      topologySpreadConstraints: {{ toJson .Values.topologySpreadConstraints }}
      {{- else }}
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: {{ eq $zones.spread "required" | ternary "DoNotSchedule" "ScheduleAnyway" }}
          labelSelector:
            matchLabels: {{- include "weir.selectorLabels" . | nindent 14 }}
      {{- end }}
      {{- if .Values.requireSeparateHosts }}
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {{- include "weir.selectorLabels" . | nindent 18 }}
      {{- end }}
      containers:
        - name: weir
          image: "{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}"
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          terminationMessagePolicy: FallbackToLogsOnError
          env:
            - name: WEIR_NODE_ID
              valueFrom:
                fieldRef:
                  fieldPath: metadata.labels['apps.kubernetes.io/pod-index']
            {{- if and $zones.rackLabel (not $hasRack) }}
            # Empty if the pod lacks the label, which a node treats as unset.
            - name: WEIR_BROKER_RACK
              valueFrom:
                fieldRef:
                  fieldPath: metadata.labels['{{ $zones.rackLabel }}']
            {{- end }}
            {{- with .Values.env }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
            {{- range $key, $value := $config }}
            {{- if not (hasKey ($.Values.secretConfig | default dict) $key) }}
            - name: WEIR_{{ $key | upper | replace "." "_" }}
              value: {{ $value | quote }}
            {{- end }}
            {{- end }}
            {{- range $key, $reference := .Values.secretConfig }}
            - name: WEIR_{{ $key | upper | replace "." "_" }}
              valueFrom:
                secretKeyRef: {{ toJson $reference }}
            {{- end }}
          ports:
            - {name: client, containerPort: 9400}
            - {name: quorum, containerPort: 9401}
            - {name: internal, containerPort: 9402}
            - {name: metrics, containerPort: 9403}
          {{- if .Values.maintenance }}
          command: [sleep, infinity]
          {{- else }}
          # The kubelet's gRPC probes cannot use TLS.
          startupProbe:
            httpGet: {path: /health/startup, port: metrics, scheme: {{ $scheme }}}
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 900
          livenessProbe:
            httpGet: {path: /health/liveness, port: metrics, scheme: {{ $scheme }}}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          {{- end }}
          readinessProbe:
            httpGet: {path: /health/readiness, port: metrics, scheme: {{ $scheme }}}
            periodSeconds: 3
            timeoutSeconds: 5
            failureThreshold: 1
          resources: {{- toYaml .Values.resources | nindent 12 }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - {name: data, mountPath: /var/lib/weir}
            - {name: tmp, mountPath: /tmp}
            {{- if .Values.tls.enabled }}
            - {name: tls, mountPath: /etc/weir/tls, readOnly: true}
            {{- end }}
      volumes:
        - name: tmp
          emptyDir: {}
        {{- if .Values.tls.enabled }}
        # A StatefulSet cannot give each pod its own secret, and a subPath mount would not receive renewals.
        - name: tls
          projected:
            defaultMode: 0440
            sources:
              {{- range $index := until (int .Values.replicas) }}
              - secret:
                  name: {{ $.Release.Name }}-{{ add1 $index }}-tls
                  # A missing secret must stop only its own node.
                  optional: true
                  items:
                    {{- range list "tls.crt" "tls.key" "ca.crt" }}
                    - {key: {{ . }}, path: node-{{ add1 $index }}/{{ . }}}
                    {{- end }}
              {{- end }}
        {{- end }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ . }}
        {{- end }}
        resources:
          requests:
            storage: {{ .Values.storage.size }}
