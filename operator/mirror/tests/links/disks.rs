//! Backups, restores and lost log tails of a cluster with one node.

use std::io::IoSlice;
use std::path::{Path, PathBuf};

use bytes::Bytes;
use client::Client;
use env::{Disk, Env, File, OpenMode};
use sim::SimEnv;

use crate::cluster::{Cluster, LOG_DIR};

/// The directories and files of a stopped node, each directory before its entries.
pub struct Backup(Vec<(PathBuf, Option<Bytes>)>);

impl Cluster {
    /// Kills the node, runs `change` on its host, and starts the node again.
    async fn while_down<T>(&self, change: impl AsyncFnOnce(&SimEnv) -> T) -> T {
        assert_eq!(self.hosts.len(), 1, "other replicas would repair the disk");
        self.kill();
        let result = change(&self.hosts[0].boot()).await;
        self.kill();
        self.start_again();
        result
    }

    /// Restarts the node, so the first leader epoch after the backup is also the first after a restore.
    pub async fn back_up(&self) -> Backup {
        self.while_down(async |env| {
            let mut entries = Vec::new();
            let mut dirs = vec![PathBuf::from(LOG_DIR)];
            while let Some(dir) = dirs.pop() {
                entries.push((dir.clone(), None));
                for entry in env.disk().list(&dir).await.unwrap() {
                    let path = dir.join(entry.name);
                    if entry.is_dir {
                        dirs.push(path)
                    } else {
                        entries.push((path.clone(), Some(env.disk().read(&path).await.unwrap())))
                    }
                }
            }
            Backup(entries)
        })
        .await
    }

    pub async fn restore(&self, backup: &Backup) {
        self.while_down(async |env| {
            env.disk().remove_dir_all(Path::new(LOG_DIR)).await.unwrap();
            for (path, contents) in &backup.0 {
                match contents {
                    None => env.disk().create_dir_all(path).await.unwrap(),
                    Some(contents) => {
                        let file = env.disk().open(path, OpenMode::Create).unwrap();
                        file.write_at(&mut [IoSlice::new(contents)], 0).unwrap();
                    }
                }
            }
        })
        .await;
        self.reader.replace(Client::new(self.client.env().clone(), self.client.config().clone()).unwrap());
    }

    /// Removes the batches of a partition that start at `offset` or later, as an unclean election does.
    pub async fn lose_tail(&self, topic: &str, partition: i32, offset: i64) {
        self.while_down(async |env| {
            let dir = Path::new(LOG_DIR).join(format!("{topic}-{partition}"));
            for entry in env.disk().list(&dir).await.unwrap().iter().filter(|it| it.name.ends_with(".log")) {
                let path = dir.join(&entry.name);
                let segment = env.disk().read(&path).await.unwrap();
                let mut size = 0;
                // A batch starts with its base offset and the length of the rest.
                while let Some(header) = segment.get(size..size + 12)
                    && i64::from_be_bytes(header[..8].try_into().unwrap()) < offset
                {
                    size += 12 + u32::from_be_bytes(header[8..].try_into().unwrap()) as usize;
                }
                env.disk().open(&path, OpenMode::Write).unwrap().set_size(size as u64).unwrap();
            }
        })
        .await;
    }
}
