# The cases of the stage `alerts`, which turns them into tests for `promtool test rules`.
#
# `series` has a sample a minute, in promtool's notation. A case with `fires` lists the labels, without `severity`, of the
# only alert that must fire at the time `at`. In a case without it, the alert must not fire at any time up to `at`.
# The stage `monitoring` checks that a running cluster has these series with these labels.
#
# Quote a value such as 0x6, which YAML reads as a number. These words stand for labels:
#   $cluster    namespace="shop", kafka_cluster="main"
#   $pod0       $cluster, pod="main-nodes-0"; likewise $pod1
#   $broker0    $pod0, ottla_component="broker"; likewise $broker1
#   $link       namespace="shop", link="shop.dr"
#   $operator   namespace="ottla", job="ottla/ottla"
#   $resource   $operator, cluster_namespace="shop", cluster="main"

OfflinePartitions:
- name: partitions stay offline
  at: 3m
  fires: '$cluster'
  series:
    'kafka_controller_kafkacontroller_offlinepartitionscount{$broker0}': 2x3
- name: a failover
  at: 3m
  series:
    'kafka_controller_kafkacontroller_offlinepartitionscount{$broker0}': 0 2 0 0

UnderMinIsrPartitionCount:
- name: the cluster is being restored
  at: 20m
  series:
    'kafka_server_replicamanager_underminisrpartitioncount{$broker0}': 2x20
    'ottla_restore_in_progress{$broker0, phase="Records"}': 1x20
- name: partitions stay under the minimum
  at: 3m
  fires: '$cluster'
  series:
    'kafka_server_replicamanager_underminisrpartitioncount{$broker0}': 1x3
    'kafka_server_replicamanager_underminisrpartitioncount{$broker1}': '0x3'
- name: a short dip
  at: 3m
  series:
    'kafka_server_replicamanager_underminisrpartitioncount{$broker0}': 0 1 0 0
- name: another operator's broker
  at: 3m
  series:
    'kafka_server_replicamanager_underminisrpartitioncount{namespace="shop", pod="kafka-0"}': 1x3

UnderReplicatedPartitions:
- name: the cluster is being restored
  at: 20m
  series:
    'kafka_server_replicamanager_underreplicatedpartitions{$broker0}': 2x20
    'ottla_restore_in_progress{$broker0, phase="Records"}': 1x20
- name: a replica stays out of the ISR
  at: 16m
  fires: '$cluster'
  series:
    'kafka_server_replicamanager_underreplicatedpartitions{$broker0}': 3x16
- name: a restart
  at: 16m
  series:
    'kafka_server_replicamanager_underreplicatedpartitions{$broker0}': 3x9 0x6

AbnormalControllerState:
- name: no controller is active
  at: 3m
  fires: '$cluster'
  series:
    'kafka_controller_kafkacontroller_activecontrollercount{$broker0}': '0x3'
    'kafka_controller_kafkacontroller_activecontrollercount{$broker1}': '0x3'
- name: two are active
  at: 3m
  fires: '$cluster'
  series:
    'kafka_controller_kafkacontroller_activecontrollercount{$broker0}': 1x3
    'kafka_controller_kafkacontroller_activecontrollercount{$broker1}': 1x3
- name: an election
  at: 5m
  series:
    'kafka_controller_kafkacontroller_activecontrollercount{$broker0}': 1 0 0 0 0 0
    'kafka_controller_kafkacontroller_activecontrollercount{$broker1}': 0 0 1 1 1 1

KafkaQuorumLag:
- name: a node stands still
  at: 6m
  fires: '$pod1'
  series:
    'kafka_server_raftmetrics_high_watermark{$broker0}': 5000+120x6
    'kafka_server_raftmetrics_log_end_offset{$broker0}': 5000+120x6
    'kafka_server_raftmetrics_log_end_offset{$broker1}': 100x6
- name: scrapes at different times
  at: 6m
  series:
    'kafka_server_raftmetrics_high_watermark{$broker0}': 5000+120x6
    'kafka_server_raftmetrics_log_end_offset{$broker1}': 4900+120x6

