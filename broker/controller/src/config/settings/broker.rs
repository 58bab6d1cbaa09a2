//! The broker keys that code reads.

#![expect(missing_docs, reason = "the table describes each key")]

use super::{BrokerSetting, Setting};

pub const ADD_PARTITIONS_TO_TXN_RETRY_BACKOFF_MAX_MS: BrokerSetting<i32> =
    Setting::named("add.partitions.to.txn.retry.backoff.max.ms");
pub const ADD_PARTITIONS_TO_TXN_RETRY_BACKOFF_MS: BrokerSetting<i32> =
    Setting::named("add.partitions.to.txn.retry.backoff.ms");
pub const AUTHORIZER_CLASS_NAME: BrokerSetting<String> = Setting::named("authorizer.class.name");
pub const AUTO_CREATE_TOPICS_ENABLE: BrokerSetting<bool> = Setting::named("auto.create.topics.enable");
pub const AUTO_LEADER_REBALANCE_ENABLE: BrokerSetting<bool> = Setting::named("auto.leader.rebalance.enable");
pub const BROKER_HEARTBEAT_INTERVAL_MS: BrokerSetting<i32> = Setting::named("broker.heartbeat.interval.ms");
pub const BROKER_RACK: BrokerSetting<Option<String>> = Setting::named("broker.rack");
pub const BROKER_SESSION_TIMEOUT_MS: BrokerSetting<i32> = Setting::named("broker.session.timeout.ms");
pub const CONNECTION_FAILED_AUTHENTICATION_DELAY_MS: BrokerSetting<i32> =
    Setting::named("connection.failed.authentication.delay.ms");
pub const CONNECTIONS_MAX_IDLE_MS: BrokerSetting<i64> = Setting::named("connections.max.idle.ms");
pub const CONTROLLED_SHUTDOWN_ENABLE: BrokerSetting<bool> = Setting::named("controlled.shutdown.enable");
pub const CONTROLLER_QUORUM_AUTO_JOIN_ENABLE: BrokerSetting<bool> =
    Setting::named("controller.quorum.auto.join.enable");
pub const CONTROLLER_QUORUM_BOOTSTRAP_SERVERS: BrokerSetting<Vec<String>> =
    Setting::named("controller.quorum.bootstrap.servers");
pub const CONTROLLER_QUORUM_ELECTION_BACKOFF_MAX_MS: BrokerSetting<i32> =
    Setting::named("controller.quorum.election.backoff.max.ms");
pub const CONTROLLER_QUORUM_ELECTION_TIMEOUT_MS: BrokerSetting<i32> =
    Setting::named("controller.quorum.election.timeout.ms");
pub const CONTROLLER_QUORUM_FETCH_TIMEOUT_MS: BrokerSetting<i32> =
    Setting::named("controller.quorum.fetch.timeout.ms");
pub const CONTROLLER_QUORUM_REQUEST_TIMEOUT_MS: BrokerSetting<i32> =
    Setting::named("controller.quorum.request.timeout.ms");
pub const CONTROLLER_QUORUM_RETRY_BACKOFF_MS: BrokerSetting<i32> =
    Setting::named("controller.quorum.retry.backoff.ms");
pub const CONTROLLER_QUORUM_VOTERS: BrokerSetting<Vec<String>> = Setting::named("controller.quorum.voters");
pub const CONTROLLER_QUOTA_WINDOW_NUM: BrokerSetting<i32> = Setting::named("controller.quota.window.num");
pub const CONTROLLER_QUOTA_WINDOW_SIZE_SECONDS: BrokerSetting<i32> =
    Setting::named("controller.quota.window.size.seconds");
pub const CORDONED_LOG_DIRS: BrokerSetting<Vec<String>> = Setting::named("cordoned.log.dirs");
pub const DEFAULT_REPLICATION_FACTOR: BrokerSetting<i32> = Setting::named("default.replication.factor");
pub const DELEGATION_TOKEN_EXPIRY_CHECK_INTERVAL_MS: BrokerSetting<i64> =
    Setting::named("delegation.token.expiry.check.interval.ms");
pub const DELEGATION_TOKEN_EXPIRY_TIME_MS: BrokerSetting<i64> =
    Setting::named("delegation.token.expiry.time.ms");
pub const DELEGATION_TOKEN_MAX_LIFETIME_MS: BrokerSetting<i64> =
    Setting::named("delegation.token.max.lifetime.ms");
pub const DELETE_TOPIC_ENABLE: BrokerSetting<bool> = Setting::named("delete.topic.enable");
pub const ERRORS_DEADLETTERQUEUE_AUTO_CREATE_TOPICS_ENABLE: BrokerSetting<bool> =
    Setting::named("errors.deadletterqueue.auto.create.topics.enable");
