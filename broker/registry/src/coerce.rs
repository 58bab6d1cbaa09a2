//! Reads the scalars of a request as Confluent's JSON library does: `"1"` is a number, and `1` a string.

use std::collections::BTreeMap;

use serde::de::Error;
use serde::{Deserialize, Deserializer};
use serde_json::value::RawValue;

/// A string, a number or a boolean, as text.
struct Scalar(String);

impl<'de> Deserialize<'de> for Scalar {
    fn deserialize<D: Deserializer<'de>>(input: D) -> Result<Self, D::Error> {
        let raw = Box::<RawValue>::deserialize(input)?;
        match raw.get().bytes().next() {
            Some(b'"') => serde_json::from_str(raw.get()).map(Self).map_err(Error::custom),
            Some(b'{' | b'[' | b'n') => Err(Error::custom("expected a string, a number or a boolean")),
            _ => Ok(Self(raw.get().to_owned())),
        }
    }
}

pub fn text<'de, D: Deserializer<'de>>(input: D) -> Result<String, D::Error> {
    Ok(Scalar::deserialize(input)?.0)
}

pub fn optional_text<'de, D: Deserializer<'de>>(input: D) -> Result<Option<String>, D::Error> {
    Ok(Option::deserialize(input)?.map(|Scalar(text)| text))
}

/// Null is the empty string.
pub fn text_or_empty<'de, D: Deserializer<'de>>(input: D) -> Result<String, D::Error> {
    optional_text(input).map(Option::unwrap_or_default)
}

/// Null is the type's default.
pub fn or_default<'de, D: Deserializer<'de>, T: Deserialize<'de> + Default>(input: D) -> Result<T, D::Error> {
    Option::deserialize(input).map(Option::unwrap_or_default)
}

fn parsed<'de, D: Deserializer<'de>, T>(
    input: D,
    expected: &str,
    parse: fn(&str) -> Option<T>,
) -> Result<Option<T>, D::Error> {
    let text = optional_text(input)?.filter(|text| !["", "null"].contains(&text.trim()));
    text.map(|text| {
        parse(text.trim())
            .ok_or_else(|| Error::custom(format!("expected {expected}, but found '{text:.50}'")))
    })
    .transpose()
}

/// A fraction is truncated.
pub fn optional_integer<'de, D: Deserializer<'de>>(input: D) -> Result<Option<i32>, D::Error> {
    parsed(input, "a 32-bit integer", |text| {
        i32::try_from(text.parse::<f64>().ok().filter(|number| number.is_finite())? as i64).ok()
    })
}

pub fn integer<'de, D: Deserializer<'de>>(input: D) -> Result<i32, D::Error> {
    optional_integer(input)?.ok_or_else(|| Error::custom("expected a 32-bit integer, but found none"))
}

pub fn optional_flag<'de, D: Deserializer<'de>>(input: D) -> Result<Option<bool>, D::Error> {
    parsed(input, "true or false", |text| {
        text.to_ascii_lowercase().parse().ok().or(text.parse::<i64>().ok().map(|number| number != 0))
    })
}

pub fn flag<'de, D: Deserializer<'de>>(input: D) -> Result<bool, D::Error> {
    optional_flag(input).map(Option::unwrap_or_default)
}

/// Sorted, and without duplicates.
pub fn set<'de, D: Deserializer<'de>>(input: D) -> Result<Vec<String>, D::Error> {
    let items: Vec<Scalar> = or_default(input)?;
    let mut items: Vec<String> = items.into_iter().map(|Scalar(text)| text).collect();
    items.sort();
    items.dedup();
    Ok(items)
}

pub fn sets<'de, D: Deserializer<'de>>(input: D) -> Result<BTreeMap<String, Vec<String>>, D::Error> {
    #[derive(Deserialize)]
    struct Set(#[serde(deserialize_with = "set")] Vec<String>);
    let entries: BTreeMap<String, Option<Set>> = or_default(input)?;
    Ok(entries.into_iter().filter_map(|(name, items)| Some((name, items?.0))).collect())
}

pub fn texts<'de, D: Deserializer<'de>>(input: D) -> Result<BTreeMap<String, String>, D::Error> {
    let entries: BTreeMap<String, Option<Scalar>> = or_default(input)?;
    Ok(entries.into_iter().filter_map(|(name, value)| Some((name, value?.0))).collect())
}
