//! What a recovery point saves, what a restore may write, and resource owners.

use image::{BackupKey, ConfigResource};
use wire::alter_backup_state_request::{BackupStateValue, RestoredRecord, RestoredTopic};
use wire::alter_resource_owners_request::AlteredResourceOwner;
use wire::{AlterBackupStateRequest, AlterResourceOwnersRequest, DescribeResourceOwnersRequest};

use super::*;
use crate::restore::config_record;

fn with_bucket() -> World {
    let mut world = World::formatted(&[(REMOTE_FEATURE, 1)]);
    world.start_broker(1, 1);
    world.start_broker(2, 2);
    world
}

fn set(world: &mut World, resource: ConfigResource, name: &str, value: &str) {
    world.append(Decision { records: vec![config_record(resource, name, Some(value))], response: () });
}

fn restoring() -> World {
    let mut world = with_bucket();
    set(&mut world, ConfigResource::backup_state(), BackupKey::RestorePhase.name(), "Metadata");
    world
}

fn alter(world: &mut World, phase: &str, request: &AlterBackupStateRequest) -> ErrorCode {
    let request = AlterBackupStateRequest { restore_phase: phase.into(), ..request.clone() };
    let mut random = world.random();
    let decision = decide_alter_backup_state(&world.context(), &request, &mut random);
    code(world.append(decision).error_code)
}

fn with_file(mut world: World, values: &[(&str, &str)]) -> World {
    world.file.extend(values.iter().map(|(name, value)| (name.to_string(), value.to_string())));
    world
}

/// Restores the metadata of `old` and its topic `a`. Returns the dynamic configs as `resource/name=value`.
fn restore(old: &World, new: &mut World) -> Vec<String> {
    let records = saved_records(&old.context().configs())
        .filter_map(|(record, _)| restored_record(record, &new.context().configs(), |name| name == "a", 1))
        .map(|record| RestoredRecord { record: record.encode(0).unwrap() });
    let request = AlterBackupStateRequest { records: records.collect(), ..Default::default() };
    assert_eq!(alter(new, "Metadata", &request), ErrorCode::None);

    let mut configs = Vec::new();
    for (resource, values) in &new.image.configs.without(&ConfigResource::backup_state()) {
        configs.extend(values.iter().map(|(name, value)| format!("{}/{name}={value}", resource.name)));
    }
    configs
}

#[test]
fn a_restore_takes_no_throttles_and_no_configs_of_other_topics() {
    let mut old = with_bucket();
    set(&mut old, ConfigResource::broker(NodeId(1)), "leader.replication.throttled.rate", "2");
    set(&mut old, ConfigResource::topic("a"), "leader.replication.throttled.replicas", "0:1");
    set(&mut old, ConfigResource::topic("a"), "retention.ms", "1");
    set(&mut old, ConfigResource::topic("excluded"), "retention.ms", "1");
    set(&mut old, ConfigResource::resource_owners(), "topic/a", "shop/a");

    let mut new = restoring();
    assert_eq!(restore(&old, &mut new), ["a/retention.ms=1", "ottla:owners/topic/a=shop/a"]);
    assert_eq!(new.image.next_producer_id, (2 << 32) + 1);
}

#[test]
fn a_saved_dynamic_value_outranks_the_new_file() {
    let file = [
        ("log.retention.hours", "168"),
        ("message.max.bytes", "100"),
        ("ottla.remote.backup.keep.daily", "1"),
    ];
    let dynamic = [
        ("log.retention.ms", "-1"),
        ("message.max.bytes", "200"),
        (BACKUP_KEY, "true"),
        ("ottla.remote.backup.keep.daily", "30"),
        ("ottla.remote.upload.interval.ms", "1000"),
    ];
    let mut old = with_file(with_bucket(), &file);
    for (name, value) in dynamic {
        set(&mut old, ConfigResource::cluster_default(), name, value);
    }

    let restored = restore(&old, &mut with_file(restoring(), &file));
    assert_eq!(restored, dynamic.map(|(name, value)| format!("/{name}={value}")));
}

