//! The series of `/metrics`, in the Prometheus text format.
//!
//! So that existing dashboards work, names and labels are those that Strimzi's JMX exporter rules produce for Kafka, and
//! kafka-exporter's for topics and groups. Ottla-specific metrics start with `ottla_`. Each cluster-wide value is
//! reported by exactly one node, so that sums over nodes are correct: a partition by its leader, topics and brokers by
//! the active controller, a group by its coordinator. All work is done at scrape time.

use std::collections::BTreeMap;
use std::time::Instant;

use model::{NodeId, TopicPartition};
use node::{
    Counter, GroupPositions, MemoryPoolView, Metrics, NodeConfig, NodeView, PartitionView, Traffic,
    TrafficCounts,
};
use wire::ApiKey;

use ::process::metrics::Text;

mod backup;
mod clients;
mod log_dirs;
mod process;
mod remote;
mod request_times;
mod share_groups;
#[cfg(test)]
mod tests;
mod topic_policies;
mod workers;
mod zones;

pub use request_times::RecentTimes;
pub use workers::{WorkerIdle, WorkerLoad};

/// Kafka's numbers for the state of a broker.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(u8)]
pub enum BrokerState {
    /// The node is starting.
    Starting = 1,
    /// The node is running.
    Running = 3,
    /// The node is shutting down.
    ShuttingDown = 7,
}

/// The node's static limits, exported next to their usage.
#[derive(Clone, Copy, Debug)]
pub struct Limits {
    memory_bytes: Option<u64>,
    request_memory_bytes: usize,
    connection_count: usize,
    fetch_session_count: usize,
}

impl Limits {
    /// The limits that `config` sets.
    pub fn new(config: &NodeConfig) -> Self {
        Self {
            memory_bytes: config.memory.limit_bytes,
            request_memory_bytes: config.request_memory_bytes,
            connection_count: config.connection_count_max,
            fetch_session_count: config.fetch_session_slots,
        }
    }
}

/// The inputs for the metrics of a running node.
pub struct Sources<'a> {
    /// A snapshot of the node's state.
    pub view: &'a NodeView,
    /// The groups that it coordinates.
    pub positions: &'a GroupPositions,
    /// The node's counters and gauges.
    pub metrics: &'a Metrics,
    /// The node's limits.
    pub limits: &'a Limits,
    /// The load of the worker threads.
    pub workers: WorkerLoad,
    /// The request times of earlier scrapes.
    pub recent: &'a RecentTimes,
}

/// All series of a running node and of its process.
pub fn render(sources: &Sources<'_>) -> String {
    let Sources { view, positions, metrics, limits, workers, recent } = *sources;
    let mut text = Text::default();
    broker_topics(&mut text, view, metrics);
    replica_manager(&mut text, view, metrics);
    partitions(&mut text, view);
    logs(&mut text, view, metrics);
    log_dirs::write(&mut text, view);
    remote::write(&mut text, view, &metrics.remote);
    backup::write(&mut text, view);
    zones::write(&mut text, view, &metrics.transport);
    controller(&mut text, view, metrics);
    topic_policies::write(&mut text, view);
    clients::write(&mut text, view, metrics);
    requests(&mut text, metrics, recent);
    network(&mut text, view, metrics, workers);
    groups(&mut text, view);
    share_groups::dead_letters(&mut text, &metrics.dead_letters);
    transactions(&mut text, view);
    exporter(&mut text, view);
    consumer_lag(&mut text, view, positions);
    raft(&mut text, view);
    limits_and_usage(&mut text, view, metrics, limits);
    process_series(&mut text, BrokerState::Running);
    text.into_string()
}

/// Only the process's series, for when the node is starting or shutting down.
pub fn render_process(state: BrokerState) -> String {
    let mut text = Text::default();
    process_series(&mut text, state);
    text.into_string()
}

fn process_series(text: &mut Text, state: BrokerState) {
    text.gauge(
        "kafka_server_kafkaserver_brokerstate",
        "The broker state: 1 starting, 3 running, 7 shutting down.",
    )
    .sample(&[], state as u8);
    text.gauge("ottla_build_info", "Always 1; the label holds the version.")
        .sample(&[("version", &env!("CARGO_PKG_VERSION"))], 1);
    process::write(text);
}

