//! Checks a restored cluster against the promise of its recovery point, and against the original's records.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use client::{IsolationLevel, OffsetSpec};
use env::Env;
use model::{Offset, TopicPartition};

use super::read::{offset_of, read_to_end};
use super::{SharedTopic, Table, Transactions, WorkloadContext};
use crate::cluster::POLL_INTERVAL;
use crate::value::Value;

type Offsets = BTreeMap<TopicPartition, Offset>;
/// The keys and values of the committed records.
type Records = BTreeMap<Offset, (String, Option<Value>)>;
/// The offset of each transactional record, with that of the marker which ends its transaction.
type Markers = BTreeMap<Offset, Offset>;

/// What was committed before a recovery point.
#[derive(Default)]
pub(crate) struct Promise {
    pub(crate) ends: Offsets,
    /// Those of the basic workload's group.
    pub(crate) commits: Offsets,
    /// The log start offsets that the point has saved, whatever was deleted later.
    pub(crate) starts: Offsets,
    /// Up to where the restore has later records too.
    pub(crate) uploaded: Offsets,
    /// Whether it must have no record after those.
    pub(crate) is_exact: bool,
    /// Whether the point names unavailable partitions, which may have a group's output.
    pub(crate) lacks_partitions: bool,
}

#[derive(Clone, Debug)]
pub(super) struct KeyedWrite {
    pub(super) offset: Offset,
    pub(super) value: Option<Value>,
    /// Otherwise it may be aborted.
    pub(super) is_certain: bool,
    /// A log that reaches this offset has the write and the marker of its transaction, if one is known.
    pub(super) ended_by: Option<Offset>,
}

/// The writes to a compacted partition by key, in order.
pub(super) type KeyedWrites = BTreeMap<String, Vec<KeyedWrite>>;

/// The original cluster at the end of its run.
pub(crate) struct Original {
    logs: Vec<(TopicPartition, Range<Offset>, Records, Markers)>,
    pub(super) tables: Vec<(KeyedWrites, TopicPartition)>,
    pub(super) group: &'static str,
    commits: Offsets,
    /// What that group has produced, with the location of its input.
    pub(super) outputs: Vec<(Value, (TopicPartition, Offset))>,
}

async fn read(context: &WorkloadContext, partition: &TopicPartition) -> (Range<Offset>, Records, Markers) {
    let client = context.client();
    let mut records = Records::new();
    let mut markers = Markers::new();
    let mut open = BTreeMap::<_, Vec<Offset>>::new();
    let offsets = loop {
        match offset_of(&client, partition, OffsetSpec::Earliest)
            .await
            .zip(offset_of(&client, partition, OffsetSpec::Latest).await)
        {
            Some(((start, _), (end, _))) => break start..end,
            None => context.env.sleep(POLL_INTERVAL).await,
        }
    };

    let read =
        read_to_end(context, &client, partition, offsets.clone(), IsolationLevel::ReadCommitted, |fetched| {
            let headers =
                records::Batches::new(&fetched.bytes).map_while(Result::ok).map(|batch| batch.header);
            for header in headers.filter(|header| header.attributes.is_transactional()) {
                let own = open.entry(header.producer_id).or_default();
                if header.attributes.is_control() {
                    markers.extend(own.drain(..).map(|offset| (offset, header.base_offset)));
                } else {
                    own.extend((header.base_offset.0..=header.last_offset().0).map(Offset));
                }
            }

            for record in fetched.records().map(|it| it.unwrap_or_else(|error| panic!("changed: {error}"))) {
                let key = String::from_utf8_lossy(&record.key.unwrap_or_default()).into_owned();
                records.insert(record.offset, (key, record.value.as_deref().and_then(Value::decode)));
            }
        });
    read.await.unwrap_or_else(|reason| panic!("unreadable: {partition} {reason}"));
    (offsets, records, markers)
}

async fn commits(context: &WorkloadContext, group: &str) -> Offsets {
    loop {
        match context.client().fetch_offsets(group, None).await {
            Ok(offsets) => {
                return offsets.into_iter().map(|(partition, it)| (partition, it.offset)).collect();
            }
            Err(_) => context.env.sleep(POLL_INTERVAL).await,
        }
    }
}

