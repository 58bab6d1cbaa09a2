# refused: spec.plugins[0].name: has only letters
apiVersion: ottla.dev/v1alpha1
kind: KafkaConnect
metadata: {name: cdc}
spec:
  cluster: demo
  plugins: [{name: ../p, url: "https://example.com/p.zip", sha256: abababababababababababababababababababababababababababababababab}]
