apiVersion: apps/v1
kind: Deployment
metadata: {name: wiki-ingest}
spec:
  replicas: 1
  strategy: {type: Recreate}          # a second pod would fence the first
  selector: {matchLabels: {app: wiki-ingest}}
  template:
    metadata: {labels: {app: wiki-ingest}}
    spec:
      securityContext: {runAsNonRoot: true, runAsUser: 1000, seccompProfile: {type: RuntimeDefault}}
      containers:
      - name: ingest
        image: wiki-pipeline
        args: [pipeline.Ingest]
        env:
        - {name: KAFKA_PROPERTIES, value: /etc/kafka/client.properties}
        - {name: SOURCE_URL, value: "https://stream.wikimedia.org/v2/stream/recentchange"}
        volumeMounts: [{name: user, mountPath: /etc/kafka, readOnly: true}]
        resources: {requests: {cpu: 100m, memory: 512Mi}, limits: {memory: 768Mi}}
        securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
      volumes: [{name: user, secret: {secretName: wiki-ingest}}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: wiki-count}
spec:
  replicas: 1
  selector: {matchLabels: {app: wiki-count}}
  template:
    metadata: {labels: {app: wiki-count}}
    spec:
      securityContext: {runAsNonRoot: true, runAsUser: 1000, seccompProfile: {type: RuntimeDefault}}
      containers:
      - name: count
        image: wiki-pipeline
        args: [pipeline.Count]
        env:
        - {name: KAFKA_PROPERTIES, value: /etc/kafka/client.properties}
        - {name: STATE_DIR, value: /tmp/streams}   # restored from Kafka at each start
        volumeMounts: [{name: user, mountPath: /etc/kafka, readOnly: true}]
        resources: {requests: {cpu: 100m, memory: 512Mi}, limits: {memory: 768Mi}}
        securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
      volumes: [{name: user, secret: {secretName: wiki-count}}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: wiki-index}
spec:
  replicas: 1
  selector: {matchLabels: {app: wiki-index}}
  template:
    metadata: {labels: {app: wiki-index}}
    spec:
      securityContext: {runAsNonRoot: true, runAsUser: 1000, seccompProfile: {type: RuntimeDefault}}
      containers:
      - name: index
        image: wiki-pipeline
        args: [pipeline.Index]
        env:
        - {name: KAFKA_PROPERTIES, value: /etc/kafka/client.properties}
        - {name: OPENSEARCH_URL, value: "http://opensearch:9200"}
        volumeMounts: [{name: user, mountPath: /etc/kafka, readOnly: true}]
        resources: {requests: {cpu: 100m, memory: 512Mi}, limits: {memory: 768Mi}}
        securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
      volumes: [{name: user, secret: {secretName: wiki-index}}]
