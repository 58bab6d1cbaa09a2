//! `kafka-delete-records`.

use std::collections::BTreeMap;
use std::path::PathBuf;

use clap::Parser;
use env::machine::Machine;
use model::{Offset, PartitionIndex, TopicPartition};
use serde_json::Value;

use super::connection::Bootstrap;
use super::java::Exception;
use super::{Error, print_line};
use crate::operations::reassignment::{file, format};

/// The offset that stands for the high watermark.
const ALL_RECORDS: i64 = -1;

/// Delete the records before an offset in each listed partition.
#[derive(Debug, Parser)]
pub struct Options {
    #[command(flatten)]
    bootstrap: Bootstrap,
    /// {"partitions":[{"topic":"orders","partition":0,"offset":100}]}; the offset -1 deletes all records
    #[arg(long, value_name = "FILE")]
    offset_json_file: PathBuf,
}

pub async fn run(env: Machine, options: Options) -> Result<(), Error> {
    let client = options.bootstrap.client(env)?;
    let path = &options.offset_json_file;
    let before = file::read_text(path).and_then(|text| parse(&text));
    let before = before
        .map_err(|reason| Error::failed(format!("{}: {reason}; no record was deleted", path.display())))?;
    print_line("Executing records delete operation");

    let outcomes = client.delete_records(&before).await;
    print_line("Records delete operation completed:");
    for (partition, outcome) in outcomes {
        print_line(&match outcome {
            Ok(start) => format!("partition: {partition}\tlow_watermark: {start}"),
            Err(error) => format!("partition: {partition}\terror: {}", Exception::from(&error)),
        });
    }
    Ok(())
}

fn parse(text: &str) -> Result<BTreeMap<TopicPartition, Option<Offset>>, String> {
    let (json, _) = format::document(text)?;
    let entry = |entry: &Value| {
        let index = i32::try_from(entry["partition"].as_i64()?).ok()?;
        Some((
            TopicPartition::new(entry["topic"].as_str()?, PartitionIndex(index)),
            entry["offset"].as_i64()?,
        ))
    };

    let mut before = BTreeMap::new();
    let entries = json["partitions"].as_array().ok_or("the JSON object has no list \"partitions\"")?;
    for (index, json) in entries.iter().enumerate() {
        let form = r#"{"topic":"orders","partition":0,"offset":100}"#;
        let (partition, offset) =
            entry(json).ok_or_else(|| format!("entry {} does not have the form {form}", index + 1))?;
        if before.insert(partition.clone(), (offset != ALL_RECORDS).then_some(Offset(offset))).is_some() {
            return Err(format!("partition {partition} is listed twice"));
        }
    }
    Ok(before)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_offset_is_never_guessed() {
        let parsed = |entries: &str| {
            parse(&format!(r#"{{"partitions":[{entries}]}}"#))
                .map(|before| before.into_values().collect::<Vec<_>>())
        };
        assert_eq!(
            parsed(r#"{"topic":"a","partition":0,"offset":-1},{"topic":"a","partition":1,"offset":7}"#),
            Ok(vec![None, Some(Offset(7))])
        );
        for (entries, expected) in [
            (r#"{"topic":"a","partition":0}"#, "entry 1 does not have the form"),
            (r#"{"topic":"a","partition":0,"offset":"7"}"#, "entry 1 does not have the form"),
            (
                r#"{"topic":"a","partition":0,"offset":1},{"topic":"a","partition":0,"offset":2}"#,
                "a-0 is listed twice",
            ),
        ] {
            assert!(parsed(entries).unwrap_err().contains(expected), "{entries}");
        }
    }
}
