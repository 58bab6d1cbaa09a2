//! A plan as text, Markdown and JSON. The same input gives the same bytes.
//!
//! Names come from an unreviewed change. They can neither start a line, nor become markup, a link or a mention.

use std::fmt::Write;

use serde_json::{Value, json};

use crate::{Backup, Change, Class, Plan};

/// The size limit of the Markdown report. GitHub rejects a longer comment.
pub const MARKDOWN_BYTES_MAX: usize = 65_536;

/// What no offline plan knows.
const NOT_CHECKED: [&str; 6] = [
    "drift",
    "topics and clients without a manifest",
    "bytes to move",
    "the health of a backup",
    "earlier schema versions",
    concat!("an operator other than ", env!("CARGO_PKG_VERSION")),
];

/// The plan as text: one line for each change, and a summary.
pub fn text(plan: &Plan) -> String {
    const SUBJECT_WIDTH_MAX: usize = 60;
    let class_width = plan.changes.iter().map(|change| change.class.name().len()).max().unwrap_or(0);
    let subject_width =
        plan.changes.iter().map(|change| change.subject.len()).max().unwrap_or(0).min(SUBJECT_WIDTH_MAX);

    let mut text = String::new();
    for change in &plan.changes {
        let class = change.class.name();
        let subject = one_line(&change.subject);
        let _ = writeln!(
            text,
            "{class:class_width$}  {subject:subject_width$}  {}",
            one_line(&consequence(change))
        );
    }

    if !plan.changes.is_empty() {
        text.push('\n');
    }
    text + &summary(plan) + "\n" + &footer(plan).join("\n") + "\n"
}

/// The plan as a Markdown table of at most [`MARKDOWN_BYTES_MAX`]. The least serious lines that do
/// not fit are dropped and counted.
pub fn markdown(plan: &Plan) -> String {
    /// The space that is kept for the sentence about the dropped lines.
    const RESERVED_BYTES: usize = 500;

    let footer = footer(plan).join("\n\n");
    let mut markdown = format!("### Ottla plan\n\n{}\n", summary(plan));
    if !plan.changes.is_empty() {
        markdown += "\n| Class | Object | Consequence |\n|---|---|---|\n";
    }

    for (index, change) in plan.changes.iter().enumerate() {
        let emphasis = if change.class <= Class::Irreversible { "**" } else { "" };
        let class = change.class.name();
        let row = format!(
            "| {emphasis}{class}{emphasis} | {} | {} |\n",
            code(&change.subject),
            code(&consequence(change))
        );

        if markdown.len() + row.len() + footer.len() + RESERVED_BYTES > MARKDOWN_BYTES_MAX {
            let _ = writeln!(
                markdown,
                "\nNot shown: {}. `-o text` has all lines.",
                counts(&plan.changes[index..])
            );
            break;
        }
        markdown += &row;
    }
    format!("{markdown}\n{footer}\n")
}

/// The plan as one JSON object, which docs/reference/plans.md describes.
pub fn json(plan: &Plan) -> Value {
    let count =
        |class: Class| (class.name(), plan.changes.iter().filter(|change| change.class == class).count());
    json!({
        "changes": Value::from_iter(plan.changes.iter().map(change_json)),
        "counts": Value::from_iter(Class::ALL.map(count)),
        "notes": plan.notes,
        "notChecked": NOT_CHECKED,
    })
}

fn change_json(change: &Change) -> Value {
    let backup = change.backup.map(|backup| match backup {
        Backup::Covered { .. } => "Covered",
        Backup::NotCovered => "NotCovered",
        Backup::Unknown => "Unknown",
    });

    json!({
        "class": change.class.name(),
        "reason": change.reason,
        "kind": change.kind,
        "namespace": change.namespace,
        "name": change.name,
        "subject": change.subject,
        "field": change.field,
        "file": change.file,
        "line": change.line,
        "message": change.message,
        "backup": backup,
        "pods": change.pods,
    })
}

