//! The audit events of the registry's writes and denials. The brokers record its callers' logins.
//!
//! A write has one event for each subject that it changes. The text of schemas, rules and metadata is never recorded.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::Arc;

use axum::extract::MatchedPath;
use axum::http::Method;
use axum::http::header::USER_AGENT;
use axum::http::request::Parts;
use parking_lot::Mutex;
use security::audit::{Action, Activity, Actor, AuditLog, Event, EventClass, Resource, Status, Value};

use super::access::{Caller, Permission};
use super::call::Call;
use crate::error::{Result, code};
use crate::rules::Decision;
use crate::store::{Change, Config, Json, Key, Mode, Scope, State, Version};

/// What all events of one request have in common.
pub(super) struct RequestAudit {
    log: Arc<AuditLog>,
    actor: Actor,
    method: Method,
    route: Option<MatchedPath>,
}

/// A write in progress. It is recorded when it is dropped, so also if its client disconnects.
struct PendingWrite<'a> {
    audit: &'a RequestAudit,
    scope: Scope,
    /// What the latest decision with any changes would change.
    decided: Arc<Mutex<Vec<Resource>>>,
    status: Status,
}

impl Call {
    /// [Writes](crate::log::Log::write) a change of `scope`, and records it.
    pub(super) async fn write<T: Send + 'static>(
        &self,
        scope: Scope,
        decide: impl Fn(&State) -> Decision<T> + Send + Sync + 'static,
    ) -> Result<T> {
        let status = Status::Unknown("ABANDONED".to_owned());
        let mut pending = PendingWrite { audit: &self.audit, scope, decided: Arc::default(), status };

        let decided = Arc::clone(&pending.decided);
        let written = self.app.log.write(move |state| {
            let (changes, result) = decide(state)?;
            if !changes.is_empty() {
                *decided.lock() = changed_resources(state, &changes);
            }
            Ok((changes, result))
        });
        let written = written.await;

        pending.status = match &written {
            Ok(_) => Status::Success,
            Err(error) if matches!(error.code, code::STORE | code::TIMEOUT) => {
                Status::Unknown(error.code.to_string())
            }
            Err(error) => Status::Failure(error.code.to_string()),
        };
        written
    }
}

impl Drop for PendingWrite<'_> {
    fn drop(&mut self) {
        let activity = match self.audit.method {
            Method::POST => Activity::Create,
            Method::DELETE => Activity::Delete,
            _ => Activity::Update,
        };
        let event = |resource| self.audit.event(EventClass::Changes, activity, resource, self.status.clone());

        // A producer tries to register an incompatible schema again for every record.
        if matches!(self.status, Status::Failure(_)) {
            self.audit.log.record_merged(event(resource(self.scope.as_deref())));
            return;
        }

        // There is none for a schema that was registered already.
        for resource in self.decided.lock().drain(..) {
            self.audit.log.record(event(resource));
        }
    }
}

impl RequestAudit {
    pub(super) fn new(log: &Arc<AuditLog>, caller: &Caller, request: &Parts) -> Self {
        let peer = request.extensions.get::<SocketAddr>().expect("the server adds the client's address");
        let user_agent = request.headers.get(USER_AGENT);
        let actor = Actor {
            principal: caller.principal(),
            groups: caller.groups(),
            address: peer.ip().to_canonical(),
            client_id: user_agent.map(|value| String::from_utf8_lossy(value.as_bytes()).into_owned()),
            token_id: None,
        };
        Self {
            log: Arc::clone(log),
            actor,
            method: request.method.clone(),
            route: request.extensions.get().cloned(),
        }
    }

    pub(super) fn record_denial(&self, permission: Permission, subject: Option<&str>) {
        let activity = match permission {
            Permission::Read | Permission::ReadSettings => Activity::Read,
            Permission::Register => Activity::Create,
            Permission::Configure => Activity::Update,
            Permission::Delete => Activity::Delete,
        };
        let status = Status::Failure(code::FORBIDDEN.to_string());
        self.log.record_merged(self.event(EventClass::Denials, activity, resource(subject), status));
    }

