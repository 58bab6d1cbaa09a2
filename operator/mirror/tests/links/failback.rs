//! After a failover, the link back removes only approved records from the old source, and copies only the difference.

use api::mirror_worker::{Reason, TopicState};
use client::{MirrorChange, MirrorMark, RankedMember};
use serde_json::json;

use crate::cluster::{Row, topic_partition};
use crate::link::{Link, Outage};
use crate::transactor::Transactor;
use crate::*;

/// The partition, first and last offset of each range that the link offers to remove, and whether it is the whole.
async fn offered(link: &Link) -> Vec<(i32, i64, i64, bool)> {
    link.until("an approval is offered", async || link.report().recopy.is_some()).await;
    let ranges = link.report().recopy.unwrap().ranges.into_iter();
    ranges.map(|it| (it.partition, it.first_offset, it.last_offset, it.cause.is_some())).collect()
}

async fn becomes_identical(link: &Link, a: &Cluster, b: &Cluster, partition: i32) {
    link.reaches(TOPIC, TopicState::Mirroring).await;
    link.expect(b.read(TOPIC, partition).await, async || a.read(TOPIC, partition).await).await;
    link.settled().await;
}

#[test]
fn the_topic_keeps_its_id_and_configs_and_its_groups_are_lowered_once_they_have_stopped() {
    with_clusters(1, 1, async |a, b| {
        Link::with_ten_records(a, b, PRESERVING, json!({})).await.fail_over(b).await;
        a.set_config(TOPIC, "message.timestamp.type", Some("LogAppendTime")).await;
        a.write(TOPIC, 0, 100..104).await;
        b.write(TOPIC, 0, 10..20).await;
        a.commit("behind", TOPIC, 0, 4).await;
        a.commit("ahead", TOPIC, 0, 13).await;

        let id = async || a.client.all_topics().await.unwrap().topics[TOPIC].id;
        let before = id().await;
        let mut back = Link::start(b, a, PRESERVING, json!({"groups": {"include": [GROUP]}}));
        assert_eq!(offered(&back).await, [(0, 10, 13, false)]);

        let member = RankedMember::new(a.client.clone(), "ahead".to_owned(), "test", 60 * SECOND);
        member.join().await.unwrap();
        back.approve_recopy().await;
        assert!(back.reports(Reason::Diverged).await.message.contains("ahead"));
        assert_eq!(a.offsets(TOPIC, 0).await, Some(0..14));

        member.leave().await.unwrap();
        becomes_identical(&back, a, b, 0).await;
        assert_eq!((id().await, back.record_count()), (before, 10));
        assert_eq!(a.config(TOPIC, "message.timestamp.type").await.as_deref(), Some("LogAppendTime"));
        assert_eq!(
            [a.committed("behind", TOPIC, 0).await, a.committed("ahead", TOPIC, 0).await],
            [Some(4), Some(10)]
        );
    });
}

#[test]
fn the_truncation_waits_for_open_transactions_and_lies_before_those_that_span_it() {
    for has_expired in [false, true] {
        with_clusters(1, 1, async |a, b| {
            let link = Link::with_ten_records(a, b, PRESERVING, json!({})).await;
            let mut first = Transactor::new(a, "first").await;
            let mut second = Transactor::new(a, "second").await;
            first.write(&topic_partition(TOPIC, 0), 10..12).await.unwrap();
            second.write(&topic_partition(TOPIC, 0), 12..14).await.unwrap();
            first.end(true).await;
            first.write(&topic_partition(TOPIC, 0), 100..102).await.unwrap();
            second.end(true).await;
            link.copied(b, TOPIC, 0, 0..14).await;
            link.fail_over(b).await;
            b.write(TOPIC, 0, 14..20).await;
            if has_expired {
                b.delete_records(TOPIC, 0, 11).await;
            }

            let mut back = Link::start(b, a, PRESERVING, json!({}));
            back.reports(Reason::OpenTransaction).await;
            assert_eq!(back.report().recopy, None);

            first.end(true).await;
            assert_eq!(offered(&back).await, [(0, if has_expired { 0 } else { 10 }, 18, has_expired)]);
            back.approve_recopy().await;
            becomes_identical(&back, a, b, 0).await;
            assert!(a.open_transactions(TOPIC).await.is_empty());
        });
    }
}

