//! AlterConfigs and IncrementalAlterConfigs, with the codes that Kafka 4.3.1 returned.

use image::ConfigResource;
use wire::incremental_alter_configs_request::{AlterConfigsResource, AlterableConfig};
use wire::{AlterConfigsRequest, IncrementalAlterConfigsRequest};

use super::topics::topic;
use super::*;

const SET: i8 = 0;
const DELETE: i8 = 1;
const APPEND: i8 = 2;
const SUBTRACT: i8 = 3;

const TOPIC: i8 = 2;
const BROKER: i8 = 4;
const BROKER_LOGGER: i8 = 8;
const CLIENT_METRICS: i8 = 16;
const GROUP: i8 = 32;

fn resource(kind: i8, name: &str, config: &str, operation: i8, value: Option<&str>) -> AlterConfigsResource {
    let config =
        AlterableConfig { name: config.into(), config_operation: operation, value: value.map(str::to_owned) };
    AlterConfigsResource { resource_type: kind, resource_name: name.into(), configs: vec![config] }
}

impl World {
    pub(super) fn set_config(&mut self, kind: i8, name: &str, config: &str, value: &str) -> ErrorCode {
        self.alter(vec![resource(kind, name, config, SET, Some(value))], false)[0]
    }

    fn alter_through_broker(&mut self, change: &AlterConfigsResource) -> ErrorCode {
        let configs = self.context().configs();
        let broker = ReceivingNode {
            configs,
            log_dirs: &[],
            working_dir: "/".as_ref(),
            is_controller: false,
            fetcher_count: 1,
        };

        match broker.refusal(
            change.resource_type,
            &change.resource_name,
            change.configs.iter().map(Into::into),
        ) {
            Some((error, _)) => code(error),
            None => self.alter(vec![change.clone()], false)[0],
        }
    }

    fn alter(&mut self, resources: Vec<AlterConfigsResource>, validate_only: bool) -> Vec<ErrorCode> {
        let request = IncrementalAlterConfigsRequest { resources, validate_only };
        let decision = decide_incremental_alter_configs(&self.context(), &request);
        self.append(decision).responses.iter().map(|response| code(response.error_code)).collect()
    }
}

