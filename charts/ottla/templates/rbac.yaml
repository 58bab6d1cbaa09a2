{{- $namespaces := .Values.watchNamespaces }}
{{- if or (not $namespaces) .Values.readNodes }}
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ include "ottla.clusterwide" . }}
  labels:
    {{- include "ottla.labels" . | nindent 4 }}
rules:
  {{- if not $namespaces }}
  {{- include "ottla.watchedRules" . | nindent 2 }}
  {{- end }}
  {{- include "ottla.rules.nodes" . | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ include "ottla.clusterwide" . }}
  labels:
    {{- include "ottla.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: {{ include "ottla.clusterwide" . }}
subjects:
- kind: ServiceAccount
  name: {{ include "ottla.fullname" . }}
  namespace: {{ .Release.Namespace }}
{{- end }}
{{- range $namespaces }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ include "ottla.clusterwide" $ }}
  namespace: {{ . }}
  labels:
    {{- include "ottla.labels" $ | nindent 4 }}
rules:
  {{- include "ottla.watchedRules" $ | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ include "ottla.clusterwide" $ }}
  namespace: {{ . }}
  labels:
    {{- include "ottla.labels" $ | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ include "ottla.clusterwide" $ }}
subjects:
- kind: ServiceAccount
  name: {{ include "ottla.fullname" $ }}
  namespace: {{ $.Release.Namespace }}
{{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ include "ottla.fullname" . }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "ottla.labels" . | nindent 4 }}
rules:
  {{- include "ottla.rules.own" . | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ include "ottla.fullname" . }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "ottla.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ include "ottla.fullname" . }}
subjects:
- kind: ServiceAccount
  name: {{ include "ottla.fullname" . }}
  namespace: {{ .Release.Namespace }}
