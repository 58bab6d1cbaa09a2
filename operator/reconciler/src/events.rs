//! Kubernetes events, as `kubectl events` shows them.

use kube::Client;
use kube::api::ApiResource;
use kube::core::Resource;
use kube::runtime::events::{Event, EventType, Recorder, Reporter};

const NOTE_BYTES_MAX: usize = 1024;

/// Publishes events about resources.
pub(crate) struct Events {
    client: Client,
    reporter: Reporter,
}

impl Events {
    /// A publisher that reports as this operator instance.
    pub(crate) fn new(client: Client, instance: Option<String>) -> Self {
        let reporter = Reporter { controller: "ottla-operator".to_owned(), instance };
        Self { client, reporter }
    }

    /// Publishes a `Normal` event. `reason` is CamelCase; `note` is the message.
    pub(crate) async fn normal(
        &self,
        about: &impl Resource<DynamicType = ApiResource>,
        resource: &ApiResource,
        reason: &str,
        note: &str,
    ) {
        self.publish(about, resource, EventType::Normal, reason, note).await;
    }

    /// Publishes a `Warning` event.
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
        // The API server rejects longer notes.
        let note = note[..note.floor_char_boundary(NOTE_BYTES_MAX)].to_owned();
        let event = Event {
            type_,
            reason: reason.to_owned(),
            note: Some(note),
            action: reason.to_owned(),
            secondary: None,
        };

        let about = about.object_ref(resource);
        // A reused recorder would count all events with one reason as repeats of the first, whatever their notes.
        let recorder = Recorder::new(self.client.clone(), self.reporter.clone());
        if let Err(error) = recorder.publish(&event, &about).await {
            // The status has the same information.
            tracing::debug!(%error, reason, "failed to publish an event");
        }
    }
}