#[test]
fn every_operation_is_accepted_or_rejected_as_in_kafka() {
    let mut world = World::with_broker();
    world.create(vec![topic("a", 1, 1), topic("dflt", 1, 1)], false);
    let ok = ErrorCode::None;
    let request = ErrorCode::InvalidRequest;
    let config = ErrorCode::InvalidConfig;

    for (kind, name, key, operation, value, expected) in [
        (TOPIC, "a", "cleanup.policy", SET, Some("compact"), ok),
        (TOPIC, "a", "retention.ms", SET, Some("2000"), ok),
        (TOPIC, "a", "retention.ms", DELETE, None, ok),
        (TOPIC, "a", "retention.ms", DELETE, None, ok),
        (TOPIC, "a", "cleanup.policy", APPEND, Some("delete"), ok),
        (TOPIC, "a", "cleanup.policy", SUBTRACT, Some("compact,delete"), ok),
        (TOPIC, "a", "retention.ms", APPEND, Some("5"), config),
        (TOPIC, "a", "nokey", SET, Some("5"), config),
        (TOPIC, "a", "nokey", DELETE, Some("5"), ok),
        (TOPIC, "a", "nokey", APPEND, Some("5"), config),
        (TOPIC, "a", "retention.ms", SET, Some("zz"), config),
        (TOPIC, "a", "retention.ms", SET, None, request),
        (TOPIC, "a", "retention.ms", 9, Some("5"), request),
        (TOPIC, "nope", "retention.ms", SET, Some("5"), ErrorCode::UnknownTopicOrPartition),
        (TOPIC, "", "retention.ms", SET, Some("5"), request),
        (TOPIC, "b c", "retention.ms", SET, Some("5"), ErrorCode::InvalidTopicException),
        (BROKER, "1", "num.partitions", SET, Some("3"), request),
        (BROKER, "", "num.partitions", SET, Some("3"), request),
        (BROKER, "1", "num.partitions", DELETE, None, ok),
        (BROKER, "", "log.retention.ms", SET, Some("70000"), ok),
        (BROKER, "1", "log.retention.ms", SET, Some("80000"), ok),
        (BROKER, "x", "log.retention.ms", SET, Some("80000"), request),
        (BROKER, "", "log.retention.ms", SET, Some("zz"), request),
        // Topic defaults that topics would reject.
        (BROKER, "1", "log.retention.ms", SET, Some("-2"), request),
        (BROKER, "", "log.roll.ms", SET, Some("0"), request),
        (BROKER, "", "log.flush.interval.messages", SET, Some("0"), request),
        (BROKER, "", "background.threads", SET, Some("0"), request),
        (BROKER, "", "background.threads", SET, Some("12"), ok),
        // It is 12 now.
        (BROKER, "", "background.threads", SET, Some("25"), request),
        (BROKER, "1", "background.threads", SET, Some("5"), request),
        (BROKER, "1", "background.threads", SET, Some("6"), ok),
        (BROKER, "1", "max.connections", SET, Some("0"), request),
        (BROKER, "1", "max.connections", SET, Some("1"), ok),
        (BROKER, "1", "listeners", SET, Some("PLAINTEXT://:9"), request),
        (BROKER, "", "log.cleaner.dedupe.buffer.size", SET, Some("1048576"), request),
        (BROKER, "", "log.cleaner.dedupe.buffer.size", SET, Some("1048577"), ok),
        (BROKER, "", "log.local.retention.ms", SET, Some("-1"), request),
        (BROKER, "", "log.local.retention.ms", SET, Some("-2"), ok),
        (BROKER, "", "max.connections.per.ip.overrides", SET, Some("host"), request),
        (BROKER, "", "max.connections.per.ip.overrides", SET, Some("host:5, 10.0.0.1:7"), ok),
        (BROKER, "", "metric.reporters", SET, Some("some.Reporter"), request),
        (BROKER, "1", "cordoned.log.dirs", SET, Some("/nowhere"), request),
        (BROKER, "1", "foo.bar", SET, Some("1"), ok),
        (BROKER, "1", "ssl.keystore.location", SET, Some("/nope"), request),
        (BROKER, "", "ssl.keystore.location", SET, Some("/nope"), request),
        (BROKER, "1", "listener.name.plaintext.ssl.keystore.location", SET, Some("/nope"), request),
        (BROKER, "1", "listener.name.plaintext.ssl.client.auth", SET, Some("required"), request),
        (BROKER, "1", "sasl.enabled.mechanisms", SET, Some("PLAIN"), request),
        (BROKER, "1", "sasl.kerberos.min.time.before.relogin", SET, Some("58000"), ok),
        // Eligible leader replicas require one cluster-wide value.
        (BROKER, "1", "min.insync.replicas", SET, Some("1"), config),
        (BROKER, "1", "min.insync.replicas", DELETE, None, config),
        (BROKER, "", "min.insync.replicas", SET, Some("2"), ok),
        (BROKER, "", "min.insync.replicas", DELETE, None, config),
        (BROKER, "", "background.threads", APPEND, Some("5"), config),
        (BROKER, "", "log.cleanup.policy", APPEND, Some("compact"), ok),
        (BROKER, "", "log.cleanup.policy", SET, Some("nope"), request),
        (BROKER, "1", "advertised.listeners", SET, Some("PLAINTEXT://x:1"), request),
        (BROKER, "", "leader.replication.throttled.rate", SET, Some("1000"), ok),
        (BROKER, "1", "cordoned.log.dirs", SET, Some("*"), ok),
        (BROKER, "", "cordoned.log.dirs", SET, Some("*"), request),
        (GROUP, "g", "consumer.session.timeout.ms", SET, Some("50000"), ok),
        (GROUP, "g", "consumer.session.timeout.ms", SET, Some("1"), config),
        (GROUP, "g", "nokey", SET, Some("1"), config),
        (GROUP, "", "consumer.session.timeout.ms", SET, Some("50000"), request),
        (CLIENT_METRICS, "m", "interval.ms", SET, Some("1000"), ok),
        (CLIENT_METRICS, "m", "interval.ms", SET, Some("1"), request),
        (CLIENT_METRICS, "m", "interval.ms", SET, Some("3600001"), request),
        (CLIENT_METRICS, "m", "match", SET, Some("client_id=a.*"), ok),
        (CLIENT_METRICS, "m", "match", SET, Some("bad"), config),
        (CLIENT_METRICS, "m", "match", SET, Some("foo=.*"), config),
        (CLIENT_METRICS, "m", "nokey", SET, Some("1"), request),
        (CLIENT_METRICS, "", "interval.ms", SET, Some("1000"), request),
        // Each node changes its own loggers, so the controller stores none.
        (8, "1", "some.logger", SET, Some("DEBUG"), request),
        (8, "1", "some.logger", DELETE, None, request),
        (8, "2", "some.logger", SET, Some("DEBUG"), request),
        (8, "", "some.logger", SET, Some("DEBUG"), request),
        (77, "x", "y", SET, Some("z"), request),
    ] {
        let change = resource(kind, name, key, operation, value);
        assert_eq!(world.alter_through_broker(&change), expected, "{change:?}");
    }

    // The values in Kafka's log after the same requests.
    let value = |resource: &ConfigResource, key: &str| world.image.config(resource).get(key).cloned();
    assert_eq!(value(&ConfigResource::topic("a"), "cleanup.policy").as_deref(), Some(""));
    assert_eq!(
        value(&ConfigResource::cluster_default(), "log.cleanup.policy").as_deref(),
        Some("delete,compact")
    );
    assert_eq!(
        world.alter(vec![resource(TOPIC, "dflt", "cleanup.policy", APPEND, Some("compact"))], false),
        [ok]
    );

    let appended = world.image.config(&ConfigResource::topic("dflt")).get("cleanup.policy").cloned();
    assert_eq!(appended.as_deref(), Some("delete,compact"), "an unset list starts from its default");
}

