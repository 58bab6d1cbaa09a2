//! A connector's config and stack traces without its passwords, for a reader who knows no Secret.
//!
//! Literal passwords are hidden wherever they occur. The value of a placeholder is unknown here, and any exception may
//! quote it, so the traces of a connector with placeholders keep only their classes and frames.

use plan::kinds::connectors::{Config, Live, summary};
use plan::rules::redact::Redactor;
use serde_json::{Value, json};

const HIDDEN: &str = "[hidden]";
/// Only a resource's status knows the keys that a plugin declares as passwords, so keys with these parts are hidden too.
const SUSPECT_PARTS: [&str; 6] = ["password", "secret", "credential", "jaas", "keyfile", "connection.string"];

/// What may be shown of one connector.
pub struct Redacted<'a> {
    live: &'a Live,
    redactor: Redactor,
    /// Whether the messages of exceptions are left out.
    pub hides_messages: bool,
}

impl<'a> Redacted<'a> {
    /// `password_keys` are those that the connector's plugin declares, as far as they are known.
    pub fn new(live: &'a Live, password_keys: &[String]) -> Self {
        let config = live.config();
        let mut redactor = Redactor::default();
        redactor.add_config(&config, password_keys);
        redactor.add_config(&config, &Vec::from_iter(config.keys().filter(|key| is_suspect(key)).cloned()));
        Self { live, redactor, hides_messages: config.values().any(|value| has_placeholder(value)) }
    }

    /// The config. Placeholders stay as they are.
    pub fn config(&self) -> Config {
        self.live.config().into_iter().map(|(key, value)| (key, self.text(&value))).collect()
    }

    /// The state, worker, error and trace of the connector itself, whose `id` is null, and then of each task.
    pub fn instances(&self) -> Vec<Value> {
        let connector = self.live.status.iter().map(|status| (None, status.connector.clone()));
        let tasks = self.live.tasks().into_iter().map(|task| (Some(task.id), task));

        let mut instances = Vec::new();
        for (id, instance) in connector.chain(tasks) {
            let trace = instance.trace.map(|trace| self.trace(&trace));
            let error = trace.as_deref().map(summary);
            instances.push(json!({"id": id, "state": instance.state, "worker": instance.worker_id, "error": error, "trace": trace}));
        }
        instances
    }

    /// Any text without the literal passwords.
    pub fn text(&self, text: &str) -> String {
        self.redactor.redact(text)
    }

    fn trace(&self, trace: &str) -> String {
        if !self.hides_messages {
            return self.text(trace);
        }

        let mut lines = Vec::new();
        for (index, line) in trace.lines().enumerate() {
            if line.starts_with("\tat ") || line.starts_with("\t... ") {
                lines.push(line.to_owned());
            } else if let Some(cause) = line.strip_prefix("Caused by: ") {
                lines.push(format!("Caused by: {}", without_message(cause)));
            } else if index == 0 {
                lines.push(without_message(line));
            }
        }
        self.text(&lines.join("\n"))
    }
}

fn is_suspect(key: &str) -> bool {
    let key = key.to_ascii_lowercase();
    key.ends_with(".key") || SUSPECT_PARTS.iter().any(|part| key.contains(part))
}

/// Whether a value has `${PROVIDER:...}`. A variable such as `${topic}` is the plugin's own.
fn has_placeholder(value: &str) -> bool {
    value.split("${").skip(1).any(|rest| rest.split_once('}').is_some_and(|(inner, _)| inner.contains(':')))
}

fn without_message(exception: &str) -> String {
    match exception.split_once([':', ' ']) {
        Some((class, _)) => format!("{class}: {HIDDEN}"),
        None => exception.to_owned(),
    }
}
