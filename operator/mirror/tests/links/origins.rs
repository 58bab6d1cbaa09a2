//! Another tenant's records of origins never hold up a topic silently, and only a possible loop holds it up for good.

use api::mirror_worker::{Reason, TopicState};
use model::Uuid;
use serde_json::{Value, json};

use crate::link::Link;
use crate::*;

const ORIGINS: &str = "__ottla-origins.shop.web";
const SOME_ID: Uuid = Uuid([7; 16]);

impl Cluster {
    async fn id(&self) -> String {
        self.client.all_topics().await.unwrap().cluster_id.clone().unwrap()
    }

    async fn topic_id(&self, topic: &str) -> String {
        self.client.all_topics().await.unwrap().topics[topic].id.to_string()
    }

    /// Writes a record of the link `shop.web`, with a timestamp in the far future.
    async fn forge(&self, key: &str, value: &Value) {
        if !self.topics().await.contains_key(ORIGINS) {
            self.create(ORIGINS, 1, &[("message.timestamp.after.max.ms", &i64::MAX.to_string())]).await;
        }
        let record = client::ProducerRecord {
            key: Some(key.to_owned().into()),
            value: Some(value.to_string().into()),
            timestamp: Some(model::TimestampMs(4_000_000_000_000)),
            ..cluster::record(ORIGINS, 0, 0, 8)
        };
        self.send([record].into_iter()).await.unwrap();
    }
}

/// A well-formed record; an announcement if `topic_id` is empty.
fn record(source_topic: &str, origins: &[&str], topic_id: &str) -> Value {
    json!({
        "sourceTopic": source_topic,
        "sourceTopicId": SOME_ID.to_string(),
        "origins": origins,
        "topicId": topic_id,
        "copyId": topic_id,
    })
}

async fn fill(cluster: &Cluster) {
    cluster.create(TOPIC, 1, &[]).await;
    cluster.write(TOPIC, 0, 0..5).await;
}

async fn warns(link: &Link, words: &str) {
    let warning = link.reports(Reason::UnconfirmedOrigin).await;
    assert_eq!(warning.topic.as_deref(), Some(TOPIC));
    assert!(warning.message.contains(ORIGINS) && warning.message.contains(words), "{}", warning.message);
}

#[test]
fn a_malformed_record_holds_up_nothing() {
    in_both_modes(async |a, b, mode| {
        fill(a).await;
        a.forge(TOPIC, &json!({})).await;
        let link = Link::start(a, b, mode, json!({}));
        link.copied(b, TOPIC, 0, 0..5).await;
        assert!(link.report().warnings.iter().all(|warning| warning.reason != Reason::UnconfirmedOrigin));
    });
}

#[test]
fn an_announcement_expires_however_often_it_is_rewritten() {
    in_both_modes(async |a, b, mode| {
        fill(a).await;
        let target = b.id().await;
        a.forge(TOPIC, &record(TOPIC, &[&target], "")).await;

        let link = Link::start(a, b, mode, json!({}));
        link.reaches(TOPIC, TopicState::Pending).await;
        for round in 0..30 {
            assert!(
                round > 5 || !b.topics().await.contains_key(&link.copy(TOPIC)),
                "its link gets time to confirm it"
            );
            a.forge(TOPIC, &record(TOPIC, &[&round.to_string(), &target], "")).await;
            a.world.sleep(SECOND).await;
        }

        assert_eq!(b.numbers(&link.copy(TOPIC), 0).await, [0, 1, 2, 3, 4]);
        warns(&link, "is ignored").await;
    });
}

#[test]
fn a_record_with_the_topics_id_expires_if_the_target_lacks_the_original() {
    let identity = json!({"mirrorMaker2": {"naming": "Identity"}});
    for (mode, settings) in [(PRESERVING, json!({})), (MM2, identity)] {
        with_clusters(1, 1, async |a, b| {
            fill(a).await;
            a.forge(TOPIC, &record(TOPIC, &[&b.id().await], &a.topic_id(TOPIC).await)).await;
            let link = Link::start(a, b, mode, settings);
            link.copied(b, TOPIC, 0, 0..5).await;
            warns(&link, "is ignored").await;
        });
    }
}

