//! Kubernetes' events (`kubectl events`): what happened to a resource, for people.

use kube::Client;
use kube::api::ApiResource;
use kube::core::Resource;
use kube::runtime::events::{Event, EventType, Recorder, Reporter};

const NOTE_BYTES_MAX: usize = 1024;

/// Tells what happened.
pub(crate) struct Events {
    client: Client,
    reporter: Reporter,
}

impl Events {
    /// Events of this operator.
    pub(crate) fn new(client: Client, instance: Option<String>) -> Self {
        let reporter = Reporter { controller: "ottla-operator".to_owned(), instance };
        Self { client, reporter }
    }

    /// Something that should be so. `reason` is CamelCase, `note` for people.
    pub(crate) async fn normal(
        &self,
        about: &impl Resource<DynamicType = ApiResource>,
        resource: &ApiResource,
        reason: &str,
        note: &str,
    ) {
        self.publish(about, resource, EventType::Normal, reason, note).await;
    }

    /// Something that somebody should look at.
    pub(crate) async fn warning(
        &self,
        about: &impl Resource<DynamicType = ApiResource>,
        resource: &ApiResource,
        reason: &str,
        note: &str,
    ) {
        self.publish(about, resource, EventType::Warning, reason, note).await;
    }

    async fn publish(
        &self,
        about: &impl Resource<DynamicType = ApiResource>,
        resource: &ApiResource,
        type_: EventType,
        reason: &str,
        note: &str,
    ) {
        // Longer ones are refused.
        let note = note[..note.floor_char_boundary(NOTE_BYTES_MAX)].to_owned();
        let event = Event {
            type_,
            reason: reason.to_owned(),
            note: Some(note),
            action: reason.to_owned(),
            secondary: None,
        };
        let about = about.object_ref(resource);
        // One that is kept takes all events of a reason for repetitions of the first, whatever their words are.
        let recorder = Recorder::new(self.client.clone(), self.reporter.clone());
        if let Err(error) = recorder.publish(&event, &about).await {
            // The status says it too.
            tracing::debug!(%error, reason, "write event");
        }
    }
}
