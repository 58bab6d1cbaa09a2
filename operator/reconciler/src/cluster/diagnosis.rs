//! Reads the Kubernetes events that may explain why a pod or a PVC makes no progress.

use env::Env;
use futures::future::join_all;
use k8s_openapi::api::events::v1::Event;
use kube::Api;
use kube::api::ListParams;
use plan::cluster::Facts;
use plan::objects::event::ObjectEvent;

use crate::catalog::Key;
use crate::context::Context;

/// The events about the objects that have a problem, oldest first. Without them the status is only less specific, so a
/// failed request is not an error.
pub(super) async fn events<E: Env>(context: &Context<E>, key: &Key, facts: &Facts) -> Vec<ObjectEvent> {
    events_about(context, key, plan::cluster::event_subjects(facts)).await
}

/// The same for any objects in the namespace of `key`, each with its UID.
pub(crate) async fn events_about<E: Env>(
    context: &Context<E>,
    key: &Key,
    subjects: Vec<(plan::ObjectId, String)>,
) -> Vec<ObjectEvent> {
    let api: &Api<Event> = &Api::namespaced(context.kube_once.clone(), &key.namespace);
    let lists = subjects.into_iter().map(|(subject, uid)| async move {
        let mut events = match api.list(&ListParams::default().fields(&format!("regarding.uid={uid}"))).await {
            Ok(list) => list.items,
            Err(error) => {
                tracing::warn!(cluster = key.name, object = %subject, %error, "failed to list an object's events; the status may not name the cause of its problem");
                Vec::new()
            }
        };
        events.sort_by_key(order);

        let events = events.into_iter().map(|event| ObjectEvent {
            subject: subject.clone(),
            reason: event.reason.unwrap_or_default(),
            note: event.note.unwrap_or_default(),
        });
        events.collect::<Vec<_>>()
    });
    join_all(lists).await.concat()
}

/// When an event last occurred. Most have only whole seconds, so the resource version breaks ties.
fn order(event: &Event) -> (Option<jiff::Timestamp>, Option<u64>) {
    let times = [
        event.series.as_ref().map(|series| series.last_observed_time.0),
        event.deprecated_last_timestamp.as_ref().map(|time| time.0),
        event.event_time.as_ref().map(|time| time.0),
    ];
    let version = event.metadata.resource_version.as_ref().and_then(|version| version.parse().ok());
    (times.into_iter().flatten().max(), version)
}
