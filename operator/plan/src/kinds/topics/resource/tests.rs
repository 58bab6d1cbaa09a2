use super::*;
use api::{ConfigValue, Drift};

const NOW: &str = "2026-01-01T00:00:00Z";

/// A new resource for the topic `name` with 3 partitions and `retention.ms` 5.
fn resource(name: &str, created_at: i64) -> ManagedTopic {
    ManagedTopic {
        namespace: "ns".to_owned(),
        name: name.to_owned(),
        created_at,
        generation: 1,
        is_deleting: false,
        has_finalizer: false,
        request: None,
        spec: KafkaTopicSpec {
            cluster: "demo".to_owned(),
            cluster_namespace: None,
            topic_name: None,
            partitions: 3,
            replicas: Some(1),
            config: [("retention.ms".to_owned(), ConfigValue::Number(5))].into(),
            adopt: false,
            drift: Drift::default(),
            deletion_policy: DeletionPolicy::Delete,
            restore: None,
            replaces: None,
        },
        status: KafkaTopicStatus::default(),
    }
}

fn live(id: &str, partition_count: i32, retention: &str) -> LiveTopic {
    let configs = [("retention.ms".to_owned(), retention.to_owned())].into();
    LiveTopic {
        id: id.to_owned(),
        topic: Topic { partition_count, replication_factor: Some(1), configs },
        copy_of: None,
    }
}

/// [`resource`], created in Kafka with the id `a`.
fn settled(name: &str) -> ManagedTopic {
    let owner = ManagedTopic { has_finalizer: true, ..resource(name, 0) };
    let status = owner.status(&ready(), Some(&live("a", 3, "5")), NOW);
    ManagedTopic { status, ..owner }
}

fn with_topic_name(topic_name: &str, mut topic: ManagedTopic) -> ManagedTopic {
    topic.spec.topic_name = Some(topic_name.to_owned());
    topic
}

/// The same resource for a cluster in another namespace.
fn foreign(mut topic: ManagedTopic) -> ManagedTopic {
    topic.spec.cluster_namespace = Some("kafka".to_owned());
    topic
}

fn deleting(topic: ManagedTopic) -> ManagedTopic {
    ManagedTopic { is_deleting: true, ..topic }
}

/// The reason of the reported verdict, or the name of the action.
fn approach(topic: &ManagedTopic, cluster: ClusterAvailability, rivals: &[&ManagedTopic]) -> &'static str {
    match topic.approach(cluster, topic.denial(&Grants::default()), rivals.iter().copied()) {
        Approach::Skip => "skip",
        Approach::Report(verdict) => verdict.reason.as_str(),
        Approach::Reconcile => "reconcile",
        Approach::Delete => "delete",
        Approach::Release(_) => "release",
    }
}

fn next(topic: &ManagedTopic, live: Option<&LiveTopic>) -> (&'static str, Option<&'static str>) {
    match topic.next(live) {
        TopicAction::Keep(None) => ("keep", None),
        TopicAction::Keep(Some(_)) => ("keep", Some("Drift")),
        TopicAction::Create(event) => ("create", event.map(|event| event.reason.as_str())),
        TopicAction::Change(changes, event) if changes.is_empty() => {
            ("own", event.map(|event| event.reason.as_str()))
        }
        TopicAction::Change(_, event) => ("change", event.map(|event| event.reason.as_str())),
        TopicAction::Refuse(verdict) => ("refuse", Some(verdict.reason.as_str())),
    }
}

/// Goal: in every state of the cluster, the finalizer does not block a deletion needlessly, and only an owned topic is
/// deleted.
#[test]
fn deletion_in_every_state_of_the_cluster() {
    use ClusterAvailability::{Deleting, Missing, Reachable, Unknown, Unreachable};
    let owner = deleting(settled("a"));
    let expected = [
        (Unknown, "skip"),
        (Missing, "release"),
        (Deleting, "release"),
        (Unreachable, "ClusterNotReady"),
        (Reachable, "delete"),
    ];
    for (cluster, what) in expected {
        assert_eq!(approach(&owner, cluster, &[]), what, "{cluster:?}");
        assert_eq!(approach(&deleting(resource("a", 0)), cluster, &[]), "skip", "{cluster:?}, never ours");
    }
}

