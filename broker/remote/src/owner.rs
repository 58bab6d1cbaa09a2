//! Which cluster may write to a bucket, and which topics it has deleted.

use bytes::{Buf, BufMut, Bytes};
use model::TimestampMs;

use crate::codec::{self, FormatError, Version};

/// The content of `owner`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Owner {
    /// It starts at 1, and each takeover raises it.
    pub generation: u32,
    /// The cluster id.
    pub cluster_id: String,
    /// `ottla.remote.owner`, which distinguishes copies of a cluster's volumes.
    pub name: String,
    /// A random number in the cluster's metadata log, so an empty volume with the same configuration has another one.
    /// `None` before level 2 of `ottla.remote.version`.
    pub identity: Option<u64>,
}

/// What a cluster does about the stored owner.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Claim {
    /// It is the owner, in this generation.
    Holds(u32),
    /// It was told to take over, and becomes the owner by writing this.
    TakesOver(Owner),
    /// The bucket has no owner, or one with this cluster's names but no identity. The cluster writes this, unless the
    /// bucket's content is that of another cluster.
    Unproven(Owner),
    /// This other cluster is the owner.
    OnlyReads(Owner),
}

impl Owner {
    /// `self` is a cluster, with the generation that it was told to take over with, or else 0.
    pub fn claim(&self, stored: Option<&Owner>) -> Claim {
        if self.generation > stored.map_or(0, |stored| stored.generation) {
            return Claim::TakesOver(self.clone());
        }
        let Some(stored) = stored else {
            return Claim::Unproven(Self { generation: 1, ..self.clone() });
        };

        if !self.has_names_of(stored) {
            Claim::OnlyReads(stored.clone())
        } else if stored.identity == self.identity {
            Claim::Holds(stored.generation)
        } else if stored.identity.is_none() {
            Claim::Unproven(Self { generation: stored.generation, ..self.clone() })
        } else {
            Claim::OnlyReads(stored.clone())
        }
    }

    /// Whether both have the same cluster id and `ottla.remote.owner`.
    pub fn has_names_of(&self, other: &Owner) -> bool {
        self.cluster_id == other.cluster_id && self.name == other.name
    }

    /// The stored form. A broker of 0.3.0 cannot read one with an identity, and so leaves the bucket alone.
    pub fn encode(&self) -> Bytes {
        let version = if self.identity.is_some() { Version::V2 } else { Version::V1 };
        codec::encode_version(b"OTOW", version, |out| {
            out.put_u32(self.generation);
            codec::put_text(out, &self.cluster_id);
            codec::put_text(out, &self.name);
            if let Some(identity) = self.identity {
                out.put_u64(identity);
            }
        })
    }

    /// Reads the stored form.
    pub fn decode(bytes: &[u8]) -> Result<Self, FormatError> {
        codec::decode_up_to(b"OTOW", Version::V2, bytes, |version, fields| {
            Ok(Self {
                generation: fields.try_get_u32()?,
                cluster_id: codec::get_text(fields)?,
                name: codec::get_text(fields)?,
                identity: if version == Version::V2 { Some(fields.try_get_u64()?) } else { None },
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
