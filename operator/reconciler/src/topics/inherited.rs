//! Reads and writes Kafka's record of the configs that topics have [inherited](plan::kinds::topics::inherited). An external
//! cluster has no such record.

use std::collections::BTreeMap;
use std::sync::Arc;

use client::ClientError;
use env::Env;
use plan::Reason;
use plan::kinds::topics::inherited::{self, Recorded};
use plan::objects::verdict::Verdict;

use super::Topics;
use super::kafka::{self, Found};
use crate::managed::{self, Batch, Requeue};

type Resource = managed::Resource<Topics>;
type Report = managed::Report<Topics>;

/// What Kafka knows about the origin of a batch's configs.
#[derive(Default)]
pub(super) struct Origins<'a> {
    /// `None` if the batch only cancels restores.
    pub(super) recorded: Option<&'a Recorded>,
    /// The link state of each former copy, by its name.
    pub(super) ended: BTreeMap<String, String>,
}

/// The entries of all topics.
pub(super) async fn read<E: Env>(batch: &Batch<'_, E>) -> Result<Recorded, ClientError> {
    if batch.cluster.grants.external.is_some() {
        return Ok(Recorded::new());
    }
    Ok(inherited::parse(&batch.client.describe_resource_owners(inherited::PREFIX).await?))
}

/// Reads the configs of the topics again that have just stopped being copies. Their link may have set a last config after
/// the first read, and no later reconciliation would take that for the link's.
pub(super) async fn reread_former_copies<E: Env>(
    batch: &Batch<'_, E>,
    resources: &[Arc<Resource>],
    ended: &BTreeMap<String, String>,
    found: &mut BTreeMap<String, Found>,
) -> Result<(), ClientError> {
    let mut names = Vec::new();
    for resource in resources {
        let name = resource.object.topic_name();
        let ended = ended.get(name).map(String::as_str);
        if found.get(name).is_some_and(|found| resource.object.has_left_link(&found.live, ended)) {
            names.push(name.to_owned());
        }
    }

    if !names.is_empty() {
        found.extend(kafka::describe(batch.client, &names).await?.found);
    }
    Ok(())
}

/// Records what the statuses of `reports` will list. A status is not written while Kafka may disagree with it.
pub(super) async fn record<E: Env>(batch: &Batch<'_, E>, recorded: &Recorded, reports: &mut [Report]) {
    let mut changes = Vec::new();
    let mut affected = Vec::new();
    for report in reports {
        let (Some(verdict), Some(live)) = (&report.verdict, &report.observed) else { continue };
        if let Some(change) = report.resource.object.inherited_configs_change(verdict, live, recorded) {
            changes.push(change);
            affected.push(report);
        }
    }
    if changes.is_empty() || batch.cluster.grants.external.is_some() {
        return;
    }

    let Err(error) = batch.client.alter_resource_owners(&changes).await else { return };
    if error.is_refusal() {
        for Report { resource, verdict, .. } in affected {
            verdict.iter_mut().for_each(|verdict| resource.object.explain_unrecorded_configs(verdict));
        }
        return;
    }

    tracing::warn!(count = changes.len(), %error, "failed to record the inherited configs of topics; retrying");
    let message = format!("failed to record the topic's inherited configs in Kafka; retrying: {error}");
    let verdict = Verdict::reconciling(Reason::KafkaFails, message);
    for report in affected {
        report.verdict = (!report.resource.object.is_ready()).then(|| verdict.clone());
        report.requeue = Requeue::Failed;
    }
}
