//! Mirror marks and MirrorAppend: offsets are kept through gaps, crashes and compaction, and other writers are refused.

use bytes::Bytes;
use client::{AlterConfig, AlterConfigOp, ConfigResource, Lane, MirrorChange, MirrorMark, NewPartitions};
use model::{LeaderEpoch, ProducerEpoch, ProducerId, TimestampMs};
use records::{BatchBuilder, BatchHeader, Compression};
use wire::mirror_append_request::{MirrorAppendPartition, MirrorAppendRequest, MirrorAppendTopic};
use wire::{MIRROR_INFO_CONFIG, MIRROR_LINK_CONFIG};

use super::*;

const LINK: &str = "dr.main";
const FAR: i64 = 1_000_000_000_000;
const SECOND: Duration = Duration::from_secs(1);

fn at() -> TopicPartition {
    TopicPartition::new(TOPIC, PartitionIndex(0))
}

/// A batch whose records have their offset as value, and their offset modulo 1,000 as key and timestamp.
fn builder(offsets: &[i64]) -> BatchBuilder {
    let mut builder = BatchBuilder::new().base_offset(Offset(offsets[0]));
    for offset in offsets {
        let key = (offset % 1000).to_string();
        let value = offset.to_string();
        let delta = (offset - offsets[0]) as i32;
        builder.push_at(delta, TimestampMs(offset % 1000), Some(key.as_bytes()), Some(value.as_bytes()), &[]);
    }
    builder
}

fn batches(batches: &[&[i64]]) -> Bytes {
    batches.iter().flat_map(|offsets| builder(offsets).build()).collect()
}

fn empty_batch(offsets: Range<i64>) -> Bytes {
    let header = BatchHeader::empty_at(Offset(offsets.start), LeaderEpoch::NONE);
    let last_offset_delta = (offsets.end - offsets.start - 1) as i32;
    BatchHeader { last_offset_delta, ..header }.without_records().to_vec().into()
}

fn request(expected_end_offset: i64, records: Option<Bytes>, log_start_offset: i64) -> MirrorAppendRequest {
    let records = records.map(wire::Records::Bytes);
    let partition = MirrorAppendPartition { index: 0, expected_end_offset, log_start_offset, records };
    let topic =
        MirrorAppendTopic { name: TOPIC.to_owned(), topic_id: Uuid::ZERO, partitions: vec![partition] };
    MirrorAppendRequest { link: LINK.to_owned(), timeout_ms: 5000, topics: vec![topic] }
}

async fn leader(client: &Client<SimEnv>) -> client::Connection<SimEnv> {
    client.broker(partitions(client).await[0].leader, Lane::Shared).await.unwrap()
}

async fn send(client: &Client<SimEnv>, request: &MirrorAppendRequest) -> (ErrorCode, i64) {
    let response = leader(client).await.request(request, 10 * SECOND).await.unwrap();
    let result = &response.topics[0].partitions[0];
    (ErrorCode::from_code(result.error_code), result.log_end_offset)
}

async fn append(client: &Client<SimEnv>, expected_end: i64, records: Bytes) -> i64 {
    let (code, end) = send(client, &request(expected_end, Some(records), -1)).await;
    assert_eq!(code, ErrorCode::None);
    end
}

async fn probe(client: &Client<SimEnv>, link: &str) -> Result<i64, Option<ErrorCode>> {
    client.mirror_end_offsets(link, &[at()]).await.remove(0).1.map(|end| end.0).map_err(|error| error.code())
}

async fn create_mirror(world: &World, client: &Client<SimEnv>, configs: &[(&str, &str)]) {
    let fixed = [(MIRROR_LINK_CONFIG, LINK), ("min.insync.replicas", "2"), ("retention.ms", "-1")];
    let topic = CreateTopic {
        name: TOPIC.to_owned(),
        partition_count: Some(1),
        replication_factor: Some(3),
        configs: fixed
            .iter()
            .chain(configs)
            .map(|(key, value)| (key.to_string(), value.to_string()))
            .collect(),
        ..CreateTopic::default()
    };
    client.create_topics(&[topic], false).await.remove(0).1.unwrap();
    world.sleep(SECOND).await;
}

fn mark(link: &str, info: &str) -> MirrorMark {
    MirrorMark { link: link.to_owned(), info: info.to_owned() }
}

