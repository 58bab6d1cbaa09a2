# refused: spec.plugins[0]: a plugin has one source
apiVersion: ottla.dev/v1alpha1
kind: KafkaConnect
metadata: {name: cdc}
spec:
  cluster: demo
  plugins: [{name: p, url: "https://example.com/p.zip"}]
