//! `.kafka_cleanshutdown`: a marker that exists only between a clean shutdown and the next start.

use std::path::Path;

use env::{Disk, Env};
use model::BrokerEpoch;
use serde::Deserialize;

use crate::error::StorageError;
use crate::file_ops::remove_if_exists;
use crate::small_file;

const FILE_NAME: &str = ".kafka_cleanshutdown";

/// The contents of the clean shutdown marker.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct CleanShutdown {
    /// The broker's epoch, sent as `PreviousBrokerEpoch` at registration. Older brokers do not write it.
    pub broker_epoch: Option<BrokerEpoch>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Contents {
    broker_epoch: i64,
}

impl CleanShutdown {
    /// Durably removes the marker and returns its contents; `None` after an unclean shutdown, when logs need recovery.
    /// Call it before any log changes. Unparsable contents count as a marker without an epoch.
    pub async fn take<E: Env>(env: &E, dir: &Path) -> Result<Option<CleanShutdown>, StorageError> {
        let path = dir.join(FILE_NAME);
        let Some(bytes) = small_file::read(env, &path).await? else { return Ok(None) };
        let contents: Option<Contents> = serde_json::from_slice(&bytes).ok();
        let marker =
            CleanShutdown { broker_epoch: contents.map(|contents| BrokerEpoch(contents.broker_epoch)) };

        mistakes::inject!(CleanShutdownMarkStays => return env.disk().sync_dir(dir).await.map_err(StorageError::during("sync", dir)).map(|()| Some(marker)));
        remove_if_exists(env.disk(), &path).await?;
        env.disk().sync_dir(dir).await.map_err(StorageError::during("sync", dir))?;
        Ok(Some(marker))
    }

    /// Writes the marker. All logs in the directory must be closed and flushed.
    pub async fn write<E: Env>(env: &E, dir: &Path, broker_epoch: BrokerEpoch) -> Result<(), StorageError> {
        let contents = format!(r#"{{"version":0,"brokerEpoch":{broker_epoch}}}"#);
        small_file::write(env, &dir.join(FILE_NAME), contents).await
    }
}
