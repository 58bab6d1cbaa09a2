//! The routes of the REST API.

use std::collections::{BTreeMap, BTreeSet};

use api::ConnectorState;
use http_client::Method;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use plan::kinds::connectors::{Config, Live};
use serde::Deserialize;
use serde::de::IgnoredAny;
use serde_json::{Value, json};

use crate::{Connect, Error};

const ESCAPED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'_').remove(b'.');

/// An installed plugin.
#[derive(Clone, Debug, Deserialize)]
pub struct Plugin {
    /// Its Java class.
    pub class: String,
    /// For example `source`, `sink` or `converter`.
    #[serde(rename = "type")]
    pub kind: String,
    /// Its version, if it reports one.
    pub version: Option<String>,
}

fn connector(name: &str, rest: &str) -> String {
    format!("/connectors/{}{rest}", utf8_percent_encode(name, ESCAPED))
}

fn plugin(class: &str, rest: &str) -> String {
    format!("/connector-plugins/{}{rest}", utf8_percent_encode(class, ESCAPED))
}

fn found<T>(result: Result<T, Error>) -> Result<Option<T>, Error> {
    match result {
        Err(Error::Refused { status: 404, .. }) => Ok(None),
        result => result.map(Some),
    }
}

impl Connect {
    async fn change(&self, method: Method, target: &str, body: Option<Value>) -> Result<(), Error> {
        self.call::<IgnoredAny>(method, target, body).await.map(drop)
    }

    /// Succeeds once the worker has joined its group and started its tasks.
    pub async fn health(&self) -> Result<(), Error> {
        match found(self.call::<IgnoredAny>(Method::GET, "/health", None).await)? {
            Some(_) => Ok(()),
            // Kafka before 3.9 has no such route.
            None => self.names().await.map(drop),
        }
    }

    /// The names of all connectors.
    pub async fn names(&self) -> Result<Vec<String>, Error> {
        self.call(Method::GET, "/connectors", None).await
    }

    /// The connectors by name, except those that no worker has started yet.
    pub async fn list(&self) -> Result<BTreeMap<String, Live>, Error> {
        self.call(Method::GET, "/connectors?expand=info&expand=status", None).await
    }

    /// One connector, even if it has not been started.
    pub async fn get(&self, name: &str) -> Result<Option<Live>, Error> {
        let Some(info) = found(self.call(Method::GET, &connector(name, ""), None).await)? else {
            return Ok(None);
        };
        Ok(Some(Live {
            info,
            status: found(self.call(Method::GET, &connector(name, "/status"), None).await)?,
        }))
    }

    /// The installed connectors, and on request the other plugins.
    pub async fn plugins(&self, includes_other_plugins: bool) -> Result<Vec<Plugin>, Error> {
        self.call(
            Method::GET,
            &format!("/connector-plugins?connectorsOnly={}", !includes_other_plugins),
            None,
        )
        .await
    }

    /// The keys that a class declares as passwords. An unknown class declares none.
    pub async fn password_keys(&self, class: &str) -> Result<Vec<String>, Error> {
        let keys: Vec<Value> = match self.call(Method::GET, &plugin(class, "/config"), None).await {
            Err(Error::Refused { status: 400 | 404, .. }) => Vec::new(),
            result => result?,
        };
        let passwords = keys.iter().filter(|key| key["type"] == "PASSWORD");
        Ok(passwords.filter_map(|key| key["name"].as_str().map(str::to_owned)).collect())
    }

    /// The keys that the plugin rejects, each with its errors.
    pub(crate) async fn validate(
        &self,
        class: &str,
        config: &Config,
    ) -> Result<Vec<(String, String)>, Error> {
        let result: Value =
            self.call(Method::PUT, &plugin(class, "/config/validate"), Some(json!(config))).await?;
        let rejected = result["configs"].as_array().into_iter().flatten().filter_map(|entry| {
            // Debezium reports some errors twice.
            let errors: BTreeSet<_> =
                entry["value"]["errors"].as_array()?.iter().filter_map(Value::as_str).collect();
            let key = entry["value"]["name"].as_str().filter(|_| !errors.is_empty())?;
            Some((key.to_owned(), Vec::from_iter(errors).join("; ")))
        });
        Ok(rejected.collect())
    }