#[test]
fn a_static_value_becomes_dynamic_only_if_the_new_file_differs() {
    let file = [
        ("log.retention.hours", "1000"),
        ("log.roll.hours", "1"),
        ("num.io.threads", "3"),
        (BACKUP_KEY, "true"),
        ("ottla.remote.backup.exclude.topics", "a*, b"),
        ("ottla.remote.backup.keep.weekly", "4"),
    ];
    let old = with_file(with_bucket(), &file);
    assert_eq!(restore(&old, &mut with_file(restoring(), &file)), [""; 0]);

    let other_file = [
        ("compression.type", "zstd"),
        ("log.retention.bytes", "7"),
        ("log.roll.ms", "3600000"),
        ("ottla.remote.backup.keep.weekly", "1"),
    ];
    assert_eq!(
        restore(&old, &mut with_file(restoring(), &other_file)),
        [
            "/log.retention.bytes=-1",
            "/log.retention.ms=3600000000",
            "/ottla.remote.backup.exclude.topics=a*,b",
            "/ottla.remote.backup.keep.weekly=4",
        ]
    );
}

#[test]
fn a_value_of_all_brokers_becomes_cluster_wide_and_others_follow_the_broker_id() {
    let mut old = with_bucket();
    old.start_broker(3, 3);
    for id in 1..=3 {
        let broker = ConfigResource::broker(NodeId(id));
        set(&mut old, broker.clone(), "log.retention.ms", "-1");
        set(&mut old, broker.clone(), "log.retention.bytes", &id.to_string());
        set(&mut old, broker, "cordoned.log.dirs", "/data");
    }

    assert_eq!(
        restore(&old, &mut restoring()),
        ["/log.retention.ms=-1", "1/log.retention.bytes=1", "2/log.retention.bytes=2"]
    );
}

#[test]
fn a_restored_dead_letter_queue_gets_its_feature_level() {
    for (topic, level) in [("", 1), ("dlq.workers", 2)] {
        let mut old = with_bucket();
        let group = ConfigResource::new(image::ConfigResourceType::Group, "workers");
        set(&mut old, group, "errors.deadletterqueue.topic.name", topic);

        let mut new = restoring();
        new.image.features.levels.insert("share.version".into(), 1);
        restore(&old, &mut new);
        assert_eq!(new.image.features.level("share.version"), level);
    }
}

#[test]
fn topics_are_restored_once_on_the_brokers_that_exist_and_never_into_a_serving_cluster() {
    let topic = RestoredTopic {
        name: "a".into(),
        topic_id: Uuid([9; 16]),
        replication_factor: 3,
        first_partition: 0,
        leader_epochs: vec![70],
    };
    let mut world = restoring();
    let request = AlterBackupStateRequest { topics: vec![topic], ..Default::default() };
    assert_eq!(alter(&mut world, "Metadata", &request), ErrorCode::None);
    let partition = world.image.topics.partitions().next().unwrap().2.clone();
    assert_eq!(
        (partition.replicas.len(), &partition.isr[..], partition.leader_epoch.0),
        (2, &[partition.leader][..], 70)
    );
    assert_eq!((alter(&mut world, "Metadata", &request), world.last.len()), (ErrorCode::None, 0));

    let values =
        vec![BackupStateValue { key: BackupKey::RestorePhase.name().into(), value: "Metadata".into() }];
    for request in [request, AlterBackupStateRequest { values, ..Default::default() }] {
        assert_eq!(
            ["", "Metadata"].map(|phase| alter(&mut with_bucket(), phase, &request)),
            [ErrorCode::InvalidRequest; 2]
        );
    }
}