async fn change(world: &World, client: &Client<SimEnv>, expected: MirrorMark, mark: MirrorMark) {
    let change =
        MirrorChange { name: TOPIC.to_owned(), id: Uuid::ZERO, expected, mark, partition_count: None };
    client.alter_mirror_topics(&[change]).await.remove(0).1.unwrap();
    world.sleep(SECOND).await;
}

/// The offsets of the records that a consumer reads in `range`.
async fn consume(client: &Client<SimEnv>, range: Range<i64>) -> Vec<i64> {
    let mut fetcher = Fetcher::new(client.clone(), FetcherConfig::default());
    fetcher.assign(at(), Offset(range.start));
    let mut offsets = Vec::new();
    while fetcher.position(&at()) < Some(Offset(range.end)) {
        for partition in fetcher.poll(SECOND).await.partitions {
            offsets.extend(partition.records().map(|record| record.unwrap().offset.0));
        }
    }
    offsets
}

async fn list(client: &Client<SimEnv>, spec: OffsetSpec) -> Option<i64> {
    let listed = client.list_offsets(&[(at(), spec)].into(), IsolationLevel::ReadCommitted).await;
    listed[0].1.as_ref().unwrap().offset.map(|offset| offset.0)
}

async fn wait_until_in_sync(world: &World, client: &Client<SimEnv>) {
    world.sleep(15 * SECOND).await;
    while !is_in_sync(client).await {
        world.sleep(SECOND).await;
    }
}

#[test]
fn gaps_of_any_size_survive_crashes_and_are_not_taken_for_corruption() {
    const MAX: i64 = i32::MAX as i64;
    // The largest gap that a batch spans, the smallest that none does, and larger ones.
    let a = FAR + 21 + MAX;
    let b = FAR + 23 + 2 * MAX;
    let c = 3 * FAR + 900;
    let written = [FAR + 1, FAR + 2, FAR + 7, FAR + 20, a, b, c];

    for seed in 0..6 {
        let (world, hosts) = new_world(seed, 900);
        if seed % 2 == 1 {
            world.buggify();
        }
        world.block_on(async {
            let (nodes, client) = start_all_into(&world, &hosts).await;
            create_mirror(&world, &client, &[]).await;
            let mut end = append(&client, 0, batches(&[&written[..3], &written[3..4], &[a]])).await;
            for next in [b, c] {
                // The first batch of a new leader epoch comes after the gap.
                let node = partitions(&client).await[0].leader.0;
                let host = &hosts[node as usize - 1];
                nodes
                    .lock()
                    .unwrap()
                    .retain(|running| running.view().partitions.iter().all(|p| !p.is_leader));
                host.lose_power();
                start_into(host, node, &nodes);
                wait_until_in_sync(&world, &client).await;
                assert_eq!(probe(&client, LINK).await, Ok(end));

                end = append(&client, end, batches(&[&[next]])).await;
            }
            end = append(&client, end, empty_batch(end..end + 5)).await;
            assert_eq!(end, c + 6);
            change(&world, &client, mark(LINK, ""), mark("", "promoted")).await;

            for is_clean in [false, true] {
                let running = std::mem::take(&mut *nodes.lock().unwrap());
                for node in running.into_iter().filter(|_| is_clean) {
                    assert!(node.stop().await);
                }
                hosts.iter().for_each(Host::kill);
                hosts.iter().zip(NODES).for_each(|(host, node)| start_into(host, node, &nodes));
                wait_until_in_sync(&world, &client).await;
                assert_eq!(consume(&client, 0..end).await, written, "seed {seed}");
                assert_eq!(consume(&client, FAR + 10..end).await, written[3..]);
                assert_eq!(consume(&client, 2 * FAR..end).await, [c]);
                assert_eq!(consume(&client, c + 2..end).await, [0; 0]);
            }
            assert_eq!(list(&client, OffsetSpec::At(TimestampMs(8))).await, Some(FAR + 20));
            assert_eq!(list(&client, OffsetSpec::MaxTimestamp).await, Some(c));
            write(&client, TOPIC, 0..1).await;
            assert_eq!(consume(&client, c + 1..end + 1).await, [end]);
            // Long enough for the scrub.
            world.sleep(120 * SECOND).await;
            for node in nodes.lock().unwrap().iter() {
                let metrics = node.metrics();
                assert_eq!((metrics.corrupt_segments.get(), metrics.repaired_segments.get()), (0, 0));
                assert_eq!(node.view().partitions[0].log_end_offset, Offset(end + 1));
            }
        });
    }
}

