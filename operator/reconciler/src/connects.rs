//! `KafkaConnect`, as a kind of the shared controller.
//!
//! It needs no finalizer: Kubernetes deletes the workers with their owner, and their topics are kept.

mod inputs;
mod policies;
mod storage;
mod workers;

use std::time::Duration;

use api::{KafkaConnectSpec, KafkaConnectStatus};
use env::Env;
use plan::Health;
use plan::kinds::connect::{Live, ManagedConnect};
use plan::objects::verdict::Verdict;

use crate::catalog::ClusterEntry;
use crate::context::Context;
use crate::links::objects::failed;
use crate::managed::{self, Item, Kind, Listed, Outcomes, Requeue, concurrently};
use crate::metrics::Metrics;

/// No watch reports the workers' pods or Secrets.
const POLL_INTERVAL: Duration = Duration::from_secs(10);
const POLL_INTERVAL_DURING_CHANGE: Duration = Duration::from_secs(3);

type Resource = managed::Resource<Connects>;
type Report = managed::Report<Connects>;

/// The kind `KafkaConnect`.
#[derive(Clone, Debug)]
pub(crate) struct Connects;

impl Kind for Connects {
    type Spec = KafkaConnectSpec;
    type Status = KafkaConnectStatus;
    type Observed = Live;

    const NAME: &str = "KafkaConnect";
    const PLURAL: &str = "kafkaconnects";
    const FINALIZER: &str = "";
    const REQUEST_ANNOTATION: Option<&str> = Some(plan::objects::labels::RESTART);

    /// All resources of a cluster are rivals, because each has four names that no other may have.
    fn claim(_: &ManagedConnect) -> String {
        String::new()
    }

    fn status(
        connect: &ManagedConnect,
        verdict: &Verdict,
        live: Option<&Live>,
        now: &str,
    ) -> KafkaConnectStatus {
        connect.status(verdict, live, now)
    }

    fn count(metrics: &Metrics, state: &'static str, count: i64) {
        metrics.connects(state, count);
    }

    fn interval(_count: usize) -> Duration {
        POLL_INTERVAL
    }

    async fn act<E: Env>(
        context: &Context<E>,
        _: Option<&ClusterEntry<E>>,
        _: &Listed,
        items: Vec<Item<Self>>,
    ) -> Outcomes<Self> {
        // New ones take turns, so that each sees which names the one before it has taken.
        let (new, old): (Vec<_>, Vec<_>) =
            items.into_iter().partition(|it| it.resource.object.status.group_id.is_none());
        let run = |item| async move { reconcile(context, item).await.publish(context).await };
        let mut outcomes = concurrently(old.into_iter().map(run).collect()).await;
        for mut item in new {
            item.rivals.extend(outcomes.iter().map(|(resource, _)| resource.clone()));
            outcomes.push(run(item).await);
        }
        outcomes
    }
}

async fn reconcile<E: Env>(context: &Context<E>, item: Item<Connects>) -> Report {
    let resource = item.resource.clone();
    let connect = &item.resource.object;
    if connect.is_deleting {
        return Report::unchanged(resource, Requeue::Settled);
    }

    // In its own namespace, it must not use the Secrets of a cluster.
    if let Some(namespace) =
        [connect.cluster_namespace(), &connect.namespace].into_iter().find(|it| !context.clusters.knows(it))
    {
        let verdict =
            context.clusters.is_unlisted(namespace).then(|| Verdict::unlisted("KafkaCluster", namespace));
        return Report { verdict, ..Report::unchanged(resource, Requeue::Blocked) };
    }

    let inputs = inputs::read(context, &item).await;
    match workers::update(context, &resource, inputs.as_ref()).await {
        Ok((verdict, live)) => {
            let requeue = match verdict.health {
                Health::Ready => Requeue::Settled,
                Health::Reconciling if inputs.is_ok() => Requeue::After(POLL_INTERVAL_DURING_CHANGE),
                _ => Requeue::Blocked,
            };
            Report { observed: Some(live), ..Report::with_verdict(resource, verdict, requeue) }
        }
        // An object changed during the reconciliation.
        Err(kube::Error::Api(status)) if status.code == 409 => Report::unchanged(resource, Requeue::Blocked),
        Err(error) => {
            tracing::warn!(%resource, %error, "failed to update the workers of a KafkaConnect; retrying");
            Report::with_verdict(resource, failed(&error), Requeue::Failed)
        }
    }
}
