//! The loads of the stage `memory-limits`. Each needs more memory than the smaller limits, unless the broker bounds it.

use std::io::{Read, Write};
use std::net::TcpStream;
use std::sync::Barrier;

use anyhow::{Context as _, Result, ensure};
use bytes::Bytes;
use model::TimestampMs;
use records::{Batch, BatchBuilder, Compression, RecordIter};

use super::DEADLINE;
use crate::harness::broker::Volume;
use crate::harness::clients::batch;
use crate::harness::clients::probe::{self, Probe};
use crate::harness::context::Context;
use crate::harness::ottla::Ottla;
use crate::harness::wait;

const PLAIN: &str = "plain";
const PARTITION_COUNT: usize = 20;
const CONNECTION_COUNT: usize = 200;
/// The value of a batch that just fits the default `max.message.bytes`.
const VALUE_BYTES: usize = 1_000_000;
const KEYS_PER_BATCH: usize = 20_000;
const CODECS: [Compression; 4] =
    [Compression::Gzip, Compression::Snappy, Compression::Lz4, Compression::Zstd];

pub(super) struct Load<'a> {
    context: &'a Context,
    volume: &'a Volume,
    limit_bytes: usize,
    /// How many batches each connection produces.
    round_count: usize,
    plain: Bytes,
}

impl<'a> Load<'a> {
    pub(super) fn new(context: &'a Context, volume: &'a Volume, limit_bytes: u64) -> Self {
        let plain = one_record(VALUE_BYTES);
        Self {
            context,
            volume,
            limit_bytes: limit_bytes as usize,
            round_count: context.by_depth(1, 5, 20),
            plain,
        }
    }

    fn probe(&self) -> Result<Probe> {
        Probe::connect(self.volume.address(), DEADLINE)
    }

    fn create_topic(&self, name: &str, partition_count: usize, configs: &[(&str, &str)]) -> Result<Probe> {
        let mut probe = self.probe()?;
        let error = probe.create_topic(name, partition_count as i32, configs)?;
        ensure!(error == 0, "creating topic {name} failed with error code {error}");
        wait::until("the topic's leaders", DEADLINE, || {
            Ok((0..partition_count)
                .all(|index| probe.list_offset(name, index as i32, -1).is_ok())
                .then_some(()))
        })?;
        Ok(probe)
    }

    /// Many connections send large requests at once.
    pub(super) fn produce(&self) -> Result<()> {
        let mut probe = self.create_topic(PLAIN, PARTITION_COUNT, &[])?;
        let frame = |index| probe::frame(0, 7, 1, &probe::produce_body(PLAIN, index as i32, &self.plain));
        let frames: Vec<Vec<u8>> = (0..PARTITION_COUNT).map(frame).collect();
        let connected = Barrier::new(CONNECTION_COUNT);
        in_parallel(CONNECTION_COUNT, |index| {
            let stream = TcpStream::connect(self.volume.address());
            connected.wait();
            let mut stream = stream?;
            stream.set_read_timeout(Some(DEADLINE))?;
            stream.set_write_timeout(Some(DEADLINE))?;

            for _ in 0..self.round_count {
                stream.write_all(&frames[index % PARTITION_COUNT])?;
                let mut size = [0; 4];
                stream.read_exact(&mut size)?;
                stream.read_exact(&mut vec![0; u32::from_be_bytes(size) as usize])?;
            }
            Ok(())
        })?;
        for index in 0..PARTITION_COUNT {
            let end = probe.list_offset(PLAIN, index as i32, -1)?;
            ensure!(end == self.batches_per_partition(), "partition {index} ends at offset {end}");
        }
        Ok(())
    }

    fn batches_per_partition(&self) -> i64 {
        (CONNECTION_COUNT / PARTITION_COUNT * self.round_count) as i64
    }