/// The batches that a Fetch of `version` gets at `offset`.
async fn fetch_headers(
    client: &Client<SimEnv>,
    offset: i64,
    bytes_max: i32,
    version: i16,
) -> Vec<BatchHeader> {
    let mut request = crate::fetch(offset);
    request.topics[0].partitions[0].partition_max_bytes = bytes_max;
    let mut response = leader(client).await.send(&request, version).unwrap().wait().await.unwrap();

    let partition = response.responses.remove(0).partitions.remove(0);
    assert_eq!(partition.error_code, 0);
    let Some(wire::Records::Bytes(bytes)) = partition.records else { panic!("a response has its records") };
    let checked =
        records::Batches::new(&bytes).map(|batch| batch.and_then(|it| it.verify_crc().map(|()| it.header)));
    checked.map(Result::unwrap).collect()
}

/// Reads as KafkaJS and kafka-go do, which continue after the last record. Returns the offsets of records and of markers.
async fn read_past_records(client: &Client<SimEnv>, end: i64, bytes_max: i32) -> (Vec<i64>, Vec<i64>) {
    let mut records = Vec::new();
    let mut markers = Vec::new();
    let mut offset = 0;
    while offset < end {
        let headers = fetch_headers(client, offset, bytes_max, 11).await;
        assert!(
            !headers.windows(2).any(|pair| pair.iter().all(|it| it.record_count == 0)),
            "at {offset}: {headers:?}"
        );
        assert!(headers.iter().any(|header| header.record_count > 0), "stalled at {offset}: {headers:?}");

        for header in headers.iter().filter(|header| header.record_count > 0) {
            let offsets = if header.attributes.is_control() { &mut markers } else { &mut records };
            offsets.push(header.base_offset.0);
            offset = header.next_offset().0;
        }
    }
    (records, markers)
}

#[test]
fn a_client_that_moves_only_past_records_reads_a_copy_to_its_end() {
    let (world, hosts) = new_world(1, 900);
    world.block_on(async {
        let client = start_all(&world, &hosts).await;
        create_mirror(&world, &client, &[("segment.ms", "1000")]).await;

        // Fillers are at the start of the log, in a row, at the end of a segment, and at the end of the log.
        let mut end = append(&client, 0, batches(&[&[2]])).await;
        end = append(&client, end, empty_batch(3..4)).await;
        end = append(&client, end, empty_batch(6..7)).await;
        end = append(&client, end, batches(&[&[9]])).await;
        end = append(&client, end, empty_batch(10..11)).await;
        world.sleep(2 * SECOND).await;
        end = append(&client, end, batches(&[&[FAR + 900]])).await;
        end = append(&client, end, empty_batch(end + 3..end + 5)).await;

        for is_restarted in [false, true] {
            if is_restarted {
                hosts.iter().for_each(Host::kill);
                hosts.iter().zip(NODES).for_each(|(host, node)| start(host, node));
                wait_until_in_sync(&world, &client).await;
            }
            for bytes_max in [1, 200, 1 << 20] {
                assert_eq!(
                    read_past_records(&client, end, bytes_max).await,
                    (vec![2, 9, FAR + 900], vec![end - 1])
                );
            }
        }

        let current = fetch_headers(&client, 3, 1, 12).await;
        assert_eq!(current[0].record_count, 0, "later versions get the log as it is");
    });
}

