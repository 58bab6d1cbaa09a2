//! Promotion, failover, and the link in the other direction afterwards.

use api::mirror_worker::{Reason, TopicState};
use serde_json::json;

use crate::link::Link;
use crate::*;

#[test]
fn a_promotion_fences_drains_and_syncs_and_the_reverse_link_reuses_the_old_topic() {
    with_clusters(1, 1, async |a, b| {
        let mut link = Link::with_ten_records(a, b, PRESERVING, json!({})).await;
        link.stop().await;
        a.write(TOPIC, 0, 10..20).await;
        a.commit(GROUP, TOPIC, 0, 17).await;
        link.restart(json!({"state": "Promoted"})).await;
        link.reaches(TOPIC, TopicState::Promoted).await;
        assert_eq!(b.committed(GROUP, TOPIC, 0).await, Some(17));
        assert!(!a.is_writable(TOPIC).await);
        b.write(TOPIC, 0, 20..30).await;
        b.commit(GROUP, TOPIC, 0, 25).await;

        let id = async || a.client.all_topics().await.unwrap().topics[TOPIC].id;
        let before = id().await;
        let mut reverse = Link::start(b, a, PRESERVING, json!({}));
        reverse.copied(a, TOPIC, 0, 0..30).await;
        reverse.expect(Some(25), async || a.committed(GROUP, TOPIC, 0).await).await;
        assert_eq!((id().await, a.read(TOPIC, 0).await), (before, b.read(TOPIC, 0).await));

        // And back, while the first link is still declared.
        reverse.restart(json!({"state": "Promoted"})).await;
        reverse.reaches(TOPIC, TopicState::Promoted).await;
        a.world.sleep(20 * SECOND).await;
        a.write(TOPIC, 0, 30..31).await;
        assert!(link.has(Reason::TopicsSwitched));
        assert!(!b.is_writable(TOPIC).await);
    });
}

#[test]
fn a_source_that_is_not_fenced_is_promoted_only_after_its_writers_have_stopped() {
    with_clusters(1, 1, async |a, b| {
        let mut link = Link::with_ten_records(a, b, PRESERVING, json!({})).await;
        link.restart(json!({"state": "Promoted", "source": {"fence": false}})).await;
        link.reports(Reason::WritersNotStopped).await;
        a.write(TOPIC, 0, 10..15).await;
        link.copied(b, TOPIC, 0, 0..15).await;
        assert!(!b.is_writable(TOPIC).await);
        link.restart(json!({"writersStopped": true})).await;
        link.reaches(TOPIC, TopicState::Promoted).await;
        b.write(TOPIC, 0, 15..16).await;
    });
}

#[test]
fn a_single_topic_switches_and_a_git_revert_does_not_make_it_a_mirror_again() {
    for (desired, state) in [("Promoted", TopicState::Promoted), ("FailedOver", TopicState::FailedOver)] {
        with_clusters(1, 1, async |a, b| {
            a.create("other", 1, &[]).await;
            let mut link = Link::with_ten_records(a, b, PRESERVING, json!({})).await;
            link.restart(json!({"topics": {"overrides": [{"name": TOPIC, "state": desired}]}})).await;
            link.reaches(TOPIC, state).await;

            // The same link reverted, and then one with another name.
            for (revert, end) in
                [(json!({"topics": {"overrides": []}}), 11), (json!({"name": "recreated"}), 12)]
            {
                link.restart(revert).await;
                a.world.sleep(30 * SECOND).await;
                b.write(TOPIC, 0, end - 1..end).await;
                link.copied(b, TOPIC, 0, 0..end).await;
                assert!(!b.is_writable("other").await);
            }

            assert_eq!(link.topics_with(Reason::TopicsSwitched), [TOPIC]);
        });
    }
}

#[test]
fn a_new_producer_is_not_taken_for_a_mirrored_one_after_a_failover() {
    with_clusters(1, 1, async |a, b| {
        let link = Link::with_ten_records(a, b, PRESERVING, json!({})).await;
        link.workers[0].host.kill();
        a.kill();

        let name = link.config().name;
        for _ in 0..2 {
            ottla_mirror::fail_over(&b.client, &name, |_| true).await.unwrap();
            let states = ottla_mirror::switched_topics(&b.client, &name).await.unwrap();
            assert_eq!(states, [(TOPIC.to_owned(), TopicState::FailedOver)].into());
        }

        // Both clusters give out the same producer ids, and every new producer starts at sequence 0.
        for start in [10, 20, 30] {
            b.write(TOPIC, 0, start..start + 10).await;
        }

        assert_eq!(b.numbers(TOPIC, 0).await, Vec::from_iter(0..40));
    });
}

