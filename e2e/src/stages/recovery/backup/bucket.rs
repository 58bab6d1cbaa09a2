//! The stores that the scenarios run on, and what a scenario's prefix holds there.
//!
//! The S3 stores have versioning, as the manual recommends. Only current objects count: a deleted one keeps its versions.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use anyhow::Result;

use crate::harness::servers::minio::Minio;
use crate::harness::servers::s3::Client;
use crate::harness::servers::seaweedfs::SeaweedFs;
use crate::harness::wait::eventually;

#[derive(Clone, Copy)]
pub(super) enum Store<'a> {
    Directory,
    Minio(&'a Minio),
    SeaweedFs(&'a SeaweedFs),
}

/// The objects of one scenario. Keys are relative to it.
pub(super) enum Bucket {
    Directory(PathBuf),
    /// `prefix` ends with a slash.
    S3 {
        client: Client,
        prefix: String,
    },
}

impl Store<'_> {
    pub(super) fn name(self) -> &'static str {
        match self {
            Store::Directory => "a directory",
            Store::Minio(_) => "MinIO",
            Store::SeaweedFs(_) => "SeaweedFS",
        }
    }

    /// `None` for a directory.
    pub(super) fn client(self) -> Option<Client> {
        match self {
            Store::Directory => None,
            Store::Minio(minio) => Some(minio.client()),
            Store::SeaweedFs(seaweedfs) => Some(seaweedfs.client()),
        }
    }
}

impl Bucket {
    /// The keys of the current objects in a folder, at any depth.
    pub(super) fn keys(&self, folder: &str) -> Result<Vec<String>> {
        let keys = self.snapshot()?.into_keys();
        Ok(keys.filter(|key| key.starts_with(folder)).collect())
    }

    /// The keys of the partitions' current objects that contain a text.
    pub(super) fn keys_with(&self, text: &str) -> Result<Vec<String>> {
        // An object may be deleted between the listing and the read.
        eventually("a search of the bucket", || {
            let mut found = Vec::new();
            for key in self.keys("topics/")? {
                if String::from_utf8_lossy(&self.read(&key)?).contains(text) {
                    found.push(key);
                }
            }
            Ok(found)
        })
    }

    /// For each current object, something that a write changes: the content of a file, or the id of a version.
    pub(super) fn snapshot(&self) -> Result<BTreeMap<String, Vec<u8>>> {
        let mut snapshot = BTreeMap::new();
        match self {
            Bucket::Directory(dir) => {
                // Files come and go meanwhile.
                for (path, content) in eventually("a listing", || files(dir))? {
                    snapshot.insert(path.strip_prefix(dir)?.display().to_string(), content);
                }
            }
            Bucket::S3 { client, prefix } => {
                for (key, version) in client.current_versions(prefix)? {
                    snapshot.insert(key[prefix.len()..].to_owned(), version.into_bytes());
                }
            }
        }
        Ok(snapshot)
    }

    fn read(&self, key: &str) -> Result<Vec<u8>> {
        match self {
            Bucket::Directory(dir) => Ok(std::fs::read(dir.join(key))?),
            Bucket::S3 { client, prefix } => client.get(&format!("{prefix}{key}")),
        }
    }
}

/// The files below a directory, with their content.
pub(super) fn files(dir: &Path) -> Result<BTreeMap<PathBuf, Vec<u8>>> {
    let mut all = BTreeMap::new();
    for entry in std::fs::read_dir(dir)? {
        match entry?.path() {
            path if path.is_dir() => all.extend(files(&path)?),
            path => all.extend([(path.clone(), std::fs::read(path)?)]),
        }
    }
    Ok(all)
}
