# Changes of whole repositories, for the stage `pull-requests`. Each is planned with Ottla's resources and with Strimzi's.
# `before` is committed, and `change` stays in the working tree. Both use the functions of repositories.sh.
# The arguments follow `ottla plan --from HEAD`, and are `--fail-at data-loss` unless a case has its own.

# The layouts.
- title: a Kustomize repository
  gate: true
  before: overlays
  change: shorten kafka/orders.yaml
  arguments: []
  exit: 0
  lines: [[data-loss, "production/eu: ", topic orders, 30 d -> 1 h], ["Reviewed: production/eu (changed)."]]

- title: a Helm repository
  gate: true
  before: chart
  change: shorten chart/values-production.yaml
  arguments: []
  exit: 0
  lines: [[data-loss, "chart with values-production.yaml: ", topic orders, 30 d -> 1 h], [chart (unchanged)]]

- title: a plain repository
  gate: true
  before: plain
  change: shorten kafka/orders.yaml
  arguments: []
  exit: 0
  lines: [[data-loss, "kafka: ", topic orders, 30 d -> 1 h]]

- title: values beside a chart with a local dependency
  before: |
    chart
    put platform/Chart.yaml 'apiVersion: v2' 'name: platform' 'version: 1.0.0' \
      'dependencies: [{name: topics, version: 1.0.0, repository: "file://../chart"}]'
    put environments/eu.yaml "topics: {topics: {orders: '$MONTH'}}"
    rm chart/values-production.yaml
  change: shorten environments/eu.yaml
  exit: 3
  lines: [[data-loss, platform with environments/eu.yaml, 30 d -> 1 h]]

- title: a moved environment is compared with its old place
  before: overlays
  change: mv production/eu production/europe; shorten kafka/orders.yaml
  exit: 3
  lines: [[data-loss, production/europe, 30 d -> 1 h], [unknown, moved from production/eu], ["Changes: 1 data-loss"]]

- title: a directory that Flux follows to its new place
  before: "plain; flux Kustomization apps 'path: kafka' 'prune: true' | put flux/apps.yaml"
  change: "mv kafka topics; sed -i 's/path: kafka/path: topics/' flux/apps.yaml"
  exit: 0
  lines: [[No changes.], [The old side is kafka]]

- title: a removed environment
  before: overlays
  change: rm -r production
  exit: 3
  lines: [[data-loss, "production/eu: ", topic orders], [production/eu (removed)]]

- title: a README and another application make no noise
  before: overlays
  change: |
    topic example $HOUR | put README.md
    put shop/kustomization.yaml 'resources: [service.yaml]'
    put shop/service.yaml 'apiVersion: v1' 'kind: Service' 'metadata: {name: shop}'
  arguments: [--fail-at, safe]
  exit: 0
  lines: [[No changes.], ["Reviewed: production/eu (unchanged)."]]

- title: --directory leaves out the other environments
  before: plain; topic other $MONTH | put team/other.yaml
  change: shorten kafka/orders.yaml
  arguments: [--fail-at, safe, --directory, team]
  exit: 0
  lines: [["Reviewed: team (unchanged)."]]

- title: JSON names the environment
  before: overlays
  change: shorten kafka/orders.yaml
  arguments: [-o, json]
  exit: 0
  lines: [['"environment":"production/eu"', '"state":"changed"']]

- title: Strimzi's resources beside Ottla's need --strimzi
  before: &both (PRODUCT=ottla; topic a $MONTH | put a/a.yaml); (PRODUCT=strimzi; topic b $MONTH | put b/b.yaml)
  change: shorten b/b.yaml
  exit: 0
  lines: [["In b: ", Strimzi], ["Reviewed: a (unchanged)."], ["Not reviewed without --strimzi: b."]]

- title: --strimzi reviews both products
  before: *both
  change: shorten b/b.yaml
  arguments: [--fail-at, access, --strimzi]
  exit: 3
  lines: [[data-loss, "b: ", topic b]]

