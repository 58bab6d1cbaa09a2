//! Valid and invalid `server.properties` files, each with the resulting settings or error.

use super::*;
use crate::properties::{self, Place};

/// The smallest valid configuration.
const MINIMAL: &str = "\
process.roles=broker,controller
node.id=1
listeners=PLAINTEXT://localhost:9092,CONTROLLER://localhost:9093
controller.listener.names=CONTROLLER
";

fn read(text: &str) -> Result<Settings, ConfigError> {
    Settings::from_properties(&properties::parse(text.as_bytes()).unwrap())
}

#[track_caller]
fn with(lines: &str) -> Settings {
    read(&format!("{MINIMAL}{lines}")).unwrap_or_else(|error| panic!("{error}"))
}

/// Asserts the error of a configuration with these extra lines, the first of which is line 5.
#[track_caller]
fn assert_rejected(lines: &str, expected: &str) {
    match read(&format!("{MINIMAL}{lines}")) {
        Ok(_) => panic!("'{lines}' is accepted"),
        Err(error) => assert_eq!(error.to_string(), expected),
    }
}

#[test]
fn defaults_are_kafkas() {
    let settings = with("");
    let listeners = settings.node.listeners.clone();
    let mut expected = NodeConfig::new(NodeId(1), PathBuf::from("/tmp/kafka-logs"));
    expected.listeners = listeners;
    expected.static_config = settings.node.static_config.clone();
    expected.working_dir = std::env::current_dir().unwrap();
    assert_eq!(format!("{:#?}", settings.node), format!("{expected:#?}"));
    assert_eq!(settings.http_listener, None);
    assert_eq!(settings.remarks, []);
}

#[test]
fn a_buffer_size_of_minus_one_is_adaptive_whatever_the_default_means() {
    let sockets = with(
        "socket.send.buffer.bytes=-1\nsocket.receive.buffer.bytes=102400\nreplica.socket.receive.buffer.bytes=4096\n",
    )
    .sockets;
    assert_eq!(sockets.send, BufferSize::Adaptive);
    assert_eq!(sockets.receive, BufferSize::Default);
    assert_eq!(sockets.outgoing_receive, BufferSize::Fixed(4096));
}

#[test]
fn unusable_consumer_group_configs_cause_warnings() {
    let settings =
        with("group.consumer.assignors=com.example.Mine\ngroup.consumer.heartbeat.interval.ms=45000");
    assert_eq!(settings.node.groups.consumer.assignors, with("").node.groups.consumer.assignors);
    let [Remark::Warning(assignor), Remark::Warning(heartbeat)] = &settings.remarks[..] else {
        panic!("{:?}", settings.remarks)
    };
    assert!(assignor.contains("com.example.Mine") && heartbeat.contains("must be less than"));
}

#[test]
fn names_and_values() {
    assert_rejected(
        "log.retention.hour=1",
        "line 5: unknown key 'log.retention.hour'; did you mean 'log.retention.hours'?",
    );
    assert_rejected(
        "\n\nnum.partition=1",
        "line 7: unknown key 'num.partition'; did you mean 'num.partitions'?",
    );
    assert_rejected(
        "zookeeper.connect=a:2181",
        "line 5: unknown key 'zookeeper.connect': for ZooKeeper mode, which is not supported; remove it",
    );
    assert_rejected(
        "retention.ms=1",
        "line 5: unknown key 'retention.ms': a topic config, whose default for all topics is log.retention.ms",
    );
    assert_rejected(
        "listener.name.ext.max.connection=5",
        "line 5: unknown key 'listener.name.ext.max.connection'; did you mean 'listener.name.ext.max.connections'?",
    );
    assert_rejected(
        "ottla.http.listner=:1",
        "line 5: unknown key 'ottla.http.listner'; did you mean 'ottla.http.listener'?",
    );
    assert_rejected(
        "num.partitions=many",
        "line 5: invalid value 'many' for num.partitions: not a number of type INT",
    );
    assert_rejected("num.partitions=0", "line 5: invalid value '0' for num.partitions: must be at least 1");
    assert_rejected(
        "log.retention.ms=",
        "line 5: invalid value '' for log.retention.ms: not a number of type LONG",
    );
    assert_rejected(
        "auto.create.topics.enable=yes",
        "line 5: invalid value 'yes' for auto.create.topics.enable: not 'true' or 'false'",
    );
    assert_rejected(
        "log.cleanup.policy=remove",
        "line 5: invalid value 'remove' for log.cleanup.policy: 'remove' is not one of: compact, delete",
    );
    assert_rejected("x=1", "line 5: unknown key 'x'; remove it");

    with("ssl.key.password=hush");
    // A topic default must be valid as a topic config.
    assert_rejected(
        "log.retention.ms=-2",
        "line 5: invalid value '-2' for log.retention.ms: must be at least -1",
    );
    assert_rejected(
        "log.retention.hours=0",
        "line 5: invalid value '0' for log.retention.hours: must be at least 1, or -1 for no limit",
    );
    with("log.retention.hours=-7");
}