#[test]
fn a_marked_topic_refuses_every_other_change_of_its_records() {
    let (world, hosts) = new_world(1, 120);
    world.block_on(async {
        let client = start_all(&world, &hosts).await;
        create_mirror(&world, &client, &[(MIRROR_INFO_CONFIG, "state")]).await;
        let produced = leader(&client).await.request_at(&crate::produce(), 9, SECOND).await.unwrap();
        let produced = &produced.responses[0].partition_responses[0];
        assert_eq!(produced.error_code, ErrorCode::PolicyViolation.code());
        assert!(produced.error_message.as_ref().unwrap().contains("mirror link 'dr.main'"));
        let deleted = client.delete_records(&[(at(), None)].into()).await.remove(0).1;
        assert_eq!(deleted.unwrap_err().code(), Some(ErrorCode::PolicyViolation));
        let more = NewPartitions { topic: TOPIC.to_owned(), count: 2, assignments: None };
        let added = client.create_partitions(&[more], false).await.remove(0).1;
        assert_eq!(added.unwrap_err().code(), Some(ErrorCode::PolicyViolation));
        assert_eq!(probe(&client, "other").await, Err(Some(ErrorCode::ProducerFenced)));

        // What the operator's drift correction reads and writes.
        let resource = ConfigResource::topic(TOPIC);
        let described =
            client.describe_configs(std::slice::from_ref(&resource), None, false).await.remove(0).1.unwrap();
        assert!(described.iter().all(|entry| !entry.name.starts_with("ottla.")));
        for (name, code) in [(MIRROR_LINK_CONFIG, Some(ErrorCode::InvalidConfig)), ("retention.ms", None)] {
            let delete = AlterConfig { name: name.to_owned(), op: AlterConfigOp::Delete, value: None };
            let altered =
                client.incremental_alter_configs(&[(resource.clone(), vec![delete])].into(), false).await;
            assert_eq!(altered[0].1.as_ref().err().and_then(|error| error.code()), code);
        }
        assert_eq!(client.describe_mirror_topics().await.unwrap()[0].mark, mark(LINK, "state"));

        change(&world, &client, mark(LINK, "state"), MirrorMark::default()).await;
        let late = send(&client, &request(0, Some(batches(&[&[0]])), -1)).await;
        assert_eq!(late, (ErrorCode::ProducerFenced, 0));
        assert_eq!(client.describe_mirror_topics().await.unwrap(), []);
        write(&client, TOPIC, 0..1).await;
    });
}

#[test]
fn the_end_that_a_probe_returns_is_final_whoever_leads_later() {
    for seed in 0..8 {
        let (world, hosts) = new_world(seed, 300);
        world.block_on(async {
            let client = start_all(&world, &hosts).await;
            create_mirror(&world, &client, &[]).await;
            change(&world, &client, mark(LINK, ""), MirrorMark::default()).await;

            let producer = Producer::new(client.clone(), ProducerConfig::default());
            let writing = async {
                let mut acknowledged = 0;
                loop {
                    let value = Some("value".into());
                    let record = ProducerRecord { topic: TOPIC.to_owned(), value, ..Default::default() };
                    match producer.send(record).await.unwrap().wait().await {
                        Ok(_) => acknowledged += 1,
                        Err(error) => break (acknowledged, error.code()),
                    }
                    world.sleep(Duration::from_millis(5)).await;
                }
            };

            let fencing = async {
                world.sleep(Duration::from_millis(200)).await;
                change(&world, &client, MirrorMark::default(), mark(LINK, "")).await;
                probe(&client, LINK).await.unwrap()
            };
            let (written, end) = futures::join!(writing, fencing);
            assert_eq!(written, (end, Some(ErrorCode::PolicyViolation)), "seed {seed}");

            hosts[partitions(&client).await[0].leader.0 as usize - 1].kill();
            assert_eq!(probe(&client, LINK).await, Ok(end));
            let produced = leader(&client).await.request_at(&crate::produce(), 9, SECOND).await.unwrap();
            assert_eq!(
                produced.responses[0].partition_responses[0].error_code,
                ErrorCode::PolicyViolation.code()
            );
        });
    }
}

