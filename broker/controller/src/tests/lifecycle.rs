//! Broker and controller lifecycle, features and producer ids, with records in the order that Kafka 4.3.1 writes them.

use image::{FeatureRange, METADATA_VERSION_FEATURE};
use wire::update_features_request::FeatureUpdateKey;
use wire::{AllocateProducerIdsRequest, BeginTransactionRecord, FeatureLevelRecord, UpdateFeaturesRequest};

use super::topics::topic;
use super::*;

#[test]
fn an_empty_log_gets_the_bootstrap_records_as_one_transaction() {
    let world = World::new();
    assert_eq!(
        world.last,
        [
            "BeginTransactionRecord",
            "FeatureLevelRecord",
            "FeatureLevelRecord",
            "ConfigRecord",
            "EndTransactionRecord"
        ],
        "eligible leader replicas need one min.insync.replicas for all"
    );
    assert_eq!(world.image.features.metadata_version(), Some(MetadataVersion::DEFAULT));

    // The next controller has nothing to bootstrap.
    assert!(decide_activation(&world.context(), &[]).records.is_empty());
    let features = BTreeMap::from([("group.version".to_owned(), 0), ("x.version".to_owned(), 2)]);
    let records = bootstrap_records(MetadataVersion(21), &features);
    let levels: Vec<_> = records
        .iter()
        .map(|(record, version)| match record {
            MetadataRecord::FeatureLevel(r) => (r.name.as_str(), r.feature_level, *version),
            other => panic!("{other:?}"),
        })
        .collect();
    assert_eq!(levels, [(METADATA_VERSION_FEATURE, 21, 0), ("x.version", 2, 0)], "level 0 is not written");
}

#[test]
fn a_transaction_that_an_older_leader_left_open_is_aborted_first() {
    let mut world = World::new();
    world.image.apply(&BeginTransactionRecord::default().into());
    world.image.apply(&FeatureLevelRecord { name: "x".into(), feature_level: 1 }.into());
    let decision = decide_activation(&world.context(), &[]);
    world.append(decision);
    assert_eq!(world.last, ["AbortTransactionRecord"]);
    assert!(!world.image.in_transaction());
    assert_eq!(world.image.features.level("x"), 0);
}

#[test]
fn start_and_stop_write_what_kafka_writes() {
    let mut world = World::new();
    let response = world.register(1, 1);
    assert_eq!(world.last, ["RegisterBrokerRecord"]);
    assert_eq!(response.broker_epoch, world.next_offset.0 - 1, "the epoch is the record's offset");
    // It has not replayed its registration yet, so it stays fenced, but its cordoned directories are recorded.
    let early = BrokerHeartbeatRequest {
        current_metadata_offset: response.broker_epoch - 1,
        cordoned_log_dirs: Some(vec![]),
        ..world.heartbeat_request(1)
    };
    let heartbeat = world.heartbeat(&early);
    assert!(heartbeat.is_fenced && !heartbeat.is_caught_up);
    assert_eq!(world.last, ["BrokerRegistrationChangeRecord"]);
    let heartbeat = world
        .heartbeat(&BrokerHeartbeatRequest { cordoned_log_dirs: Some(vec![]), ..world.heartbeat_request(1) });
    assert!(!heartbeat.is_fenced && heartbeat.is_caught_up);
    assert_eq!(world.last, ["BrokerRegistrationChangeRecord"]);
    world
        .heartbeat(&BrokerHeartbeatRequest { cordoned_log_dirs: Some(vec![]), ..world.heartbeat_request(1) });
    assert!(world.last.is_empty(), "nothing changed");

    world.create(vec![topic("a", 2, 1)], false);
    let leaders = |world: &World| -> Vec<(i32, i32)> {
        world.image.topics.partitions().map(|(_, _, p)| (p.leader.0, p.leader_epoch.0)).collect()
    };
    // Controlled shutdown: it loses its leaderships, then it is fenced and may stop.
    let stop = BrokerHeartbeatRequest { want_shut_down: true, ..world.heartbeat_request(1) };
    let heartbeat = world.heartbeat(&stop);
    assert!(!heartbeat.should_shut_down && !heartbeat.is_fenced);
    assert_eq!(
        world.last,
        ["BrokerRegistrationChangeRecord", "PartitionChangeRecord", "PartitionChangeRecord"]
    );
    assert_eq!(leaders(&world), [(-1, 1), (-1, 1)]);
    let heartbeat = world.heartbeat(&stop);
    assert!(heartbeat.should_shut_down && heartbeat.is_fenced);
    assert_eq!(world.last, ["BrokerRegistrationChangeRecord"]);
    // The replica with all committed records stays eligible, or it could never lead again.
    assert!(world.image.topics.partitions().all(|(_, _, partition)| partition.elr == [NodeId(1)]));

    world.register_after(1, 2, response.broker_epoch);
    assert_eq!(world.last, ["RegisterBrokerRecord"], "the previous incarnation led no partition");
    let heartbeat = world.heartbeat(&world.heartbeat_request(1));
    assert!(!heartbeat.is_fenced);
    assert_eq!(
        world.last,
        ["BrokerRegistrationChangeRecord", "PartitionChangeRecord", "PartitionChangeRecord"]
    );
    assert_eq!(leaders(&world), [(1, 2), (1, 2)]);
}

