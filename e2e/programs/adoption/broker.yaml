# Apache Kafka with Strimzi's names, labels and named target ports.
apiVersion: v1
kind: Pod
metadata:
  name: shop-nodes-0
  labels: {strimzi.io/cluster: shop, strimzi.io/name: shop-kafka}
spec:
  hostname: shop-nodes-0
  subdomain: shop-kafka-brokers
  securityContext: {runAsNonRoot: true, runAsUser: 1001, fsGroup: 1001, seccompProfile: {type: RuntimeDefault}}
  containers:
  - name: kafka
    image: docker.io/ottla.local/kafka:1
    securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
    command:
    - sh
    - -ec
    - |
      sh /scripts/java.sh kafka.tools.StorageTool format -t c3RyaW16aS1zaG9wLTAwMQ -c /broker/server.properties \
        -S 'SCRAM-SHA-512=[name=ottla,password=ottla-password]' -S 'SCRAM-SHA-512=[name=checkout,password=checkout-password]'
      exec sh /scripts/java.sh kafka.Kafka /broker/server.properties
    ports:
    - {name: tcp-replication, containerPort: 9091}
    - {name: tcp-scram, containerPort: 9093}
    - {name: tcp-mutual, containerPort: 9094}
    - {name: tcp-external, containerPort: 9095}
    readinessProbe: {tcpSocket: {port: 9093}, periodSeconds: 2, timeoutSeconds: 10}
    volumeMounts:
    - {name: scripts, mountPath: /scripts}
    - {name: broker, mountPath: /broker}
    - {name: data, mountPath: /tmp}
  volumes:
  - {name: scripts, configMap: {name: scripts}}
  - {name: broker, secret: {secretName: shop-nodes-0}}
  - {name: data, emptyDir: {}}
---
apiVersion: v1
kind: Service
metadata: {name: shop-kafka-bootstrap}
spec:
  selector: {strimzi.io/cluster: shop, strimzi.io/name: shop-kafka}
  ports:
  - {name: tcp-replication, port: 9091, targetPort: tcp-replication}
  - {name: tcp-scram, port: 9093, targetPort: tcp-scram}
  - {name: tcp-mutual, port: 9094, targetPort: tcp-mutual}
---
apiVersion: v1
kind: Service
metadata: {name: shop-kafka-brokers}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {strimzi.io/cluster: shop, strimzi.io/name: shop-kafka}
  ports:
  - {name: tcp-replication, port: 9091, targetPort: tcp-replication}
  - {name: tcp-scram, port: 9093, targetPort: tcp-scram}
  - {name: tcp-mutual, port: 9094, targetPort: tcp-mutual}
---
apiVersion: v1
kind: Service
metadata: {name: shop-kafka-external-bootstrap}
spec:
  type: NodePort
  selector: {strimzi.io/cluster: shop, strimzi.io/name: shop-kafka}
  ports:
  - {name: tcp-external, port: 9095, targetPort: tcp-external, nodePort: 30005}
---
apiVersion: v1
kind: Service
metadata: {name: shop-nodes-external-0}
spec:
  type: NodePort
  selector: {strimzi.io/cluster: shop, strimzi.io/name: shop-kafka}
  ports:
  - {name: tcp-external, port: 9095, targetPort: tcp-external, nodePort: 30006}
