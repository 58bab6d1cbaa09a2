# refused: spec.authentication.serviceAccountName: a ServiceAccount in this namespace
apiVersion: ottla.dev/v1alpha1
kind: KafkaUser
metadata: {name: web}
spec: {cluster: demo, authentication: {type: service-account, serviceAccountName: 'bank:web'}}
