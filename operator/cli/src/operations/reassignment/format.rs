//! The text that `kafka-reassign-partitions` reads and writes: a plan, a list of topics to move, or the tool's printed
//! output with plans under its headings. This module does no I/O.

use std::collections::{BTreeMap, BTreeSet};

use model::{NodeId, PartitionIndex, TopicPartition};
use serde_json::{Value, json};

/// The only version of the format.
const VERSION: i64 = 1;
/// Lets the broker choose the log directory.
const ANY_LOG_DIR: &str = "any";
/// The heading that Kafka's tool prints above the current assignment, with `--generate` and with `--execute`.
const CURRENT_HEADING: &str = "Current partition replica assignment";
/// What Kafka's tool prints above the plan that `--generate` makes.
const PROPOSED_HEADING: &str = "Proposed partition reassignment configuration";
/// The most JSON objects (one per partition) and values in a file. They bound the memory for parsing it.
const OBJECTS_MAX: usize = 200_000;
const VALUES_MAX: usize = 2_500_000;
/// The most replicas of a partition: a replication factor is 16 bits wide.
const REPLICAS_MAX: usize = i16::MAX as usize;
/// How much of an invalid entry an error quotes.
const EXCERPT_CHARS: usize = 120;

/// The replicas of partitions, the preferred leader first.
pub type Assignment = BTreeMap<TopicPartition, Vec<NodeId>>;
/// The paths of the log directories of replicas, by broker.
pub type LogDirs = BTreeMap<NodeId, BTreeMap<TopicPartition, String>>;

/// The target assignment of partitions.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Target {
    pub replicas: Assignment,
    /// Only of replicas whose directory is not `any`.
    pub log_dirs: LogDirs,
}

/// What a file lists.
#[derive(Debug, PartialEq, Eq)]
pub enum Content {
    Plan(Target),
    Topics(Vec<String>),
}

/// A file that is valid JSON of a known kind.
#[derive(Debug, PartialEq, Eq)]
pub struct Parsed {
    pub content: Content,
    /// The heading of Kafka's tool above the content.
    pub heading: Option<&'static str>,
    /// An error for each invalid entry. The content must not be used unless this is empty.
    pub problems: Vec<String>,
}

/// A plan as Kafka's tool writes it.
pub fn print(target: &Target) -> Value {
    let partition = |(tp, replicas): (&TopicPartition, &Vec<NodeId>)| {
        let log_dir = |id| target.log_dirs.get(id).and_then(|paths| paths.get(tp)).map(String::as_str);
        json!({
            "topic": tp.topic,
            "partition": tp.partition.0,
            "replicas": replicas.iter().map(|id| id.0).collect::<Vec<_>>(),
            "log_dirs": replicas.iter().map(|id| log_dir(id).unwrap_or(ANY_LOG_DIR)).collect::<Vec<_>>(),
        })
    };
    json!({"version": VERSION, "partitions": target.replicas.iter().map(partition).collect::<Vec<_>>()})
}

fn too_many() -> String {
    format!("the file has more than the limit of {OBJECTS_MAX} entries; split it")
}

/// The JSON object in text whose lines end in LF, and the heading above it.
pub fn document(text: &str) -> Result<(Value, Option<&'static str>), String> {
    if text.matches('{').count() > OBJECTS_MAX + 1 {
        return Err(too_many());
    }
    if text.bytes().filter(|byte| matches!(byte, b',' | b'[')).count() > VALUES_MAX {
        return Err(format!("the file has more than the limit of {VALUES_MAX} JSON values; split it"));
    }
    let Document { json, heading, .. } = choose(documents(text)?)?;
    if json.get("version").is_some_and(|version| version.as_i64() != Some(VERSION)) {
        return Err(format!("\"version\" is {}, but must be {VERSION}", excerpt(&json["version"])));
    }
    Ok((json, heading))
}

/// Parses text whose lines end in LF.
pub fn parse(text: &str) -> Result<Parsed, String> {
    let (json, heading) = document(text)?;
    let mut problems = Vec::new();
    let content = match (&json["partitions"], &json["topics"]) {
        (Value::Array(entries), _) | (_, Value::Array(entries)) if entries.len() > OBJECTS_MAX => {
            return Err(too_many());
        }
        (Value::Array(entries), _) => Content::Plan(target(entries, &mut problems)),
        (Value::Null, Value::Array(entries)) => Content::Topics(topics(entries, &mut problems)),
        _ => return Err("the JSON object has neither a list \"partitions\" nor a list \"topics\"".to_owned()),
    };
    Ok(Parsed { content, heading, problems })
}

/// A JSON object in a file.
struct Document {
    json: Value,
    line: usize,
    heading: Option<&'static str>,
}