pub const ERRORS_DEADLETTERQUEUE_TOPIC_NAME_PREFIX: BrokerSetting<String> =
    Setting::named("errors.deadletterqueue.topic.name.prefix");
pub const FETCH_MAX_BYTES: BrokerSetting<i32> = Setting::named("fetch.max.bytes");
pub const FOLLOWER_REPLICATION_THROTTLED_RATE: BrokerSetting<i64> =
    Setting::named("follower.replication.throttled.rate");
pub const GROUP_CONSUMER_ASSIGNORS: BrokerSetting<Vec<String>> = Setting::named("group.consumer.assignors");
pub const GROUP_CONSUMER_HEARTBEAT_INTERVAL_MS: BrokerSetting<i32> =
    Setting::named("group.consumer.heartbeat.interval.ms");
pub const GROUP_CONSUMER_MAX_SESSION_TIMEOUT_MS: BrokerSetting<i32> =
    Setting::named("group.consumer.max.session.timeout.ms");
pub const GROUP_CONSUMER_MAX_SIZE: BrokerSetting<i32> = Setting::named("group.consumer.max.size");
pub const GROUP_CONSUMER_MIGRATION_POLICY: BrokerSetting<String> =
    Setting::named("group.consumer.migration.policy");
pub const GROUP_CONSUMER_REGEX_REFRESH_INTERVAL_MS: BrokerSetting<i32> =
    Setting::named("group.consumer.regex.refresh.interval.ms");
pub const GROUP_CONSUMER_SESSION_TIMEOUT_MS: BrokerSetting<i32> =
    Setting::named("group.consumer.session.timeout.ms");
pub const GROUP_COORDINATOR_REBALANCE_PROTOCOLS: BrokerSetting<Vec<String>> =
    Setting::named("group.coordinator.rebalance.protocols");
pub const GROUP_INITIAL_REBALANCE_DELAY_MS: BrokerSetting<i32> =
    Setting::named("group.initial.rebalance.delay.ms");
pub const GROUP_MAX_SESSION_TIMEOUT_MS: BrokerSetting<i32> = Setting::named("group.max.session.timeout.ms");
pub const GROUP_MAX_SIZE: BrokerSetting<i32> = Setting::named("group.max.size");
pub const GROUP_MIN_SESSION_TIMEOUT_MS: BrokerSetting<i32> = Setting::named("group.min.session.timeout.ms");
pub const GROUP_SHARE_MAX_SHARE_SESSIONS: BrokerSetting<i32> =
    Setting::named("group.share.max.share.sessions");
pub const GROUP_SHARE_MAX_SIZE: BrokerSetting<i32> = Setting::named("group.share.max.size");
pub const GROUP_STREAMS_MAX_SIZE: BrokerSetting<i32> = Setting::named("group.streams.max.size");
pub const INTER_BROKER_LISTENER_NAME: BrokerSetting<Option<String>> =
    Setting::named("inter.broker.listener.name");
pub const INTERNAL_METADATA_LOG_SEGMENT_BYTES: BrokerSetting<Option<i32>> =
    Setting::named("internal.metadata.log.segment.bytes");
pub const LEADER_IMBALANCE_CHECK_INTERVAL_SECONDS: BrokerSetting<i64> =
    Setting::named("leader.imbalance.check.interval.seconds");
pub const LEADER_REPLICATION_THROTTLED_RATE: BrokerSetting<i64> =
    Setting::named("leader.replication.throttled.rate");
pub const LISTENER_SECURITY_PROTOCOL_MAP: BrokerSetting<String> =
    Setting::named("listener.security.protocol.map");
pub const LOG_CLEANER_BACKOFF_MS: BrokerSetting<i64> = Setting::named("log.cleaner.backoff.ms");
pub const LOG_CLEANER_DEDUPE_BUFFER_SIZE: BrokerSetting<i64> =
    Setting::named("log.cleaner.dedupe.buffer.size");
pub const LOG_CLEANER_ENABLE: BrokerSetting<bool> = Setting::named("log.cleaner.enable");
pub const LOG_CLEANER_IO_MAX_BYTES_PER_SECOND: BrokerSetting<f64> =
    Setting::named("log.cleaner.io.max.bytes.per.second");
pub const LOG_CLEANER_THREADS: BrokerSetting<i32> = Setting::named("log.cleaner.threads");
pub const LOG_FLUSH_OFFSET_CHECKPOINT_INTERVAL_MS: BrokerSetting<i32> =
    Setting::named("log.flush.offset.checkpoint.interval.ms");
