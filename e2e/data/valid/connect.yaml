apiVersion: ottla.dev/v1alpha1
kind: KafkaConnect
metadata: {name: workers}
spec:
  cluster: smallest
  plugins:
  - {name: jdbc, url: "https://example.com/jdbc.zip", sha256: ABABABABABABABABABABABABABABABABABABABABABABABABABABABABABABABAB}
  - {name: jdbc, image: "example/driver:1", path: /}
  - {name: file, maven: "org.apache.kafka:connect-file:4.3.1"}
  - {name: own, maven: "org.example:own:1:tar.gz:plugin", repositories: ["https://example.com/maven"]}
  checkPlugins: false
  logging: {level: WARN, loggers: {io.debezium: DEBUG}}
  metrics: {enabled: true}
  config: {value.converter.schemas.enable: false}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaConnector
metadata: {name: to.file}
spec: {connect: workers, class: FileStreamSink, state: Paused, config: {topics: [a, b]}}
