//! Finds out which topics of a cluster are copies of mirror links, and which were.
//!
//! In mode `OffsetPreserving` the mirror mark says so. In mode `MirrorMaker2` two things must agree: the link's record
//! of origins, which outlives the link, and its spec, whose filters can also match topics that it has never copied.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use api::kafka_mirror_link::Side;
use api::mirror_worker::{HEARTBEATS_TOPIC, ORIGINS_PREFIX, origins_topic};
use client::{Client, ClientError, IsolationLevel, OffsetSpec};
use env::Env;
use model::{PartitionIndex, TopicPartition};
use plan::kinds::links::ManagedLink;
use plan::kinds::topics::{CopyOf, inherited};
use plan::rules::grants::Grants;
use regex::RegexSet;

/// How long the origins of one link may take. They must not hold back the topics that it does not select.
const READ_TIME_MAX: Duration = Duration::from_secs(5);

/// What links have left on a cluster about some of its topics.
#[derive(Debug, Default)]
pub struct Traces {
    /// The id of each of the topics.
    topic_ids: BTreeMap<String, String>,
    /// The link of each read-only copy.
    marked: BTreeMap<String, String>,
    /// The link state of each topic that was promoted or has failed over.
    switched: BTreeMap<String, String>,
    /// The links that have a topic of origins.
    with_origins: BTreeSet<String>,
}

/// The copies among some topics.
#[derive(Debug, Default)]
pub struct Copies {
    /// By their names.
    pub found: BTreeMap<String, CopyOf>,
    /// The former copies, each with its link state for [`plan::kinds::topics::inherited`].
    pub ended: BTreeMap<String, String>,
    /// The topics that may be a link's whose origins could not be read, each with the error message.
    pub unknown: BTreeMap<String, String>,
}

impl Traces {
    /// Reads them for those of the named topics that exist.
    pub async fn read<E: Env>(client: &Client<E>, names: &BTreeSet<&str>) -> Result<Self, ClientError> {
        if names.is_empty() {
            return Ok(Self::default());
        }

        let marks = match client.describe_mirror_topics().await {
            Err(ClientError::Unsupported { .. }) => Vec::new(),
            // The login of an external cluster needs no permission on the cluster.
            Err(error) if error.is_denied() => Vec::new(),
            marks => marks?,
        };
        let marks = Vec::from_iter(marks.into_iter().filter(|topic| names.contains(topic.name.as_str())));
        let switched = marks
            .iter()
            .filter_map(|topic| Some((topic.name.clone(), switched_state(&topic.mark.info)?)))
            .collect();

        let metadata = client.all_topics().await?;
        let topics = names.iter().filter_map(|name| metadata.topics.get(*name));
        let origins = metadata.topics.keys().filter_map(|name| name.strip_prefix(ORIGINS_PREFIX));
        Ok(Self {
            topic_ids: topics.map(|topic| (topic.name.clone(), topic.id.to_string())).collect(),
            switched,
            marked: marks
                .into_iter()
                .filter_map(|topic| Some((topic.name, copying_link(&topic.mark.link)?.to_owned())))
                .collect(),
            with_origins: origins.map(str::to_owned).collect(),
        })
    }

    /// The ids of the links whose resources [`Traces::copies`] needs.
    pub fn links(&self) -> BTreeSet<&str> {
        self.marked.values().chain(&self.with_origins).map(String::as_str).collect()
    }

