//! Parses each metrics page, and checks that it is well-formed and matches the node's state.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use coordinator::{GroupCounts, GroupOffsetsView};
use model::{LeaderEpoch, NodeId, Offset, PartitionIndex, TimestampMs, TopicPartition, Uuid};
use node::{
    GroupPositions, MemoryPoolView, Metrics, NodeView, PartitionView, QuorumRole, QuorumState, Traffic,
    TrafficCounters,
};
use quorum::{QuorumDescription, ReplicaDescription, ReplicaKey};
use wire::ApiKey;

use super::{BrokerState, Limits, RecentTimes, Sources, WorkerLoad, render, render_process};
use ::process::metrics::Text;

/// A page: its families' types, and its samples by name and labels.
#[derive(Debug, Default)]
struct Page {
    kinds: BTreeMap<String, String>,
    samples: BTreeMap<String, f64>,
}

/// Parses a page, asserting the rules of the text format.
fn parse(text: &str) -> Page {
    let mut page = Page::default();
    let mut family = String::new();
    let mut documented = BTreeSet::new();
    for line in text.lines() {
        if let Some(help) = line.strip_prefix("# HELP ") {
            let (name, text) = help.split_once(' ').expect("a help text");
            assert!(!text.is_empty() && documented.insert(name.to_owned()), "help of {name}");
            family = name.to_owned();
        } else if let Some(kind) = line.strip_prefix("# TYPE ") {
            let (name, kind) = kind.split_once(' ').expect("a type");
            assert_eq!(name, family, "the type follows the help");
            assert!(page.kinds.insert(name.to_owned(), kind.to_owned()).is_none(), "{name} has two types");
        } else {
            let (series, value) = line.rsplit_once(' ').expect("a value");
            let name = series.split_once('{').map_or(series, |(name, _)| name);
            let kind = page.kinds[&family].as_str();
            assert!(
                name == family
                    || (kind == "summary" && matches!(name.strip_prefix(&family), Some("_count" | "_sum"))),
                "{name} does not belong to the family {family}"
            );
            assert_eq!(kind == "counter", name.ends_with("_total"), "{name} is a {kind}");

            let is_name_char = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '_';
            assert!(name.chars().all(is_name_char), "{name}");
            let value = value.parse().unwrap_or_else(|error| panic!("{line}: {error}"));
            assert!(page.samples.insert(series.to_owned(), value).is_none(), "{series} appears twice");
        }
    }

    assert!(text.ends_with('\n'));
    page
}

impl Page {
    #[track_caller]
    fn check(&self, series: &str, value: f64) {
        match self.samples.get(series) {
            Some(found) => assert_eq!(*found, value, "{series}"),
            None => panic!("{series} is missing; the page has:\n{:#?}", self.samples.keys()),
        }
    }

    fn count(&self, name: &str) -> usize {
        self.samples.keys().filter(|series| series.split('{').next() == Some(name)).count()
    }
}

fn partition(topic: &str, index: i32, high_watermark: i64) -> PartitionView {
    let traffic = TrafficCounters::default();
    traffic.add(Traffic::MessagesIn, 3);
    traffic.add(Traffic::BytesOut, 100);
    PartitionView {
        topic_partition: TopicPartition { topic: topic.to_owned(), partition: PartitionIndex(index) },
        is_leader: true,
        size_bytes: 4096,
        log_start_offset: Offset(3),
        log_end_offset: Offset(high_watermark),
        high_watermark: Offset(high_watermark),
        last_stable_offset: Offset(high_watermark - 2),
        has_late_transaction: topic == "orders" && index > 0,
        segment_count: 2,
        leader: NodeId(1),
        preferred_leader: NodeId(1),
        replica_count: 1,
        in_sync_count: 1,
        min_isr: 1,
        is_reassigning: false,
        fetch_lag: 0,
        traffic: traffic.get(),
    }
}