#[test]
fn all_unknown_keys_and_invalid_values_are_named_at_once() {
    assert_rejected(
        "confluent.license.topic.replication.factor=1\nmax.request.size=1\nconfluent.balancer.enable=false\n\
         num.partitions=3 # three\ninter.broker.protocol.version=3.6\nzookeeper.connect=a:2181\nnum.partition=1\n\
         redpanda.developer_mode=true\nstrimzi.authorization.client.id=a\nmy.plugin.secret=hush\nlog.retention.ms=\"5\"",
        "line 8: invalid value '3 # three' for num.partitions: not a number of type INT (a comment must be on a line \
         of its own); line 15: invalid value '\"5\"' for log.retention.ms: not a number of type LONG (quotes are part \
         of the value; remove them); 9 unknown keys; remove or correct them: \
         'confluent.license.topic.replication.factor' (line 5, for Confluent Platform), \
         'max.request.size' (line 6, a client config), \
         'confluent.balancer.enable' (line 7, for Confluent Platform), \
         'inter.broker.protocol.version' (line 9, removed from Kafka), \
         'zookeeper.connect' (line 10, for ZooKeeper mode, which is not supported), \
         'num.partition' (line 11, did you mean 'num.partitions'?), \
         'redpanda.developer_mode' (line 12, for Redpanda), \
         'strimzi.authorization.client.id' (line 13, for Strimzi), \
         'my.plugin.secret' (line 14)",
    );
}

#[test]
fn the_defaults_that_formatting_uses_are_those_of_the_key_table() {
    let default = |name| controller::config::broker_key(name).unwrap().default_value().unwrap().to_text();
    assert_eq!(default("log.dir"), node_properties::LOG_DIR_DEFAULT);
    assert_eq!(default("listeners"), node_properties::LISTENERS_DEFAULT);
}

#[test]
fn a_dedicated_controller_may_have_a_dedicated_metadata_directory() {
    let node =
        with("process.roles=controller\nlisteners=CONTROLLER://h:9093\nlog.dirs=/a\nmetadata.log.dir=/m")
            .node;
    assert_eq!(node.log_dirs, ["/m", "/a"].map(Path::new));
}

#[test]
fn ids() {
    let without_id = MINIMAL.replace("node.id=1\n", "");
    assert_eq!(read(&without_id).unwrap_err().to_string(), "node.id is missing");
    let old = read(&format!("{without_id}broker.id=7")).unwrap().node;
    assert_eq!(old.node_id, NodeId(7));
    assert_eq!(old.static_config["node.id"], "7");
    let both = with("broker.id=1").node;
    assert_eq!((both.node_id, both.static_config["broker.id"].as_str()), (NodeId(1), "1"));
    assert_rejected("broker.id=2", "line 5: broker.id=2 differs from node.id=1");
    assert_rejected("node.id=-1", "line 5: invalid value '-1' for node.id: must be at least 0");
    let negative = read(&format!("{without_id}broker.id=-3")).unwrap_err();
    assert_eq!(negative.to_string(), "line 4: broker.id must be at least 0");
}

#[test]
fn a_single_role_node_needs_controller_addresses() {
    let broker = |lines: &str| {
        read(&format!(
            "process.roles=broker\nnode.id=4\nlisteners=PLAINTEXT://h:9092\ncontroller.listener.names=C\n{lines}"
        ))
    };
    let error_of = |lines| broker(lines).unwrap_err().to_string();
    assert_eq!(
        error_of(""),
        "line 1: controller.quorum.bootstrap.servers is missing: a broker-only node needs the addresses of the controllers"
    );
    assert_eq!(
        error_of("controller.quorum.bootstrap.servers=a"),
        "line 5: controller.quorum.bootstrap.servers: 'a' is not of the form host:port"
    );
    assert_eq!(
        error_of("controller.quorum.voters=4@a:9093"),
        "line 5: controller.quorum.voters must not include node 4, because its process.roles lacks controller"
    );

    let node = broker("controller.quorum.bootstrap.servers=a:9093,[::1]:9093").unwrap().node;
    assert_eq!((node.static_voters.len(), node.bootstrap_controllers.len()), (0, 2));
    assert_eq!(broker("controller.quorum.voters=1@a:9093").unwrap().node.static_voters.len(), 1);

    let controller = "process.roles=controller\nnode.id=4\nlisteners=C://h:9093\ncontroller.listener.names=C\n\
                      controller.quorum.bootstrap.servers=h:9093\ncontroller.quorum.auto.join.enable=true\n";
    assert!(read(controller).unwrap().node.cluster.joins_quorum);
}

