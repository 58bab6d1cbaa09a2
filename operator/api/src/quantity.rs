//! Kubernetes' quantities: `500Gi`, `1.5G`, `1024`, `500m`.

use std::borrow::Cow;
use std::fmt;
use std::str::FromStr;

use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::{Deserialize, Deserializer, Serialize, Serializer, de};

use crate::ConfigValue;
use crate::rule::validation;

/// The quantities that both the CRDs and [`thousandths`] accept.
pub(crate) const QUANTITY_PATTERN: &str = "^[0-9]{1,15}([.][0-9]{1,9})?([mkMGTP]|[KMGTP]i)?$";

/// The message of the rule that marks a schema as a quantity's.
pub(crate) const NOT_A_QUANTITY: &str = "not a quantity of bytes, such as 10Gi, 500M or 1073741824";

/// CEL for the text of an int-or-string field, for rules that run once for each item of a list.
///
/// Kubernetes before 1.34 ignores the `maxLength` of such a field, estimates the cost of `string(field)` for 3 MiB, and
/// refuses the CRD. It does not follow the value through `map`. See `docs/decisions/0024-quantities-in-cel.md` before
/// you simplify this: shorter forms fail on other versions.
macro_rules! cel_text {
    ($field:literal) => {
        concat!("string([", $field, "].map(q, q)[0])")
    };
}

/// CEL that holds if a field is at least a constant, or another field. It also holds if a field is not a quantity, which
/// another rule reports.
macro_rules! cel_at_least {
    ($field:literal, constant $minimum:literal) => {
        concat!(
            "!isQuantity(",
            cel_text!($field),
            ") || quantity(",
            cel_text!($field),
            ").compareTo(quantity('",
            $minimum,
            "')) >= 0"
        )
    };
    ($field:literal, $other:literal) => {
        concat!(
            "!isQuantity(",
            cel_text!($field),
            ") || !isQuantity(",
            cel_text!($other),
            ") || quantity(",
            cel_text!($field),
            ").compareTo(quantity(",
            cel_text!($other),
            ")) >= 0"
        )
    };
}
pub(crate) use {cel_at_least, cel_text};

/// Each suffix with its factor in thousandths, so that `m` is an integer too.
const SUFFIXES: &[(&str, u128)] = &[
    ("Ki", 1000 << 10),
    ("Mi", 1000 << 20),
    ("Gi", 1000 << 30),
    ("Ti", 1000 << 40),
    ("Pi", 1000 << 50),
    ("m", 1),
    ("k", 1_000_000),
    ("M", 1_000_000_000),
    ("G", 1_000_000_000_000),
    ("T", 1_000_000_000_000_000),
    ("P", 1_000_000_000_000_000_000),
    ("", 1000),
];

/// A number of bytes, printed as it was written.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Quantity {
    text: String,
    bytes: u64,
}

/// The text is not a quantity of bytes.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("'{0}' is {NOT_A_QUANTITY}")]
pub struct InvalidQuantity(String);

impl Quantity {
    /// The number of bytes, rounded up.
    pub fn bytes(&self) -> u64 {
        self.bytes
    }
}

impl FromStr for Quantity {
    type Err = InvalidQuantity;

    fn from_str(text: &str) -> Result<Self, InvalidQuantity> {
        let bytes = thousandths(text).and_then(|thousandths| u64::try_from(thousandths.div_ceil(1000)).ok());
        let quantity = bytes.map(|bytes| Self { text: text.to_owned(), bytes });
        quantity.ok_or_else(|| InvalidQuantity(text.to_owned()))
    }
}

/// Parses a quantity into thousandths of its unit, rounded up; `None` if it is malformed.
pub fn thousandths(text: &str) -> Option<u128> {
    let (number, unit) =
        SUFFIXES.iter().find_map(|(suffix, unit)| Some((text.strip_suffix(suffix)?, *unit)))?;
    let (whole, fraction) =
        number.split_once('.').map_or((number, None), |(whole, rest)| (whole, Some(rest)));
    let digits =
        |text: &str, max| (1..=max).contains(&text.len()) && text.bytes().all(|b| b.is_ascii_digit());
    if !digits(whole, 15) || !fraction.is_none_or(|fraction| digits(fraction, 9)) {
        return None;
    }

    let fraction = fraction.unwrap_or_default();
    let scale = 10u128.pow(fraction.len() as u32);
    let scaled: u128 = format!("{whole}{fraction}").parse().ok()?;
    Some((scaled * unit).div_ceil(scale))
}

impl fmt::Display for Quantity {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text)
    }
}

impl Serialize for Quantity {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(&self.text)
    }
}

impl<'de> Deserialize<'de> for Quantity {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        // An unquoted number is also a quantity.
        ConfigValue::deserialize(deserializer)?.to_string().parse().map_err(de::Error::custom)
    }
}

impl JsonSchema for Quantity {
    fn schema_name() -> Cow<'static, str> {
        "Quantity".into()
    }

    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        // Kubernetes before 1.34 estimates the method `.matches()` for 3 MiB, and `cel_text!` does not help with `self`.
        let cel = format!("matches(string(self), '{QUANTITY_PATTERN}')");
        json_schema!({
            "x-kubernetes-int-or-string": true,
            "maxLength": 32,
            "x-kubernetes-validations": [validation("", NOT_A_QUANTITY, &cel)],
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn quantities_parse_as_in_kubernetes() {
        let bytes = |text: &str| text.parse::<Quantity>().map(|quantity| quantity.bytes());
        assert_eq!(bytes("10Gi"), Ok(10 << 30));
        assert_eq!(bytes("1.5k"), Ok(1500));
        assert_eq!(bytes("1024"), Ok(1024));
        assert_eq!(bytes("0.1"), Ok(1));
        assert_eq!(bytes("1500m"), Ok(2));
        assert_eq!(thousandths("0.5"), thousandths("500m"));
        for bad in ["", "Gi", "ten", "-1", "1 Gi", "1GB", "99999999999P", "1.Gi2", "1.", ".5Gi"] {
            assert!(bytes(bad).is_err(), "{bad}");
        }
    }
}
