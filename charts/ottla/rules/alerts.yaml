# Ottla's alerts, as a Prometheus rules file. The chart turns it into a PrometheusRule. The rules need the target labels
# that docs/reference/metrics.md lists. Each alert has an entry in docs/runbooks/alerts.md and cases in e2e/data/alerts/cases.yaml.
groups:
- name: ottla.brokers
  rules:
  - alert: OfflinePartitions
    expr: max by (namespace, kafka_cluster) (kafka_controller_kafkacontroller_offlinepartitionscount{ottla_component="broker"}) > 0
    for: 1m
    labels: {severity: critical}
    annotations:
      summary: Partitions have no leader.
      description: '{{ $value }} partitions of {{ $labels.namespace }}/{{ $labels.kafka_cluster }} can be neither read nor written.'
      runbook_url: docs/runbooks/alerts.md#offlinepartitions
  - alert: UnderMinIsrPartitionCount
    expr: |-
      sum by (namespace, kafka_cluster) (kafka_server_replicamanager_underminisrpartitioncount{ottla_component="broker"}) > 0
      unless on (namespace, kafka_cluster) ottla_restore_in_progress{ottla_component="broker"}
    for: 1m
    labels: {severity: critical}
    annotations:
      summary: Partitions have fewer in-sync replicas than min.insync.replicas.
      description: '{{ $value }} partitions of {{ $labels.namespace }}/{{ $labels.kafka_cluster }} reject writes with acks=all.'
      runbook_url: docs/runbooks/alerts.md#underminisrpartitioncount
  - alert: UnderReplicatedPartitions
    expr: |-
      sum by (namespace, kafka_cluster) (kafka_server_replicamanager_underreplicatedpartitions{ottla_component="broker"}) > 0
      unless on (namespace, kafka_cluster) ottla_restore_in_progress{ottla_component="broker"}
    for: 15m
    labels: {severity: warning}
    annotations:
      summary: Partitions are under-replicated.
      description: '{{ $value }} partitions of {{ $labels.namespace }}/{{ $labels.kafka_cluster }} have a replica outside the ISR.'
      runbook_url: docs/runbooks/alerts.md#underreplicatedpartitions
  - alert: AbnormalControllerState
    expr: sum by (namespace, kafka_cluster) (kafka_controller_kafkacontroller_activecontrollercount{ottla_component="broker"}) != 1
    for: 2m
    labels: {severity: critical}
    annotations:
      summary: The cluster does not have exactly one active controller.
      description: '{{ $labels.namespace }}/{{ $labels.kafka_cluster }} has {{ $value }} active controllers.'
      runbook_url: docs/runbooks/alerts.md#abnormalcontrollerstate
  - alert: KafkaQuorumLag
    expr: |-
      max by (namespace, kafka_cluster) (kafka_server_raftmetrics_high_watermark{ottla_component="broker"})
      - on (namespace, kafka_cluster) group_right ()
      max by (namespace, kafka_cluster, pod) (kafka_server_raftmetrics_log_end_offset{ottla_component="broker"}) > 1000
    for: 5m
    labels: {severity: warning}
    annotations:
      summary: A node is behind the metadata log.
      description: 'Pod {{ $labels.namespace }}/{{ $labels.pod }} lacks {{ $value }} metadata records.'
      runbook_url: docs/runbooks/alerts.md#kafkaquorumlag
  - alert: KafkaUncleanLeaderElection
    expr: sum by (namespace, kafka_cluster) (increase(kafka_controller_controllerstats_uncleanleaderelections_total{ottla_component="broker"}[15m])) > 0
    labels: {severity: warning}
    annotations:
      summary: A replica outside the ISR became a leader.
      description: '{{ $labels.namespace }}/{{ $labels.kafka_cluster }} may have lost committed records in an unclean leader election.'
      runbook_url: docs/runbooks/alerts.md#kafkauncleanleaderelection
  - alert: KafkaProduceErrorBudgetBurn
    # 14.4 times the error budget of a 99.9% objective, over a long and a short window.
    expr: |-
      sum by (namespace, kafka_cluster) (rate(kafka_server_brokertopicmetrics_failedproducerequests_total{ottla_component="broker", topic=""}[5m]))
      / sum by (namespace, kafka_cluster) (rate(kafka_server_brokertopicmetrics_totalproducerequests_total{ottla_component="broker", topic=""}[5m])) > 0.0144
      and
      sum by (namespace, kafka_cluster) (rate(kafka_server_brokertopicmetrics_failedproducerequests_total{ottla_component="broker", topic=""}[1h]))
      / sum by (namespace, kafka_cluster) (rate(kafka_server_brokertopicmetrics_totalproducerequests_total{ottla_component="broker", topic=""}[1h])) > 0.0144
    for: 6m
    labels: {severity: critical}
    annotations:
      summary: Produce requests are failing.
      description: '{{ $value | humanizePercentage }} of the writes to {{ $labels.namespace }}/{{ $labels.kafka_cluster }} fail.'
      runbook_url: docs/runbooks/alerts.md#kafkaproduceerrorbudgetburn
  - alert: ScrapeProblem
    expr: max by (namespace, pod, ottla_component) (up{ottla_component!=""}) == 0
    for: 5m
    labels: {severity: warning}
    annotations:
      summary: Prometheus cannot scrape a pod.
      description: 'The {{ $labels.ottla_component }} in pod {{ $labels.namespace }}/{{ $labels.pod }} does not respond to scrapes.'
      runbook_url: docs/runbooks/alerts.md#scrapeproblem
  - alert: KafkaContainerRestarted
    # A new pod has a new address, and so a new series. The start time moves a little when the clock is adjusted.
    expr: |-
      max by (namespace, kafka_cluster, pod) (
        process_start_time_seconds{ottla_component="broker"} - min_over_time(process_start_time_seconds{ottla_component="broker"}[15m])
      ) > 5
    labels: {severity: warning}
    annotations:
      summary: A broker process restarted within its pod.
      description: 'The broker in pod {{ $labels.namespace }}/{{ $labels.pod }} crashed or was killed in the last 15 minutes.'
      runbook_url: docs/runbooks/alerts.md#kafkacontainerrestarted
  - alert: KafkaMemoryNearLimit
    expr: |-
      max by (namespace, kafka_cluster, pod) (
        ottla_process_resident_anonymous_memory_bytes{ottla_component="broker"} / ottla_memory_limit_bytes{ottla_component="broker"}
      ) > 0.9
    for: 15m
    labels: {severity: warning}
    annotations:
      summary: A broker is close to its memory limit.
      description: 'Pod {{ $labels.namespace }}/{{ $labels.pod }} uses {{ $value | humanizePercentage }} of its limit, without the page cache.'
      runbook_url: docs/runbooks/alerts.md#kafkamemorynearlimit
  - alert: KafkaTooManyProducerIds
    expr: |-
      sum by (namespace, kafka_cluster, pod) (increase(ottla_producer_ids_throttled_total{ottla_component="broker"}[15m])) > 0
      or
      sum by (namespace, kafka_cluster, pod) (increase(ottla_producer_ids_evicted_total{ottla_component="broker", reason="overflow"}[15m])) > 0
    labels: {severity: warning}
    annotations:
      summary: A broker has no memory for new producers.
      description: 'Pod {{ $labels.namespace }}/{{ $labels.pod }} has throttled new producers or dropped the state of recent ones.'
      runbook_url: docs/runbooks/alerts.md#kafkatoomanyproducerids
  - alert: KafkaWorkersSaturated
    expr: |-
      max by (namespace, kafka_cluster, pod) (
        rate(ottla_worker_busy_seconds_total{ottla_component="broker"}[5m]) / ottla_worker_threads{ottla_component="broker"}
      ) > 0.9
    for: 15m
    labels: {severity: warning}
    annotations:
      summary: The worker threads of a broker are saturated.
      description: 'The threads of pod {{ $labels.namespace }}/{{ $labels.pod }} are busy {{ $value | humanizePercentage }} of the time.'
      runbook_url: docs/runbooks/alerts.md#kafkaworkerssaturated

