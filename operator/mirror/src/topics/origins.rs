//! Where the copies of mode MirrorMaker2 come from. Each link has a topic on its target with one record for each copy,
//! and every link reads all of them on both sides. Other tenants write some of them, so malformed records are ignored.

use std::collections::BTreeMap;

use api::mirror_worker::ORIGINS_PREFIX;
use client::{Client, ClientError, Metadata};
use env::Env;
use model::{Offset, Uuid};
use serde::{Deserialize, Serialize};

use crate::store::{first_partition, read_to_end};

/// The most clusters in a record. With the limit of their ids, they fit into a mirror mark.
pub(super) const CLUSTERS_MAX: usize = 32;
const CLUSTER_ID_BYTES_MAX: usize = 128;
/// The memory for the records of one link, which is enough for about 100,000 copies.
const LINK_BYTES_MAX: usize = 32 << 20;

/// The record of one copy. The record's key is the copy's name.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub(super) struct Origin {
    pub(super) source_topic: String,
    pub(super) source_topic_id: String,
    /// The clusters that the records came through, the source last.
    pub(super) origins: Vec<String>,
    /// The id of the copy's topic; empty until the copy is known to exist.
    pub(super) topic_id: String,
    pub(super) copy_id: String,
    /// The partitions below this number start at the source's end.
    pub(super) latest: i32,
    /// Whether the link has found that no other link claims the copy. Of two links, at most one finds that.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(super) is_uncontested: bool,
}

impl Origin {
    /// The record of the copy `name`, if a link could have written it.
    fn parse(name: &str, value: &[u8]) -> Option<Origin> {
        let origin: Origin = serde_json::from_slice(value).ok()?;
        let is_id = |text: &str| text.parse::<Uuid>().is_ok();
        let is_well_formed = !origin.source_topic.is_empty()
            && name.ends_with(&origin.source_topic)
            && is_id(&origin.source_topic_id)
            && (1..=CLUSTERS_MAX).contains(&origin.origins.len())
            && origin.origins.iter().all(|id| id.len() <= CLUSTER_ID_BYTES_MAX)
            && (origin.topic_id.is_empty() || (is_id(&origin.topic_id) && is_id(&origin.copy_id)));
        is_well_formed.then_some(origin)
    }

    /// The approximate size of this record in memory.
    fn size_bytes(&self, name: &str) -> usize {
        let texts = [&self.source_topic, &self.source_topic_id, &self.topic_id, &self.copy_id];
        name.len()
            + texts
                .into_iter()
                .chain(&self.origins)
                .map(|text| size_of::<String>() + text.len())
                .sum::<usize>()
    }
}

/// The records of all links on one cluster.
#[derive(Default)]
pub(super) struct Origins {
    /// For each link: the id of its topic of origins, the position in that topic, and its records.
    links: BTreeMap<String, (Uuid, Offset, Records)>,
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
            let (_, position, records) =
                self.links.entry(link.to_owned()).or_insert((topic.id, Offset(0), Records::default()));
            let visit = |key: &[u8], value: &[u8]| {
                let key = String::from_utf8_lossy(key);
                if let Err(cause) = records.apply(&key, value)
                    && !std::mem::replace(&mut records.has_warned, true)
                {
                    tracing::warn!(
                        topic = name,
                        key = key.chars().take(256).collect::<String>(),
                        cause,
                        "ignoring a record of origins, and further ones of this topic without a warning; check that \
                         only its link writes to the topic"
                    );
                }
            };
            read_to_end(client, &first_partition(name), position, visit).await?;
        }
        Ok(())
    }

    /// The links that have a record for a topic of this name.
    pub(super) fn for_topic<'a>(&'a self, name: &'a str) -> impl Iterator<Item = (&'a str, &'a Origin)> {
        self.links
            .iter()
            .filter_map(move |(link, (.., records))| Some((link.as_str(), records.copies.get(name)?)))
    }

    /// One link's record for a topic of this name.
    pub(super) fn get(&self, link: &str, name: &str) -> Option<&Origin> {
        self.links.get(link).and_then(|(.., records)| records.copies.get(name))
    }

    /// The records of one link, by the names of the copies.
    pub(super) fn for_link(&self, link: &str) -> impl Iterator<Item = (&String, &Origin)> {
        self.links.get(link).into_iter().flat_map(|(.., records)| &records.copies)
    }
}

/// The records of one link.
#[derive(Default)]
struct Records {
    copies: BTreeMap<String, Origin>,
    size_bytes: usize,
    has_warned: bool,
}

impl Records {
    /// Replaces the record of a copy. An error says why the new one is ignored.
    fn apply(&mut self, name: &str, value: &[u8]) -> Result<(), &'static str> {
        self.size_bytes -= self.copies.remove(name).map_or(0, |origin| origin.size_bytes(name));
        if value.is_empty() {
            return Ok(());
        }

        let origin = Origin::parse(name, value).ok_or("it is malformed")?;
        let size_bytes = self.size_bytes + origin.size_bytes(name);
        if size_bytes > LINK_BYTES_MAX {
            return Err("the topic has too many records");
        }

        self.size_bytes = size_bytes;
        self.copies.insert(name.to_owned(), origin);
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const ID: &str = "b3R0bGEtY2x1c3Rlci0wMQ";

    /// A record as the first release with links wrote it.
    fn released(topic_id: &str) -> String {
        format!(
            r#"{{"sourceTopic":"orders","sourceTopicId":"{ID}","origins":["a"],"topicId":"{topic_id}","copyId":"{topic_id}","latest":0}}"#
        )
    }

    #[test]
    fn the_stored_format_is_stable() {
        let without_ids = released(ID).replace(ID, &Uuid::ZERO.to_string());
        for (name, stored) in [("orders", released("")), ("a.orders", released(ID)), ("aorders", without_ids)]
        {
            assert_eq!(
                serde_json::to_string(&Origin::parse(name, stored.as_bytes()).unwrap()).unwrap(),
                stored
            );
        }
    }

    #[test]
    fn records_that_no_link_writes_are_malformed() {
        let edits = [
            ("orders", ""),
            ("orders", "payments"),
            (ID, "x"),
            (r#"["a"]"#, "[]"),
            (r#"["a"]"#, &format!("{:?}", ["a"; CLUSTERS_MAX + 1])),
            (r#"["a"]"#, &format!("{:?}", ["a".repeat(CLUSTER_ID_BYTES_MAX + 1)])),
            ("copyId", "other"),
        ];
        let edited = edits.map(|(old, new)| released(ID).replace(old, new));
        for value in edited.iter().map(String::as_str).chain(["{}", "[]", "null", "text"]) {
            assert_eq!(Origin::parse("orders", value.as_bytes()), None, "{value}");
        }
    }

    #[test]
    fn the_memory_of_one_link_is_bounded() {
        let mut records = Records::default();
        let value = released(ID);
        let name = |index: usize| format!("{}{index}.orders", "x".repeat(1 << 20));
        assert_eq!(
            (0..40).filter(|index| records.apply(&name(*index), value.as_bytes()).is_ok()).count(),
            31
        );
        records.apply(&name(0), b"").unwrap();
        records.apply(&name(40), value.as_bytes()).unwrap();
    }
}
