use api::{KafkaTopicSpec, KafkaTopicStatus};
use plan::kinds::topics::{FINALIZER, ManagedTopic};

use super::*;
use crate::topics::Topics;

type Resource = super::Resource<Topics>;
type WorkQueue = super::WorkQueue<Topics>;
type Item = super::Item<Topics>;

const START: Instant = Instant::from_origin(Duration::from_secs(1000));

fn after(seconds: u64) -> Instant {
    START + Duration::from_secs(seconds)
}

fn key(name: &str) -> Key {
    Key { namespace: "ns".to_owned(), name: name.to_owned() }
}

/// A resource of the cluster `demo`, as the API server sends it.
fn resource(name: &str, version: u64, generation: i64) -> Resource {
    let spec = KafkaTopicSpec {
        restore: None,
        replaces: None,
        cluster: "demo".to_owned(),
        cluster_namespace: None,
        topic_name: None,
        partitions: 1,
        replicas: Some(1),
        config: BTreeMap::new(),
        adopt: false,
        drift: Default::default(),
        deletion_policy: api::DeletionPolicy::Delete,
    };
    let object = ManagedTopic {
        namespace: "ns".to_owned(),
        name: name.to_owned(),
        created_at: 0,
        generation,
        is_deleting: false,
        has_finalizer: false,
        request: None,
        spec,
        status: KafkaTopicStatus::default(),
    };
    Resource {
        deleted_at: None,
        key: key(name),
        uid: format!("uid-{name}"),
        version,
        finalizers: Vec::new(),
        home_namespace: None,
        object,
    }
}

/// The resource after a successful batch: owned and ready.
fn made_ready(resource: &Resource) -> Resource {
    let mut ready = resource.clone();
    ready.version += 2;
    ready.finalizers.push(FINALIZER.to_owned());
    ready.object.has_finalizer = true;
    ready.object.status = ready.object.status(&plan::kinds::topics::ready(), None, "now");
    ready
}

fn names(batch: &Option<(Key, Vec<Item>)>) -> Vec<&str> {
    let items = batch.iter().flat_map(|(_, items)| items);
    items.map(|item| item.resource.key.name.as_str()).collect()
}

/// Takes a batch and finishes it with every resource ready.
fn settle(queue: &mut WorkQueue, now: Instant) -> Vec<String> {
    let batch = queue.take_batch(now);
    let names = names(&batch).into_iter().map(str::to_owned).collect();
    if let Some((cluster, items)) = batch {
        let outcomes = items.iter().map(|item| (Arc::new(made_ready(&item.resource)), Requeue::Settled));
        queue.finish(&cluster, outcomes.collect(), now);
    }
    names
}

#[test]
fn simultaneous_changes_form_one_batch_and_later_ones_wait() {
    let mut queue = WorkQueue::default();
    queue.put(resource("a", 1, 1), 0, START);
    queue.put(resource("b", 2, 1), 0, START);
    assert!(queue.take_batch(START).is_none(), "the batch waits for more changes");
    let batch = queue.take_batch(after(1));
    assert_eq!(names(&batch), ["a", "b"]);
    queue.put(resource("c", 3, 1), 0, after(1));
    assert!(queue.take_batch(after(2)).is_none(), "one batch of a cluster at a time");
    assert_eq!(queue.next_due(), None);
    queue.finish(&key("demo"), Vec::new(), after(2));
    assert_eq!(names(&queue.take_batch(after(2))), ["c"]);
}

#[test]
fn few_batches_start_together_and_those_that_hang_stop_counting() {
    let mut queue = WorkQueue::default();
    for number in 0..100 {
        let mut topic = resource(&format!("t{number}"), 1, 1);
        topic.object.spec.cluster = format!("c{}", 999 - number);
        queue.put(topic, 0, START + Duration::from_millis(number));
    }

    let take_all =
        |queue: &mut WorkQueue, now| Vec::from_iter(std::iter::from_fn(|| Some(queue.take_batch(now)?.0)));
    assert_eq!(take_all(&mut queue, after(1)).len(), 16);
    assert_eq!(queue.next_due(), Some(after(3)));

    queue.finish(&key("c999"), Vec::new(), after(2));
    assert_eq!(take_all(&mut queue, after(2)), [key("c983")], "the one that has waited longest");
    assert_eq!(take_all(&mut queue, after(3)).len(), 15);
}

