//! The newest offset of each key, in a bounded amount of memory.
//!
//! Keys are identified by two keyed 64-bit hashes, so a client that does not know the seeds cannot construct a collision.
//! A key takes 24 bytes, as in Apache Kafka.

use std::hash::{DefaultHasher, Hasher};

use model::Offset;

const SLOT_BYTES: u64 = size_of::<Slot>() as u64;
/// One in this many slots stays free, which keeps probe sequences short.
const FREE_SLOT_DIVISOR: usize = 5;
/// The least size to which the shards of a large map may grow. They then fill so evenly that the map is full before any of
/// them is.
const SHARD_SLOT_COUNT: usize = 4096;

/// A key and its newest offset.
#[derive(Clone, Copy)]
struct Slot {
    hashes: [u64; 2],
    /// 0 marks a free slot.
    offset_plus_one: u64,
}

const FREE: Slot = Slot { hashes: [0; 2], offset_plus_one: 0 };

impl Slot {
    fn is_free(&self) -> bool {
        self.offset_plus_one == 0
    }

    fn offset(&self) -> Option<Offset> {
        self.offset_plus_one.checked_sub(1).map(|offset| Offset(offset as i64))
    }
}

/// How many entries to put or get at a time. One at a time, most of a pass would be spent waiting for memory.
pub(crate) const GROUP_SIZE: usize = 64;

/// A record, by the hashes of its key.
#[derive(Clone, Copy)]
/// The first hash selects the slot, and the second the shard.
pub(crate) struct Entry {
    hashes: [u64; 2],
    pub offset: Offset,
}

/// A hash table from keys to their newest offsets. It grows with the keys, which are usually far fewer than the records.
/// Its shards grow one at a time, so that growing needs little extra memory and no long pause.
pub(crate) struct OffsetMap {
    shards: Vec<Shard>,
    /// The size to which a shard may grow.
    shard_slot_count_max: usize,
    /// How many more keys fit.
    free_count: usize,
    seeds: [u64; 2],
}

/// An open-addressing table that always has a free slot.
struct Shard {
    slots: Vec<Slot>,
    count: usize,
}

impl OffsetMap {
    /// A map for `count` keys, or for as many as fit into `bytes_max`, but at least one.
    pub fn new(count: u64, bytes_max: u64, seeds: [u64; 2]) -> Self {
        let desired_count = count
            .saturating_add(count / (FREE_SLOT_DIVISOR as u64 - 1))
            .saturating_add(FREE_SLOT_DIVISOR as u64);
        let slot_count = desired_count.min(bytes_max / SLOT_BYTES).max(FREE_SLOT_DIVISOR as u64) as usize;

        let shard_count = (slot_count / SHARD_SLOT_COUNT).max(1);
        let shard_slot_count_max = slot_count / shard_count;

        let initial_slot_count = (shard_slot_count_max / 64).max(FREE_SLOT_DIVISOR);
        let shard = |_| Shard { slots: vec![FREE; initial_slot_count], count: 0 };
        let shards = (0..shard_count).map(shard).collect();
        Self { shards, shard_slot_count_max, free_count: key_count_max(slot_count), seeds }
    }

    /// Records that these are the newest records of their keys, in order. Fails with the offset of the first for which the
    /// map has no free slot.
    pub fn put_all(&mut self, entries: &[Entry]) -> Result<(), Offset> {
        self.prefetch(entries);
        for entry in entries {
            if !self.put(*entry) {
                return Err(entry.offset);
            }
        }
        Ok(())
    }

    /// Returns false if the key is new and the map is full.
    fn put(&mut self, Entry { hashes, offset }: Entry) -> bool {
        let shard = scale(hashes[1], self.shards.len());
        let shard = &mut self.shards[shard];
        let mut index = shard.find(hashes);

        if shard.slots[index].is_free() {
            if shard.count >= key_count_max(shard.slots.len())
                && shard.slots.len() < self.shard_slot_count_max
            {
                shard.resize((2 * shard.slots.len()).min(self.shard_slot_count_max));
                index = shard.find(hashes);
            }

            if self.free_count == 0 || shard.count + 1 == shard.slots.len() {
                return false;
            }
            self.free_count -= 1;
            shard.count += 1;
        }

        shard.slots[index] = Slot { hashes, offset_plus_one: offset.0 as u64 + 1 };
        true
    }

    /// The newest record of each entry's key.
    pub fn get_all(&self, entries: &[Entry]) -> impl Iterator<Item = Option<Offset>> {
        self.prefetch(entries);
        entries.iter().map(|entry| {
            let shard = self.shard(entry);
            shard.slots[shard.find(entry.hashes)].offset()
        })
    }

    /// Loads the entries' slots into the processor's cache. Nothing depends on a single load, so they all overlap.
    fn prefetch(&self, entries: &[Entry]) {
        std::hint::black_box(entries.iter().fold(0, |all, entry| {
            let slots = &self.shard(entry).slots;
            let index = scale(entry.hashes[0], slots.len());
            all | slots[index].hashes[0] | slots.get(index + 1).map_or(0, |next| next.offset_plus_one)
        }));
    }

