//! Which cluster may write to a bucket, and which topics it has deleted.

use bytes::{Buf, BufMut, Bytes};
use model::TimestampMs;

use crate::codec::{self, FormatError};

/// The content of `owner`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Owner {
    /// It starts at 1, and each takeover raises it.
    pub generation: u32,
    /// The cluster id.
    pub cluster_id: String,
    /// `ottla.remote.owner`, which distinguishes copies of a cluster's volumes.
    pub name: String,
}

/// What a cluster does about the stored owner.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Claim {
    /// It is the owner, in this generation.
    Holds(u32),
    /// It becomes the owner by writing this.
    Writes(Owner),
    /// This other cluster is the owner.
    OnlyReads(Owner),
}

impl Owner {
    /// `self` is a cluster, with the generation that it was told to take over with, or else 0.
    pub fn claim(&self, stored: Option<Owner>) -> Claim {
        match stored.filter(|stored| stored.generation >= self.generation) {
            None => Claim::Writes(Self { generation: self.generation.max(1), ..self.clone() }),
            Some(stored) if (&stored.cluster_id, &stored.name) == (&self.cluster_id, &self.name) => {
                Claim::Holds(stored.generation)
            }
            Some(stored) => Claim::OnlyReads(stored),
        }
    }

    /// The stored form.
    pub fn encode(&self) -> Bytes {
        codec::encode(b"OTOW", |out| {
            out.put_u32(self.generation);
            codec::put_text(out, &self.cluster_id);
            codec::put_text(out, &self.name);
        })
    }

    /// Reads the stored form.
    pub fn decode(bytes: &[u8]) -> Result<Self, FormatError> {
        codec::decode(b"OTOW", bytes, |fields| {
            Ok(Self {
                generation: fields.try_get_u32()?,
                cluster_id: codec::get_text(fields)?,
                name: codec::get_text(fields)?,
            })
        })
    }
}

/// The content of a topic's `deleted`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct DeletionMark {
    /// The generation of the owner that found the topic deleted.
    pub generation: u32,
    /// When it did.
    pub time: TimestampMs,
}

impl DeletionMark {
    /// The stored form.
    pub fn encode(&self) -> Bytes {
        codec::encode(b"OTDE", |out| {
            out.put_u32(self.generation);
            out.put_i64(self.time.0);
        })
    }

    /// Reads the stored form.
    pub fn decode(bytes: &[u8]) -> Result<Self, FormatError> {
        codec::decode(b"OTDE", bytes, |fields| {
            Ok(Self { generation: fields.try_get_u32()?, time: TimestampMs(fields.try_get_i64()?) })
        })
    }
}
