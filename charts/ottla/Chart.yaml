apiVersion: v2
name: ottla
description: Kafka for Kubernetes without the JVM. Installs the Ottla operator and the CRDs for KafkaCluster, KafkaExternalCluster, KafkaTopic, KafkaUser, KafkaGroup, KafkaSchema, KafkaMirrorLink, KafkaConnect and KafkaConnector resources.
type: application
version: 0.6.0
appVersion: 0.6.0
kubeVersion: ">=1.31.0-0"
keywords: [kafka, streaming, operator]
annotations:
  artifacthub.io/category: streaming-messaging
  artifacthub.io/license: Apache-2.0
  artifacthub.io/operator: "true"
  artifacthub.io/operatorCapabilities: Basic Install
  artifacthub.io/prerelease: "true"