    fn shard(&self, entry: &Entry) -> &Shard {
        &self.shards[scale(entry.hashes[1], self.shards.len())]
    }

    /// The entry of the record with `key` at `offset`.
    pub fn entry(&self, key: &[u8], offset: Offset) -> Entry {
        let hashes = self.seeds.map(|seed| {
            let mut hasher = DefaultHasher::new();
            hasher.write_u64(seed);
            hasher.write(key);
            hasher.finish()
        });
        Entry { hashes, offset }
    }
}

impl Shard {
    /// The slot of a key, or the free slot for it.
    fn find(&self, hashes: [u64; 2]) -> usize {
        let mut index = scale(hashes[0], self.slots.len());
        while !self.slots[index].is_free() && self.slots[index].hashes != hashes {
            index = if index + 1 == self.slots.len() { 0 } else { index + 1 };
        }
        index
    }

    fn resize(&mut self, slot_count: usize) {
        let old = std::mem::replace(&mut self.slots, vec![FREE; slot_count]);
        for slot in old.into_iter().filter(|slot| !slot.is_free()) {
            let index = self.find(slot.hashes);
            self.slots[index] = slot;
        }
    }
}

fn key_count_max(slot_count: usize) -> usize {
    slot_count - slot_count / FREE_SLOT_DIVISOR
}

/// Maps a hash to a number below `count`, without a division.
fn scale(hash: u64, count: usize) -> usize {
    ((u128::from(hash) * count as u128) >> 64) as usize
}

#[cfg(test)]
mod tests {
    use super::*;

    fn put(map: &mut OffsetMap, key: &[u8], offset: Offset) -> bool {
        map.put_all(&[map.entry(key, offset)]).is_ok()
    }

    fn get(map: &OffsetMap, key: &[u8]) -> Option<Offset> {
        map.get_all(&[map.entry(key, Offset(0))]).next().unwrap()
    }

    #[test]
    fn a_group_is_put_up_to_the_first_key_that_does_not_fit() {
        let mut map = OffsetMap::new(1_000, 5 * SLOT_BYTES, [1, 2]);
        let entries: Vec<_> =
            (0..).zip(b"abacdea").map(|(offset, key)| map.entry(&[*key], Offset(offset))).collect();
        assert_eq!(map.put_all(&entries), Err(Offset(5)));
        let newest: Vec<_> =
            map.get_all(&entries).map(|offset| offset.map_or(-1, |offset| offset.0)).collect();
        assert_eq!(newest, [2, 1, 2, 3, 4, -1, 2]);
    }

    #[test]
    fn the_newest_offset_of_each_key_is_found_until_the_map_is_full() {
        let mut map = OffsetMap::new(1_000, u64::MAX, [1, 2]);
        for offset in 0..2_000_i64 {
            assert!(put(&mut map, &(offset % 1_000).to_be_bytes(), Offset(offset)));
        }
        for key in 0..1_000_i64 {
            assert_eq!(get(&map, &key.to_be_bytes()), Some(Offset(1_000 + key)));
        }
        assert_eq!(get(&map, b"other"), None);

        let mut small = OffsetMap::new(1_000, 100 * SLOT_BYTES, [1, 2]);
        let taken =
            (0..1_000_i64).take_while(|key| put(&mut small, &key.to_be_bytes(), Offset(*key))).count();
        assert_eq!(taken, 80);
        assert!(put(&mut small, &0_i64.to_be_bytes(), Offset(5_000)), "an existing key needs no new slot");
        assert_eq!(get(&small, &0_i64.to_be_bytes()), Some(Offset(5_000)));
        assert!(put(&mut OffsetMap::new(1_000, 0, [1, 2]), b"key", Offset(0)), "one key always fits");
    }

    #[test]
    fn memory_follows_the_keys_and_stays_within_the_limit() {
        let size_bytes = |map: &OffsetMap| {
            map.shards.iter().map(|shard| shard.slots.len() as u64).sum::<u64>() * SLOT_BYTES
        };
        let mut map = OffsetMap::new(u64::MAX, 200_000 * SLOT_BYTES, [1, 2]);
        for offset in 0..100_000_i64 {
            assert!(put(&mut map, &(offset % 10_000).to_be_bytes(), Offset(offset)));
        }
        assert!(size_bytes(&map) <= 3 * 10_000 * SLOT_BYTES, "{}", size_bytes(&map));
        let taken = (10_000_i64..).take_while(|key| put(&mut map, &key.to_be_bytes(), Offset(*key))).count();
        assert_eq!(10_000 + taken, 160_000);
        assert!(size_bytes(&map) <= 200_000 * SLOT_BYTES);
        for key in 0..160_000_i64 {
            let newest = if key < 10_000 { 90_000 + key } else { key };
            assert_eq!(get(&map, &key.to_be_bytes()), Some(Offset(newest)));
        }
    }
}
