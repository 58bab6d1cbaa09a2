# refused: spec.authentication: needs serviceAccountName
apiVersion: ottla.dev/v1alpha1
kind: KafkaUser
metadata: {name: web}
spec: {cluster: demo, authentication: {type: service-account}}
