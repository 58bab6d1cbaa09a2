{{- /* After an upgrade with --reuse-values, any of these values can be missing. */}}
{{- if (.Values.console).enabled }}
{{- $console := .Values.console }}
{{- $name := include "ottla.console.name" . }}
{{- $service := printf "%s.%s" $name .Release.Namespace }}
{{- $hosts := concat (list $name $service (printf "%s.svc" $service) (printf "%s.svc.cluster.local" $service) ($console.ingress).host) ($console.hosts | default list) }}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "ottla.console.labels" . | nindent 4 }}
spec:
  # Sessions are in the pod's memory.
  replicas: 1
  selector:
    matchLabels:
      {{- include "ottla.console.selector" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "ottla.addLabels" (list (include "ottla.console.labels" .) .Values.podLabels) | nindent 8 }}
      {{- with .Values.podAnnotations }}
      annotations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      serviceAccountName: {{ $name }}
      {{- range $key := list "imagePullSecrets" "priorityClassName" "nodeSelector" "tolerations" "affinity" }}
      {{- with index $.Values $key }}
      {{ $key }}: {{ toJson . }}
      {{- end }}
      {{- end }}
      securityContext:
        runAsNonRoot: true
        seccompProfile: {type: RuntimeDefault}
      containers:
      - name: console
        image: {{ include "ottla.image" . | quote }}
        imagePullPolicy: {{ .Values.image.pullPolicy }}
        command: [ottla, console, --in-cluster, "--listen=:8092", --output=json, --log-format=json]
        args:
        {{- range compact $hosts }}
        - --allowed-host={{ . }}
        {{- end }}
        {{- range .Values.watchNamespaces }}
        - --watch-namespace={{ . }}
        {{- end }}
        {{- range $provider := $console.signIn }}
        {{- range $provider.namespaces }}
        - {{ printf "--allow-sign-in=%s=%s" . $provider.issuer | quote }}
        {{- end }}
        {{- end }}
        {{- if $console.allowWrites }}
        - --allow-writes
        {{- end }}
        {{- if $console.allowAnonymous }}
        - --allow-anonymous
        {{- end }}
        {{- if $console.tlsSecret }}
        - --tls-certificate=/etc/ottla/tls/tls.crt
        - --tls-key=/etc/ottla/tls/tls.key
        volumeMounts:
        - {name: tls, mountPath: /etc/ottla/tls, readOnly: true}
        {{- end }}
        env:
        - {name: OTTLA_LOG, value: {{ .Values.log | quote }}}
        ports:
        - {name: console, containerPort: 8092}
        {{- range list "livenessProbe" "readinessProbe" }}
        {{ . }}:
          httpGet: {path: /healthz, port: console, scheme: {{ if $console.tlsSecret }}HTTPS{{ else }}HTTP{{ end }}}
          periodSeconds: {{ if eq . "livenessProbe" }}20{{ else }}2{{ end }}
          timeoutSeconds: 10
        {{- end }}
        {{- with $console.resources }}
        resources:
          {{- toYaml . | nindent 10 }}
        {{- end }}
        securityContext:
          allowPrivilegeEscalation: false
          readOnlyRootFilesystem: true
          capabilities: {drop: [ALL]}
      {{- with $console.tlsSecret }}
      volumes:
      - {name: tls, secret: {secretName: {{ . | quote }}}}
      {{- end }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "ottla.console.labels" . | nindent 4 }}
spec:
  selector:
    {{- include "ottla.console.selector" . | nindent 4 }}
  ports:
  - {name: {{ if $console.tlsSecret }}https{{ else }}http{{ end }}, port: 8092, targetPort: console}
{{- if ($console.ingress).host }}
{{- $ingress := $console.ingress }}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "ottla.console.labels" . | nindent 4 }}
  {{- with $ingress.annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  {{- with $ingress.className }}
  ingressClassName: {{ . | quote }}
  {{- end }}
  tls:
  - hosts: [{{ $ingress.host | quote }}]
    secretName: {{ required "console.ingress.host needs console.ingress.tlsSecret, because users send passwords" $ingress.tlsSecret | quote }}
  rules:
  - host: {{ $ingress.host | quote }}
    http:
      paths:
      - {path: /, pathType: Prefix, backend: {service: {name: {{ $name }}, port: {number: 8092}}}}
{{- end }}
{{- end }}
