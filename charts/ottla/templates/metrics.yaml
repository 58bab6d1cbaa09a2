apiVersion: v1
kind: Service
metadata:
  name: {{ include "ottla.fullname" . }}-metrics
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "ottla.labels" . | nindent 4 }}
spec:
  selector:
    {{- include "ottla.selector" . | nindent 4 }}
  ports:
  - {name: http, port: 8080, targetPort: http}
{{- if .Values.metrics.podMonitor.enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ include "ottla.fullname" . }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "ottla.addLabels" (list (include "ottla.labels" .) .Values.metrics.podMonitor.labels) | nindent 4 }}
spec:
  selector:
    matchLabels:
      {{- include "ottla.selector" . | nindent 6 }}
  podMetricsEndpoints:
  - port: http
    interval: {{ .Values.metrics.podMonitor.interval }}
    relabelings:
    - {action: replace, targetLabel: ottla_component, replacement: operator}
{{- $node := dict "kafka_cluster" "ottla_dev_cluster" "pool" "ottla_dev_pool" }}
{{- $mirror := dict "mirror_link" "ottla_dev_mirror_link" }}
{{- $registry := dict "kafka_cluster" "ottla_dev_schema_registry" }}
{{- $connect := dict "connect" "ottla_dev_connect" }}
{{- range list
  (dict "name" "kafka" "app" "ottla" "labels" $node "ports" (dict "broker" "ottla-metrics" "agent" "ottla-agent"))
  (dict "name" "registry" "app" "ottla-registry" "labels" $registry "ports" (dict "registry" "ottla-metrics"))
  (dict "name" "connect" "app" "ottla-connect" "labels" $connect "ports" (dict "connect" "ottla-metrics"))
  (dict "name" "mirror" "app" "ottla-mirror" "labels" $mirror "ports" (dict "mirror" "ottla-metrics")) }}
{{- $labels := .labels }}
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ include "ottla.fullname" $ }}-{{ .name }}
  namespace: {{ $.Release.Namespace }}
  labels:
    {{- include "ottla.addLabels" (list (include "ottla.labels" $) $.Values.metrics.podMonitor.labels) | nindent 4 }}
spec:
  namespaceSelector:
    {{- with $.Values.watchNamespaces }}
    matchNames: {{ toJson . }}
    {{- else }}
    any: true
    {{- end }}
  selector:
    matchLabels:
      app.kubernetes.io/name: {{ .app }}
      app.kubernetes.io/managed-by: ottla-operator
  podMetricsEndpoints:
  {{- range $component, $port := .ports }}
  - port: {{ $port }}
    interval: {{ $.Values.metrics.podMonitor.interval }}
    relabelings:
    - {action: replace, targetLabel: ottla_component, replacement: {{ $component }}}
    {{- range $target, $source := $labels }}
    - {action: replace, targetLabel: {{ $target }}, sourceLabels: [__meta_kubernetes_pod_label_{{ $source }}]}
    {{- end }}
  {{- end }}
{{- end }}
{{- end }}