    /// Batches of every codec that decompress to many MiB are produced at once, and then compacted.
    pub(super) fn produce_compressed(&self) -> Result<()> {
        const TOPIC: &str = "compressed";
        static VALUE: [u8; 100_000] = [0; 100_000];
        let configs = [("max.message.bytes", "8000000"), ("segment.bytes", "8000000")];
        let mut probe = self.create_topic(TOPIC, CODECS.len(), &configs)?;
        let count = self.context.by_depth(40, 700, 700);
        let batches = CODECS.map(|codec| {
            let mut builder = BatchBuilder::new().compression(codec, Some(1));
            (0..count)
                .for_each(|key| builder.push(now(), Some(format!("k{key}").as_bytes()), Some(&VALUE), &[]));
            builder.build()
        });
        in_parallel(4 * CODECS.len(), |index| {
            let partition = index % CODECS.len();
            self.probe()?.produce(TOPIC, partition as i32, &batches[partition]).map(drop)
        })?;
        for partition in 0..CODECS.len() as i32 {
            // This supersedes one record of the last batch, which the cleaner must then rewrite.
            probe.produce(TOPIC, partition, &keyed(0..1, "new"))?;
        }

        let partitions: Vec<i32> = (0..CODECS.len() as i32).collect();
        self.compact_all(TOPIC, &partitions, count)?;
        for partition in partitions {
            let records = records_of(&probe.fetch_all(TOPIC, partition, 0)?)?;
            let old = (1..count).map(|key| (format!("k{key}"), VALUE.len()));
            let expected = old.chain([("k0".to_owned(), 3), ("end".to_owned(), 0)]);
            ensure!(
                records.into_iter().eq(expected),
                "partition {partition} has other records than the newest"
            );
        }
        Ok(())
    }

    /// Requests of the largest size that the limit allows are served. A larger one closes only its own connection.
    pub(super) fn produce_largest(&self) -> Result<()> {
        const TOPIC: &str = "largest";
        let mut probe = self.create_topic(TOPIC, 1, &[("max.message.bytes", "200000000")])?;
        let request_bytes_max = (self.limit_bytes / 8).min(100 << 20);
        let batch = one_record(request_bytes_max - 1000);
        let count = self.context.by_depth(2, 12, 12);
        in_parallel(count, |_| self.probe()?.produce(TOPIC, 0, &batch).map(drop))?;

        let refused = self.probe()?.produce(TOPIC, 0, &one_record(request_bytes_max));
        ensure!(refused.is_err(), "a request above socket.request.max.bytes was accepted");

        // This would decode to millions of topic names.
        let name_count = request_bytes_max / 2 - 100;
        let names = [&(name_count as i32).to_be_bytes()[..], &vec![0; 2 * name_count]].concat();
        ensure!(
            self.probe()?.request(3, 1, &names).is_err(),
            "a Metadata request of the largest size was accepted"
        );

        let end = probe.list_offset(TOPIC, 0, -1)?;
        ensure!(end == count as i64, "the partition ends at offset {end}");
        Ok(())
    }

    /// More keys than the offset map holds become dirty at once, and a tenth of them has a newer record at the very end.
    pub(super) fn compact(&self) -> Result<()> {
        const TOPIC: &str = "keys";
        let mut probe = self.create_topic(TOPIC, 1, &[("segment.bytes", "1048576")])?;
        let count = self.context.by_depth(
            if self.limit_bytes <= 64 << 20 { 400_000 } else { 200_000 },
            6_000_000,
            20_000_000,
        );

        for (end, value) in [(count, "v"), (count / 10, "new")] {
            for first in (0..end).step_by(KEYS_PER_BATCH) {
                probe.produce(TOPIC, 0, &keyed(first..end.min(first + KEYS_PER_BATCH), value))?;
            }
        }

        self.compact_all(TOPIC, &[0], count)?;
        let old = (count / 10..count).map(|key| (format!("k{key}"), 1));
        let expected =
            old.chain((0..count / 10).map(|key| (format!("k{key}"), 3))).chain([("end".to_owned(), 0)]);
        let records = records_of(&probe.fetch_all(TOPIC, 0, 0)?)?;
        ensure!(records.into_iter().eq(expected), "the log has other records than the newest of each key");
        Ok(())
    }