KafkaUncleanLeaderElection:
- name: an election
  at: 3m
  fires: '$cluster'
  series:
    'kafka_controller_controllerstats_uncleanleaderelections_total{$broker0}': 0 0 1 1
- name: an election long ago
  at: 3m
  series:
    'kafka_controller_controllerstats_uncleanleaderelections_total{$broker0}': 1x3

KafkaProduceErrorBudgetBurn:
- name: 5% fail
  at: 8m
  fires: '$cluster'
  series:
    'kafka_server_brokertopicmetrics_failedproducerequests_total{$broker0}': 0+50x8
    'kafka_server_brokertopicmetrics_totalproducerequests_total{$broker0}': 0+1000x8
- name: one burst at a leader change
  at: 15m
  series:
    'kafka_server_brokertopicmetrics_failedproducerequests_total{$broker0}': 0x2 900x12
    'kafka_server_brokertopicmetrics_totalproducerequests_total{$broker0}': 0+1000x15
- name: no traffic
  at: 8m
  series:
    'kafka_server_brokertopicmetrics_failedproducerequests_total{$broker0}': '0x8'
    'kafka_server_brokertopicmetrics_totalproducerequests_total{$broker0}': '0x8'

ScrapeProblem:
- name: a broker does not respond
  at: 6m
  fires: 'namespace="shop", pod="main-nodes-0", ottla_component="broker"'
  series:
    'up{$broker0}': '0x6'
- name: a restart, and another program's target
  at: 6m
  series:
    'up{$broker0}': 1 0 0 1x3
    'up{$operator}': '0x6'

KafkaContainerRestarted:
- name: a crash
  at: 3m
  fires: '$pod0'
  series:
    'process_start_time_seconds{$broker0}': 1000 1000 stale 1150
- name: the clock is adjusted
  at: 3m
  series:
    'process_start_time_seconds{$broker0}': 1000 1001 1000 1001
- name: a rolling restart
  at: 3m
  series:
    'process_start_time_seconds{$broker0, instance="a"}': 1000 1000 stale
    'process_start_time_seconds{$broker0, instance="b"}': _ _ _ 1150

KafkaMemoryNearLimit:
- name: 95% are used
  at: 16m
  fires: '$pod0'
  series:
    'ottla_process_resident_anonymous_memory_bytes{$broker0}': 95x16
    'ottla_memory_limit_bytes{$broker0}': 100x16
- name: half is used
  at: 16m
  series:
    'ottla_process_resident_anonymous_memory_bytes{$broker0}': 50x16
    'ottla_memory_limit_bytes{$broker0}': 100x16
- name: no limit
  at: 16m
  series:
    'ottla_process_resident_anonymous_memory_bytes{$broker0}': 95x16

KafkaTooManyProducerIds:
- name: producers are throttled
  at: 3m
  fires: '$pod0'
  series:
    'ottla_producer_ids_throttled_total{$broker0}': 0 0 5 9
- name: recent producers are dropped
  at: 3m
  fires: '$pod0'
  series:
    'ottla_producer_ids_evicted_total{$broker0, reason="overflow"}': 0 0 5 9
- name: idle producers are evicted
  at: 3m
  series:
    'ottla_producer_ids_throttled_total{$broker0}': 9x3
    'ottla_producer_ids_evicted_total{$broker0, reason="idle"}': 0 0 5 9

KafkaWorkersSaturated:
- name: both threads are busy
  at: 22m
  fires: '$pod0'
  series:
    'ottla_worker_busy_seconds_total{$broker0}': 0+118x22
    'ottla_worker_threads{$broker0}': 2x22
- name: two of four threads are busy
  at: 22m
  series:
    'ottla_worker_busy_seconds_total{$broker0}': 0+118x22
    'ottla_worker_threads{$broker0}': 4x22

