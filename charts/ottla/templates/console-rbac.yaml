{{- if (.Values.console).enabled }}
{{- $name := printf "%s-console" (include "ottla.clusterwide" .) }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ include "ottla.console.name" . }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "ottla.console.labels" . | nindent 4 }}
{{- /* An empty namespace stands for all. */}}
{{- range $namespace := .Values.watchNamespaces | default (list "") }}
{{- $kind := ternary "ClusterRole" "Role" (empty $namespace) }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: {{ $kind }}
metadata:
  name: {{ $name }}
  {{- with $namespace }}
  namespace: {{ . | quote }}
  {{- end }}
  labels:
    {{- include "ottla.console.labels" $ | nindent 4 }}
rules:
- {apiGroups: [ottla.dev], resources: [kafkaclusters, kafkaexternalclusters, kafkatopics, kafkausers, kafkamirrorlinks, kafkagroups, kafkaschemas, kafkaconnects, kafkaconnectors], verbs: [list]}
- {apiGroups: [""], resources: [pods], verbs: [list]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: {{ $kind }}Binding
metadata:
  name: {{ $name }}
  {{- with $namespace }}
  namespace: {{ . | quote }}
  {{- end }}
  labels:
    {{- include "ottla.console.labels" $ | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: {{ $kind }}, name: {{ $name }}}
subjects:
- {kind: ServiceAccount, name: {{ include "ottla.console.name" $ }}, namespace: {{ $.Release.Namespace | quote }}}
{{- end }}
{{- end }}