impl Original {
    pub(crate) async fn read(
        context: &WorkloadContext,
        shared: &[SharedTopic],
        tables: &[Table],
        transactions: Option<&Transactions>,
    ) -> Self {
        let tables =
            tables.iter().map(|table| (table.writes.lock().clone(), table.partition.clone())).collect();
        let mut original = Self {
            logs: Vec::new(),
            tables,
            group: crate::run::GROUP,
            commits: Offsets::new(),
            outputs: Vec::new(),
        };
        transactions.iter().for_each(|it| it.describe(&mut original));

        for topic in shared.iter().cloned().chain(transactions.into_iter().flat_map(Transactions::topics)) {
            for partition in topic.partitions() {
                let (offsets, records, markers) = read(context, &partition).await;
                original.logs.push((partition, offsets, records, markers));
            }
        }

        original.commits = commits(context, original.group).await;
        original
    }

    /// `context` is that of the restored cluster.
    pub(crate) async fn check_restored(&self, context: &WorkloadContext, promise: &Promise) {
        let mut values = BTreeSet::new();
        for (partition, kept, committed, markers) in &self.logs {
            let (offsets, found, _) = promise.read(context, partition).await;
            assert!(
                offsets.start <= kept.start,
                "restore: {partition} starts at {}, and the original at {}",
                offsets.start,
                kept.start
            );

            // A transaction whose marker lies beyond the restored records must be aborted.
            let mut expected = committed.clone();
            expected.retain(|offset, _| markers.get(offset).is_none_or(|marker| *marker < offsets.end));

            let mut compared =
                expected.range(..offsets.end).chain(found.range(kept.start..)).map(|(offset, _)| offset);
            if let Some(offset) = compared.find(|offset| expected.get(offset) != found.get(offset)) {
                panic!(
                    "restore: {partition}@{offset} was {:?} and is {:?}",
                    expected.get(offset),
                    found.get(offset)
                );
            }

            values.extend(found.into_values().filter_map(|(_, value)| value));
        }

        for (writes, partition) in &self.tables {
            let (offsets, found, markers) = promise.read(context, partition).await;
            let newest = BTreeMap::from_iter(found.into_values());
            for (key, writes) in writes {
                // The original may be compacted, so only the restored log shows which transactions were open at its end.
                let is_ended = |offset| markers.get(&offset).is_none_or(|marker| *marker < offsets.end);
                let writes =
                    Vec::from_iter(writes.iter().filter(|it| it.offset < offsets.end && is_ended(it.offset)));
                // The restore aborts a transaction that is open at its end, and the cleaner may have removed it since.
                let cannot_be_open = |it: &KeyedWrite| {
                    markers.contains_key(&it.offset) || it.ended_by.is_some_and(|end| end <= offsets.end)
                };
                let certain = writes.iter().rposition(|it| it.is_certain && cannot_be_open(it));
                let found = newest.get(key).copied().flatten();
                let allowed = &writes[certain.unwrap_or(0)..];
                assert!(
                    allowed.iter().any(|it| it.value == found) || certain.is_none() && found.is_none(),
                    "restore: key {key} of {partition} is {found:?} at {}, after {allowed:?}",
                    offsets.end
                );
            }
        }

        let restored = commits(context, self.group).await;
        for partition in restored.keys().chain(promise.commits.keys()) {
            let [before, now, last] =
                [&promise.commits, &restored, &self.commits].map(|it| it.get(partition));
            assert!(
                before <= now && now <= last,
                "restore: the group is at {now:?} in {partition}, and not from {before:?} to {last:?}"
            );
        }

        for (output, (partition, offset)) in
            self.outputs.iter().filter(|(_, (partition, offset))| Some(offset) < restored.get(partition))
        {
            assert!(
                values.contains(output) || promise.lacks_partitions,
                "restore: the group skips {partition}@{offset}, whose output {output} is lost"
            );
        }
    }
}

impl Promise {
    /// The restored records, and their offsets without the markers that the restore has added.
    async fn read(
        &self,
        context: &WorkloadContext,
        partition: &TopicPartition,
    ) -> (Range<Offset>, Records, Markers) {
        let (offsets, records, markers) = read(context, partition).await;
        let [promised, uploaded] =
            [&self.ends, &self.uploaded].map(|it| it.get(partition).copied().unwrap_or_default());
        assert!(
            promised <= uploaded && uploaded <= offsets.end,
            "restore: {partition} ends at {}, its head at {uploaded}, and it was committed up to {promised} before the point",
            offsets.end
        );

        let saved_start = self.starts.get(partition).copied().unwrap_or(offsets.start);
        assert!(
            offsets.start == saved_start,
            "restore: {partition} starts at {}, and its point at {saved_start}",
            offsets.start
        );
        let later = records.range(uploaded..).next();
        assert!(
            !self.is_exact || later.is_none(),
            "restore: {partition} has {later:?}, after its point's end at {uploaded}"
        );

        (offsets.start..uploaded, records, markers)
    }
}