KafkaRunningOutOfSpace:
- name: 10% are free
  at: 6m
  fires: '$pod0, volume="data"'
  series:
    'ottla_agent_volume_available_bytes{$pod0, volume="data"}': 10x6
    'ottla_agent_volume_size_bytes{$pod0, volume="data"}': 100x6
- name: 20% are free
  at: 6m
  series:
    'ottla_agent_volume_available_bytes{$pod0, volume="data"}': 20x6
    'ottla_agent_volume_size_bytes{$pod0, volume="data"}': 100x6

KafkaVolumeFillingUp:
- name: full in 10 hours
  at: 62m
  fires: '$pod0, volume="data"'
  series:
    'ottla_agent_volume_available_bytes{$pod0, volume="data"}': 3000-5x62
    'ottla_agent_volume_size_bytes{$pod0, volume="data"}': 10000x62
- name: full in 50 hours
  at: 62m
  series:
    'ottla_agent_volume_available_bytes{$pod0, volume="data"}': 3000-1x62
    'ottla_agent_volume_size_bytes{$pod0, volume="data"}': 10000x62
- name: a new volume fills up to its retention
  at: 62m
  series:
    'ottla_agent_volume_available_bytes{$pod0, volume="data"}': 9000-50x62
    'ottla_agent_volume_size_bytes{$pod0, volume="data"}': 10000x62

KafkaLogDirectoryFull:
- name: it stays full
  at: 2m
  fires: '$pod0, dir="/var/lib/ottla/log"'
  series:
    'ottla_log_dir_full{$pod0, dir="/var/lib/ottla/log"}': 1x2
- name: retention frees space
  at: 2m
  series:
    'ottla_log_dir_full{$pod0, dir="/var/lib/ottla/log"}': 0 1 0

# The stage `monitoring` makes this one fire with a real failure.
OfflineLogDirectoryCount:
- name: a volume has stopped a broker
  at: 1m
  fires: '$pod0, persistentvolumeclaim="data-main-nodes-0"'
  series:
    'ottla_operator_cluster_failed_volume{$resource, cluster_pod="main-nodes-0", persistentvolumeclaim="data-main-nodes-0"}': 1x2
- name: the cluster is stalled for another reason
  at: 2m
  series:
    'ottla_operator_cluster_condition{$resource, condition="Stalled", status="True", reason="OOMKilled"}': 1x2

KafkaCorruptSegments:
- name: no replica has the records
  at: 16m
  fires: '$pod0'
  series:
    'ottla_log_corrupt_segments{$broker0}': 1x16
- name: the segment is repaired
  at: 16m
  series:
    'ottla_log_corrupt_segments{$broker0}': 1x3 0x12

KafkaAuditEventsDropped:
- name: nobody reads the output
  at: 3m
  fires: '$pod0'
  series:
    'ottla_audit_dropped_events_total{$broker0}': 0 0 40 90
- name: nothing new is lost
  at: 3m
  series:
    'ottla_audit_dropped_events_total{$broker0}': 90x3

KafkaDeadLetterQueueBlocked:
- name: the topic is missing
  at: 6m
  fires: '$pod0'
  series:
    'ottla_dead_letter_blocked_partitions{$broker0}': 1x6
- name: the topic's leader restarts
  at: 6m
  series:
    'ottla_dead_letter_blocked_partitions{$broker0}': 0 0 0 0 0 1 1

KafkaDeadLettersIncomplete:
- name: a record is too large to copy
  at: 3m
  fires: '$pod0'
  series:
    'ottla_dead_letters_uncopied_total{$broker0}': 0 0 1 1
    'ottla_dead_letters_discarded_total{$broker0}': 0x3
- name: nothing new is missing
  at: 3m
  series:
    'ottla_dead_letters_uncopied_total{$broker0}': 1x3
    'ottla_dead_letters_discarded_total{$broker0}': 2x3

KafkaCompactionOverdue:
- name: no pass completes
  at: 16m
  fires: '$pod0'
  series:
    'ottla_log_compaction_overdue_seconds{$broker0}': 3660+60x16