- name: ottla.storage
  rules:
  - alert: KafkaRunningOutOfSpace
    # The agent reports the volumes even while the broker is down.
    expr: max by (namespace, kafka_cluster, pod, volume) (ottla_agent_volume_available_bytes / ottla_agent_volume_size_bytes) < 0.15
    for: 5m
    labels: {severity: warning}
    annotations:
      summary: A volume has less than 15% free space.
      description: 'PVC {{ $labels.namespace }}/{{ $labels.volume }}-{{ $labels.pod }} has {{ $value | humanizePercentage }} free space.'
      runbook_url: docs/runbooks/alerts.md#kafkarunningoutofspace
  - alert: KafkaVolumeFillingUp
    expr: |-
      max by (namespace, kafka_cluster, pod, volume) (
        ottla_agent_volume_available_bytes / ottla_agent_volume_size_bytes < 0.4
        and predict_linear(ottla_agent_volume_available_bytes[6h], 24 * 3600) < 0
      )
    for: 1h
    labels: {severity: warning}
    annotations:
      summary: A volume will be full within a day.
      description: 'PVC {{ $labels.namespace }}/{{ $labels.volume }}-{{ $labels.pod }} has {{ $value | humanizePercentage }} free space, and is filling up.'
      runbook_url: docs/runbooks/alerts.md#kafkavolumefillingup
  - alert: KafkaLogDirectoryFull
    expr: max by (namespace, kafka_cluster, pod, dir) (ottla_log_dir_full) == 1
    for: 1m
    labels: {severity: critical}
    annotations:
      summary: A log directory is full.
      description: '{{ $labels.dir }} of pod {{ $labels.namespace }}/{{ $labels.pod }} accepts no records.'
      runbook_url: docs/runbooks/alerts.md#kafkalogdirectoryfull
  - alert: KafkaCorruptSegments
    expr: max by (namespace, kafka_cluster, pod) (ottla_log_corrupt_segments) > 0
    for: 15m
    labels: {severity: warning}
    annotations:
      summary: Corrupt segments have not been repaired.
      description: 'Pod {{ $labels.namespace }}/{{ $labels.pod }} has {{ $value }} corrupt segments.'
      runbook_url: docs/runbooks/alerts.md#kafkacorruptsegments
  - alert: KafkaCompactionOverdue
    expr: max by (namespace, kafka_cluster, pod) (ottla_log_compaction_overdue_seconds) > 3600
    for: 15m
    labels: {severity: warning}
    annotations:
      summary: A log is not being compacted.
      description: 'A log of pod {{ $labels.namespace }}/{{ $labels.pod }} has been due for compaction for {{ $value | humanizeDuration }}.'
      runbook_url: docs/runbooks/alerts.md#kafkacompactionoverdue
  - alert: KafkaAuditEventsDropped
    expr: sum by (namespace, kafka_cluster, pod) (increase(ottla_audit_dropped_events_total[15m])) > 0
    labels: {severity: warning}
    annotations:
      summary: The audit log has lost events.
      description: 'Pod {{ $labels.namespace }}/{{ $labels.pod }} has dropped about {{ $value | humanize }} lines of its audit log in 15 minutes.'
      runbook_url: docs/runbooks/alerts.md#kafkaauditeventsdropped
  - alert: KafkaDeadLetterQueueBlocked
    expr: max by (namespace, kafka_cluster, pod) (ottla_dead_letter_blocked_partitions) > 0
    for: 5m
    labels: {severity: warning}
    annotations:
      summary: The dead-letter queue of a share group cannot be written.
      description: '{{ $value }} partitions of share groups on pod {{ $labels.namespace }}/{{ $labels.pod }} wait for their queue, and stop delivering at their lock limit.'
      runbook_url: docs/runbooks/alerts.md#kafkadeadletterqueueblocked
  - alert: KafkaDeadLettersIncomplete
    expr: |-
      sum by (namespace, kafka_cluster, pod) (
        increase(ottla_dead_letters_uncopied_total[1h]) + increase(ottla_dead_letters_discarded_total[1h])
      ) > 0
    labels: {severity: warning}
    annotations:
      summary: A dead-letter queue lacks records, or their keys and values.
      description: 'Pod {{ $labels.namespace }}/{{ $labels.pod }} has finished records of a share group without a full dead letter in the last hour.'
      runbook_url: docs/runbooks/alerts.md#kafkadeadlettersincomplete

  - alert: KafkaRemoteUploadLag
    # Six times the default of ottla.remote.upload.interval.ms.
    expr: max by (namespace, kafka_cluster, topic) (ottla_remote_upload_lag_seconds{ottla_component="broker"}) > 1800
    for: 5m
    labels: {severity: warning}
    annotations:
      summary: Records of a topic are not uploaded.
      description: 'Records of {{ $labels.topic }} in {{ $labels.namespace }}/{{ $labels.kafka_cluster }} have waited for {{ $value | humanizeDuration }}.'
      runbook_url: docs/runbooks/alerts.md#kafkaremoteuploadlag
  - alert: KafkaRemoteStorageProblem
    expr: max by (namespace, kafka_cluster, reason) (ottla_remote_problems{ottla_component="broker"}) > 0
    for: 5m
    labels: {severity: warning}
    annotations:
      summary: Brokers cannot use their bucket.
      description: 'The bucket of {{ $labels.namespace }}/{{ $labels.kafka_cluster }} reports {{ $labels.reason }}.'
      runbook_url: docs/runbooks/alerts.md#kafkaremotestorageproblem
  - alert: KafkaBucketTransportFallback
    # The causes small and overflow are normal, and so is a late pack now and then.
    expr: |-
      sum by (namespace, kafka_cluster, cause) (rate(ottla_transport_fallback_bytes_total{ottla_component="broker", cause=~"bucket|peer|memory"}[5m]))
      > on (namespace, kafka_cluster) group_left ()
      0.05 * sum by (namespace, kafka_cluster) (rate(ottla_transport_bytes_total{ottla_component="broker"}[5m]))
    for: 15m
    labels: {severity: warning}
    annotations:
      summary: Replication crosses zones directly instead of through the bucket.
      description: '{{ $labels.namespace }}/{{ $labels.kafka_cluster }} replicates {{ $value | humanize }}B/s directly, with the cause {{ $labels.cause }}.'
      runbook_url: docs/runbooks/alerts.md#kafkabuckettransportfallback
  - alert: KafkaBackupOverdue
    # It also fires without an age, because then no recovery point was ever begun.
    expr: |-
      max by (namespace, kafka_cluster) (ottla_backup_interval_seconds{ottla_component="broker"})
      unless
      min by (namespace, kafka_cluster) (ottla_backup_age_seconds{ottla_component="broker"})
      <= clamp_min(3 * max by (namespace, kafka_cluster) (ottla_backup_interval_seconds{ottla_component="broker"}), 300)
    for: 5m
    labels: {severity: warning}
    annotations:
      summary: The backup has no recent recovery point.
      description: '{{ $labels.namespace }}/{{ $labels.kafka_cluster }} has no recent recovery point, although one is due every {{ $value | humanizeDuration }}.'
      runbook_url: docs/runbooks/alerts.md#kafkabackupoverdue
  - alert: KafkaBackupNotVerified
    expr: |-
      min by (namespace, kafka_cluster) (ottla_backup_verified_age_seconds{ottla_component="broker"})
      > clamp_min(3 * max by (namespace, kafka_cluster) (ottla_backup_verify_interval_seconds{ottla_component="broker"}), 10800)
    for: 5m
    labels: {severity: warning}
    annotations:
      summary: The backup has no recent verified recovery point.
      description: '{{ $labels.namespace }}/{{ $labels.kafka_cluster }} has no verified recovery point from the last {{ $value | humanizeDuration }}.'
      runbook_url: docs/runbooks/alerts.md#kafkabackupnotverified
  - alert: KafkaBackupIncomplete
    expr: max by (namespace, kafka_cluster) (ottla_backup_lacking_partitions{ottla_component="broker"}) > 0
    for: 15m
    labels: {severity: warning}
    annotations:
      summary: The newest recovery point lacks records.
      description: 'The newest recovery point of {{ $labels.namespace }}/{{ $labels.kafka_cluster }} lacks the last records of {{ $value }} partitions.'
      runbook_url: docs/runbooks/alerts.md#kafkabackupincomplete
  - alert: KafkaRestoreRetentionHeld
    expr: max by (namespace, kafka_cluster) (ottla_restore_held_topics{ottla_component="broker"}) > 0
    for: 1h
    labels: {severity: warning}
    annotations:
      summary: Restored topics grow without retention.
      description: 'The retention of {{ $value }} restored topics of {{ $labels.namespace }}/{{ $labels.kafka_cluster }} is held.'
      runbook_url: docs/runbooks/alerts.md#kafkarestoreretentionheld
  - alert: KafkaRestoreStuck
    expr: |-
      max by (namespace, kafka_cluster, phase) (ottla_restore_in_progress{ottla_component="broker"})
      unless on (namespace, kafka_cluster) delta(ottla_restore_restored_partitions{ottla_component="broker"}[5m]) > 0
      unless on (namespace, kafka_cluster) delta(ottla_restore_downloaded_bytes{ottla_component="broker"}[5m]) > 0
    for: 15m
    labels: {severity: warning}
    annotations:
      summary: A restore makes no progress.
      description: 'The restore of {{ $labels.namespace }}/{{ $labels.kafka_cluster }} is stuck in phase {{ $labels.phase }}.'
      runbook_url: docs/runbooks/alerts.md#kafkarestorestuck
