//! Finds the workers: behind a URL, on this machine, or on Kubernetes through a forwarded port.

use std::net::Ipv4Addr;
use std::path::PathBuf;
use std::time::Duration;

use admin::objects::{items, text};
use clap::Args;
use connectors::{Connect, Error};
use local::shell;
use plan::kinds::connect::REST_PORT;
use plan::kinds::connectors::Live;
use plan::objects::secret::Secret;
use plan::rules::redact::Redactor;
use serde_json::Value;

use crate::session::kubectl::Kubectl;
use crate::session::port_forwards::PortForwards;
use crate::terminal::failure::CommandError;

/// How often a request is repeated, a second apart, while the workers rebalance.
const RETRIES_MAX: usize = 15;
/// Kubernetes' limit for a Secret.
const SECRET_BYTES_MAX: u64 = 1 << 20;

#[derive(Debug, Args)]
pub struct Target {
    /// The KafkaConnect; defaults to all, or to that of the connector
    #[arg(long, value_name = "NAME")]
    connect: Option<String>,
    /// The REST API of any Kafka Connect; defaults to that of an `ottla up` in this directory, or else to Kubernetes
    #[arg(long, value_name = "URL", env = "OTTLA_CONNECT_URL", hide_env_values = true)]
    connect_url: Option<String>,
    /// A properties file with ssl.truststore.* and ssl.keystore.* for an https URL
    #[arg(long, value_name = "FILE", requires = "connect_url")]
    connect_config: Option<PathBuf>,
    #[command(flatten)]
    kubectl: Kubectl,
}

/// A connection to one group of workers.
pub struct Session {
    /// The name of the `KafkaConnect`, or the URL.
    pub name: String,
    pub client: Connect,
    pub redactor: Redactor,
    /// On Kubernetes: the names of the ready pods, and the forwarded port to one of them.
    pods: Option<(Vec<String>, PortForwards)>,
}

fn unusable(error: Error) -> CommandError {
    CommandError::new(error.to_string(), "")
}

impl Target {
    fn url(&self) -> Option<&str> {
        self.connect_url.as_deref().filter(|url| !url.is_empty())
    }

    /// Another subcommand for the same workers.
    pub fn command(&self, words: &[&str]) -> String {
        let options = [
            ("--connect-url", self.url()),
            ("--connect-config", self.connect_config.as_ref().and_then(|path| path.to_str())),
            ("--connect", self.connect.as_deref()),
            ("-n", self.kubectl.namespace.as_deref()),
            ("--context", self.kubectl.context.as_deref()),
        ];
        let options = options.into_iter().filter_map(|(flag, value)| Some([flag, value?])).flatten();
        format!("ottla connectors {}", shell::join(words.iter().copied().chain(options)))
    }

    /// Each selected group of workers, or why it cannot be reached.
    pub async fn sessions(&self) -> Result<Vec<Result<Session, CommandError>>, CommandError> {
        let urls = self.urls().await?;
        if !urls.is_empty() {
            return urls.iter().map(|url| self.at_url(url).map(Ok)).collect();
        }

        let mut sessions = Vec::new();
        for connect in self.connects().await? {
            sessions.push(self.on_kubernetes(&connect).await);
        }
        Ok(sessions)
    }

    /// A connector and its workers, whose redactor then knows its passwords.
    pub async fn find(&self, name: &str) -> Result<(Session, Live), CommandError> {
        let mut session = match self.urls().await?.as_slice() {
            [] => self.on_kubernetes(&self.connect_of(name).await?).await?,
            [url] => self.at_url(url)?,
            _ => {
                let message = "several KafkaConnects run on this machine: add --connect NAME";
                return Err(CommandError::usage(message, ""));
            }
        };
        crate::session::announce::target("Kafka Connect", &session.name);

        // A worker responds to some unknown names with 400, or with the list.
        let exists = session.call(|| session.client.names()).await?.iter().any(|known| known == name);
        let live = if exists { session.call(|| session.client.get(name)).await? } else { None };
        let live = live.ok_or_else(|| {
            CommandError::new(
                format!(
                    "{} has no connector '{name}'; if it has a KafkaConnector, its status says why",
                    session.name
                ),
                self.command(&["list"]),
            )
        })?;

        let config = live.config();
        let class = config.get("connector.class").map_or("", String::as_str);
        let password_keys = session.call(|| session.client.password_keys(class)).await?;
        session.redactor.add_config(&config, &password_keys);

        if ["http://127.0.0.1:", "http://localhost:"].iter().any(|local| session.name.starts_with(local)) {
            config
                .values()
                .flat_map(|value| local_secrets(value))
                .for_each(|value| session.redactor.add(&value));
        }
        Ok((session, live))
    }

