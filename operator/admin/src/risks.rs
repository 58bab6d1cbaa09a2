//! A topic's settings that can lose records or availability, by the operator's rule.

use std::collections::BTreeMap;

use client::{AlterConfig, Client, ConfigResource, ConfigSource, CreateTopic, CreatedTopic};
use env::Env;
use plan::kinds::topics::{RISK_KEYS, risks};

/// The warnings about a topic that was created or validated. A user who may not describe its configs is not told the
/// inherited ones.
pub fn for_new<E: Env>(client: &Client<E>, request: &CreateTopic, created: &CreatedTopic) -> Vec<String> {
    let known = [Some(created.replication_factor), request.replication_factor];
    let replicas =
        known.into_iter().find_map(|count| usize::try_from(count?).ok().filter(|count| *count > 0));
    let replicas = replicas.or(request.assignments.first().map(Vec::len)).unwrap_or(0);
    let effective = created.configs.iter().filter_map(|(key, value)| Some((key.clone(), value.clone()?)));
    warnings(client, replicas, &effective.chain(request.configs.clone()).collect())
}

/// The warnings about an existing topic as it is with `changes`, which may only have been validated. There are none
/// about what cannot be described.
pub async fn for_altered<E: Env>(client: &Client<E>, name: &str, changes: &[AlterConfig]) -> Vec<String> {
    let Ok(topic) = client.topic(name).await else { return Vec::new() };
    let keys = RISK_KEYS.map(str::to_owned);
    let described = client
        .describe_configs(&[ConfigResource::topic(name)], Some(&keys), /* with_documentation */ true)
        .await;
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
    warnings(client, replicas.unwrap_or(0), &configs)
}

fn warnings<E: Env>(client: &Client<E>, replicas: usize, configs: &BTreeMap<String, String>) -> Vec<String> {
    risks(replicas, client.metadata().brokers.len(), configs).iter().map(ToString::to_string).collect()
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