/// MBean `BrokerTopicMetrics`: totals, and per topic for the topics with replicas on this node.
fn broker_topics(text: &mut Text, view: &NodeView, metrics: &Metrics) {
    let all = metrics.traffic.get();
    let mut topics: BTreeMap<&str, TrafficCounts> = BTreeMap::new();
    for partition in &view.partitions {
        *topics.entry(&partition.topic_partition.topic).or_default() += partition.traffic;
    }

    for (name, help, kind) in [
        ("messagesin", "Records received from producers.", Traffic::MessagesIn),
        ("bytesin", "Bytes of record batches received from producers.", Traffic::BytesIn),
        ("bytesout", "Bytes of record batches sent to consumers.", Traffic::BytesOut),
        ("replicationbytesout", "Bytes of record batches sent to followers.", Traffic::ReplicationBytesOut),
        ("bytesrejected", "Bytes of rejected record batches.", Traffic::BytesRejected),
        ("totalproducerequests", "Partitions in produce requests.", Traffic::Produce),
        ("totalfetchrequests", "Partitions in fetch requests.", Traffic::Fetch),
        ("failedproducerequests", "Partitions in produce requests that failed.", Traffic::FailedProduce),
        ("failedfetchrequests", "Partitions in fetch requests that failed.", Traffic::FailedFetch),
    ] {
        let mut family = text.counter(&format!("kafka_server_brokertopicmetrics_{name}_total"), help);
        family.sample(&[], all.count(kind));
        for (topic, counts) in &topics {
            family.sample(&[("topic", topic)], counts.count(kind));
        }
    }
}

fn request_count(metrics: &Metrics, key: ApiKey) -> u64 {
    metrics.api(key).requests.iter().map(Counter::get).sum()
}

/// MBeans `ReplicaManager` and `ReplicaFetcherManager`.
fn replica_manager(text: &mut Text, view: &NodeView, metrics: &Metrics) {
    let count = |is: fn(&PartitionView) -> bool| view.partitions.iter().filter(|view| is(view)).count();
    for (name, help, value) in [
        ("kafka_server_replicamanager_partitioncount", "Replicas on this node.", count(|_| true)),
        (
            "kafka_server_replicamanager_leadercount",
            "Partitions that this node leads.",
            count(|view| view.is_leader),
        ),
        (
            "kafka_server_replicamanager_underreplicatedpartitions",
            "Partitions led by this node whose ISR is smaller than their replica set.",
            count(is_under_replicated),
        ),
        (
            "kafka_server_replicamanager_underminisrpartitioncount",
            "Partitions led by this node whose ISR is smaller than min.insync.replicas.",
            count(is_under_min_isr),
        ),
        (
            "kafka_server_replicamanager_atminisrpartitioncount",
            "Partitions led by this node whose ISR size equals min.insync.replicas.",
            count(is_at_min_isr),
        ),
        (
            "kafka_server_replicamanager_partitionswithlatetransactionscount",
            "Partitions led by this node with a transaction that is open 5 minutes beyond transaction.max.timeout.ms.",
            count(|view| view.is_leader && view.has_late_transaction),
        ),
        (
            "kafka_server_replicamanager_reassigningpartitions",
            "Partitions led by this node that are being reassigned.",
            count(|view| view.is_leader && view.is_reassigning),
        ),
    ] {
        text.gauge(name, help).sample(&[], value);
    }

    for (name, help, count) in [
        ("isrshrinks", "Replicas removed from the ISR of partitions led by this node.", &metrics.isr_shrinks),
        ("isrexpands", "Replicas added to the ISR of partitions led by this node.", &metrics.isr_expands),
        ("failedisrupdates", "ISR changes that the controller did not apply.", &metrics.isr_updates_failed),
    ] {
        text.counter(&format!("kafka_server_replicamanager_{name}_total"), help).sample(&[], count.get());
    }

    text.gauge(
        "kafka_server_replicafetchermanager_maxlag",
        "The largest lag of a follower replica on this node, in committed records.",
    )
    .sample(
        &[("clientId", &"Replica")],
        view.partitions.iter().map(|view| view.fetch_lag).max().unwrap_or(0),
    );
}

