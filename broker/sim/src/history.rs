//! The history of what clients observed. Each method records one observation, and panics if it contradicts an earlier
//! one, which means that the broker has violated a guarantee. The guarantees are:
//!
//! - A record that was acknowledged or read keeps its offset and value.
//! - An idempotent producer's record is stored once, and each producer's acknowledged records are in its order.
//! - A log's end offset never decreases. Its start offset decreases only after an unclean shutdown (it is checkpointed
//!   periodically, as in Kafka) or a leader change.
//! - A partition has one owner per group generation.
//! - A committed offset never decreases, and every record before it was delivered to a member.
//! - Topics, partitions and configs match the last acknowledged change.

#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use foldhash::{HashMap, HashSet};
use model::{Instant, Offset, TopicPartition, Uuid};
use parking_lot::Mutex;
use sim_world::sorted;

use crate::value::Value;

/// The observations of one run. Clones share them.
#[derive(Clone, Default)]
pub struct History {
    inner: Arc<Mutex<Inner>>,
}

#[derive(Default)]
struct Inner {
    partitions: HashMap<TopicPartition, Partition>,
    /// The idempotent writers, whose records must be stored only once.
    idempotent_writers: BTreeSet<u32>,
    /// The location of each of their values.
    locations: HashMap<Value, (TopicPartition, Offset)>,
    /// The last acknowledged offset of a writer in a partition.
    last_acknowledged: BTreeMap<(u32, TopicPartition), Offset>,
    groups: BTreeMap<String, Group>,
    /// The number of unclean shutdowns.
    crashes_count: u64,
    allows_start_regression: bool,
    topic_ids: BTreeMap<Uuid, String>,
    /// How many operations of each kind were acknowledged, and when the last one was.
    operations: BTreeMap<&'static str, (u64, Instant)>,
    /// The kinds that have to make progress.
    expected: BTreeSet<&'static str>,
}

#[derive(Default)]
struct Partition {
    /// The known value at each offset.
    values: BTreeMap<Offset, Value>,
    /// Values that were acknowledged without an offset.
    unlocated: BTreeSet<Value>,
    start: Offset,
    end: Offset,
    /// The offset after the last acknowledged record.
    acknowledged_end: Offset,
    /// The highest offset sent in a DeleteRecords request.
    delete_requested_to: Offset,
    /// Records before this offset were deleted on every replica since the last unclean shutdown.
    deleted: Offset,
}

#[derive(Default)]
struct Group {
    owners: BTreeMap<(i32, TopicPartition), String>,
    generation: i32,
    read: HashMap<TopicPartition, HashSet<Offset>>,
    committed: BTreeMap<TopicPartition, Offset>,
}

/// The known start and end offsets of a log.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Bounds {
    /// The log start offset.
    pub start: Offset,
    /// The offset after the last record.
    pub end: Offset,
    /// The number of unclean shutdowns when these bounds were taken.
    crashes_count: u64,
}

impl History {
    /// An empty history.
    pub fn new() -> Self {
        Self::default()
    }

    // Progress.

    /// An operation of this kind was acknowledged.
    pub fn succeeded(&self, kind: &'static str, times: u64, now: Instant) {
        let mut inner = self.inner.lock();
        let (count, last) = inner.operations.entry(kind).or_default();
        *count += times;
        *last = now;
    }

