# shellcheck shell=sh
# The functions with which the cases of repositories.yaml build a repository. PRODUCT is ottla or strimzi.

MONTH=2592000000
HOUR=3600000

# put FILE LINE...: writes the lines, or else standard input.
put() {
    file=$1
    shift
    mkdir -p -- "$(dirname -- "$file")"
    if [ $# -gt 0 ]; then printf '%s\n' "$@"; else cat; fi >"$file"
}

# topic NAME RETENTION: a resource whose removal deletes its topic, under both products.
topic() {
    if [ "$PRODUCT" = ottla ]; then
        printf '%s\n' 'apiVersion: ottla.dev/v1alpha1' 'kind: KafkaTopic' "metadata: {name: $1}" 'spec:' '  cluster: main' \
            '  deletionPolicy: Delete'
    else
        printf '%s\n' 'apiVersion: kafka.strimzi.io/v1beta2' 'kind: KafkaTopic' \
            "metadata: {name: $1, labels: {strimzi.io/cluster: main}}" 'spec:'
    fi
    printf '%s\n' '  partitions: 3' '  config:' "    retention.ms: $2"
}

# Cuts the retention in a file from a month to an hour.
shorten() {
    sed -i -- "s/$MONTH/$HOUR/" "$1"
}

commit() {
    git add -A
    git -c user.name=test -c user.email=test@example.com commit -qm commit
}

plain() {
    topic orders $MONTH | put kafka/orders.yaml
    topic payments $MONTH | put kafka/payments.yaml
}

overlays() {
    plain
    put kafka/kustomization.yaml 'resources:' '- orders.yaml' '- payments.yaml'
    put production/eu/kustomization.yaml 'namespace: shop' 'resources:' '- ../../kafka'
}

chart() {
    put chart/Chart.yaml 'apiVersion: v2' 'name: topics' 'version: 1.0.0'
    put chart/values.yaml 'topics:' '  orders: "604800000"'
    put chart/values-production.yaml 'topics:' "  orders: \"$MONTH\""
    # shellcheck disable=SC2016
    {
        printf '%s\n' '{{- range $name, $retention := .Values.topics }}' ---
        topic '{{ $name }}' '{{ $retention | quote }}'
        echo '{{- end }}'
    } | put chart/templates/topics.yaml
}

# flux KIND NAME LINE...: an object of Flux with these lines as its spec.
flux() {
    if [ "$1" = HelmRelease ]; then version=helm.toolkit.fluxcd.io/v2; else version=kustomize.toolkit.fluxcd.io/v1; fi
    printf '%s\n' "apiVersion: $version" "kind: $1" "metadata: {name: $2, namespace: flux-system}" 'spec:'
    if [ "$1" = Kustomization ]; then echo '  sourceRef: {kind: GitRepository, name: flux-system}'; fi
    shift 2
    printf '  %s\n' "$@"
}

# application LINE...: an Application of Argo CD with these lines as its spec.
application() {
    printf '%s\n' 'apiVersion: argoproj.io/v1alpha1' 'kind: Application' 'metadata: {name: shop}' 'spec:'
    printf '  %s\n' 'destination: {name: in-cluster, namespace: shop}' "$@"
}