- name: ottla.topics
  rules:
  # A partition's leader reports its end, and a group's coordinator the committed offset.
  - record: ottla:consumergroup_lag:sum
    expr: |-
      sum by (namespace, kafka_cluster, consumergroup, topic) (clamp_min(
        max by (namespace, kafka_cluster, topic, partition) (kafka_topic_partition_current_offset{ottla_component="broker"})
        - on (namespace, kafka_cluster, topic, partition) group_right ()
        max by (namespace, kafka_cluster, consumergroup, topic, partition) (kafka_consumergroup_current_offset{ottla_component="broker"}),
      0))
  - record: ottla:topic_messages:rate5m
    expr: sum by (namespace, kafka_cluster, topic) (rate(kafka_server_brokertopicmetrics_messagesin_total{ottla_component="broker", topic!~"|__.*"}[5m]))
  - alert: TooLargeConsumerGroupLag
    expr: ottla:consumergroup_lag:sum > 10000 and delta(ottla:consumergroup_lag:sum[10m]) >= 0
    for: 15m
    labels: {severity: warning}
    annotations:
      summary: A consumer group is behind, and is not catching up.
      description: 'Group {{ $labels.consumergroup }} of {{ $labels.namespace }}/{{ $labels.kafka_cluster }} is {{ $value }} records behind on {{ $labels.topic }}.'
      runbook_url: docs/runbooks/alerts.md#toolargeconsumergrouplag
  - alert: NoMessageForTooLong
    # Only for topics that were written to for 80% of the last 6 hours.
    expr: max_over_time(ottla:topic_messages:rate5m[10m]) == 0 and avg_over_time((ottla:topic_messages:rate5m > bool 0)[6h:5m]) > 0.8
    labels: {severity: info}
    annotations:
      summary: A busy topic has stopped receiving records.
      description: 'Topic {{ $labels.topic }} of {{ $labels.namespace }}/{{ $labels.kafka_cluster }} has received no record for 15 minutes.'
      runbook_url: docs/runbooks/alerts.md#nomessagefortoolong

