//! What a search looks for, and what it returns of a match.

use std::collections::BTreeMap;

use records::Record;
use serde_json::{Value, json};

use super::compare::{Seen, holds};
use super::condition::field::Field;
use super::condition::{self, Condition};
use super::filter::Filter;
use super::reader::Reader;
use crate::call::Call;
use crate::error::{Kind, Result};

const PARAMETER_BYTES_MAX: usize = 1024;
/// How much of a key, a value or a field a list shows.
const PREVIEW_BYTES: usize = 400;

pub struct Query {
    pub reader: Reader,
    pub columns: Vec<Field>,
    /// Of the condition's fields.
    pub seen: BTreeMap<String, Seen>,
    /// Whether a match is only a partition and an offset, as an export needs.
    wants_places: bool,
    filter: Option<Filter>,
    condition: Option<Condition>,
}

impl Query {
    pub fn new(call: &Call<'_>, topic: &str) -> Result<Self> {
        let text = |parameter, what| match call.text(parameter) {
            text if text.len() <= PARAMETER_BYTES_MAX => Ok(text),
            _ => Err(Kind::Invalid
                .error(format!("The {what} is longer than {PARAMETER_BYTES_MAX} bytes. Shorten it."))),
        };
        let invalid = |what: &'static str, example: &'static str| {
            move |error| {
                Kind::Invalid
                    .error(format!("The {what} is not valid: {error}. Write it like this: {example}"))
            }
        };
        Ok(Self {
            filter: Filter::new(text("filter", "filter")?, call.text("in"), !call.text("regex").is_empty())?,
            condition: condition::parse(text("where", "condition")?)
                .map_err(invalid("condition", r#"amount > 100 and customer.id == "x""#))?,
            columns: condition::columns(text("columns", "list of columns")?)
                .map_err(invalid("list of columns", "amount, customer.id, header.source"))?,
            reader: Reader::new(call, topic)?,
            wants_places: !call.text("places").is_empty(),
            seen: BTreeMap::new(),
        })
    }

    pub fn takes_all(&self) -> bool {
        self.filter.is_none() && self.condition.is_none()
    }

    pub async fn matches(&mut self, record: &Record) -> bool {
        if self.takes_all() {
            return true;
        }
        let decoded = self.reader.decode(record.clone()).await;
        self.filter.as_ref().is_none_or(|filter| filter.matches(&decoded))
            && self.condition.as_ref().is_none_or(|condition| holds(condition, &decoded, &mut self.seen))
    }

    pub async fn row(&mut self, partition: i32, record: Record, transaction: Option<&str>) -> Value {
        if self.wants_places {
            return json!({"partition": partition, "offset": record.offset.to_string()});
        }
        let decoded = self.reader.decode(record).await;
        let mut row = decoded.shown(partition, PREVIEW_BYTES);
        row["cells"] = self.columns.iter().map(|field| decoded.cell(field, PREVIEW_BYTES)).collect();
        row["transaction"] = json!(transaction);
        row
    }
}