#[test]
fn after_a_crash_the_nodes_own_successor_need_not_wait_for_the_session() {
    let mut world = World::with_broker();
    world.create(vec![topic("a", 1, 1)], false);
    world.heartbeats = Heartbeats::at_leadership(&world.image, SESSION, world.next_offset, world.now);

    let response = world.register(1, 2);
    assert_eq!(response.error_code, 0);
    assert_eq!(world.last, ["PartitionChangeRecord", "RegisterBrokerRecord"]);
    assert_eq!(response.broker_epoch, world.next_offset.0 - 2, "the epoch is the first offset of the batch");

    // It must have read the registration itself, not only the batch's first record.
    let early = BrokerHeartbeatRequest {
        current_metadata_offset: response.broker_epoch,
        ..world.heartbeat_request(1)
    };
    assert!(world.heartbeat(&early).is_fenced);
    assert!(!world.heartbeat(&world.heartbeat_request(1)).is_fenced);

    let partition = world.image.topics.partitions().next().unwrap().2.clone();
    assert_eq!((partition.leader, partition.leader_epoch.0), (NodeId(1), 2));
}

/// It may recover its logs for minutes, and sends heartbeats meanwhile.
#[test]
fn a_starting_broker_keeps_its_registration() {
    let mut world = World::new();
    world.register(2, 1);
    assert!(
        world
            .heartbeat(&BrokerHeartbeatRequest { current_metadata_offset: 0, ..world.heartbeat_request(2) })
            .is_fenced
    );
    assert_eq!(code(world.register(2, 2).error_code), ErrorCode::DuplicateBrokerRegistration);
    world.advance(9000);
    assert_eq!(code(world.register(2, 2).error_code), ErrorCode::None);
}

/// When a whole cluster stops, no controller is left to end the brokers' sessions.
#[test]
fn a_cleanly_stopped_broker_registers_again_within_its_session() {
    let mut world = World::with_broker();
    world.start_broker(2, 1);
    let epoch = world.heartbeat_request(2).broker_epoch;
    assert_eq!(
        code(world.register_after(2, 2, epoch - 1).error_code),
        ErrorCode::DuplicateBrokerRegistration
    );
    assert_eq!(code(world.register_after(2, 2, epoch).error_code), ErrorCode::None);
}

