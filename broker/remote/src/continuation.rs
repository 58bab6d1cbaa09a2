//! Which of the records that were uploaded after a recovery point its restore includes.
//!
//! The point's own records always come first. Later objects are added only as far as they continue them: without a gap, in
//! the same history, and with every record as it was written. A copy that was compacted since may lack the point's values,
//! or the tombstones that deleted them.

use crate::{Entry, Head};

/// The `saved` head of a point, with the objects of the `live` head that continue it. `objects` are consecutive objects of
/// `live`, from the first one that ends at or after the end of `saved`.
///
/// Only the owner of the point's `generation` continues it. A later owner may have begun from an earlier point, so its
/// records follow this point's in some partitions and replace them in others.
pub fn continued(saved: &Head, live: &Head, objects: &[Entry], generation: u32) -> Head {
    let own_count = objects.iter().take_while(|object| object.writer.generation <= generation).count();
    let objects = &objects[..own_count];
    if objects.is_empty() && live.writer.generation > generation {
        return saved.clone();
    }
    if saved.objects.is_empty() {
        return after_empty_log(saved, live, objects);
    }

    let mut head = saved.clone();
    for object in continuing(saved, live, objects) {
        head.push(*object, &live.epochs);
        head.writer = head.writer.max(live.writer);
        head.was_compacted |= live.was_compacted;
    }

    assert!(head.log_start == saved.log_start && head.end() >= saved.end(), "a restore lacks saved records");
    head
}

/// A point without records has nothing to lose, so the live head counts as it is.
fn after_empty_log(saved: &Head, live: &Head, objects: &[Entry]) -> Head {
    if live.log_start < saved.log_start {
        return saved.clone();
    }

    let mut head = Head { pages: Vec::new(), objects: objects.to_vec(), ..live.clone() };
    head.epochs.truncate_to(head.end());
    head
}

fn continuing<'a>(saved: &Head, live: &Head, objects: &'a [Entry]) -> &'a [Entry] {
    let Some(first) = objects.first() else { return &[] };

    let last_offset = saved.end().plus(-1);
    let has_same_history = match live.epochs.epoch_at(last_offset) {
        Some(epoch) => saved.epochs.epoch_at(last_offset) == Some(epoch),
        None => live.epochs.latest() >= saved.epochs.latest(),
    };
    // An object keeps its start and its time of creation when an upload extends it.
    let same_start = saved.objects.iter().find(|object| object.start == first.start);
    let is_same_copy = same_start.is_some_and(|object| object.created == first.created);
    let was_truncated = live.protected_until != saved.protected_until;
    if !has_same_history || was_truncated && !is_same_copy {
        return &[];
    }

    let later = if first.end == saved.end() {
        &objects[1..]
    } else if first.start == saved.end() || same_start.is_some() {
        objects
    } else {
        return &[];
    };
    if is_same_copy {
        return later;
    }

    let uncompacted_count = later.iter().take_while(|object| object.last_crc != 0).count();
    &later[..uncompacted_count]
}
