//! The stores that the scenarios run on.

use std::path::PathBuf;

use anyhow::Result;
use rustix::process::Signal;

use super::azurite::Azurite;
use crate::harness::servers::minio::{BUCKET, Minio};

pub(super) enum Store {
    Directory(PathBuf),
    Minio(Minio),
    Azurite(Azurite),
}

impl Store {
    /// The entries of `server.properties`, with the URL first.
    pub(super) fn properties(&self, prefix: &str) -> Result<Vec<(&'static str, String)>> {
        Ok(match self {
            Store::Directory(root) => {
                let dir = root.join(BUCKET).join(prefix);
                std::fs::create_dir_all(&dir)?;
                vec![("ottla.remote.url", format!("file://{}", dir.display()))]
            }
            Store::Minio(minio) => minio.properties(prefix),
            Store::Azurite(azurite) => azurite.properties(prefix),
        })
    }

    /// Each fails in its own way: the directory vanishes, MinIO refuses connections, and Azurite hangs.
    pub(super) fn set_available(&mut self, is_available: bool) -> Result<()> {
        match (self, is_available) {
            (Store::Directory(root), false) => Ok(std::fs::rename(root.join(BUCKET), root.join("away"))?),
            (Store::Directory(root), true) => Ok(std::fs::rename(root.join("away"), root.join(BUCKET))?),
            (Store::Minio(minio), false) => minio.stop(),
            (Store::Minio(minio), true) => minio.restart(),
            (Store::Azurite(azurite), _) => {
                azurite.process.signal(if is_available { Signal::CONT } else { Signal::STOP })
            }
        }
    }
}