    /// The copies. `links` have this cluster as their target, and `grants` are the cluster's.
    pub async fn copies<E: Env>(
        &self,
        client: &Client<E>,
        links: &[&ManagedLink],
        grants: &Grants,
    ) -> Copies {
        let mut copies = Copies { ended: self.switched.clone(), ..Copies::default() };
        for link in links.iter().filter(|link| self.with_origins.contains(&link.id())) {
            let selected = selected(link, grants, self.topic_ids.keys());
            if selected.is_empty() {
                continue;
            }

            let id = link.id();
            match self.copied_by(client, &id, &selected).await {
                Ok(names) => {
                    let copy = CopyOf { link: id, is_read_only: false, link_configs: Some(set_keys(link)) };
                    copies.found.extend(names.into_iter().map(|name| (name, copy.clone())));
                }
                Err(unknown) => copies.unknown.extend(unknown),
            }
        }

        for (name, id) in &self.marked {
            let link = links.iter().find(|link| link.id() == *id);
            let link_configs = link.map(|link| set_keys(link));
            copies.found.insert(name.clone(), CopyOf { link: id.clone(), is_read_only: true, link_configs });
        }

        copies.unknown.retain(|name, _| !copies.found.contains_key(name));
        copies
    }

    /// Adds those of `names` that a link in mode `MirrorMaker2` has copied, and no longer does. That reads the origins of
    /// every link, so it is meant for topics that are being adopted.
    pub async fn add_unlinked<E: Env>(
        &self,
        client: &Client<E>,
        mut names: BTreeSet<&str>,
        copies: &mut Copies,
    ) {
        names.retain(|name| !copies.found.contains_key(*name) && !copies.ended.contains_key(*name));
        if names.is_empty() {
            return;
        }

        for link in &self.with_origins {
            match self.copied_by(client, link, &names).await {
                Ok(copied) => {
                    copies
                        .ended
                        .extend(copied.into_iter().map(|name| (name, inherited::UNLINKED.to_owned())));
                }
                Err(unknown) => copies.unknown.extend(unknown),
            }
        }
    }

    /// Those of `names` that the origins of a link record as its copies.
    ///
    /// # Errors
    /// The origins cannot be read. Each name comes with the error message.
    async fn copied_by<E: Env>(
        &self,
        client: &Client<E>,
        link: &str,
        names: &BTreeSet<&str>,
    ) -> Result<Vec<String>, BTreeMap<String, String>> {
        let error = match env::timeout(client.env(), READ_TIME_MAX, recorded_ids(client, link, names)).await {
            Some(Ok(mut recorded)) => {
                recorded.retain(|name, id| self.topic_ids.get(name) == Some(id));
                return Ok(recorded.into_keys().collect());
            }
            Some(Err(error)) => error.to_string(),
            None => "no response in time".to_owned(),
        };

        let message = format!("failed to read {}: {error}", origins_topic(link));
        Err(names.iter().map(|name| ((*name).to_owned(), message.clone())).collect())
    }
}

fn set_keys(link: &ManagedLink) -> BTreeSet<String> {
    link.spec.settings.configs.set.keys().cloned().collect()
}

/// The link that copies to a topic with this link in its mark. The fenced source of a promotion is no copy.
fn copying_link(mark: &str) -> Option<&str> {
    let (link, state) = mark.split_once('/').unwrap_or((mark, ""));
    (!link.is_empty() && state != "fence").then_some(link)
}

/// The link state of a topic with this info in its mark, if it was promoted or has failed over.
fn switched_state(info: &str) -> Option<String> {
    let info: serde_json::Value = serde_json::from_str(info).ok()?;
    let has_switched = info["stage"] == "Promoted" || info["stage"] == "FailedOver";
    has_switched.then(|| inherited::switched(info["generation"].as_u64().unwrap_or_default()))
}