    /// How many operations of each kind were acknowledged.
    pub fn operations(&self) -> BTreeMap<&'static str, u64> {
        self.inner.lock().operations.iter().map(|(kind, (count, _))| (*kind, *count)).collect()
    }

    /// How many operations were acknowledged.
    pub fn operations_count(&self) -> u64 {
        self.inner.lock().operations.values().map(|(count, _)| count).sum()
    }

    /// Declares that operations of this kind are attempted continuously and must make progress.
    pub fn expect(&self, kind: &'static str) {
        self.inner.lock().expected.insert(kind);
    }

    /// The expected kinds that have had no acknowledged operation after `since`.
    pub fn stuck(&self, since: Instant) -> Vec<&'static str> {
        let inner = self.inner.lock();
        let is_stuck =
            |kind: &&&'static str| inner.operations.get(**kind).is_none_or(|(_, last)| *last <= since);
        inner.expected.iter().filter(is_stuck).copied().collect()
    }

    // Records.

    /// Declares that each value of this writer must be stored only once.
    pub fn mark_idempotent(&self, writer: u32) {
        self.inner.lock().idempotent_writers.insert(writer);
    }

    /// Records an acknowledged write of `values` to `partition` at offset `base`. `base` is `None` for an idempotent
    /// write that an earlier attempt had already stored.
    pub fn acknowledged(&self, partition: &TopicPartition, base: Option<Offset>, values: &[Value]) {
        let mut inner = self.inner.lock();
        let Some(base) = base else {
            inner.partitions.entry(partition.clone()).or_default().unlocated.extend(values);
            return;
        };

        let Some(first) = values.first() else { return };
        if base.0 < 0 {
            panic!("spurious offset: {first} acknowledged at {partition}@{base}");
        }

        let last = inner.last_acknowledged.insert((first.writer, partition.clone()), base);
        if last.is_some_and(|last| last >= base) {
            panic!(
                "order: {first} acknowledged at {partition}@{base}, after a write at {}",
                last.unwrap_or(base)
            );
        }

        for (index, value) in values.iter().enumerate() {
            inner.record_value(partition, Offset(base.0 + index as i64), *value, "acknowledged");
        }

        let known = inner.partitions.entry(partition.clone()).or_default();
        known.acknowledged_end = known.acknowledged_end.max(base.plus(values.len() as i64));
    }

    /// A reader saw a record.
    pub fn read(&self, partition: &TopicPartition, offset: Offset, value: Option<&[u8]>) -> Value {
        let Some(value) = value.and_then(Value::decode) else {
            panic!("changed: no producer wrote the value at {partition}@{offset}: {value:?}");
        };
        self.inner.lock().record_value(partition, offset, value, "read");
        value
    }

    /// Checks that a reader at `position` got the record at `next` without a gap. If records were deleted, the reader may
    /// have been reset to the log start offset.
    pub fn check_next_offset(&self, partition: &TopicPartition, position: Offset, next: Offset) {
        if next == position {
            return;
        }
        let delete_requested_to =
            self.inner.lock().partitions.entry(partition.clone()).or_default().delete_requested_to;
        if delete_requested_to == Offset(0) || next > delete_requested_to {
            panic!("skipped: a reader of {partition} at {position} got {next}");
        }
    }

    /// Allows log start offsets to decrease: with replication, DeleteRecords may have reached only the leader when
    /// another replica takes over.
    pub fn allow_start_regression(&self) {
        self.inner.lock().allows_start_regression = true;
    }

    /// Records a request to delete the records before `offset`.
    pub fn delete_requested(&self, partition: &TopicPartition, offset: Offset) {
        let mut inner = self.inner.lock();
        let partition = inner.partitions.entry(partition.clone()).or_default();
        partition.delete_requested_to = partition.delete_requested_to.max(offset);
    }

    /// The known bounds of a log. Any later request must return at least these.
    pub fn known_bounds(&self, partition: &TopicPartition) -> Bounds {
        let inner = self.inner.lock();
        let crashes_count = inner.crashes_count;
        let Some(known) = inner.partitions.get(partition) else {
            return Bounds { crashes_count, ..Bounds::default() };
        };
        let after_last = known.values.last_key_value().map_or(Offset(0), |(last, _)| Offset(last.0 + 1));
        Bounds { start: known.start, end: known.end.max(after_last), crashes_count }
    }

    /// A broker reported the log start offset `start`. `known` was taken before the request.
    pub fn started_at(&self, partition: &TopicPartition, known: Bounds, start: Offset) {
        let mut inner = self.inner.lock();
        let crashes_count = inner.crashes_count;
        let may_go_back = inner.allows_start_regression;
        let partition_known = inner.partitions.entry(partition.clone()).or_default();

        // Bounds from before a crash do not apply to a response that may come from after it.
        let known_start = if known.crashes_count == crashes_count { known.start } else { Offset(0) };
        let least = known_start.min(partition_known.start);
        if start < least && !may_go_back {
            panic!("log start: {partition} starts at {start}, but started at {least} before");
        }

        if start > partition_known.delete_requested_to {
            panic!(
                "lost: {partition} starts at {start}, but deletion was requested only up to {}",
                partition_known.delete_requested_to
            );
        }

        // A response that arrives after a crash may have been produced before it.
        if known.crashes_count == crashes_count {
            partition_known.start = partition_known.start.max(start);
        }
    }

    /// A DeleteRecords response reported the log start offset `start`. `known` was taken before the request.
    pub fn deleted(&self, partition: &TopicPartition, known: Bounds, start: Offset) {
        self.started_at(partition, known, start);
        let mut inner = self.inner.lock();
        if known.crashes_count == inner.crashes_count {
            let partition = inner.partitions.entry(partition.clone()).or_default();
            partition.deleted = partition.deleted.max(start);
        }
    }

    /// The minimum log start offset that every replica must have.
    pub fn deleted_to(&self, partition: &TopicPartition) -> Offset {
        self.inner.lock().partitions.get(partition).map_or(Offset(0), |partition| partition.deleted)
    }

    /// A broker had an unclean shutdown.
    pub fn crashed(&self) {
        let mut inner = self.inner.lock();
        inner.crashes_count += 1;
        inner.partitions.values_mut().for_each(|known| {
            known.start = Offset(0);
            known.deleted = Offset(0);
        });
    }

    /// A broker reported the end offset `end`. `known` was taken before the request.
    pub fn ended_at(&self, partition: &TopicPartition, known: Bounds, end: Offset) {
        let mut inner = self.inner.lock();
        let now_known = inner.partitions.entry(partition.clone()).or_default();
        if end < known.end {
            let acknowledged = now_known.acknowledged_end;
            panic!(
                "lost: {partition} ends at {end}, but ended at {} before; writes were acknowledged up to {acknowledged}",
                known.end
            );
        }
        now_known.end = now_known.end.max(end);
    }

    /// Checks a final read of the whole partition: it has no gaps, and holds every known and every acknowledged record.
    pub fn drained(&self, partition: &TopicPartition, start: Offset, records: &BTreeMap<Offset, Value>) {
        self.started_at(partition, self.known_bounds(partition), start);
        let inner = self.inner.lock();
        let Some(known) = inner.partitions.get(partition) else { return };
        for (index, offset) in records.keys().enumerate() {
            if offset.0 != start.0 + index as i64 {
                panic!("lost: {partition} has nothing at {}", start.0 + index as i64);
            }
        }

        for (offset, value) in known.values.range(start..) {
            if records.get(offset) != Some(value) {
                panic!("lost: {partition}@{offset} was {value} and is {:?}", records.get(offset));
            }
        }

        let present: HashSet<&Value> = records.values().collect();
        if let Some(value) = known.unlocated.iter().find(|value| !present.contains(value)) {
            panic!("lost: {value} was acknowledged and is not in {partition}");
        }
    }

    /// The partitions with known records.
    pub fn partitions(&self) -> Vec<TopicPartition> {
        sorted(self.inner.lock().partitions.keys().cloned())
    }

    // Groups.

    /// A member was assigned partitions in a generation.
    pub fn assigned(&self, group: &str, generation: i32, member: &str, partitions: &[TopicPartition]) {
        let mut inner = self.inner.lock();
        let group = inner.groups.entry(group.to_owned()).or_default();
        group.generation = group.generation.max(generation);

        for partition in partitions {
            let owner =
                group.owners.entry((generation, partition.clone())).or_insert_with(|| member.to_owned());
            if owner != member {
                panic!(
                    "two owners: {partition} is assigned to both {owner} and {member} in generation {generation}"
                );
            }
        }
    }

    /// A record was delivered to a member.
    pub fn group_read(&self, group: &str, partition: &TopicPartition, offset: Offset) {
        let mut inner = self.inner.lock();
        let group = inner.groups.entry(group.to_owned()).or_default();
        group.read.entry(partition.clone()).or_default().insert(offset);
    }

    /// The newest generation of a group that any member has joined.
    pub fn known_generation(&self, group: &str) -> i32 {
        self.inner.lock().groups.get(group).map_or(0, |group| group.generation)
    }

    /// A commit from a member of `generation` was accepted. `newest` was the newest known generation before the request.
    pub fn committed_in(&self, generation: i32, newest: i32) {
        if generation < newest {
            panic!("former member: a commit of generation {generation} was accepted in generation {newest}");
        }
    }

    /// A commit was acknowledged.
    pub fn committed(&self, group: &str, partition: &TopicPartition, offset: Offset) {
        let mut inner = self.inner.lock();
        let group = inner.groups.entry(group.to_owned()).or_default();
        let known = group.committed.entry(partition.clone()).or_default();
        if offset < *known {
            panic!("committed offset: {partition} went back from {known} to {offset}");
        }
        *known = offset;
    }

    /// The lower bounds of the group's committed offsets, for [`History::commit_fetched`].
    pub fn known_commits(&self, group: &str) -> BTreeMap<TopicPartition, Offset> {
        self.inner.lock().groups.get(group).map(|group| group.committed.clone()).unwrap_or_default()
    }

    /// A broker reported the group's committed offset. `known` was committed before the request.
    pub fn commit_fetched(
        &self,
        group: &str,
        partition: &TopicPartition,
        known: Offset,
        fetched: Option<Offset>,
    ) {
        if fetched.is_none_or(|fetched| fetched < known) {
            panic!(
                "committed offset: {group} committed {known} in {partition}, but the broker returned {fetched:?}"
            );
        }

        let mut inner = self.inner.lock();
        let group = inner.groups.entry(group.to_owned()).or_default();
        // An offset that a broker has reported must not decrease, whichever member committed it.
        if let Some(fetched) = fetched {
            let known = group.committed.entry(partition.clone()).or_default();
            *known = fetched.max(*known);
        }

        let read = group.read.get(partition);
        // Every record before a committed offset was delivered.
        let unread = (0..fetched.map_or(0, |offset| offset.0))
            .find(|at| !read.is_some_and(|read| read.contains(&Offset(*at))));
        if let Some(unread) = unread {
            panic!("skipped: {fetched:?} is committed in {partition}, but no member read offset {unread}");
        }
    }

    // Topics.

    /// A topic was created with this id.
    pub fn topic_created(&self, name: &str, id: Uuid) {
        let before = self.inner.lock().topic_ids.insert(id, name.to_owned());
        if let Some(before) = before {
            panic!("topic id: {name} has the id that {before} had");
        }
    }
}

impl Inner {
    /// Records that `value` is at `offset`, which must never hold another value.
    fn record_value(&mut self, partition: &TopicPartition, offset: Offset, value: Value, how: &str) {
        let known = match self.partitions.get_mut(partition) {
            Some(known) => known,
            None => self.partitions.entry(partition.clone()).or_default(),
        };
        match known.values.get(&offset) {
            Some(other) if *other != value => {
                panic!("changed: {partition}@{offset} was {other}, and {value} is {how} there");
            }
            Some(_) => return,
            None => known.values.insert(offset, value),
        };

        if self.idempotent_writers.contains(&value.writer)
            && let Some((other, at)) = self.locations.insert(value, (partition.clone(), offset))
        {
            panic!("duplicate: {value} is {how} at {partition}@{offset}, and was at {other}@{at}");
        }
    }
}
