//! `KafkaConnector`, as a kind of the shared controller. Its "cluster" is its `KafkaConnect`, so a batch has the
//! connectors of one group of workers.

mod batch;
mod series;
mod workers;

use std::sync::Arc;
use std::time::Duration;

use api::{KafkaConnectorSpec, KafkaConnectorStatus};
use env::Env;
use plan::kinds::connectors::ManagedConnector;
use plan::objects::verdict::Verdict;

use crate::catalog::ClusterEntry;
use crate::context::Context;
use crate::managed::{self, Item, Kind, Listed, Outcomes};
use crate::metrics::Metrics;

/// No watch reports a failed task.
const POLL_INTERVAL: Duration = Duration::from_secs(10);

type Resource = managed::Resource<Connectors>;
type Report = managed::Report<Connectors>;

/// Reconciles all connectors and exports their states, forever.
pub(crate) async fn run<E: Env>(context: Arc<Context<E>>) {
    tokio::select! {
        biased;
        () = managed::run::<E, Connectors>(Arc::clone(&context)) => {}
        () = series::follow(&context) => {}
    }
}

/// The kind `KafkaConnector`.
#[derive(Clone, Debug)]
struct Connectors;

impl Kind for Connectors {
    type Spec = KafkaConnectorSpec;
    type Status = KafkaConnectorStatus;
    type Observed = KafkaConnectorStatus;

    const NAME: &str = "KafkaConnector";
    const PLURAL: &str = "kafkaconnectors";
    const FINALIZER: &str = plan::kinds::connectors::FINALIZER;
    const REQUEST_ANNOTATION: Option<&str> = Some(plan::objects::labels::RESTART);

    fn claim(connector: &ManagedConnector) -> String {
        connector.name.clone()
    }

    fn status(
        connector: &ManagedConnector,
        verdict: &Verdict,
        status: Option<&KafkaConnectorStatus>,
        now: &str,
    ) -> KafkaConnectorStatus {
        status.cloned().unwrap_or_else(|| connector.unobserved(verdict, now))
    }

    fn count(metrics: &Metrics, state: &'static str, count: i64) {
        metrics.connectors.count(state, count);
    }

    fn interval(_count: usize) -> Duration {
        POLL_INTERVAL
    }

    async fn act<E: Env>(
        context: &Context<E>,
        _cluster: Option<&ClusterEntry<E>>,
        _listed: &Listed,
        items: Vec<Item<Self>>,
    ) -> Outcomes<Self> {
        batch::run(context, items.into_iter().map(|item| item.resource).collect()).await
    }
}
