//! The conditions of the records page, for `ottla consume --where`.

use std::collections::BTreeMap;

use records::Record;

use super::compare::{self, Seen};
use super::condition::{self, Condition};
use super::decoded::Decoded;
use super::part::{Decoder, Part};

/// A condition on fields, and what it has seen of them.
pub struct RecordSelection {
    condition: Condition,
    seen: BTreeMap<String, Seen>,
}

impl RecordSelection {
    /// Parses a condition such as `amount > 100 and key == "x"`.
    ///
    /// # Errors
    /// What was expected where.
    pub fn parse(text: &str) -> Result<Self, String> {
        let condition = condition::parse(text)?.ok_or("it is empty")?;
        Ok(Self { condition, seen: BTreeMap::new() })
    }

    /// Whether a record meets the condition. Data with a schema must already be decoded to JSON.
    pub fn matches(&mut self, record: &Record) -> bool {
        let parts =
            [&record.key, &record.value].map(|bytes| Some(Part::new(bytes.as_ref()?, Decoder::Automatic)));
        compare::holds(&self.condition, &Decoded { record: record.clone(), parts }, &mut self.seen)
    }

    /// A remark on each field that could not be compared in any record so far.
    pub fn remarks(&self) -> impl Iterator<Item = String> {
        self.seen.iter().filter_map(|(field, seen)| match seen {
            Seen::Absent => Some(format!("no record had the field {field}")),
            Seen::OtherType => {
                Some(format!("the field {field} never had the type of the value that it is compared with"))
            }
            Seen::Compared => None,
        })
    }
}
