//! Links in both directions and in rings never copy a topic back to its origin.

use api::mirror_worker::Reason;
use serde_json::json;

use crate::link::Link;
use crate::*;

async fn copies(cluster: &Cluster) -> Vec<String> {
    cluster.topics().await.into_keys().filter(|name| name.ends_with(TOPIC)).collect()
}

#[test]
fn topics_do_not_multiply_whatever_the_aliases() {
    // With the second pair, neither link can tell from a topic's name where it comes from.
    for (forward, backward) in [(["a", "b"], ["b", "a"]), (["east", "west"], ["east", "west"])] {
        with_clusters(1, 1, async |a, b| {
            for (cluster, numbers) in [(a, 0..5), (b, 100..105)] {
                cluster.create(TOPIC, 1, &[]).await;
                cluster.write(TOPIC, 0, numbers).await;
            }

            let aliases = |[source, target]: [&str; 2]| json!({"mirrorMaker2": {"sourceAlias": source, "targetAlias": target}});
            let there = Link::start(a, b, MM2, aliases(forward));
            let back = Link::start(b, a, MM2, aliases(backward));
            there.copied(b, TOPIC, 0, 0..5).await;
            back.copied(a, TOPIC, 0, 100..105).await;
            a.world.sleep(30 * SECOND).await;

            let counts = (a.topics().await.len(), b.topics().await.len());
            a.world.sleep(30 * SECOND).await;
            assert_eq!((a.topics().await.len(), b.topics().await.len()), counts, "heartbeats multiply");
            assert_eq!(copies(a).await, [back.copy(TOPIC), TOPIC.to_owned()]);
            assert_eq!(copies(b).await, [there.copy(TOPIC), TOPIC.to_owned()]);
        });
    }
}

#[test]
fn a_link_that_selects_only_copies_from_its_target_names_them() {
    with_clusters(1, 1, async |a, b| {
        let _there = Link::with_ten_records(a, b, PRESERVING, json!({})).await;
        let message = Link::start(b, a, PRESERVING, json!({})).reports(Reason::NoTopics).await.message;
        assert!(message.contains("copies from the target") && message.contains(TOPIC), "{message}");
    });
}

#[test]
fn a_ring_of_identity_links_stops_before_the_origin() {
    with_clusters(1, 1, async |a, b| {
        let c = Cluster::start(&a.world, "c", 1).await;
        a.create(TOPIC, 1, &[]).await;
        a.write(TOPIC, 0, 0..5).await;
        let identity = json!({"mirrorMaker2": {"naming": "Identity"}});
        let links = [(a, b), (b, &c), (&c, a)]
            .map(|(source, target)| Link::start(source, target, MM2, identity.clone()));
        links[1].copied(&c, TOPIC, 0, 0..5).await;
        a.world.sleep(30 * SECOND).await;
        assert_eq!(a.numbers(TOPIC, 0).await, [0, 1, 2, 3, 4]);
    });
}

#[test]
fn identity_naming_of_one_topic_in_both_directions_is_refused() {
    with_clusters(1, 1, async |a, b| {
        for (cluster, numbers) in [(a, 0..5), (b, 100..105)] {
            cluster.create(TOPIC, 1, &[]).await;
            cluster.write(TOPIC, 0, numbers).await;
        }

        let identity = json!({"mirrorMaker2": {"naming": "Identity"}});
        let links =
            [(a, b), (b, a)].map(|(source, target)| Link::start(source, target, MM2, identity.clone()));
        a.world.sleep(60 * SECOND).await;

        let in_a = a.numbers(TOPIC, 0).await;
        let in_b = b.numbers(TOPIC, 0).await;
        assert!(in_a.len() + in_b.len() <= 15, "records circle: {in_a:?} and {in_b:?}");

        let problems: Vec<_> = links.iter().flat_map(|link| link.report().problems).collect();
        let refusals = [Reason::TopicHasAnotherOrigin, Reason::TopicExists];
        assert!(problems.iter().any(|problem| refusals.contains(&problem.reason)), "{problems:?}");
    });
}

#[test]
fn a_link_from_a_cluster_to_itself_is_refused() {
    in_both_modes(async |a, _, mode| {
        a.create(TOPIC, 1, &[]).await;
        let aliases = if mode == MM2 { json!({"mirrorMaker2": {"targetAlias": "b"}}) } else { json!({}) };
        Link::start(a, a, mode, aliases).reports(Reason::SameCluster).await;
        assert_eq!(copies(a).await, [TOPIC]);
    });
}

#[test]
fn an_origin_without_the_topics_id_does_not_stop_a_link() {
    in_both_modes(async |a, b, mode| {
        a.create(TOPIC, 1, &[]).await;
        a.write(TOPIC, 0, 0..5).await;
        let link = Link::start(a, b, mode, json!({}));
        link.copied(b, TOPIC, 0, 0..5).await;

        let origins = "__ottla-origins.other";
        let claim = json!({"origins": [link.report().target_cluster_id]});
        a.create(origins, 1, &[]).await;

        let key = Some(TOPIC.into());
        let value = Some(claim.to_string().into());
        let record = client::ProducerRecord { key, value, ..crate::cluster::record(origins, 0, 0, 8) };
        a.send([record].into_iter()).await.unwrap();
        a.world.sleep(10 * SECOND).await;
        a.write(TOPIC, 0, 5..10).await;
        link.copied(b, TOPIC, 0, 0..10).await;
    });
}