#[test]
fn a_worker_fails_over_without_its_source() {
    with_clusters(1, 1, async |a, b| {
        let mut link = Link::with_ten_records(a, b, PRESERVING, json!({})).await;
        a.kill();
        link.restart(json!({"state": "FailedOver"})).await;
        link.reaches(TOPIC, TopicState::FailedOver).await;
        b.write(TOPIC, 0, 10..11).await;
    });
}

#[test]
fn overlapping_failovers_all_succeed() {
    for delay_ms in [0, 1, 2, 4, 8, 16, 32] {
        with_clusters(1, 1, async |a, b| {
            let link = Link::with_ten_records(a, b, PRESERVING, json!({})).await;
            link.stop().await;
            let name = link.config().name.clone();
            let fail_over = async |delay_ms| {
                a.world.sleep(std::time::Duration::from_millis(delay_ms)).await;
                ottla_mirror::fail_over(&b.client, &name, |_| true).await.unwrap();
            };
            futures::join!(fail_over(0), fail_over(delay_ms));
            b.write(TOPIC, 0, 10..11).await;
        });
    }
}

#[test]
fn a_diverged_topic_is_truncated_only_with_an_approval_of_its_current_loss() {
    with_clusters(1, 1, async |a, b| {
        let link = Link::with_ten_records(a, b, PRESERVING, json!({})).await;
        link.stop().await;
        a.write(TOPIC, 0, 100..104).await;
        ottla_mirror::fail_over(&b.client, &link.config().name, |_| true).await.unwrap();
        b.write(TOPIC, 0, 10..20).await;

        let mut reverse = Link::start(b, a, PRESERVING, json!({}));
        reverse.reports(Reason::Diverged).await;
        reverse.expect(Some(4), async || reverse.report().recopy.map(|recopy| recopy.records_lost)).await;
        let outdated = reverse.report().recopy.unwrap().approval;
        reverse.stop().await;
        assert!(!a.is_writable(TOPIC).await);
        ottla_mirror::release(&a.client, &[TOPIC.to_owned()]).await.remove(0).1.unwrap();
        a.write(TOPIC, 0, 104..106).await;
        reverse.restart(json!({"approval": outdated})).await;
        reverse.expect(Some(6), async || reverse.report().recopy.map(|recopy| recopy.records_lost)).await;
        reverse.reports(Reason::ApprovalIgnored).await;
        a.world.sleep(20 * SECOND).await;
        reverse.copied(a, TOPIC, 0, (0..10).chain(100..106)).await;

        let approval = reverse.report().recopy.unwrap().approval;
        reverse.restart(json!({"approval": approval})).await;
        reverse.copied(a, TOPIC, 0, 0..20).await;
        assert_eq!(a.read(TOPIC, 0).await, b.read(TOPIC, 0).await);
    });
}

#[test]
fn a_topic_switches_back_and_forth_under_the_same_link_names() {
    with_clusters(1, 1, async |a, b| {
        let mut link = Link::with_ten_records(a, b, PRESERVING, json!({})).await;
        let mut end = 10;
        for (from, to) in [(a, b), (b, a), (a, b)] {
            link.restart(json!({"state": "Promoted"})).await;
            link.reaches(TOPIC, TopicState::Promoted).await;
            link.stop().await;

            // Each restart begins a leader epoch; the epochs of one cluster must not be checked against the other's.
            for _ in 0..if to.name == "b" { 3 } else { 1 } {
                to.kill();
                to.start_again();
                to.write(TOPIC, 0, end..end + 5).await;
                end += 5;
            }

            link = Link::start(to, from, PRESERVING, json!({}));
            link.copied(from, TOPIC, 0, 0..end).await;
            link.restart(json!({})).await;
            to.write(TOPIC, 0, end..end + 1).await;
            end += 1;
            link.copied(from, TOPIC, 0, 0..end).await;
            link.settled().await;
        }
    });
}

#[test]
fn a_group_that_was_rewound_after_a_promotion_is_rewound_by_the_reverse_link() {
    with_clusters(1, 1, async |a, b| {
        let mut link = Link::with_ten_records(a, b, PRESERVING, json!({})).await;
        a.commit(GROUP, TOPIC, 0, 8).await;
        link.restart(json!({"state": "Promoted"})).await;
        link.reaches(TOPIC, TopicState::Promoted).await;
        b.commit(GROUP, TOPIC, 0, 3).await;
        let reverse = Link::start(b, a, PRESERVING, json!({}));
        reverse.expect(Some(3), async || a.committed(GROUP, TOPIC, 0).await).await;
        assert_eq!(b.committed(GROUP, TOPIC, 0).await, Some(3));
    });
}
