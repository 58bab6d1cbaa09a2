//! Calls of command line programs as data: a YAML list of steps, each a call and its expected output. The checks of
//! Kafka's tools and of `ottla` use this format.

use std::collections::BTreeMap;
use std::path::Path;

use anyhow::{Context as _, Result, ensure};
use serde::Deserialize;
use serde_json::Value;

use crate::harness::yaml;

/// One call.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Step {
    /// The check's name, prefixed with its group: `group: text`.
    pub name: String,
    /// The program, or the first words of the command.
    pub tool: String,
    /// Arguments, separated by spaces.
    pub args: String,
    /// Standard input.
    #[serde(default)]
    pub input: String,
    /// The expected exit code.
    #[serde(default)]
    exit: i32,
    /// Texts that must be printed. Runs of whitespace count as one space.
    #[serde(default)]
    shows: Vec<String>,
    /// Texts that must not be printed.
    #[serde(default)]
    hides: Vec<String>,
    /// Expectations for standard output alone.
    stdout: Option<Stdout>,
}

/// Expectations for standard output.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct Stdout {
    /// The number of lines.
    lines: Option<usize>,
    /// Expected values in one or more JSON documents, by JSON pointer. A pointer starts with the index of the document.
    json: Option<BTreeMap<String, Value>>,
}

impl Step {
    /// The steps of a file.
    pub fn read(path: &Path) -> Result<Vec<Step>> {
        let text = std::fs::read_to_string(path).with_context(|| path.display().to_string())?;
        yaml::from_str(&text).with_context(|| path.display().to_string())
    }

    /// Checks a call whose standard output and standard error are separate.
    pub fn check_streams(&self, exit: i32, stdout: &str, stderr: &str) -> Result<()> {
        self.check_text(exit, &format!("{stdout}{stderr}"))?;
        let Some(expected) = &self.stdout else { return Ok(()) };
        if let Some(lines) = expected.lines {
            let found = stdout.lines().count();
            ensure!(found == lines, "{found} lines instead of {lines}:\n{stdout}");
        }

        if let Some(values) = &expected.json {
            let documents = serde_json::Deserializer::from_str(stdout).into_iter::<Value>();
            let documents: Value = documents
                .collect::<Result<_, _>>()
                .with_context(|| format!("standard output is not JSON:\n{stdout}"))?;
            for (pointer, value) in values {
                let found = documents.pointer(pointer);
                ensure!(found == Some(value), "{pointer} is {found:?} instead of {value}:\n{stdout}");
            }
        }
        Ok(())
    }

    /// Checks a call whose output streams are merged.
    pub fn check(&self, exit: i32, printed: &str) -> Result<()> {
        ensure!(self.stdout.is_none(), "the step checks standard output, but this tool's streams are merged");
        self.check_text(exit, printed)
    }

    fn check_text(&self, exit: i32, printed: &str) -> Result<()> {
        let words = |text: &str| text.split_whitespace().collect::<Vec<_>>().join(" ");
        let shown = words(printed);
        ensure!(exit == self.exit, "exit code {exit} instead of {}:\n{printed}", self.exit);
        for text in &self.shows {
            ensure!(shown.contains(&words(text)), "the output lacks '{text}':\n{printed}");
        }
        for text in &self.hides {
            ensure!(!shown.contains(&words(text)), "the output contains '{text}':\n{printed}");
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn exit_code_and_texts_are_checked() {
        let step: Step =
            yaml::from_str("{name: n, tool: t, args: '', shows: ['a b'], hides: [c]}").expect("a step");
        assert!(step.check(0, "x a\n   b y").is_ok());
        assert!(step.check(1, "a b").is_err(), "exit code");
        assert!(step.check(0, "a").is_err(), "missing text");
        assert!(step.check(0, "a b c").is_err(), "text that must not be there");
    }

    #[test]
    fn standard_output_is_checked_separately() {
        let step: Step =
            yaml::from_str("{name: n, tool: t, args: '', stdout: {lines: 2, json: {/0/a: [1], /1/b: x}}}")
                .expect("a step");
        let good = "{\"a\": [1]}\n{\"b\": \"x\"}\n";
        assert!(step.check_streams(0, good, "a hint\n").is_ok());
        assert!(step.check_streams(0, "{\"a\": [1]} {\"b\": \"x\"}\n", "").is_err(), "lines");
        assert!(step.check_streams(0, "{\"a\": [2]}\n{\"b\": \"x\"}\n", "").is_err(), "another value");
        assert!(step.check_streams(0, "a\nb\n", "").is_err(), "no JSON");
        assert!(step.check(0, good).is_err(), "one stream only");
    }
}
