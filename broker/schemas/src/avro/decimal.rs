//! The logical type `decimal` as a JSON number, for up to 38 digits.

use super::Type;
use crate::json::Json;

/// The digits that fit in an `i128`.
const PRECISION_MAX: usize = 38;

/// The precision and scale of a decimal type.
#[derive(Clone, Copy)]
pub(super) struct Decimal {
    pub(super) precision: usize,
    pub(super) scale: usize,
}

impl Decimal {
    pub(super) fn from_type(current: &Type) -> Option<Self> {
        let properties = Some(&current.properties)
            .filter(|properties| properties.text("logicalType") == Some("decimal"))?;
        let precision = properties.get("precision")?.number()?;
        let scale = properties.get("scale").map_or(Some(0), Json::number)?;
        (scale <= precision && scale <= PRECISION_MAX).then_some(Self { precision, scale })
    }

    /// The number that these big-endian bytes stand for.
    pub(super) fn text(self, bytes: &[u8]) -> Option<String> {
        let first = i128::from(bytes.first()?.cast_signed());
        let unscaled = bytes[1..]
            .iter()
            .try_fold(first, |value, &byte| value.checked_mul(256)?.checked_add(byte.into()))?;
        let digits = format!("{:0>width$}", unscaled.unsigned_abs(), width = self.scale + 1);
        let (whole, fraction) = digits.split_at(digits.len() - self.scale);
        Some(format!(
            "{}{whole}{}{fraction}",
            if unscaled < 0 { "-" } else { "" },
            if self.scale > 0 { "." } else { "" }
        ))
    }

    /// The bytes of a number without an exponent: `size` of them, or as few as possible. `None` if
    /// digits would be lost.
    pub(super) fn bytes(self, number: &str, size: Option<usize>) -> Option<Vec<u8>> {
        let (whole, fraction) = number.split_once('.').unwrap_or((number, ""));
        let fraction =
            Some(fraction.trim_end_matches('0')).filter(|fraction| fraction.len() <= self.scale)?;
        let unscaled: i128 = format!("{whole}{fraction:0<width$}", width = self.scale).parse().ok()?;
        let sign_bits = if unscaled < 0 { unscaled.leading_ones() } else { unscaled.leading_zeros() };
        let needed = (128 - sign_bits as usize) / 8 + 1;
        let size = size.unwrap_or(needed);
        if unscaled.unsigned_abs().to_string().len() > self.precision
            || !(needed..=crate::RECORD_BYTES_MAX).contains(&size)
        {
            return None;
        }

        let mut bytes = vec![if unscaled < 0 { 0xff } else { 0 }; size - needed];
        bytes.extend(&unscaled.to_be_bytes()[16 - needed..]);
        Some(bytes)
    }
}