/// When all nodes are killed, the next controller presumes that the brokers are alive.
#[test]
fn a_presumed_session_yields_only_to_a_broker_with_its_directories_and_address() {
    let mut world = World::with_broker();
    world.start_broker(2, 1);
    let take_over = |world: &mut World| {
        world.heartbeats = Heartbeats::at_leadership(&world.image, SESSION, world.next_offset, world.now);
    };
    take_over(&mut world);

    let mut elsewhere = registration(2, 2);
    let mut other_disk = registration(2, 2);
    elsewhere.listeners[0].port += 1;
    other_disk.log_dirs = vec![Uuid([5; 16])];
    for request in [elsewhere, other_disk] {
        assert_eq!(code(world.register_as(&request).error_code), ErrorCode::DuplicateBrokerRegistration);
    }

    world.heartbeat(&world.heartbeat_request(2));
    assert_eq!(code(world.register(2, 2).error_code), ErrorCode::DuplicateBrokerRegistration);
    take_over(&mut world);
    assert_eq!(code(world.register(2, 2).error_code), ErrorCode::None);
}

#[test]
fn registrations_are_rejected_as_in_kafka() {
    let mut world = World::with_broker();
    world.start_broker(2, 1);
    let mut rejected = |change: &dyn Fn(&mut BrokerRegistrationRequest)| {
        let mut request = registration(2, 2);
        change(&mut request);
        let context = Context {
            node: NodeId(1),
            image: &world.image,
            file: &world.file,
            policies: &world.policies,
            next_offset: world.next_offset,
            now: world.now,
        };
        let decision = decide_register_broker(&context, &mut world.heartbeats, CLUSTER_ID, &request);
        assert!(decision.records.is_empty());
        assert_eq!(decision.response.broker_epoch, -1);
        code(decision.response.error_code)
    };

    let same = |request: &mut BrokerRegistrationRequest| request.incarnation_id = Uuid([1; 16]);
    assert_eq!(rejected(&|_| {}), ErrorCode::DuplicateBrokerRegistration, "the other one is alive");
    assert_eq!(rejected(&|r| r.cluster_id = "other".into()), ErrorCode::InconsistentClusterId);

    for dirs in [vec![], vec![Uuid::ONE], vec![Uuid([5; 16]); 2], registration(1, 1).log_dirs] {
        let with_dirs = |r: &mut BrokerRegistrationRequest| {
            same(r);
            r.log_dirs.clone_from(&dirs);
        };
        assert_eq!(rejected(&with_dirs), ErrorCode::InvalidRegistration, "{dirs:?}");
    }

    let old = |r: &mut BrokerRegistrationRequest| {
        same(r);
        r.features.retain(|feature| feature.name != METADATA_VERSION_FEATURE);
    };
    assert_eq!(rejected(&old), ErrorCode::UnsupportedVersion, "it does not know metadata.version");

    let older = |r: &mut BrokerRegistrationRequest| {
        same(r);
        r.features.iter_mut().for_each(|feature| feature.max_supported_version = 29);
    };
    assert_eq!(rejected(&older), ErrorCode::UnsupportedVersion);

    let zookeeper = |r: &mut BrokerRegistrationRequest| {
        same(r);
        r.is_migrating_zk_broker = true;
    };
    assert_eq!(rejected(&zookeeper), ErrorCode::BrokerIdNotRegistered);
}

#[test]
fn the_same_incarnation_amends_its_registration_and_keeps_its_epoch() {
    let mut world = World::with_broker();
    let before = world.image.cluster.brokers[&NodeId(1)].clone();
    let mut request = registration(1, 1);
    request.listeners[0].host = "elsewhere".into();

    let context = Context {
        node: NodeId(1),
        image: &world.image,
        file: &world.file,
        policies: &world.policies,
        next_offset: world.next_offset,
        now: world.now,
    };
    let decision = decide_register_broker(&context, &mut world.heartbeats, CLUSTER_ID, &request);
    assert_eq!(world.append(decision).broker_epoch, before.epoch.0);

    let now = &world.image.cluster.brokers[&NodeId(1)];
    assert_eq!((now.fenced, now.epoch, &*now.listeners[0].host), (false, before.epoch, "elsewhere"));
}

