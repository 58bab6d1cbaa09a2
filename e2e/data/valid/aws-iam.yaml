apiVersion: ottla.dev/v1alpha1
kind: KafkaExternalCluster
metadata: {name: msk}
spec:
  bootstrapServers: b-1.shop.a1b2c3.c2.kafka.eu-west-1.amazonaws.com:9098
  mode: Observe
  tls: {}
  authentication: {type: aws-iam, accessKeyId: {name: aws, key: id}, secretAccessKey: {name: aws, key: secret}}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaMirrorLink
metadata: {name: msk}
spec:
  source:
    bootstrapServers: kafka.example.com:9098
    tls: {}
    authentication: {type: aws-iam, accessKeyId: {name: aws, key: id}, secretAccessKey: {name: aws, key: secret}, sessionToken: {name: aws, key: token}, region: us-gov-west-1, roleArn: "arn:aws-us-gov:iam::111122223333:role/mirror"}
  target: {cluster: demo}
  mode: OffsetPreserving