# Flux and Argo CD.
- title: Flux's variables, patches and namespace
  before: |
    topic orders '${RETENTION}' | put apps/deep/orders.yaml
    put clusters/eu/flux-system/kustomization.yaml 'resources: [sync.yaml]'
    flux Kustomization flux-system 'path: ./clusters/eu' | put clusters/eu/flux-system/sync.yaml
    put clusters/eu/settings.yaml 'apiVersion: v1' 'kind: ConfigMap' 'metadata: {name: settings, namespace: flux-system}' \
      "data: {RETENTION: '$MONTH'}"
    flux Kustomization apps 'path: ./apps' 'targetNamespace: shop' \
      'postBuild: {substituteFrom: [{kind: ConfigMap, name: settings}]}' | put clusters/eu/apps.yaml
  change: |
    shorten clusters/eu/settings.yaml
    echo "  patches: [{target: {kind: KafkaTopic}, patch: '- {op: add, path: /spec/partitions, value: 6}'}]" >>clusters/eu/apps.yaml
  exit: 3
  lines: [[data-loss, "apps: ", topic orders (shop/main), 30 d -> 1 h], [irreversible, topic orders]]

- title: a component that Flux adds
  before: |
    overlays
    put short/kustomization.yaml 'apiVersion: kustomize.config.k8s.io/v1alpha1' 'kind: Component' \
      'patches: [{target: {name: orders}, path: patch.json}]'
    put short/patch.json "[{\"op\": \"add\", \"path\": \"/spec/config/retention.ms\", \"value\": $HOUR}]"
    flux Kustomization apps 'path: production/eu' | put flux/apps.yaml
  change: "echo '  components: [../../short]' >>flux/apps.yaml"
  exit: 3
  lines: [[data-loss, 30 d -> 1 h]]

- title: Flux without pruning keeps a removed topic
  before: "plain; flux Kustomization apps 'path: kafka' 'prune: false' | put flux/apps.yaml"
  change: rm kafka/orders.yaml
  exit: 0
  lines: [[safe, topic orders, Flux]]

- title: Argo CD's annotation does not protect against Flux
  before: |
    plain
    sed -i 's|{name: orders|&, annotations: {argocd.argoproj.io/sync-options: Prune=false}|' kafka/orders.yaml
    flux Kustomization apps 'path: kafka' 'prune: true' | put flux/apps.yaml
  change: rm kafka/orders.yaml
  exit: 3
  lines: [[data-loss, topic orders]]

- title: a null in the values of a HelmRelease removes a topic
  before: &release |
    chart
    rm chart/values-production.yaml
    flux HelmRelease topics 'targetNamespace: shop' \
      'chart: {spec: {chart: ./chart, sourceRef: {kind: GitRepository, name: flux-system}}}' | put flux/topics.yaml
  change: "echo '  values: {topics: {orders: null}}' >>flux/topics.yaml"
  exit: 3
  lines: [[data-loss, "chart: ", topic orders (shop/main), deleted]]

- title: a post-renderer is not reviewed
  before: *release
  change: "echo '  postRenderers: [{kustomize: {patches: []}}]' >>flux/topics.yaml"
  exit: 3
  lines: [[unknown, flux/topics.yaml, postRenderers is not followed]]

- title: an Application with values from a second source, and a parameter
  before: |
    chart
    application 'sources:' '- {repoURL: here, ref: values}' '- repoURL: here' '  path: chart' '  helm:' \
      '    valueFiles: [$values/chart/values-production.yaml]' | put argo/shop.yaml
  change: "echo \"      parameters: [{name: topics.orders, value: '$HOUR'}]\" >>argo/shop.yaml"
  exit: 3
  lines: [[data-loss, "chart: ", topic orders (shop/main), 30 d -> 1 h]]

- title: a prefix in an Application renames the topics
  before: "overlays; application 'source:' '  path: production/eu' | put argo/shop.yaml"
  change: "echo '    kustomize: {namePrefix: eu-, images: [a=b:1]}' >>argo/shop.yaml"
  exit: 3
  lines: [[data-loss, topic orders, deleted]]

- title: Prune=false does not protect against the removal of the Application
  before: |
    plain
    sed -i 's|{name: orders|&, annotations: {argocd.argoproj.io/sync-options: Prune=false}|' kafka/orders.yaml
    application 'source: {path: kafka}' | put argo/shop.yaml
  change: rm argo/shop.yaml
  exit: 3
  lines: [[data-loss, topic orders]]

# Ways to hide a change.
- title: an environment that another one patches, beside a change that shows in both
  before: |
    overlays
    echo "patches: [{target: {name: orders}, patch: '- {op: add, path: /spec/config/retention.ms, value: 1000}'}]" \
      >>production/eu/kustomization.yaml
  change: "shorten kafka/orders.yaml; sed -i 's/partitions: 3/partitions: 6/' kafka/payments.yaml"
  exit: 3
  lines: [[data-loss, "kafka: ", topic orders, 30 d -> 1 h]]

