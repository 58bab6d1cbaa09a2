#!/bin/sh
# In a pod: the producer `checkout`, with SCRAM, or the consumer `billing`, with a client certificate.
set -eu
config=/output/client.properties

cat > $config <<EOF
ssl.truststore.type=PEM
ssl.truststore.location=/ca/ca.crt
EOF

if [ "$1" = checkout ]; then
  cat >> $config <<EOF
security.protocol=SASL_SSL
sasl.mechanism=SCRAM-SHA-512
sasl.jaas.config=$(cat /user/sasl.jaas.config)
EOF
  exec sh /scripts/java.sh org.apache.kafka.tools.VerifiableProducer --bootstrap-server shop-kafka-bootstrap:9093 \
    --command-config $config --topic orders --throughput 10 --repeating-keys 12 >> /output/records
fi

cat >> $config <<EOF
security.protocol=SSL
ssl.keystore.type=PKCS12
ssl.keystore.location=/user/user.p12
ssl.keystore.password=$(cat /user/user.password)
EOF
exec sh /scripts/java.sh org.apache.kafka.tools.VerifiableConsumer --bootstrap-server shop-kafka-bootstrap.kafka.svc:9094 \
  --command-config $config --topic orders --group-id billing --reset-policy earliest --verbose >> /output/records