- name: a long pass completes
  at: 16m
  series:
    'ottla_log_compaction_overdue_seconds{$broker0}': 3660+60x9 0+60x6

KafkaRemoteUploadLag:
- name: uploads have stopped
  at: 37m
  fires: '$cluster, topic="orders"'
  series:
    'ottla_remote_upload_lag_seconds{$broker0, topic="orders"}': 0+60x37
- name: a quiet topic uploads every five minutes
  at: 17m
  series:
    'ottla_remote_upload_lag_seconds{$broker0, topic="orders"}': 0+60x5 0+60x5 0+60x5

KafkaRemoteStorageProblem:
- name: one broker lacks a right
  at: 6m
  fires: '$cluster, reason="BucketAccessDenied"'
  series:
    'ottla_remote_problems{$broker0, reason="BucketAccessDenied"}': 1x6
    'ottla_remote_problems{$broker1, reason="BucketAccessDenied"}': '0x6'
- name: a short outage
  at: 6m
  series:
    'ottla_remote_problems{$broker0, reason="BucketUnreachable"}': 0 1 1 1 0 0 0

KafkaBucketTransportFallback:
- name: the bucket stays down
  at: 20m
  fires: '$cluster, cause="bucket"'
  series:
    'ottla_transport_fallback_bytes_total{$broker0, cause="bucket"}': 0+60000000x20
    'ottla_transport_fallback_bytes_total{$broker0, cause="peer"}': '0x20'
    'ottla_transport_bytes_total{$broker0, topic="orders"}': 5000x20
- name: an outage of five minutes
  at: 25m
  series:
    'ottla_transport_fallback_bytes_total{$broker0, cause="bucket"}': 0+60000000x5 300000000x19
    'ottla_transport_bytes_total{$broker0, topic="orders"}': 0+0x5 0+120000000x19
- name: one pack in a hundred is late
  at: 25m
  series:
    'ottla_transport_fallback_bytes_total{$broker0, cause="peer"}': 0+600000x25
    'ottla_transport_bytes_total{$broker0, topic="orders"}': 0+120000000x25
- name: little traffic, and a producer that overflows
  at: 25m
  series:
    'ottla_transport_fallback_bytes_total{$broker0, cause="small"}': 0+600000x25
    'ottla_transport_fallback_bytes_total{$broker1, cause="overflow"}': 0+60000000x25
    'ottla_transport_bytes_total{$broker0, topic="orders"}': '0x25'

KafkaBackupOverdue:
- name: no point is completed
  at: 22m
  fires: '$cluster'
  series:
    'ottla_backup_interval_seconds{$broker0}': 300x22
    'ottla_backup_age_seconds{$broker0}': 0+60x22
- name: no point was ever begun
  at: 6m
  fires: '$cluster'
  series:
    'ottla_backup_interval_seconds{$broker0}': 300x6
- name: a point every hour, which one broker has not heard of
  at: 60m
  series:
    'ottla_backup_interval_seconds{$broker0}': 3600x60
    'ottla_backup_age_seconds{$broker0}': 0+60x60
    'ottla_backup_age_seconds{$broker1}': 20000+60x60
- name: transactions of a minute delay the points of a short interval
  at: 10m
  series:
    'ottla_backup_interval_seconds{$broker0}': 5x10
    'ottla_backup_age_seconds{$broker0}': 60x10

KafkaBackupNotVerified:
- name: no point passes for three hours
  at: 7m
  fires: '$cluster'
  series:
    'ottla_backup_verify_interval_seconds{$broker0}': 3600x7
    'ottla_backup_verified_age_seconds{$broker0}': 10800+60x7
- name: a verification takes many short intervals
  at: 10m
  series:
    'ottla_backup_verify_interval_seconds{$broker0}': 60x10
    'ottla_backup_verified_age_seconds{$broker0}': 7200+60x10
- name: a verification every day
  at: 10m
  series:
    'ottla_backup_verify_interval_seconds{$broker0}': 86400x10
    'ottla_backup_verified_age_seconds{$broker0}': 100000+60x10