pub const LOG_FLUSH_SCHEDULER_INTERVAL_MS: BrokerSetting<i64> =
    Setting::named("log.flush.scheduler.interval.ms");
pub const LOG_FLUSH_START_OFFSET_CHECKPOINT_INTERVAL_MS: BrokerSetting<i32> =
    Setting::named("log.flush.start.offset.checkpoint.interval.ms");
pub const LOG_INITIAL_TASK_DELAY_MS: BrokerSetting<i64> = Setting::named("log.initial.task.delay.ms");
pub const LOG_RETENTION_CHECK_INTERVAL_MS: BrokerSetting<i64> =
    Setting::named("log.retention.check.interval.ms");
pub const MAX_CONNECTION_CREATION_RATE: BrokerSetting<i32> = Setting::named("max.connection.creation.rate");
pub const MAX_CONNECTIONS: BrokerSetting<i32> = Setting::named("max.connections");
pub const MAX_CONNECTIONS_PER_IP: BrokerSetting<i32> = Setting::named("max.connections.per.ip");
pub const MAX_CONNECTIONS_PER_IP_OVERRIDES: BrokerSetting<String> =
    Setting::named("max.connections.per.ip.overrides");
pub const MAX_INCREMENTAL_FETCH_SESSION_CACHE_SLOTS: BrokerSetting<i32> =
    Setting::named("max.incremental.fetch.session.cache.slots");
pub const MAX_REQUEST_PARTITION_SIZE_LIMIT: BrokerSetting<i32> =
    Setting::named("max.request.partition.size.limit");
pub const MESSAGE_MAX_BYTES: BrokerSetting<i32> = Setting::named("message.max.bytes");
pub const METADATA_LOG_MAX_RECORD_BYTES_BETWEEN_SNAPSHOTS: BrokerSetting<i64> =
    Setting::named("metadata.log.max.record.bytes.between.snapshots");
pub const METADATA_LOG_MAX_SNAPSHOT_INTERVAL_MS: BrokerSetting<i64> =
    Setting::named("metadata.log.max.snapshot.interval.ms");
pub const METADATA_LOG_SEGMENT_BYTES: BrokerSetting<i32> = Setting::named("metadata.log.segment.bytes");
pub const METADATA_LOG_SEGMENT_MS: BrokerSetting<i64> = Setting::named("metadata.log.segment.ms");
pub const METADATA_MAX_IDLE_INTERVAL_MS: BrokerSetting<i32> = Setting::named("metadata.max.idle.interval.ms");
pub const METADATA_MAX_RETENTION_BYTES: BrokerSetting<i64> = Setting::named("metadata.max.retention.bytes");
pub const METADATA_MAX_RETENTION_MS: BrokerSetting<i64> = Setting::named("metadata.max.retention.ms");
pub const NUM_PARTITIONS: BrokerSetting<i32> = Setting::named("num.partitions");
pub const NUM_RECOVERY_THREADS_PER_DATA_DIR: BrokerSetting<i32> =
    Setting::named("num.recovery.threads.per.data.dir");
pub const NUM_REPLICA_FETCHERS: BrokerSetting<i32> = Setting::named("num.replica.fetchers");
pub const OFFSET_METADATA_MAX_BYTES: BrokerSetting<i32> = Setting::named("offset.metadata.max.bytes");
pub const OFFSETS_COMMIT_TIMEOUT_MS: BrokerSetting<i32> = Setting::named("offsets.commit.timeout.ms");
pub const OFFSETS_RETENTION_CHECK_INTERVAL_MS: BrokerSetting<i64> =
    Setting::named("offsets.retention.check.interval.ms");
pub const OFFSETS_RETENTION_MINUTES: BrokerSetting<i32> = Setting::named("offsets.retention.minutes");
pub const OFFSETS_TOPIC_COMPRESSION_CODEC: BrokerSetting<i32> =
    Setting::named("offsets.topic.compression.codec");
pub const OFFSETS_TOPIC_NUM_PARTITIONS: BrokerSetting<i32> = Setting::named("offsets.topic.num.partitions");
pub const OFFSETS_TOPIC_REPLICATION_FACTOR: BrokerSetting<i16> =
    Setting::named("offsets.topic.replication.factor");
pub const OFFSETS_TOPIC_SEGMENT_BYTES: BrokerSetting<i32> = Setting::named("offsets.topic.segment.bytes");
pub const OTTLA_CLIENT_ZONES: BrokerSetting<String> = Setting::named("ottla.client.zones");
pub const OTTLA_LOG_LEVEL: BrokerSetting<String> = Setting::named("ottla.log.level");
pub const OTTLA_REMOTE_BACKUP_COMMIT_PAUSE_MS: BrokerSetting<i32> =
    Setting::named("ottla.remote.backup.commit.pause.ms");