fn positions() -> GroupPositions {
    GroupPositions {
        share_groups: vec![GroupOffsetsView {
            group_id: "workers".into(),
            member_count: 3,
            offsets: vec![
                (Arc::from("orders"), 0, 70),
                (Arc::from("orders"), 2, 3),
                (Arc::from("deleted"), 0, 9),
            ],
        }],
        groups: vec![GroupOffsetsView {
            group_id: "bill\"ing\\\n".into(),
            member_count: 2,
            offsets: vec![
                (Arc::from("orders"), 0, 60),
                (Arc::from("orders"), 1, 51),
                (Arc::from("orders"), 2, 1),
                (Arc::from("deleted"), 0, 9),
            ],
        }],
        remote_ends: [((Arc::from("orders"), 2), 8)].into(),
    }
}

fn view() -> NodeView {
    let replica = ReplicaDescription {
        key: ReplicaKey { id: NodeId(1), directory_id: Uuid::ZERO },
        log_end: Offset(90),
        last_fetch: TimestampMs(5),
        last_caught_up: TimestampMs(5),
    };
    NodeView {
        remote: None,
        has_zone: false,
        has_transport: false,
        backup: None,
        restore: None,
        topic_restores: Vec::new(),
        retention_holds: Vec::new(),
        partitions: vec![
            partition("orders", 0, 100),
            PartitionView {
                replica_count: 3,
                min_isr: 2,
                preferred_leader: NodeId(2),
                ..partition("orders", 1, 50)
            },
            PartitionView { is_leader: false, leader: NodeId(2), fetch_lag: 12, ..partition("orders", 2, 7) },
        ],
        log_dirs: vec![node::LogDirView {
            stalled_write_count: 0,
            path: "/data".into(),
            total_bytes: 200,
            free_bytes: 15,
            reserve_bytes: 16,
            is_full: true,
        }],
        topics: vec![("orders".into(), 3)],
        delegation_token_count: 4,
        global_partition_count: 3,
        offline_partition_count: 1,
        imbalanced_partition_count: 2,
        active_broker_count: 2,
        active_brokers: vec![(NodeId(1), "a:9092".to_owned()), (NodeId(2), "b:9092".to_owned())],
        fenced_broker_count: 1,
        fetch_session_count: 4,
        request_memory_free_bytes: 1000,
        producers: storage::ProducerCounts { entries: 41, throttled: 42, evicted: 43, dropped: 44 },
        memory_pools: vec![MemoryPoolView {
            name: "logins",
            bytes_max: 900,
            used_bytes: 800,
            waiting_count: 7,
        }],
        open_file_count: 6,
        open_file_count_max: 448,
        file_lock_wait_count: 0,
        session_lock_wait_count: 0,
        transactions: transactions::TransactionCounts { ids: 3, open: 1, oldest_start: None },
        oldest_transaction_age_ms: 1500,
        groups: GroupCounts {
            total: 2,
            stable: 1,
            empty: 1,
            offsets: 3,
            share: 1,
            streams: 4,
            ..GroupCounts::default()
        },
        metadata_version: Some(image::MetadataVersion(29)),
        quorum_state: QuorumState {
            role: QuorumRole::Leader,
            leader: Some(NodeId(1)),
            epoch: LeaderEpoch(8),
            voted: Some(NodeId(1)),
            high_watermark: Some(Offset(88)),
            log_end: Offset(90),
        },
        quorum: Some(QuorumDescription {
            leader: NodeId(1),
            epoch: LeaderEpoch(8),
            high_watermark: Some(Offset(88)),
            voters: vec![replica],
            observers: Vec::new(),
        }),
        unapplied_record_count: 0,
        policy_violations: Some(Ok([("store".to_owned(), 2)].into())),
        policy_verdicts: BTreeMap::new(),
        dropped_audit_event_count: 0,
    }
}