#[test]
fn records_are_written_when_something_changes_and_always_for_brokers() {
    let mut world = World::with_broker();
    world.create(vec![topic("a", 1, 1)], false);
    let set = |kind, name: &str| {
        resource(kind, name, if kind == TOPIC { "retention.ms" } else { "log.retention.ms" }, SET, Some("7"))
    };
    world.alter(vec![set(TOPIC, "a")], false);
    assert_eq!(world.last.len(), 1);

    world.alter(vec![set(TOPIC, "a")], false);
    assert_eq!(world.last.len(), 0, "an unchanged topic config is not written");
    for _ in 0..2 {
        world.alter(vec![set(BROKER, "1")], false);
        assert_eq!(world.last.len(), 1, "an unchanged broker config is written, to trigger a reload");
    }

    world.alter(vec![resource(TOPIC, "a", "retention.ms", SET, Some("8"))], true);
    assert_eq!(world.last.len(), 0, "validate_only writes nothing");
}

#[test]
fn a_resource_succeeds_or_fails_as_a_whole_and_only_once() {
    let mut world = World::with_broker();
    world.create(vec![topic("a", 1, 1), topic("b", 1, 1)], false);
    let mut mixed = resource(TOPIC, "a", "retention.ms", SET, Some("7"));
    mixed.configs.extend(resource(TOPIC, "a", "nokey", SET, Some("7")).configs);

    let mut doubled = resource(TOPIC, "a", "retention.ms", SET, Some("7"));
    doubled.configs.extend(doubled.configs.clone());
    let good = resource(TOPIC, "b", "retention.ms", SET, Some("7"));
    assert_eq!(world.alter(vec![mixed, good.clone()], false), [ErrorCode::InvalidConfig, ErrorCode::None]);
    assert_eq!(world.last.len(), 1);
    assert_eq!(world.alter(vec![doubled], false), [ErrorCode::InvalidRequest]);
    assert_eq!(
        world.alter(vec![good.clone(), good], false),
        [ErrorCode::InvalidRequest, ErrorCode::InvalidRequest],
        "each duplicate gets a result"
    );
    assert_eq!(world.last.len(), 0);
}

#[test]
fn per_broker_configs_require_a_registered_broker() {
    let mut world = World::with_broker();
    world.start_broker(2, 1);
    for (broker, expected) in
        [("9", ErrorCode::BrokerIdNotRegistered), ("2", ErrorCode::None), ("1", ErrorCode::None)]
    {
        assert_eq!(world.set_config(BROKER, broker, "log.retention.ms", "80000"), expected, "{broker}");
    }
}

#[test]
fn a_broker_rejects_changes_for_other_brokers() {
    let local_result =
        |kind, name| local_alter_config_result(NodeId(1), kind, name).map(|(error, _)| code(error));
    assert_eq!(local_result(BROKER, "2"), Some(ErrorCode::InvalidRequest));
    for forwarded in ["1", "", "x"] {
        assert_eq!(local_result(BROKER, forwarded), None);
    }
    assert_eq!(local_result(BROKER_LOGGER, "1"), None);
    assert_eq!(local_result(BROKER_LOGGER, "2"), Some(ErrorCode::InvalidRequest));
    assert_eq!(local_result(TOPIC, "2"), None);
}

#[test]
fn legacy_alter_configs_replaces_all_keys() {
    use wire::alter_configs_request::{AlterConfigsResource, AlterableConfig};
    let mut world = World::with_broker();
    world.create(vec![topic("a", 1, 1)], false);

    let mut alter = |configs: &[(&str, Option<&str>)]| {
        let config = |(name, value): &(&str, Option<&str>)| AlterableConfig {
            name: (*name).into(),
            value: value.map(Into::into),
        };
        let resources = vec![AlterConfigsResource {
            resource_type: TOPIC,
            resource_name: "a".into(),
            configs: configs.iter().map(config).collect(),
        }];
        let request = AlterConfigsRequest { resources, validate_only: false };
        let decision = decide_alter_configs(&world.context(), &request);
        let code = code(world.append(decision).responses[0].error_code);
        (code, world.image.config(&ConfigResource::topic("a")).into_iter().collect::<Vec<_>>())
    };

    let pair = |name: &str, value: &str| (name.to_owned(), value.to_owned());
    assert_eq!(
        alter(&[("retention.ms", Some("5")), ("preallocate", Some("true"))]),
        (ErrorCode::None, vec![pair("preallocate", "true"), pair("retention.ms", "5")])
    );
    assert_eq!(alter(&[("retention.ms", Some("6"))]), (ErrorCode::None, vec![pair("retention.ms", "6")]));
    assert_eq!(alter(&[("retention.ms", None)]).0, ErrorCode::InvalidRequest);
    assert_eq!(alter(&[("nokey", Some("1"))]), (ErrorCode::InvalidConfig, vec![pair("retention.ms", "6")]));
    assert_eq!(alter(&[]), (ErrorCode::None, vec![]));
}
