//! Gives the brokers `spec.topicPolicies`, before any topic is created or restored.
//!
//! The start fails if they cannot enforce them. Policies that were set by hand stay, unless a manifest declares some.

use std::time::Duration;

use client::{AlterConfig, AlterConfigOp, Client, ClientError, ConfigResource};
use env::Env;
use env::machine::Machine;
use model::ErrorCode;
use plan::rules::policies::{self, CONFIG_KEY, Policies};

use crate::cluster::LocalCluster;
use crate::data_dir::DataDir;
use crate::resources::Resources;
use crate::{UpError, retention_defaults};

const FIELD: &str = "spec.topicPolicies";
const RETRY_BACKOFF: Duration = Duration::from_millis(50);
/// How many existing violations are printed.
const WARNINGS_MAX: usize = 20;

/// The policies of the manifest.
pub(crate) fn declared(resources: &Resources) -> Result<Policies, UpError> {
    policies::from_spec(&resources.cluster.spec)
        .map_err(|violation| resources.place.error_at(&violation.path, violation.message).into())
}

/// Sets the manifest's policies, and then the defaults that they have to check.
pub(crate) async fn reconcile(
    env: &Machine,
    cluster: &LocalCluster,
    data_dir: &mut DataDir,
    limit: Duration,
    note: impl Fn(String),
) -> Result<(), UpError> {
    set_policies(env, cluster, data_dir, limit, note).await?;

    let client = cluster.admin(env, limit)?;
    retention_defaults::apply(&client, &cluster.resources, data_dir, &cluster.nodes[0].dir).await
}

/// Sets the manifest's policies, or removes those of an earlier manifest.
async fn set_policies(
    env: &Machine,
    cluster: &LocalCluster,
    data_dir: &mut DataDir,
    limit: Duration,
    note: impl Fn(String),
) -> Result<(), UpError> {
    let policies = declared(&cluster.resources)?;
    if policies.is_empty() && !data_dir.state.manages_topic_policies {
        return Ok(());
    }

    let client = cluster.admin(env, limit)?;
    cluster.wait_for_brokers(&client, &data_dir.state.cluster_id, env.now() + limit).await?;
    if policies.is_empty() {
        alter(&client, None).await?;
        note("topic policies: removed, because the file no longer has any".to_owned());
        return data_dir.record_topic_policies(/* are_managed */ false);
    }

    let place = &cluster.resources.place;
    if !gate::knows_default(&client, CONFIG_KEY).await? {
        let message = "ottla-broker is too old to enforce topic policies: upgrade it, or remove this field";
        return Err(place.error_at(FIELD, message).into());
    }

    data_dir.record_topic_policies(/* are_managed */ true)?;
    alter(&client, Some(policies.to_json())).await.map_err(|error| match error {
        ClientError::Broker(response) => {
            let message = response.message.unwrap_or_else(|| response.code.to_string());
            UpError::from(place.error_at(FIELD, message))
        }
        error => error.into(),
    })?;

    let names: Vec<&str> = policies.iter().map(|policy| policy.name.as_str()).collect();
    note(format!("topic policies: {}", names.join(", ")));
    Ok(())
}

/// Notes how existing topics violate the manifest's policies.
pub(crate) async fn warn(
    client: &Client<Machine>,
    resources: &Resources,
    note: impl Fn(String),
) -> Result<(), UpError> {
    let policies = declared(resources)?;
    if policies.is_empty() {
        return Ok(());
    }

    let violations = admin::policies::violations(client, &policies).await?;
    for violation in violations.iter().take(WARNINGS_MAX) {
        note(format!("warning: {violation}"));
    }
    if violations.len() > WARNINGS_MAX {
        note(format!(
            "warning: {} more violations of topic policies; see 'ottla status'",
            violations.len() - WARNINGS_MAX
        ));
    }
    Ok(())
}

/// Sets or removes the config. The active controller refuses it until the other controllers have registered.
async fn alter(client: &Client<Machine>, value: Option<String>) -> Result<(), ClientError> {
    let op = if value.is_some() { AlterConfigOp::Set } else { AlterConfigOp::Delete };
    let change = AlterConfig { name: CONFIG_KEY.to_owned(), op, value };
    let changes = [(ConfigResource::broker(None), vec![change])].into();

    let env = client.env();
    let deadline = env.now() + client.config().deadline;
    loop {
        let outcomes = client.incremental_alter_configs(&changes, /* validate_only */ false).await;
        match outcomes.into_iter().try_for_each(|(_, outcome)| outcome) {
            Err(error) if error.code() == Some(ErrorCode::UnsupportedVersion) && env.now() < deadline => {
                env.sleep(RETRY_BACKOFF).await
            }
            outcome => return outcome,
        }
    }
}
