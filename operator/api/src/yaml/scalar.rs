//! The type of a scalar, by the rules of YAML 1.1 that kubectl applies.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use serde_json::Number;

use super::Content;

/// Resolves a scalar. `tag` is its standard tag without the `!!`, if it has one; `is_plain` says that it has neither
/// quotes nor a tag.
pub(super) fn resolve(text: &str, is_plain: bool, tag: Option<&str>) -> Result<Content, String> {
    match tag {
        Some("binary") => {
            let bytes = STANDARD.decode(text.split_whitespace().collect::<String>());
            let bytes =
                bytes.map_err(|_| "the value has the tag !!binary but is not base64: remove the tag")?;
            Ok(Content::String(String::from_utf8_lossy(&bytes).into()))
        }
        Some(tag @ ("null" | "bool" | "int" | "float")) => match (tag, plain(text)?) {
            ("null", content @ Content::Null)
            | ("bool", content @ Content::Boolean(_))
            | ("int" | "float", content @ Content::Number(_)) => Ok(content),
            _ => Err(format!("the value does not match its tag !!{tag}: remove the tag")),
        },
        _ if is_plain => plain(text),
        _ => Ok(Content::String(text.into())),
    }
}

fn plain(text: &str) -> Result<Content, String> {
    Ok(match text {
        "" | "~" | "null" | "Null" | "NULL" => Content::Null,
        "true" | "True" | "TRUE" | "yes" | "Yes" | "YES" | "y" | "Y" | "on" | "On" | "ON" => {
            Content::Boolean(true)
        }
        "false" | "False" | "FALSE" | "no" | "No" | "NO" | "n" | "N" | "off" | "Off" | "OFF" => {
            Content::Boolean(false)
        }
        _ if is_not_finite(text) => {
            return Err(format!(
                "Kubernetes has no number {text}: write a finite number, or put it in quotes"
            ));
        }
        _ => number(text).map_or_else(|| Content::String(text.into()), Content::Number),
    })
}

fn is_not_finite(text: &str) -> bool {
    let unsigned = text.strip_prefix(['+', '-']).unwrap_or(text);
    matches!(text, ".nan" | ".NaN" | ".NAN") || matches!(unsigned, ".inf" | ".Inf" | ".INF")
}

fn number(text: &str) -> Option<Number> {
    if !text.starts_with(|first: char| first.is_ascii_digit() || "+-.".contains(first)) {
        return None;
    }
    let text = text.replace('_', "");
    integer(&text).or_else(|| decimal(&text))
}

/// An integer with the prefixes of Go, where a leading zero means octal.
fn integer(text: &str) -> Option<Number> {
    let unsigned = text.strip_prefix(['+', '-']).unwrap_or(text);
    let (radix, digits) = match unsigned.as_bytes() {
        [b'0', b'x' | b'X', ..] => (16, &unsigned[2..]),
        [b'0', b'o' | b'O', ..] => (8, &unsigned[2..]),
        [b'0', b'b' | b'B', ..] => (2, &unsigned[2..]),
        [b'0', ..] => (8, unsigned),
        _ => (10, unsigned),
    };

    let magnitude = u64::from_str_radix(digits, radix).ok().filter(|_| !digits.starts_with('+'))?;
    if text.starts_with('-') {
        0i64.checked_sub_unsigned(magnitude).map(Number::from)
    } else {
        Some(magnitude.into())
    }
}

/// A number with a fraction or an exponent. It is an integer if its value is whole, because kubectl sends it as one:
/// Helm writes 604800000 as `6.048e+08`.
fn decimal(text: &str) -> Option<Number> {
    let value = text.parse::<f64>().ok().filter(|value| value.is_finite())?;
    value.to_string().parse::<i64>().ok().map(Number::from).or_else(|| Number::from_f64(value))
}
