//! The offsets of consumer groups on the target.

use api::mirror_worker::{Reason, TopicState};
use serde_json::json;

use crate::link::{Link, Outage};
use crate::*;

/// The source's log starts at 100, so that offsets differ in mode MirrorMaker2. Returns that difference.
async fn shifted_topic(a: &Cluster, mode: &str) -> i64 {
    a.create(TOPIC, 2, &[]).await;
    for partition in 0..2 {
        a.write(TOPIC, partition, 0..100).await;
        a.delete_records(TOPIC, partition, 100).await;
    }
    if mode == MM2 { 100 } else { 0 }
}

#[test]
fn no_offset_is_committed_past_the_copy() {
    in_both_modes(async |a, b, mode| {
        let shift = shifted_topic(a, mode).await;
        a.write(TOPIC, 0, 100..110).await;
        a.commit(GROUP, TOPIC, 0, 5000).await;

        // This partition is empty.
        a.commit(GROUP, TOPIC, 1, 100).await;
        a.commit("other", TOPIC, 0, 105).await;

        let link = Link::start(a, b, mode, json!({}));
        let copy = link.copy(TOPIC);
        link.expect(Some(105 - shift), async || b.committed("other", &copy, 0).await).await;
        a.world.sleep(15 * SECOND).await;

        for partition in 0..2 {
            let committed = b.committed(GROUP, &copy, partition).await;
            let offsets = b.offsets(&copy, partition).await;
            assert!(
                committed <= Some(offsets.unwrap().end),
                "{committed:?} in partition {partition}, mode {mode}"
            );
        }
    });
}

#[test]
fn a_lagging_group_is_translated_exactly_after_a_restart() {
    in_both_modes(async |a, b, mode| {
        let shift = shifted_topic(a, mode).await;
        let mut link = Link::start(a, b, mode, json!({}));
        for end in [400, 700] {
            a.write(TOPIC, 0, end - 300..end).await;
            link.copied(b, TOPIC, 0, 100..end).await;
            link.restart(json!({})).await;
        }
        for offset in [103, 555] {
            a.commit(GROUP, TOPIC, 0, offset).await;
            link.expect(Some(offset - shift), async || b.committed(GROUP, &link.copy(TOPIC), 0).await).await;
        }
    });
}

#[test]
fn group_sync_starts_and_resumes_after_a_source_outage() {
    in_both_modes(async |a, b, mode| {
        a.create(TOPIC, 1, &[]).await;
        a.write(TOPIC, 0, 0..10).await;
        a.kill();

        let link = Link::start(a, b, mode, json!({}));
        for offset in [4, 8] {
            link.reports(Reason::SourceUnavailable).await;
            let synced_at = link.report().groups_synced_at_ms;
            a.world.sleep(60 * SECOND).await;
            assert_eq!(
                link.report().groups_synced_at_ms,
                synced_at,
                "the report shows the age of the last sync"
            );

            a.start_again();
            a.commit(GROUP, TOPIC, 0, offset).await;
            link.expect(Some(offset), async || b.committed(GROUP, &link.copy(TOPIC), 0).await).await;
            link.until("the sync is reported", async || link.report().groups_synced_at_ms > synced_at).await;
            link.settled().await;
            a.kill();
        }
    });
}

#[test]
fn a_group_at_the_log_end_has_no_lag_on_the_target() {
    in_both_modes(async |a, b, mode| {
        let shift = shifted_topic(a, mode).await;
        let link = Link::start(a, b, mode, json!({"groups": {"exclude": ["temporary-.*"]}}));
        for end in [137, 174] {
            a.write(TOPIC, 0, end - 37..end).await;
            a.commit("temporary-1", TOPIC, 0, end as i64).await;
            a.commit(GROUP, TOPIC, 0, end as i64).await;
            link.expect(Some(end as i64 - shift), async || b.committed(GROUP, &link.copy(TOPIC), 0).await)
                .await;
        }
        assert_eq!(b.committed("temporary-1", &link.copy(TOPIC), 0).await, None);
    });
}

