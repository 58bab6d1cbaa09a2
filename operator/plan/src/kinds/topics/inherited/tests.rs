use api::TopicRestoreStatus;

use super::*;
use crate::kinds::topics::restore::{LiveRestore, RestoreFacts};
use crate::kinds::topics::{Change, TopicAction, ready};
use crate::rules::grants::Grants;
use crate::rules::recovery::Inheritance;

const POLICY: &str = "cleanup.policy";
const RETENTION: &str = "retention.ms";
const DRIFT: &str = "segment.ms";

/// A resource, and what Kafka has of its topic.
struct World {
    resource: ManagedTopic,
    topic: LiveTopic,
    is_restored: bool,
    ended: Option<String>,
    /// The brokers' entries; `None` if they refuse to store any.
    stored: Option<BTreeMap<String, String>>,
}

impl World {
    /// A topic with two configs, and a resource that is about to adopt it.
    fn new() -> Self {
        let configs = [POLICY, RETENTION].map(|key| (key.to_owned(), "1".to_owned())).into();
        let topic = Topic { partition_count: 1, replication_factor: Some(1), configs };
        Self {
            resource: new_resource(),
            topic: LiveTopic { id: "id".to_owned(), topic, copy_of: None },
            is_restored: false,
            ended: None,
            stored: Some(BTreeMap::new()),
        }
    }

    fn restored() -> Self {
        Self { is_restored: true, ..Self::new() }
    }

    fn begin_link(&mut self) {
        let link_configs = Some(BTreeSet::new());
        self.topic.copy_of = Some(CopyOf { link: "ns.dr".to_owned(), is_read_only: true, link_configs });
    }

    fn end_link(&mut self, state: Option<String>) {
        self.topic.copy_of = None;
        self.ended = state;
    }

    fn set_in_kafka(&mut self, key: &str) {
        self.topic.topic.configs.insert(key.to_owned(), "1".to_owned());
    }

    fn name_in_spec(&mut self, key: &str) {
        self.resource.spec.config.insert(key.to_owned(), api::ConfigValue::Number(1));
    }

    /// Plans and acts as the reconciler does. Returns the keys that were reset.
    fn reconcile(&mut self) -> Vec<String> {
        let recorded = self.stored.as_ref().map(parse).unwrap_or_default();
        let status = TopicRestoreStatus { phase: "Complete".to_owned(), ..Default::default() };
        let restore = LiveRestore { requester: "another".to_owned(), status, fault: None };
        let is_read = self.is_restored && self.resource.needs_origin(&self.topic, &recorded);

        let live = Some(&self.topic);
        let plan = self.resource.plan_restore(RestoreFacts {
            uid: "uid",
            topic: live,
            restore: is_read.then_some(&restore),
            grants: &Grants::default(),
            inheritance: &Inheritance::default(),
        });
        self.resource.status =
            self.resource.with_inherited_configs(plan.status, live, self.ended.as_deref(), &recorded);

        let mut reset = Vec::new();
        if let TopicAction::Change(changes, _) = self.resource.next(live) {
            for change in changes {
                let Change::Reset { key, .. } = change else { panic!("{change:?}") };
                self.topic.topic.configs.remove(&key);
                reset.push(key);
            }
        }

        self.resource.has_finalizer = true;
        let change = self.resource.inherited_configs_change(&ready(), &self.topic, &recorded);
        if let (Some(stored), Some((key, Some(text)))) = (&mut self.stored, change) {
            stored.insert(key, text);
        }
        self.resource.status = self.resource.status(&ready(), Some(&self.topic), "now");
        reset
    }

    #[track_caller]
    fn assert_resets(&mut self, keys: &[&str]) {
        assert_eq!(self.reconcile(), keys);
    }
}

fn new_resource() -> ManagedTopic {
    ManagedTopic {
        namespace: "ns".to_owned(),
        name: "orders".to_owned(),
        created_at: 0,
        generation: 1,
        is_deleting: false,
        has_finalizer: false,
        request: None,
        spec: api::from_yaml("{cluster: demo, adopt: true}").unwrap(),
        status: KafkaTopicStatus::default(),
    }
}

#[test]
fn the_adoption_of_an_ordinary_topic_resets_its_configs_and_records_nothing() {
    let mut world = World::new();
    world.assert_resets(&[POLICY, RETENTION]);
    assert_eq!(world.stored, Some(BTreeMap::new()));
}

#[test]
fn a_new_resource_keeps_the_restored_configs_but_neither_drift_nor_what_has_left_git() {
    let mut world = World::restored();
    world.assert_resets(&[]);
    world.name_in_spec(RETENTION);
    world.assert_resets(&[]);

    world.set_in_kafka(DRIFT);
    world.resource = new_resource();
    world.assert_resets(&[RETENTION, DRIFT]);
    assert_eq!(world.resource.status.inherited_config, [POLICY]);
}

#[test]
fn a_list_that_only_the_status_has_is_recorded_as_it_is() {
    let mut world = World::restored();
    world.resource.has_finalizer = true;
    world.resource.status.topic_id = Some("id".to_owned());
    world.resource.status.inherited_config = vec![POLICY.to_owned()];
    world.assert_resets(&[RETENTION]);

    // A restore of the whole cluster brings back the entry, but not the topic's own restore.
    world.is_restored = false;
    world.resource = new_resource();
    world.assert_resets(&[]);
}

#[test]
fn a_value_that_kafka_refuses_does_not_end_the_inheritance() {
    let mut world = World::restored();
    world.assert_resets(&[]);
    world.name_in_spec(RETENTION);

    let recorded = parse(world.stored.as_ref().unwrap());
    let refused = Verdict::stalled(crate::Reason::KafkaRefuses, "");
    assert_eq!(world.resource.inherited_configs_change(&refused, &world.topic, &recorded), None);
}

#[test]
fn a_former_copy_keeps_the_last_configs_of_its_link_but_no_later_drift() {
    for stored in [Some(BTreeMap::new()), None] {
        for ended in [Some(switched(1)), None] {
            let mut world = World { stored: stored.clone(), ..World::new() };
            world.begin_link();
            world.set_in_kafka("min.insync.replicas");
            world.assert_resets(&["min.insync.replicas"]);

            world.set_in_kafka("retention.bytes");
            world.end_link(ended);
            assert!(world.resource.has_left_link(&world.topic, world.ended.as_deref()));
            world.assert_resets(&[]);
            assert_eq!(world.resource.status.inherited_config, [POLICY, "retention.bytes", RETENTION]);

            world.set_in_kafka(DRIFT);
            world.assert_resets(&[DRIFT]);
        }
    }
}

#[test]
fn a_switch_counts_even_if_no_reconciliation_saw_the_copy() {
    let mut world = World::new();
    world.end_link(Some(switched(1)));
    world.assert_resets(&[]);

    world.set_in_kafka("retention.bytes");
    world.end_link(Some(switched(3)));
    world.assert_resets(&[]);

    world.set_in_kafka(DRIFT);
    world.resource = new_resource();
    world.assert_resets(&[DRIFT]);
}

#[test]
fn the_stored_format_is_stable() {
    let stored = [("inherited-configs/id", r#"{"keys":["retention.ms"],"linkState":"Switched-1"}"#)];
    let stored = BTreeMap::from(stored.map(|(key, text)| (key.to_owned(), text.to_owned())));

    let (key, text) = parse(&stored)["id"].change("id", &Recorded::new()).unwrap();
    assert_eq!(BTreeMap::from([(key, text.unwrap())]), stored);
}
