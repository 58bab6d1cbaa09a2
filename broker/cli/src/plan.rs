//! `ottla plan`: what a file would change on a Kubernetes. The operator answers, since it and the brokers know.

use std::io::Write;
use std::path::PathBuf;

use api::{AnyResource, KafkaCluster, Manifest, ManifestFile, PreviewStatus};
use clap::Args;
use serde_json::Value;

use crate::failure::{self, Failure, Outcome, note};
use crate::kubectl::Kubectl;
use crate::output::{self, counted};
use crate::up::{Shape, file_failure};

/// Say what a file would change of clusters on Kubernetes, and change nothing: which pods restart and why, which partitions
/// move, what clients notice.
///
/// Needs kubectl, and the right to change the clusters.
#[derive(Debug, Args)]
#[command(after_help = "Exit code 3: something would be in the way.

Examples:
  ottla plan -f cluster.yaml
  ottla plan -f cluster.yaml --namespace kafka -o json")]
pub struct Plan {
    /// The file, as for kubectl apply; - for standard input
    #[arg(short, long, value_name = "FILE")]
    file: PathBuf,
    #[command(flatten)]
    kubectl: Kubectl,
    /// How to print it
    #[arg(short, long, value_enum, default_value_t)]
    output: Shape,
}

pub async fn run(args: Plan) -> Outcome {
    let file = ManifestFile::read(&args.file)
        .map_err(|error| Failure::new(error.to_string(), format!("ls -l {}", args.file.display())))?;
    let Manifest { documents, skipped, .. } =
        file.parse().map_err(|errors| file_failure(&errors, "ottla plan --help"))?;
    skipped.iter().for_each(|skipped| note(&skipped.to_string()));
    dry_run(&args.kubectl, file).await?;
    let (mut exit, mut found) = (0, false);
    for document in documents {
        let AnyResource::KafkaCluster(cluster) = document.resource else { continue };
        found = true;
        let preview = ask(&args.kubectl, &cluster).await?;
        if preview.as_ref().is_some_and(|preview| !preview.problems.is_empty()) {
            exit = failure::DIFFERENT;
        }
        output::write(&match args.output {
            Shape::Json => {
                format!("{}\n", serde_json::json!({"cluster": cluster.metadata.name, "preview": preview}))
            }
            Shape::Text => told(&cluster, preview.as_ref()),
        })?;
    }
    if !found {
        note("the file has no KafkaCluster: topics and users change without a restart");
    }
    Ok(exit)
}

/// Asks the API server for what only it can refuse: changes that cannot be made. kubectl gets the bytes that were read,
/// because a pipe cannot be read twice.
async fn dry_run(kubectl: &Kubectl, file: ManifestFile) -> Result<(), Failure> {
    let (reader, mut writer) = std::io::pipe()
        .map_err(|error| Failure::new(format!("cannot create a pipe to kubectl: {error}"), "ulimit -n"))?;
    // The write fails only if kubectl exits early, and then its own error is reported.
    std::thread::spawn(move || writer.write_all(&file.bytes));
    kubectl.run_with_stdin(&["apply", "--dry-run=server", "-f", "-"], reader.into()).await.map(drop)
}

/// The operator's answer; `None` when there is no such cluster yet.
async fn ask(kubectl: &Kubectl, cluster: &KafkaCluster) -> Result<Option<PreviewStatus>, Failure> {
    let mut kubectl = kubectl.clone();
    kubectl.namespace = cluster.metadata.namespace.clone().or(kubectl.namespace);
    let name = format!("kafkacluster/{}", cluster.metadata.name);
    if kubectl.run(&["get", &name, "--ignore-not-found", "-o", "name"]).await?.trim().is_empty() {
        return Ok(None);
    }
    let (question, of) = ::plan::cluster::question(&cluster.spec);
    let asked = format!("{}={question}", ::plan::cluster::PREVIEW);
    kubectl.run(&["annotate", "--overwrite", &name, &asked]).await?;
    let is_answered = format!("--for=jsonpath={{.status.preview.of}}={of}");
    let answered = kubectl.run(&["wait", &name, &is_answered, "--timeout=30s"]).await;
    let answer = kubectl.run(&["get", &name, "-o", "json"]).await;
    // The question is taken back in any case.
    kubectl.run(&["annotate", &name, &format!("{}-", ::plan::cluster::PREVIEW)]).await?;
    answered.map_err(|failure| {
        let message = format!("the operator does not answer ({}): does it run?", failure.message);
        Failure::new(message, "kubectl get pods -A -l app.kubernetes.io/name=ottla")
    })?;
    let unreadable = |error| Failure::new(format!("{name}: {error}"), "ottla --version");
    let mut answer: Value = serde_json::from_str(&answer?).map_err(unreadable)?;
    serde_json::from_value(answer["status"]["preview"].take()).map(Some).map_err(unreadable)
}

fn told(cluster: &KafkaCluster, preview: Option<&PreviewStatus>) -> String {
    let mut text = format!("kafkacluster/{}\n", cluster.metadata.name);
    let mut line = |what: &str, words: &str| text += &format!("  {what:<12}{words}\n");
    let Some(PreviewStatus { plan, problems, .. }) = preview else {
        line("new", &format!("{} start", counted(cluster.node_count() as usize, "node")));
        return text;
    };
    for problem in problems {
        line("in the way", problem);
    }
    match plan {
        None if problems.is_empty() => line("nothing", "what runs stays as it is"),
        None => {}
        Some(plan) => plan.lines().iter().for_each(|(what, words)| line(what, words)),
    }
    text
}
