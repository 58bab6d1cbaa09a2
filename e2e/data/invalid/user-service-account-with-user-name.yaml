# refused: spec.userName: follows from its namespace
apiVersion: ottla.dev/v1alpha1
kind: KafkaUser
metadata: {name: web}
spec: {cluster: demo, userName: admin, authentication: {type: service-account, serviceAccountName: web}}
