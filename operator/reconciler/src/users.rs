//! `KafkaUser`, as a kind of the shared controller.

mod claims;
mod config_map;
mod departure;
mod reclaim;
pub(crate) mod refused;
mod remove;
mod saved;
mod seal;
pub(crate) mod secrets;
mod update;
mod withdrawals;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use api::{KafkaUserSpec, KafkaUserStatus};
use client::{ClientError, RetryClass};
use env::Env;
use plan::Reason;
use plan::kinds::users::{ManagedUser, UserCounts};
use plan::objects::verdict::{Approach, Verdict};
use plan::rules::grants::Grants;
use plan::rules::managed::ClusterAvailability;

use crate::catalog::{self, Key};
use crate::context::Context;
use crate::managed::{self, Batch, INTERVAL, InKafka, Item, Kind, Listed, Outcomes, Requeue};
use crate::metrics::Metrics;

/// The operator may not watch Secrets, so each reconciliation reads one. This bounds the periodic reads of a cluster.
const USERS_PER_SECOND: u64 = 20;

/// What the login of an external cluster needs.
const PERMISSIONS: &str = "Describe and Alter on the cluster for credentials and ACLs, and DescribeConfigs and AlterConfigs on it for quotas";

type Resource = managed::Resource<Users>;
type Report = managed::Report<Users>;

/// The kind `KafkaUser`.
#[derive(Clone, Debug)]
pub(crate) struct Users;

impl Kind for Users {
    type Spec = KafkaUserSpec;
    type Status = KafkaUserStatus;
    type Observed = KafkaUserStatus;

    const NAME: &str = "KafkaUser";
    const PLURAL: &str = "kafkausers";
    const FINALIZER: &str = plan::kinds::users::FINALIZER;
    const REQUEST_ANNOTATION: Option<&str> = Some(plan::kinds::users::RENEW_CREDENTIALS);
    const COUNTS_UNMANAGED: bool = true;
    const RECORDS_EXTERNAL_OWNERS: bool = true;

    fn claim(user: &ManagedUser) -> String {
        user.principal_name()
    }

    fn status(
        user: &ManagedUser,
        verdict: &Verdict,
        record: Option<&KafkaUserStatus>,
        now: &str,
    ) -> KafkaUserStatus {
        user.status(verdict, record, now)
    }

    fn count(metrics: &Metrics, state: &'static str, count: i64) {
        metrics.users(state, count);
    }

    fn interval(count: usize) -> Duration {
        INTERVAL.max(Duration::from_secs(count as u64 / USERS_PER_SECOND))
    }

    fn is_affected<E: Env>(before: &catalog::ClusterEntry<E>, after: &catalog::ClusterEntry<E>) -> bool {
        before.users != after.users
    }

    fn user_counts<'a>(users: impl Iterator<Item = &'a ManagedUser>) -> UserCounts {
        let mut counts = UserCounts::default();
        users.filter(|user| user.is_owner()).for_each(|user| counts.add(user));
        counts
    }

    async fn act<E: Env>(
        context: &Context<E>,
        cluster: Option<&catalog::ClusterEntry<E>>,
        listed: &Listed,
        items: Vec<Item<Self>>,
    ) -> Outcomes<Self> {
        managed::act_in_kafka(context, cluster, listed, items).await
    }

    async fn count_unmanaged<E: Env>(
        client: &client::Client<E>,
        grants: &Grants,
        resources: &[Arc<Resource>],
    ) -> Result<api::UnmanagedStatus, ClientError> {
        let stored = accounts::stored_access(client).await?;
        Ok(plan::kinds::unmanaged::users(
            &stored,
            grants.recovery.started_ms,
            resources.iter().map(|resource| &resource.object),
        ))
    }

    async fn record_owners<E: Env>(
        context: &Context<E>,
        all: &managed::AllResources<E, Self>,
    ) -> anyhow::Result<()> {
        claims::compare(context, all).await
    }
}

impl InKafka for Users {
    const SURVIVES_BULK_DELETION: bool = false;
    const DELETES: api::Deletable = api::Deletable::Users;

    fn needs_ottla(user: &ManagedUser) -> Option<Verdict> {
        user.needs_ottla()
    }

    fn denial(user: &ManagedUser, grants: &Grants) -> Option<Verdict> {
        user.denial(grants)
    }

