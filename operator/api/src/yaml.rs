//! YAML and JSON as kubectl reads them: bytes in, one tree of values with line numbers per document out.
//!
//! This module knows nothing of Kubernetes objects. `granit_parser` parses the syntax; encodings, concatenated JSON,
//! scalar types, aliases and merge keys follow kubectl, which reads YAML 1.1.

mod compose;
mod node;
mod scalar;
mod text;

use serde::de::DeserializeOwned;
use serde_json::Value;

pub(crate) use node::{Content, Entry, Node};

/// The limits of one file.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Limits {
    /// The size of the file, and of all its scalars with every alias expanded.
    pub(crate) bytes: usize,
    /// Keys, values and collections, with every alias expanded.
    pub(crate) values: usize,
    /// Collections within collections.
    pub(crate) depth: usize,
}

/// The limits of a manifest file (docs/reference/manifests.md).
pub(crate) const LIMITS: Limits = Limits { bytes: 32 << 20, values: 3_000_000, depth: 100 };

/// Why a file is not readable YAML.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct YamlError {
    /// The line, from 1.
    pub(crate) line: u64,
    pub(crate) message: String,
}

impl YamlError {
    fn new(line: u64, message: impl Into<String>) -> Self {
        Self { line, message: message.into() }
    }
}

/// The documents of a file, without the empty ones.
pub(crate) fn documents(bytes: &[u8], limits: Limits) -> Result<Vec<Node>, YamlError> {
    if bytes.len() > limits.bytes {
        let message = format!("the file is larger than the limit of {} MiB: split it", limits.bytes >> 20);
        return Err(YamlError::new(1, message));
    }

    let text = text::decode(bytes)?;
    let mut composer = compose::Composer::new(limits);
    let mut documents = Vec::new();
    let mut lines_before = 0;
    for stream in text::streams(&text) {
        composer.compose(stream, lines_before, &mut documents)?;
        lines_before += stream.matches('\n').count() as u64;
    }

    documents.retain(|document| !document.is_null());
    Ok(documents)
}

/// Like [`documents`], but continues after a faulty document at the next `---`.
pub(crate) fn readable_documents(bytes: &[u8], limits: Limits) -> (Vec<Node>, Vec<YamlError>) {
    const ERRORS_MAX: usize = 100;

    let first_error = match documents(bytes, limits) {
        Ok(documents) => return (documents, Vec::new()),
        Err(error) => error,
    };
    let text = match text::decode(bytes) {
        Ok(text) if bytes.len() <= limits.bytes => text,
        _ => return (Vec::new(), vec![first_error]),
    };

    let mut composer = compose::Composer::new(limits);
    let mut documents = Vec::new();
    let mut errors = Vec::new();
    let mut lines_before = 0;
    for part in text::streams(&text).flat_map(text::split_at_separators) {
        errors.extend(composer.compose(part, lines_before, &mut documents).err());
        if composer.is_over_limit() || errors.len() == ERRORS_MAX {
            break;
        }
        lines_before += part.matches('\n').count() as u64;
    }

    if errors.is_empty() {
        errors.push(first_error);
    }
    documents.retain(|document| !document.is_null());
    (documents, errors)
}

/// Reads a file with one document that is not a manifest, such as a kustomization. An empty file is null.
///
/// # Errors
/// If the file is not YAML, has several documents, or does not fit `T`.
pub fn from_yaml<T: DeserializeOwned>(file: &(impl AsRef<[u8]> + ?Sized)) -> Result<T, serde_json::Error> {
    use serde::de::Error;

    let documents = documents(file.as_ref(), LIMITS)
        .map_err(|error| Error::custom(format_args!("line {}: {}", error.line, error.message)))?;
    match &documents[..] {
        [] => serde_json::from_value(Value::Null),
        [document] => serde_json::from_value(document.to_exact_json()),
        several => Err(Error::invalid_length(several.len(), &"one document")),
    }
}

/// Writes one document. No line is folded, and a string that kubectl would read as another type is quoted.
///
/// # Errors
/// If the value is nested too deeply.
pub fn to_yaml(value: &Value) -> Result<String, serde_saphyr::ser::Error> {
    let mut options = serde_saphyr::SerializerOptions::default();
    options.folded_wrap_chars = usize::MAX;
    options.min_fold_chars = usize::MAX;
    serde_saphyr::to_string_with_options(value, options)
}

#[cfg(test)]
mod tests;
