# refused: spec.plugins[0].url: use a URL that starts with
apiVersion: ottla.dev/v1alpha1
kind: KafkaConnect
metadata: {name: cdc}
spec:
  cluster: demo
  plugins: [{name: p, url: "file:///p.zip", sha256: abababababababababababababababababababababababababababababababab}]
