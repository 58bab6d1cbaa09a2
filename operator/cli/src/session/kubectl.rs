//! Access to Kubernetes through `kubectl`, so that the user's kubeconfig and permissions apply.

use std::time::Duration;

use clap::Args;
use tokio::process::Command;

use crate::terminal::failure::CommandError;
use crate::terminal::time::parse_duration;

/// The Kubernetes context and namespace to use.
#[derive(Clone, Debug, Args)]
pub struct Kubectl {
    /// The namespace; defaults to that of the kubeconfig context
    #[arg(short, long, value_name = "NAME")]
    pub namespace: Option<String>,
    /// The kubeconfig context; defaults to the current one
    #[arg(long, value_name = "NAME")]
    pub context: Option<String>,
    /// Timeout of each request
    #[arg(long, default_value = "60s", value_parser = parse_duration, value_name = "DURATION")]
    pub request_timeout: Duration,
}

impl Kubectl {
    /// Whether `kubectl` is installed and has a cluster to talk to: its current context, or the one that it runs in.
    pub async fn is_configured(&self) -> bool {
        let is_in_pod = std::env::var_os("KUBERNETES_SERVICE_HOST").is_some();
        self.run(if is_in_pod { &["config", "view"] } else { &["config", "current-context"] }).await.is_ok()
    }

    /// The namespace and the context that the options and the kubeconfig select, such as `namespace kafka, context prod`.
    pub async fn describe(&self) -> String {
        // A pod has no kubeconfig. Any other failure is reported by the next call.
        let config = self.run(&["config", "view", "--minify", "--output=json"]).await.unwrap_or_default();
        let config: serde_json::Value = serde_json::from_str(&config).unwrap_or_default();
        let selected = &config["contexts"][0];

        let context = self.context.as_deref().or(selected["name"].as_str());
        let kubeconfig_namespace =
            selected.is_object().then(|| selected["context"]["namespace"].as_str().unwrap_or("default"));
        let namespace = self.namespace.as_deref().or(kubeconfig_namespace);
        format!("namespace {}, context {}", namespace.unwrap_or("unknown"), context.unwrap_or("unknown"))
    }

    /// Runs `kubectl` and returns its standard output. If it fails, its standard error becomes the error message.
    pub async fn run(&self, arguments: &[&str]) -> Result<String, CommandError> {
        self.run_with_stdin(arguments, std::process::Stdio::null()).await
    }

    /// Sets an annotation, given as `KEY=VALUE`. Flux would remove it if kubectl were its field manager.
    pub async fn annotate(&self, resource: &str, annotation: &str) -> Result<(), CommandError> {
        self.run(&["annotate", "--overwrite", resource, annotation, ::plan::FIELD_MANAGER_FLAG])
            .await
            .map(drop)
    }

    /// `kubectl` with these options and arguments. Its process is killed when it is dropped.
    pub fn command(&self, arguments: &[&str]) -> Command {
        let options = [("--namespace", &self.namespace), ("--context", &self.context)];
        let options =
            options.into_iter().filter_map(|(name, value)| Some(format!("{name}={}", value.as_ref()?)));
        let mut kubectl = Command::new("kubectl");
        kubectl.args(options).args(arguments).kill_on_drop(true);
        kubectl
    }

    /// Runs `kubectl get` and returns its JSON.
    pub async fn get(&self, what: &[&str]) -> Result<serde_json::Value, CommandError> {
        let output = self.run(&[&["get", "--output=json"], what].concat()).await?;
        serde_json::from_str(&output).map_err(|error| {
            CommandError::new(
                format!("kubectl get {} did not print JSON: {error}", what.join(" ")),
                "kubectl version",
            )
        })
    }

    /// The `KafkaCluster` with this name, or else the `KafkaExternalCluster`. Without either, the error is the former's.
    pub async fn cluster(&self, name: &str) -> Result<serde_json::Value, CommandError> {
        match self.get(&[&format!("kafkaclusters.ottla.dev/{name}")]).await {
            Err(missing) if missing.message.contains("(NotFound)") => {
                self.get(&[&format!("kafkaexternalclusters.ottla.dev/{name}")]).await.or(Err(missing))
            }
            found => found,
        }
    }

    /// Like [`run`](Self::run), with the given standard input.
    pub async fn run_with_stdin(
        &self,
        arguments: &[&str],
        stdin: std::process::Stdio,
    ) -> Result<String, CommandError> {
        let mut kubectl = self.command(arguments);
        kubectl.stdin(stdin);
        let output = tokio::time::timeout(self.request_timeout, kubectl.output()).await.map_err(|_| {
            let verb = arguments.first().unwrap_or(&"");
            let limit = self.request_timeout;
            let message = format!("kubectl {verb} did not finish within --request-timeout {limit:?}");
            CommandError::timeout(message, "kubectl cluster-info")
        })?;

        let output = output.map_err(|error| {
            CommandError::new(
                format!("cannot run kubectl: {error}; install it, or add its directory to PATH"),
                "",
            )
        })?;

        if output.status.success() {
            Ok(String::from_utf8_lossy(&output.stdout).into_owned())
        } else {
            let stderr = String::from_utf8_lossy(&output.stderr).trim().to_owned();
            Err(CommandError::new(format!("kubectl: {stderr}"), hint_after(&stderr)))
        }
    }
}

/// The command to try after kubectl has printed `error`; empty if the error says what to change.
fn hint_after(error: &str) -> &'static str {
    let hints = [
        ("(NotFound)", "kubectl get kafkaclusters.ottla.dev --all-namespaces"),
        ("(Forbidden)", "kubectl auth can-i --list"),
        ("doesn't have a resource type", "kubectl get crd kafkaclusters.ottla.dev"),
        ("connection", "kubectl config get-contexts"),
        ("context", "kubectl config get-contexts"),
    ];
    hints.into_iter().find(|(text, _)| error.contains(text)).map_or("", |(_, hint)| hint)
}