#[test]
fn a_topic_that_another_resource_wants_is_not_deleted() {
    let successor = with_topic_name("a", resource("b", 9));
    let owner = deleting(settled("a"));
    assert_eq!(approach(&owner, ClusterAvailability::Reachable, &[&successor]), "release");
    assert_eq!(approach(&owner, ClusterAvailability::Reachable, &[&deleting(successor)]), "release");
    let collides = resource("a_", 9);
    assert_eq!(approach(&owner, ClusterAvailability::Reachable, &[&collides]), "delete");
}

#[test]
fn a_resource_waits_for_its_cluster() {
    use ClusterAvailability::{Deleting, Missing, Reachable, Unknown, Unreachable};
    let expected = [
        (Unknown, "skip"),
        (Missing, "ClusterNotFound"),
        (Deleting, "ClusterDeleted"),
        (Unreachable, "ClusterNotReady"),
        (Reachable, "reconcile"),
    ];
    for (cluster, what) in expected {
        assert_eq!(approach(&resource("a", 0), cluster, &[]), what, "{cluster:?}");
    }

    assert_eq!(approach(&settled("a"), Unreachable, &[]), "skip", "an outage leaves a ready topic ready");
    let changed = ManagedTopic { generation: 2, ..settled("a") };
    assert_eq!(approach(&changed, Unreachable, &[]), "ClusterNotReady");
}

#[test]
fn a_topic_name_belongs_to_its_owner_or_else_the_oldest_resource() {
    let old = with_topic_name("t", resource("b", 1));
    let young = with_topic_name("t", resource("a", 2));
    let two = |one: &ManagedTopic, other: &ManagedTopic| {
        (
            approach(one, ClusterAvailability::Reachable, &[other]),
            approach(other, ClusterAvailability::Reachable, &[one]),
        )
    };
    assert_eq!(two(&old, &young), ("reconcile", "TopicTaken"));

    let owner = ManagedTopic { has_finalizer: true, ..young.clone() };
    assert_eq!(two(&old, &owner), ("TopicTaken", "reconcile"));
    assert_eq!(two(&deleting(old.clone()), &young), ("skip", "reconcile"));
    assert_eq!(
        two(&old, &with_topic_name("t", resource("c", 1))),
        ("reconcile", "TopicTaken"),
        "created in the same second"
    );
    assert_eq!(two(&resource("a.b", 1), &resource("a-b", 2)), ("reconcile", "NameCollides"));
    assert_eq!(
        approach(&foreign(young), ClusterAvailability::Reachable, &[&old]),
        "NotGranted",
        "a denied resource must not learn of other topics"
    );
}

#[test]
fn a_missing_topic_is_created_and_a_lost_one_is_reported() {
    assert_eq!(next(&resource("a", 0), None), ("create", None));
    let killed_before_its_status = ManagedTopic { has_finalizer: true, ..resource("a", 0) };
    assert_eq!(next(&killed_before_its_status, None), ("create", None));
    assert_eq!(next(&killed_before_its_status, Some(&live("a", 3, "5"))), ("keep", None));
    assert_eq!(next(&settled("a"), None), ("create", Some("TopicLost")));
}

#[test]
fn an_existing_topic_is_adopted_only_on_request() {
    let unowned = live("x", 3, "6");
    assert_eq!(next(&resource("a", 0), Some(&unowned)), ("refuse", Some("TopicExists")));
    let mut adopting = resource("a", 0);
    adopting.spec.adopt = true;
    assert_eq!(next(&adopting, Some(&unowned)), ("change", Some("Adopted")));
    assert_eq!(next(&adopting, Some(&live("x", 3, "5"))), ("own", Some("Adopted")));
    assert_eq!(next(&adopting, Some(&live("x", 4, "5"))), ("refuse", Some("NotPossible")));
}

