//! The `KafkaGroup`s of a manifest. A group that leaves the manifest keeps its configs.

use admin::group_configs;
use api::{FileError, Place};
use client::{AlterConfig, AlterConfigOp, Client, ClientError, ConfigResource, first_error};
use env::machine::Machine;
use plan::Health;
use plan::kinds::groups::ManagedGroup;
use plan::rules::grants::Grants;
use plan::rules::recovery::{ADOPT, Inheritance};
use serde::Serialize;

use crate::UpError;
use crate::data_dir::State;

/// A group of the file.
#[derive(Clone, Debug, Serialize)]
pub struct ReadyGroup {
    /// The group's id.
    pub id: String,
    /// The reason that its condition `Ready` would have on Kubernetes.
    pub reason: &'static str,
}

/// Checks the groups of one cluster.
pub(crate) fn declared(
    groups: Vec<(api::KafkaGroup, Place)>,
) -> Result<Vec<(ManagedGroup, Place)>, FileError> {
    let mut declared: Vec<(ManagedGroup, Place)> = Vec::new();
    for (group, place) in groups {
        let request = group.metadata.annotations.get(ADOPT).cloned();
        let mut group = ManagedGroup { request, ..ManagedGroup::declared(&group) };
        // Grants apply only on Kubernetes.
        group.spec.cluster_namespace = None;

        if let Some(refusal) = group.config_refusal(&Grants::default()) {
            return Err(crate::error::at_field(&place, &refusal));
        }
        if declared.iter().any(|(other, _)| other.group_id() == group.group_id()) {
            let path = if group.spec.group_id.is_some() { "spec.groupId" } else { "metadata.name" };
            let message =
                format!("there is a second KafkaGroup for the group '{}': remove one", group.group_id());
            return Err(place.error_at(path, message));
        }
        declared.push((group, place));
    }
    Ok(declared)
}

/// Checks that the configs may be applied, and changes nothing.
pub(crate) async fn check(
    client: &Client<Machine>,
    groups: &[(ManagedGroup, Place)],
    state: &State,
) -> Result<(), UpError> {
    for (group, place) in groups {
        let changes = group.changes(&group_configs::read(client, group.group_id()).await?);
        let is_recorded = state.groups.as_ref().is_none_or(|groups| groups.contains(group.group_id()));
        let is_own = is_recorded || state.restore.is_some();
        if !is_own && let Some(refusal) = group.adoption_refusal(&changes, &Inheritance::default()) {
            return Err(crate::error::at_field(place, &refusal).into());
        }

        let alteration = |(name, value): (&String, &Option<String>)| {
            let op = if value.is_some() { AlterConfigOp::Set } else { AlterConfigOp::Delete };
            AlterConfig { name: name.clone(), op, value: value.clone() }
        };
        let request =
            [(ConfigResource::group(group.group_id()), changes.iter().map(alteration).collect())].into();
        let outcomes = client.incremental_alter_configs(&request, /* validate_only */ true).await;
        first_error(outcomes).map_err(|error| locate(error, place))?;
    }
    Ok(())
}

/// Only an error response from the brokers concerns the manifest.
fn locate(error: ClientError, place: &Place) -> UpError {
    match error {
        ClientError::Broker(_) => place.error_at("spec.config", error.to_string()).into(),
        error => error.into(),
    }
}

/// Applies the configs. Runs after the features and the topics, which a dead-letter queue needs.
pub(crate) async fn reconcile(
    client: &Client<Machine>,
    groups: &[(ManagedGroup, Place)],
    note: impl Fn(String),
) -> Result<Vec<ReadyGroup>, UpError> {
    let mut ready = Vec::new();
    for (group, place) in groups {
        let client = &client.on_behalf_of(&plan::objects::attribution::declared(
            "KafkaGroup",
            &group.namespace,
            &group.name,
        ));
        let live = group_configs::read(client, group.group_id()).await?;
        let changes = group.changes(&live);
        let applied = client.set_configs(ConfigResource::group(group.group_id()), &changes).await;
        applied.map_err(|error| locate(error, place))?;
        if !live.is_empty()
            && let Some(event) = group.changed_event(&changes)
        {
            note(event.note);
        }

        let queue = match group.dead_letter_topic() {
            Some(topic) => Some(group_configs::read_queue(client, topic).await?),
            None => None,
        };
        let verdict = group.verdict(queue.as_ref());
        if verdict.health != Health::Ready {
            note(place.error_at("spec.config", verdict.message).to_string());
        }
        ready.push(ReadyGroup { id: group.group_id().to_owned(), reason: verdict.reason.as_str() });
    }
    Ok(ready)
}
