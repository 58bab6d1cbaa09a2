//! Reads and writes the YAML files of the tests.

use anyhow::Result;
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::Value;

/// The only document of a text.
pub fn from_str<T: DeserializeOwned>(text: &str) -> Result<T> {
    Ok(serde_saphyr::from_str_with_options(text, options())?)
}

/// The only document of a file's bytes.
pub fn from_slice<T: DeserializeOwned>(bytes: &[u8]) -> Result<T> {
    from_str(str::from_utf8(bytes)?)
}

/// The documents of a text that are not empty.
pub fn documents(text: &str) -> Result<Vec<Value>> {
    Ok(serde_saphyr::from_multiple_with_options(text, options())?)
}

/// One document, without folded lines.
pub fn to_string(value: &impl Serialize) -> Result<String> {
    let mut options = serde_saphyr::SerializerOptions::default();
    options.folded_wrap_chars = usize::MAX;
    options.min_fold_chars = usize::MAX;
    Ok(serde_saphyr::to_string_with_options(value, options)?)
}

/// YAML 1.2, in which `on`, `n` and `007` are strings. The files are our own, so their size is not limited.
fn options() -> serde_saphyr::Options {
    let mut options = serde_saphyr::Options::default();
    options.strict_booleans = true;
    options.leading_zero_numbers_as_strings = true;
    options.allow_numeric_underscores = false;
    options.budget = None;
    options
}
