# refused: spec.plugins[0].sha512: write only the 128
apiVersion: ottla.dev/v1alpha1
kind: KafkaConnect
metadata: {name: cdc}
spec:
  cluster: demo
  plugins: [{name: p, url: "https://example.com/p.zip", sha512: abc}]