#[test]
fn drift_is_reported_and_corrected_but_a_new_spec_is_only_applied() {
    assert_eq!(next(&settled("a"), Some(&live("a", 3, "5"))), ("keep", None));
    assert_eq!(next(&settled("a"), Some(&live("a", 3, "6"))), ("change", Some("Drift")));
    assert_eq!(next(&settled("a"), Some(&live("a", 4, "5"))), ("refuse", Some("NotPossible")));
    assert_eq!(next(&settled("a"), Some(&live("b", 3, "5"))), ("own", Some("TopicReplaced")));
    let changed = ManagedTopic { generation: 2, ..settled("a") };
    assert_eq!(next(&changed, Some(&live("a", 3, "6"))), ("change", None));
}

#[test]
fn drift_is_kept_where_the_spec_allows_it() {
    let with = |topic: ManagedTopic, mode, keys: &[(&str, DriftMode)]| {
        let keys = keys.iter().map(|(key, mode)| ((*key).to_owned(), *mode)).collect();
        ManagedTopic { spec: KafkaTopicSpec { drift: Drift { mode, keys }, ..topic.spec }, ..topic }
    };
    let same = live("a", 3, "5");
    let other = live("a", 3, "6");
    let more = live("a", 4, "5");
    let observing = with(settled("a"), DriftMode::Observe, &[]);
    assert_eq!(next(&observing, Some(&same)), ("keep", None));
    assert_eq!(next(&observing, Some(&other)), ("keep", Some("Drift")));
    assert_eq!(next(&observing, Some(&more)), ("keep", Some("Drift")));
    // A new generation of the spec is applied.
    assert_eq!(next(&ManagedTopic { generation: 2, ..observing }, Some(&other)), ("change", None));
    let ignoring = with(settled("a"), DriftMode::Enforce, &[("partitions", DriftMode::Ignore)]);
    assert_eq!(next(&ignoring, Some(&more)), ("keep", None));
    assert_eq!(next(&ignoring, Some(&other)), ("change", Some("Drift")));
    // An adopted topic is left unchanged.
    let mut adopting = with(resource("a", 0), DriftMode::Observe, &[]);
    adopting.spec.adopt = true;
    assert_eq!(next(&adopting, Some(&more)), ("own", Some("Adopted")));
    assert_eq!(next(&ManagedTopic { has_finalizer: true, ..adopting }, Some(&more)), ("keep", Some("Drift")));

    let mut kept = deleting(settled("a"));
    kept.spec.deletion_policy = DeletionPolicy::Retain;
    assert_eq!(approach(&kept, ClusterAvailability::Reachable, &[]), "release");
}

#[test]
fn the_same_facts_give_the_same_status() {
    let topic = settled("a");
    assert_eq!((topic.status.partitions, topic.status.topic_id.as_deref()), (Some(3), Some("a")));
    assert!(topic.is_ready());

    let later = "2026-01-01T00:01:00Z";
    assert_eq!(topic.status(&ready(), Some(&live("a", 3, "5")), later), topic.status);
    assert_eq!(topic.status(&ready(), None, later), topic.status, "the topic was not read again");

    let refused =
        topic.status(&Verdict::stalled(Reason::NotPossible, "why"), Some(&live("a", 4, "5")), later);
    assert_eq!((refused.partitions, refused.conditions.len()), (Some(4), 2));

    let unowned =
        resource("a", 0).status(&Verdict::stalled(Reason::TopicExists, ""), Some(&live("x", 1, "")), NOW);
    assert_eq!(
        (unowned.topic_id, unowned.partitions),
        (None, None),
        "a topic that is not owned must not appear in the status"
    );
}

#[test]
fn a_topic_of_another_namespace_needs_a_grant() {
    let topic = foreign(settled("orders"));
    for cluster in [ClusterAvailability::Reachable, ClusterAvailability::Unreachable] {
        assert_eq!(approach(&topic, cluster, &[]), "NotGranted");
        assert_eq!(approach(&deleting(topic.clone()), cluster, &[]), "release");
    }
    for (namespace, is_granted) in [("ns", true), ("*", true), ("other", false)] {
        let grants = Grants { topic_namespaces: vec![namespace.to_owned()], ..Grants::default() };
        assert_eq!(topic.denial(&grants).is_none(), is_granted, "{namespace}");
    }
}

