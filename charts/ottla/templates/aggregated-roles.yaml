{{- /* An installation with watchNamespaces creates no ClusterRole unless it is asked to. */}}
{{- if kindIs "bool" .Values.aggregateRoles | ternary .Values.aggregateRoles (not .Values.watchNamespaces) }}
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ include "ottla.clusterwide" . }}:view
  labels:
    {{- include "ottla.labels" . | nindent 4 }}
    rbac.authorization.k8s.io/aggregate-to-view: "true"
rules:
- apiGroups: [ottla.dev]
  resources: [kafkaclusters, kafkaexternalclusters, kafkatopics, kafkausers, kafkamirrorlinks, kafkagroups, kafkaschemas, kafkaconnects, kafkaconnectors,
    kafkaconnects/scale, kafkaconnectors/scale]
  verbs: [get, list, watch]
- apiGroups: [ottla.dev]
  resources: [kafkaclusters/status, kafkatopics/status, kafkausers/status, kafkamirrorlinks/status, kafkagroups/status, kafkaschemas/status,
    kafkaconnects/status, kafkaconnectors/status, kafkaexternalclusters/status]
  verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ include "ottla.clusterwide" . }}:edit
  labels:
    {{- include "ottla.labels" . | nindent 4 }}
    rbac.authorization.k8s.io/aggregate-to-edit: "true"
    rbac.authorization.k8s.io/aggregate-to-admin: "true"
rules:
- apiGroups: [ottla.dev]
  resources: [kafkaclusters, kafkaexternalclusters, kafkatopics, kafkausers, kafkamirrorlinks, kafkagroups, kafkaschemas, kafkaconnects, kafkaconnectors,
    kafkaconnects/scale, kafkaconnectors/scale]
  verbs: [get, list, watch, create, update, patch, delete, deletecollection]
{{- end }}
