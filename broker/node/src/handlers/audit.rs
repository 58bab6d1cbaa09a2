//! The audit events of requests: what each API changes, and how a request's outcome becomes its events.
//!
//! Dispatch routes only requests that implement [`DeclaredChanges`], so an API without a declaration does not compile. An
//! API either implements [`ChangeRequest`], or is listed in `unchanged.rs`.
//!
//! A change is recorded in three steps:
//!
//! 1. After authorization, [`PendingChanges`] keeps a copy of what is left of the request.
//! 2. The handler notes on the [`Trail`] where the request went, and the values that it replaced.
//! 3. Before the response is sent, the API's declaration turns request, response and trail into one event a resource.
//!
//! No event has an error message, because those quote values that may be secret.

mod cluster;
mod configs;
mod denials;
mod groups;
mod partitions;
mod pending;
mod replaced_offsets;
mod topics;
mod trail;
mod unchanged;
mod users;

use std::collections::BTreeMap;

use controller::config::NodeConfigs;
use image::MetadataImage;
use model::{ErrorCode, Uuid};
use security::audit::{Activity, Resource, Value};
use wire::Request;

pub(super) use denials::{Denial, DenialEvents};
pub(super) use partitions::partition_key;
pub(super) use pending::PendingChanges;
pub(super) use replaced_offsets::note_replaced_offsets;
pub(super) use trail::Trail;

/// Says whether a request changes something that the audit log records.
pub(crate) trait DeclaredChanges: Request {
    /// `None` if it does not.
    fn declare(&self, sender: &dyn Sender) -> Option<Declaration<'_, Self::Response>>;
}

/// How one request is recorded.
pub(crate) struct Declaration<'a, Response> {
    describe: Describe<Response>,
    /// See [`ChangeRequest::repeats_for_group`].
    repeats_for_group: Option<&'a str>,
}

type Describe<Response> = Box<dyn Fn(&Response, &Facts<'_>, Emit<'_>) + Send + Sync>;

/// Records one change. A request can have so many that a list of them would exceed the memory reserved for it.
type Emit<'a> = &'a mut dyn FnMut(Change);

/// A request of an API that changes something.
pub(crate) trait ChangeRequest: Request + Send + Sync + 'static {
    /// Whether this request is a change, unlike a dry run or the routine work of a node or a consumer.
    fn is_change(&self, _: &dyn Sender) -> bool {
        true
    }

    /// The group for which a client may send this request continuously. Repeats that only advance are counted.
    fn repeats_for_group(&self) -> Option<&str> {
        None
    }

    /// Emits one change for each resource. If the request was abandoned, the response is the default one.
    fn changes(&self, response: &Self::Response, facts: &Facts<'_>, emit: Emit<'_>);
}

impl<R: ChangeRequest> DeclaredChanges for R {
    fn declare(&self, sender: &dyn Sender) -> Option<Declaration<'_, R::Response>> {
        if !self.is_change(sender) {
            return None;
        }

        let request = self.clone();
        let describe: Describe<R::Response> =
            Box::new(move |response, facts, emit| request.changes(response, facts, emit));
        Some(Declaration { describe, repeats_for_group: self.repeats_for_group() })
    }
}

/// What a connection has shown about its client.
pub(crate) trait Sender {
    /// Whether another node has sent the request in its own name.
    fn is_node(&self) -> bool;

    /// Whether the connection has acted as a member of a classic group.
    fn is_group_member(&self) -> bool;
}

/// What a request did, or tried to do, to one resource.
pub(crate) struct Change {
    activity: Activity,
    resource: Resource,
    /// `None` if the response has no result for the resource.
    error_code: Option<i16>,
}

/// The state around a request.
pub(crate) struct Facts<'a> {
    /// The metadata on which the controller decided, or else this node's when the request arrived.
    before: NodeConfigs<'a>,
    /// The metadata after the decision, if this node has made it.
    after: Option<&'a MetadataImage>,
    /// Whether the response's errors say nothing about the outcome, because the commit was not confirmed.
    is_in_doubt: bool,
    /// Whether the request is only counted, so that its values are not needed.
    is_repeat: bool,
    /// The replaced values that are not in the metadata.
    previous: &'a BTreeMap<String, String>,
}

impl Facts<'_> {
    /// The metadata with the new values of a resource that has this result; `None` if the resource was refused.
    fn applied(&self, error_code: Option<i16>) -> Option<&MetadataImage> {
        self.after.filter(|_| self.is_in_doubt || is_success(error_code))
    }

    /// A new value, with the old one if the handler has noted it.
    fn replaced(&self, key: &str, to: Option<String>) -> Value {
        match self.previous.get(key) {
            Some(from) => Value::Changed { from: Some(from.clone()), to },
            None => Value::Requested(to),
        }
    }

    /// The name of a topic that a request gives by name or by id. An unknown id stands for itself.
    fn topic_name(&self, name: &str, id: Uuid) -> String {
        if !name.is_empty() || id == Uuid::ZERO {
            return name.to_owned();
        }
        self.before.image.topic_by_id(id).map_or_else(|| id.to_string(), |topic| topic.name.to_string())
    }
}

fn is_success(error_code: Option<i16>) -> bool {
    error_code == Some(ErrorCode::None.code())
}

/// The error codes of a response by resource. If a request names a resource twice and one entry succeeds, that counts.
fn results_by_key<K: Ord>(results: impl IntoIterator<Item = (K, i16)>) -> BTreeMap<K, i16> {
    let mut by_key = BTreeMap::new();
    for (key, error_code) in results {
        if !is_success(by_key.get(&key).copied()) {
            by_key.insert(key, error_code);
        }
    }
    by_key
}

/// The top-level error of a response if it has one, and otherwise the result of one resource.
fn top_level_error_or(top_level: i16, own: Option<i16>) -> Option<i16> {
    if top_level == ErrorCode::None.code() { own } else { Some(top_level) }
}

/// A list as Kafka's tools write it.
fn joined<T: ToString>(items: impl IntoIterator<Item = T>) -> String {
    Vec::from_iter(items.into_iter().map(|item| item.to_string())).join(",")
}
