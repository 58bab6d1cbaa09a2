//! What a report has collected so far, and what it could not. It is in memory, and not yet free of secrets.

use std::collections::BTreeMap;

use review::redact::{FieldFilter, outline_java_log};
use serde_json::Value;

/// How much of the end of each log is kept.
pub const LOG_BYTES_MAX: usize = 2 << 20;
/// The limit of all logs and metrics together.
const TEXT_BYTES_MAX: usize = 256 << 20;

#[derive(Default)]
pub struct Collection {
    /// By their paths in the archive.
    pub files: BTreeMap<String, Content>,
    /// What is missing, and why.
    pub gaps: Vec<(String, String)>,
    /// It has been applied to all JSON in `files`.
    pub fields: FieldFilter,
    text_bytes: usize,
}

pub enum Content {
    Json(Value),
    /// A cluster's summary. It is rendered after the filters, because wrapping a line could split a password.
    Status(Value),
    Text(String),
}

/// Which program has written a log.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum LogWriter {
    Ottla,
    Connect,
}

impl Collection {
    pub fn add_gap(&mut self, what: &str, cause: &str) {
        self.gaps.push((what.to_owned(), cause.to_owned()));
    }

    pub fn add_json(&mut self, path: &str, outcome: Result<Value, String>) {
        match outcome {
            Ok(mut value) => {
                self.fields.apply(&mut value);
                self.files.insert(path.to_owned(), Content::Json(value));
            }
            Err(cause) => self.add_gap(path, &cause),
        }
    }

    pub fn add_status(&mut self, path: &str, mut summary: Value) {
        self.fields.apply(&mut summary);
        self.files.insert(path.to_owned(), Content::Status(summary));
    }

    pub fn add_text(&mut self, path: &str, outcome: Result<String, String>) {
        match outcome {
            Ok(text) if self.text_bytes + text.len() > TEXT_BYTES_MAX => {
                self.add_gap(
                    path,
                    &format!("a report holds at most {} MiB of logs and metrics", TEXT_BYTES_MAX >> 20),
                );
            }
            Ok(text) => {
                self.text_bytes += text.len();
                self.files.insert(path.to_owned(), Content::Text(text));
            }
            Err(cause) => self.add_gap(path, &cause),
        }
    }

    pub fn add_log(&mut self, path: &str, writer: LogWriter, mut outcome: Result<String, String>) {
        if writer == LogWriter::Connect
            && let Ok(log) = &mut outcome
        {
            *log = outline_java_log(log);
            self.add_gap(&format!("the messages in {path}"), "Connect's plugins can log records and secrets");
        }
        self.add_text(path, outcome.map(last_lines));
    }
}

/// Keeps only whole lines: the filters would not recognise half a password.
fn last_lines(log: String) -> String {
    if log.len() <= LOG_BYTES_MAX {
        return log;
    }
    let tail = &log[log.floor_char_boundary(log.len() - LOG_BYTES_MAX)..];
    let lines = tail.split_once('\n').map_or("", |(_, lines)| lines);
    format!("[earlier lines are left out]\n{lines}")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_long_log_keeps_its_last_whole_lines() {
        let log = format!("password={}\nlast\n", "é".repeat(LOG_BYTES_MAX));
        assert_eq!(last_lines(log), "[earlier lines are left out]\nlast\n");
    }
}
