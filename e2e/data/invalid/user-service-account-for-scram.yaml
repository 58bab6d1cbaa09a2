# refused: spec.authentication: no other type has it
apiVersion: ottla.dev/v1alpha1
kind: KafkaUser
metadata: {name: web}
spec: {cluster: demo, authentication: {type: scram-sha-512, serviceAccountName: web}}