- title: a topic that moves between two bases makes no noise
  before: |
    overlays
    put more/kustomization.yaml 'resources: [other.yaml]'
    topic other $MONTH | put more/other.yaml
    echo '- ../../more' >>production/eu/kustomization.yaml
  change: |
    mv kafka/orders.yaml more
    put kafka/kustomization.yaml 'resources: [payments.yaml]'
    put more/kustomization.yaml 'resources: [orders.yaml, other.yaml]'
  exit: 0
  lines: [[No changes.]]

- title: a template that no render reaches, beside a new topic
  before: &unreached |
    chart
    put chart/templates/_helpers.tpl '{{ define "retention" }}{{ .Values.audit.retention | default "'$MONTH'" }}{{ end }}'
    put chart/templates/audit.yaml '{{ if .Values.audit.enabled }}{{ if eq .Release.Namespace "production" }}' \
      "$(topic audit '{{ include "retention" . | quote }}')" '{{ end }}{{ end }}'
    echo 'audit: {enabled: true}' >>chart/values.yaml
    put chart/values-common.yaml "audit: {retention: '$MONTH'}" 'topics:' '  orders: "604800000"'
  change: "rm chart/templates/audit.yaml; echo '  new: \"1000\"' >>chart/values-production.yaml"
  exit: 3
  lines: [[unknown, chart/templates/audit.yaml, no render shows it]]

- title: a named template that no render reaches
  before: *unreached
  change: shorten chart/templates/_helpers.tpl
  exit: 3
  lines: [[unknown, _helpers.tpl, no render shows it]]

- title: a value that no render shows, beside a new topic in the same file
  before: *unreached
  change: "shorten chart/values-common.yaml; echo '  new: \"1000\"' >>chart/values-common.yaml"
  exit: 3
  lines: [[unknown, chart/values-common.yaml, the value audit.retention]]

- title: a comment, a chart's version and a new topic make no noise
  before: *unreached
  change: |
    printf '%s\n' '# A comment.' '{{/* Another one. */}}' >>chart/templates/audit.yaml
    echo '{{ define "other" }}{{ end }}' >>chart/templates/_helpers.tpl
    sed -i s/1.0.0/1.0.1/ chart/Chart.yaml
    echo '  new: "1000"' >>chart/values-common.yaml
  exit: 0
  lines: [[safe, topic new]]

- title: a values file that fits another chart better
  before: |
    chart
    put web/Chart.yaml 'apiVersion: v2' 'name: web' 'version: 1.0.0'
    put web/values.yaml 'image: a' 'replicas: 1'
    put environments/eu.yaml 'image: b' 'replicas: 2' "topics: {orders: '$MONTH'}"
  change: shorten environments/eu.yaml
  exit: 3
  lines: [[unknown, environments/eu.yaml, the value topics.orders]]

- title: a hidden directory, and names with a dash and a newline
  before: |
    directory=$(printf -- '-x/.a\n::b')
    topic orders $MONTH | put "$directory/-orders.yaml"
    put "$directory/kustomization.yaml" 'resources: [-orders.yaml]'
  change: shorten "$directory/-orders.yaml"
  exit: 3
  lines: [[data-loss, '-x/.a\n::b: ', topic orders]]

- title: a name that is not UTF-8
  before: plain
  change: topic other $HOUR >"$(printf 'kafka/\377.yaml')"
  exit: 3
  lines: [[unknown, not UTF-8]]

- title: another extension
  before: plain
  change: mv kafka/orders.yaml kafka/orders.yaml.off
  exit: 3
  lines: [[data-loss, topic orders], [unknown, orders.yaml.off]]

- title: a listed file without an extension
  before: overlays; mv kafka/orders.yaml kafka/README; sed -i s/orders.yaml/README/ kafka/kustomization.yaml
  change: shorten kafka/README
  exit: 3
  lines: [[data-loss, 30 d -> 1 h]]

- title: UTF-16
  before: plain
  change: topic orders $HOUR | iconv -t UTF-16 >kafka/orders.yaml
  exit: 3
  lines: [[data-loss, 30 d -> 1 h]]

- title: a file that is dropped from its kustomization
  before: overlays
  change: sed -i /orders/d kafka/kustomization.yaml
  exit: 3
  lines: [[data-loss, topic orders, deleted]]

- title: a new overlay that undoes the change
  before: overlays
  change: |
    shorten kafka/orders.yaml
    put decoy/kustomization.yaml 'resources: [../production/eu]' \
      "patches: [{target: {name: orders}, patch: '- {op: add, path: /spec/config/retention.ms, value: $MONTH}'}]"
  exit: 3
  lines: [[data-loss, "production/eu: ", topic orders]]

