{{- $settings := .Values.metrics.prometheusRule | default dict }}
{{- if $settings.enabled }}
{{- $groups := list }}
{{- $known := list }}
{{- $disabled := $settings.disabled | default list }}
{{- range (.Files.Get "rules/alerts.yaml" | fromYaml).groups }}
  {{- $rules := list }}
  {{- range .rules }}
    {{- if .alert }}
      {{- $known = append $known .alert }}
      {{- $_ := set . "labels" (merge (dict) .labels ($settings.alertLabels | default dict)) }}
      {{- if $settings.runbookUrl }}
        {{- $_ := set .annotations "runbook_url" (printf "%s#%s" $settings.runbookUrl (lower .alert)) }}
      {{- end }}
    {{- end }}
    {{- if not (has (.alert | default "") $disabled) }}
      {{- $rules = append $rules . }}
    {{- end }}
  {{- end }}
  {{- if $rules }}
    {{- $groups = append $groups (dict "name" .name "rules" $rules) }}
  {{- end }}
{{- end }}
{{- range $disabled }}
  {{- if not (has . $known) }}
    {{- fail (printf "metrics.prometheusRule.disabled: there is no alert %q; the alerts are %s" . (join ", " $known)) }}
  {{- end }}
{{- end }}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ include "ottla.fullname" . }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "ottla.addLabels" (list (include "ottla.labels" .) $settings.labels) | nindent 4 }}
spec:
  groups:
    {{- toYaml $groups | nindent 4 }}
{{- end }}
