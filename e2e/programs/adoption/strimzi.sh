#!/bin/bash
# Sets up what docs/migrate/step-by-step.md assumes. Keys, extensions, labels and owners follow Strimzi's source.

# shellcheck source-path=SCRIPTDIR source=checks.sh
source stage/checks.sh

node_address=$(kubectl get node node-1 -o jsonpath='{.status.addresses[?(@.type=="InternalIP")].address}')

create_crd() {
  local kind=$1 group=$2
  kubectl apply -f - <<EOF
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: ${kind,,}s.$group}
spec:
  group: $group
  scope: Namespaced
  names: {kind: $kind, plural: ${kind,,}s}
  versions:
  - {name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}}
EOF
  eventually kubectl get "${kind,,}s.$group"
}

# set_owner OWNER OBJECT...
set_owner() {
  local patch
  patch=$(kubectl get "$1" -o json |
    jq '{metadata: {ownerReferences: [{apiVersion, kind, name: .metadata.name, uid: .metadata.uid, blockOwnerDeletion: true}]}}')
  kubectl patch "${@:2}" --type merge -p "$patch"
}

# create_ca NAME [OPTION OF GENRSA]
create_ca() {
  openssl genrsa "${@:2}" -out "$1.key" 4096
  openssl req -x509 -sha512 -days 365 -key "$1.key" -subj "/O=io.strimzi/CN=$1 v0" -out "$1.crt" -config /dev/null \
    -addext subjectKeyIdentifier=hash -addext basicConstraints=critical,CA:true,pathlen:0 \
    -addext keyUsage=critical,keyCertSign,cRLSign

  kubectl create secret generic "shop-$1" --from-file=ca.key="$1.key"
  kubectl create secret generic "shop-$1-cert" --from-file=ca.crt="$1.crt"
  set_owner kafkas.kafka.strimzi.io/shop "secret/shop-$1" "secret/shop-$1-cert"
}

# issue NAME CA EXTENSION...
issue() {
  openssl req -new -newkey rsa:2048 -nodes -keyout "$1.key" -subj "/CN=$1" |
    openssl x509 -req -sha512 -days 365 -CA "$2.crt" -CAkey "$2.key" -extfile <(printf '%s\n' "${@:3}") -out "$1.crt"
}

# create_user_secret NAME OPTION...
create_user_secret() {
  kubectl create secret generic "$@"
  kubectl label secret "$1" strimzi.io/cluster=shop strimzi.io/kind=KafkaUser app.kubernetes.io/managed-by=strimzi-user-operator
  set_owner "kafkausers.kafka.strimzi.io/$1" "secret/$1"
}

# create_scram_user NAME FILE: also writes the settings for this machine.
create_scram_user() {
  local login="org.apache.kafka.common.security.scram.ScramLoginModule required username=\"$1\" password=\"$1-password\";"
  create_user_secret "$1" --from-literal=password="$1-password" --from-literal=sasl.jaas.config="$login"

  cat > "$2" <<EOF
bootstrap.servers=$node_address:30005
security.protocol=SASL_SSL
sasl.mechanism=SCRAM-SHA-512
sasl.jaas.config=$login
ssl.truststore.type=PEM
ssl.truststore.location=$PWD/cluster-ca.crt
EOF
}

for kind in Kafka KafkaNodePool KafkaTopic KafkaUser; do
  create_crd $kind kafka.strimzi.io
done
create_crd StrimziPodSet core.strimzi.io
sed "s/NODE_ADDRESS/$node_address/" stage/resources.yaml | kubectl apply -f -
kubectl create deployment shop-entity-operator --image=none --replicas=0

# One key is in PKCS#1, and the other in PKCS#8.
create_ca cluster-ca -traditional
create_ca clients-ca

create_scram_user ottla admin.properties
create_scram_user checkout checkout.properties
issue billing clients-ca basicConstraints=critical,CA:false keyUsage=critical,digitalSignature,keyEncipherment
openssl pkcs12 -export -in billing.crt -inkey billing.key -name billing -passout pass:store-password -out billing.p12
create_user_secret billing --from-literal=user.password=store-password \
  --from-file=ca.crt=clients-ca.crt,user.crt=billing.crt,user.key=billing.key,user.p12=billing.p12

issue shop-kafka cluster-ca \
  "subjectAltName=DNS:shop-kafka-bootstrap,DNS:shop-kafka-bootstrap.kafka.svc,DNS:*.shop-kafka-brokers.kafka.svc,IP:$node_address"
cat shop-kafka.key shop-kafka.crt > broker.pem
sed "s/NODE_ADDRESS/$node_address/" stage/server.properties > server.properties
kubectl create secret generic shop-nodes-0 --from-file=broker.pem,clients-ca.crt,server.properties
kubectl create configmap scripts --from-file=stage/java.sh,stage/client.sh

kubectl apply -f stage/broker.yaml
set_owner kafkas.kafka.strimzi.io/shop -f stage/broker.yaml
set_owner strimzipodsets.core.strimzi.io/shop-nodes pod/shop-nodes-0
kubectl wait pod shop-nodes-0 --for=condition=Ready --timeout=5m

old_kafka TopicCommand --create --topic orders --partitions 3 --config retention.ms=86400000
old_kafka AclCommand --add --allow-principal User:ottla --operation All --cluster --topic '*' --group '*'
old_kafka AclCommand --add --allow-principal User:checkout --operation Read --operation Write --topic orders
old_kafka AclCommand --add --allow-principal User:CN=billing --operation Read --topic orders --group billing

kubectl apply -f stage/clients.yaml
traffic_flows
client_settings > settings.before
old_state > state.before
kubectl get "${SERVICES[@]}" "${CA_SECRETS[@]}" -o yaml > objects.before
