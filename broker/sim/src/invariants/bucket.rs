//! Bucket invariants: a head names only objects that exist, never goes back, and covers what a replica deletes early.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use bytes::Bytes;
use model::{NodeId, Offset, ProducerId};
use remote::{Entry, Head, Page, keys};
use sim_world::{Objects, SimEnv};
use storage::Log;

#[derive(Default)]
pub(crate) struct Heads {
    /// The highest end that each head has had, by the name of its log's directory.
    ends: BTreeMap<String, Offset>,
    /// Each replica's process and local start offset.
    local_starts: BTreeMap<(NodeId, PathBuf), (u64, Offset)>,
    /// Each replica's process and log end offset.
    log_ends: BTreeMap<(NodeId, PathBuf), (u64, Offset)>,
    /// A committed offset of each producer, by the log's directory.
    producers: BTreeMap<PathBuf, BTreeMap<ProducerId, Offset>>,
    pub(crate) early_deletion_count: u64,
}

pub(crate) fn decode(bytes: &Bytes) -> Head {
    Head::decode(bytes).unwrap_or_else(|error| panic!("bucket: a head is corrupt: {error}"))
}

/// A head's data objects, without those of missing pages.
pub(crate) fn data_entries(objects: &Objects, folder: &str, head: &Head) -> Vec<Entry> {
    let pages = head.pages.iter().filter_map(|it| Some(Page::decode(objects.get(&it.page_key(folder))?, it)));
    let paged =
        pages.flat_map(|page| page.unwrap_or_else(|error| panic!("bucket: a page is corrupt: {error}")).0);
    paged.chain(head.objects.iter().copied()).collect()
}

/// The keys of the pages and data objects of a head.
pub(crate) fn named_keys(objects: &Objects, folder: &str, head: &Head) -> BTreeSet<String> {
    let data = data_entries(objects, folder, head).into_iter().map(|entry| entry.data_key(folder));
    data.chain(head.pages.iter().map(|entry| entry.page_key(folder))).collect()
}

impl Heads {
    pub(crate) fn check_change(
        &mut self,
        objects: &Objects,
        key: &str,
        before: Option<&Bytes>,
        allows_data_loss: bool,
    ) {
        let (folder, name) = key.split_at(key.rfind('/').map_or(0, |slash| slash + 1));
        if name != keys::HEAD && objects.contains_key(key) {
            assert!(before.is_none() || keys::parse_name(name).is_none(), "bucket: {key} was overwritten");
            return;
        }

        let Some(head) = objects.get(&format!("{folder}{}", keys::HEAD)).map(decode) else { return };
        if let Some(missing) =
            named_keys(objects, folder, &head).iter().find(|key| !objects.contains_key(*key))
        {
            panic!("bucket: the head of {} names {missing}, which does not exist", head.topic);
        }

        if let Some(before) = before.filter(|_| name == keys::HEAD).map(decode) {
            let keeps_records = head.end() >= before.end() && head.log_start >= before.log_start;
            assert!(
                head.writer >= before.writer && (keeps_records || allows_data_loss),
                "bucket: the head of {} went back from {:?} at {} to {:?} at {}",
                head.topic,
                before.writer,
                before.end(),
                head.writer,
                head.end()
            );
        }

        let index = folder.rsplit('/').nth(1).expect("a partition's folder");
        let end = self.ends.entry(format!("{}-{index}", head.topic)).or_default();
        *end = head.end().max(*end);
    }

    /// A replica that skips the uploaded records must know their producers, or it would accept their retries again.
    pub(super) fn check_producers(&mut self, node: NodeId, process: u64, log: &Log<SimEnv>) {
        let known = self.producers.entry(log.dir().to_owned()).or_default();
        for (id, entry) in log.producers().entries() {
            if let Some(batch) = entry.batches.front().filter(|it| it.last_offset < log.high_watermark()) {
                known.entry(id).or_insert(batch.last_offset);
            }
        }

        let skipped = log.log_start_offset()..log.local_start_offset();
        let before = self.log_ends.insert((node, log.dir().to_owned()), (process, log.log_end_offset()));
        if before.is_some_and(|(earlier, end)| earlier == process && end < skipped.end) {
            for (id, offset) in known.iter().filter(|(_, offset)| skipped.contains(offset)) {
                assert!(
                    log.producers().get(*id).is_some(),
                    "forgotten producer: node {node} continues {:?} at {} without producer {id} of offset {offset}",
                    log.dir(),
                    skipped.end
                );
            }
        }
    }

    pub(super) fn check_log(&mut self, node: NodeId, process: u64, log: &Log<SimEnv>) {
        let start = log.local_start_offset();
        let before = self.local_starts.insert((node, log.dir().to_owned()), (process, start));
        if before.is_some_and(|before| before.0 == process && before.1 < start)
            && start > log.log_start_offset()
        {
            let name = log.dir().file_name().and_then(|name| name.to_str()).expect("a partition's directory");
            let end = self.ends.get(name);
            assert!(
                Some(&start) <= end,
                "lost: node {node} deleted {name} up to {start}, but the bucket ends at {end:?}"
            );
            self.early_deletion_count += 1;
        }
    }
}