fn fence_as(world: &mut World, node: i32) -> Vec<NodeId> {
    let context = Context {
        node: NodeId(node),
        image: &world.image,
        file: &world.file,
        policies: &world.policies,
        next_offset: world.next_offset,
        now: world.now,
    };
    let decision = decide_fence_stale_brokers(&context, &mut world.heartbeats);
    world.append(decision)
}

/// Its own heartbeats may have waited for a commit that a slow disk delayed.
#[test]
fn a_controller_does_not_fence_its_own_broker() {
    let mut world = World::with_broker();
    world.start_broker(2, 1);
    world.advance(60_000);
    assert_eq!(fence_as(&mut world, 1), [NodeId(2)]);
    assert!(!world.image.cluster.brokers[&NodeId(1)].fenced);
}

#[test]
fn brokers_with_many_partitions_are_fenced_one_at_a_time() {
    for (num_partitions, decisions) in [(10, [&[2, 3][..], &[]]), (10_000, [&[2], &[3]])] {
        let mut world = World::with_broker();
        world.start_broker(2, 1);
        world.start_broker(3, 1);

        let topic = wire::create_topics_request::CreatableTopic {
            name: "t".to_owned(),
            num_partitions,
            replication_factor: 3,
            ..Default::default()
        };

        let request = wire::CreateTopicsRequest { topics: vec![topic], ..Default::default() };
        let mut random = world.random();
        world.append(decide_create_topics(&world.context(), &request, &mut random));
        world.advance(60_000);
        for fenced in decisions {
            assert_eq!(Vec::from_iter(fence_as(&mut world, 1).iter().map(|id| id.0)), fenced);
        }

        assert!(world.image.topics.partitions().all(|(.., partition)| partition.leader == NodeId(1)));
    }
}

#[test]
fn a_broker_is_fenced_when_its_session_expires() {
    let mut world = World::with_broker();
    world.start_broker(2, 1);
    world.create(vec![topic("a", 2, 2)], false);
    world.advance(8_999);
    world.heartbeat(&world.heartbeat_request(1));
    assert_eq!(world.heartbeats.next_deadline(), Some(world.now + Duration::from_millis(1)));

    // The controller is on another node.
    let fence = |world: &mut World| fence_as(world, 3);
    assert_eq!(fence(&mut world), []);

    world.advance(1);
    assert_eq!(fence(&mut world), [NodeId(2)]);
    assert_eq!(
        world.last,
        ["PartitionChangeRecord", "PartitionChangeRecord", "BrokerRegistrationChangeRecord"]
    );
    assert!(world.image.cluster.brokers[&NodeId(2)].fenced);

    for (_, _, partition) in world.image.topics.partitions() {
        assert_eq!((partition.leader, &*partition.isr), (NodeId(1), &[NodeId(1)][..]));
    }

    // Both at once: leaderships that the first passes to the second must move again.
    world.heartbeat(&world.heartbeat_request(2));
    world.advance(9_000);
    assert_eq!(fence(&mut world), [NodeId(1), NodeId(2)]);
    assert!(world.image.topics.partitions().all(|(_, _, partition)| partition.leader == NodeId::NONE));
    assert_eq!(fence(&mut world), [], "once");

    // A heartbeat with a stale broker epoch changes nothing.
    let stale = BrokerHeartbeatRequest { broker_epoch: 1, ..world.heartbeat_request(2) };
    let heartbeat = world.heartbeat(&stale);
    assert_eq!((code(heartbeat.error_code), world.last.len()), (ErrorCode::StaleBrokerEpoch, 0));
}

#[test]
fn a_new_controller_fences_a_broker_that_never_contacts_it() {
    let mut world = World::with_broker();
    world.start_broker(2, 1);
    let log_end = world.context().next_offset;
    world.heartbeats = Heartbeats::at_leadership(&world.image, Duration::from_secs(9), log_end, world.now);

    world.advance(8_999);
    world.heartbeat(&world.heartbeat_request(1));
    assert!(fence_as(&mut world, 1).is_empty(), "broker 2 gets a whole session");

    world.advance(1);
    assert_eq!(Vec::from_iter(fence_as(&mut world, 1)), [NodeId(2)]);
}

