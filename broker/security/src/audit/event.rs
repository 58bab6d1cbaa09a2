//! An audit event as plain data. It has no time, so that repeated events are equal.
//!
//! Any text in it may come from a client. None may be a secret; the code that builds an event ensures that.

use std::collections::BTreeMap;
use std::net::IpAddr;

use model::{ErrorCode, Offset};

use super::EventClass;
use super::text::{self, LONG_VALUE_BYTES_MAX, NAME_BYTES_MAX, VALUE_BYTES_MAX};
use crate::{Groups, Requester};

/// Something that a client did or tried.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Event {
    /// The class that switches it on.
    pub class: EventClass,
    /// Who did it.
    pub actor: Actor,
    /// What was done.
    pub action: Action,
    /// How it ended.
    pub status: Status,
}

/// The client behind an event.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Actor {
    /// The principal of its connection.
    pub principal: String,
    /// The groups that its token lists.
    pub groups: Groups,
    /// The address that it connects from.
    pub address: IpAddr,
    /// Its client id, or its HTTP user agent.
    pub client_id: Option<String>,
    /// The delegation token with which it has logged in.
    pub token_id: Option<String>,
}

/// What an actor did.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Action {
    /// A request that concerns a resource.
    Request {
        /// The name of the API.
        operation: String,
        /// What it does to the resource.
        activity: Activity,
        /// The resource.
        resource: Resource,
        /// The offset of the request's first record in the metadata log.
        metadata_offset: Option<Offset>,
    },
    /// A login, or a check of another client's credentials.
    Login {
        /// The principal. After a failure it is only the client's claim, if there was one.
        user: Option<String>,
        /// The SASL mechanism, or `SSL`.
        mechanism: String,
        /// The listener of the actor's connection.
        listener: String,
        /// Why it failed.
        reason: Option<String>,
    },
}

/// The activities of OCSF's class API Activity, with their ids.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Activity {
    /// Creates the resource.
    Create = 1,
    /// Reads or describes it.
    Read = 2,
    /// Changes it, or writes to it.
    Update = 3,
    /// Deletes it, or data in it.
    Delete = 4,
}

/// The activities of OCSF's class Application Lifecycle, with their ids.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Lifecycle {
    /// The program begins to record.
    Start = 3,
    /// The program has recorded its last event.
    Stop = 4,
}

/// The outcome of an action, with the name of its error code.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Status {
    /// It has taken effect.
    Success,
    /// It has had no effect.
    Failure(String),
    /// It may have taken effect, or may still do so.
    Unknown(String),
}

/// A topic, group, user or other thing, and what an event says about it.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Resource {
    pub(super) kind: &'static str,
    pub(super) name: String,
    pub(super) data: BTreeMap<String, Value>,
    /// The whole texts of the entries that `data` has only shortened, by key and by `from`, `to` or `value`.
    pub(super) long_values: BTreeMap<String, Vec<(&'static str, String)>>,
}

/// One entry in the data of a resource. `None` stands for a value that is not set.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Value {
    /// A fact that the request does not change.
    Fact(String),
    /// A new value, where the old one is not known.
    Requested(Option<String>),
    /// An old and a new value.
    Changed {
        /// The value before the request.
        from: Option<String>,
        /// The value that the request sets.
        to: Option<String>,
    },
}

impl Actor {
    /// The sender of a Kafka request.
    pub fn new(requester: &Requester, client_id: Option<&str>) -> Self {
        Self {
            principal: text::shortened(requester.principal().as_str(), NAME_BYTES_MAX),
            groups: requester.groups().clone(),
            address: requester.address(),
            client_id: client_id.map(|id| text::shortened(id, NAME_BYTES_MAX)),
            token_id: requester.token_id().map(str::to_owned),
        }
    }
}

impl Action {
    /// A request that writes nothing to the metadata log.
    pub fn request(operation: &str, activity: Activity, resource: Resource) -> Self {
        Self::Request { operation: operation.to_owned(), activity, resource, metadata_offset: None }
    }
}

impl Status {
    /// A failure with one of Kafka's error codes.
    pub fn failure(code: ErrorCode) -> Self {
        Self::Failure(code.name().to_owned())
    }
}

impl Value {
    /// An old and a new value of any type.
    pub fn changed<T: ToString>(from: Option<T>, to: Option<T>) -> Self {
        Self::Changed { from: from.as_ref().map(T::to_string), to: to.as_ref().map(T::to_string) }
    }

    fn shortened(self) -> Self {
        let shorten = |value: String| text::shortened(&value, VALUE_BYTES_MAX);
        match self {
            Self::Fact(value) => Self::Fact(shorten(value)),
            Self::Requested(to) => Self::Requested(to.map(shorten)),
            Self::Changed { from: Some(from), to: Some(to) } => {
                let [from, to] = text::shortened_pair(&from, &to);
                Self::Changed { from: Some(from), to: Some(to) }
            }
            Self::Changed { from, to } => Self::Changed { from: from.map(shorten), to: to.map(shorten) },
        }
    }

    /// The texts that further lines must have, by the names of their fields. Empty if shortening hides no change.
    fn long_texts(&self) -> Vec<(&'static str, String)> {
        let mut texts = Vec::new();
        match self {
            Self::Fact(value) => texts.push(("value", value)),
            Self::Requested(to) => texts.extend(to.iter().map(|to| ("to", to))),
            Self::Changed { from, to } if from == to => {}
            Self::Changed { from, to } => {
                texts.extend(from.iter().map(|from| ("from", from)));
                texts.extend(to.iter().map(|to| ("to", to)));
            }
        }

        if !texts.iter().any(|(_, text)| text::is_long(text)) {
            return Vec::new();
        }
        texts.into_iter().map(|(field, text)| (field, text::shortened(text, LONG_VALUE_BYTES_MAX))).collect()
    }
}

impl Resource {
    /// A resource without data. Here and in its data, long text is shortened.
    pub fn new(kind: &'static str, name: &str) -> Self {
        Self {
            kind,
            name: text::shortened(name, NAME_BYTES_MAX),
            data: BTreeMap::new(),
            long_values: BTreeMap::new(),
        }
    }

    /// Sets an entry of the data.
    pub fn set(&mut self, key: &str, value: Value) {
        let key = text::shortened(key, NAME_BYTES_MAX);
        let long_texts = value.long_texts();
        if long_texts.is_empty() {
            self.long_values.remove(&key);
        } else {
            self.long_values.insert(key.clone(), long_texts);
        }
        self.data.insert(key, value.shortened());
    }

    /// Sets a [`Value::Fact`].
    pub fn set_fact(&mut self, key: &str, value: impl ToString) {
        self.set(key, Value::Fact(value.to_string()));
    }
}

impl Event {
    /// Shortens the text that does not belong to the resource, which has shortened its own.
    pub(super) fn shorten(&mut self) {
        let mut texts = vec![&mut self.actor.principal];
        texts.extend(&mut self.actor.client_id);
        texts.extend(&mut self.actor.token_id);
        if let Action::Login { user, listener, reason, .. } = &mut self.action {
            texts.push(listener);
            texts.extend(user);
            texts.extend(reason);
        }

        for text in texts {
            *text = text::shortened(text, NAME_BYTES_MAX);
        }
    }
}