#[test]
fn unsupported_settings_are_rejected() {
    with("process.roles=controller, broker");
    assert_rejected(
        "config.providers=file",
        "line 5: config.providers: config providers are not supported; remove this key",
    );
    assert_rejected(
        "create.topic.policy.class.name=A",
        "line 5: create.topic.policy.class.name: Ottla has topic policies (ottla.topic.policies), and Java classes are not supported; remove this key",
    );
    assert_rejected(
        "config.providers=file",
        "line 5: config.providers: config providers are not supported; remove this key",
    );
    assert_rejected(
        "remote.log.storage.system.enable=TRUE",
        "line 5: remote.log.storage.system.enable: Apache Kafka's tiered storage is not supported; if a topic has \
         remote.storage.enable=true, keep Apache Kafka on this node and copy the cluster with a mirror link \
         (docs/migrate/with-a-link.md), and otherwise set ottla.remote.url, or this key to false",
    );
    assert_rejected(
        "log.dirs=/a,/a/b",
        "line 5: log.dirs names /a and /a/b; log directories must not be nested",
    );
    assert_rejected(
        "log.dirs=/a\nmetadata.log.dir=/b",
        "line 6: a broker does not support a metadata.log.dir that is not one of log.dirs; add it to log.dirs",
    );

    let voters = "controller.quorum.voters";
    assert_rejected(
        &format!("{voters}=2@b:1,3@c:1"),
        "line 5: controller.quorum.voters must include node 1, because its process.roles includes controller",
    );
    assert_rejected(
        &format!("{voters}=b:1"),
        "line 5: controller.quorum.voters: 'b:1' is not of the form id@host:port",
    );
    assert_eq!(with(&format!("{voters}=1@a:9093,2@b:9093")).node.static_voters.len(), 2);
    assert_rejected(
        "max.connections.per.ip.overrides=a",
        "line 5: max.connections.per.ip.overrides must be a list of address:count pairs",
    );
}

#[test]
fn log_dirs_overrides_log_dir() {
    assert_eq!(with("log.dir=/a").node.log_dirs, [Path::new("/a")]);
    assert_eq!(
        with("log.dirs=/a,/b,/c\nmetadata.log.dir=/c").node.log_dirs,
        ["/c", "/a", "/b"].map(Path::new)
    );
    let both = with("log.dir=/a\nlog.dirs=/b\nmetadata.log.dir=/b");
    assert_eq!(both.node.log_dirs, [Path::new("/b")]);
    assert_eq!(both.remarks, [Remark::Warning("log.dir is ignored because log.dirs is set".into())]);
    assert_rejected("log.dirs=", "line 5: log.dirs names no directory");
}

#[test]
fn special_numeric_values() {
    let node = with(
        "connections.max.idle.ms=-1\nmetadata.log.max.snapshot.interval.ms=0\nmetadata.max.retention.bytes=-1\n\
         metadata.max.retention.ms=-1\nlog.flush.scheduler.interval.ms=200\nqueued.max.request.bytes=200000000\n\
         internal.metadata.log.segment.bytes=1000",
    )
    .node;
    assert_eq!(node.connection_idle_max, Duration::MAX);
    assert_eq!(node.metadata_snapshot.interval_max, None);
    assert_eq!((node.metadata_retention.bytes_max, node.metadata_retention.age_max), (None, None));
    assert_eq!(node.flush_check_interval, Duration::from_millis(200));
    assert_eq!(node.request_memory_bytes, 200_000_000);
    assert_eq!(node.metadata_segment_bytes, 1000);
    assert_rejected(
        "queued.max.request.bytes=5",
        "line 5: queued.max.request.bytes must be at least socket.request.max.bytes=104857600",
    );
    assert_rejected(
        "max.connections.per.ip=0",
        "line 5: max.connections.per.ip=0 would reject every connection; set it to at least 1",
    );
    assert_rejected(
        "default.replication.factor=40000",
        "line 5: default.replication.factor must be at most 32767",
    );
    assert_rejected("request.timeout.ms=-5", "line 5: request.timeout.ms must be at least 0");
}