#[test]
fn a_partition_whose_earlier_records_cannot_be_trusted_is_copied_afresh() {
    for case in ["compacted", "rewritten", "purged"] {
        with_clusters(1, 1, async |a, b| {
            Link::with_ten_records(a, b, PRESERVING, json!({})).await.fail_over(b).await;
            a.write(TOPIC, 0, 100..104).await;
            match case {
                "compacted" => a.set_config(TOPIC, "cleanup.policy", Some("compact")).await,
                "purged" => a.delete_records(TOPIC, 0, 12).await,
                _ => {
                    a.lose_tail(TOPIC, 0, 0).await;
                    a.write(TOPIC, 0, 200..214).await;
                }
            }

            b.write(TOPIC, 0, 10..20).await;
            let mut back = Link::start(b, a, PRESERVING, json!({}));
            assert_eq!(
                offered(&back).await,
                [(0, if case == "purged" { 12 } else { 0 }, 13, true)],
                "{case}"
            );

            let common_end = if case == "rewritten" { 0 } else { 10 };
            assert_eq!(back.report().recopy.unwrap().common_ends[TOPIC], [common_end], "{case}");
            back.approve_recopy().await;
            becomes_identical(&back, a, b, 0).await;
            a.kill();
            a.start_again();
            assert_eq!(a.numbers(TOPIC, 0).await, Vec::from_iter(0..20), "{case}");
        });
    }
}

/// An approved link back that empties the compacted topic of `a`, where the group `local` is at offset 13. Its source
/// starts at offset 5.
async fn link_back_that_empties(a: &Cluster, b: &Cluster) -> Link {
    Link::with_ten_records(a, b, PRESERVING, json!({})).await.fail_over(b).await;
    a.write(TOPIC, 0, 100..104).await;
    a.set_config(TOPIC, "cleanup.policy", Some("compact")).await;
    a.commit("local", TOPIC, 0, 13).await;
    b.write(TOPIC, 0, 10..20).await;
    b.delete_records(TOPIC, 0, 5).await;

    let mut back = Link::start(b, a, PRESERVING, json!({}));
    assert_eq!(offered(&back).await, [(0, 0, 13, true)]);
    back.approve_recopy().await;
    back
}

#[test]
fn the_groups_of_an_emptied_partition_continue_at_the_start_of_its_new_copy() {
    with_clusters(1, 1, async |a, b| {
        let back = link_back_that_empties(a, b).await;
        becomes_identical(&back, a, b, 0).await;

        assert_eq!(a.offsets(TOPIC, 0).await, Some(5..20));
        assert_eq!(a.committed("local", TOPIC, 0).await, Some(5));
    });
}

#[test]
fn a_failover_of_an_emptied_partition_leaves_no_group_beyond_its_end() {
    for waits_for_adoption in [false, true] {
        with_clusters(1, 1, async |a, b| {
            let back = link_back_that_empties(a, b).await;

            // The next step of the link follows within milliseconds, so this does not pause between its requests.
            while a.offsets(TOPIC, 0).await != Some(0..0) {}
            let is_adopted = async || {
                let topic = a.client.describe_mirror_topics().await.unwrap().remove(0);
                !topic.mark.link.ends_with("/diverged")
            };
            while waits_for_adoption && !is_adopted().await {}
            back.interrupt(Outage::Killed).await;
            assert_eq!(is_adopted().await, waits_for_adoption);

            back.fail_over(a).await;
            assert_eq!(a.offsets(TOPIC, 0).await, Some(0..0));
            assert_eq!(a.committed("local", TOPIC, 0).await, Some(0), "adopted: {waits_for_adoption}");
        });
    }
}

#[test]
fn if_the_link_back_fails_over_before_its_approval_the_standby_is_truncated_instead() {
    with_clusters(1, 1, async |a, b| {
        Link::with_ten_records(a, b, PRESERVING, json!({})).await.fail_over(b).await;
        a.write(TOPIC, 0, 100..104).await;
        b.write(TOPIC, 0, 10..20).await;

        let mut back = Link::start(b, a, PRESERVING, json!({}));
        offered(&back).await;
        back.fail_over(a).await;
        back.restart(json!({})).await;
        assert!(back.reports(Reason::TopicsSwitched).await.message.contains(TOPIC));

        let mut again = Link::start(a, b, PRESERVING, json!({}));
        assert_eq!(offered(&again).await, [(0, 10, 19, false)]);
        again.approve_recopy().await;
        becomes_identical(&again, b, a, 0).await;
    });
}

#[test]
fn an_old_source_that_has_only_lost_records_needs_no_approval() {
    with_clusters(1, 1, async |a, b| {
        Link::with_ten_records(a, b, PRESERVING, json!({})).await.fail_over(b).await;
        a.lose_tail(TOPIC, 0, 0).await;
        becomes_identical(&Link::start(b, a, PRESERVING, json!({})), a, b, 0).await;
    });
}

