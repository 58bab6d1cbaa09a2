//! Sources whose applications write in transactions.

use api::mirror_worker::{Reason, TopicState};
use model::ErrorCode;
use serde_json::json;

use crate::cluster::topic_partition;
use crate::link::Link;
use crate::transactor::Transactor;
use crate::*;

/// A link that has copied the numbers 0 to 9, and an open transaction with 10 to 14 on its source.
async fn held_back<'a>(a: &'a Cluster, b: &Cluster) -> (Link, Transactor<'a>) {
    a.create(TOPIC, 1, &[]).await;
    a.write(TOPIC, 0, 0..10).await;
    let mut open = Transactor::new(a, "open").await;
    open.write(&topic_partition(TOPIC, 0), 10..15).await.unwrap();
    let link = Link::start(a, b, PRESERVING, json!({}));
    link.copied(b, TOPIC, 0, 0..10).await;
    (link, open)
}

#[test]
fn only_committed_records_are_copied_and_groups_resume_at_the_same_record() {
    in_every_way(async |a, b, mode, settings| {
        a.create(TOPIC, 1, &[]).await;
        let mut first = Transactor::new(a, "first").await;
        let mut second = Transactor::new(a, "second").await;
        let partition = topic_partition(TOPIC, 0);
        a.write(TOPIC, 0, 0..5).await;
        first.write(&partition, 900..905).await.unwrap();
        second.write(&partition, 5..10).await.unwrap();
        a.write(TOPIC, 0, 10..12).await;
        first.write(&partition, 905..910).await.unwrap();
        second.end(true).await;
        let mut link = Link::start(a, b, mode, settings);
        link.reports(Reason::OpenTransaction).await;
        link.copied(b, TOPIC, 0, 0..5).await;

        first.end(false).await;
        link.copied(b, TOPIC, 0, 0..12).await;
        link.restart(json!({})).await;
        for (numbers, commits) in [(12..15, true), (910..915, false)] {
            first.write(&partition, numbers).await.unwrap();
            first.end(commits).await;
        }
        link.copied(b, TOPIC, 0, 0..15).await;
        link.settled().await;

        // One group for each offset of the source, whether that is a record, an aborted one or a marker.
        let copy = link.copy(TOPIC);
        let source = a.read(TOPIC, 0).await;
        let copied = b.read(&copy, 0).await;
        let end = a.offsets(TOPIC, 0).await.unwrap().end;
        for offset in 0..=end {
            a.commit(&format!("at-{offset}"), TOPIC, 0, offset).await;
        }
        for offset in 0..=end {
            let read = source.partition_point(|row| row.offset < offset);
            let read_of_copy = async || {
                let committed = b.committed(&format!("at-{offset}"), &copy, 0).await?;
                Some(copied.partition_point(|row| row.offset < committed))
            };
            link.expect(Some(read), read_of_copy).await;
        }
        let copy_end = b.offsets(&copy, 0).await.map(|offsets| offsets.end);
        link.expect(copy_end, async || b.committed(&format!("at-{end}"), &copy, 0).await).await;
    });
}

#[test]
fn a_copy_that_starts_at_the_end_has_all_of_an_open_transaction() {
    in_every_way(async |a, b, mode, mut settings| {
        a.create(TOPIC, 1, &[]).await;
        a.write(TOPIC, 0, 0..10).await;
        let mut open = Transactor::new(a, "open").await;
        open.write(&topic_partition(TOPIC, 0), 10..15).await.unwrap();
        settings["topics"] = json!({"startFrom": "Latest"});
        let link = Link::start(a, b, mode, settings);
        link.reaches(TOPIC, TopicState::Mirroring).await;
        open.write(&topic_partition(TOPIC, 0), 15..20).await.unwrap();
        open.end(true).await;
        link.copied(b, TOPIC, 0, 10..20).await;
    });
}

#[test]
fn a_promotion_waits_for_an_open_transaction_which_can_still_end() {
    for commits in [true, false] {
        with_clusters(1, 1, async |a, b| {
            let (mut link, mut open) = held_back(a, b).await;
            link.restart(json!({"state": "Promoted"})).await;
            link.reports(Reason::OpenTransaction).await;
            if !commits {
                let refused = open.write(&topic_partition(TOPIC, 0), 15..20).await.unwrap_err();
                assert_eq!(refused.code(), Some(ErrorCode::PolicyViolation));
            }
            open.end(commits).await;
            link.reaches(TOPIC, TopicState::Promoted).await;
            let end = if commits { 15 } else { 10 };
            assert_eq!(b.numbers(TOPIC, 0).await, Vec::from_iter(0..end));

            // A late transaction on the old source must not make it diverge.
            refuses_transactions(a).await;
            let mut moved = Transactor::new(b, "open").await;
            moved.write(&topic_partition(TOPIC, 0), end..20).await.unwrap();
            moved.end(true).await;
            Link::start(b, a, PRESERVING, json!({})).copied(a, TOPIC, 0, 0..20).await;
            assert_eq!(a.read(TOPIC, 0).await, b.read(TOPIC, 0).await);
        });
    }
}

#[test]
fn a_failover_leaves_no_transaction_open_on_the_target() {
    with_clusters(1, 1, async |a, b| {
        let (link, _open) = held_back(a, b).await;
        a.kill();
        ottla_mirror::fail_over(&b.client, &link.config().name, |_| true).await.unwrap();
        let mut moved = Transactor::new(b, "open").await;
        moved.write(&topic_partition(TOPIC, 0), 20..25).await.unwrap();
        moved.end(true).await;
        assert_eq!(b.numbers(TOPIC, 0).await, Vec::from_iter((0..10).chain(20..25)));
    });
}

/// Checks that a transaction cannot write to the topic, can end either way, and leaves nothing in its log.
async fn refuses_transactions(cluster: &Cluster) {
    let partition = topic_partition(TOPIC, 0);
    let offsets = cluster.offsets(TOPIC, 0).await;
    for commits in [false, true] {
        let mut stray = Transactor::new(cluster, "stray").await;
        let refused = stray.write(&partition, 900..905).await.unwrap_err();
        assert_eq!(refused.code(), Some(ErrorCode::PolicyViolation));
        stray.end(commits).await;
        assert_eq!(cluster.offsets(TOPIC, 0).await, offsets);
        assert_eq!(cluster.client.open_transactions(&partition).await, Ok(Vec::new()));
    }
}

#[test]
fn a_transaction_on_a_mirror_topic_is_refused_and_shifts_no_offset() {
    with_clusters(1, 1, async |a, b| {
        let (link, open) = held_back(a, b).await;
        refuses_transactions(b).await;
        open.end(true).await;
        link.copied(b, TOPIC, 0, 0..15).await;
        assert_eq!(a.read(TOPIC, 0).await, b.read(TOPIC, 0).await);
    });
}