#[test]
fn the_prefixes_of_a_grant_limit_the_topics_of_its_namespace() {
    let grant = api::UserNamespace {
        namespace: "ns".to_owned(),
        prefixes: vec!["shop.".to_owned()],
        ..api::UserNamespace::default()
    };
    for topic_namespaces in [vec![], vec!["ns".to_owned()], vec!["*".to_owned()]] {
        let grants = Grants { topic_namespaces, user_namespaces: vec![grant.clone()], ..Grants::default() };
        assert_eq!(foreign(settled("shop.orders")).denial(&grants), None);
        assert_eq!(settled("billing").denial(&grants), None, "the cluster's own namespace has no limits");
        let denial = foreign(with_topic_name("billing", settled("shop.orders"))).denial(&grants).unwrap();
        assert!(
            denial.reason.as_str() == "NotGranted" && denial.message.contains("starts with 'shop.'"),
            "{denial:?}"
        );
    }
}

fn without_partitions(mut topic: ManagedTopic) -> ManagedTopic {
    topic.spec = serde_json::from_str(r#"{"cluster": "demo", "config": {"retention.ms": 5}}"#).unwrap();
    topic
}

#[test]
fn a_spec_without_partitions_changes_no_existing_topic() {
    let mut new = without_partitions(resource("a", 0));
    assert_eq!(new.desired(None).requested_partitions(), None);
    assert!(serde_json::to_value(&new.spec).unwrap().get("partitions").is_none());
    new.spec.adopt = true;
    assert_eq!(next(&new, Some(&live("x", 6, "5"))), ("own", Some("Adopted")));
    let owner = without_partitions(settled("a"));
    for count in [1, 3, 12] {
        assert_eq!(next(&owner, Some(&live("a", count, "5"))), ("keep", None));
    }
    assert_eq!(owner.desired(None).requested_partitions(), Some(3), "a lost topic is recreated as it was");
}

#[test]
fn a_replaced_resource_keeps_the_topic_of_its_status() {
    let replaced = ManagedTopic { has_finalizer: false, created_at: 5, ..settled("a") };
    assert_eq!(next(&replaced, Some(&live("a", 3, "5"))), ("own", None));
    assert_eq!(next(&replaced, Some(&live("a", 3, "6"))), ("change", Some("Drift")));
    assert_eq!(next(&replaced, Some(&live("other", 3, "5"))), ("refuse", Some("TopicExists")));
    let older = with_topic_name("a", resource("b", 1));
    assert_eq!(approach(&replaced, ClusterAvailability::Reachable, &[&older]), "reconcile");
    assert_eq!(approach(&older, ClusterAvailability::Reachable, &[&replaced]), "TopicTaken");
}

/// [`live`] as a read-only copy, with one more config.
fn copy(partition_count: i32, retention: &str, key: &str) -> LiveTopic {
    let mut live = live("a", partition_count, retention);
    live.topic.configs.insert(key.to_owned(), "2".to_owned());
    let link_configs = Some(["message.timestamp.type".to_owned()].into());
    LiveTopic { copy_of: Some(CopyOf { link: "ns.dr".to_owned(), is_read_only: true, link_configs }), ..live }
}

#[test]
fn a_copy_keeps_the_values_of_its_link_until_it_is_switched() {
    let mut topic = settled("a");
    for partition_count in [1, 6, 3] {
        let live = copy(partition_count, "9", "segment.ms");
        assert_eq!(next(&topic, Some(&live)), ("keep", None));
        assert_eq!(topic.desired(Some(&live)).partition_count, partition_count);
    }

    let live = copy(3, "9", "segment.ms");
    let verdict = topic.verdict_on_copy(&live).unwrap();
    for part in ["link 'ns.dr'", "retention.ms is 9, not 5", "segment.ms=2 is not in the resource"] {
        assert!(verdict.message.contains(part), "{verdict:?}");
    }

    topic.status = topic.status(&verdict, Some(&live), NOW);
    assert!(topic.is_ready());
    assert_eq!(next(&topic, Some(&LiveTopic { copy_of: None, ..live })), ("change", Some("Adopted")));
}

#[test]
fn the_spec_of_a_copy_still_decides_what_no_link_sets() {
    let topic = settled("a");
    assert_eq!(next(&topic, Some(&copy(3, "5", "min.insync.replicas"))), ("change", Some("Drift")));
    let mut live = copy(3, "5", "message.timestamp.type");
    assert_eq!(next(&topic, Some(&live)), ("keep", None));
    live.topic.configs.clear();
    assert_eq!(next(&topic, Some(&live)), ("change", None));
    assert_eq!(topic.verdict_on_copy(&live).unwrap().reason, Reason::Ready);
}

#[test]
fn only_deletion_and_adoption_wait_for_a_namespace_that_may_have_a_rival() {
    let grants = Grants { topic_namespaces: vec!["shop".to_owned()], ..Grants::default() };
    let mut adopting = resource("t", 0);
    adopting.spec.adopt = true;
    for (topic, waits) in
        [(resource("t", 0), false), (settled("t"), false), (deleting(settled("t")), true), (adopting, true)]
    {
        assert_eq!(topic.needs_namespace("shop", &grants), waits, "{topic:?}");
        assert!(!topic.needs_namespace("other", &grants), "{topic:?}");
    }
}

#[test]
fn too_few_brokers_stall_a_topic_only_if_no_more_are_expected() {
    for (path, replicas, ready, health) in [
        ("spec.replicas", Some(3), 2, Health::Reconciling),
        ("spec.replicas", None, 2, Health::Reconciling),
        ("spec.replicas", Some(4), 2, Health::Stalled),
        ("spec.replicas", None, 3, Health::Stalled),
        ("spec.config", Some(3), 2, Health::Stalled),
    ] {
        let mut topic = resource("t", 0);
        topic.spec.replicas = replicas;
        let violation = Violation { path: path.to_owned(), message: "rejected".to_owned() };
        assert_eq!(topic.refused(&violation, ready, 3).health, health, "{path} {replicas:?} {ready}");
    }
}

#[test]
fn nothing_waits_for_a_topic_of_a_stopped_cluster_but_its_deletion() {
    for (mut topic, is_awaited) in
        [(settled("t"), false), (resource("t", 0), false), (deleting(settled("t")), true)]
    {
        let stopped = topic.approach(ClusterAvailability::Stopped, None, []);
        let Approach::Report(verdict) = stopped else { panic!("{stopped:?}") };
        assert_eq!(verdict.reason, Reason::ClusterStopped);

        topic.generation += 1;
        topic.status = topic.status(&verdict, None, NOW);
        assert_eq!(
            [topic.has_condition("Reconciling"), topic.has_condition("Ready")],
            [is_awaited, !is_awaited]
        );
        assert_ne!(topic.status.applied_generation, Some(topic.generation));

        // While the cluster starts, the topic must not stay `Ready`.
        assert_eq!(approach(&topic, ClusterAvailability::Unreachable, &[]), "ClusterNotReady");
    }
}

#[test]
fn a_risk_keeps_the_topic_ready_and_is_published_once() {
    let topic = settled("a");
    let risks = [Risk::UncleanElection];
    let mut verdict = ready();
    assert_eq!((topic.warn(&mut verdict, &[]), &verdict), (None, &ready()));
    let event = topic.warn(&mut verdict, &risks).unwrap();
    assert_eq!((event.is_warning, event.reason), (true, Reason::RiskySettings));
    assert_eq!((verdict.health, verdict.reason), (Health::Ready, Reason::Ready));
    assert!(verdict.message.contains("warning: unclean.leader.election.enable is true"), "{verdict:?}");
    let warned = ManagedTopic { status: topic.status(&verdict, None, NOW), ..topic };
    let mut again = ready();
    assert_eq!((warned.warn(&mut again, &risks), again), (None, verdict));
}
