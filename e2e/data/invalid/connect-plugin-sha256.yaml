# refused: spec.plugins[0].sha256: write only the 64
apiVersion: ottla.dev/v1alpha1
kind: KafkaConnect
metadata: {name: cdc}
spec:
  cluster: demo
  plugins: [{name: p, url: "https://example.com/p.zip", sha256: abababababababababababababababababababababababababababababababab  p.zip}]
