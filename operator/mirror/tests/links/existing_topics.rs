//! A link deletes or changes nothing that it did not copy.

use api::mirror_worker::{Reason, TopicState};
use serde_json::json;

use crate::link::Link;
use crate::*;

#[test]
fn only_a_topic_that_the_link_would_have_created_is_taken() {
    in_both_modes(async |a, b, mode| {
        let refused = ["has-records", "more-partitions", "own-config"];
        for topic in refused.into_iter().chain(["empty"]) {
            a.create(topic, 1, &[("retention.ms", "7200000")]).await;
            a.commit(GROUP, topic, 0, 0).await;
            let configs = if topic == "own-config" { &[("retention.ms", "-1")][..] } else { &[] };
            b.create(topic, if topic == "more-partitions" { 2 } else { 1 }, configs).await;
        }

        b.write("has-records", 0, 100..110).await;
        b.commit(GROUP, "has-records", 0, 5).await;
        let state = async |topic| {
            (
                b.config(topic, "retention.ms").await,
                b.numbers(topic, 0).await,
                b.committed(GROUP, topic, 0).await,
            )
        };

        let before = futures::future::join_all(refused.map(&state)).await;
        let identity = if mode == MM2 { json!({"mirrorMaker2": {"naming": "Identity"}}) } else { json!({}) };
        let link = Link::start(a, b, mode, identity);
        link.reaches("empty", TopicState::Mirroring).await;
        for topic in refused.into_iter().chain(["empty"]) {
            a.write(topic, 0, 0..3).await;
        }

        link.copied(b, "empty", 0, 0..3).await;
        a.world.sleep(10 * SECOND).await;
        assert_eq!(link.topics_with(Reason::TopicExists), refused, "mode {mode}");
        assert_eq!(futures::future::join_all(refused.map(&state)).await, before, "mode {mode}");
        assert_eq!(b.config("empty", "retention.ms").await.unwrap(), "7200000");
        b.write("own-config", 0, 0..1).await;
    });
}

#[test]
fn a_copy_has_the_retention_of_the_sources_brokers_before_its_first_record() {
    in_both_modes(async |a, b, mode| {
        a.set_default("log.retention.ms", "-1").await;
        a.set_default("log.cleanup.policy", "compact").await;
        a.create(TOPIC, 1, &[]).await;
        a.write(TOPIC, 0, 0..10).await;

        let link = Link::start(a, b, mode, json!({}));
        let copy = link.copy(TOPIC);
        let deadline = a.world.now() + LIMIT;
        while !b.topics().await.contains_key(&copy) {
            assert!(a.world.now() < deadline, "{:?}", link.report());
            a.world.sleep(SECOND / 500).await;
        }

        link.workers[0].host.kill();
        assert_eq!(b.config(&copy, "retention.ms").await.unwrap(), "-1");
        assert_eq!(b.config(&copy, "cleanup.policy").await.unwrap(), "compact");
    });
}

#[test]
fn a_link_back_keeps_the_records_that_only_the_old_topic_has() {
    with_clusters(1, 1, async |a, b| {
        a.create(TOPIC, 1, &[("retention.ms", "-1")]).await;
        a.write(TOPIC, 0, 0..100).await;
        let mut link = Link::start(a, b, PRESERVING, json!({"topics": {"startFrom": "Latest"}}));
        link.reaches(TOPIC, TopicState::Mirroring).await;
        a.write(TOPIC, 0, 100..110).await;
        link.restart(json!({"state": "Promoted"})).await;
        link.reaches(TOPIC, TopicState::Promoted).await;
        link.stop().await;
        b.write(TOPIC, 0, 110..120).await;
        b.set_config(TOPIC, "retention.ms", Some("3600000")).await;

        let mut back = Link::start(b, a, PRESERVING, json!({}));
        back.copied(a, TOPIC, 0, 0..120).await;
        b.delete_records(TOPIC, 0, 115).await;
        back.restart(json!({})).await;
        a.world.sleep(15 * SECOND).await;
        assert_eq!(a.numbers(TOPIC, 0).await, Vec::from_iter(0..120));
        assert_eq!(a.config(TOPIC, "retention.ms").await.unwrap(), "-1");
    });
}
