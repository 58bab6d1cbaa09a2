# refused: spec.plugins[0].maven: write GROUP:ARTIFACT:VERSION
apiVersion: ottla.dev/v1alpha1
kind: KafkaConnect
metadata: {name: cdc}
spec:
  cluster: demo
  plugins: [{name: p, maven: "org.example:connector"}]
