use api::{ConfigValue, DeletionPolicy};

use super::*;
use crate::Health;
use crate::kinds::topics::{Change, TopicAction, ready};
use crate::objects::topic::Topic;
use crate::objects::verdict::Approach;
use crate::rules::managed::ClusterAvailability;
use crate::rules::recovery::{Recovery, owner_changes};

const UID: &str = "uid-1";
const POLICY: &str = "cleanup.policy";

/// A resource, and what Kafka has under its topic's name.
struct World {
    resource: ManagedTopic,
    topic: Option<LiveTopic>,
    restore: Option<LiveRestore>,
    grants: Grants,
    inheritance: Inheritance,
}

impl World {
    fn new(fields: &str) -> Self {
        let resource = ManagedTopic {
            namespace: "team".to_owned(),
            name: "team.orders".to_owned(),
            created_at: 0,
            generation: 1,
            is_deleting: false,
            has_finalizer: false,
            request: None,
            spec: api::from_yaml(&format!("{{cluster: demo, {fields}}}")).unwrap(),
            status: KafkaTopicStatus::default(),
        };
        Self {
            resource,
            topic: None,
            restore: None,
            grants: Grants::default(),
            inheritance: Inheritance::default(),
        }
    }

    fn requested() -> Self {
        let mut world = Self::new("restore: {}");
        assert_eq!(world.step(), "request");
        world
    }

    fn restored() -> Self {
        let mut world = Self::requested();
        world.finish();
        assert_eq!(world.step(), "RestoreComplete");
        world
    }

    /// Plans and acts as the reconciler does. Returns the reason of the verdict or event, or else the action.
    fn step(&mut self) -> &'static str {
        let topic = self.topic.as_ref();
        let restore = if self.resource.needs_live_restore(topic) { self.restore.as_ref() } else { None };
        let facts =
            RestoreFacts { uid: UID, topic, restore, grants: &self.grants, inheritance: &self.inheritance };
        let plan = self.resource.plan_restore(facts);

        self.resource.status = plan.status;
        match plan.action {
            RestoreAction::Continue(event) => event.map_or("continue", |event| event.reason.as_str()),
            RestoreAction::Request(restore) => {
                self.resource.has_finalizer = true;
                self.restore = Some(LiveRestore {
                    requester: requester(UID, &restore),
                    status: TopicRestoreStatus { phase: "Records".to_owned(), ..Default::default() },
                    fault: None,
                });
                "request"
            }
            RestoreAction::Cancel => {
                self.restore = None;
                "cancel"
            }
            RestoreAction::Wait(verdict) => verdict.reason.as_str(),
            RestoreAction::Release(verdict) => {
                self.resource.has_finalizer = false;
                verdict.map_or("release", |verdict| verdict.reason.as_str())
            }
        }
    }

    fn finish(&mut self) {
        self.restore.as_mut().unwrap().status.phase = "Complete".to_owned();
        self.topic = Some(compacted("restored"));
    }

    fn let_a_producer_create_the_topic(&mut self) {
        self.restore = None;
        self.topic = Some(compacted("other"));
    }

    /// The changes of the plan that follows. The resource is ready afterwards.
    fn changes(&mut self) -> Vec<Change> {
        let action = self.resource.next_with(self.topic.as_ref(), &Default::default(), &self.inheritance);
        self.resource.has_finalizer = true;
        self.resource.status = self.resource.status(&ready(), self.topic.as_ref(), "now");
        match action {
            TopicAction::Keep(None) => Vec::new(),
            TopicAction::Change(changes, _) => changes,
            other => panic!("{other:?}"),
        }
    }

    fn message(&self) -> String {
        let mut verdict = ready();
        self.resource.explain_restore(&mut verdict);
        verdict.message
    }
}

fn compacted(id: &str) -> LiveTopic {
    let configs = [(POLICY.to_owned(), "compact".to_owned())].into();
    let topic = Topic { partition_count: 3, replication_factor: Some(1), configs };
    LiveTopic { id: id.to_owned(), topic, copy_of: None }
}

#[test]
fn a_restore_reports_its_progress_and_faults_until_clients_see_the_topic() {
    let mut world = World::requested();
    assert_eq!(world.step(), "Restoring");
    assert_eq!(world.resource.status.restore.as_ref().unwrap().phase, "Records");

    world.restore.as_mut().unwrap().fault = Some(("GroupNotEmpty".to_owned(), String::new()));
    assert_eq!(world.step(), "GroupNotEmpty");

    world.finish();
    let topic = world.topic.take();
    assert_eq!(world.step(), "Restoring");

    world.topic = topic;
    assert_eq!([world.step(), world.step()], ["RestoreComplete", "continue"]);
    assert!(world.message().contains("it was restored"));
}

#[test]
fn only_a_fault_that_needs_a_user_is_a_stall() {
    for reason in ["RestoreWaiting", "BucketUnreachable", "OfANewerBroker"] {
        assert_eq!(fault_verdict(reason, "").health, Health::Reconciling);
    }
    for reason in ["AmbiguousTopic", "InvalidRestore", "RecoveryPointSuperseded", "RestoreDiskFull"] {
        assert_eq!(fault_verdict(reason, "").health, Health::Stalled);
    }
}