#[test]
fn resource_owners_come_in_pages_and_an_unchanged_one_writes_nothing() {
    let mut world = with_bucket();
    for (kind, numbers, record_count) in
        [("topic", 0..1000, 1000), ("topic", 999..1001, 1), ("user", 0..1001, 0), ("user", 0..1, 1)]
    {
        let owners = numbers.map(|it| AlteredResourceOwner {
            key: format!("{kind}/{it:04}"),
            owner: Some("a".into()),
            revocation: 0,
        });
        let decision = decide_alter_resource_owners(
            &world.context(),
            &AlterResourceOwnersRequest { owners: owners.collect() },
        );
        assert_eq!(decision.records.len(), record_count);
        world.append(decision);
    }

    let pages = ["", "topic/0999"].map(|after| {
        let page = describe_resource_owners(
            &world.image,
            &DescribeResourceOwnersRequest { prefix: "topic/".into(), after: after.into() },
        );
        (page.owners.len(), page.has_more)
    });
    assert_eq!(pages, [(1000, true), (1, false)]);
}

#[test]
fn owners_need_no_bucket_and_inherited_configs_are_deleted_with_their_topic() {
    let mut world = World::with_broker();
    let topic_id = model::Uuid([7; 16]);
    let topic = wire::TopicRecord { name: "a".into(), topic_id };
    world.append(Decision { records: vec![(topic.into(), 0)], response: () });

    let mut record = |key: String| {
        let owners = vec![AlteredResourceOwner { key, owner: Some("{}".into()), revocation: 0 }];
        let decision = decide_alter_resource_owners(&world.context(), &AlterResourceOwnersRequest { owners });
        code(world.append(decision).error_code)
    };
    assert_eq!(record("topic/a".into()), ErrorCode::None);
    assert_eq!(record(format!("inherited-configs/{topic_id}")), ErrorCode::None);
    assert_eq!(world.image.config(&ConfigResource::resource_owners()).len(), 2);

    let records = crate::topic_restore::removal_records(&world.image, topic_id);
    world.append(Decision { records, response: () });
    assert_eq!(Vec::from_iter(world.image.config(&ConfigResource::resource_owners()).keys()), ["topic/a"]);
}

#[test]
fn a_former_coordinator_can_neither_hide_nor_delete_a_restored_topic() {
    use image::RestorePhase::{Complete, Records, Verifying};
    use wire::alter_backup_state_request::{RestoredTopicCreation, TopicRestoreChange, TopicRestoreValue};

    let mut world = World::formatted(&[(REMOTE_FEATURE, 2)]);
    world.start_broker(1, 1);
    let topic_id = model::Uuid([7; 16]);

    let change = |from: &str, phase| {
        let restore = image::TopicRestore {
            topic_id,
            phase,
            source: "a".into(),
            source_id: model::Uuid([8; 16]),
            requester: String::new(),
            points: vec!["base".into(), "later".into()],
            point_time: model::TimestampMs(1),
            until: Some(model::TimestampMs(2)),
            uses_live_heads: true,
            limits: [(0, model::Offset(5))].into(),
            first_epoch: model::LeaderEpoch(9),
            size_bytes: 10,
            groups: vec!["one group".into()],
            warning: String::new(),
        };
        let values = restore.to_entries().into_iter().map(|(key, value)| TopicRestoreValue { key, value });
        TopicRestoreChange { topic_id, phase: from.into(), values: values.collect(), ..Default::default() }
    };
    let topic = RestoredTopicCreation {
        name: "a".into(),
        partition_count: 1,
        replication_factor: 1,
        leader_epoch: 9,
        configs: Vec::new(),
    };
    let creation = TopicRestoreChange { creation: Some(topic), ..change("", Verifying) };
    let cancellation = TopicRestoreChange { topic_id, is_cancelled: true, ..Default::default() };

    for (change, error, is_visible) in [
        (creation.clone(), ErrorCode::None, false),
        (change("Records", Complete), ErrorCode::InvalidRequest, false),
        (change("Verifying", Records), ErrorCode::None, false),
        (change("Records", Complete), ErrorCode::None, true),
        (creation, ErrorCode::None, true),
        (change("Verifying", Records), ErrorCode::InvalidRequest, true),
        (cancellation, ErrorCode::InvalidRequest, true),
    ] {
        let request = AlterBackupStateRequest { topic_changes: vec![change], ..Default::default() };
        assert_eq!(alter(&mut world, "", &request), error, "{request:?}");
        assert_eq!(world.image.visible_topic("a").is_some(), is_visible, "{request:?}");
    }
}