    fn event(&self, class: EventClass, activity: Activity, resource: Resource, status: Status) -> Event {
        let operation = format!("{} {}", self.method, self.route.as_ref().map_or("", MatchedPath::as_str));
        Event {
            class,
            actor: self.actor.clone(),
            action: Action::request(&operation, activity, resource),
            status,
        }
    }
}

fn resource(subject: Option<&str>) -> Resource {
    match subject {
        Some(subject) => Resource::new("subject", subject),
        None => Resource::new("schema-registry", "global"),
    }
}

fn changed_resources(state: &State, changes: &[Change]) -> Vec<Resource> {
    let mut resources = BTreeMap::<Scope, Resource>::new();
    for (scope, entries) in changes.iter().filter_map(|change| changed_values(state, change)) {
        let changed = resources.entry(scope).or_insert_with_key(|scope| resource(scope.as_deref()));
        for (key, value) in entries {
            changed.set(&key, value);
        }
    }
    resources.into_values().collect()
}

/// The scope of a change and its values; `None` for the registry's own bookkeeping.
fn changed_values(state: &State, change: &Change) -> Option<(Scope, Vec<(String, Value)>)> {
    let scope_and_values = match change {
        Change::Version(subject, version) => {
            (Some(subject.clone()), vec![version_entry(state, subject, version.number, Some(version))])
        }
        Change::Remove(Key::Schema(subject, number)) => {
            (Some(subject.clone()), vec![version_entry(state, subject, *number, None)])
        }
        Change::DeleteSubject(subject, last) => (
            Some(subject.clone()),
            vec![("soft_deleted_up_to_version".to_owned(), Value::Fact(last.to_string()))],
        ),
        Change::Config(scope, config) => (scope.clone(), config_entries(state.config(scope), Some(config))),
        Change::Remove(Key::Config(scope)) => (scope.clone(), config_entries(state.config(scope), None)),
        Change::Mode(scope, mode) => (scope.clone(), vec![mode_entry(state.mode(scope), Some(*mode))]),
        Change::Remove(Key::Mode(scope)) => (scope.clone(), vec![mode_entry(state.mode(scope), None)]),
        Change::Context(_)
        | Change::MaxIds
        | Change::Remove(Key::DeleteSubject(_) | Key::ClearSubject(_) | Key::Context(_) | Key::Noop) => {
            return None;
        }
    };
    Some(scope_and_values)
}

fn version_entry(state: &State, subject: &str, number: i32, new: Option<&Version>) -> (String, Value) {
    let describe = |version: &Version| {
        let remark = if version.is_deleted { ", soft-deleted" } else { "" };
        format!("id {}{remark}", version.id)
    };
    let old = state.version(subject, number);
    (format!("version {number}"), Value::changed(old.map(describe), new.map(describe)))
}

fn mode_entry(old: Option<Mode>, new: Option<Mode>) -> (String, Value) {
    let name = |mode: Mode| setting_text(Json::from_value(&mode).text());
    ("mode".to_owned(), Value::changed(old.map(name), new.map(name)))
}

fn config_entries(old: Option<&Config>, new: Option<&Config>) -> Vec<(String, Value)> {
    let mut entries = Vec::new();
    for key in old.into_iter().chain(new).flat_map(Config::keys) {
        let from = old.and_then(|config| config.get(key)).map(Json::text);
        let to = new.and_then(|config| config.get(key)).map(Json::text);
        if from != to {
            entries.push((key.clone(), Value::changed(from.map(setting_text), to.map(setting_text))));
        }
    }
    entries
}

/// Rules and metadata are objects, and can hold the credentials of a key management service.
fn setting_text(json: &str) -> String {
    match serde_json::from_str(json) {
        Ok(serde_json::Value::String(text)) => text,
        Ok(serde_json::Value::Bool(flag)) => flag.to_string(),
        _ => "[hidden]".to_owned(),
    }
}
