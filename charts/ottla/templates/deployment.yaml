apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ include "ottla.fullname" . }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "ottla.labels" . | nindent 4 }}
spec:
  replicas: {{ .Values.replicas }}
  selector:
    matchLabels:
      {{- include "ottla.deploymentSelector" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "ottla.addLabels" (list (include "ottla.labels" .) .Values.podLabels) | nindent 8 }}
      {{- with .Values.podAnnotations }}
      annotations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      serviceAccountName: {{ include "ottla.fullname" . }}
      {{- with .Values.imagePullSecrets }}
      imagePullSecrets:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.priorityClassName }}
      priorityClassName: {{ . }}
      {{- end }}
      securityContext:
        runAsNonRoot: true
        seccompProfile: {type: RuntimeDefault}
      containers:
      - name: operator
        image: {{ include "ottla.image" . | quote }}
        imagePullPolicy: {{ .Values.image.pullPolicy }}
        command: [ottla-operator]
        env:
        {{- $env := include "ottla.env" . }}
        {{- $env | nindent 8 }}
        {{- range $extra := .Values.extraEnv }}
        {{- range fromYamlArray $env }}
        {{- if eq .name $extra.name }}
        {{- fail (printf "extraEnv sets %s, which the chart sets itself: remove it, and use the chart's value for it" .name) }}
        {{- end }}
        {{- end }}
        - {{ toJson $extra }}
        {{- end }}
        ports:
        - {name: http, containerPort: 8080}
        {{- /* The defaults are repeated here for --reuse-values, with which the values of an older chart lack them. */}}
        {{- $liveness := dict "periodSeconds" 10 "timeoutSeconds" 10 "failureThreshold" 6 }}
        {{- $readiness := dict "periodSeconds" 2 "timeoutSeconds" 5 "failureThreshold" 3 }}
        livenessProbe:
          httpGet: {path: /healthz, port: http}
          {{- mergeOverwrite $liveness (.Values.livenessProbe | default dict) | toYaml | nindent 10 }}
        readinessProbe:
          httpGet: {path: /readyz, port: http}
          {{- mergeOverwrite $readiness (.Values.readinessProbe | default dict) | toYaml | nindent 10 }}
        resources:
          {{- toYaml .Values.resources | nindent 10 }}
        securityContext:
          allowPrivilegeEscalation: false
          readOnlyRootFilesystem: true
          capabilities: {drop: [ALL]}
      {{- with .Values.nodeSelector }}
      nodeSelector:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.tolerations }}
      tolerations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.affinity }}
      affinity:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.topologySpreadConstraints }}
      topologySpreadConstraints:
      {{- $selector := dict "matchLabels" (include "ottla.selector" $ | fromYaml) }}
      {{- range . }}
      - {{ set (deepCopy .) "labelSelector" (.labelSelector | default $selector) | toJson }}
      {{- end }}
      {{- end }}
