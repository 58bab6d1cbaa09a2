//! The registry's rules and records, without a broker. The simulator runs its log in `operator/mirror/tests/links`.

mod config;
mod moving;
mod records;
mod requests;
mod rules;

use bytes::Bytes;
use ottla_registry::error::Result;
use ottla_registry::rules::settings::{self, Settings};
use ottla_registry::rules::{Decision, VersionId, delete, register};
use ottla_registry::store::{Scope, State, Version, Written};
use serde_json::{Value, json};

const BY_OTTLA: Written = Written { timestamp: 1, is_by_ottla: true };

/// A state, and the records that it was made from.
#[derive(Default)]
struct Registry {
    state: State,
    topic: Vec<(Bytes, Option<Bytes>)>,
}

fn request<T: serde::de::DeserializeOwned>(body: &Value) -> T {
    serde_json::from_str(&body.to_string()).unwrap()
}

/// The body for an Avro record with these fields of type int; one that ends in `?` has a default.
fn record(fields: &[&str]) -> Value {
    let field = |name: &&str| match name.strip_suffix('?') {
        Some(name) => json!({"name": name, "type": "int", "default": 0}),
        None => json!({"name": name, "type": "int"}),
    };
    json!({"schema": json!({"type": "record", "name": "R", "fields": fields.iter().map(field).collect::<Vec<_>>()}).to_string()})
}

fn with(mut body: Value, more: Value) -> Value {
    body.as_object_mut().unwrap().extend(more.as_object().unwrap().clone());
    body
}

fn code<T: std::fmt::Debug>(result: Result<T>) -> u32 {
    result.unwrap_err().code
}

impl Registry {
    fn append(&mut self, key: &str, value: Option<&str>) -> std::result::Result<(), String> {
        self.topic.push((key.to_owned().into(), value.map(|value| value.to_owned().into())));
        self.state.apply(key.as_bytes(), value.map(str::as_bytes), Written::default())
    }

    fn settings(&self, scope: Option<&str>) -> Settings {
        Settings::for_scope(&self.state, "BACKWARD", scope)
    }

    fn write<T>(
        &mut self,
        scope: Option<&str>,
        decide: impl Fn(&State, &Settings, &Scope) -> Decision<T>,
    ) -> Result<T> {
        let (changes, result) = decide(&self.state, &self.settings(scope), &scope.map(str::to_owned))?;
        for (key, value) in self.state.encode(&changes) {
            self.state.apply(&key, value.as_deref(), BY_OTTLA).unwrap();
            self.topic.push((key, value));
        }
        Ok(result)
    }

    fn register(&mut self, subject: &str, body: &Value) -> Result<Version> {
        self.write(Some(subject), |state, settings, _| {
            register::register(state, settings, subject, &request(body), false)
        })
    }

    /// The id and version of a registration that succeeds.
    fn add(&mut self, subject: &str, body: &Value) -> (i32, i32) {
        self.register(subject, body).map(|version| (version.id, version.number)).unwrap()
    }

    fn delete(&mut self, subject: &str, is_permanent: bool) -> Result<Vec<i32>> {
        self.write(Some(subject), |state, settings, _| {
            delete::subject(state, settings, subject, is_permanent)
        })
    }

    fn delete_version(&mut self, subject: &str, number: i32, is_permanent: bool) -> Result<i32> {
        self.write(Some(subject), |state, settings, _| {
            delete::one_version(state, settings, subject, VersionId::Number(number), is_permanent)
        })
    }

    fn configure(&mut self, scope: Option<&str>, body: &Value) -> Result<()> {
        self.write(scope, |state, current, scope| settings::set_config(state, current, scope, &request(body)))
            .map(drop)
    }

    fn set_mode(&mut self, scope: Option<&str>, mode: &str, is_forced: bool) -> Result<()> {
        self.write(scope, |state, current, scope| {
            settings::set_mode(state, current, scope, &request(&json!({"mode": mode})), is_forced)
        })
        .map(drop)
    }

    /// A replica that starts after compaction has kept the last record of each key, and dropped the tombstones.
    fn compacted(&self) -> Registry {
        let mut registry = Registry::default();
        for (index, (key, value)) in self.topic.iter().enumerate() {
            if value.is_some() && self.topic[index + 1..].iter().all(|(later, _)| later != key) {
                registry.topic.push((key.clone(), value.clone()));
                // It skips the same records as the first replica.
                let _ = registry.state.apply(key, value.as_deref(), BY_OTTLA);
            }
        }
        registry
    }

    /// Everything that the API can show.
    fn contents(&self) -> Vec<String> {
        let versions = self.state.subjects().flat_map(|(subject, versions)| {
            versions.iter().map(move |version| {
                format!(
                    "{subject} {} id {} deleted {} {}",
                    version.number, version.id, version.is_deleted, version.content.text
                )
            })
        });
        versions.chain(self.state.max_ids().map(|(context, id)| format!("{context} up to {id}"))).collect()
    }
}
