//! Everything that a link selects is copied, in order, or named in its report.

use api::mirror_worker::{Reason, TopicState};
use serde_json::json;

use crate::cluster::record;
use crate::link::Link;
use crate::*;

#[test]
fn a_topic_with_a_name_like_mirror_maker_2s_is_copied_or_named() {
    with_clusters(1, 1, async |a, b| {
        let topics = ["devices.heartbeats", "ads.b.clicks", "b.clicks"];
        for topic in topics {
            a.create(topic, 1, &[]).await;
            a.write(topic, 0, 0..5).await;
        }

        let settings = json!({"topics": {"include": topics}, "mirrorMaker2": {"heartbeats": false}});
        let link = Link::start(a, b, MM2, settings);
        link.copied(b, topics[0], 0, 0..5).await;

        for topic in topics {
            let is_named = || {
                let is_about = |it: &&api::mirror_worker::Problem| it.message.contains(topic);
                link.report().warnings.iter().filter(is_about).any(|it| it.reason == Reason::TopicLeftOut)
            };
            link.until(topic, async || b.numbers(&link.copy(topic), 0).await.len() == 5 || is_named()).await;
        }
    });
}

#[test]
fn latest_skips_only_the_records_of_the_links_first_run() {
    in_both_modes(async |a, b, mode| {
        for topic in [TOPIC, "refused"] {
            a.create(topic, 1, &[]).await;
            a.write(topic, 0, 0..5).await;
        }

        let refused = if mode == MM2 { "a.refused" } else { "refused" };
        b.create(refused, 1, &[]).await;
        b.write(refused, 0, 100..101).await;

        let mut link = Link::start(a, b, mode, json!({"topics": {"startFrom": "Latest"}}));
        link.reaches(TOPIC, TopicState::Mirroring).await;
        link.reports(Reason::TopicExists).await;
        link.stop().await;
        a.create("later", 1, &[]).await;
        for topic in [TOPIC, "refused", "later"] {
            a.write(topic, 0, 5..10).await;
        }

        b.client.delete_topics(&[refused.to_owned()]).await.remove(0).1.unwrap();
        link.restart(json!({})).await;
        for topic in [TOPIC, "refused", "later"] {
            link.copied(b, topic, 0, 5..10).await;
        }
    });
}

#[test]
fn workers_with_different_files_are_a_problem_until_they_agree() {
    with_clusters(1, 1, async |a, b| {
        for topic in [TOPIC, "invoices"] {
            a.create(topic, 2, &[]).await;
        }
        let mut link = Link::start(a, b, PRESERVING, json!({"topics": {"include": [TOPIC]}}));
        link.reaches(TOPIC, TopicState::Mirroring).await;
        link.edit(json!({"topics": {"include": [TOPIC, "invoices"]}}));
        link.add_worker();
        let problem = link.reports(Reason::WorkersDiffer).await;
        assert!(link.report().problems.contains(&problem));
        link.replace(0);
        link.settled().await;
    });
}

#[test]
fn a_worker_that_hung_past_its_membership_drops_its_queue() {
    with_clusters(1, 1, async |a, b| {
        let mut link =
            Link::with_ten_records(a, b, MM2, json!({"mirrorMaker2": {"heartbeats": false}})).await;
        let copy = link.copy(TOPIC);

        // A slow target, so that the worker has a queue.
        b.hosts[0].pause();
        for number in 10..34 {
            a.send([record(TOPIC, 0, number, 0)].into_iter()).await.unwrap();
            a.world.sleep(SECOND / 20).await;
        }

        link.workers[0].host.pause();
        b.hosts[0].resume();
        a.write(TOPIC, 0, 34..35).await;
        link.add_worker();
        link.expect(Some(34), async || b.numbers(&copy, 0).await.pop()).await;
        link.workers[0].host.resume();
        a.world.sleep(15 * SECOND).await;
        let numbers = b.numbers(&copy, 0).await;
        assert_eq!((first_copies(&numbers), numbers.last()), (Vec::from_iter(0..35), Some(&34)));
    });
}
