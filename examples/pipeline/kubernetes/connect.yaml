# A Kafka Connect worker for the cluster of cluster.yaml. Its KafkaUser's Secret has all that it needs to connect.
apiVersion: ottla.dev/v1alpha1
kind: KafkaUser
metadata: {name: wiki-connect}
spec:
  cluster: wiki
  authentication: {type: scram-sha-512}
  authorization:
    type: simple
    acls:
    - {resource: {type: topic, name: wiki-connect-, patternType: prefix}, operations: [Create, Read, Write, DescribeConfigs]}
    - {resource: {type: group, name: wiki-connect}, operations: [Read]}
    - {resource: {type: topic, name: wiki.changes}, operations: [Read]}
    - {resource: {type: group, name: connect-, patternType: prefix}, operations: [Read]}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: wiki-connect}
data:
  worker.properties: |
    group.id=wiki-connect
    config.storage.topic=wiki-connect-configs
    offset.storage.topic=wiki-connect-offsets
    status.storage.topic=wiki-connect-status
    key.converter=org.apache.kafka.connect.storage.StringConverter
    value.converter=org.apache.kafka.connect.storage.StringConverter
    consumer.isolation.level=read_committed
    plugin.path=/opt/kafka/libs/connect-file-4.3.1.jar
    plugin.discovery=service_load
    # The REST API has no login, so it is reached only through kubectl port-forward or exec.
    listeners=http://127.0.0.1:8083
  start.sh: |
    set -eu
    user=/etc/kafka-user/client.properties
    # The worker, and its connectors' producers, consumers and admin clients, each need the login.
    {
      cat /etc/connect/worker.properties "$user"
      for client in producer consumer admin; do sed -n "s/^[a-z]/$client.&/p" "$user"; done
    } > /tmp/worker.properties
    exec /opt/kafka/bin/connect-distributed.sh /tmp/worker.properties
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: wiki-connect}
spec:
  replicas: 1
  strategy: {type: Recreate}
  selector: {matchLabels: {app: wiki-connect}}
  template:
    metadata: {labels: {app: wiki-connect}}
    spec:
      securityContext: {runAsNonRoot: true, runAsUser: 1000, seccompProfile: {type: RuntimeDefault}}
      containers:
      - name: connect
        image: apache/kafka:4.3.1
        command: [/bin/sh, /etc/connect/start.sh]
        env:
        - {name: KAFKA_HEAP_OPTS, value: -Xmx512m}
        - {name: LOG_DIR, value: /tmp/logs}
        volumeMounts:
        - {name: user, mountPath: /etc/kafka-user, readOnly: true}
        - {name: config, mountPath: /etc/connect, readOnly: true}
        - {name: tmp, mountPath: /tmp}
        resources: {requests: {cpu: 100m, memory: 768Mi}, limits: {memory: 1Gi}}
        securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
      volumes:
      - {name: user, secret: {secretName: wiki-connect}}
      - {name: config, configMap: {name: wiki-connect}}
      - {name: tmp, emptyDir: {}}
