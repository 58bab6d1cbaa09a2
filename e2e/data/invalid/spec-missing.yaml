# refused: spec: Required value
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: demo}
