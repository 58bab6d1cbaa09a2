apiVersion: ottla.dev/v1alpha1
kind: KafkaConnect
metadata: {name: workers}
spec:
  cluster: smallest
  plugins:
  - {name: jdbc, url: "https://example.com/jdbc.zip", sha256: ABABABABABABABABABABABABABABABABABABABABABABABABABABABABABABABAB}
  - {name: jdbc, image: "example/driver:1", path: /}
  config: {value.converter.schemas.enable: false}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaConnector
metadata: {name: to.file}
spec: {connect: workers, class: FileStreamSink, state: Paused, config: {topics: [a, b]}}
