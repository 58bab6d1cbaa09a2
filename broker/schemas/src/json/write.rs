//! Writes minified JSON text, with strings and numbers as Java writes them.

use std::fmt::Write;

use super::Json;

/// How numbers with a fraction or an exponent are written.
#[derive(Clone, Copy)]
pub(crate) enum Numbers {
    /// As Java's `Double`: `1.50` becomes `1.5`, and `1e3` becomes `1000.0`.
    Double,
    /// As Java's `BigDecimal`: `1.50` stays, and `1e3` becomes `1E+3`.
    Decimal,
    /// So that equal numbers have equal text: `1.0` becomes `1`.
    ByValue,
}

/// The choices that a text form makes.
#[derive(Clone, Copy)]
pub(crate) struct Style {
    pub(crate) numbers: Numbers,
    pub(crate) sorts_keys: bool,
}

impl Json {
    pub(crate) fn to_text(&self, style: Style) -> String {
        let mut out = String::new();
        self.write(style, &mut out);
        out
    }

    pub(crate) fn write(&self, style: Style, out: &mut String) {
        match self {
            Self::Null => out.push_str("null"),
            Self::Bool(value) => out.push_str(if *value { "true" } else { "false" }),
            Self::Number(digits) => out.push_str(&number(digits, style.numbers)),
            Self::String(text) => write_string(text, out),
            Self::Array(items) => {
                out.push('[');
                for (index, item) in items.iter().enumerate() {
                    out.push_str(if index == 0 { "" } else { "," });
                    item.write(style, out);
                }
                out.push(']');
            }
            Self::Object(object) => {
                let members: Vec<_> =
                    if style.sorts_keys { object.iter_sorted().collect() } else { object.iter().collect() };
                out.push('{');
                for (index, (key, value)) in members.into_iter().enumerate() {
                    out.push_str(if index == 0 { "" } else { "," });
                    write_string(key, out);
                    out.push(':');
                    value.write(style, out);
                }
                out.push('}');
            }
        }
    }
}

/// Appends `text` as a JSON string.
pub(crate) fn write_string(text: &str, out: &mut String) {
    out.push('"');
    for character in text.chars() {
        match character {
            '"' => out.push_str("\\\""),
            '\\' => out.push_str("\\\\"),
            '\n' => out.push_str("\\n"),
            '\r' => out.push_str("\\r"),
            '\t' => out.push_str("\\t"),
            '\u{8}' => out.push_str("\\b"),
            '\u{c}' => out.push_str("\\f"),
            '\0'..' ' => _ = write!(out, "\\u{:04X}", u32::from(character)),
            _ => out.push(character),
        }
    }
    out.push('"');
}

fn number(digits: &str, numbers: Numbers) -> String {
    if !digits.contains(['.', 'e', 'E']) {
        return if digits == "-0" { "0" } else { digits }.to_owned();
    }
    let value = digits.parse::<f64>().ok().filter(|value| value.is_finite());
    let text = match numbers {
        Numbers::Double => value.map(java_double),
        Numbers::Decimal => java_decimal(digits),
        Numbers::ByValue => value.map(|value| (value + 0.0).to_string()),
    };
    text.unwrap_or_else(|| digits.to_owned())
}

/// A finite number as Java's `Double.toString` writes it.
pub(crate) fn java_double(value: f64) -> String {
    if value == 0.0 || (1e-3..1e7).contains(&value.abs()) {
        return format!("{value:?}");
    }
    let text = format!("{value:E}");
    if text.contains('.') { text } else { text.replace('E', ".0E") }
}

/// A number as Java's `BigDecimal.toString` writes it. `None` if the exponent is out of range.
fn java_decimal(text: &str) -> Option<String> {
    let (mantissa, exponent) = text.split_once(['e', 'E']).unwrap_or((text, "0"));
    let (whole, fraction) = mantissa.split_once('.').unwrap_or((mantissa, ""));
    let scale = fraction.len() as i64 - i64::from(exponent.parse::<i32>().ok()?);
    let digits = format!("{whole}{fraction}");
    let digits = Some(digits.trim_start_matches(['-', '0'])).filter(|rest| !rest.is_empty()).unwrap_or("0");
    let sign = if text.starts_with('-') && digits != "0" { "-" } else { "" };
    let magnitude = digits.len() as i64 - 1 - scale;
    Some(match usize::try_from(scale) {
        Ok(0) => format!("{sign}{digits}"),
        Ok(scale) if magnitude >= -6 => {
            let padded = format!("{digits:0>width$}", width = scale + 1);
            let (whole, fraction) = padded.split_at(padded.len() - scale);
            format!("{sign}{whole}.{fraction}")
        }
        _ => {
            let (first, rest) = digits.split_at(1);
            format!("{sign}{first}{}{rest}E{magnitude:+}", if rest.is_empty() { "" } else { "." })
        }
    })
}