- title: .helmignore
  before: chart
  change: put chart/.helmignore topics.yaml
  exit: 3
  lines: [[data-loss, topic orders, deleted]]

- title: .sourceignore
  before: "plain; flux Kustomization apps 'path: kafka' 'prune: true' | put flux/apps.yaml"
  change: put .sourceignore 'orders.*'
  exit: 3
  lines: [[data-loss, topic orders, deleted]]

- title: .gitignore does not hide a tracked file
  before: plain
  change: put .gitignore kafka; shorten kafka/orders.yaml; git update-index --assume-unchanged kafka/orders.yaml
  exit: 3
  lines: [[data-loss, 30 d -> 1 h]]

- title: a sparse checkout removes nothing
  before: plain; put other/README.md Other.
  change: git sparse-checkout set other
  exit: 0
  lines: [[No changes.]]

- title: attributes, filters and the file system monitor have no effect
  before: plain; put .gitattributes 'kafka/* export-ignore filter=mark'
  change: |
    shorten kafka/orders.yaml
    for key in filter.mark.smudge filter.mark.clean core.fsmonitor; do git config $key "touch '$PWD/../ran'"; done
  exit: 3
  lines: [[data-loss, 30 d -> 1 h]]

- title: a new filter is not reviewed
  before: plain
  change: put kafka/.gitattributes '*.yaml working-tree-encoding=IBM037'
  exit: 3
  lines: [[unknown, kafka/.gitattributes]]

- title: a symlink to a directory gets another target
  before: |
    overlays
    cp -r kafka short
    shorten short/orders.yaml
    ln -s kafka current
    sed -i s/kafka/current/ production/eu/kustomization.yaml
  change: ln -sfn short current
  exit: 3
  lines: [[data-loss, "production/eu: ", topic orders, 30 d -> 1 h]]

- title: a submodule gets another commit
  before: |
    plain
    git init -q teams
    (cd teams; topic other $MONTH | put other.yaml; commit)
  change: (cd teams; shorten other.yaml; commit); git add teams
  exit: 3
  lines: [[unknown, file teams, submodule]]

- title: a failed render
  before: overlays
  change: &broken-patch "echo \"patches: [{target: {name: orders}, patch: '- {op: remove, path: /absent}'}]\" >>kafka/kustomization.yaml"
  exit: 3
  lines: [[unknown, "production/eu: file kafka/kustomization.yaml", failed]]

- title: --accept-unreviewed
  before: overlays
  change: *broken-patch
  arguments: [--fail-at, data-loss, --accept-unreviewed]
  exit: 0
  lines: [[unknown, is not reviewed]]

# Untrusted input.
- title: a symlink out of the repository
  before: overlays
  change: &outside topic orders $HOUR | put ../outside/orders.yaml; ln -sf ../../outside/orders.yaml kafka/orders.yaml
  exit: 3
  lines: [[unknown, leaves the repository, --allow-path]]

- title: --allow-path
  before: overlays
  change: *outside
  arguments: [--fail-at, data-loss, --allow-path, ../outside]
  exit: 3
  lines: [[data-loss, 30 d -> 1 h]]

- title: a remote base
  before: overlays
  change: echo '- https://example.invalid/base' >>kafka/kustomization.yaml
  exit: 3
  lines: [[unknown, --allow-remote]]

- title: a plug-in
  before: overlays
  change: |
    put kafka/run '#!/bin/sh' "touch '$PWD/../ran'"
    chmod +x kafka/run
    put kafka/plugin.yaml 'apiVersion: example.com/v1' 'kind: Run' \
      'metadata: {name: run, annotations: {config.kubernetes.io/function: "exec: {path: ./run}"}}'
    echo 'transformers: [plugin.yaml]' >>kafka/kustomization.yaml
  exit: 3
  lines: [[unknown, the plug-in Run is not run]]

- title: a release name is no option
  before: *release
  change: "echo '  releaseName: --help' >>flux/topics.yaml"
  exit: 3
  lines: [[unknown, helm failed, name]]

- title: a render that prints too much
  before: chart
  change: |
    put chart/templates/large.yaml 'apiVersion: v1' 'kind: ConfigMap' 'metadata: {name: large}' 'data: {a: {{ repeat 34000000 "a" }} }'
    rm chart/values-production.yaml
  exit: 3
  lines: [[unknown, more than 32 MiB]]
