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
    let (request, mut random) =
        (AlterBackupStateRequest { restore_phase: phase.into(), ..request.clone() }, world.random());
    let decision = decide_alter_backup_state(&world.context(), &request, &mut random);
    code(world.append(decision).error_code)
}

#[test]
fn a_restore_keeps_static_retention_unless_it_has_its_own_and_takes_nothing_of_the_old_nodes() {
    let (mut old, mut new) = (with_bucket(), restoring());
    old.file
        .extend([("log.retention.hours".into(), "1000".into()), ("log.retention.bytes".into(), "5".into())]);
    new.file.insert("log.retention.bytes".into(), "7".into());
    set(&mut old, ConfigResource::cluster_default(), BACKUP_KEY, "true");
    set(&mut old, ConfigResource::broker(NodeId(1)), "log.cleaner.threads", "2");
    set(&mut old, ConfigResource::topic("a"), "leader.replication.throttled.replicas", "0:1");
    set(&mut old, ConfigResource::topic("a"), "retention.ms", "1");
    set(&mut old, ConfigResource::topic("excluded"), "retention.ms", "1");
    set(&mut old, ConfigResource::resource_owners(), "topic/a", "shop/a");
    let records = saved_records(&old.context().configs())
        .filter_map(|(record, _)| restored_record(record, &new.context().configs(), |name| name == "a", 1))
        .map(|record| RestoredRecord { record: record.encode(0).unwrap() });
    let request = AlterBackupStateRequest { records: records.collect(), ..Default::default() };
    assert_eq!(alter(&mut new, "Metadata", &request), ErrorCode::None);
    let configs = new.image.configs.values().flatten().map(|(name, value)| format!("{name}={value}"));
    assert_eq!(
        Vec::from_iter(configs),
        ["retention.ms=1", "restore/phase=Metadata", "topic/a=shop/a", "log.retention.ms=3600000000"]
    );
    assert_eq!(new.image.next_producer_id, (2 << 32) + 1);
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
    let (mut world, request) =
        (restoring(), AlterBackupStateRequest { topics: vec![topic], ..Default::default() });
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
        let owners = numbers
            .map(|it| AlteredResourceOwner { key: format!("{kind}/{it:04}"), owner: Some("a".into()) });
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
