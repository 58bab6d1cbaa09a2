use api::Compatibility;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

use super::*;
use crate::objects::outage::Outage;
use crate::objects::verdict::Approach;
use crate::rules::grants::Grants;
use crate::rules::managed::ClusterAvailability::{Deleting, Missing, Reachable, Unreachable};
use crate::{Health, Reason};

const FIRST: Registered = Registered { id: 7, version: 1, latest_version: 1 };

fn resource<Spec: Clone + DeserializeOwned, Status: Default>(
    name: &str,
    spec: Value,
) -> Managed<Spec, Status> {
    let object =
        json!({"apiVersion": "", "kind": "", "metadata": {"name": name, "namespace": "team"}, "spec": spec});
    Managed::declared(&serde_json::from_value(object).unwrap())
}

fn schema(name: &str, mut spec: Value) -> ManagedSchema {
    spec["cluster"] = "main".into();
    spec["schema"] = "\"int\"".into();
    resource(name, spec)
}

fn registered(schema: ManagedSchema) -> ManagedSchema {
    ManagedSchema { status: schema.status(&schema.ready(&FIRST), Some(&FIRST), "now"), ..schema }
}

fn live(level: &str) -> LiveSubject {
    LiveSubject { level: Some(level.to_owned()), alias: None, registered: Some(FIRST) }
}

#[test]
fn a_subject_belongs_to_the_resource_that_registered_it_or_else_to_the_oldest() {
    let old = schema("old", json!({"subject": "s"}));
    let new = ManagedSchema { created_at: 1, ..schema("new", json!({"subject": "s"})) };
    let wins = |one: &ManagedSchema, other| one.approach(Reachable, None, &[other]) == Approach::Reconcile;
    let owner = registered(new.clone());
    let deleted = ManagedSchema { is_deleting: true, ..owner.clone() };
    assert!(wins(&old, &new) && !wins(&new, &old));
    assert!(wins(&owner, &old) && !wins(&old, &owner));
    assert!(wins(&old, &deleted));
}

#[test]
fn only_a_sole_owner_that_says_so_deletes_its_subject() {
    let deleted = |spec| ManagedSchema { is_deleting: true, ..registered(schema("s", spec)) };
    let owner = deleted(json!({"deletionPolicy": "Delete"}));
    assert_eq!(owner.approach(Reachable, None, &[]), Approach::Delete);
    assert!(matches!(owner.approach(Unreachable, None, &[]), Approach::Report(_)));

    for approach in [
        deleted(json!({})).approach(Reachable, None, &[]),
        ManagedSchema { status: Default::default(), ..owner.clone() }.approach(Reachable, None, &[]),
        owner.approach(Reachable, None, &[&schema("renamed", json!({"subject": "s"}))]),
        owner.approach(Reachable, Some(Verdict::stalled(Reason::NotGranted, "")), &[]),
        owner.approach(Deleting, None, &[]),
        owner.approach(Missing, None, &[]),
    ] {
        assert!(matches!(approach, Approach::Release(_)), "{approach:?}");
    }

    assert!(owner.abandoned_deletion(&SchemaError::Standby("dr".into())).is_some());
    assert_eq!(owner.abandoned_deletion(&SchemaError::Unreachable("refused".into())), None);
}

#[test]
fn the_grants_of_topics_cover_subjects_and_references() {
    let all = Grants { topic_namespaces: vec!["*".into()], ..Grants::default() };
    let prefixes = json!([{"namespace": "team", "prefixes": ["shop-"]}]);
    let limited = Grants { user_namespaces: serde_json::from_value(prefixes).unwrap(), ..all.clone() };
    for (subject, is_granted) in
        [("shop-a-value", true), ("shop-money", true), ("shop-value", false), (":.x:shop-a", false)]
    {
        let owner = schema("s", json!({"clusterNamespace": "kafka", "subject": subject}));
        assert_eq!(owner.denial(&limited).is_none(), is_granted, "{subject}");
        assert!(owner.denial(&all).is_none() && owner.denial(&Grants::default()).is_some());
        let references = json!([{"name": "n", "subject": subject}]);
        let referrer = schema("shop-b", json!({"clusterNamespace": "kafka", "references": references}));
        assert_eq!(referrer.reference_denial(&limited).is_none(), is_granted, "{subject}");
    }

    let own = schema("s", json!({}));
    assert_eq!(own.denial(&limited), None);
    assert!(own.needs_namespace("other", &all) && !own.needs_namespace("other", &Grants::default()));
    assert!(!registered(own).needs_namespace("other", &all));
}

#[test]
fn only_a_level_that_the_resource_has_set_is_removed() {
    assert_eq!(schema("s", json!({})).next(&live("FULL"), None), Ok(None));
    let mut schema = schema("s", json!({"compatibility": "NONE"}));
    assert_eq!(schema.next(&live("FULL"), None), Ok(Some(LevelChange::Set(Compatibility::None))));
    assert_eq!(schema.next(&live("NONE"), None), Ok(None));

    schema.status = schema.status_before_update();
    schema.spec.compatibility = None;
    schema.status = schema.status(&schema.failed(&SchemaError::NoRegistry), None, "now");
    assert_eq!(schema.next(&live("NONE"), None), Ok(Some(LevelChange::Remove)));
    assert_eq!(schema.next(&live("NONE"), Some("dr")), Ok(None));
    assert_eq!(registered(schema.clone()).next(&live("FULL"), None), Ok(None));

    schema.spec.subject = Some("corrected".into());
    assert_eq!(schema.next(&live("FULL"), None), Ok(None));
}