KafkaBackupIncomplete:
- name: a partition stays offline
  at: 16m
  fires: '$cluster'
  series:
    'ottla_backup_lacking_partitions{$broker0}': 1x16
- name: the next point is complete
  at: 20m
  series:
    'ottla_backup_lacking_partitions{$broker0}': 1x5 0x15

KafkaRestoreRetentionHeld:
- name: a hold is forgotten
  at: 61m
  fires: '$cluster'
  series:
    'ottla_restore_held_topics{$broker0}': 2x61
- name: a hold is released
  at: 70m
  series:
    'ottla_restore_held_topics{$broker0}': 2x30 0x40

KafkaRestoreStuck:
- name: an object is missing
  at: 16m
  fires: '$cluster, phase="Verifying"'
  series:
    'ottla_restore_in_progress{$broker0, phase="Verifying"}': 1x16
- name: the download has stopped
  at: 26m
  fires: '$cluster, phase="Records"'
  series:
    'ottla_restore_in_progress{$broker0, phase="Records"}': 1x26
    'ottla_restore_downloaded_bytes{$broker0}': 0+100x4 500x21
- name: a long download, after which the replicas catch up
  at: 60m
  series:
    'ottla_restore_in_progress{$broker1, phase="Records"}': 1x60
    'ottla_restore_downloaded_bytes{$broker0}': 0+100x29 3000x30
    'ottla_restore_restored_partitions{$broker0}': '0x29 1+1x30'

TooLargeConsumerGroupLag:
- name: the group has stopped, and its coordinator is not the leader
  at: 17m
  fires: '$cluster, consumergroup="billing", topic="orders"'
  series:
    'kafka_topic_partition_current_offset{$broker0, topic="orders", partition="0"}': 20000+100x17
    'kafka_consumergroup_current_offset{$broker1, consumergroup="billing", topic="orders", partition="0"}': '0x17'
- name: the group catches up
  at: 17m
  series:
    'kafka_topic_partition_current_offset{$broker0, topic="orders", partition="0"}': 90000+100x17
    'kafka_consumergroup_current_offset{$broker1, consumergroup="billing", topic="orders", partition="0"}': 0+1000x17
- name: the lag is small
  at: 17m
  series:
    'kafka_topic_partition_current_offset{$broker0, topic="orders", partition="0"}': 500+100x17
    'kafka_consumergroup_current_offset{$broker1, consumergroup="billing", topic="orders", partition="0"}': 0+100x17

NoMessageForTooLong:
- name: steady traffic stops
  at: 137m
  fires: '$cluster, topic="orders"'
  series:
    'kafka_server_brokertopicmetrics_messagesin_total{$broker0, topic="orders"}': 0+10x120 1200x17
- name: an idle topic with one burst
  at: 40m
  series:
    'kafka_server_brokertopicmetrics_messagesin_total{$broker0, topic="orders"}': 0x3 500x37

SchemaRegistryTopicUnreadable:
- name: one of two pods cannot reach the brokers
  at: 6m
  fires: '$cluster'
  series:
    'ottla_registry_topic_readable{$pod0}': '0x6'
    'ottla_registry_topic_readable{$pod1}': 1x6
- name: the only broker restarts
  at: 6m
  series:
    'ottla_registry_topic_readable{$pod0}': 1 0 0 1x3

KafkaMirrorLag:
- name: the copy falls behind
  at: 6m
  fires: '$link'
  series:
    'ottla_mirror_lag_seconds{$link, topic="orders", partition="0"}': 400+60x6
    'ottla_mirror_topic_state{$link, topic="orders", state="Mirroring"}': 1x6
- name: the topic is paused
  at: 6m
  series:
    'ottla_mirror_lag_seconds{$link, topic="orders", partition="0"}': 400+60x6
    'ottla_mirror_topic_state{$link, topic="orders", state="Paused"}': 1x6