fn is_under_replicated(view: &PartitionView) -> bool {
    view.is_leader && view.in_sync_count < view.replica_count
}

fn is_under_min_isr(view: &PartitionView) -> bool {
    view.is_leader && view.in_sync_count < view.min_isr
}

fn is_at_min_isr(view: &PartitionView) -> bool {
    view.is_leader && view.in_sync_count == view.min_isr
}

/// MBeans `kafka.cluster:Partition`. Values that only the leader knows are 0 on followers.
fn partitions(text: &mut Text, view: &NodeView) {
    let for_leader = |view: &PartitionView, count: usize| if view.is_leader { count as i64 } else { 0 };
    per_partition(
        text,
        view,
        &[
            (
                "kafka_cluster_partition_underreplicated",
                "1 if the ISR is smaller than the replica set.",
                &|view| is_under_replicated(view).into(),
            ),
            (
                "kafka_cluster_partition_underminisr",
                "1 if the ISR is smaller than min.insync.replicas.",
                &|view| is_under_min_isr(view).into(),
            ),
            ("kafka_cluster_partition_atminisr", "1 if the ISR size equals min.insync.replicas.", &|view| {
                is_at_min_isr(view).into()
            }),
            ("kafka_cluster_partition_insyncreplicascount", "In-sync replicas.", &|view| {
                for_leader(view, view.in_sync_count)
            }),
            (
                "kafka_cluster_partition_laststableoffsetlag",
                "Offsets between the last stable offset and the high watermark, which open transactions hold back.",
                &|view| view.high_watermark.0 - view.last_stable_offset.0,
            ),
            ("kafka_cluster_partition_replicascount", "Replicas.", &|view| {
                for_leader(view, view.replica_count)
            }),
        ],
    );
}

/// The name of a family, its help text, and its value for one partition.
type PerPartition<'a> = (&'static str, &'a str, &'a dyn Fn(&PartitionView) -> i64);