#[test]
fn a_record_that_may_prevent_a_loop_holds_and_is_reported_until_its_topic_is_deleted() {
    in_both_modes(async |a, b, mode| {
        fill(a).await;
        a.forge(TOPIC, &record(TOPIC, &[&b.id().await, "elsewhere"], &a.topic_id(TOPIC).await)).await;
        let link = Link::start(a, b, mode, json!({}));
        warns(&link, "keeps the topic from being copied").await;
        a.world.sleep(60 * SECOND).await;
        assert!(!b.topics().await.contains_key(&link.copy(TOPIC)));

        a.client
            .delete_topics(&[ORIGINS.to_owned()])
            .await
            .into_iter()
            .for_each(|(_, outcome)| outcome.unwrap());
        link.copied(b, TOPIC, 0, 0..5).await;
    });
}

#[test]
fn a_topic_whose_name_is_merely_a_suffix_confirms_no_record() {
    for is_direct in [true, false] {
        with_clusters(1, 1, async |a, b| {
            fill(a).await;
            let suffix = &TOPIC[1..];
            let target = b.id().await;
            b.create(suffix, 1, &[]).await;
            let origins = if is_direct { vec![&*target] } else { vec![&*target, "elsewhere"] };
            let mut forged = record(suffix, &origins, &a.topic_id(TOPIC).await);
            forged["sourceTopicId"] = b.topic_id(suffix).await.into();
            a.forge(TOPIC, &forged).await;
            warns(&Link::start(a, b, PRESERVING, json!({})), "keeps the topic from being copied").await;
        });
    }
}

#[test]
fn no_record_on_either_side_stops_a_running_copy() {
    for is_on_source in [true, false] {
        in_both_modes(async |a, b, mode| {
            fill(a).await;
            let mut link = Link::start(a, b, mode, json!({}));
            link.copied(b, TOPIC, 0, 0..5).await;
            link.settled().await;

            let (side, name) = if is_on_source { (a, TOPIC.to_owned()) } else { (b, link.copy(TOPIC)) };
            let mut forged = record(TOPIC, &[&b.id().await], &side.topic_id(&name).await);
            forged["sourceTopicId"] = b.topic_id(&link.copy(TOPIC)).await.into();
            forged["isUncontested"] = true.into();
            side.forge(&name, &forged).await;
            link.restart(json!({})).await;
            warns(&link, "is ignored").await;
            a.write(TOPIC, 0, 5..10).await;
            link.copied(b, TOPIC, 0, 0..10).await;
        });
    }
}

#[test]
fn a_copy_whose_original_is_deleted_is_not_copied_back() {
    for (namespace, is_reported) in [("kafka", false), ("shop", true)] {
        with_clusters(1, 1, async |a, b| {
            fill(a).await;
            let settings =
                |name: &str| json!({"name": name, "mirrorMaker2": {"sourceAlias": "x", "targetAlias": "y"}});
            let there = Link::start(a, b, MM2, settings(&format!("{namespace}.there")));
            let back = Link::start(b, a, MM2, settings("kafka.back"));
            let warns =
                || back.report().warnings.iter().any(|warning| warning.reason == Reason::UnconfirmedOrigin);
            there.copied(b, TOPIC, 0, 0..5).await;
            a.world.sleep(30 * SECOND).await;
            assert!(!warns(), "the original confirms the record");

            a.client
                .delete_topics(&[TOPIC.to_owned()])
                .await
                .into_iter()
                .for_each(|(_, outcome)| outcome.unwrap());
            a.world.sleep(60 * SECOND).await;
            assert!(a.topics().await.keys().all(|name| !name.ends_with(TOPIC)));
            assert_eq!(warns(), is_reported);
        });
    }
}