- name: the copy keeps up
  at: 6m
  series:
    'ottla_mirror_lag_seconds{$link, topic="orders", partition="0"}': 2x6
    'ottla_mirror_topic_state{$link, topic="orders", state="Mirroring"}': 1x6

KafkaMirrorProblem:
- name: a problem stays
  at: 11m
  fires: '$link'
  series:
    'ottla_mirror_problems{$link}': 1x11
- name: the source restarts
  at: 11m
  series:
    'ottla_mirror_problems{$link}': 1x3 0x7

KafkaClusterUnavailable:
- name: the reason changes, and the cluster stays unavailable
  at: 6m
  fires: '$cluster'
  series:
    'ottla_operator_cluster_condition{$resource, condition="Available", status="False", reason="PartitionsWithoutLeader"}': 1x2 stale
    'ottla_operator_cluster_condition{$resource, condition="Available", status="Unknown", reason="NodesNotReady"}': _x3 1x3
- name: the cluster is stopped
  at: 6m
  series:
    'ottla_operator_cluster_condition{$resource, condition="Available", status="False", reason="Stopped"}': 1x6

KafkaClusterStalled:
- name: it stays stalled
  at: 11m
  fires: '$cluster'
  series:
    'ottla_operator_cluster_condition{$resource, condition="Stalled", status="True", reason="InvalidConfiguration"}': 1x11
- name: the spec is corrected
  at: 11m
  series:
    'ottla_operator_cluster_condition{$resource, condition="Stalled", status="True", reason="InvalidConfiguration"}': 1x4 stale

KafkaClusterNotReady:
- name: a pod does not start
  at: 61m
  fires: '$cluster'
  series:
    'ottla_operator_cluster_condition{$resource, condition="Reconciling", status="True", reason="Starting"}': 1x61
    'ottla_operator_cluster_pending_restarts{$resource}': '0x61'
- name: a change waits for approval
  at: 61m
  series:
    'ottla_operator_cluster_condition{$resource, condition="Reconciling", status="True", reason="WaitingForApproval"}': 1x61
    'ottla_operator_cluster_pending_restarts{$resource}': '0x61'
- name: a long rolling restart
  at: 61m
  series:
    'ottla_operator_cluster_condition{$resource, condition="Reconciling", status="True", reason="Restarting"}': 1x61
    'ottla_operator_cluster_pending_restarts{$resource}': 70-1x61

KafkaRollingRestartStuck:
- name: no pod restarts
  at: 32m
  fires: '$cluster'
  series:
    'ottla_operator_cluster_pending_restarts{$resource}': 3 2x31
    'ottla_operator_cluster_condition{$resource, condition="Ready", status="False", reason="WaitingForReplicas"}': 1x32
- name: a pod restarts every 12 minutes
  at: 35m
  series:
    'ottla_operator_cluster_pending_restarts{$resource}': 3x11 2x11 1x11
- name: it waits for a window
  at: 32m
  series:
    'ottla_operator_cluster_pending_restarts{$resource}': 3x32
    'ottla_operator_cluster_condition{$resource, condition="SpecReady", status="False", reason="WaitingForWindow"}': 1x32

KafkaReplicasNotSpread:
- name: replicas share a node
  at: 61m
  fires: '$cluster'
  series:
    'ottla_operator_cluster_condition{$resource, condition="ReplicasSpread", status="False", reason="SharedNode"}': 1x61
- name: they are spread
  at: 61m
  series:
    'ottla_operator_cluster_condition{$resource, condition="ReplicasSpread", status="True", reason="AsWanted"}': 1x61

KafkaSecretsNotBackedUp:
- name: the Secret with the key is gone
  at: 16m
  fires: '$cluster'
  series:
    'ottla_operator_cluster_condition{$resource, condition="SecretsBackedUp", status="False", reason="SecretNotFound"}': 1x16
- name: they are saved
  at: 16m
  series:
    'ottla_operator_cluster_condition{$resource, condition="SecretsBackedUp", status="True", reason="AsWanted"}': 1x16