    /// The REST APIs to use; none if the workers are on Kubernetes.
    async fn urls(&self) -> Result<Vec<String>, CommandError> {
        let names_kubernetes = self.kubectl.namespace.is_some() || self.kubectl.context.is_some();
        if let Some(url) = self.url() {
            if names_kubernetes || self.connect.is_some() {
                let message = "--connect, --namespace and --context cannot be used with a URL: remove them, or --connect-url and OTTLA_CONNECT_URL";
                return Err(CommandError::usage(message, ""));
            }
            return Ok(vec![url.to_owned()]);
        }

        if names_kubernetes || crate::terminal::invocation::is_plugin() {
            return Ok(Vec::new());
        }
        Ok(super::nearby::urls(self.connect.as_deref(), &self.kubectl).await)
    }

    fn at_url(&self, url: &str) -> Result<Session, CommandError> {
        let properties = self.connect_config.as_ref().map(|path| {
            let bytes = super::offsets::read_limited(path)?;
            model::properties::parse(&bytes)
                .map_err(|error| CommandError::new(format!("{}: {error}", path.display()), ""))
        });
        let properties = properties.transpose()?.unwrap_or_default();
        let lookup = |key: &str| properties.get(key).map(|it| it.untrimmed.trim().to_owned());
        let client = Connect::at_url(url, &lookup, self.kubectl.request_timeout).map_err(unusable)?;
        Ok(Session { name: url.to_owned(), client, redactor: Redactor::default(), pods: None })
    }

    /// The selected `KafkaConnect`s; at least one.
    async fn connects(&self) -> Result<Vec<Value>, CommandError> {
        let listed =
            self.kubectl.get(&["kafkaconnects.ottla.dev"]).await.map_err(|failure| CommandError {
                message: format!(
                    "{}; without Kubernetes, add --connect-url http://127.0.0.1:8083",
                    failure.message
                ),
                ..failure
            })?;

        let mut connects = items(&listed["items"]).to_vec();
        connects.retain(|it| self.connect.as_ref().is_none_or(|name| it["metadata"]["name"] == *name));
        if connects.is_empty() {
            let name = self.connect.as_ref().map(|name| format!(" '{name}'")).unwrap_or_default();
            return Err(CommandError::new(
                format!("there is no KafkaConnect{name} in this namespace"),
                "kubectl get kafkaconnects.ottla.dev --all-namespaces",
            ));
        }
        Ok(connects)
    }

    async fn connect_of(&self, name: &str) -> Result<Value, CommandError> {
        let mut connects = self.connects().await?;
        if connects.len() > 1 {
            let listed = self.kubectl.get(&["kafkaconnectors.ottla.dev"]).await?;
            let resource = items(&listed["items"]).iter().find(|it| it["metadata"]["name"] == name);
            connects.retain(|it| {
                resource.is_some_and(|resource| resource["spec"]["connect"] == it["metadata"]["name"])
            });
        }
        connects.pop().ok_or_else(|| {
            CommandError::new(
                format!("no KafkaConnector says which KafkaConnect has '{name}': add --connect NAME"),
                self.command(&["list"]),
            )
        })
    }

    async fn on_kubernetes(&self, connect: &Value) -> Result<Session, CommandError> {
        let name = text(&connect["metadata"]["name"]);
        let limit = self.kubectl.request_timeout;
        let next = format!(
            "kubectl describe kafkaconnects.ottla.dev {name} -n {}",
            text(&connect["metadata"]["namespace"])
        );
        let pods = self
            .kubectl
            .get(&["pods", &format!("--selector={}={name}", plan::kinds::connect::CONNECT)])
            .await?;
        let ready = items(&pods["items"]).iter().filter(|pod| {
            pod["metadata"]["deletionTimestamp"].is_null()
                && items(&pod["status"]["conditions"])
                    .iter()
                    .any(|it| it["type"] == "Ready" && it["status"] == "True")
        });

        let ready: Vec<&Value> = ready.collect();
        let (Some(pod), Some(rest)) = (ready.first(), connect["status"]["restSecret"].as_str()) else {
            return Err(CommandError::new(format!("KafkaConnect '{name}' has no ready worker"), next));
        };

        let secret = Secret::from_json(&self.kubectl.get(&["secret", rest]).await?);
        let redactor = self.redactor(connect, pod).await;
        let forwards = PortForwards::new(self.kubectl.clone());
        let port = forwards.local_port(format!("pod/{}", text(&pod["metadata"]["name"])), REST_PORT);
        let port = tokio::time::timeout(limit, port).await.map_err(|_| {
            CommandError::timeout(
                format!("kubectl port-forward did not start within --request-timeout {limit:?}"),
                &next,
            )
        })?;
        let address = (Ipv4Addr::LOCALHOST, port.map_err(|error| CommandError::new(error, &next))?).into();
        let client = Connect::at_pods(&[address], &secret, limit).map_err(unusable)?;
        let ready = ready.iter().map(|pod| text(&pod["metadata"]["name"]).to_owned()).collect();
        Ok(Session { name: name.to_owned(), client, redactor, pods: Some((ready, forwards)) })
    }

