{{- $scheme := include "weir.metricsScheme" . | upper }}
{{- $stopDelaySeconds := 5 }}
{{- $zones := .Values.zones | default dict }}
{{- $affinity := .Values.affinity | default dict | deepCopy }}
{{- if .Values.requireSeparateHosts }}
  {{- $selector := dict "matchLabels" (include "weir.selectorLabels" . | fromYaml) }}
  {{- $term := dict "topologyKey" "kubernetes.io/hostname" "labelSelector" $selector }}
  {{- $rules := $affinity.podAntiAffinity | default dict }}
  {{- $required := "requiredDuringSchedulingIgnoredDuringExecution" }}
  {{- $_ := set $affinity "podAntiAffinity" (set $rules $required (append (get $rules $required | default list) $term)) }}
{{- end }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ include "weir.fullname" . }}
  namespace: {{ include "weir.namespace" . | quote }}
  labels: {{- include "weir.labels" . | nindent 4 }}
  {{- with .Values.statefulSetAnnotations }}
  annotations: {{ toJson . }}
  {{- end }}
spec:
  serviceName: {{ include "weir.fullname" . }}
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
      {{- /* A new version of the chart alone must not replace the pods. */}}
      {{- $labels := omit (include "weir.labels" . | fromYaml) "helm.sh/chart" }}
      labels: {{- merge (include "weir.selectorLabels" . | fromYaml) .Values.podLabels $labels | toYaml | nindent 8 }}
      annotations: {{ toJson .Values.podAnnotations }}
    spec:
      serviceAccountName: {{ include "weir.serviceAccountName" . }}
      automountServiceAccountToken: {{ (.Values.serviceAccount).automountToken | default false }}
      terminationGracePeriodSeconds: {{ .Values.maintenance | ternary 1 (.Values.terminationGracePeriodSeconds | default 60 | add $stopDelaySeconds) }}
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
      affinity: {{- toYaml $affinity | nindent 8 }}
      {{- with .Values.initContainers }}
      initContainers: {{- toYaml . | nindent 8 }}
      {{- end }}
      containers:
        - name: weir
          image: "{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}{{ with .Values.image.digest }}@{{ . }}{{ end }}"
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          terminationMessagePolicy: FallbackToLogsOnError
          env: {{- include "weir.env" . | nindent 12 }}
          {{- with .Values.envFrom }}
          envFrom: {{- toYaml . | nindent 12 }}
          {{- end }}
          ports:
            - {name: client, containerPort: 9400}
            - {name: quorum, containerPort: 9401}
            - {name: internal, containerPort: 9402}
            - {name: metrics, containerPort: 9403}
          {{- if .Values.maintenance }}
          command: [sleep, infinity]
          {{- else }}
          # Kubernetes stops a pod while it removes the pod from the registry's service. The node keeps serving until
          # the workers have learned of the removal. The hook "sleep" would need Kubernetes 1.30.
          lifecycle:
            preStop:
              exec:
                command: [sleep, {{ quote $stopDelaySeconds }}]
          # These two probes restart the container, so neither may depend on other nodes, as readiness does.
          # They use HTTP because the kubelet's gRPC probes cannot use TLS.
          startupProbe:
            httpGet: {path: /health/startup, port: metrics, scheme: {{ $scheme }}}
            periodSeconds: {{ (.Values.startupProbe).periodSeconds | default 2 }}
            timeoutSeconds: {{ (.Values.startupProbe).timeoutSeconds | default 5 }}
            failureThreshold: {{ (.Values.startupProbe).failureThreshold | default 900 }}
          livenessProbe:
            httpGet: {path: /health/liveness, port: metrics, scheme: {{ $scheme }}}
            periodSeconds: {{ (.Values.livenessProbe).periodSeconds | default 10 }}
            timeoutSeconds: {{ (.Values.livenessProbe).timeoutSeconds | default 5 }}
            failureThreshold: {{ (.Values.livenessProbe).failureThreshold | default 6 }}
          {{- end }}
          readinessProbe:
            httpGet: {path: /health/readiness, port: metrics, scheme: {{ $scheme }}}
            periodSeconds: {{ (.Values.readinessProbe).periodSeconds | default 3 }}
            timeoutSeconds: {{ (.Values.readinessProbe).timeoutSeconds | default 5 }}
            failureThreshold: {{ (.Values.readinessProbe).failureThreshold | default 1 }}
          resources: {{- toYaml .Values.resources | nindent 12 }}
          {{- $restricted := dict "allowPrivilegeEscalation" false "readOnlyRootFilesystem" true "capabilities" (dict "drop" (list "ALL")) }}
          securityContext: {{- mergeOverwrite $restricted (.Values.securityContext | default dict) | toYaml | nindent 12 }}
          volumeMounts:
            - {name: data, mountPath: /var/lib/weir}
            - {name: tmp, mountPath: /tmp}
            {{- if .Values.tls.enabled }}
            - {name: tls, mountPath: /etc/weir/tls, readOnly: true}
            {{- end }}
            {{- with .Values.extraVolumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
        {{- with .Values.extraContainers }}
        {{- toYaml . | nindent 8 }}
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
                  name: {{ include "weir.fullname" $ }}-{{ add1 $index }}-tls
                  # A missing secret must stop only its own node.
                  optional: true
                  items:
                    {{- range list "tls.crt" "tls.key" "ca.crt" }}
                    - {key: {{ . }}, path: node-{{ add1 $index }}/{{ . }}}
                    {{- end }}
              {{- end }}
        {{- end }}
        {{- with .Values.extraVolumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
  # Immutable, so it has none of the labels that can change.
  volumeClaimTemplates:
    - metadata:
        name: data
        {{- with .Values.storage.annotations }}
        annotations: {{ toJson . }}
        {{- end }}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ . }}
        {{- end }}
        resources:
          requests:
            storage: {{ .Values.storage.size }}
