use super::*;
use crate::Health;
use crate::kinds::topics::ready;
use crate::objects::topic::Topic;
use crate::rules::recovery::tests::remembered;

fn resource(name: &str, topic_id: Option<&str>) -> ManagedTopic {
    ManagedTopic {
        namespace: "ns".to_owned(),
        name: name.to_owned(),
        created_at: 0,
        generation: 1,
        is_deleting: false,
        has_finalizer: true,
        request: None,
        spec: api::from_yaml("{cluster: demo}").unwrap(),
        status: KafkaTopicStatus { topic_id: topic_id.map(str::to_owned), ..Default::default() },
    }
}

fn live(id: &str) -> LiveTopic {
    LiveTopic { id: id.to_owned(), topic: Topic::default(), copy_of: None }
}

fn after_deleting(ids: impl IntoIterator<Item = (String, String)>) -> DeletedTopics {
    let changes = DeletedTopics::default().record(ids.into_iter().collect(), Timestamp::UNIX_EPOCH);
    DeletedTopics::new(&changes.into_iter().map(|(key, text)| (key, text.unwrap())).collect())
}

fn in_backup(topic_id: &str) -> PreviousTopicStatus {
    let (point, checked_at) = (Some("point".to_owned()), Some("2027-01-31T12:00:00Z".to_owned()));
    PreviousTopicStatus { topic_id: topic_id.to_owned(), point, checked_at, lost: false }
}

fn previous_id(topic: &ManagedTopic, live_id: Option<&str>) -> Option<String> {
    let deleted = after_deleting([("orders".to_owned(), "old".to_owned())]);
    let inheritance = remembered(&resource("retained", Some("kept")));
    topic.previous_topic(live_id.map(live).as_ref(), &deleted, &inheritance).map(|previous| previous.topic_id)
}

#[test]
fn only_another_topic_of_the_same_name_is_a_previous_one() {
    for (name, known_id, live_id, expected) in [
        ("orders", None, None, Some("old")),
        ("orders", Some("new"), Some("new"), Some("old")),
        ("orders", None, Some("old"), None),
        ("payments", None, None, None),
        ("payments", Some("lost"), None, Some("lost")),
        ("retained", None, None, Some("kept")),
        ("retained", None, Some("kept"), None),
    ] {
        let previous = previous_id(&resource(name, known_id), live_id);
        assert_eq!(previous.as_deref(), expected, "{name} {known_id:?} {live_id:?}");
    }
}

#[test]
fn each_deleted_topic_needs_its_own_choice() {
    let mut topic = resource("payments", Some("second"));
    topic.status.previous_topic = Some(Box::new(in_backup("first")));
    assert_eq!(previous_id(&topic, None).as_deref(), Some("first"));

    topic.spec.replaces = Some("first".to_owned());
    assert_eq!(previous_id(&topic, Some("second")), None);
    assert_eq!(previous_id(&topic, None).as_deref(), Some("second"));
}

#[test]
fn a_resource_is_ready_only_once_no_backup_can_have_its_previous_topic() {
    let unchecked = PreviousTopicStatus { topic_id: "old".to_owned(), ..PreviousTopicStatus::default() };
    for (previous, expected) in [
        (unchecked, Some(Health::Reconciling)),
        (in_backup("old"), Some(Health::Stalled)),
        (lost("old".to_owned()), None),
    ] {
        let mut topic = resource("orders", Some("old"));
        topic.status.previous_topic = Some(Box::new(previous));
        for live in [None, Some(live("new"))] {
            let verdict = topic.previous_topic_verdict(live.as_ref());
            assert!(verdict.iter().all(|verdict| verdict.message.contains(r#"spec.replaces to "old""#)));
            assert_eq!(verdict.map(|verdict| verdict.health), expected);
        }

        let mut verdict = ready();
        topic.explain_previous_topic(&mut verdict);
        assert_eq!(verdict.message.contains("it is a new topic"), expected.is_none());
    }
}

#[test]
fn the_backup_is_said_to_have_the_topic_once() {
    let mut topic = resource("orders", Some("new"));
    let mut has_event = |previous: PreviousTopicStatus| {
        let (status, event) = topic.with_previous_topic(Some(previous));
        topic.status = status;
        event.is_some()
    };

    assert!(!has_event(PreviousTopicStatus { point: None, ..in_backup("old") }));
    assert!(has_event(in_backup("old")));
    assert!(!has_event(in_backup("old")));
}

#[test]
fn the_oldest_deletion_is_forgotten_first() {
    let mut deleted =
        after_deleting((0..ENTRY_COUNT_MAX).map(|index| (format!("t{index}"), "id".to_owned())));
    deleted.0.get_mut("t7").unwrap().deleted_at = -1;

    let changes = deleted.record([("orders".to_owned(), "id".to_owned())].into(), Timestamp::UNIX_EPOCH);
    assert_eq!(changes[1..], [DeletedTopics::forget("t7")]);
}