fn page(view: &NodeView, metrics: &Metrics) -> Page {
    let limits = Limits {
        memory_bytes: Some(8000),
        request_memory_bytes: 2000,
        connection_count: 10,
        fetch_session_count: 5,
    };
    let workers =
        WorkerLoad { thread_count: 2, busy: std::time::Duration::from_millis(1500), idle: Some(0.75) };
    parse(&render(&Sources {
        positions: &positions(),
        view,
        metrics,
        limits: &limits,
        workers,
        recent: &RecentTimes::default(),
    }))
}

#[test]
fn a_busy_node() {
    let metrics = Metrics::default();
    metrics.traffic.add(Traffic::MessagesIn, 12);
    metrics.traffic.add(Traffic::Fetch, 6);
    metrics.connections.set(7);
    metrics.isr_shrinks.add(3);
    metrics.leader_elections.add(4);
    metrics.api(ApiKey::Fetch).requests[17].add(5);
    metrics.api(ApiKey::Fetch).requests[4].add(1);
    let page = page(&view(), &metrics);

    page.check("ottla_log_open_files_max", 448.0);
    page.check("kafka_server_brokertopicmetrics_messagesin_total", 12.0);
    page.check("kafka_server_brokertopicmetrics_totalfetchrequests_total", 6.0);
    page.check("kafka_server_brokertopicmetrics_messagesin_total{topic=\"orders\"}", 9.0);
    page.check("kafka_server_brokertopicmetrics_bytesout_total{topic=\"orders\"}", 300.0);
    page.check("kafka_network_requestmetrics_requests_total{request=\"Fetch\",version=\"17\"}", 5.0);
    page.check("kafka_network_requestmetrics_totaltimems{request=\"Fetch\",quantile=\"0.99\"}", 0.0);
    assert_eq!(page.count("kafka_network_requestmetrics_requests_total"), 2, "only versions that were used");
    page.check("kafka_server_socket_server_metrics_connection_count", 7.0);
    page.check("kafka_network_socketserver_networkprocessoravgidle_percent", 0.75);
    page.check("kafka_server_delayedoperationpurgatory_purgatorysize{delayedOperation=\"Fetch\"}", 0.0);

    page.check("kafka_server_replicamanager_partitioncount", 3.0);
    page.check("kafka_server_replicamanager_leadercount", 2.0);
    page.check("kafka_server_replicamanager_underreplicatedpartitions", 1.0);
    page.check("kafka_server_replicamanager_underminisrpartitioncount", 1.0);
    page.check("kafka_server_replicamanager_atminisrpartitioncount", 1.0);
    page.check("kafka_server_replicamanager_isrshrinks_total", 3.0);
    page.check("kafka_server_replicafetchermanager_maxlag{clientId=\"Replica\"}", 12.0);
    page.check("kafka_cluster_partition_laststableoffsetlag{topic=\"orders\",partition=\"1\"}", 2.0);
    page.check("kafka_server_replicamanager_partitionswithlatetransactionscount", 1.0);
    page.check("kafka_cluster_partition_underminisr{topic=\"orders\",partition=\"1\"}", 1.0);
    page.check("kafka_cluster_partition_replicascount{topic=\"orders\",partition=\"2\"}", 0.0);
    page.check("kafka_log_log_size{topic=\"orders\",partition=\"2\"}", 4096.0);

    page.check("kafka_controller_kafkacontroller_activecontrollercount", 1.0);
    page.check("kafka_controller_kafkacontroller_offlinepartitionscount", 1.0);
    page.check("kafka_controller_kafkacontroller_preferredreplicaimbalancecount", 2.0);
    page.check("kafka_controller_controllerstats_leaderelectionrateandtimems_count", 4.0);
    page.check("kafka_controller_controllerstats_uncleanleaderelections_total", 0.0);
    page.check("kafka_controller_kafkacontroller_globalpartitioncount", 3.0);
    page.check("kafka_controller_kafkacontroller_fencedbrokercount", 1.0);
    page.check("ottla_delegation_tokens", 4.0);
    page.check("kafka_server_raftmetrics_current_state{current_state=\"leader\"}", 1.0);
    page.check("kafka_server_raftmetrics_high_watermark", 88.0);
    page.check("kafka_server_raftmetrics_log_end_offset", 90.0);
    page.check("kafka_server_metadataloader_currentmetadataversion", 29.0);
    page.check("kafka_server_kafkaserver_brokerstate", 3.0);

    page.check("ottla_memory_limit_bytes", 8000.0);
    page.check("ottla_worker_busy_seconds_total", 1.5);
    page.check("ottla_request_memory_free_bytes", 1000.0);
    page.check("ottla_request_memory_bytes_max", 2000.0);
    page.check("ottla_producer_ids", 41.0);
    page.check("ottla_producer_ids_throttled_total", 42.0);
    page.check(r#"ottla_producer_ids_evicted_total{reason="idle"}"#, 43.0);
    page.check(r#"ottla_producer_ids_evicted_total{reason="overflow"}"#, 44.0);
    page.check(r#"ottla_memory_pool_bytes_max{pool="logins"}"#, 900.0);
    page.check(r#"ottla_memory_pool_used_bytes{pool="logins"}"#, 800.0);
    page.check(r#"ottla_memory_pool_waiting_requests{pool="logins"}"#, 7.0);
}

/// kafka-exporter's series: leaders report their partitions, and lag is reported where the high watermark is known.
#[test]
fn offsets_and_lag() {
    let page = page(&view(), &Metrics::default());
    page.check("kafka_brokers", 2.0);
    page.check(r#"kafka_broker_info{address="b:9092",id="2"}"#, 1.0);
    page.check("kafka_topic_partitions{topic=\"orders\"}", 3.0);
    page.check("kafka_topic_partition_current_offset{topic=\"orders\",partition=\"0\"}", 100.0);
    page.check("kafka_topic_partition_oldest_offset{topic=\"orders\",partition=\"0\"}", 3.0);
    page.check("kafka_topic_partition_leader_is_preferred{topic=\"orders\",partition=\"1\"}", 0.0);
    assert_eq!(page.count("kafka_topic_partition_current_offset"), 2);

    let group = r#"consumergroup="bill\"ing\\\n""#;
    page.check(&format!("kafka_consumergroup_members{{{group}}}"), 2.0);
    let lag =
        |partition| format!("kafka_consumergroup_lag{{{group},topic=\"orders\",partition=\"{partition}\"}}");
    page.check(&lag(0), 40.0);
    page.check(&lag(1), 0.0);
    page.check(&format!("kafka_consumergroup_lag_sum{{{group},topic=\"orders\"}}"), 47.0);
    page.check(&lag(2), 7.0);
    page.check("ottla_consumergroup_lag_unknown_partitions", 1.0);
    assert_eq!(page.count("kafka_consumergroup_lag"), 3, "none for a partition without a leader");
    assert_eq!(page.count("kafka_consumergroup_current_offset"), 4);
}

#[test]
fn share_groups_have_a_lag_where_the_end_is_known() {
    let page = page(&view(), &Metrics::default());
    page.check("ottla_share_groups", 1.0);
    page.check("ottla_streams_groups", 4.0);
    page.check(r#"ottla_share_group_members{group="workers"}"#, 3.0);
    page.check(r#"ottla_share_group_lag{group="workers",topic="orders",partition="0"}"#, 30.0);
    page.check(r#"ottla_share_group_lag{group="workers",topic="orders",partition="2"}"#, 5.0);
    assert_eq!(page.count("ottla_share_group_lag"), 2);
}

#[test]
fn a_retention_hold_has_an_end_only_if_it_ends_by_itself() {
    let hold = |topic: &str, until_ms| wire::describe_remote_storage_response::DescribedRetentionHold {
        topic: topic.to_owned(),
        since_ms: 5000,
        until_ms,
        ..Default::default()
    };
    let view = NodeView {
        restore: Some(Default::default()),
        retention_holds: vec![hold("orders", -1), hold("payments", 65_000)],
        ..view()
    };

    let page = page(&view, &Metrics::default());
    page.check("ottla_restore_held_topics", 2.0);
    page.check(r#"ottla_retention_hold_start_timestamp_seconds{topic="orders"}"#, 5.0);
    page.check(r#"ottla_retention_hold_end_timestamp_seconds{topic="payments"}"#, 65.0);
    assert_eq!(page.count("ottla_retention_hold_end_timestamp_seconds"), 1);
}

#[test]
fn open_transactions() {
    let page = page(&view(), &Metrics::default());
    page.check("ottla_transactional_ids", 3.0);
    page.check("ottla_open_transactions", 1.0);
    page.check("ottla_oldest_open_transaction_age_seconds", 1.5);
}

/// Only the active controller reports cluster-wide values.
#[test]
fn a_node_that_is_not_the_active_controller() {
    let place = QuorumState { role: QuorumRole::Follower, voted: None, ..view().quorum_state };
    let page = page(&NodeView { quorum: None, quorum_state: place, ..view() }, &Metrics::default());
    page.check("kafka_server_raftmetrics_current_state{current_state=\"follower\"}", 1.0);
    page.check("kafka_server_raftmetrics_current_leader", 1.0);
    page.check("kafka_server_raftmetrics_current_vote", -1.0);
    page.check("kafka_server_raftmetrics_current_epoch", 8.0);
    page.check("kafka_controller_kafkacontroller_activecontrollercount", 0.0);
    assert_eq!(page.count("kafka_controller_kafkacontroller_globaltopiccount"), 0);
    assert_eq!(page.count("kafka_brokers"), 0);
    assert_eq!(page.count("kafka_broker_info"), 0);
}

#[test]
fn unreadable_policies_have_no_count_of_violations() {
    page(&view(), &Metrics::default()).check(r#"ottla_policy_violations{policy="store"}"#, 2.0);

    let error = security::topic_policy::Policies::parse("{").unwrap_err();
    let page = page(&NodeView { policy_violations: Some(Err(error)), ..view() }, &Metrics::default());
    page.check("ottla_policies_unreadable", 1.0);
    assert_eq!(page.count("ottla_policy_violations"), 0);
}

#[test]
fn log_directory_metrics() {
    let page = page(&view(), &Metrics::default());
    for (name, value) in
        [("total_bytes", 200.0), ("free_bytes", 15.0), ("reserved_bytes", 16.0), ("full", 1.0)]
    {
        page.check(&format!("ottla_log_dir_{name}{{dir=\"/data\"}}"), value);
    }
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs /proc")]
fn process_metrics() {
    let page = parse(&render_process(BrokerState::Starting));
    page.check("kafka_server_kafkaserver_brokerstate", 1.0);
    for name in [
        "process_resident_memory_bytes",
        "process_virtual_memory_bytes",
        "process_threads",
        "process_open_fds",
        "ottla_process_resident_anonymous_memory_bytes",
    ] {
        assert!(page.samples[name] > 0.0, "{name}");
    }

    assert!(page.samples["process_max_fds"] >= page.samples["process_open_fds"]);
    assert!(page.samples.contains_key("process_cpu_seconds_total"));

    // Some time in this century.
    assert!((946_684_800.0..4_102_444_800.0).contains(&page.samples["process_start_time_seconds"]));
}

#[test]
fn label_values_are_escaped() {
    let mut text = Text::default();
    text.gauge("g", "help").sample(&[("a", &"\\ \" \n é"), ("b", &1)], 2);
    assert_eq!(text.into_string(), "# HELP g help\n# TYPE g gauge\ng{a=\"\\\\ \\\" \\n é\",b=\"1\"} 2\n");
}
