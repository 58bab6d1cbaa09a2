//! The position of a search in each partition. It is text, because JavaScript's numbers cannot hold every offset.

use std::collections::BTreeMap;
use std::fmt;

/// Offsets by partition, written as `0:42,1:7`.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct Cursor(pub BTreeMap<i32, i64>);

impl std::str::FromStr for Cursor {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let entry = |entry: &str| {
            let (partition, offset) = entry.split_once(':')?;
            partition.parse().ok().zip(offset.parse().ok())
        };
        let entries: Option<_> = text.split_terminator(',').map(entry).collect();
        entries.map(Self).ok_or("The position of the search is not valid. Search again.")
    }
}

impl fmt::Display for Cursor {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.iter().try_for_each(|(partition, offset)| write!(formatter, "{partition}:{offset},"))
    }
}
