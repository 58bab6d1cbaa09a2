//! `ottla connectors offsets`.

use std::io::Read;
use std::path::{Path, PathBuf};

use admin::objects::items;
use clap::Args;
use serde_json::{Value, json};

use super::Query;
use super::show::printable;
use crate::terminal::failure::{CommandError, CommandResult, note};
use crate::terminal::output::{self, Row, View};

const FILE_BYTES_MAX: u64 = 16 << 20;

/// Show a connector's offsets, or change or reset those of a stopped connector.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  ottla connectors offsets orders -o json > offsets.json
  ottla connectors offsets orders --set offsets.json
  ottla connectors offsets orders --reset")]
pub struct Offsets {
    /// The connector
    name: String,
    /// Set the offsets in this file, or - for standard input, as -o json prints them; a null offset resets its partition
    #[arg(long, value_name = "FILE")]
    set: Option<PathBuf>,
    /// Delete all offsets, so that the connector starts over
    #[arg(long, conflicts_with = "set")]
    reset: bool,
    #[command(flatten)]
    query: Query,
}

pub async fn run(Offsets { name, set, reset, query }: Offsets) -> CommandResult {
    let desired = set.map(|path| {
        let next = query.target.command(&["offsets", &name, "-o", "json"]);
        parse(&read_limited(&path)?)
            .map_err(|error| CommandError::new(format!("{}: {error}", path.display()), next))
    });
    let desired = desired.transpose()?;
    let (session, live) = query.target.find(&name).await?;

    if reset || desired.is_some() {
        if live.state() != "STOPPED" {
            let state = live.state();
            let how = session.how_to_set(&live, "Stopped");
            return Err(CommandError::new(
                format!(
                    "connector '{name}' is {state}, and its offsets can change only while it is STOPPED: {how}"
                ),
                "",
            ));
        }

        if reset
            && crate::terminal::confirm::is_declined(&format!(
                "Delete all offsets of connector '{name}', so that it starts over?"
            ))
        {
            return Err(CommandError::new("no offset was changed", ""));
        }

        let changed = session.call(|| session.client.set_offsets(&name, desired.clone())).await;
        let message = changed.map_err(|mut failure| {
            if live.info.kind.as_deref() == Some("sink") && failure.message.contains("(HTTP 500)") {
                failure.message += &format!("; the workers' user needs Read and Delete on the connector's group, by default 'connect-{name}'");
            }
            failure
        })?;
        note(&printable(&message));
    }

    let offsets = session.call(|| session.client.offsets(&name)).await?;
    let rows = items(&offsets["offsets"]).iter().map(|entry| {
        let cells = ["partition", "offset"].map(|key| printable(&entry[key].to_string()));
        Row { name: cells[0].clone(), cells: cells.into(), json: entry.clone() }
    });
    let mut rows: Vec<Row> = rows.collect();
    rows.sort_by_key(|row| {
        (
            row.json["partition"]["kafka_topic"].to_string(),
            row.json["partition"]["kafka_partition"].as_i64(),
            row.name.clone(),
        )
    });
    output::print(
        &View { kind: "ConnectorOffset", columns: &["PARTITION", "OFFSET"], wide_columns: &[], rows },
        query.output,
    )?;
    Ok(0)
}

/// Reads a file, or standard input for `-`.
pub fn read_limited(path: &Path) -> Result<Vec<u8>, CommandError> {
    let read = || {
        let input: Box<dyn Read> =
            if path == "-" { Box::new(std::io::stdin()) } else { Box::new(std::fs::File::open(path)?) };
        let mut bytes = Vec::new();
        match input.take(FILE_BYTES_MAX + 1).read_to_end(&mut bytes)? as u64 {
            ..=FILE_BYTES_MAX => Ok(bytes),
            _ => Err(std::io::Error::other(format!("it is larger than {} MiB", FILE_BYTES_MAX >> 20))),
        }
    };
    read().map_err(|error| CommandError::new(format!("cannot read {}: {error}", path.display()), ""))
}

/// The body of a request, from this command's JSON or from that of the REST API.
fn parse(bytes: &[u8]) -> Result<Value, String> {
    let document: Value = serde_json::from_slice(bytes.strip_prefix(b"\xef\xbb\xbf").unwrap_or(bytes))
        .map_err(|error| format!("it is not JSON in UTF-8: {error}"))?;
    let entries = items(document.get("items").unwrap_or(&document["offsets"]));

    // Kafka Connect would take a missing offset for null, and reset the partition.
    let is_complete = |entry: &Value| {
        ["partition", "offset"]
            .iter()
            .all(|key| entry.get(key).is_some_and(|it| it.is_object() || it.is_null()))
    };

    match entries.iter().position(|entry| !is_complete(entry)) {
        Some(index) => {
            Err(format!("entry {} needs \"partition\" and \"offset\", each an object or null", index + 1))
        }
        None if entries.is_empty() => Err("it has no entries under \"items\" or \"offsets\"".to_owned()),
        None => Ok(json!({"offsets": entries})),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_an_explicit_null_resets_a_partition() {
        let entries =
            json!([{"partition": {"a": 1}, "offset": null}, {"partition": {}, "offset": {"lsn": i64::MAX}}]);
        for key in ["items", "offsets"] {
            assert_eq!(parse(json!({key: entries}).to_string().as_bytes()), Ok(json!({"offsets": entries})));
        }
        for text in ["", "[]", r#"{"items": []}"#, r#"{"items": [{"partition": {}, "ofset": {}}]}"#] {
            assert!(parse(text.as_bytes()).is_err(), "{text}");
        }
    }
}
