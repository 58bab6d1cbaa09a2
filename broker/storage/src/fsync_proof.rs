//! `fsync-proof`: a file in a broker's first log directory, which says that the broker runs with `ottla.durability=fsync`.
//!
//! It has the broker's epoch, so it is void once another process has registered: one in another mode, of an earlier release,
//! or on a newer copy of the volume.

use std::path::Path;

use env::Env;
use serde::{Deserialize, Serialize};

use crate::error::StorageError;
use crate::small_file;

const FILE_NAME: &str = "fsync-proof";

/// The contents of the file.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct FsyncProof {
    /// The epoch of the process that wrote it.
    pub broker_epoch: i64,
    /// The replicas that have flushed every write, and lost nothing, since they were last in their ISRs.
    pub partitions: Vec<LastIsr>,
}

/// The last ISR that a replica was in.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct LastIsr {
    /// The topic's id.
    pub topic_id: String,
    /// The partition's index.
    pub partition: i32,
    /// The members, including this broker.
    pub isr: Vec<i32>,
}

impl FsyncProof {
    /// Reads the file in `dir`. One that is missing or damaged proves nothing, which only makes elections wait.
    pub async fn read(env: &impl Env, dir: &Path) -> Option<Self> {
        let path = dir.join(FILE_NAME);
        let parsed = match small_file::read(env, &path).await {
            Ok(bytes) => serde_json::from_slice(&bytes?).map_err(|error| error.to_string()),
            Err(error) => Err(error.to_string()),
        };
        parsed
            .inspect_err(|error| {
                tracing::warn!(file = %path.display(), error,
                    "ignoring a damaged file; partitions without a leader wait for all their last in-sync replicas");
            })
            .ok()
    }

    /// Replaces the file in `dir` atomically.
    pub async fn write(&self, env: &impl Env, dir: &Path) -> Result<(), StorageError> {
        let contents = serde_json::to_vec(self).expect("numbers and strings have a JSON form");
        small_file::write(env, &dir.join(FILE_NAME), contents).await
    }
}
