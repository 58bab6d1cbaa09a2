{{- /* In a subchart, .Chart.Name is the alias, which may have capitals and underscores. */}}
{{- define "ottla.fullname" -}}
{{- $chart := .Chart.Name | lower | replace "_" "-" -}}
{{- if .Values.fullnameOverride -}}
{{- .Values.fullnameOverride -}}
{{- else if contains $chart .Release.Name -}}
{{- .Release.Name | trunc 50 | trimSuffix "-" -}}
{{- else -}}
{{- printf "%s-%s" .Release.Name $chart | trunc 50 | trimSuffix "-" -}}
{{- end -}}
{{- end -}}

{{- /* Name for objects outside the release namespace. It includes the namespace to be unique across releases. */}}
{{- define "ottla.clusterwide" -}}
{{ include "ottla.fullname" . }}-of-{{ .Release.Namespace }}
{{- end -}}

{{- /* The selector of a Deployment is immutable, so this one gains no label. */}}
{{- define "ottla.deploymentSelector" -}}
app.kubernetes.io/name: ottla-operator
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end -}}

{{- /* Also tells apart two aliases of this chart in one release. */}}
{{- define "ottla.selector" -}}
{{ include "ottla.deploymentSelector" . }}
ottla.dev/operator: {{ include "ottla.fullname" . | quote }}
{{- end -}}

{{- /* Not empty if this release installs the CRDs. It leaves them to another release that owns them and still exists.
Without access to the cluster, as in `helm template`, only crds.enabled decides. */}}
{{- define "ottla.installsCrds" -}}
{{- if .Values.crds.enabled -}}
{{- $crd := lookup "apiextensions.k8s.io/v1" "CustomResourceDefinition" "" "kafkaclusters.ottla.dev" -}}
{{- $release := dig "metadata" "annotations" "meta.helm.sh/release-name" "" $crd -}}
{{- $namespace := dig "metadata" "annotations" "meta.helm.sh/release-namespace" "" $crd -}}
{{- $isTaken := false -}}
{{- if and $release $namespace (or (ne $release .Release.Name) (ne $namespace .Release.Namespace)) -}}
{{- range (lookup "apps/v1" "Deployment" $namespace "").items -}}
{{- $name := dig "metadata" "labels" "app.kubernetes.io/name" "" . -}}
{{- $instance := dig "metadata" "labels" "app.kubernetes.io/instance" "" . -}}
{{- $isTaken = or $isTaken (and (eq $name "ottla-operator") (eq $instance $release)) -}}
{{- end -}}
{{- end -}}
{{- if not $isTaken -}}true{{- end -}}
{{- end -}}
{{- end -}}

{{- define "ottla.labels" -}}
{{- $own := printf "%s\n%s" (include "ottla.selector" .) (include "ottla.releaseLabels" .) -}}
{{- mergeOverwrite (dict) (.Values.commonLabels | default dict) (fromYaml $own) | toYaml -}}
{{- end -}}

{{- define "ottla.releaseLabels" -}}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | replace "+" "_" }}
{{- end -}}

{{- /* Takes labels as YAML, and a map of labels that add to them or replace them. They are merged, because Kustomize
and Flux refuse a key that is there twice. */}}
{{- define "ottla.addLabels" -}}
{{- mergeOverwrite (index . 0 | fromYaml) (index . 1 | default dict) | toYaml -}}
{{- end -}}

{{- define "ottla.image" -}}
{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}
{{- end -}}

{{- /* The rules in the watched namespaces. After an upgrade with --reuse-values the value can be missing, which means true. */}}
{{- define "ottla.watchedRules" -}}
{{- $rules := include "ottla.rules.watched" . | fromYamlArray }}
{{- if eq (toString .Values.deleteSecretsAndServiceAccounts) "false" }}
{{- range $rule := $rules }}
{{- if or (has "secrets" $rule.resources) (has "serviceaccounts" $rule.resources) }}
{{- $_ := set $rule "verbs" (without $rule.verbs "delete") }}
{{- end }}
{{- end }}
{{- end }}
{{- toYaml $rules }}
{{- end }}

{{- define "ottla.console.name" -}}
{{ include "ottla.fullname" . }}-console
{{- end -}}

{{- /* Network policies open the nodes' internal ports to the name ottla-operator, so the console must not have it. */}}
{{- define "ottla.console.selector" -}}
app.kubernetes.io/name: ottla-console
app.kubernetes.io/instance: {{ .Release.Name | quote }}
ottla.dev/console: {{ include "ottla.fullname" . | quote }}
{{- end -}}

{{- define "ottla.console.labels" -}}
{{- $own := printf "%s\n%s" (include "ottla.console.selector" .) (include "ottla.releaseLabels" .) -}}
{{- mergeOverwrite (dict) (.Values.commonLabels | default dict) (fromYaml $own) | toYaml -}}
{{- end -}}