CertificateExpiration:
- name: the nodes have 30 days left
  at: 16m
  fires: '$cluster'
  series:
    'ottla_operator_certificate_expiration_timestamp_seconds{$resource}': 2592000x16
    'ottla_operator_listener_certificate_expiration_timestamp_seconds{$resource, listener="apps"}': 2592000x16
- name: a listener has 3 days left
  at: 16m
  fires: '$cluster, listener="apps"'
  series:
    'ottla_operator_certificate_expiration_timestamp_seconds{$resource}': 20000000x16
    'ottla_operator_listener_certificate_expiration_timestamp_seconds{$resource, listener="apps"}': 259200x16
- name: both were renewed in time
  at: 16m
  series:
    'ottla_operator_certificate_expiration_timestamp_seconds{$resource}': 20000000x16
    'ottla_operator_listener_certificate_expiration_timestamp_seconds{$resource, listener="apps"}': 2592000x16

SigningKeysStale:
- name: the operator may no longer read the keys
  at: 12m
  fires: '$cluster'
  series:
    'ottla_operator_cluster_signing_keys_stale{$resource}': 0 1x11
- name: the API server restarts
  at: 12m
  series:
    'ottla_operator_cluster_signing_keys_stale{$resource}': 0x9 1 1 1

KafkaConnectorNotRunning:
- name: a task fails again after each restart
  at: 10m
  fires: 'namespace="shop", connect="cdc", connector="orders"'
  series:
    'ottla_operator_connector_ready{$operator, connector_namespace="shop", connect="cdc", connector="orders"}': 0 0 1 0 0 0 0 1 0 0 0
- name: the workers restart, and later the connector is paused
  at: 20m
  series:
    'ottla_operator_connector_ready{$operator, connector_namespace="shop", connect="cdc", connector="orders"}': 1 1 1 0 0 0 1 1 1 1 0 0 0 stale

KafkaConnectorKeepsRestarting:
- name: a task fails every few minutes
  at: 20m
  fires: 'namespace="shop", connect="cdc", connector="orders"'
  series:
    'ottla_operator_connector_restarts{$operator, connector_namespace="shop", connect="cdc", connector="orders"}': 5+1x20
- name: the connector recovers after an outage
  at: 20m
  series:
    'ottla_operator_connector_restarts{$operator, connector_namespace="shop", connect="cdc", connector="orders"}': 0 3 5x11 0x6

KafkaConnectorSkipsRecords:
- name: records are skipped
  at: 20m
  fires: 'namespace="shop", connect="cdc", connector="orders"'
  series:
    'kafka_connect_task_error_records_skipped_total{namespace="shop", connect="cdc", ottla_component="connect", connector="orders", task="0"}': 0x15 3x5
- name: a task that once skipped records restarts
  at: 20m
  series:
    'kafka_connect_task_error_records_skipped_total{namespace="shop", connect="cdc", ottla_component="connect", connector="orders", task="0"}': 3x10 0x10

KafkaConnectorOffsetCommitsFail:
- name: every commit fails
  at: 20m
  fires: 'namespace="shop", connect="cdc", connector="orders"'
  series:
    'kafka_connect_connector_task_offset_commit_failure_percentage{namespace="shop", connect="cdc", ottla_component="connect", connector="orders", task="0"}': 1x20
- name: commits fail while the brokers restart
  at: 20m
  series:
    'kafka_connect_connector_task_offset_commit_failure_percentage{namespace="shop", connect="cdc", ottla_component="connect", connector="orders", task="0"}': 0 1x4 0x15

KafkaConnectRebalanceStuck:
- name: a rebalance does not end
  at: 20m
  fires: 'namespace="shop", connect="cdc", pod="cdc-connect-0"'
  series:
    'kafka_connect_worker_rebalance_rebalancing{namespace="shop", connect="cdc", ottla_component="connect", pod="cdc-connect-0"}': 1x20
- name: the workers restart
  at: 20m
  series:
    'kafka_connect_worker_rebalance_rebalancing{namespace="shop", connect="cdc", ottla_component="connect", pod="cdc-connect-0"}': 0 1 0 1 1 0x15