#[test]
fn a_copy_that_is_deleted_after_a_takeover_starts_afresh() {
    with_clusters(1, 1, async |a, b| {
        a.create(TOPIC, 1, &[]).await;
        a.write(TOPIC, 0, 0..10).await;
        a.commit(GROUP, TOPIC, 0, 4).await;

        // What MirrorMaker 2 left of a copy that no longer exists: its progress, and the checkpoint 4 -> 900.
        let text = |text: &str| [&(text.len() as i16).to_be_bytes(), text.as_bytes()].concat();
        let progress =
            format!(r#"["MirrorSourceConnector",{{"cluster":"a","partition":0,"topic":"{TOPIC}"}}]"#);
        let checkpoint = [text(GROUP), text(&format!("a.{TOPIC}")), vec![0; 4]].concat();
        let offsets = [&[0; 2][..], &4i64.to_be_bytes(), &900i64.to_be_bytes(), &[0; 2]].concat();

        for (topic, key, value) in [
            ("mm2-offsets.a.internal", progress.into_bytes(), br#"{"offset":9}"#.to_vec()),
            ("a.checkpoints.internal", checkpoint, offsets),
        ] {
            b.create(topic, 1, &[]).await;
            let key = Some(key.into());
            let value = Some(value.into());
            let record = client::ProducerRecord { key, value, ..crate::cluster::record(topic, 0, 0, 8) };
            b.send([record].into_iter()).await.unwrap();
        }

        let link = Link::start(a, b, MM2, json!({"mirrorMaker2": {"takeOver": {}}}));
        link.copied(b, TOPIC, 0, 0..10).await;
        link.expect(Some(4), async || b.committed(GROUP, &link.copy(TOPIC), 0).await).await;
    });
}

#[test]
fn a_group_does_not_pass_the_records_of_a_producer_on_the_target() {
    for (settings, outage) in
        [(json!({}), Outage::None), (json!({}), Outage::Stopped), (exactly_once::on(), Outage::Killed)]
    {
        with_clusters(1, 1, async |a, b| {
            let mut link = Link::with_ten_records(a, b, MM2, settings).await;
            let copy = link.copy(TOPIC);
            a.commit(GROUP, TOPIC, 0, 10).await;
            b.write(&copy, 0, 100..105).await;
            link.interrupt(outage).await;
            link.resume(outage);
            link.expect(Some(100), async || b.next_number(GROUP, &copy, 0).await).await;

            // Nor once the group has read records that come after them in the copy.
            a.write(TOPIC, 0, 10..15).await;
            a.commit(GROUP, TOPIC, 0, 15).await;
            link.reports(Reason::LocalRecords).await;
            link.restart(json!({})).await;
            a.world.sleep(15 * SECOND).await;
            assert_eq!(b.next_number(GROUP, &copy, 0).await, Some(100), "{outage:?}");
        });
    }
}

#[test]
fn the_duplicates_of_a_killed_worker_hold_no_group_back() {
    with_clusters(1, 1, async |a, b| {
        let mut link = Link::with_ten_records(a, b, MM2, json!({})).await;
        let copy = link.copy(TOPIC);
        for end in [20, 30] {
            a.write(TOPIC, 0, end - 10..end).await;
            link.expect(Some(end - 1), async || b.numbers(&copy, 0).await.pop()).await;
            link.replace(0);
        }

        a.write(TOPIC, 0, 30..40).await;
        a.commit(GROUP, TOPIC, 0, 35).await;
        link.expect(Some(35), async || b.next_number(GROUP, &copy, 0).await).await;
        assert!(b.numbers(&copy, 0).await.len() > 40, "the worker was killed too late to leave duplicates");
        assert!(!link.has(Reason::LocalRecords), "{:?}", link.report());
    });
}

#[test]
fn an_offset_before_the_copy_becomes_its_log_start() {
    in_both_modes(async |a, b, mode| {
        let shift = shifted_topic(a, mode).await;
        a.write(TOPIC, 0, 100..110).await;
        a.commit(GROUP, TOPIC, 0, 7).await;
        let link = Link::start(a, b, mode, json!({}));
        link.expect(Some(100 - shift), async || b.committed(GROUP, &link.copy(TOPIC), 0).await).await;
    });
}

#[test]
fn a_link_back_does_not_rewind_a_group_that_stayed_on_the_old_source() {
    with_clusters(1, 1, async |a, b| {
        let mut link = Link::with_ten_records(a, b, PRESERVING, json!({})).await;
        a.commit(GROUP, TOPIC, 0, 2).await;
        link.restart(json!({"state": "Promoted"})).await;
        link.reaches(TOPIC, TopicState::Promoted).await;
        link.stop().await;
        a.commit(GROUP, TOPIC, 0, 10).await;
        b.commit("moved", TOPIC, 0, 5).await;

        let mut back = Link::start(b, a, PRESERVING, json!({}));
        back.expect(Some(5), async || a.committed("moved", TOPIC, 0).await).await;
        for _ in 0..2 {
            a.world.sleep(10 * SECOND).await;
            assert_eq!(a.committed(GROUP, TOPIC, 0).await, Some(10));
            back.restart(json!({})).await;
        }
    });
}

#[test]
fn a_group_does_not_pass_local_records_that_have_replaced_a_lost_tail() {
    for (settings, end) in [(json!({}), 103), (json!({}), 115), (exactly_once::on(), 103)] {
        with_clusters(1, 1, async |a, b| {
            let mut link = Link::with_ten_records(a, b, MM2, settings).await;
            let copy = link.copy(TOPIC);
            a.commit(GROUP, TOPIC, 0, 10).await;
            link.until("the group is copied", async || b.committed(GROUP, &copy, 0).await >= Some(10)).await;
            link.stop().await;
            b.lose_tail(&copy, 0, 0).await;
            b.write(&copy, 0, 100..end).await;
            link.restart(json!({})).await;
            link.expect(Some(100), async || b.next_number(GROUP, &copy, 0).await).await;
        });
    }
}

#[test]
fn a_group_passes_local_records_once_they_are_accepted() {
    for settings in [json!({}), exactly_once::on()] {
        with_clusters(1, 1, async |a, b| {
            let mut link = Link::with_ten_records(a, b, MM2, settings).await;
            let copy = link.copy(TOPIC);
            b.write(&copy, 0, 100..105).await;
            a.write(TOPIC, 0, 10..15).await;
            a.commit(GROUP, TOPIC, 0, 13).await;

            let warning = link.reports(Reason::LocalRecords).await;
            link.accept(&warning).await;
            link.expect(Some(13), async || b.next_number(GROUP, &copy, 0).await).await;
            link.restart(json!({"approval": null})).await;
            a.world.sleep(12 * SECOND).await;
            assert!(link.report().is_current && !link.has(Reason::LocalRecords), "{:?}", link.report());
            assert_eq!(b.next_number(GROUP, &copy, 0).await, Some(13));
        });
    }
}
