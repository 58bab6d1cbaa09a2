//! YAML and JSON as kubectl reads them: bytes in, one tree of values with line numbers per document out.
//!
//! This module knows nothing of Kubernetes objects. `granit_parser` parses the syntax; encodings, concatenated JSON,
//! scalar types, aliases and merge keys follow kubectl, which reads YAML 1.1.

mod compose;
mod node;
mod scalar;
mod text;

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

#[cfg(test)]
mod tests;