    /// Knows the Secrets that a worker has mounted.
    async fn redactor(&self, connect: &Value, pod: &Value) -> Redactor {
        let mut redactor = Redactor::default();
        for name in items(&pod["spec"]["volumes"]).iter().filter_map(|it| it["secret"]["secretName"].as_str())
        {
            let is_listed = items(&connect["spec"]["secrets"]).iter().any(|listed| listed == name);
            match self.kubectl.get(&["secret", name]).await.map(|object| Secret::from_json(&object)) {
                Ok(secret) if is_listed => redactor.add_secret(&secret),
                Ok(secret) => redactor.add_credentials(&secret),
                Err(_) => crate::terminal::failure::note(&format!(
                    "cannot read Secret '{name}', so its values are not hidden in errors"
                )),
            }
        }
        redactor
    }
}

/// The values of the placeholders of a worker that `ottla up` runs on this machine.
fn local_secrets(value: &str) -> impl Iterator<Item = String> {
    value.split("${secret:").skip(1).filter_map(|rest| {
        let (directory, key) = rest.split_once('}')?.0.split_once(':')?;
        let path = PathBuf::from(directory).join(key);
        path.metadata().ok().filter(|it| it.is_file() && (1..=SECRET_BYTES_MAX).contains(&it.len()))?;
        std::fs::read_to_string(path).ok()
    })
}

impl Session {
    /// Makes a request, again if the workers refuse it during a rebalance.
    pub async fn call<T, F: Future<Output = Result<T, Error>>>(
        &self,
        request: impl Fn() -> F,
    ) -> Result<T, CommandError> {
        let mut retries = 0;
        loop {
            match request().await {
                Ok(response) => return Ok(response),
                Err(Error::Refused { status: 409, .. }) if retries < RETRIES_MAX => retries += 1,
                Err(error) => {
                    let message = super::show::printable(&self.redactor.redact(&error.to_string()));
                    return Err(match error {
                        Error::Timeout { .. } => {
                            CommandError::timeout(format!("{message}: raise --request-timeout"), "")
                        }
                        Error::Refused { .. } => {
                            CommandError::new(format!("{} refused the request: {message}", self.name), "")
                        }
                        _ => CommandError::new(
                            format!("{message}; check that the workers of {} run", self.name),
                            "",
                        ),
                    });
                }
            }
            tokio::time::sleep(Duration::from_secs(1)).await;
        }
    }

    /// Replaces the state `RUNNING` of what a worker that is gone has left behind.
    pub fn mark_lost(&self, live: &mut Live) {
        let (Some((ready, _)), Some(status)) = (&self.pods, &mut live.status) else { return };
        for instance in
            status.tasks.iter_mut().chain([&mut status.connector]).filter(|it| it.state == "RUNNING")
        {
            let pod = instance.worker_id.as_deref().and_then(|id| id.split('.').next());
            if !ready.iter().any(|name| Some(name.as_str()) == pod) {
                "UNKNOWN".clone_into(&mut instance.state);
            }
        }
    }

    /// How a user gives a connector the state `Running` or `Stopped`.
    pub fn how_to_set(&self, live: &Live, state: &str) -> String {
        let name = &live.info.name;
        let action = if state == "Stopped" { "stop" } else { "resume" };
        match (live.is_managed(), &self.pods) {
            (true, Some(_)) => format!("set spec.state of KafkaConnector '{name}' to {state}"),
            (true, None) => format!(
                "set spec.state of KafkaConnector '{name}' to {state}, and apply it or start `ottla up` again"
            ),
            (false, _) => format!("send PUT /connectors/{name}/{action} to the REST API"),
        }
    }
}