/// Those of the target's topics that have the name of a copy of this link in mode `MirrorMaker2`.
fn selected<'a>(
    link: &ManagedLink,
    grants: &Grants,
    topics: impl Iterator<Item = &'a String>,
) -> BTreeSet<&'a str> {
    let compile =
        |patterns: &[String]| RegexSet::new(patterns.iter().map(|pattern| format!("^(?:{pattern})$")));
    let filters = &link.spec.settings.topics;
    let (Some(names), Ok(grant), Ok(include), Ok(exclude)) = (
        link.mirror_maker2_names(),
        link.grant(Side::Target, grants),
        compile(&filters.include),
        compile(&filters.exclude),
    ) else {
        return BTreeSet::new();
    };

    let alias = format!("{}{}", names.source_alias, names.settings.separator);
    let is_copied = |source: &str| {
        include.is_match(source) && !exclude.is_match(source)
            || names.settings.heartbeats && source.ends_with(HEARTBEATS_TOPIC)
    };
    let is_selected = |topic: &&str| {
        let mut sources = [*topic].into_iter().chain(topic.strip_prefix(&alias));
        grant.is_none_or(|grant| grant.prefixes.iter().any(|prefix| topic.starts_with(prefix)))
            && sources.any(|source| names.target_name(source) == *topic && is_copied(source))
    };
    topics.map(String::as_str).filter(is_selected).collect()
}

/// The topic ids that a link's records of origins have for these copies.
async fn recorded_ids<E: Env>(
    client: &Client<E>,
    link: &str,
    names: &BTreeSet<&str>,
) -> Result<BTreeMap<String, String>, ClientError> {
    let partition = TopicPartition::new(origins_topic(link), PartitionIndex(0));
    let earliest = BTreeMap::from([(partition.clone(), OffsetSpec::Earliest)]);
    let mut position = Default::default();
    for (_, start) in client.list_offsets(&earliest, IsolationLevel::ReadUncommitted).await {
        position = start?.offset.unwrap_or_default();
    }

    let mut ids = BTreeMap::new();
    loop {
        let fetched = client.fetch_batches(&partition, position).await?;
        for record in fetched.records() {
            let record = record?;
            let key = record.key.as_deref().and_then(|key| str::from_utf8(key).ok());
            let Some(name) = key.filter(|name| names.contains(name)) else { continue };
            let origin: serde_json::Value =
                serde_json::from_slice(record.value.as_deref().unwrap_or_default()).unwrap_or_default();
            ids.insert(name.to_owned(), origin["topicId"].as_str().unwrap_or_default().to_owned());
        }

        position = fetched.next_offset;
        if position == fetched.first_offset || position >= fetched.last_stable_offset {
            return Ok(ids);
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_fenced_source_and_a_switched_topic_are_no_copies() {
        let marks = ["a.dr", "a.dr/stopping", "a.dr/fence", ""];
        assert_eq!(marks.map(copying_link), [Some("a.dr"), Some("a.dr"), None, None]);
    }

    #[test]
    fn only_a_promotion_or_a_failover_is_a_switch() {
        let state = |stage| switched_state(&json!({"stage": stage, "generation": 2}).to_string());
        assert_eq!(
            ["Promoted", "FailedOver"].map(state),
            [Some("Switched-2".to_owned()), Some("Switched-2".to_owned())]
        );
        assert_eq!(["Mirroring", "Adopting", "Fenced"].map(state), [None, None, None]);
    }

    #[test]
    fn a_link_selects_topics_by_the_names_of_their_copies_and_within_its_grant() {
        let topics = ["main.orders", "main.tmp", "orders", "tmp"].map(str::to_owned);
        for (naming, namespace, expected) in [
            ("Prefixed", "a", &["main.orders"][..]),
            ("Identity", "a", &["main.orders", "main.tmp", "orders"]),
            ("Identity", "b", &[]),
        ] {
            let spec = json!({
                "source": {"cluster": "main"}, "target": {"cluster": "standby", "clusterNamespace": "a"},
                "mode": "MirrorMaker2", "mirrorMaker2": {"naming": naming}, "topics": {"exclude": ["tmp"]},
            });
            let link = ManagedLink {
                namespace: namespace.to_owned(),
                name: "dr".to_owned(),
                created_at: 0,
                generation: 1,
                is_deleting: false,
                has_finalizer: true,
                request: None,
                spec: serde_json::from_value(spec).unwrap(),
                status: Default::default(),
            };
            assert_eq!(Vec::from_iter(selected(&link, &Grants::default(), topics.iter())), expected);
        }
    }
}