#[test]
fn an_unclean_election_needs_permission_and_leaves_the_leader_recovering() {
    for allowed in [false, true] {
        let mut world = World::formatted(&[]);
        world.start_broker(1, 1);
        world.start_broker(2, 1);
        if allowed {
            world.file.insert("unclean.leader.election.enable".into(), "true".into());
        }

        world.create(vec![topic("a", 1, 2)], false);
        let partition = |world: &World| world.image.topics.partitions().next().unwrap().2.clone();
        // Broker 2 leaves the ISR and returns without catching up; then broker 1 is fenced.
        world.heartbeat(&BrokerHeartbeatRequest { want_fence: true, ..world.heartbeat_request(2) });
        assert_eq!(partition(&world).isr, [NodeId(1)]);

        world.heartbeat(&world.heartbeat_request(2));
        world.heartbeat(&BrokerHeartbeatRequest { want_fence: true, ..world.heartbeat_request(1) });
        let after = partition(&world);
        let recovering = image::LEADER_RECOVERING;
        let expected =
            if allowed { (NodeId(2), NodeId(2), recovering) } else { (NodeId::NONE, NodeId(1), 0) };
        assert_eq!((after.leader, after.isr[0], after.leader_recovery_state), expected);
        assert_eq!(after.isr.len(), 1);
    }
}

#[test]
fn an_unregistered_broker_leaves_every_isr() {
    let mut world = World::with_broker();
    world.start_broker(2, 1);
    world.create(vec![topic("a", 1, 2)], false);

    let mut unregister = |broker_id| {
        let request = wire::UnregisterBrokerRequest { broker_id };
        let decision = decide_unregister_broker(&world.context(), &request);
        code(world.append(decision).error_code)
    };
    assert_eq!(unregister(7), ErrorCode::BrokerIdNotRegistered);
    assert_eq!(unregister(2), ErrorCode::None);
    assert_eq!(unregister(2), ErrorCode::BrokerIdNotRegistered);

    let partition = world.image.topics.partitions().next().unwrap().2;
    assert_eq!((partition.leader, &*partition.isr), (NodeId(1), &[NodeId(1)][..]));
    assert_eq!(partition.replicas.len(), 2, "its replica stays assigned to it");
}

#[test]
fn controlled_shutdown_waits_for_the_other_brokers_to_catch_up() {
    let mut world = World::with_broker();
    world.start_broker(2, 1);
    world.create(vec![topic("a", 2, 2)], false);

    let before = world.heartbeat_request(1);
    world.heartbeat(&BrokerHeartbeatRequest { want_shut_down: true, ..world.heartbeat_request(2) });
    for (_, _, partition) in world.image.topics.partitions() {
        assert_eq!((partition.leader, &*partition.isr), (NodeId(1), &[NodeId(1)][..]));
    }

    world.heartbeat(&before);
    let stop = BrokerHeartbeatRequest { want_shut_down: true, ..world.heartbeat_request(2) };
    assert!(!world.heartbeat(&stop).should_shut_down, "broker 1 has not read the new leaders");

    world.heartbeat(&world.heartbeat_request(1));
    assert!(world.heartbeat(&stop).should_shut_down);
}

#[test]
fn producer_ids_never_repeat() {
    let mut world = World::with_broker();
    let epoch = world.image.cluster.brokers[&NodeId(1)].epoch.0;
    let mut allocate = |broker_epoch| {
        let request = AllocateProducerIdsRequest { broker_id: 1, broker_epoch };
        let decision = decide_allocate_producer_ids(&world.context(), &request);
        world.append(decision)
    };

    let first = allocate(epoch);
    assert_eq!((first.producer_id_start, first.producer_id_len), (0, 1000));
    assert_eq!(code(allocate(epoch + 1).error_code), ErrorCode::StaleBrokerEpoch);
    assert_eq!(allocate(epoch).producer_id_start, 1000);

    world.image.next_producer_id = i64::MAX - 999;
    let request = AllocateProducerIdsRequest { broker_id: 1, broker_epoch: epoch };
    let decision = decide_allocate_producer_ids(&world.context(), &request);
    assert_eq!(
        code(world.append(decision).error_code),
        ErrorCode::UnknownServerError,
        "the ids are exhausted"
    );
}