#[test]
fn nothing_is_written_to_a_standby_or_through_an_alias() {
    let schema = schema("s", json!({"compatibility": "FULL"}));
    let waits = Err(SchemaError::Standby("dr".into()));
    assert_eq!(schema.next(&LiveSubject { registered: None, ..live("FULL") }, Some("dr")), waits);
    assert_eq!(schema.next(&live("NONE"), Some("dr")), waits);
    assert_eq!(schema.next(&live("FULL"), Some("dr")), Ok(None));
    let alias = LiveSubject { alias: Some("other".into()), ..live("FULL") };
    assert_eq!(schema.next(&alias, None), Err(SchemaError::Alias("other".into())));
}

#[test]
fn a_granted_link_that_preserves_offsets_makes_a_standby_until_it_switches() {
    for (mode, state, namespace, expected) in [
        ("OffsetPreserving", "Mirroring", "team", true),
        ("OffsetPreserving", "Paused", "team", true),
        ("OffsetPreserving", "FailedOver", "team", false),
        ("OffsetPreserving", "Mirroring", "kafka", false),
        ("MirrorMaker2", "Mirroring", "team", false),
    ] {
        let target = json!({"cluster": "main", "clusterNamespace": namespace});
        let link = resource(
            "dr",
            json!({"source": {"cluster": "a"}, "target": target, "mode": mode, "state": state}),
        );
        assert_eq!(makes_standby(&link, &Grants::default()), expected, "{mode} {state} {namespace}");
    }
}

#[test]
fn a_refused_change_keeps_the_id_and_a_revert_is_ready() {
    let schema = registered(schema("s", json!({})));
    let refused = schema.failed(&SchemaError::Incompatible("TYPE_MISMATCH".into()));
    assert!(refused.health == Health::Stalled && refused.message.contains("TYPE_MISMATCH"));
    assert_eq!(schema.status(&refused, None, "now").id, Some(7));
    let reverted = schema.ready(&Registered { latest_version: 2, ..FIRST });
    assert_eq!((reverted.health, reverted.reason), (Health::Ready, Reason::OlderVersion));
    assert_eq!(schema.registered_event(&FIRST), None);
    assert_eq!(schema.failed(&SchemaError::Unauthorized).health, Health::Reconciling);
    assert_eq!(schema.during_outage(&Outage::Cluster, None).unwrap().health, Health::Reconciling);
}

#[test]
fn references_come_first_and_a_cycle_loses_no_schema() {
    let pairs = [(":.x:a", "b"), (":.x:b", ":.:b"), ("b", "absent"), ("c", "d"), ("d", "c")];
    let schemas =
        pairs.map(|(name, used)| schema(name, json!({"references": [{"name": "n", "subject": used}]})));
    let sorted = references_first(schemas.into(), |schema| schema);
    assert_eq!(
        sorted.iter().map(ManagedSchema::subject).collect::<Vec<_>>(),
        ["b", ":.x:b", ":.x:a", "d", "c"]
    );
}

/// Reconciles a resource whose text has `id` in the registry of a cluster. Returns the reason of its status.
fn reconcile(schema: &mut ManagedSchema, id: i32, cluster_id: &str) -> Reason {
    let version = schema.check_version(Registered { id, version: id, latest_version: id }, Some(cluster_id));
    let verdict = schema.verdict(&version);
    schema.status = schema.checked_status(&verdict, &version, "now");
    verdict.reason
}

#[test]
fn a_changed_id_is_reported_until_it_is_restored_or_accepted() {
    // Its status has no checksum yet.
    let mut schema = registered(schema("s", json!({})));
    assert_eq!(reconcile(&mut schema, 1, "a"), Reason::SchemaIdChanged);
    assert_eq!(reconcile(&mut schema, 1, "a"), Reason::SchemaIdChanged);
    assert_eq!(reconcile(&mut schema, FIRST.id, "a"), Reason::Ready);

    let outage = Verdict::reconciling(Reason::ClusterNotReady, "down");
    schema.status = schema.status(&outage, None, "now");
    assert_eq!(reconcile(&mut schema, 2, "a"), Reason::SchemaIdChanged);

    schema.spec.accept_lost_id = Some(FIRST.id);
    assert_eq!(reconcile(&mut schema, 2, "a"), Reason::Ready);
    assert_eq!(reconcile(&mut schema, 3, "a"), Reason::SchemaIdChanged);
}

#[test]
fn a_new_text_cluster_or_referenced_version_may_have_a_new_id() {
    let mut plain = schema("s", json!({}));
    assert_eq!(reconcile(&mut plain, 1, "a"), Reason::Ready);
    assert_eq!(reconcile(&mut plain, 2, "b"), Reason::Ready);
    plain.spec.schema = "\"long\"".to_owned();
    assert_eq!(reconcile(&mut plain, 3, "b"), Reason::Ready);

    let mut following = schema("s", json!({"references": [{"name": "n", "subject": "other"}]}));
    assert_eq!(reconcile(&mut following, 1, "a"), Reason::Ready);
    assert_eq!(reconcile(&mut following, 2, "a"), Reason::Ready);
}
