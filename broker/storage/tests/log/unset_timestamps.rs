//! Logs of earlier releases contain batches whose maximum timestamp is -1 although their records have timestamps.

use records::TimestampType;

use super::*;

const DAY_MS: i64 = 24 * 60 * 60 * 1000;
/// The maximum timestamp in the header of such a batch.
const UNSET: i64 = -1;

fn batch(offset: i64, timestamp: i64, max_timestamp: i64) -> Bytes {
    let mut builder = BatchBuilder::new().base_offset(Offset(offset)).leader_epoch(LeaderEpoch(4)).producer(
        ProducerId(7),
        ProducerEpoch(0),
        offset as i32,
    );
    builder.push(TimestampMs(timestamp), None, Some(b"value"), &[]);
    let mut bytes = builder.build().to_vec();
    records::set_max_timestamp(&mut bytes, TimestampType::CreateTime, TimestampMs(max_timestamp));
    bytes.into()
}

/// Opens one segment with a batch for each `(timestamp, max_timestamp)`, indexed by the headers' `max_timestamp`.
async fn open_stored(env: &SimEnv, batches: &[(i64, i64)]) -> TestLog {
    let log = open(env, &config(), START, After::Crash).await;
    ottla_storage::create(&log.log).await.unwrap();
    log.close().await;
    let bytes = batches.iter().zip(0..).map(|((timestamp, max), offset)| batch(offset, *timestamp, *max));
    overwrite(env, "00000000000000000000.log", 0, &bytes.collect::<Vec<_>>().concat());
    if let Some((max, offset)) =
        batches.iter().map(|(_, max)| *max).zip(0i32..).max().filter(|(max, _)| *max >= 0)
    {
        overwrite(
            env,
            "00000000000000000000.timeindex",
            0,
            &[&max.to_be_bytes()[..], &offset.to_be_bytes()].concat(),
        );
    }
    let end = Offset(batches.len() as i64);
    open(
        env,
        &config(),
        LogCheckpoint { recovery_point: end, high_watermark: end, ..START },
        After::CleanShutdown,
    )
    .await
}

#[test]
fn new_records_do_not_expire_with_an_old_batch_in_their_segment() {
    simulate(|env| async move {
        let now = env.wall_clock().0;
        let old = now - 8 * DAY_MS;
        let log = open_stored(&env, &[(old, old), (now, UNSET)]).await;
        assert!(log.retain(now).await.is_empty());
        assert!(log.retain(now + 6 * DAY_MS).await.is_empty());
        assert!(!log.retain(now + 8 * DAY_MS).await.is_empty());
    });
}

#[test]
fn old_records_with_correct_headers_expire_although_their_file_is_new() {
    simulate(|env| async move {
        let now = env.wall_clock().0;
        let old = now - 8 * DAY_MS;
        let log = open_stored(&env, &[(old, old), (old + 1, old + 1)]).await;
        assert!(!log.retain(now).await.is_empty());
    });
}

#[test]
fn batches_replicated_from_an_older_leader_do_not_expire_early() {
    simulate(|env| async move {
        let now = env.wall_clock().0;
        let old = now - 8 * DAY_MS;
        let log = open(&env, &LogConfig { segment_ms: i64::MAX, ..config() }, START, After::Crash).await;
        let records = Bytes::from([batch(0, old, old), batch(1, now, UNSET)].concat());
        ottla_storage::append_as_follower(&log.log, &records, &LeaderEpochs::default(), || true)
            .await
            .unwrap();
        log.log.lock().update_high_watermark(Offset(2));
        assert!(log.retain(now).await.is_empty());
    });
}

#[test]
fn stored_records_are_found_by_time() {
    simulate(|env| async move {
        let now = env.wall_clock().0;
        let log = open_stored(&env, &[(now - 50, UNSET), (now - 40, UNSET), (now - 20, UNSET)]).await;
        assert_eq!(log.find(now - 30).await, Some(2));
        assert_eq!(log.find(now - 60).await, Some(0));
        assert_eq!(log.find(now).await, None);
    });
}

#[test]
fn a_retry_after_a_restart_is_a_duplicate() {
    simulate(|env| async move {
        let now = env.wall_clock();
        let log = open_stored(&env, &[(now.0, UNSET)]).await;
        let retry = ProducedBatch::validate(&batch(0, now.0, UNSET), 9, &log.config, now).unwrap();
        let info = ottla_storage::append_as_leader(&log.log, &retry, || Some(LeaderEpoch(4))).await.unwrap();
        assert!(info.is_duplicate);
    });
}
