//! Warns about a topic's settings that can lose records or availability, by the operator's rule.

use std::collections::BTreeMap;

use client::{AlterConfig, Client, ConfigResource, ConfigSource, CreateTopic, CreatedTopic};
use env::machine::Machine;
use plan::topics::{RISK_KEYS, risks};

use crate::failure::note;

/// Warns about a topic that was created or validated. A user who may not describe its configs is not told the
/// inherited ones.
pub fn warn_of_new(client: &Client<Machine>, request: &CreateTopic, created: &CreatedTopic) {
    let known = [Some(created.replication_factor), request.replication_factor];
    let replicas =
        known.into_iter().find_map(|count| usize::try_from(count?).ok().filter(|count| *count > 0));
    let replicas = replicas.or(request.assignments.first().map(Vec::len)).unwrap_or(0);
    let effective = created.configs.iter().filter_map(|(key, value)| Some((key.clone(), value.clone()?)));
    warn(client, &request.name, replicas, &effective.chain(request.configs.clone()).collect());
}

/// Warns about an existing topic as it is with `changes`, which may only have been validated. It prints nothing if the
/// topic cannot be described: the change has succeeded all the same.
pub async fn warn_of_altered(client: &Client<Machine>, name: &str, changes: &[AlterConfig]) {
    let keys = RISK_KEYS.map(str::to_owned);
    let resources = [ConfigResource::topic(name)];
    let (topic, described) =
        tokio::join!(client.topic(name), client.describe_configs(&resources, Some(&keys), true));
    let Ok(topic) = topic else { return };
    let mut configs = BTreeMap::new();
    for entry in described.into_iter().flat_map(|(_, entries)| entries).flatten() {
        let inherited = entry.synonyms.iter().find(|(.., source)| *source != ConfigSource::Topic);
        let value = match changes.iter().rfind(|change| change.name == entry.name) {
            Some(change) => change.value.clone().or_else(|| inherited?.1.clone()),
            None => entry.value,
        };
        configs.extend(value.map(|value| (entry.name, value)));
    }
    let replicas = topic.partitions.iter().map(|partition| partition.replicas.len()).min();
    warn(client, name, replicas.unwrap_or(0), &configs);
}

fn warn(client: &Client<Machine>, name: &str, replicas: usize, configs: &BTreeMap<String, String>) {
    for risk in risks(replicas, client.metadata().brokers.len(), configs) {
        note(&format!("warning: topic {name}: {risk}"));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn more_replicas_are_advised_only_if_there_are_brokers_for_them() {
        for (replicas, brokers, min_isr, advice) in [
            (3, 3, "3", "restart: set min.insync.replicas to 2"),
            (2, 3, "3", "restart: set min.insync.replicas to 1"),
            (3, 4, "3", "restart: use 4 replicas, or set min.insync.replicas to 2"),
        ] {
            let configs = [("min.insync.replicas".to_owned(), min_isr.to_owned())].into();
            let warning = risks(replicas, brokers, &configs)[0].to_string();
            assert!(warning.ends_with(advice), "{warning}");
        }
    }
}