#[test]
fn own_writes_trigger_nothing_and_settled_topics_are_reconciled_each_minute() {
    let mut queue = WorkQueue::default();
    let new = resource("a", 1, 1);
    queue.put(new.clone(), 0, START);
    assert_eq!(settle(&mut queue, after(1)), ["a"]);
    queue.put(made_ready(&new), 0, after(2)); // the watch event of our own write
    assert_eq!(queue.next_due(), Some(after(61)));
    assert_eq!(queue.states()[&State::Ready], 1);
    assert_eq!(settle(&mut queue, after(61)), ["a"]);
    queue.put(Resource { version: 9, ..made_ready(&resource("a", 9, 2)) }, 0, after(62));
    assert_eq!(settle(&mut queue, after(63)), ["a"], "a new generation does not wait");
}

#[test]
fn a_change_during_a_batch_is_reconciled_again() {
    let mut queue = WorkQueue::default();
    let old = resource("a", 1, 1);
    queue.put(old.clone(), 0, START);
    let (cluster, _) = queue.take_batch(after(1)).unwrap();
    queue.put(resource("a", 9, 2), 0, after(1));
    queue.finish(&cluster, vec![(Arc::new(made_ready(&old)), Requeue::Settled)], after(2));
    let batch = queue.take_batch(after(3)).unwrap();
    assert_eq!(batch.1[0].resource.object.generation, 2);
}

#[test]
fn failures_are_retried_with_backoff() {
    let mut queue = WorkQueue::default();
    queue.put(resource("a", 1, 1), 0, START);
    let mut now = after(1);
    let mut waits = Vec::new();
    for _ in 0..7 {
        let (cluster, items) = queue.take_batch(now).unwrap();
        queue.finish(&cluster, vec![(Arc::clone(&items[0].resource), Requeue::Failed)], now);
        let due = queue.next_due().unwrap();
        waits.push(due.saturating_since(now).as_secs());
        now = due;
    }

    assert_eq!(waits, [1, 2, 4, 8, 16, 30, 30]);
    let (cluster, items) = queue.take_batch(now).unwrap();
    let outcomes = items.iter().map(|item| (Arc::clone(&item.resource), Requeue::Refused)).collect();
    queue.finish(&cluster, outcomes, now);
    queue.trigger_cluster(&cluster, false, now);
    assert_eq!(queue.next_due(), Some(now + LINGER), "a change of the cluster ends the backoff");
}

#[test]
fn a_change_triggers_the_rivals() {
    let mut queue = WorkQueue::default();
    queue.put(resource("a.b", 1, 1), 0, START);
    assert_eq!(settle(&mut queue, after(1)), ["a.b"]);

    let mut other = resource("b", 2, 1);
    other.object.spec.topic_name = Some("a_b".to_owned());
    queue.put(other, 0, after(2));

    let (cluster, items) = queue.take_batch(after(3)).unwrap();
    assert_eq!(items.len(), 2);
    assert!(items.iter().all(|item| item.rivals.len() == 1));

    let outcomes = items.iter().map(|item| (Arc::clone(&item.resource), Requeue::Settled)).collect();
    queue.finish(&cluster, outcomes, after(3));
    queue.remove(&key("a.b"), after(4));

    let batch = queue.take_batch(after(5));
    assert_eq!(names(&batch), ["b"]);
    assert!(batch.unwrap().1[0].rivals.is_empty());
}

#[test]
fn a_resource_missing_from_a_new_list_is_removed() {
    let mut queue = WorkQueue::default();
    queue.put(resource("a", 1, 1), 1, START);
    queue.put(resource("b", 1, 1), 1, START);
    queue.put(resource("b", 1, 1), 2, after(1));
    queue.remove_unlisted(Some("other"), 2, after(1));
    assert_eq!(queue.states()[&State::New], 2);
    queue.remove_unlisted(None, 2, after(1));
    assert_eq!(settle(&mut queue, after(2)), ["b"]);
    queue.remove(&key("b"), after(3));
    assert_eq!((queue.next_due(), queue.clusters()), (None, Vec::new()), "nothing is left of a cluster");
}

#[test]
fn the_resources_of_an_interrupted_batch_are_retried_alone() {
    let mut queue = WorkQueue::default();
    queue.put(resource("a", 1, 1), 0, START);
    queue.put(resource("b", 2, 1), 0, START);
    let (cluster, items) = queue.take_batch(after(1)).unwrap();
    let outcomes = items.into_iter().map(|item| (item.resource, Requeue::Interrupted));
    queue.finish(&cluster, outcomes.collect(), after(1));
    queue.put(resource("c", 3, 1), 0, after(1));
    queue.put(resource("d", 4, 1), 0, after(1));
    let batches = [(); 3].map(|()| settle(&mut queue, after(5)));
    assert_eq!(batches, [vec!["c", "d"], vec!["a"], vec!["b"]]);
    assert_eq!(settle(&mut queue, after(100)), ["a", "b", "c", "d"]);
}
