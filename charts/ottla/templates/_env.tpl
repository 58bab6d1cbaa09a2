{{- /* The environment of the operator. */}}
{{- define "ottla.env" -}}
- {name: OTTLA_IMAGE, value: {{ include "ottla.image" . | quote }}}
{{- with .Values.imagePullSecrets }}
{{- $names := list }}
{{- range . }}{{ $names = append $names .name }}{{ end }}
- {name: OTTLA_IMAGE_PULL_SECRETS, value: {{ join "," $names | quote }}}
{{- end }}
- {name: OTTLA_UPGRADE_CLUSTERS, value: {{ .Values.upgradeClusters | default false | quote }}}
{{- if .Values.requireSecretLabel }}
- {name: OTTLA_REQUIRE_SECRET_LABEL, value: "true"}
{{- end }}
- {name: OTTLA_LOG, value: {{ .Values.log | quote }}}
{{- with .Values.watchNamespaces }}
- {name: OTTLA_NAMESPACES, value: {{ join "," . | quote }}}
{{- end }}
- {name: OTTLA_DEPLOYMENT, value: {{ include "ottla.fullname" . | quote }}}
{{- with .Values.leaseName }}
- {name: OTTLA_LEASE_NAME, value: {{ . | quote }}}
{{- end }}
{{- /* With --reuse-values, the values of an older chart lack these. */}}
{{- $duration := (.Values.lease).durationSeconds | default 15 | int }}
{{- $deadline := (.Values.lease).renewDeadlineSeconds | default 10 | int }}
{{- $interval := (.Values.lease).renewIntervalSeconds | default 5 | int }}
{{- if or (ge $interval $deadline) (ge $deadline $duration) }}
{{- fail (printf "lease.renewIntervalSeconds (%d) must be less than lease.renewDeadlineSeconds (%d), and that less than lease.durationSeconds (%d)" $interval $deadline $duration) }}
{{- end }}
- {name: OTTLA_LEASE_DURATION_SECONDS, value: {{ $duration | quote }}}
- {name: OTTLA_LEASE_RENEW_DEADLINE_SECONDS, value: {{ $deadline | quote }}}
- {name: OTTLA_LEASE_RENEW_INTERVAL_SECONDS, value: {{ $interval | quote }}}
{{- if not (kindIs "invalid" .Values.topicDeletionDelaySeconds) }}
- {name: OTTLA_TOPIC_DELETION_DELAY_SECONDS, value: {{ .Values.topicDeletionDelaySeconds | quote }}}
{{- end }}
{{- with (.Values.timeouts).requestSeconds }}
- {name: OTTLA_REQUEST_TIMEOUT_SECONDS, value: {{ . | quote }}}
{{- end }}
{{- with (.Values.timeouts).reconcileSeconds }}
- {name: OTTLA_RECONCILE_TIMEOUT_SECONDS, value: {{ . | quote }}}
{{- end }}
- name: POD_NAME
  valueFrom: {fieldRef: {apiVersion: v1, fieldPath: metadata.name}}
- name: POD_NAMESPACE
  valueFrom: {fieldRef: {apiVersion: v1, fieldPath: metadata.namespace}}
{{- end }}
