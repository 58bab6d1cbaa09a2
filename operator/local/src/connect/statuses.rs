//! Reconciles the connectors of one worker, and keeps their statuses in a file that the console reads.

use api::KafkaConnectStatus;
use connectors::Connect;
use futures::StreamExt;
use jiff::{Timestamp, Unit};
use plan::kinds::connectors::{ConnectorError, ManagedConnector, Workers};
use plan::objects::verdict::Verdict;
use plan::rules::redact::Redactor;
use plan::{Health, Reason};
use serde_json::json;

use super::{LocalConnect, ReadyConnector};
use crate::security::write_private;

const CONCURRENCY: usize = 8;

pub(super) struct Statuses<'a> {
    connect: LocalConnect<'a>,
    pub(super) status: KafkaConnectStatus,
    connectors: Vec<ManagedConnector>,
    /// The content of the file.
    written: String,
    note: &'a (dyn Fn(String) + Sync),
}

fn now() -> Timestamp {
    Timestamp::now().round(Unit::Second).unwrap_or_default()
}

impl<'a> Statuses<'a> {
    pub(super) fn new(connect: LocalConnect<'a>, note: &'a (dyn Fn(String) + Sync)) -> Self {
        let resource = &connect.declared.resource;
        let status = KafkaConnectStatus {
            observed_generation: resource.generation,
            replicas: Some(connect.declared.has_worker().into()),
            group_id: Some(resource.group_id()),
            storage_topics: resource.storage_topics().into(),
            ..KafkaConnectStatus::default()
        };
        Self {
            connect,
            status,
            connectors: connect.declared.connectors.clone(),
            written: String::new(),
            note,
        }
    }

    /// Records that the worker does not respond. `cause` is redacted.
    pub(super) fn set_unavailable(&mut self, reason: Reason, cause: &str) {
        for connector in &mut self.connectors {
            let verdict =
                connector.failed(&ConnectorError::Unavailable(cause.to_owned()), &Redactor::default());
            connector.status = connector.unobserved(&verdict, &now().to_string());
        }
        self.save(&Verdict::reconciling(reason, cause));
    }

    /// Makes the worker's connectors match the manifest.
    pub(super) async fn reconcile(
        &mut self,
        client: &Connect,
        workers: &Workers,
    ) -> Result<(), connectors::Error> {
        client.health().await?;
        let listed = &client.list().await?;
        let note = self.note;
        for (name, live) in listed {
            if live.is_managed() && !self.connectors.iter().any(|connector| connector.name == *name) {
                client.delete(name).await?;
                note(format!(
                    "connector {name}: deleted it, because it is not in the file; its offsets are kept"
                ));
            }
        }

        let mut updates = Vec::new();
        for connector in &mut self.connectors {
            updates.push(async move {
                let outcome = client.reconcile(connector, listed.get(&connector.name), workers, now).await;
                let is_new =
                    !connector.status.conditions.iter().any(|it| it.message == outcome.verdict.message);
                let problem =
                    (is_new && outcome.verdict.health == Health::Stalled).then_some(outcome.verdict.message);
                let warnings =
                    outcome.status.warnings.iter().filter(|_| outcome.event.is_some() && problem.is_none());
                for text in warnings.chain(&problem).chain(outcome.event.as_ref().map(|event| &event.note)) {
                    note(format!("connector {}: {text}", connector.name));
                }
                connector.status = outcome.status;
            });
        }

        futures::stream::iter(updates).buffer_unordered(CONCURRENCY).count().await;
        self.save(&Verdict::ready("the worker is ready"));
        Ok(())
    }

    /// Whether a connector is about to reach another state.
    pub(super) fn are_changing(&self) -> bool {
        self.connectors.iter().any(|connector| connector.has_condition("Reconciling"))
    }

    pub(super) fn summary(&self) -> Vec<ReadyConnector> {
        let summary = |connector: &ManagedConnector| {
            let condition = connector.status.conditions.first()?.clone();
            Some(ReadyConnector {
                name: connector.name.clone(),
                ready: connector.is_ready(),
                reason: condition.reason,
                message: condition.message,
            })
        };
        self.connectors.iter().filter_map(summary).collect()
    }

    /// Writes the objects as Kubernetes would have them, without their configs.
    fn save(&mut self, Verdict { health, reason, message }: &Verdict) {
        let resource = &self.connect.declared.resource;
        let status = &mut self.status;
        status.ready_replicas = Some((*health == Health::Ready).into());
        status.conditions = plan::conditions(
            &status.conditions,
            *health,
            reason.as_str(),
            message,
            resource.generation,
            &now().to_string(),
        );

        let object = |name: &str, spec, status| json!({"metadata": {"name": name, "generation": resource.generation}, "spec": spec, "status": status});
        let connectors = self.connectors.iter().map(|ManagedConnector { name, spec, status, .. }| {
            let spec = json!({"connect": spec.connect, "class": spec.class, "tasksMax": spec.tasks_max, "state": spec.state});
            object(name, spec, json!(status))
        });
        let plugins = resource.spec.plugins.iter().map(|it| json!({"name": it.name, "maven": it.maven}));
        let spec = json!({
            "cluster": resource.spec.cluster,
            "user": resource.spec.user,
            "replicas": status.replicas,
            "plugins": plugins.collect::<Vec<_>>(),
            "logging": resource.spec.logging,
        });

        let text = json!({(crate::running::CONNECTS_KEY): [object(&resource.name, spec, json!(status))], (crate::running::CONNECTORS_KEY): connectors.collect::<Vec<_>>()}).to_string();
        if text != self.written {
            match write_private(&self.connect.status_file(), &text) {
                Ok(()) => self.written = text,
                Err(error) => (self.note)(error.to_string()),
            }
        }
    }
}
