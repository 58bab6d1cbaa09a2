#!/bin/bash
# What must hold after each step of docs/migrate/step-by-step.md. The stage runs these with `set -eu -o pipefail`.

SERVICES=(service/shop-kafka-bootstrap service/shop-kafka-external-bootstrap)
CA_SECRETS=(secret/shop-{cluster,clients}-ca{,-cert})
WAIT_SECONDS=180

after_step_1() {
  [[ $(kubectl get okec shop -o jsonpath='{.status.clusterId}') == c3RyaW16aS1zaG9wLTAwMQ ]]
}

# Observing changes nothing, and a Secret with an owner is not adopted.
after_step_2() {
  eventually reports kafkausers.ottla.dev/checkout 'kubectl patch -n kafka secret checkout'
  has_owner secret/checkout kafka.strimzi.io/v1
  old_state | diff state.before -
}

# Neither adopting nor going back changes anything, and a change in Git reaches Kafka.
after_step_3() {
  eventually has_owner secret/checkout ottla.dev/v1alpha1
  kubectl delete -f git/users.yaml --cascade=orphan --timeout=2m
  kubectl delete -f git/topics.yaml --timeout=2m
  client_settings | diff settings.before -
  old_state | diff state.before -

  sed -i s/86400000/172800000/ git/topics.yaml
  kubectl apply -f git
  kubectl wait -f git --for=condition=Ready --timeout=2m
  old_state > state.managed
  grep retention.ms=172800000 state.managed
  ottla topics list --command-config checkout.properties | grep orders
}

# A standby changes nothing of Strimzi's, even if its Services are made Active while they have an owner.
after_step_4() {
  broker_identity > broker.before
  sed 's/state: Prepared/state: Active/' git/main.yaml | kubectl apply -f -
  eventually reports kafkaclusters.ottla.dev/main 'still belongs to Kafka shop'
  kubectl apply -f git
  kubectl wait -f git --for=condition=Ready --timeout=2m
  kubectl get "${SERVICES[@]}" "${CA_SECRETS[@]}" -o yaml | diff objects.before -

  nodes_trust_no_imported_ca
  traffic_flows
}

after_step_5() {
  stored > records.old
  test -s records.old
}

# The move deletes nothing in the old cluster.
after_step_6() {
  kubectl get -f git/topics.yaml -f git/users.yaml -o json |
    jq -e '.items | all(.spec.cluster == "main" and .status.externalCluster == null)'
  has_owner secret/billing ottla.dev/v1alpha1
  client_settings | diff settings.before -
  old_state | diff state.managed -
  stored | diff records.old -
  ottla topics list --command-config checkout.properties | grep orders
}

after_step_7() {
  is_deleted pod/shop-nodes-0
  traffic_flows
  nothing_is_lost
}

# After the garbage collection, the imported CA still signs, and new client pods still start.
after_step_8() {
  eventually is_deleted secret/shop-cluster-ca secret/shop-clients-ca service/shop-kafka-brokers
  client_settings | diff settings.before -

  kubectl patch kafkaclusters.ottla.dev main --type json \
    -p '[{"op": "add", "path": "/spec/bootstrapServices/-", "value": {"name": "added", "listener": "external"}}]'
  eventually presents_name added.kafka.svc
  kubectl wait -f git --for=condition=Ready --timeout=2m

  kubectl scale deployment checkout billing --replicas=0
  kubectl wait pods -l app --for=delete --timeout=2m
  kubectl scale deployment checkout billing --replicas=1
  traffic_flows
  nothing_is_lost
  broker_identity | diff broker.before -

  # A Service that was taken over outlives the cluster.
  kubectl delete kafkaclusters.ottla.dev main
  eventually is_deleted service/main-bootstrap pod/main-nodes-0
  kubectl get "${SERVICES[@]}"
}

# Every acknowledged record is stored at its offset, and was consumed exactly once: so the group has kept its position.
nothing_is_lost() {
  records checkout producer_send_success > records.acknowledged
  (($(wc -l < records.acknowledged) > $(wc -l < records.old)))

  stored > records.new
  contains_all records.new records.old
  contains_all records.new records.acknowledged

  eventually has_consumed records.acknowledged
  uniq --repeated records.consumed | diff /dev/null -
}

has_consumed() {
  records billing record_data > records.consumed && contains_all records.consumed "$1"
}

contains_all() {
  comm -13 "$1" "$2" | diff /dev/null -
}

traffic_flows() {
  kubectl rollout status deployment checkout billing --timeout=3m
  eventually records billing record_data > records.earlier
  eventually has_consumed_more_than $(($(wc -l < records.earlier) + 50))
}

has_consumed_more_than() {
  (($(records billing record_data | wc -l) > $1))
}

# records APPLICATION EVENT: the partition, offset and value of each. The last line may be incomplete.
records() {
  kubectl exec "deployment/$1" -- cat /output/records |
    jq -rR --arg event "$2" 'fromjson? | select(.name == $event) | "\(.partition) \(.offset) \(.value)"' | sort
}

# The records of the cluster that Strimzi's node port leads to.
stored() {
  ottla consume orders --from-beginning --exit-at-end --output json --command-config checkout.properties |
    jq -r '"\(.partition) \(.offset) \(.value)"' | sort
}

# Everything that the clients mount or dial.
client_settings() {
  kubectl get deployment checkout billing -o json | jq '.items[].spec.template'
  kubectl get secret shop-cluster-ca-cert -o json | jq .data
  kubectl get secret checkout billing -o json |
    jq '.items[] | .metadata.uid, .data["password", "sasl.jaas.config", "user.crt", "user.key", "user.p12", "user.password"]'
  kubectl get "${SERVICES[@]}" -o json |
    jq '.items[].spec | .type, .clusterIP, (.ports[] | select(.port != 9091) | .port, .nodePort)'
}

nodes_trust_no_imported_ca() {
  kubectl get secret main-certificates -o json | jq -r '.data[] | @base64d' > nodes.pem
  for certificate in shop-kafka.crt billing.crt; do
    [[ $(openssl verify -CAfile nodes.pem $certificate 2>&1) == *'unable to get local issuer'* ]]
  done
}

presents_name() {
  openssl s_client -connect "$(sed -n 's/^bootstrap.servers=//p' checkout.properties)" -brief \
    -CAfile cluster-ca.crt -verify_hostname "$1" -verify_return_error < /dev/null
}

broker_identity() {
  kubectl get pod main-nodes-0 -o jsonpath='{.metadata.uid} {.status.containerStatuses[*].restartCount}'
}

# old_kafka TOOL ARGUMENT...
old_kafka() {
  kubectl exec shop-nodes-0 -- sh /scripts/java.sh "org.apache.kafka.tools.$1" --bootstrap-server 127.0.0.1:9091 "${@:2}"
}

old_state() {
  old_kafka TopicCommand --describe --exclude-internal
  old_kafka AclCommand --list | sort
}

reports() {
  kubectl get "$1" -o jsonpath='{.status.conditions[*].message}' | grep -F "$2"
}

has_owner() {
  [[ $(kubectl get "$1" -o jsonpath='{.metadata.ownerReferences[*].apiVersion}') == "$2" ]]
}

is_deleted() {
  kubectl get "$@" --ignore-not-found -o name | diff /dev/null -
}

eventually() {
  local deadline=$((SECONDS + WAIT_SECONDS))
  until "$@"; do
    ((SECONDS < deadline)) || return 1
    sleep 1
  done
}
