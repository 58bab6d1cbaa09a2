//! Where an exact restore of a recovery point ends, and whether that is one moment of the whole cluster.
//!
//! A point's manifests reach as far as each leader had uploaded, which differs between partitions. The *cut* is the high
//! watermarks at a moment in which no transaction was partly committed. It is an object of its own beside `complete`, so that
//! brokers of 0.4.0 still read the point and keep its objects.

use std::collections::BTreeMap;

use bytes::{Buf, BufMut, Bytes};
use model::{Offset, Uuid};

use crate::codec::{self, FormatError, require};
use crate::{PartitionId, PointPartition};

/// The content of a point's `cut`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct PointCut {
    /// Why transactions or group offsets may not fit together; `None` if the point is consistent.
    pub inconsistency: Option<String>,
    /// The partitions whose manifests have records from after the cut, with their offsets at the cut.
    pub ends: BTreeMap<PartitionId, Offset>,
}

impl PointCut {
    /// Why a point without a cut is not consistent.
    pub const UNRECORDED: &str = "it has no record of a cut, as when a release before 0.5.0 has written it";

    /// That of a point that is not consistent, and ends with its manifests.
    pub fn inconsistent(reason: impl Into<String>) -> Self {
        Self { inconsistency: Some(reason.into()), ends: BTreeMap::new() }
    }

    /// Where an exact restore ends a partition of the point.
    pub fn end(&self, id: PartitionId, partition: &PointPartition) -> Offset {
        let Some((end, saved)) = self.ends.get(&id).zip(partition.saved()) else { return partition.end };
        // Retention may have passed the cut before the manifest was written.
        (*end).clamp(saved.start, partition.end)
    }

    /// The stored form in the folder of `point`.
    pub fn encode(&self, point: &str) -> Bytes {
        assert!(self.inconsistency.as_deref() != Some(""), "a point is not consistent, without a reason");

        codec::encode(b"OTPC", |out| {
            codec::put_text(out, point);
            codec::put_text(out, self.inconsistency.as_deref().unwrap_or_default());
            codec::put_list(out, &Vec::from_iter(&self.ends), |((topic, index), end), out| {
                out.put_slice(&topic.0);
                out.put_i32(*index);
                out.put_i64(end.0);
            });
        })
    }

    /// Reads the stored form in the folder of `point`.
    pub fn decode(point: &str, bytes: &[u8]) -> Result<Self, FormatError> {
        codec::decode(b"OTPC", bytes, |fields| {
            require(codec::get_text(fields)? == point, "it describes another recovery point")?;
            let reason = codec::get_text(fields)?;

            let ends = codec::get_list(fields, |fields| {
                let partition = (Uuid(fields.try_get_u128()?.to_be_bytes()), fields.try_get_i32()?);
                Ok((partition, Offset(fields.try_get_i64()?)))
            })?;
            require(ends.is_sorted_by(|one, next| one.0 < next.0), "its partitions are out of order")?;

            let inconsistency = if reason.is_empty() { None } else { Some(reason) };
            Ok(Self { inconsistency, ends: ends.into_iter().collect() })
        })
    }
}
