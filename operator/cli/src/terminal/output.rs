//! Prints a view in the requested output format.

use std::io::Write;
use std::time::Duration;

pub use admin::counted;
use admin::terminal::printable_json;
use clap::{Args, ValueEnum};
use local::Signals;
use serde_json::{Value, json};

use crate::terminal::failure::CommandError;

/// The `apiVersion` of JSON and YAML output, whose fields are a stable interface.
pub const API_VERSION: &str = "cli.ottla.dev/v1alpha1";

/// An output format.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
pub enum Format {
    /// A table
    #[default]
    Table,
    /// A table with more columns
    Wide,
    /// One JSON document
    Json,
    /// One YAML document
    Yaml,
    /// Kind and name, one per line
    Name,
    /// One JSON object per line
    Jsonl,
}

/// The output options.
#[derive(Clone, Copy, Debug, Args)]
pub struct OutputArgs {
    /// Output format
    #[arg(short, long, value_enum, default_value_t)]
    pub output: Format,
    /// Omit the header line of tables
    #[arg(long)]
    pub no_headers: bool,
}

/// A list of items of one kind to print.
pub struct View {
    /// The kind of each item, such as `Topic`.
    pub kind: &'static str,
    /// Column names.
    pub columns: &'static [&'static str],
    /// More columns for `wide`.
    pub wide_columns: &'static [&'static str],
    /// The items.
    pub rows: Vec<Row>,
}

/// One item of a view.
pub struct Row {
    /// Its name.
    pub name: String,
    /// A cell for each column, wide ones included.
    pub cells: Vec<String>,
    /// All of its fields, for JSON and YAML.
    pub json: Value,
}

/// Prints a view to standard output.
pub fn print(view: &View, args: OutputArgs) -> Result<(), CommandError> {
    print_with(view, args, &json!({}))
}

/// The same; a JSON or YAML document also gets the fields of `more`.
pub fn print_with(view: &View, args: OutputArgs, more: &Value) -> Result<(), CommandError> {
    let list = || {
        let items = Vec::from_iter(view.rows.iter().map(|row| &row.json));
        let mut list =
            json!({"apiVersion": API_VERSION, "kind": format!("{}List", view.kind), "items": items});
        more.as_object().into_iter().flatten().for_each(|(key, value)| list[key] = value.clone());
        list
    };
    match args.output {
        Format::Table => write(&table(view.columns, &view.rows, args.no_headers)),
        Format::Wide => {
            let columns: Vec<&str> = view.columns.iter().chain(view.wide_columns).copied().collect();
            write(&table(&columns, &view.rows, args.no_headers))
        }
        Format::Json => write(&printable_json(&format!("{:#}\n", list()))),
        Format::Yaml => {
            let text = api::to_yaml(&list());
            write(
                &text.map_err(|error| {
                    CommandError::new(format!("cannot print YAML: {error}; use -o json"), "")
                })?,
            )
        }
        Format::Name => {
            let kind = view.kind.to_ascii_lowercase();
            write(&view.rows.iter().map(|row| format!("{kind}/{}\n", row.name)).collect::<String>())
        }
        Format::Jsonl => {
            write(&view.rows.iter().map(|row| printable_json(&format!("{}\n", row.json))).collect::<String>())
        }
    }
}

/// Formats a table with padded columns.
pub fn table(columns: &[&str], rows: &[Row], no_headers: bool) -> String {
    let header: Vec<String> = columns.iter().map(|name| (*name).to_owned()).collect();
    let mut lines: Vec<&[String]> = Vec::new();
    if !no_headers {
        lines.push(&header);
    }

    lines.extend(rows.iter().map(|row| &row.cells[..columns.len()]));
    let width = |index: usize| lines.iter().map(|line| line[index].chars().count()).max().unwrap_or(0);
    let widths: Vec<usize> = (0..columns.len()).map(width).collect();
    let mut text = String::new();
    for line in lines {
        let cells: Vec<String> =
            line.iter().zip(&widths).map(|(cell, width)| format!("{cell:width$}")).collect();
        text.push_str(cells.join("   ").trim_end());
        text.push('\n');
    }
    text
}

/// Writes to standard output. A closed pipe ends the command silently, as with other Unix filters.
pub fn write(text: &str) -> Result<(), CommandError> {
    write_bytes(text.as_bytes())
}

/// Like [`write`], for bytes.
pub fn write_bytes(bytes: &[u8]) -> Result<(), CommandError> {
    let mut stdout = std::io::stdout().lock();
    let written = stdout.write_all(bytes).and_then(|()| stdout.flush());
    written.map_err(|error| match error.kind() {
        std::io::ErrorKind::BrokenPipe => CommandError::broken_pipe(),
        kind => {
            let next = if kind == std::io::ErrorKind::StorageFull { "df -h" } else { "" };
            CommandError::new(format!("cannot write to standard output: {error}"), next)
        }
    })
}

/// Like [`write_bytes`], but a signal ends the command even if the reader has stopped reading. After an error, only a part
/// of the bytes may be written.
pub async fn write_until_signal(bytes: Vec<u8>, signals: &mut Signals) -> Result<(), CommandError> {
    write_unless_interrupted(bytes, signals).await.unwrap_or(Err(CommandError::broken_pipe()))
}

/// Like [`write_until_signal`], but returns `None` after the signal.
pub async fn write_unless_interrupted(
    bytes: Vec<u8>,
    signals: &mut Signals,
) -> Option<Result<(), CommandError>> {
    /// A write that ends within this time leaves a signal to the caller, so that no record is left half written.
    const UNINTERRUPTED: Duration = Duration::from_millis(500);

    if bytes.is_empty() {
        return Some(Ok(()));
    }

    let writing = tokio::task::spawn_blocking(move || write_bytes(&bytes));
    let interruption = async {
        tokio::time::sleep(UNINTERRUPTED).await;
        signals.next().await;
    };
    tokio::select! {
        biased;
        written = writing => Some(written.expect("a panic aborts the process")),
        () = interruption => None,
    }
}

/// Joins items as `a,b,c`, or returns `-` if there are none.
pub fn join<T: std::fmt::Display>(items: impl IntoIterator<Item = T>) -> String {
    let text = items.into_iter().map(|item| item.to_string()).collect::<Vec<_>>().join(",");
    if text.is_empty() { "-".to_owned() } else { text }
}

#[derive(Clone, Copy, Debug, Default, ValueEnum)]
pub enum SummaryFormat {
    /// Human-readable text
    #[default]
    Text,
    /// One JSON object on one line
    Json,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tables_are_aligned_and_the_header_is_optional() {
        let row = |name: &str, cells: &[&str]| Row {
            name: name.to_owned(),
            cells: cells.iter().map(|cell| (*cell).to_owned()).collect(),
            json: Value::Null,
        };
        let rows = [row("a", &["a", "10", "x"]), row("long", &["long", "2", "y"])];
        assert_eq!(table(&["NAME", "COUNT"], &rows, false), "NAME   COUNT\na      10\nlong   2\n");
        assert_eq!(table(&["NAME", "COUNT", "MORE"], &rows, true), "a      10   x\nlong   2    y\n");
    }
}