pub const OTTLA_REMOTE_BACKUP_ENABLE: BrokerSetting<bool> = Setting::named("ottla.remote.backup.enable");
pub const OTTLA_REMOTE_BACKUP_EXCLUDE_TOPICS: BrokerSetting<Vec<String>> =
    Setting::named("ottla.remote.backup.exclude.topics");
pub const OTTLA_REMOTE_BACKUP_KEEP_DAILY: BrokerSetting<i32> =
    Setting::named("ottla.remote.backup.keep.daily");
pub const OTTLA_REMOTE_BACKUP_KEEP_HOURLY: BrokerSetting<i32> =
    Setting::named("ottla.remote.backup.keep.hourly");
pub const OTTLA_REMOTE_BACKUP_KEEP_WEEKLY: BrokerSetting<i32> =
    Setting::named("ottla.remote.backup.keep.weekly");
pub const OTTLA_REMOTE_RESTORE_MAX_BYTES_PER_SECOND: BrokerSetting<i64> =
    Setting::named("ottla.remote.restore.max.bytes.per.second");
pub const OTTLA_REMOTE_RESTORE_RETENTION_HOLD_MS: BrokerSetting<i64> =
    Setting::named("ottla.remote.restore.retention.hold.ms");
pub const OTTLA_REMOTE_UPLOAD_INTERVAL_MS: BrokerSetting<i64> =
    Setting::named("ottla.remote.upload.interval.ms");
pub const PRODUCER_ID_EXPIRATION_CHECK_INTERVAL_MS: BrokerSetting<i32> =
    Setting::named("producer.id.expiration.check.interval.ms");
pub const PRODUCER_ID_EXPIRATION_MS: BrokerSetting<i32> = Setting::named("producer.id.expiration.ms");
pub const QUEUED_MAX_REQUEST_BYTES: BrokerSetting<i64> = Setting::named("queued.max.request.bytes");
pub const QUOTA_WINDOW_NUM: BrokerSetting<i32> = Setting::named("quota.window.num");
pub const QUOTA_WINDOW_SIZE_SECONDS: BrokerSetting<i32> = Setting::named("quota.window.size.seconds");
pub const REMOTE_FETCH_MAX_WAIT_MS: BrokerSetting<i32> = Setting::named("remote.fetch.max.wait.ms");
pub const REMOTE_LIST_OFFSETS_REQUEST_TIMEOUT_MS: BrokerSetting<i64> =
    Setting::named("remote.list.offsets.request.timeout.ms");
pub const REMOTE_LOG_MANAGER_COPY_MAX_BYTES_PER_SECOND: BrokerSetting<i64> =
    Setting::named("remote.log.manager.copy.max.bytes.per.second");
pub const REMOTE_LOG_MANAGER_FETCH_MAX_BYTES_PER_SECOND: BrokerSetting<i64> =
    Setting::named("remote.log.manager.fetch.max.bytes.per.second");
pub const REMOTE_LOG_STORAGE_SYSTEM_ENABLE: BrokerSetting<bool> =
    Setting::named("remote.log.storage.system.enable");
pub const REPLICA_ALTER_LOG_DIRS_IO_MAX_BYTES_PER_SECOND: BrokerSetting<i64> =
    Setting::named("replica.alter.log.dirs.io.max.bytes.per.second");
pub const REPLICA_FETCH_BACKOFF_MS: BrokerSetting<i32> = Setting::named("replica.fetch.backoff.ms");
pub const REPLICA_FETCH_MAX_BYTES: BrokerSetting<i32> = Setting::named("replica.fetch.max.bytes");
pub const REPLICA_FETCH_MIN_BYTES: BrokerSetting<i32> = Setting::named("replica.fetch.min.bytes");
pub const REPLICA_FETCH_RESPONSE_MAX_BYTES: BrokerSetting<i32> =
    Setting::named("replica.fetch.response.max.bytes");
pub const REPLICA_FETCH_WAIT_MAX_MS: BrokerSetting<i32> = Setting::named("replica.fetch.wait.max.ms");
pub const REPLICA_HIGH_WATERMARK_CHECKPOINT_INTERVAL_MS: BrokerSetting<i64> =
    Setting::named("replica.high.watermark.checkpoint.interval.ms");