    /// Closes the active segments with a record of the key `end`, turns compaction on, and waits until each partition has
    /// only `key_count` records before that one.
    fn compact_all(&self, topic: &str, partitions: &[i32], key_count: usize) -> Result<()> {
        let mut probe = self.probe()?;
        let mut end = BatchBuilder::new();
        // A record that is more than `segment.ms` newer than the segment's first one starts a new segment.
        end.push(TimestampMs(now().0 + 1_800_000), Some(b"end"), Some(b""), &[]);

        let end = end.build();
        ottla(self.context, self.volume, &["configs", "set", "topic", topic, "segment.ms=900000"])?;
        for partition in partitions {
            probe.produce(topic, *partition, &end)?;
        }

        ottla(self.context, self.volume, &["configs", "set", "topic", topic, "cleanup.policy=compact"])?;
        for partition in partitions {
            wait::until_slowly(&format!("the compaction of {topic}-{partition}"), DEADLINE, || {
                let log = probe.fetch_all(topic, *partition, 0)?;
                let counts = batch::split(&log)
                    .into_iter()
                    .map(|(_, batch)| Ok(Batch::parse(batch)?.header.record_count));
                Ok((counts.sum::<Result<i32>>()? as usize == key_count + 1).then_some(()))
            })?;
        }
        Ok(())
    }

    /// Many connections read different batches at once, and together all of them.
    pub(super) fn fetch(&self) -> Result<()> {
        in_parallel(CONNECTION_COUNT, |index| {
            let mut probe = self.probe()?;
            let partition = (index % PARTITION_COUNT) as i32;
            let offsets = (index / PARTITION_COUNT) as i64..self.batches_per_partition();
            for offset in offsets.step_by(CONNECTION_COUNT / PARTITION_COUNT) {
                let fetched = probe.fetch(PLAIN, partition, offset, 1 << 20)?;
                ensure!(
                    fetched.error == 0,
                    "the fetch at offset {offset} failed with error code {}",
                    fetched.error
                );

                let batches = batch::split(&fetched.records);
                // The broker sets the base offset and the leader epoch.
                let is_same = matches!(batches[..], [(base, batch)] if base == offset && batch[16..] == self.plain[16..]);
                ensure!(
                    is_same,
                    "partition {partition} has another batch at offset {offset} than was produced"
                );
            }
            Ok(())
        })
    }
}

/// Runs `ottla` against the broker, and returns its output.
pub(super) fn ottla(context: &Context, volume: &Volume, arguments: &[&str]) -> Result<String> {
    let ottla = Ottla::new(context)?.args(arguments).bootstrap_server(&volume.address().to_string());
    Ok(ottla.limit(DEADLINE).run()?.text())
}

fn in_parallel(count: usize, client: impl Fn(usize) -> Result<()> + Sync) -> Result<()> {
    std::thread::scope(|scope| {
        let client = &client;
        let threads: Vec<_> = (0..count).map(|index| scope.spawn(move || client(index))).collect();
        threads.into_iter().try_for_each(|thread| thread.join().expect("a client does not panic"))
    })
}

fn now() -> TimestampMs {
    TimestampMs(crate::harness::cluster::now_ms().expect("the clock is after 1970"))
}

fn one_record(value_bytes: usize) -> Bytes {
    let mut builder = BatchBuilder::new();
    builder.push(now(), None, Some(&vec![7; value_bytes]), &[]);
    builder.build()
}

fn keyed(keys: std::ops::Range<usize>, value: &str) -> Bytes {
    let mut builder = BatchBuilder::new();
    let now = now();
    keys.for_each(|key| builder.push(now, Some(format!("k{key}").as_bytes()), Some(value.as_bytes()), &[]));
    builder.build()
}

/// The key and the size of the value of each record.
fn records_of(log: &[u8]) -> Result<Vec<(String, usize)>> {
    let mut records = Vec::new();
    for (_, batch) in batch::split(log) {
        for record in RecordIter::new(&Bytes::copy_from_slice(batch), records::DECOMPRESSED_BYTES_MAX)? {
            let record = record?;
            let key = String::from_utf8(record.key.context("a record has no key")?.to_vec())?;
            records.push((key, record.value.map_or(0, |value| value.len())));
        }
    }
    Ok(records)
}
