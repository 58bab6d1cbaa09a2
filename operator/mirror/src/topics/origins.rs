//! Where the copies of mode MirrorMaker2 come from. Each link has a topic on its target with one record for each copy,
//! and every link reads all of them on both sides.

use std::collections::BTreeMap;

use api::mirror_worker::ORIGINS_PREFIX;
use client::{Client, ClientError, Metadata};
use env::Env;
use model::{Offset, Uuid};
use serde::{Deserialize, Serialize};

use crate::store::{first_partition, read_to_end};

/// The record of one copy; its key is the copy's name.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub(super) struct Origin {
    pub(super) source_topic: String,
    pub(super) source_topic_id: String,
    /// The clusters that the records came through, the source last.
    pub(super) origins: Vec<String>,
    /// Empty until the copy is known to exist.
    pub(super) topic_id: String,
    pub(super) copy_id: String,
    /// The partitions below this number start at the source's end.
    pub(super) latest: i32,
}

/// The records of all links on one cluster.
#[derive(Default)]
pub(super) struct Origins {
    /// By link.
    links: BTreeMap<String, (Uuid, Offset, BTreeMap<String, Origin>)>,
}

impl Origins {
    pub(super) async fn update<E: Env>(
        &mut self,
        client: &Client<E>,
        metadata: &Metadata,
    ) -> Result<(), ClientError> {
        let id_of =
            |link: &str| metadata.topics.get(&format!("{ORIGINS_PREFIX}{link}")).map(|topic| topic.id);
        self.links.retain(|link, (id, ..)| id_of(link) == Some(*id));
        for (name, topic) in &metadata.topics {
            let Some(link) = name.strip_prefix(ORIGINS_PREFIX) else { continue };
            let (_, position, copies) =
                self.links.entry(link.to_owned()).or_insert((topic.id, Offset(0), BTreeMap::new()));
            let visit = |key: &[u8], value: &[u8]| {
                let name = String::from_utf8_lossy(key).into_owned();
                match serde_json::from_slice(value) {
                    Ok(origin) => copies.insert(name, origin),
                    Err(_) => copies.remove(&name),
                };
            };
            read_to_end(client, &first_partition(name), position, visit).await?;
        }
        Ok(())
    }

    /// The links that have a record for a topic of this name.
    pub(super) fn of<'a>(&'a self, name: &'a str) -> impl Iterator<Item = (&'a str, &'a Origin)> {
        self.links.iter().filter_map(move |(link, (.., copies))| Some((link.as_str(), copies.get(name)?)))
    }

    /// The records of one link, by the names of the copies.
    pub(super) fn of_link(&self, link: &str) -> impl Iterator<Item = (&String, &Origin)> {
        self.links.get(link).into_iter().flat_map(|(.., copies)| copies)
    }
}
