//! The offset checkpoint files of a log directory: a line `0` (the version), a line with the number of entries, then one
//! `topic partition offset` line per entry. An empty file has no entries.

use std::collections::BTreeMap;
use std::fmt::Write;
use std::path::Path;

use env::Env;
use model::{Offset, PartitionIndex, TopicPartition};

use crate::error::StorageError;
use crate::small_file::{self, FileError};

const VERSION: &str = "0";
/// Other tasks run after this many lines are formatted.
const LINES_PER_TURN: u32 = 256;

/// Which offset of each partition a file holds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OffsetCheckpoint {
    /// The offset up to which the log is flushed; recovery starts there.
    RecoveryPoint,
    /// The high watermarks.
    HighWatermark,
    /// The log start offsets that are not the base offset of a segment.
    LogStart,
    /// The first dirty offset of the log cleaner.
    Cleaner,
}

impl OffsetCheckpoint {
    /// All of them.
    pub const ALL: [Self; 4] = [Self::RecoveryPoint, Self::LogStart, Self::HighWatermark, Self::Cleaner];

    /// Kafka's name for the file.
    pub fn file_name(self) -> &'static str {
        match self {
            OffsetCheckpoint::RecoveryPoint => "recovery-point-offset-checkpoint",
            OffsetCheckpoint::HighWatermark => "replication-offset-checkpoint",
            OffsetCheckpoint::LogStart => "log-start-offset-checkpoint",
            OffsetCheckpoint::Cleaner => "cleaner-offset-checkpoint",
        }
    }

    /// Reads the file in the log directory `dir`. A missing file has no entries.
    ///
    /// A corrupt recovery point or log start checkpoint may be treated as empty (recovery then scans everything); a
    /// corrupt high watermark checkpoint may not.
    pub async fn read<E: Env>(
        self,
        env: &E,
        dir: &Path,
    ) -> Result<BTreeMap<TopicPartition, Offset>, FileError> {
        let path = dir.join(self.file_name());
        let text = small_file::read_text(env, &path).await?.unwrap_or_default();
        parse(&text).map_err(|reason| FileError::corrupt(&path, reason))
    }

    /// Replaces the file of the log directory `dir`.
    pub async fn write<E: Env>(
        self,
        env: &E,
        dir: &Path,
        offsets: &BTreeMap<TopicPartition, Offset>,
    ) -> Result<(), StorageError> {
        small_file::write(env, &dir.join(self.file_name()), to_text(offsets).await).await
    }
}

async fn to_text(offsets: &BTreeMap<TopicPartition, Offset>) -> String {
    let mut text = format!("{VERSION}\n{}\n", offsets.len());
    for (count, (TopicPartition { topic, partition }, offset)) in (1..).zip(offsets) {
        let _ = writeln!(text, "{topic} {partition} {offset}");
        if count % LINES_PER_TURN == 0 {
            records::pause().await;
        }
    }
    text
}

fn parse(text: &str) -> Result<BTreeMap<TopicPartition, Offset>, String> {
    let mut lines = text.lines();
    let Some(version) = lines.next() else { return Ok(BTreeMap::new()) };
    if version != VERSION {
        return Err(format!("unsupported version '{version}'"));
    }

    let count = lines.next().ok_or("the count of entries is missing")?;
    let count: usize = count.parse().map_err(|_| format!("'{count}' is not a count of entries"))?;

    let mut offsets = BTreeMap::new();
    let mut line_count = 0;
    for line in lines {
        let (partition, offset) =
            parse_entry(line).ok_or_else(|| format!("expected 'topic partition offset', found '{line}'"))?;
        offsets.insert(partition, offset);
        line_count += 1;
    }

    if line_count != count {
        return Err(format!("expected {count} entries, found {line_count}"));
    }
    Ok(offsets)
}

fn parse_entry(line: &str) -> Option<(TopicPartition, Offset)> {
    let mut words = line.split_ascii_whitespace();
    let topic = words.next()?;
    let partition = PartitionIndex(words.next()?.parse().ok()?);
    let offset = Offset(words.next()?.parse().ok()?);
    if words.next().is_some() {
        return None;
    }
    Some((TopicPartition::new(topic, partition), offset))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn to_text(offsets: &BTreeMap<TopicPartition, Offset>) -> String {
        sim_world::World::new(1).block_on(super::to_text(offsets))
    }

    #[test]
    fn the_text_is_kafkas() {
        let mut offsets = BTreeMap::new();
        assert_eq!(to_text(&offsets), "0\n0\n");
        offsets.insert(TopicPartition::new("b", PartitionIndex(0)), Offset(7));
        offsets.insert(TopicPartition::new("a.b-c", PartitionIndex(12)), Offset(i64::MAX));
        let text = to_text(&offsets);
        assert_eq!(text, "0\n2\na.b-c 12 9223372036854775807\nb 0 7\n");
        assert_eq!(parse(&text), Ok(offsets));
        assert_eq!(parse(""), Ok(BTreeMap::new()));
    }

    #[test]
    fn corruption_is_an_error() {
        for bad in [
            "1\n0\n",
            "0\n",
            "0\nx\n",
            "0\n-1\n",
            "0\n1\n",
            "0\n1\na 0\n",
            "0\n1\na 0 1 2\n",
            "0\n1\na 0 x\n",
            "0\n1\na x 1\n",
            "0\n0\na 0 1\n",
            "0\n2\na 0 1\n",
            "0\n1\na 0 1\n\n",
        ] {
            assert!(parse(bad).is_err(), "{bad:?}");
        }
        let whole = "0\n2\nabc 0 123\nabc 1 456\n";
        for length in 1..whole.len() - 4 {
            assert!(parse(&whole[..length]).is_err(), "{length}");
        }
    }
}