    fn holds_claim_while_denied(user: &ManagedUser) -> bool {
        user.is_owner()
    }

    fn has_lost_finalizer(user: &ManagedUser) -> bool {
        user.is_owner() && !user.has_finalizer
    }

    fn approach(
        user: &ManagedUser,
        cluster: ClusterAvailability,
        denial: Option<Verdict>,
        rivals: &[&ManagedUser],
    ) -> Approach {
        user.approach(cluster, denial, rivals)
    }

    fn needs_namespace(user: &ManagedUser, namespace: &str, grants: &Grants) -> bool {
        user.needs_namespace(namespace, grants)
    }

    async fn unverified<E: Env>(
        context: &Context<E>,
        resources: &[&Resource],
    ) -> kube::Result<BTreeMap<Key, Verdict>> {
        seal::unverified(context, resources).await
    }

    async fn release<E: Env>(context: &Context<E>, resources: Vec<Arc<Resource>>) -> Vec<Report> {
        remove::release(context, resources).await
    }

    async fn delete<E: Env>(batch: &Batch<'_, E>, resources: Vec<Arc<Resource>>) -> Vec<Report> {
        remove::delete(batch, resources).await
    }

    async fn reconcile<E: Env>(batch: &Batch<'_, E>, resources: Vec<Arc<Resource>>) -> Vec<Report> {
        update::reconcile(batch, resources).await
    }
}

/// The reports of a batch for which the cluster's credentials and quotas could not be read.
fn catalog_failed(resources: Vec<Arc<Resource>>, error: &ClientError) -> Vec<Report> {
    match error {
        ClientError::Unsupported { .. } => {
            resources.into_iter().map(|resource| image_too_old(resource, error)).collect()
        }
        _ => Report::unreachable(resources, error),
    }
}

fn image_too_old(resource: Arc<Resource>, error: &ClientError) -> Report {
    let verdict = resource.object.image_too_old(&error.to_string());
    Report::with_verdict(resource, verdict, Requeue::Blocked)
}

/// The report of a user for which a request to Kafka failed.
fn kafka_failed<E: Env>(batch: &Batch<'_, E>, resource: Arc<Resource>, error: &ClientError) -> Report {
    if accounts::lacks_authorizer(error) {
        let verdict = resource.object.without_authorizer(&batch.cluster.users);
        return Report::with_verdict(resource, verdict, Requeue::Failed);
    }
    if batch.cluster.grants.external.is_some()
        && let Some(verdict) =
            crate::external::refusal(&resource.object.spec.cluster, "the user", PERMISSIONS, error)
    {
        return Report::with_verdict(resource, verdict, Requeue::Blocked);
    }

    match error {
        ClientError::Unsupported { .. } => image_too_old(resource, error),
        ClientError::Broker(_) if error.retry_class() == RetryClass::Never => Report::with_verdict(
            resource,
            Verdict::stalled(Reason::KafkaRefuses, error.to_string()),
            Requeue::Refused,
        ),
        _ => {
            let verdict = Verdict::reconciling(
                Reason::KafkaFails,
                format!("a request to Kafka failed and is retried: {error}"),
            );
            Report::with_verdict(resource, verdict, Requeue::Failed)
        }
    }
}

#[cfg(test)]
mod tests {
    use plan::Health;
    use serde_json::json;

    use super::*;

    #[test]
    fn brokers_without_the_requests_for_users_stall_them() {
        let metadata = json!({"namespace": "ns", "name": "u", "uid": "u", "resourceVersion": "1"});
        let object = serde_json::from_value(json!({"metadata": metadata, "spec": {"cluster": "c"}})).unwrap();
        let user = Arc::new(Resource::from_raw(object).unwrap());
        let outcome = |error| {
            let verdict = catalog_failed(vec![Arc::clone(&user)], &error).remove(0).verdict.unwrap();
            (verdict.health, verdict.reason)
        };
        let unsupported = ClientError::Unsupported {
            address: "c-nodes-0:9092".to_owned(),
            api: "DescribeUserScramCredentials",
            reason: "the broker does not offer it".to_owned(),
        };
        assert_eq!(outcome(unsupported), (Health::Stalled, Reason::ImageTooOld));

        let down = ClientError::NotAvailable("no broker".to_owned());
        assert_eq!(outcome(down), (Health::Reconciling, Reason::ClusterNotReady));
    }
}
