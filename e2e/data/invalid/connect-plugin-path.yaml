# refused: spec.plugins[0].path: use an absolute path
apiVersion: ottla.dev/v1alpha1
kind: KafkaConnect
metadata: {name: cdc}
spec:
  cluster: demo
  plugins: [{name: p, image: example/p, path: plugin}]
