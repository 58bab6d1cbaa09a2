//! One request of a session, as its handler sees it.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use client::{Client, ClientError, Topic};
use env::machine::Machine;
use process::http::Response;
use security::acl::Operation;
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

use crate::Console;
use crate::error::{Error, Kind, Result, needing, only};
use crate::resources::Resources;
use crate::session::Session;
use crate::snapshot::Snapshot;
use crate::target::Target;

/// The rows of one page of a list.
pub const PAGE_ROWS: usize = 100;
const RIGHTS_TIME_MAX: Duration = Duration::from_secs(3);

pub struct Call<'a> {
    pub console: &'a Console,
    pub target: &'a Target,
    pub session: Arc<Session>,
    pub client: Client<Machine>,
    pub query: BTreeMap<String, String>,
    pub body: Bytes,
}

pub fn reply(value: &impl Serialize) -> Response {
    process::http::json(json!(value).to_string())
}

pub fn parse_body<T: DeserializeOwned>(body: &[u8]) -> Result<T> {
    serde_json::from_slice(body)
        .map_err(|error| Kind::Invalid.error(format!("The request is not valid: {error}")))
}

impl Call<'_> {
    /// A parameter of the query; empty if it is absent.
    pub fn text(&self, name: &str) -> &str {
        self.query.get(name).map_or("", String::as_str)
    }

    /// A numeric parameter of the query, if it is given.
    pub fn number<T: std::str::FromStr>(&self, name: &str) -> Result<Option<T>> {
        let text = Some(self.text(name)).filter(|text| !text.is_empty());
        let invalid =
            |text| Kind::Invalid.error(format!("The {name} must be a whole number in range, not {text:?}."));
        text.map(|text| text.parse().map_err(|_| invalid(text))).transpose()
    }

    /// Whether a name contains the parameter `q`, in any case.
    pub fn selector(&self) -> impl Fn(&str) -> bool + use<> {
        let requested = self.text("q").trim().to_lowercase();
        move |name| requested.is_empty() || name.to_lowercase().contains(&requested)
    }

    /// The page of `all` that the parameter `page` names, or the last one.
    pub fn page<T>(&self, all: &[T], row: impl FnMut(&T) -> Value) -> Value {
        let pages = all.len().div_ceil(PAGE_ROWS).max(1);
        let page = self.text("page").parse().unwrap_or(1_usize).clamp(1, pages);
        let rows: Vec<Value> = all.iter().skip((page - 1) * PAGE_ROWS).take(PAGE_ROWS).map(row).collect();
        json!({"rows": rows, "count": all.len(), "page": page, "pages": pages})
    }

    pub async fn snapshot(&self) -> Result<Arc<Snapshot>> {
        self.session.snapshots.get(&self.session).await
    }

    /// The topic that the parameter `topic` names.
    pub async fn topic(&self) -> Result<Arc<Topic>> {
        let name = self.text("topic");
        model::validate_topic_name(name).map_err(|error| Kind::Invalid.error(error.to_string()))?;
        self.client.topic(name).await.map_err(about_topic(name))
    }

    /// [`Call::topic`] as it is now, and not as the client has cached it.
    pub async fn current_topic(&self) -> Result<Arc<Topic>> {
        let cached = self.topic().await?;
        let described = self.client.describe_topics(std::slice::from_ref(&cached.name)).await;
        let current = only(described).map_err(about_topic(&cached.name))?;
        let leaders = current.partitions.iter().map(|partition| partition.leader);
        if current.id == cached.id && leaders.eq(cached.partitions.iter().map(|partition| partition.leader)) {
            return Ok(cached);
        }
        self.client.all_topics().await?;
        self.topic().await
    }

    /// The resources and this cluster's `KafkaCluster`, if the console has them.
    pub fn resources(&self) -> Option<(&Resources, &Value)> {
        self.console.resources.as_ref().zip(self.target.object.as_ref())
    }

    /// Whether the user may see the state of the cluster's resources, which the brokers do not guard. While they are
    /// down, which is when that state matters most, their last response holds.
    pub async fn may_describe_cluster(&self) -> Result<bool> {
        let asked =
            tokio::time::timeout(RIGHTS_TIME_MAX, self.client.may_on_cluster(Operation::Describe)).await;
        let mut known = self.session.may_describe_cluster.lock();
        *known = asked.ok().and_then(|response| response.ok()).or(*known);
        known.ok_or_else(|| {
            Kind::Unavailable.error("No broker confirms your rights. Check them with `ottla status`.")
        })
    }

    /// Refuses a request unless the `confirmation` in its body, which the user has typed, is `name`.
    pub fn require_confirmation(&self, name: &str, consequence: &str) -> Result<()> {
        #[derive(serde::Deserialize)]
        struct Confirmed {
            confirmation: String,
        }
        if parse_body::<Confirmed>(&self.body)?.confirmation == name {
            Ok(())
        } else {
            Err(Kind::Invalid.error(format!("Type {name} to confirm that {consequence}.")))
        }
    }

    /// Logs a change with who made it, and has the next page show it.
    pub fn record_change(&self, change: &str, name: &str) {
        tracing::info!(cluster = self.target.key, user = self.session.user, name, "{change}");
        self.session.snapshots.forget();
    }
}

fn about_topic(name: &str) -> impl Fn(ClientError) -> Error {
    move |error| match needing(format!("Describe on topic {name}"))(error) {
        error if error.kind == Kind::NotFound => no_topic(name),
        error => error,
    }
}

pub fn no_topic(name: &str) -> Error {
    Kind::NotFound
        .error(format!("There is no topic {name}. It may have been deleted; choose one from the list."))
}
