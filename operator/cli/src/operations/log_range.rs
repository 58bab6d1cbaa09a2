//! The offsets that a partition has, and the remarks on positions outside them.

use std::collections::BTreeMap;

pub use admin::log_range::{LogRange, Position, look_up, ranges};
use model::{Offset, TopicPartition};

use crate::terminal::failure::note;
use crate::terminal::output::counted;

/// The most partitions whose remarks are printed; the others are counted.
const REMARKS_MAX: usize = 10;

/// Prints the remarks of `positions`, and returns their offsets.
pub fn report(positions: BTreeMap<TopicPartition, Position>) -> BTreeMap<TopicPartition, Offset> {
    let mut remarks = positions.iter().filter_map(|(partition, at)| Some((partition, at.remark.as_ref()?)));
    for (partition, remark) in remarks.by_ref().take(REMARKS_MAX) {
        note(&format!("partition {partition}: {remark}"));
    }
    if let count @ 1.. = remarks.count() {
        note(&format!("the start or end offset is also used for {}", counted(count, "more partition")));
    }
    positions.into_iter().map(|(partition, position)| (partition, position.offset)).collect()
}
