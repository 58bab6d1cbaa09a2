//! The recovery points that are kept by name. They are in the bucket, so they outlast their cluster.

use std::collections::BTreeMap;

use bytes::Bytes;

use crate::codec::{self, FormatError, require};
use crate::{PointChoice, is_point_name};

const PIN_COUNT_MAX: usize = 1000;
const NAME_LEN_MAX: usize = 63;

/// The content of `pins`: the name of each pin's point.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Pins(BTreeMap<String, String>);

/// Why a point cannot be pinned.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum PinError {
    /// The pin's name is not allowed.
    #[error("the name of a pin must have 1 to {NAME_LEN_MAX} letters, digits, '.', '_' or '-'")]
    InvalidName,
    /// The pin's name has the form of a point's.
    #[error("that is the name of a recovery point; give the pin a name of its own")]
    NameOfPoint,
    /// The pin keeps this other point, which would be lost.
    #[error("the pin already keeps recovery point {0}; choose another name, or unpin that point first")]
    InUse(String),
    /// The bucket has too many pins.
    #[error("the bucket has the maximum of {PIN_COUNT_MAX} pins; unpin another point first")]
    TooMany,
}

/// Whether a pin may have this name.
pub fn is_pin_name(text: &str) -> bool {
    let is_allowed = |byte: u8| byte.is_ascii_alphanumeric() || b"._-".contains(&byte);
    (1..=NAME_LEN_MAX).contains(&text.len()) && text.bytes().all(is_allowed)
}

impl Pins {
    /// Adds a pin. Repeating that changes nothing.
    pub fn add(&mut self, pin: &str, point: &str) -> Result<(), PinError> {
        assert!(is_point_name(point), "only a recovery point can be pinned");
        if !is_pin_name(pin) {
            return Err(PinError::InvalidName);
        }

        match self.0.get(pin) {
            Some(pinned) if pinned == point => Ok(()),
            Some(other) => Err(PinError::InUse(other.clone())),
            None if self.0.len() >= PIN_COUNT_MAX => Err(PinError::TooMany),
            None => {
                self.0.insert(pin.to_owned(), point.to_owned());
                Ok(())
            }
        }
    }

    /// Removes a pin, and returns its point.
    pub fn remove(&mut self, pin: &str) -> Option<String> {
        self.0.remove(pin)
    }

    /// Each pin with its point.
    pub fn iter(&self) -> impl Iterator<Item = (&str, &str)> {
        self.0.iter().map(|(pin, point)| (pin.as_str(), point.as_str()))
    }

    /// The pins that keep a point.
    pub fn for_point<'a>(&'a self, point: &'a str) -> impl Iterator<Item = &'a str> {
        self.0.iter().filter(move |(_, pinned)| *pinned == point).map(|(pin, _)| pin.as_str())
    }

    /// Whether any pin keeps a point.
    pub fn keeps(&self, point: &str) -> bool {
        self.for_point(point).next().is_some()
    }

    /// Replaces a pin that exists by its point's name. Any other choice stays as it is.
    pub fn resolve(&self, choice: &PointChoice) -> PointChoice {
        if let PointChoice::Pinned(pin) = choice
            && let Some(point) = self.0.get(pin)
        {
            return PointChoice::Named(point.clone());
        }
        choice.clone()
    }

    /// The stored form.
    pub fn encode(&self) -> Bytes {
        codec::encode(b"OTPI", |out| {
            codec::put_list(out, &Vec::from_iter(&self.0), |(pin, point), out| {
                codec::put_text(out, pin);
                codec::put_text(out, point);
            });
        })
    }

    /// Reads the stored form.
    pub fn decode(bytes: &[u8]) -> Result<Self, FormatError> {
        let pins = codec::decode(b"OTPI", bytes, |fields| {
            codec::get_list(fields, |fields| Ok((codec::get_text(fields)?, codec::get_text(fields)?)))
        })?;

        let are_valid = pins.iter().all(|(pin, point)| is_pin_name(pin) && is_point_name(point));
        require(are_valid && pins.is_sorted_by(|one, next| one.0 < next.0), "it has an invalid pin")?;
        Ok(Self(pins.into_iter().collect()))
    }
}