#[test]
fn feature_levels_change_only_within_the_supported_ranges() {
    let mut world = World::with_broker();
    let update = |world: &mut World, feature: &str, level, upgrade_type| {
        let feature_updates = vec![FeatureUpdateKey {
            feature: feature.into(),
            max_version_level: level,
            upgrade_type,
            ..Default::default()
        }];
        let request = UpdateFeaturesRequest { feature_updates, validate_only: false, ..Default::default() };
        let decision = decide_update_features(&world.context(), &request, 2);
        code(world.append(decision).error_code)
    };

    let rejected = ErrorCode::InvalidUpdateVersion;
    for (feature, level, upgrade_type, expected) in [
        ("nofeature", 1, 1, rejected),
        ("transaction.version", 3, 1, rejected),
        ("group.version", 2, 1, rejected),
        ("share.version", 3, 1, rejected),
        ("streams.version", 2, 1, rejected),
        ("metadata.version", 34, 1, rejected),
        ("metadata.version", 7, 2, rejected),
        ("metadata.version", 29, 2, rejected),
        ("metadata.version", 29, 1, rejected),
        ("metadata.version", 30, 1, ErrorCode::None),
        ("metadata.version", -1, 1, rejected),
        ("metadata.version", 30, 4, rejected),
        ("kraft.version", 1, 1, rejected),
        ("transaction.version", 0, 2, ErrorCode::None),
    ] {
        assert_eq!(
            update(&mut world, feature, level, upgrade_type),
            expected,
            "{feature} {level} {upgrade_type}"
        );
        assert!(world.last.is_empty(), "an unchanged level is not written");
    }

    assert_eq!(update(&mut world, "transaction.version", 2, 1), ErrorCode::None);
    assert_eq!(update(&mut world, "group.version", 1, 1), ErrorCode::None);
    assert_eq!(update(&mut world, "share.version", 1, 1), rejected, "the brokers register as 0.2.0 does");

    world.image.features.levels.insert("share.version".into(), 1);
    assert_eq!(update(&mut world, "share.version", 0, 2), ErrorCode::None);

    // An older level can be upgraded, and downgraded if the record format did not change.
    world.image.features.levels.insert(METADATA_VERSION_FEATURE.into(), 24);
    assert_eq!(update(&mut world, "metadata.version", 29, 1), ErrorCode::None);
    assert_eq!(update(&mut world, "metadata.version", 23, 2), ErrorCode::None);
    assert_eq!(update(&mut world, "metadata.version", 22, 2), rejected);
    assert_eq!(world.image.features.level(METADATA_VERSION_FEATURE), 23);
}

#[test]
fn an_unsupported_finalized_level_is_reported() {
    let mut world = World::new();
    assert_eq!(check_finalized_features(&world.image, false), Ok(()));
    world.image.features.levels.insert("transaction.version".into(), 3);

    let error = check_finalized_features(&world.image, false).unwrap_err();
    let supported = FeatureRange { min: 0, max: 2 };
    assert_eq!(error, UnsupportedFeature { feature: "transaction.version".into(), level: 3, supported });
    assert_eq!(
        error.to_string(),
        "the cluster has transaction.version at level 3; this version supports levels 0 to 2"
    );

    world.image.features.levels.clear();
    world.image.features.levels.insert(METADATA_VERSION_FEATURE.into(), 16);
    assert_eq!(check_finalized_features(&world.image, false).unwrap_err().level, 16);
}