pub const REPLICA_LAG_TIME_MAX_MS: BrokerSetting<i64> = Setting::named("replica.lag.time.max.ms");
pub const REPLICA_SELECTOR_CLASS: BrokerSetting<Option<String>> = Setting::named("replica.selector.class");
pub const REPLICA_SOCKET_RECEIVE_BUFFER_BYTES: BrokerSetting<i32> =
    Setting::named("replica.socket.receive.buffer.bytes");
pub const REPLICA_SOCKET_TIMEOUT_MS: BrokerSetting<i32> = Setting::named("replica.socket.timeout.ms");
pub const REQUEST_TIMEOUT_MS: BrokerSetting<i32> = Setting::named("request.timeout.ms");
pub const SASL_SERVER_MAX_RECEIVE_SIZE: BrokerSetting<i32> = Setting::named("sasl.server.max.receive.size");
pub const SECURITY_INTER_BROKER_PROTOCOL: BrokerSetting<String> =
    Setting::named("security.inter.broker.protocol");
pub const SHARE_COORDINATOR_SNAPSHOT_UPDATE_RECORDS_PER_SNAPSHOT: BrokerSetting<i32> =
    Setting::named("share.coordinator.snapshot.update.records.per.snapshot");
pub const SHARE_COORDINATOR_STATE_TOPIC_MIN_ISR: BrokerSetting<i16> =
    Setting::named("share.coordinator.state.topic.min.isr");
pub const SHARE_COORDINATOR_STATE_TOPIC_NUM_PARTITIONS: BrokerSetting<i32> =
    Setting::named("share.coordinator.state.topic.num.partitions");
pub const SHARE_COORDINATOR_STATE_TOPIC_PRUNE_INTERVAL_MS: BrokerSetting<i32> =
    Setting::named("share.coordinator.state.topic.prune.interval.ms");
pub const SHARE_COORDINATOR_STATE_TOPIC_REPLICATION_FACTOR: BrokerSetting<i16> =
    Setting::named("share.coordinator.state.topic.replication.factor");
pub const SHARE_COORDINATOR_STATE_TOPIC_SEGMENT_BYTES: BrokerSetting<i32> =
    Setting::named("share.coordinator.state.topic.segment.bytes");
pub const SOCKET_CONNECTION_SETUP_TIMEOUT_MS: BrokerSetting<i64> =
    Setting::named("socket.connection.setup.timeout.ms");
pub const SOCKET_LISTEN_BACKLOG_SIZE: BrokerSetting<i32> = Setting::named("socket.listen.backlog.size");
pub const SOCKET_RECEIVE_BUFFER_BYTES: BrokerSetting<i32> = Setting::named("socket.receive.buffer.bytes");
pub const SOCKET_REQUEST_MAX_BYTES: BrokerSetting<i32> = Setting::named("socket.request.max.bytes");
pub const SOCKET_SEND_BUFFER_BYTES: BrokerSetting<i32> = Setting::named("socket.send.buffer.bytes");
pub const TRANSACTION_ABORT_TIMED_OUT_TRANSACTION_CLEANUP_INTERVAL_MS: BrokerSetting<i32> =
    Setting::named("transaction.abort.timed.out.transaction.cleanup.interval.ms");
pub const TRANSACTION_MAX_TIMEOUT_MS: BrokerSetting<i32> = Setting::named("transaction.max.timeout.ms");
pub const TRANSACTION_PARTITION_VERIFICATION_ENABLE: BrokerSetting<bool> =
    Setting::named("transaction.partition.verification.enable");
pub const TRANSACTION_REMOVE_EXPIRED_TRANSACTION_CLEANUP_INTERVAL_MS: BrokerSetting<i32> =
    Setting::named("transaction.remove.expired.transaction.cleanup.interval.ms");
pub const TRANSACTION_STATE_LOG_MIN_ISR: BrokerSetting<i32> = Setting::named("transaction.state.log.min.isr");
pub const TRANSACTION_STATE_LOG_NUM_PARTITIONS: BrokerSetting<i32> =
    Setting::named("transaction.state.log.num.partitions");
pub const TRANSACTION_STATE_LOG_REPLICATION_FACTOR: BrokerSetting<i16> =
    Setting::named("transaction.state.log.replication.factor");
pub const TRANSACTION_STATE_LOG_SEGMENT_BYTES: BrokerSetting<i32> =
    Setting::named("transaction.state.log.segment.bytes");
pub const TRANSACTIONAL_ID_EXPIRATION_MS: BrokerSetting<i32> =
    Setting::named("transactional.id.expiration.ms");
pub const UNCLEAN_LEADER_ELECTION_INTERVAL_MS: BrokerSetting<i64> =
    Setting::named("unclean.leader.election.interval.ms");
