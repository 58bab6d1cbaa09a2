# Kafka Streams creates its own topics, whose names start with wiki-count-.
apiVersion: ottla.dev/v1alpha1
kind: KafkaTopic
metadata: {name: wiki.changes}
spec: {cluster: wiki, partitions: 3, config: {retention.ms: 86400000}}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaTopic
metadata: {name: wiki.position}
spec: {cluster: wiki, partitions: 1, config: {cleanup.policy: compact, segment.ms: 3600000}}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaTopic
metadata: {name: wiki.edits-by-bot}
spec: {cluster: wiki, partitions: 1, config: {cleanup.policy: compact}}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaTopic
metadata: {name: wiki.edits-by-site}
spec: {cluster: wiki, partitions: 1, config: {cleanup.policy: compact}}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaTopic
metadata: {name: wiki.edits-by-minute}
spec: {cluster: wiki, partitions: 1, config: {cleanup.policy: compact}}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaTopic
metadata: {name: wiki.dead-letters}
spec: {cluster: wiki, partitions: 1, config: {cleanup.policy: compact}}
