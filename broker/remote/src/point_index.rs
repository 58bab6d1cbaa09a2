//! The names of a bucket's recovery points, in an object that can be read by its key.
//!
//! A store's listing may lack folders. A sweep that missed a point would delete its records, and a restore would choose an
//! older one. So the coordinator adds each point before it has manifests, and removes it after its last part.
//!
//! Brokers of 0.4.0 ignore the index. It may therefore lack their points, and have some that they have deleted. Readers use it
//! together with the listing, and read each point to learn its state.

use std::collections::BTreeSet;

use bytes::Bytes;

use crate::codec::{self, FormatError, require};
use crate::is_point_name;

/// The content of `point-index`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct PointIndex(pub BTreeSet<String>);

impl PointIndex {
    /// The stored form.
    pub fn encode(&self) -> Bytes {
        codec::encode(b"OTPX", |out| {
            codec::put_list(out, &Vec::from_iter(&self.0), |name, out| codec::put_text(out, name));
        })
    }

    /// Reads the stored form.
    pub fn decode(bytes: &[u8]) -> Result<Self, FormatError> {
        let names = codec::decode(b"OTPX", bytes, |fields| codec::get_list(fields, codec::get_text))?;

        let are_valid = names.iter().all(|name| is_point_name(name));
        require(are_valid && names.is_sorted_by(|one, next| one < next), "it has an invalid name")?;
        Ok(Self(names.into_iter().collect()))
    }
}
