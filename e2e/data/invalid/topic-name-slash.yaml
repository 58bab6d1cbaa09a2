# refused: spec.topicName: use letters, digits, '.', '_' and '-'
apiVersion: ottla.dev/v1alpha1
kind: KafkaTopic
metadata: {name: orders}
spec:
  cluster: demo
  topicName: shop/orders