- name: ottla.registry
  rules:
  - alert: SchemaRegistryTopicUnreadable
    expr: min by (namespace, kafka_cluster) (ottla_registry_topic_readable) == 0
    for: 5m
    labels: {severity: warning}
    annotations:
      summary: A schema registry cannot read its topic.
      description: 'A pod of the schema registry of {{ $labels.namespace }}/{{ $labels.kafka_cluster }} cannot read _schemas, so it registers no schemas.'
      runbook_url: docs/runbooks/alerts.md#schemaregistrytopicunreadable

- name: ottla.mirror
  rules:
  - alert: KafkaMirrorLag
    expr: |-
      max by (namespace, link) (
        ottla_mirror_lag_seconds unless on (namespace, link, topic) ottla_mirror_topic_state{state=~"Paused|Promoted|FailedOver"}
      ) > 300
    for: 5m
    labels: {severity: warning}
    annotations:
      summary: A mirror link is more than 5 minutes behind.
      description: 'A failover of link {{ $labels.link }} would lose the records of the last {{ $value | humanizeDuration }}.'
      runbook_url: docs/runbooks/alerts.md#kafkamirrorlag
  - alert: KafkaMirrorProblem
    expr: max by (namespace, link) (ottla_mirror_problems) > 0
    for: 10m
    labels: {severity: warning}
    annotations:
      summary: A mirror link cannot copy or promote something.
      description: 'Link {{ $labels.link }} has {{ $value }} problems.'
      runbook_url: docs/runbooks/alerts.md#kafkamirrorproblem