#[test]
fn a_restored_config_stays_until_the_spec_has_named_it() {
    let mut world = World::restored();
    world.resource.spec.restore = None;
    assert_eq!(world.step(), "continue");
    assert_eq!(world.changes(), []);
    assert!(world.message().ends_with(POLICY));

    world.resource.spec.config.insert(POLICY.to_owned(), api::from_yaml::<ConfigValue>("delete").unwrap());
    assert!(matches!(world.changes()[..], [Change::Set { .. }]));

    world.resource.spec.config.clear();
    assert!(matches!(world.changes()[..], [Change::Reset { .. }]));
}

#[test]
fn the_topic_and_its_inherited_configs_survive_a_restore_of_the_cluster() {
    let original = Recovery { cluster_uid: Some("a".to_owned()), has_backup: true, ..Recovery::default() };
    let rebuilt = Recovery { cluster_uid: Some("b".to_owned()), is_restored: true, ..original.clone() };

    for fields in ["restore: {}", ""] {
        let entries = owner_changes(&original, &Default::default(), [&World::restored().resource]);
        let entries = entries.into_iter().map(|(key, owner)| (key, owner.unwrap()));

        let mut world = World::new(fields);
        world.topic = Some(compacted("restored"));
        world.inheritance = Inheritance::new::<ManagedTopic>(&rebuilt, &entries.collect());
        assert_eq!(world.step(), "continue");
        assert_eq!(world.changes(), []);
    }
}

#[test]
fn a_topic_that_a_producer_has_created_is_never_taken_for_the_restored_one() {
    for mut world in [World::new("restore: {}, adopt: true"), World::requested(), World::restored()] {
        world.let_a_producer_create_the_topic();
        assert_eq!([world.step(), world.step()], ["TopicExists"; 2]);
        assert!(!world.resource.has_finalizer);

        world.topic = None;
        assert_eq!(world.step(), "request");
    }
}

#[test]
fn the_finalizer_of_a_refused_restore_neither_owns_nor_deletes_another_topic() {
    let mut edited = World::requested();
    edited.let_a_producer_create_the_topic();
    edited.resource.spec.restore = None;
    assert_eq!([edited.step(), edited.step()], ["TopicExists", "continue"]);
    assert!(matches!(edited.resource.next(edited.topic.as_ref()), TopicAction::Refuse(_)));

    let mut deleted = World::requested();
    deleted.let_a_producer_create_the_topic();
    deleted.resource.is_deleting = true;
    assert_eq!(deleted.step(), "release");
}

#[test]
fn the_restore_of_another_requester_is_awaited_and_needs_adopt() {
    let mut world = World::requested();
    world.restore.as_mut().unwrap().requester = requester("uid-10", &TopicRestore::default());
    assert_eq!(world.step(), "Restoring");

    world.finish();
    assert_eq!(world.step(), "TopicExists");

    world.resource.spec.adopt = true;
    assert_eq!(world.step(), "continue");
    assert_eq!(world.changes(), []);
}

#[test]
fn the_field_has_no_effect_until_an_owned_topic_is_deleted() {
    let mut world = World::new("adopt: true");
    world.topic = Some(compacted("first"));
    world.changes();

    world.resource.spec.restore = Some(Box::default());
    assert_eq!(world.step(), "continue");
    assert!(world.message().contains("has no effect"));

    world.topic = None;
    assert_eq!(world.step(), "request");
}

#[test]
fn only_an_unfinished_restore_is_cancelled_by_an_edit_or_a_deletion() {
    let changed = World::new("restore: {point: good}").resource.spec.restore;
    for (restore, next) in [(changed, "request"), (None, "continue")] {
        let mut unfinished = World::requested();
        unfinished.resource.spec.restore = restore.clone();
        assert_eq!([unfinished.step(), unfinished.step()], ["cancel", next]);

        let mut finished = World::requested();
        finished.finish();
        finished.resource.spec.restore = restore;
        assert_eq!(finished.step(), "RestoreComplete");
    }

    let deleted = || {
        let mut world = World::requested();
        world.resource.is_deleting = true;
        world.resource.spec.deletion_policy = DeletionPolicy::Retain;
        world
    };
    let approach = |world: &World| world.resource.approach(ClusterAvailability::Reachable, None, []);

    let mut unfinished = deleted();
    assert_eq!(approach(&unfinished), Approach::Delete);
    assert_eq!([unfinished.step(), unfinished.step()], ["cancel", "release"]);

    let mut finished = deleted();
    finished.finish();
    assert_eq!(finished.step(), "RestoreComplete");
    assert!(matches!(approach(&finished), Approach::Release(_)));
}

#[test]
fn another_namespace_needs_a_grant_for_restores_that_covers_every_name() {
    let granted = |restore: &str| {
        let mut world = World::new(&format!("clusterNamespace: kafka, restore: {restore}"));
        world.grants.topic_namespaces = vec!["*".to_owned()];
        world.grants.user_namespaces =
            api::from_yaml("[{namespace: team, prefixes: [team.], allowRestores: true}]").unwrap();
        world
    };
    assert_eq!(granted("{topic: payroll}").step(), "NotGranted");
    assert_eq!(granted("{groups: [team.a, payroll]}").step(), "NotGranted");

    let mut world = granted("{topic: team.old, groups: [team.a]}");
    assert_eq!(world.step(), "request");

    world.grants.user_namespaces[0].allow_restores = false;
    assert_eq!([world.step(), world.step()], ["cancel", "NotGranted"]);

    world.grants.user_namespaces.clear();
    assert_eq!(world.step(), "NotGranted");
}