#[test]
fn after_a_failover_by_release_0_2_0_the_topic_is_deleted_and_copied_again() {
    with_clusters(1, 1, async |a, b| {
        Link::with_ten_records(a, b, PRESERVING, json!({})).await.fail_over(b).await;
        let topic = b.client.describe_mirror_topics().await.unwrap().remove(0);
        let mark =
            MirrorMark { link: String::new(), info: topic.mark.info.replace(r#""endOffsets":[10],"#, "") };
        let change = MirrorChange {
            name: topic.name,
            id: topic.id,
            expected: topic.mark,
            mark,
            partition_count: None,
        };
        b.client.alter_mirror_topics(&[change]).await.remove(0).1.unwrap();
        a.write(TOPIC, 0, 100..104).await;

        let mut back = Link::start(b, a, PRESERVING, json!({}));
        assert_eq!(offered(&back).await, []);
        let approval = back.report().recopy.unwrap().approval;
        b.delete_records(TOPIC, 0, 5).await;
        back.restart(json!({"approval": approval})).await;
        back.copied(a, TOPIC, 0, 5..10).await;
    });
}

/// After a random time, kills a worker, or a node of the cluster other than `down`.
async fn kill_something(link: &mut Link, cluster: &Cluster, down: Option<usize>) {
    let below = |limit| cluster.world.random(|rng| rng.below(limit)) as usize;
    cluster.world.sleep(SECOND / 1000 * below([30, 300, 3000][below(3)]) as u32).await;
    match below(4) {
        3 => link.replace(0),
        node if Some(node) == down => {}
        node => {
            cluster.hosts[node].kill();
            cluster.start_node(node);
        }
    }
}

/// Fails over from `a` to `b`, and makes `a` the copy while one of its replicas is down. Returns the link back.
async fn fail_back(link: Link, a: &Cluster, b: &Cluster, first_number: u64) -> Link {
    let below = |limit| a.world.random(|rng| rng.below(limit));
    let write = async |cluster: &Cluster, first: u64| {
        for partition in 0..2 {
            cluster.write(TOPIC, partition, first_number + first..first_number + first + 1 + below(20)).await;
        }
    };
    write(a, 0).await;
    link.reaches(TOPIC, TopicState::Mirroring).await;
    write(a, 100).await;
    link.interrupt(Outage::Killed).await;
    link.fail_over(b).await;
    write(a, 200).await;
    write(b, 300).await;
    if below(3) == 0 {
        a.delete_records(TOPIC, 1, a.offsets(TOPIC, 1).await.unwrap().end).await;
    }

    let before = [a.read(TOPIC, 0).await, a.read(TOPIC, 1).await];
    let down = below(3) as usize;
    let mut back = Link::start(b, a, PRESERVING, json!({}));
    for _ in 0..3 {
        kill_something(&mut back, a, None).await;
    }

    let ranges = offered(&back).await;
    let has_records_before = async |link: &Link, ends: [i64; 2]| {
        for (partition, (rows, end)) in (0..).zip(before.iter().zip(ends)) {
            let kept: Vec<Row> = rows.iter().copied().filter(|row| row.offset < end).collect();
            link.until("no other record is removed", async || {
                a.read(TOPIC, partition).await.starts_with(&kept)
            })
            .await;
        }
    };
    has_records_before(&back, [i64::MAX; 2]).await;
    a.world.sleep(20 * SECOND).await;
    a.hosts[down].kill();
    a.world.sleep(20 * SECOND).await;
    back.approve_recopy().await;
    back.until("the truncation begins", async || back.report().workers > 0).await;
    for _ in 0..3 {
        kill_something(&mut back, a, Some(down)).await;
    }

    back.reaches(TOPIC, TopicState::Mirroring).await;
    // Without a worker, a record that is wrongly removed does not come back.
    back.interrupt(Outage::Killed).await;
    a.start_node(down);
    has_records_before(&back, [ranges[0].1, ranges[1].1]).await;
    back.resume(Outage::Killed);

    // Each node leads in turn.
    for node in 0..3 {
        a.world.sleep(20 * SECOND).await;
        a.hosts[node].kill();
        a.world.sleep(20 * SECOND).await;
        for partition in 0..2 {
            becomes_identical(&back, a, b, partition).await;
        }
        a.start_node(node);
    }
    back
}

#[test]
fn the_drill_under_kills_removes_only_approved_records() {
    for seed in seeds() {
        with_clusters(seed, 3, async |a, b| {
            a.create(TOPIC, 2, &[]).await;
            let back = fail_back(Link::start(a, b, PRESERVING, json!({})), a, b, 0).await;
            fail_back(back, b, a, 1000).await.promote().await;
            assert!(b.is_writable(TOPIC).await && !a.is_writable(TOPIC).await);
        });
    }
}