#[test]
fn invalid_batches_are_refused_whole_and_the_topics_limits_do_not_apply() {
    let (world, hosts) = new_world(1, 120);
    world.block_on(async {
        let client = start_all(&world, &hosts).await;
        let limits = [("max.message.bytes", "100"), ("message.timestamp.before.max.ms", "1")];
        create_mirror(&world, &client, &limits).await;
        assert_eq!(append(&client, 0, batches(&[&[3, 4]])).await, 5);
        let good = builder(&[5]).build();
        let mut flipped = builder(&[6]).build().to_vec();
        *flipped.last_mut().unwrap() ^= 1;
        let mut narrow = builder(&[6, 9]).build().to_vec();
        narrow[23..27].copy_from_slice(&2i32.to_be_bytes());
        records::set_producer(&mut narrow, ProducerId::NONE, ProducerEpoch(-1), -1);
        let with_producer = || builder(&[6]).producer(ProducerId(7), ProducerEpoch(0), 0);
        for (bad, code) in [
            (flipped.into(), ErrorCode::CorruptMessage),
            (narrow.into(), ErrorCode::InvalidRecord),
            (with_producer().build(), ErrorCode::InvalidRecord),
            (with_producer().transactional(true).build(), ErrorCode::InvalidRecord),
            (batches(&[&[5]]), ErrorCode::InvalidRecord),
            (batches(&[&[i64::MAX]]), ErrorCode::InvalidRecord),
            (batches(&[&[6]]).slice(..65), ErrorCode::InvalidRecord),
        ] {
            let records = [&good[..], &bad[..]].concat().into();
            assert_eq!(send(&client, &request(5, Some(records), -1)).await, (code, 5));
        }
        let overlapping = request(5, Some(batches(&[&[4, 5]])), -1);
        assert_eq!(send(&client, &overlapping).await, (ErrorCode::InvalidRecord, 5));
        assert_eq!(
            send(&client, &request(4, Some(good), -1)).await,
            (ErrorCode::OutOfOrderSequenceNumber, 5)
        );

        // It decompresses to too much to be checked at once, and the requests behind it must wait.
        let mut large = BatchBuilder::new().base_offset(Offset(5)).compression(Compression::Zstd, None);
        large.push(TimestampMs(1), None, Some(&vec![0; 3 << 20]), &[]);
        let many: Bytes = (0..600).flat_map(|index| builder(&[10 + 2 * index]).build()).collect();
        let connection = leader(&client).await;
        let requests =
            [request(5, Some(large.build()), -1), request(6, Some(many), 12), request(-1, None, -1)];
        let sent = requests.map(|request| connection.send(&request, 0).unwrap());
        for (response, end) in sent.into_iter().zip([6, 1209, 1209]) {
            let result = &response.wait().await.unwrap().topics[0].partitions[0];
            assert_eq!((result.error_code, result.log_end_offset), (0, end));
        }
        assert_eq!(list(&client, OffsetSpec::Earliest).await, Some(12));
        assert_eq!(consume(&client, 12..1209).await.len(), 599);
        assert_eq!(send(&client, &request(-1, None, FAR)).await, (ErrorCode::None, 1209));
        assert_eq!(list(&client, OffsetSpec::Earliest).await, Some(1209));
    });
}

#[test]
fn the_cleaner_compacts_across_gaps_and_a_new_replica_starts_beyond_them() {
    let (world, hosts) = new_world(1, 900);
    world.block_on(async {
        let client = start_all(&world, &hosts).await;
        let configs =
            [("cleanup.policy", "compact"), ("segment.ms", "100"), ("min.cleanable.dirty.ratio", "0.01")];
        create_mirror(&world, &client, &configs).await;
        reassign(&world, &client, &at(), &[1, 2]).await;
        world.sleep(SECOND).await;

        // The first segment begins with a gap, which must not keep it from rolling by time.
        let mut end = 0;
        let compacted = [FAR + 1, FAR + 1500, FAR + 1900];
        for (written, left) in [([1, 1001, 1500], &[1001, 1500][..]), (compacted, &compacted)] {
            for offset in written {
                end = append(&client, end, batches(&[&[offset]])).await;
            }
            while consume(&client, 0..end).await != left {
                world.sleep(5 * SECOND).await;
            }
        }

        assert_eq!(send(&client, &request(end, None, FAR + 1)).await, (ErrorCode::None, end));
        reassign(&world, &client, &at(), &[3]).await;
        assert_eq!(consume(&client, FAR + 1..end).await, compacted);
    });
}

#[test]
fn a_log_ends_before_a_gap_whose_next_batch_was_lost() {
    let (world, hosts) = new_world(1, 300);
    world.block_on(async {
        let client = start_all(&world, &hosts).await;
        create_mirror(&world, &client, &[]).await;
        let end = append(&client, 0, batches(&[&[0, 1]])).await;
        hosts.iter().for_each(Host::kill);
        for (host, node) in hosts.iter().zip(NODES) {
            let segment = Path::new(DIR).join(format!("{TOPIC}-0/{FAR:020}.log"));
            host.boot().disk().open(&segment, env::OpenMode::Create).unwrap();
            start(host, node);
        }
        wait_until_in_sync(&world, &client).await;
        assert_eq!(probe(&client, LINK).await, Ok(end));
    });
}