- name: ottla.operator
  rules:
  # The operator's series have its own `namespace`. These rules give them the cluster's, by which alerts are routed.
  - record: ottla:cluster_condition
    expr: |-
      max by (namespace, kafka_cluster, condition, status, reason) (label_replace(label_replace(
        ottla_operator_cluster_condition,
      "namespace", "$1", "cluster_namespace", "(.*)"), "kafka_cluster", "$1", "cluster", "(.*)"))
  - record: ottla:cluster_pending_restarts
    expr: |-
      max by (namespace, kafka_cluster) (label_replace(label_replace(
        ottla_operator_cluster_pending_restarts,
      "namespace", "$1", "cluster_namespace", "(.*)"), "kafka_cluster", "$1", "cluster", "(.*)"))
  - alert: KafkaClusterUnavailable
    expr: max by (namespace, kafka_cluster) (ottla:cluster_condition{condition="Available", status!="True", reason!="Stopped"})
    for: 5m
    labels: {severity: critical}
    annotations:
      summary: A cluster is not available.
      description: 'Clients may be unable to use {{ $labels.namespace }}/{{ $labels.kafka_cluster }}.'
      runbook_url: docs/runbooks/alerts.md#kafkaclusterunavailable
  # The broker exits at once, so its own gauge is never scraped.
  - alert: OfflineLogDirectoryCount
    expr: |-
      max by (namespace, kafka_cluster, pod, persistentvolumeclaim) (label_replace(label_replace(label_replace(
        ottla_operator_cluster_failed_volume,
      "namespace", "$1", "cluster_namespace", "(.*)"), "kafka_cluster", "$1", "cluster", "(.*)"), "pod", "$1", "cluster_pod", "(.*)")) > 0
    labels: {severity: critical}
    annotations:
      summary: A log directory has failed.
      description: 'An I/O error of volume {{ $labels.persistentvolumeclaim }} has stopped the broker in pod {{ $labels.namespace }}/{{ $labels.pod }}.'
      runbook_url: docs/runbooks/alerts.md#offlinelogdirectorycount
  - alert: KafkaClusterStalled
    expr: max by (namespace, kafka_cluster) (ottla:cluster_condition{condition="Stalled", status="True"})
    for: 10m
    labels: {severity: warning}
    annotations:
      summary: A cluster needs intervention.
      description: 'The operator cannot make {{ $labels.namespace }}/{{ $labels.kafka_cluster }} match its spec.'
      runbook_url: docs/runbooks/alerts.md#kafkaclusterstalled
  - alert: KafkaClusterNotReady
    expr: |-
      max by (namespace, kafka_cluster) (ottla:cluster_condition{condition="Reconciling", status="True"})
      unless on (namespace, kafka_cluster) ottla:cluster_condition{reason=~"WaitingForApproval|WaitingForWindow|Paused|Rebalancing"}
      unless on (namespace, kafka_cluster) ottla:cluster_pending_restarts > 0
    for: 1h
    labels: {severity: warning}
    annotations:
      summary: A cluster has not been ready for an hour.
      description: '{{ $labels.namespace }}/{{ $labels.kafka_cluster }} does not match its spec, and no setting holds the change.'
      runbook_url: docs/runbooks/alerts.md#kafkaclusternotready
  - alert: KafkaRollingRestartStuck
    expr: |-
      ottla:cluster_pending_restarts > 0 and changes(ottla:cluster_pending_restarts[5m]) == 0
      unless on (namespace, kafka_cluster) ottla:cluster_condition{reason=~"WaitingForApproval|WaitingForWindow|WaitingForUpgrade|Paused"}
    for: 25m
    labels: {severity: warning}
    annotations:
      summary: A rolling restart makes no progress.
      description: '{{ $value }} pods of {{ $labels.namespace }}/{{ $labels.kafka_cluster }} wait for a restart, and none has restarted for half an hour.'
      runbook_url: docs/runbooks/alerts.md#kafkarollingrestartstuck
  - alert: KafkaReplicasNotSpread
    expr: max by (namespace, kafka_cluster) (ottla:cluster_condition{condition="ReplicasSpread", status="False"})
    for: 1h
    labels: {severity: info}
    annotations:
      summary: Replicas or voters share a Kubernetes node.
      description: 'The loss of one Kubernetes node can make {{ $labels.namespace }}/{{ $labels.kafka_cluster }} unavailable.'
      runbook_url: docs/runbooks/alerts.md#kafkareplicasnotspread
  - alert: KafkaSecretsNotBackedUp
    expr: max by (namespace, kafka_cluster) (ottla:cluster_condition{condition="SecretsBackedUp", status="False"})
    for: 15m
    labels: {severity: warning}
    annotations:
      summary: The backup lacks the current CAs, passwords or revocations.
      description: 'A rebuild of {{ $labels.namespace }}/{{ $labels.kafka_cluster }} would get outdated credentials.'
      runbook_url: docs/runbooks/alerts.md#kafkasecretsnotbackedup
  - alert: CertificateExpiration
    expr: |-
      min by (namespace, kafka_cluster, listener) (label_replace(label_replace(
        ottla_operator_certificate_expiration_timestamp_seconds - time() < 90 * 86400
        or ottla_operator_listener_certificate_expiration_timestamp_seconds - time() < 7 * 86400,
      "namespace", "$1", "cluster_namespace", "(.*)"), "kafka_cluster", "$1", "cluster", "(.*)"))
    for: 15m
    labels: {severity: warning}
    annotations:
      summary: A certificate was not renewed.
      description: 'The certificate of {{ with $labels.listener }}listener {{ . }}{{ else }}the nodes{{ end }} of {{ $labels.namespace }}/{{ $labels.kafka_cluster }} expires in {{ $value | humanizeDuration }}.'
      runbook_url: docs/runbooks/alerts.md#certificateexpiration
  - alert: SigningKeysStale
    expr: |-
      max by (namespace, kafka_cluster) (label_replace(label_replace(
        ottla_operator_cluster_signing_keys_stale == 1,
      "namespace", "$1", "cluster_namespace", "(.*)"), "kafka_cluster", "$1", "cluster", "(.*)"))
    for: 10m
    labels: {severity: warning}
    annotations:
      summary: The signing keys of ServiceAccounts are not refreshed.
      description: 'The brokers of {{ $labels.namespace }}/{{ $labels.kafka_cluster }} will refuse tokens that the API server signs with a new key.'
      runbook_url: docs/runbooks/alerts.md#signingkeysstale
  - alert: KafkaResourcesNotReady
    expr: |-
      sum by (namespace, kind) (
        label_replace(ottla_operator_topics{state!~"ready|inactive"}, "kind", "KafkaTopic", "", "")
        or label_replace(ottla_operator_users{state!~"ready|inactive"}, "kind", "KafkaUser", "", "")
        or label_replace(ottla_operator_groups{state!~"ready|inactive"}, "kind", "KafkaGroup", "", "")
        or label_replace(ottla_operator_external_clusters{state!~"ready|inactive"}, "kind", "KafkaExternalCluster", "", "")
        or label_replace(ottla_operator_schemas{state!~"ready|inactive"}, "kind", "KafkaSchema", "", "")
        or label_replace(ottla_operator_mirror_links{state!~"ready|inactive"}, "kind", "KafkaMirrorLink", "", "")
        or label_replace(ottla_operator_connects{state!~"ready|inactive"}, "kind", "KafkaConnect", "", "")
      ) > 0
    for: 15m
    labels: {severity: warning}
    annotations:
      summary: Topics, users, groups, schemas, mirror links, Connect workers or external clusters are not ready.
      description: '{{ $value }} {{ $labels.kind }} resources of the operator in {{ $labels.namespace }} are not ready.'
      runbook_url: docs/runbooks/alerts.md#kafkaresourcesnotready
  - alert: KafkaConnectorNotRunning
    # A task that keeps failing runs for a moment after each restart, so a share of the time decides.
    expr: |-
      max by (namespace, connect, connector) (label_replace(
        avg_over_time(ottla_operator_connector_ready[4m]) and ottla_operator_connector_ready,
        "namespace", "$1", "connector_namespace", "(.+)"
      )) < 0.5
    for: 5m
    labels: {severity: warning}
    annotations:
      summary: A connector or one of its tasks does not run.
      description: 'KafkaConnector {{ $labels.namespace }}/{{ $labels.connector }} of {{ $labels.connect }} is not ready.'
      runbook_url: docs/runbooks/alerts.md#kafkaconnectornotrunning
  - alert: KafkaConnectorKeepsRestarting
    expr: |-
      max by (namespace, connect, connector) (label_replace(
        ottla_operator_connector_restarts, "namespace", "$1", "connector_namespace", "(.+)"
      )) >= 5
    for: 15m
    labels: {severity: warning}
    annotations:
      summary: A connector fails again and again.
      description: 'Connector {{ $labels.namespace }}/{{ $labels.connector }} of {{ $labels.connect }} was restarted {{ $value }} times in a row.'
      runbook_url: docs/runbooks/alerts.md#kafkaconnectorkeepsrestarting
  - alert: KafkaConnectorSkipsRecords
    expr: sum by (namespace, connect, connector) (increase(kafka_connect_task_error_records_skipped_total{ottla_component="connect"}[15m])) > 0
    labels: {severity: warning}
    annotations:
      summary: A connector skips records that it cannot process.
      description: 'Connector {{ $labels.namespace }}/{{ $labels.connector }} of {{ $labels.connect }} has skipped records in the last 15 minutes.'
      runbook_url: docs/runbooks/alerts.md#kafkaconnectorskipsrecords
  - alert: KafkaConnectorOffsetCommitsFail
    expr: max by (namespace, connect, connector) (max_over_time(kafka_connect_connector_task_offset_commit_failure_percentage{ottla_component="connect"}[3m])) > 0.5
    for: 15m
    labels: {severity: warning}
    annotations:
      summary: A connector cannot commit its offsets.
      description: 'Connector {{ $labels.namespace }}/{{ $labels.connector }} of {{ $labels.connect }} fails most of its offset commits.'
      runbook_url: docs/runbooks/alerts.md#kafkaconnectoroffsetcommitsfail
  - alert: KafkaConnectRebalanceStuck
    expr: max by (namespace, connect, pod) (kafka_connect_worker_rebalance_rebalancing{ottla_component="connect"}) == 1
    for: 10m
    labels: {severity: warning}
    annotations:
      summary: A Connect worker does not finish its rebalance.
      description: 'Worker {{ $labels.namespace }}/{{ $labels.pod }} of {{ $labels.connect }} has been rebalancing for 10 minutes.'
      runbook_url: docs/runbooks/alerts.md#kafkaconnectrebalancestuck
  - alert: OttlaOperatorDown
    # First the operators whose pods are known; if there are none, the absence of any leader.
    expr: |-
      (count by (namespace, job) (up{ottla_component="operator"}) unless on (namespace, job) ottla_operator_leading == 1)
      or on () absent(ottla_operator_leading == 1)
    for: 5m
    labels: {severity: warning}
    annotations:
      summary: The operator has no leader.
      description: Clusters keep running, but no change is applied and no status is updated.
      runbook_url: docs/runbooks/alerts.md#ottlaoperatordown
  - alert: OttlaOperatorControllerNotRunning
    expr: min by (namespace, kind, watched_namespace) (ottla_operator_controller_running) == 0
    for: 5m
    labels: {severity: warning}
    annotations:
      summary: A controller of the operator is not running.
      description: The {{ $labels.kind }} controller of the operator in {{ $labels.namespace }} cannot list or watch its resources in namespace {{ $labels.watched_namespace }}.
      runbook_url: docs/runbooks/alerts.md#ottlaoperatorcontrollernotrunning
  - alert: OttlaOperatorReconcileErrors
    expr: |-
      sum by (namespace, kind) (rate(ottla_operator_reconciles_total{result="error"}[10m]))
      / sum by (namespace, kind) (rate(ottla_operator_reconciles_total[10m])) > 0.5
    for: 15m
    labels: {severity: warning}
    annotations:
      summary: Most reconciliations fail.
      description: '{{ $value | humanizePercentage }} of the {{ $labels.kind }} reconciliations of the operator in {{ $labels.namespace }} fail.'
      runbook_url: docs/runbooks/alerts.md#ottlaoperatorreconcileerrors
