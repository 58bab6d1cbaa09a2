# refused: spec.plugins[0].repositories: use URLs that start with
apiVersion: ottla.dev/v1alpha1
kind: KafkaConnect
metadata: {name: cdc}
spec:
  cluster: demo
  plugins: [{name: p, maven: "org.example:connector:1", repositories: [example.com]}]