/// The message, with the backup of a loss, or the field and line of a refusal.
fn consequence(change: &Change) -> String {
    let Change { message, field, file, line, .. } = change;
    match change.backup {
        None if change.class != Class::Refused => message.clone(),
        None if field.is_empty() => format!("{message} ({file}:{line})"),
        None => format!("{field}: {message} ({file}:{line})"),
        Some(Backup::Covered { kept_ms: Some(kept_ms) }) => {
            format!("{message}; the backup covers this for at least {}", duration(kept_ms))
        }
        Some(Backup::Covered { kept_ms: None }) => format!("{message}; the backup stays in its bucket"),
        Some(Backup::NotCovered) => format!("{message}; no backup covers this"),
        Some(Backup::Unknown) => format!("{message}; whether a backup covers this is not known"),
    }
}

fn summary(plan: &Plan) -> String {
    if plan.changes.is_empty() {
        "No changes.".to_owned()
    } else {
        format!("Changes: {}.", counts(&plan.changes))
    }
}

fn footer(plan: &Plan) -> Vec<String> {
    plan.notes.iter().cloned().chain([format!("Not checked: {}.", NOT_CHECKED.join(", "))]).collect()
}

/// The number of lines in each class, such as `1 data-loss, 2 safe`. The changes must be sorted by
/// class.
fn counts(changes: &[Change]) -> String {
    let classes = changes.chunk_by(|one, other| one.class == other.class);
    Vec::from_iter(classes.map(|same| format!("{} {}", same.len(), same[0].class.name()))).join(", ")
}

/// Escapes the characters that break, colour, hide or reorder a line, and shortens a very long one.
pub fn one_line(text: &str) -> String {
    const BYTES_MAX: usize = 4000;

    let mut line = String::with_capacity(text.len().min(BYTES_MAX));
    for character in text.chars() {
        let is_invisible = matches!(character, '\u{200b}'..='\u{200f}' | '\u{2028}'..='\u{202e}' | '\u{2060}'..='\u{2069}' | '\u{feff}');
        if line.len() >= BYTES_MAX {
            return line + "...";
        } else if character.is_control() || is_invisible {
            line.extend(character.escape_default());
        } else {
            line.push(character);
        }
    }
    line
}

/// A code span in a table cell, in which neither GitHub nor GitLab interprets anything.
fn code(text: &str) -> String {
    // Renderers disagree on a backslash before an escaped pipe.
    let text = one_line(text).replace("\\|", "\\ |").replace('|', "\\|");

    let longest_run = text.split(|character| character != '`').map(str::len).max().unwrap_or(0);
    let fence = "`".repeat(longest_run + 1);
    let padding = if longest_run > 0 { " " } else { "" };
    format!("{fence}{padding}{text}{padding}{fence}")
}

/// The first names of a list, and the number of the others.
pub(crate) fn listed(names: impl IntoIterator<Item = String>) -> String {
    const NAMES_MAX: usize = 20;

    let mut names = names.into_iter();
    let first = Vec::from_iter(names.by_ref().take(NAMES_MAX)).join(", ");
    match names.count() {
        0 => first,
        more => format!("{first} and {more} more"),
    }
}

/// A config value with its unit, if the key has one.
pub(crate) fn config_value(key: &str, value: &str) -> String {
    const SIZES: [(i64, &str); 5] =
        [(1 << 40, "TiB"), (1 << 30, "GiB"), (1 << 20, "MiB"), (1 << 10, "KiB"), (1, "B")];

    match value.parse::<i64>() {
        Ok(-1) if key.contains("retention.") => "unlimited".to_owned(),
        Ok(number @ 1..) if key.ends_with(".ms") => duration(number),
        Ok(number @ 1..) if key.ends_with(".bytes") => in_largest_unit(number, &SIZES),
        _ if value.trim().is_empty() => "empty".to_owned(),
        _ => value.to_owned(),
    }
}

fn duration(milliseconds: i64) -> String {
    in_largest_unit(
        milliseconds,
        &[(86_400_000, "d"), (3_600_000, "h"), (60_000, "min"), (1000, "s"), (1, "ms")],
    )
}

/// A number in the largest unit that divides it. Nothing is rounded, so that two different values
/// never look equal.
fn in_largest_unit(number: i64, units: &[(i64, &str)]) -> String {
    let (size, unit) = units.iter().find(|(size, _)| number % size == 0).expect("the last unit is 1");
    format!("{} {unit}", number / size)
}