#[test]
fn http_listener() {
    let listener = |text: &str| with(&format!("ottla.http.listener={text}")).http_listener;
    let at = |host: &str, port| Some(HttpListener { host: host.to_owned(), port });
    assert_eq!(listener(""), None);
    assert_eq!(listener(":9404"), at("", 9404));
    assert_eq!(listener("127.0.0.1:0"), at("127.0.0.1", 0));
    assert_eq!(listener("[::1]:80"), at("::1", 80));

    for invalid in ["9404", "a:", "a:99999", "a:b", "http://a:1", "[::1:1"] {
        assert_rejected(
            &format!("ottla.http.listener={invalid}"),
            "line 5: ottla.http.listener must be host:port, or empty",
        );
    }
}

/// Kafka's own example must start without a warning.
#[test]
fn kafkas_example_configuration() {
    let text = "\
        process.roles=broker,controller\nnode.id=1\ncontroller.quorum.bootstrap.servers=localhost:9093\n\
        listeners=PLAINTEXT://:9092,CONTROLLER://:9093\ninter.broker.listener.name=PLAINTEXT\n\
        advertised.listeners=PLAINTEXT://localhost:9092,CONTROLLER://localhost:9093\n\
        controller.listener.names=CONTROLLER\n\
        listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SSL:SSL,SASL_PLAINTEXT:SASL_PLAINTEXT,SASL_SSL:SASL_SSL\n\
        num.network.threads=3\nnum.io.threads=8\nsocket.send.buffer.bytes=102400\n\
        socket.receive.buffer.bytes=102400\nsocket.request.max.bytes=104857600\nlog.dirs=/tmp/kraft-combined-logs\n\
        num.partitions=1\nnum.recovery.threads.per.data.dir=2\noffsets.topic.replication.factor=1\n\
        share.coordinator.state.topic.replication.factor=1\nshare.coordinator.state.topic.min.isr=1\n\
        transaction.state.log.replication.factor=1\ntransaction.state.log.min.isr=1\nlog.retention.hours=168\n\
        log.segment.bytes=1073741824\nlog.retention.check.interval.ms=300000\n";
    let settings = read(text).unwrap();
    assert_eq!(settings.remarks, []);
    assert_eq!(settings.node.static_config.len(), 25, "every key as given, and broker.id");
}

#[test]
fn remarks() {
    let remarks = |lines: &str| with(lines).remarks;
    let warning = |text: &str| vec![Remark::Warning(text.to_owned())];
    assert_eq!(
        remarks("num.partitions=2\nnum.partitions=3"),
        warning("num.partitions at line 5 is overridden at line 6")
    );
    assert_eq!(
        remarks("log.retention.hours=1\nlog.retention.ms=5\nlog.retention.minutes=3"),
        [
            Remark::Warning("log.retention.minutes is ignored because log.retention.ms is set".into()),
            Remark::Warning("log.retention.hours is ignored because log.retention.ms is set".into()),
        ]
    );
    assert_eq!(
        remarks("max.connection.creation.rate=5\nlistener.name.x.max.connections=5"),
        warning("listener.name.x.max.connections has no effect, because there is no listener x")
    );
    assert_eq!(remarks("listener.name.plaintext.max.connections=5"), []);
    assert_eq!(remarks("max.connection.creation.rate=2147483647"), [], "Kafka's default");
    assert_eq!(
        remarks("num.io.threads=16"),
        warning("keys without an effect in this version: num.io.threads")
    );
}

/// An override replaces the file's value without a warning, and its errors name `--override` as the source.
#[test]
fn overrides() {
    let mut entries = properties::parse(format!("{MINIMAL}num.partitions=2").as_bytes()).unwrap();
    properties::insert(&mut entries, "num.partitions", " 5", Place::CommandLine);
    let settings = Settings::from_properties(&entries).unwrap();
    assert_eq!(settings.node.partition_count_default, Some(5));
    assert_eq!(settings.remarks, []);
    properties::insert(&mut entries, "num.partitions", "x", Place::CommandLine);
    let error = Settings::from_properties(&entries).unwrap_err();
    assert_eq!(
        error.to_string(),
        "--override: invalid value 'x' for num.partitions: not a number of type INT"
    );
}