    pub(crate) async fn create(
        &self,
        name: &str,
        config: &Config,
        state: ConnectorState,
    ) -> Result<(), Error> {
        let mut body = json!({"name": name, "config": config});
        match state {
            // Kafka before 3.7 refuses the field.
            ConnectorState::Running => {}
            ConnectorState::Paused => body["initial_state"] = "PAUSED".into(),
            ConnectorState::Stopped => body["initial_state"] = "STOPPED".into(),
        }
        self.change(Method::POST, "/connectors", Some(body)).await
    }

    pub(crate) async fn configure(&self, name: &str, config: &Config) -> Result<(), Error> {
        self.change(Method::PUT, &connector(name, "/config"), Some(json!(config))).await
    }

    pub(crate) async fn set_state(&self, name: &str, state: ConnectorState) -> Result<(), Error> {
        let action = match state {
            ConnectorState::Running => "/resume",
            ConnectorState::Paused => "/pause",
            ConnectorState::Stopped => "/stop",
        };
        self.change(Method::PUT, &connector(name, action), None).await
    }

    /// Deletes a connector if it exists. Its offsets stay.
    pub async fn delete(&self, name: &str) -> Result<(), Error> {
        found(self.change(Method::DELETE, &connector(name, ""), None).await).map(drop)
    }

    /// Restarts a connector and its tasks, or only those of them that have failed.
    pub async fn restart(&self, name: &str, only_failed: bool) -> Result<(), Error> {
        let target = connector(name, &format!("/restart?includeTasks=true&onlyFailed={only_failed}"));
        self.change(Method::POST, &target, None).await
    }

    /// Restarts one task.
    pub async fn restart_task(&self, name: &str, task: i32) -> Result<(), Error> {
        self.change(Method::POST, &connector(name, &format!("/tasks/{task}/restart")), None).await
    }

    /// A connector's offsets: `{"offsets": [{"partition": …, "offset": …}]}`.
    pub async fn offsets(&self, name: &str) -> Result<Value, Error> {
        self.call(Method::GET, &connector(name, "/offsets"), None).await
    }

    /// Changes some offsets of a stopped connector, or with `None` deletes all. Returns the worker's message.
    pub async fn set_offsets(&self, name: &str, offsets: Option<Value>) -> Result<String, Error> {
        let method = if offsets.is_some() { Method::PATCH } else { Method::DELETE };
        let response: Value = self.call(method, &connector(name, "/offsets"), offsets).await?;
        Ok(response["message"].as_str().unwrap_or_default().to_owned())
    }
}

#[cfg(test)]
mod tests {
    use std::io::{BufRead, BufReader, Write};
    use std::net::TcpListener;
    use std::time::Duration;

    use super::*;

    /// The password keys from a worker that responds with this status.
    fn password_keys_after(status: u16) -> Result<Vec<String>, Error> {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let url = format!("http://{}", listener.local_addr().unwrap());
        std::thread::spawn(move || {
            for mut stream in listener.incoming().flatten() {
                BufReader::new(&stream).lines().map_while(Result::ok).find(String::is_empty);
                let body = json!({"error_code": status, "message": "no"}).to_string();
                write!(stream, "HTTP/1.1 {status} X\r\nContent-Length: {}\r\n\r\n{body}", body.len())
                    .unwrap();
            }
        });

        let connect = Connect::at_url(&url, &|_| None, Duration::from_secs(60)).unwrap();
        env::machine::run(1, |_| async move { connect.password_keys("Sink").await }).unwrap()
    }

    #[test]
    fn a_failing_worker_is_not_taken_for_a_class_without_passwords() {
        assert!(password_keys_after(404).unwrap().is_empty());
        assert!(matches!(password_keys_after(500), Err(Error::Refused { status: 500, .. })));
    }
}