fn per_partition(text: &mut Text, view: &NodeView, families: &[PerPartition<'_>]) {
    for (name, help, value) in families {
        let mut family = text.gauge(name, help);
        for partition in &view.partitions {
            family.sample(&partition_labels(&partition.topic_partition), value(partition));
        }
    }
}

fn partition_labels(partition: &TopicPartition) -> [(&str, &dyn std::fmt::Display); 2] {
    [("topic", &partition.topic), ("partition", &partition.partition)]
}

/// MBeans `Log` and `LogManager`.
fn logs(text: &mut Text, view: &NodeView, metrics: &Metrics) {
    per_partition(
        text,
        view,
        &[
            ("kafka_log_log_size", "The size of the log in bytes.", &|log| log.size_bytes as i64),
            ("kafka_log_log_logstartoffset", "The log start offset.", &|log| log.log_start_offset.0),
            ("kafka_log_log_logendoffset", "The log end offset.", &|log| log.log_end_offset.0),
            ("kafka_log_log_numlogsegments", "Segments in the log.", &|log| log.segment_count as i64),
        ],
    );
    text.gauge("kafka_log_logmanager_offlinelogdirectorycount", "Log directories that failed.")
        .sample(&[], metrics.offline_log_dirs.get());
    text.gauge("ottla_log_corrupt_segments", "Corrupt or unreadable segments awaiting repair.")
        .sample(&[], metrics.corrupt_segments.get());
    text.gauge(
        "ottla_log_compaction_overdue_seconds",
        "The longest time for which a log has been due for compaction.",
    )
    .sample(&[], metrics.compaction_overdue_seconds.get());
    text.counter("ottla_log_repaired_segments_total", "Segments that a repair has rewritten.")
        .sample(&[], metrics.repaired_segments.get());
}

/// MBeans `ControllerStats` and `KafkaController`. Only the active controller reports cluster-wide values.
fn controller(text: &mut Text, view: &NodeView, metrics: &Metrics) {
    text.counter(
        "kafka_controller_controllerstats_uncleanleaderelections_total",
        "Unclean leader elections by this controller; each may have lost committed records.",
    )
    .sample(&[], metrics.unclean_leader_elections.get());
    text.summary(
        "kafka_controller_controllerstats_leaderelectionrateandtimems",
        "Leader elections by this controller; only the count is reported.",
    )
    .count(&[], metrics.leader_elections.get());

    let is_active = view.quorum.is_some();
    text.gauge("kafka_controller_kafkacontroller_activecontrollercount", "1 on the active controller.")
        .sample(&[], u8::from(is_active));
    if !is_active {
        return;
    }
    for (name, help, value) in [
        (
            "kafka_controller_kafkacontroller_offlinepartitionscount",
            "Partitions without a leader.",
            view.offline_partition_count,
        ),
        (
            "kafka_controller_kafkacontroller_preferredreplicaimbalancecount",
            "Partitions whose leader is not the preferred replica.",
            view.imbalanced_partition_count,
        ),
        ("kafka_controller_kafkacontroller_globaltopiccount", "Topics.", view.topics.len()),
        ("kafka_controller_kafkacontroller_globalpartitioncount", "Partitions.", view.global_partition_count),
        (
            "kafka_controller_kafkacontroller_activebrokercount",
            "Active (unfenced) brokers.",
            view.active_broker_count,
        ),
        ("kafka_controller_kafkacontroller_fencedbrokercount", "Fenced brokers.", view.fenced_broker_count),
        (
            "ottla_delegation_tokens",
            "Delegation tokens, including expired ones that are not removed yet.",
            view.delegation_token_count,
        ),
        (
            "kafka_controller_kafkacontroller_metadataerrorcount",
            "Metadata records that could not be applied.",
            usize::try_from(view.unapplied_record_count).unwrap_or(usize::MAX),
        ),
    ] {
        text.gauge(name, help).sample(&[], value);
    }
}

/// MBean `RequestMetrics`, for the APIs that have received requests.
fn requests(text: &mut Text, metrics: &Metrics, recent: &RecentTimes) {
    let used_apis: Vec<ApiKey> =
        ApiKey::ALL.iter().copied().filter(|key| request_count(metrics, *key) > 0).collect();
    let mut family =
        text.counter("kafka_network_requestmetrics_requests_total", "Requests by API and version.");
    for key in &used_apis {
        for (version, count) in metrics.api(*key).requests.iter().enumerate() {
            if count.get() > 0 {
                family.sample(&[("request", key), ("version", &version)], count.get());
            }
        }
    }

    recent.write(text, metrics, &used_apis, Instant::now());
}

/// MBeans `SocketServer`, `KafkaRequestHandlerPool`, `DelayedOperationPurgatory` and `FetchSessionCache`. The same
/// threads read and handle requests, so the two idle ratios are equal.
fn network(text: &mut Text, view: &NodeView, metrics: &Metrics, workers: WorkerLoad) {
    text.gauge("kafka_server_socket_server_metrics_connection_count", "Open connections.")
        .sample(&[], metrics.connections.get());
    text.counter("kafka_server_socket_server_metrics_connection_creation_total", "Accepted connections.")
        .sample(&[], metrics.connections_accepted.get());
    text.gauge("ottla_worker_threads", "Threads that read and handle requests.")
        .sample(&[], workers.thread_count);
    text.counter(
        "ottla_worker_busy_seconds_total",
        "Time that the worker threads have worked, summed over them.",
    )
    .sample(&[], workers.busy.as_secs_f64());

    if let Some(idle) = workers.idle {
        for name in [
            "kafka_network_socketserver_networkprocessoravgidle_percent",
            "kafka_server_kafkarequesthandlerpool_requesthandleravgidle_percent",
        ] {
            text.gauge(name, "The idle ratio of the worker threads since the previous scrape, 0 to 1.")
                .sample(&[], idle);
        }
    }

    text.gauge("kafka_server_delayedoperationpurgatory_purgatorysize", "Delayed requests, by operation.")
        .sample(&[("delayedOperation", &"Fetch")], metrics.waiting_fetches.get());
    text.gauge("kafka_server_fetchsessioncache_numincrementalfetchsessions", "Open fetch sessions.")
        .sample(&[], view.fetch_session_count);
}

/// MBean `GroupMetadataManager`.
fn groups(text: &mut Text, view: &NodeView) {
    let groups = &view.groups;
    for (name, help, count) in [
        ("numgroups", "Classic groups that this node coordinates.", groups.total),
        ("numgroupsempty", "Groups without members.", groups.empty),
        ("numgroupspreparingrebalance", "Groups waiting for members to join.", groups.preparing_rebalance),
        ("numgroupscompletingrebalance", "Groups waiting for an assignment.", groups.completing_rebalance),
        ("numgroupsstable", "Stable groups.", groups.stable),
        ("numoffsets", "Offsets that groups have committed.", groups.offsets),
    ] {
        text.gauge(&format!("kafka_coordinator_group_groupmetadatamanager_{name}"), help).sample(&[], count);
    }

    let mut family =
        text.gauge("ottla_consumer_groups", "Groups of the consumer protocol that this node coordinates.");
    for (state, count) in coordinator::ConsumerGroupState::ALL.into_iter().zip(groups.consumer) {
        family.sample(&[("state", &state.name())], count);
    }

    text.gauge("ottla_share_groups", "Share groups that this node coordinates.").sample(&[], groups.share);
    text.gauge("ottla_streams_groups", "Streams groups that this node coordinates.")
        .sample(&[], groups.streams);
}

fn transactions(text: &mut Text, view: &NodeView) {
    text.gauge("ottla_transactional_ids", "Transactional ids that this node coordinates.")
        .sample(&[], view.transactions.ids);
    text.gauge(
        "ottla_open_transactions",
        "Transactions of this coordinator that are ongoing or wait for markers.",
    )
    .sample(&[], view.transactions.open);
    text.gauge(
        "ottla_oldest_open_transaction_age_seconds",
        "Age of this coordinator's oldest open transaction.",
    )
    .sample(&[], view.oldest_transaction_age_ms as f64 / 1000.0);
}

/// kafka-exporter's series about brokers, topics and partitions.
fn exporter(text: &mut Text, view: &NodeView) {
    if view.quorum.is_some() {
        text.gauge("kafka_brokers", "Active (unfenced) brokers.").sample(&[], view.active_broker_count);

        let mut family =
            text.gauge("kafka_broker_info", "1 for each active broker, with its first listener.");
        for (id, address) in &view.active_brokers {
            family.sample(&[("address", address), ("id", &id.0)], 1);
        }

        let mut family = text.gauge("kafka_topic_partitions", "Partitions of a topic.");
        for (topic, partition_count) in &view.topics {
            family.sample(&[("topic", topic)], partition_count);
        }
    }
    let families: [PerPartition<'_>; 7] = [
        ("kafka_topic_partition_current_offset", "The high watermark.", &|view| view.high_watermark.0),
        ("kafka_topic_partition_oldest_offset", "The log start offset.", &|view| view.log_start_offset.0),
        ("kafka_topic_partition_in_sync_replica", "In-sync replicas.", &|view| view.in_sync_count as i64),
        ("kafka_topic_partition_replicas", "Replicas.", &|view| view.replica_count as i64),
        ("kafka_topic_partition_leader", "The leader's node id.", &|view| view.leader.0.into()),
        ("kafka_topic_partition_leader_is_preferred", "1 if the leader is the preferred replica.", &|view| {
            (view.leader == view.preferred_leader).into()
        }),
        (
            "kafka_topic_partition_under_replicated_partition",
            "1 if the ISR is smaller than the replica set.",
            &|view| is_under_replicated(view).into(),
        ),
    ];
    for (name, help, value) in families {
        let mut family = text.gauge(name, help);
        for partition in view.partitions.iter().filter(|view| view.is_leader) {
            family.sample(&partition_labels(&partition.topic_partition), value(partition));
        }
    }
}

/// kafka-exporter's series about groups.
fn consumer_lag(text: &mut Text, view: &NodeView, positions: &GroupPositions) {
    let mut family = text.gauge("kafka_consumergroup_members", "Members of a group.");
    for group in &positions.groups {
        family.sample(&[("consumergroup", &group.group_id)], group.member_count);
    }

    let high_watermarks: BTreeMap<(&str, i32), i64> = view
        .partitions
        .iter()
        .filter(|view| view.is_leader)
        .map(|view| {
            ((view.topic_partition.topic.as_str(), view.topic_partition.partition.0), view.high_watermark.0)
        })
        .chain(positions.remote_ends.iter().map(|((topic, partition), end)| ((&**topic, *partition), *end)))
        .collect();

    let mut family =
        text.gauge("kafka_consumergroup_current_offset", "A group's committed offset for a partition.");
    for group in &positions.groups {
        for (topic, partition, offset) in &group.offsets {
            family.sample(
                &[("consumergroup", &group.group_id), ("topic", topic), ("partition", partition)],
                offset,
            );
        }
    }

    let mut family = text.gauge(
        "kafka_consumergroup_lag",
        "A group's lag on a partition: the high watermark minus the committed offset.",
    );
    let mut unknown_count = 0_usize;
    let mut sums: BTreeMap<(&str, &str), i64> = BTreeMap::new();
    for group in &positions.groups {
        for (topic, partition, offset) in &group.offsets {
            let Some(end) = high_watermarks.get(&(&**topic, *partition)) else {
                unknown_count += 1;
                continue;
            };
            let lag = (end - offset).max(0);
            *sums.entry((&group.group_id, topic)).or_default() += lag;
            family.sample(
                &[("consumergroup", &group.group_id), ("topic", topic), ("partition", partition)],
                lag,
            );
        }
    }

    let mut family =
        text.gauge("kafka_consumergroup_lag_sum", "A group's lag, summed over a topic's partitions.");
    for ((group, topic), lag) in sums {
        family.sample(&[("consumergroup", &group), ("topic", &topic)], lag);
    }

    text.gauge(
        "ottla_consumergroup_lag_unknown_partitions",
        "Committed offsets that the lag series lack, because no leader has reported the partition's end.",
    )
    .sample(&[], unknown_count);
    share_groups::series(text, &positions.share_groups, &high_watermarks);
}

/// MBeans `raft-metrics`, `broker-metadata-metrics` and `MetadataLoader`.
fn raft(text: &mut Text, view: &NodeView) {
    if let Some(level) = view.metadata_version {
        text.gauge("kafka_server_metadataloader_currentmetadataversion", "The finalized metadata.version.")
            .sample(&[], level.0);
    }

    text.gauge(
        "kafka_server_brokermetadatametrics_metadata_apply_error_count",
        "Metadata records that could not be applied.",
    )
    .sample(&[], view.unapplied_record_count);

    let place = &view.quorum_state;
    text.gauge(
        "kafka_server_raftmetrics_current_state",
        "Always 1; the label holds this node's state in the quorum.",
    )
    .sample(&[("current_state", &place.role.name())], 1);

    let id = |node: Option<NodeId>| i64::from(node.unwrap_or(NodeId::NONE).0);
    for (name, help, value) in [
        ("current_leader", "The node id of the quorum leader; -1 if unknown.", id(place.leader)),
        (
            "current_vote",
            "The node id that this node voted for in the current epoch; -1 if it has not voted.",
            id(place.voted),
        ),
        ("current_epoch", "The epoch of the quorum.", place.epoch.0.into()),
        (
            "high_watermark",
            "The high watermark of the metadata log; -1 if unknown.",
            place.high_watermark.map_or(-1, |offset| offset.0),
        ),
        ("log_end_offset", "The end offset of this node's metadata log.", place.log_end.0),
    ] {
        text.gauge(&format!("kafka_server_raftmetrics_{name}"), help).sample(&[], value);
    }

    let Some(quorum) = &view.quorum else { return };
    for (name, help, count) in [
        ("number_of_voters", "Voters.", quorum.voters.len()),
        ("number_of_observers", "Observers.", quorum.observers.len()),
    ] {
        text.gauge(&format!("kafka_server_raftmetrics_{name}"), help).sample(&[], count);
    }
}

/// Ottla's limits and their usage.
fn limits_and_usage(text: &mut Text, view: &NodeView, metrics: &Metrics, limits: &Limits) {
    for (name, help, value) in [
        (
            "ottla_request_memory_bytes_max",
            "The memory limit for clients' requests.",
            limits.request_memory_bytes,
        ),
        (
            "ottla_request_memory_free_bytes",
            "Unused memory within the limit for clients' requests.",
            view.request_memory_free_bytes,
        ),
        ("ottla_log_open_files_max", "The limit on open log files.", view.open_file_count_max),
        ("ottla_log_open_files", "Open log files.", view.open_file_count),
        ("ottla_connections_max", "The limit on open connections.", limits.connection_count),
        ("ottla_fetch_sessions_max", "The limit on fetch sessions.", limits.fetch_session_count),
    ] {
        text.gauge(name, help).sample(&[], value);
    }

    text.counter("ottla_lock_waits_total", "How often a thread has waited for a lock that partitions share.")
        .sample(&[("lock", &"open_files")], view.file_lock_wait_count)
        .sample(&[("lock", &"fetch_sessions")], view.session_lock_wait_count);
    text.gauge(
        "ottla_producer_ids",
        "Producer ids in memory; each counts once for every partition that it wrote to.",
    )
    .sample(&[], view.producers.entries);
    text.counter(
        "ottla_producer_ids_throttled_total",
        "Batches of new producers that were refused for lack of memory.",
    )
    .sample(&[], view.producers.throttled);
    text.counter("ottla_producer_ids_evicted_total", "Producer ids that were evicted before they expired.")
        .sample(&[("reason", &"idle")], view.producers.evicted)
        .sample(&[("reason", &"overflow")], view.producers.dropped);

    let mut for_pools = |name, help, value: fn(&MemoryPoolView) -> usize| {
        let mut family = text.gauge(name, help);
        for pool in &view.memory_pools {
            family.sample(&[("pool", &pool.name)], value(pool));
        }
    };
    for_pools("ottla_memory_pool_bytes_max", "The size of a pool for requests or responses.", |pool| {
        pool.bytes_max
    });
    for_pools("ottla_memory_pool_used_bytes", "The memory in use in a pool.", |pool| pool.used_bytes);
    for_pools("ottla_memory_pool_waiting_requests", "Requests that wait for a pool.", |pool| {
        pool.waiting_count
    });

    if let Some(bytes) = limits.memory_bytes {
        text.gauge(
            "ottla_memory_limit_bytes",
            "The memory limit that the pools are derived from; absent without one.",
        )
        .sample(&[], bytes);
    }

    text.counter(
        "ottla_delayed_replica_fetches_total",
        "Followers' fetches that waited half a second for memory.",
    )
    .sample(&[], metrics.delayed_replica_fetches.get());
    text.counter("ottla_connections_refused_total", "Connections refused by a limit.")
        .sample(&[], metrics.connections_refused.get());

    for (name, help, counter) in [
        (
            "ottla_successful_authentications_total",
            "SASL logins and re-authentications that succeeded.",
            &metrics.successful_authentications,
        ),
        (
            "ottla_failed_authentications_total",
            "Connections closed by a failed TLS handshake or SASL login, or at the end of their session.",
            &metrics.failed_authentications,
        ),
        (
            "ottla_authorization_denials_total",
            "Operations that ACLs denied, or would deny if they were enforced.",
            &metrics.authorization_denials,
        ),
        (
            "ottla_throttled_requests_total",
            "Times that a client exceeded a quota.",
            &metrics.throttled_requests,
        ),
    ] {
        text.counter(name, help).sample(&[], counter.get());
    }
}