KafkaResourcesNotReady:
- name: Connect workers are stalled
  at: 16m
  fires: 'namespace="ottla", kind="KafkaConnect"'
  series:
    'ottla_operator_connects{$operator, state="stalled"}': 1x16
- name: a topic is stalled
  at: 16m
  fires: 'namespace="ottla", kind="KafkaTopic"'
  series:
    'ottla_operator_topics{$operator, state="stalled"}': 1x16
    'ottla_operator_topics{$operator, state="ready"}': 5x16
- name: a user is new
  at: 16m
  fires: 'namespace="ottla", kind="KafkaUser"'
  series:
    'ottla_operator_users{$operator, state="new"}': 1x16
    'ottla_operator_users{$operator, state="ready"}': 5x16
- name: a schema is stalled
  at: 16m
  fires: 'namespace="ottla", kind="KafkaSchema"'
  series:
    'ottla_operator_schemas{$operator, state="stalled"}': 1x16
- name: an external cluster refuses the login
  at: 16m
  fires: 'namespace="ottla", kind="KafkaExternalCluster"'
  series:
    'ottla_operator_external_clusters{$operator, state="stalled"}': 1x16
- name: a link is reconciling
  at: 16m
  fires: 'namespace="ottla", kind="KafkaMirrorLink"'
  series:
    'ottla_operator_mirror_links{$operator, state="reconciling"}': 1x16
    'ottla_operator_mirror_links{$operator, state="ready"}': 5x16
- name: a link is paused
  at: 16m
  series:
    'ottla_operator_mirror_links{$operator, state="inactive"}': 1x16
    'ottla_operator_topics{$operator, state="stalled"}': '0x16'

OttlaOperatorDown:
- name: no pod is left
  at: 7m
  fires: ''
  series:
    'up{$operator, ottla_component="operator", pod="a"}': 1 stale
    'ottla_operator_leading{$operator, pod="a"}': 1 stale
- name: one of two installations has no leader
  at: 6m
  fires: '$operator'
  series:
    'up{$operator, ottla_component="operator", pod="a"}': 1x6
    'ottla_operator_leading{$operator, pod="a"}': '0x6'
    'ottla_operator_leading{namespace="other", job="other/ottla"}': 1x6
- name: the standby takes over
  at: 8m
  series:
    'up{$operator, ottla_component="operator", pod="a"}': 1 1 stale
    'ottla_operator_leading{$operator, pod="a"}': 1 1 stale
    'up{$operator, ottla_component="operator", pod="b"}': 1x8
    'ottla_operator_leading{$operator, pod="b"}': 0 0 0 1x5

OttlaOperatorControllerNotRunning:
- name: one watched namespace cannot be listed
  at: 7m
  fires: 'namespace="ottla", kind="KafkaTopic", watched_namespace="retired"'
  series:
    'ottla_operator_controller_running{$operator, kind="KafkaTopic", resource="kafkatopics", watched_namespace="retired"}': '0x7'
    'ottla_operator_controller_running{$operator, kind="KafkaTopic", resource="kafkatopics", watched_namespace="shop"}': 1x7
- name: a watch recovers
  at: 8m
  series:
    'ottla_operator_controller_running{$operator, kind="KafkaTopic", resource="kafkatopics", watched_namespace="shop"}': 1 0 0 0 1x4

OttlaOperatorReconcileErrors:
- name: most fail
  at: 17m
  fires: 'namespace="ottla", kind="KafkaCluster"'
  series:
    'ottla_operator_reconciles_total{$operator, kind="KafkaCluster", result="error"}': 0+6x17
    'ottla_operator_reconciles_total{$operator, kind="KafkaCluster", result="success"}': 0+1x17
- name: a few fail
  at: 17m
  series:
    'ottla_operator_reconciles_total{$operator, kind="KafkaCluster", result="error"}': 0+1x17
    'ottla_operator_reconciles_total{$operator, kind="KafkaCluster", result="success"}': 0+6x17
