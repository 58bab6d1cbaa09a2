//! What the brokers describe: status, versions, configs and partitions.
//!
//! A description is JSON, `{"parts": {NAME: CONTENT}, "gaps": {WHAT: CAUSE}}`, because it may come from the `ottla` in a
//! broker's pod, which can be of another release.

use std::collections::BTreeMap;

use admin::objects::text;
use client::{Client, ClientError, ConfigEntry, ConfigResource, Topic};
use env::machine::Machine;
use futures::future::join_all;
use model::NodeId;
use serde_json::{Value, json};

use super::collection::Collection;
use crate::session::connect::Connect;
use crate::terminal::output::{counted, join};

/// These bound the memory, which a broker's container may have to provide.
const TOPICS_MAX: usize = 2000;
const TOPICS_PER_REQUEST: usize = 50;

#[derive(Default)]
struct Description {
    parts: BTreeMap<String, Value>,
    gaps: BTreeMap<String, String>,
}

pub async fn describe(env: &Machine, connect: &Connect) -> Value {
    let mut description = Description::default();
    let outcome = match connect.client(env.clone()) {
        Ok(client) => description.read(&client).await.map_err(|error| error.to_string()),
        Err(failure) => Err(failure.message),
    };
    if let Err(cause) = outcome {
        description.gaps.insert("status and configs".to_owned(), cause);
    }
    json!({"parts": description.parts, "gaps": description.gaps})
}

/// Adds a description as the directory `dir`.
pub fn add(dir: &str, description: &Value, collection: &mut Collection) {
    for (name, part) in description["parts"].as_object().into_iter().flatten() {
        if name == "status" {
            collection.add_status(&format!("{dir}/status.txt"), part.clone());
        }
        collection.add_json(&format!("{dir}/{name}.json"), Ok(part.clone()));
    }
    for (what, cause) in description["gaps"].as_object().into_iter().flatten() {
        collection.add_gap(&format!("{dir}: {what}"), text(cause));
    }
}

impl Description {
    /// Fails only if no broker responds.
    async fn read(&mut self, client: &Client<Machine>) -> Result<(), ClientError> {
        let metadata = client.all_topics().await?;
        let topics: Vec<&Topic> = metadata.topics.values().map(AsRef::as_ref).collect();
        self.read_topics(client, &topics).await;

        let brokers = join_all(metadata.brokers.keys().map(|id| broker(client, *id)));
        let (brokers, features) = tokio::join!(brokers, features(client));
        for (id, outcome) in metadata.brokers.keys().zip(brokers) {
            self.record(&format!("broker-{id}"), outcome);
        }
        self.record("features", features);

        // Last, because without a controller its requests hold up their connections.
        let status = crate::commands::status::brokers::summary(client).await;
        self.record("status", status.map_err(|failure| failure.message));
        Ok(())
    }

    async fn read_topics(&mut self, client: &Client<Machine>, topics: &[&Topic]) {
        let (topics, left_out) = topics.split_at(topics.len().min(TOPICS_MAX));
        if !left_out.is_empty() {
            self.gaps.insert(
                counted(left_out.len(), "topic"),
                format!("a report describes at most {TOPICS_MAX} topics"),
            );
        }

        let mut configs = BTreeMap::new();
        let mut failure: Option<ClientError> = None;
        for topics in topics.chunks(TOPICS_PER_REQUEST) {
            let resources: Vec<_> = topics.iter().map(|topic| ConfigResource::topic(&topic.name)).collect();
            for (resource, outcome) in
                client.describe_configs(&resources, None, /* with_documentation */ false).await
            {
                match outcome {
                    Ok(entries) => {
                        configs.insert(
                            resource.name,
                            values(entries.iter().filter(|entry| entry.source.is_own())),
                        );
                    }
                    Err(error) => failure = Some(error),
                }
            }
            if failure.as_ref().is_some_and(ClientError::is_timeout) {
                break;
            }
        }
        if let Some(error) = failure {
            let what = format!("the configs of {}", counted(topics.len() - configs.len(), "topic"));
            self.gaps.insert(what, error.to_string());
        }

        let described = topics.iter().map(|topic| json!({"name": topic.name, "config": configs.remove(&topic.name), "partitions": partitions(topic)}));
        self.parts.insert("topics".to_owned(), described.collect());
    }

    fn record(&mut self, name: &str, outcome: Result<Value, impl ToString>) {
        match outcome {
            Ok(part) => drop(self.parts.insert(name.to_owned(), part)),
            Err(cause) => drop(self.gaps.insert(name.to_owned(), cause.to_string())),
        }
    }
}

/// A broker's configs, grouped by where they are set.
async fn broker(client: &Client<Machine>, id: NodeId) -> Result<Value, ClientError> {
    let mut by_source: BTreeMap<String, Vec<ConfigEntry>> = BTreeMap::new();
    for (_, outcome) in client
        .describe_configs(&[ConfigResource::broker(Some(id))], None, /* with_documentation */ false)
        .await
    {
        for entry in outcome? {
            by_source.entry(format!("{:?}", entry.source)).or_default().push(entry);
        }
    }
    Ok(by_source
        .iter()
        .map(|(source, entries)| json!({"source": source, "config": values(entries.iter())}))
        .collect())
}

async fn features(client: &Client<Machine>) -> Result<Value, ClientError> {
    let features = client.describe_features().await?;
    Ok(features.iter().map(|(name, feature)| (name.clone(), json!({"finalized": feature.finalized, "supported": [feature.supported_min, feature.supported_max]}))).collect())
}

/// A sensitive value is null.
fn values<'a>(entries: impl Iterator<Item = &'a ConfigEntry>) -> Value {
    entries.map(|entry| (entry.name.clone(), entry.value.clone().filter(|_| !entry.is_sensitive))).collect()
}

fn partitions(topic: &Topic) -> Vec<String> {
    let lines = topic.partitions.iter().map(|partition| {
        format!(
            "{}: leader {}, replicas {}, ISR {}",
            partition.index,
            partition.leader,
            join(&partition.replicas),
            join(&partition.isr)
        )
    });
    lines.collect()
}