/// The JSON objects that start a line. Other lines are headings, messages and logs of Kafka's tool.
fn documents(text: &str) -> Result<Vec<Document>, String> {
    let mut documents = Vec::new();
    let mut rest = text;
    let mut line = 1;
    let mut heading = None;
    while !rest.is_empty() {
        let start = rest.trim_start_matches([' ', '\t']);
        if start.starts_with('{') {
            let mut values = serde_json::Deserializer::from_str(start).into_iter::<Value>();
            let Some(json) = values.next() else { break };
            let json = json.map_err(|error| {
                let message = error.to_string();
                let reason = message.split(" at line ").next().unwrap_or_default();
                format!("not JSON: {reason} at line {}, column {}", line + error.line() - 1, error.column())
            })?;
            documents.push(Document { json, line, heading: heading.take() });

            let (consumed, after) = start.split_at(values.byte_offset());
            line += consumed.matches('\n').count();
            rest = after;
            continue;
        }

        let (other, after) = start.split_once('\n').unwrap_or((start, ""));
        // A misplaced bracket must not silently drop the entries after it.
        if other.contains("\"topic\"") {
            return Err(format!(
                "line {line} has an entry outside the JSON object {{\"partitions\":[...]}}; check the brackets"
            ));
        }

        heading =
            [CURRENT_HEADING, PROPOSED_HEADING].into_iter().find(|known| other.contains(known)).or(heading);
        rest = after;
        line += 1;
    }

    if heading == Some(PROPOSED_HEADING) {
        return Err(format!("no plan follows the heading '{PROPOSED_HEADING}'"));
    }
    Ok(documents)
}

/// The only document, or the proposed plan in the output of `--generate`.
fn choose(mut documents: Vec<Document>) -> Result<Document, String> {
    if documents.iter().any(|document| document.heading == Some(PROPOSED_HEADING)) {
        documents.retain(|document| document.heading != Some(CURRENT_HEADING));
    }
    if let [first, second, ..] = documents.as_slice() {
        return Err(format!(
            "the file has several JSON objects, at lines {} and {}; keep only the one to use",
            first.line, second.line
        ));
    }
    documents.pop().ok_or_else(|| "not JSON: no line starts with '{'".to_owned())
}

fn target(entries: &[Value], problems: &mut Vec<String>) -> Target {
    let mut target = Target::default();
    for (index, entry) in entries.iter().enumerate() {
        let Some((tp, replicas)) = partition(entry) else {
            let form = r#"{"topic":"orders","partition":0,"replicas":[1,2]}"#;
            problems.push(format!("entry {} does not have the form {form}: {}", index + 1, excerpt(entry)));
            continue;
        };

        if replicas.len() > REPLICAS_MAX {
            problems.push(format!("{tp} has more than the limit of {REPLICAS_MAX} replicas"));
            continue;
        }
        if replicas.is_empty() {
            problems.push(format!("{tp} has no replicas"));
        }

        let mut seen = BTreeSet::new();
        let repeated: BTreeSet<&NodeId> = replicas.iter().filter(|id| !seen.insert(**id)).collect();
        problems.extend(repeated.into_iter().map(|id| format!("{tp} lists broker {id} more than once")));

        match log_dirs(entry, replicas.len()) {
            Ok(paths) => {
                for (id, path) in replicas.iter().zip(paths).filter(|(_, path)| *path != ANY_LOG_DIR) {
                    target.log_dirs.entry(*id).or_default().insert(tp.clone(), path.to_owned());
                }
            }
            Err(reason) => problems.push(format!("{tp} {reason}")),
        }

        if target.replicas.insert(tp.clone(), replicas).is_some() {
            problems.push(format!("{tp} is listed more than once"));
        }
    }
    target
}

fn partition(entry: &Value) -> Option<(TopicPartition, Vec<NodeId>)> {
    let number = |value: &Value| i32::try_from(value.as_i64()?).ok();
    let replicas = entry["replicas"].as_array()?.iter().map(|id| number(id).map(NodeId));
    let tp = TopicPartition::new(topic(entry)?, PartitionIndex(number(&entry["partition"])?));
    Some((tp, replicas.collect::<Option<Vec<_>>>()?))
}

/// The name in an entry, unless it is longer than a topic's can be.
fn topic(entry: &Value) -> Option<&str> {
    const NAME_BYTES_MAX: usize = 249;
    entry["topic"].as_str().filter(|name| name.len() <= NAME_BYTES_MAX)
}

/// The log directories of an entry, one per replica; empty if it omits them.
fn log_dirs(entry: &Value, replica_count: usize) -> Result<Vec<&str>, String> {
    let paths = match &entry["log_dirs"] {
        Value::Null => return Ok(Vec::new()),
        Value::Array(paths) => paths.iter().map(Value::as_str).collect::<Option<Vec<_>>>(),
        _ => None,
    };
    match paths {
        Some(paths) if paths.len() == replica_count => Ok(paths),
        _ => Err(format!(
            "must have one path or \"{ANY_LOG_DIR}\" in \"log_dirs\" for each replica ({replica_count}), not {}",
            excerpt(&entry["log_dirs"])
        )),
    }
}

fn topics(entries: &[Value], problems: &mut Vec<String>) -> Vec<String> {
    let mut names = BTreeSet::new();
    for (index, entry) in entries.iter().enumerate() {
        match topic(entry) {
            Some(name) => names.extend([name.to_owned()]),
            None => {
                let form = r#"{"topic":"orders"}"#;
                problems.push(format!(
                    "entry {} does not have the form {form}: {}",
                    index + 1,
                    excerpt(entry)
                ));
            }
        }
    }
    names.into_iter().collect()
}

fn excerpt(value: &Value) -> String {
    let text = value.to_string();
    match text.char_indices().nth(EXCERPT_CHARS) {
        Some((end, _)) => format!("{}...", &text[..end]),
        None => text,
    }
}

// The explicit path also works when the fuzz target includes this file.
#[cfg(test)]
#[path = "format/tests.rs"]
mod tests;
