//! How a recovery point names a partition's objects: through a manifest, which is an immutable copy of the head.
//!
//! A leader writes a manifest for one point. Each following point names it too, until the partition changes, so an idle
//! partition costs no request.

use bytes::{Buf, BufMut};
use model::Offset;

use crate::codec::{self, FormatError, require};
use crate::is_point_name;

/// A partition's records as a point has saved them.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SavedLog {
    /// The log start offset.
    pub start: Offset,
    /// The head's [fingerprint](crate::Head::fingerprint).
    pub fingerprint: u64,
    /// `None` if the log had no records.
    pub manifest: Option<ManifestName>,
}

/// The name of a manifest within its partition's folder.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct ManifestName {
    /// The recovery point for which it was written.
    pub point: String,
    /// The random number of the head that it copies.
    pub random: u64,
}

impl ManifestName {
    /// Its key in a partition's folder.
    pub fn key(&self, folder: &str) -> String {
        format!("{folder}{}-{:016x}.manifest", self.point, self.random)
    }

    /// `None` for any other name.
    pub fn parse(text: &str) -> Option<Self> {
        let (point, random) = text.strip_suffix(".manifest")?.rsplit_once('-')?;
        let name = Self { point: point.to_owned(), random: u64::from_str_radix(random, 16).ok()? };
        (is_point_name(point) && name.key("") == text).then_some(name)
    }
}

impl SavedLog {
    pub(crate) fn put(&self, out: &mut Vec<u8>) {
        out.put_i64(self.start.0);
        out.put_u64(self.fingerprint);
        if let Some(manifest) = &self.manifest {
            codec::put_text(out, &manifest.point);
            out.put_u64(manifest.random);
        }
    }

    /// Exactly the logs that start before their `end` have a manifest.
    pub(crate) fn get(end: Offset, fields: &mut &[u8]) -> Result<Self, FormatError> {
        let start = Offset(fields.try_get_i64()?);
        let fingerprint = fields.try_get_u64()?;
        require((0..=end.0).contains(&start.0), "a partition has invalid offsets")?;
        if start == end {
            return Ok(Self { start, fingerprint, manifest: None });
        }

        let manifest = ManifestName { point: codec::get_text(fields)?, random: fields.try_get_u64()? };
        require(is_point_name(&manifest.point), "a manifest has an invalid name")?;
        Ok(Self { start, fingerprint, manifest: Some(manifest) })
    }
}
