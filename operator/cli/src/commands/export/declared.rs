//! What some manifests declare for a cluster, for `--not-in`.

use std::collections::BTreeSet;
use std::path::PathBuf;

use api::KafkaUserSpec;

use crate::operations::manifest_files::{file_failure, read_tree};
use crate::terminal::failure::{CommandError, note};

/// The names in Kafka that have a resource.
#[derive(Default)]
pub(super) struct Declared {
    pub(super) topics: BTreeSet<String>,
    /// Without `User:`.
    pub(super) users: BTreeSet<String>,
    pub(super) groups: BTreeSet<String>,
}

impl Declared {
    /// Reads files, directories and standard input. It fails on what it cannot read, since that may declare anything.
    pub(super) fn read(paths: &[PathBuf], cluster: &str) -> Result<Self, CommandError> {
        let mut declared = Self::default();
        if paths.is_empty() {
            return Ok(declared);
        }

        for file in read_tree(paths)? {
            let scan = file.scan();
            if !scan.errors.is_empty() {
                return Err(file_failure(&scan.errors, ""));
            }
            for object in scan.objects.iter().map(api::Place::to_json) {
                if object["apiVersion"] == api::API_VERSION && object["spec"]["cluster"] == cluster {
                    declared.add(&object).map_err(|cause| {
                        CommandError::new(
                            format!("{}: {cause}", file.name),
                            format!("ottla check -f {}", file.name),
                        )
                    })?;
                }
            }
        }

        if declared.topics.is_empty() && declared.users.is_empty() && declared.groups.is_empty() {
            note(&format!("warning: --not-in has no topic, user or group with 'cluster: {cluster}'"));
        }
        Ok(declared)
    }

    fn add(&mut self, object: &serde_json::Value) -> Result<(), String> {
        let name = object["metadata"]["name"].as_str().unwrap_or_default();
        let spec = &object["spec"];
        let kafka_name = |field: &str| spec[field].as_str().unwrap_or(name).to_owned();

        match object["kind"].as_str() {
            Some("KafkaTopic") => drop(self.topics.insert(kafka_name("topicName"))),
            Some("KafkaGroup") => drop(self.groups.insert(kafka_name("groupId"))),
            Some("KafkaUser") => {
                let spec: KafkaUserSpec = serde_json::from_value(spec.clone())
                    .map_err(|error| format!("cannot read KafkaUser {name}: {error}"))?;
                let namespace = object["metadata"]["namespace"].as_str().unwrap_or("default");
                self.users.insert(spec.principal_in(namespace, name));
            }
            _ => {}
        }
        Ok(())
    }
}
