//! `KafkaMirrorLink`, as a kind of the shared controller.
//!
//! A link is reconciled whatever the state of its clusters: a failover needs no source, and a revocation no target.

pub(crate) mod objects;
mod sides;
mod update;

use std::time::Duration;

use api::kafka_mirror_link::{KafkaMirrorLinkSpec, KafkaMirrorLinkStatus};
use env::Env;
use plan::kinds::links::ManagedLink;
use plan::objects::verdict::Verdict;

use crate::catalog::ClusterEntry;
use crate::context::Context;
use crate::managed::{self, Item, Kind, Listed, Outcomes, concurrently};
use crate::metrics::Metrics;

/// No watch reports a link's lag, its Secrets or its source's grants.
const POLL_INTERVAL: Duration = Duration::from_secs(5);

type Resource = managed::Resource<Links>;
type Report = managed::Report<Links>;

/// The kind `KafkaMirrorLink`.
#[derive(Clone, Debug)]
pub(crate) struct Links;

impl Kind for Links {
    type Spec = KafkaMirrorLinkSpec;
    type Status = KafkaMirrorLinkStatus;
    type Observed = KafkaMirrorLinkStatus;

    const NAME: &str = "KafkaMirrorLink";
    const PLURAL: &str = "kafkamirrorlinks";
    const FINALIZER: &str = plan::kinds::links::FINALIZER;
    const REQUEST_ANNOTATION: Option<&str> = Some(plan::kinds::links::APPROVE_RECOPY);

    /// Links have no rivals: the target decides which one may write to a topic.
    fn claim(link: &ManagedLink) -> String {
        link.id()
    }

    /// The plan provides the complete status, unless the reconciliation was interrupted.
    fn status(
        link: &ManagedLink,
        verdict: &Verdict,
        status: Option<&KafkaMirrorLinkStatus>,
        now: &str,
    ) -> KafkaMirrorLinkStatus {
        status.cloned().unwrap_or_else(|| KafkaMirrorLinkStatus {
            // The observed generation stays: a new one has work that is done only once.
            conditions: plan::rules::interruption::unobserved(
                &link.status.conditions,
                verdict,
                link.generation,
                now,
            ),
            ..link.status.clone()
        })
    }

    fn count(metrics: &Metrics, state: &'static str, count: i64) {
        metrics.links(state, count);
    }

    fn interval(_count: usize) -> Duration {
        POLL_INTERVAL
    }

    async fn act<E: Env>(
        context: &Context<E>,
        _target: Option<&ClusterEntry<E>>,
        _listed: &Listed,
        items: Vec<Item<Self>>,
    ) -> Outcomes<Self> {
        concurrently(items.into_iter().map(|item| update::reconcile(context, item.resource)).collect()).await
    }
}
