//! `ottla plan`: previews what applying a manifest would change on Kubernetes. The operator computes the preview, because
//! it has the state of the cluster.

mod connect;

use std::io::Write;
use std::path::PathBuf;

use api::{AnyResource, KafkaCluster, Manifest, ManifestFile, PreviewStatus};
use clap::Args;
use serde_json::Value;

use crate::failure::{self, CommandError, CommandResult, note};
use crate::kubectl::Kubectl;
use crate::output::{self, counted};
use crate::up::{SummaryFormat, manifest_failure};

/// Preview what applying a manifest would change in clusters on Kubernetes: which pods restart and why, which partitions
/// are reassigned, and how clients are affected.
///
/// Needs kubectl and permission to modify the clusters.
#[derive(Debug, Args)]
#[command(after_help = "Exit code 3: a problem would block the change.

Examples:
  ottla plan -f cluster.yaml
  ottla plan -f cluster.yaml --namespace kafka -o json")]
pub struct Plan {
    /// The manifest, as for kubectl apply; - for standard input
    #[arg(short, long, value_name = "FILE")]
    file: PathBuf,
    #[command(flatten)]
    kubectl: Kubectl,
    /// Output format
    #[arg(short, long, value_enum, default_value_t)]
    output: SummaryFormat,
}

pub async fn run(args: Plan) -> CommandResult {
    let file = ManifestFile::read(&args.file).map_err(|error| CommandError::new(error.to_string(), ""))?;
    let Manifest { documents, skipped, .. } = file.parse().map_err(|errors| manifest_failure(&errors))?;
    skipped.iter().for_each(|skipped| note(&skipped.to_string()));
    dry_run(&args.kubectl, file).await?;

    let mut exit = 0;
    let mut found = false;
    for document in documents {
        if let AnyResource::KafkaTopic(topic) = &document.resource
            && topic.spec.restore.is_some()
        {
            note(&format!(
                "kafkatopic/{} is restored from the backup unless its topic exists; 'ottla backups restore' previews that",
                topic.metadata.name
            ));
        }

        if let AnyResource::KafkaConnect(workers) = &document.resource {
            note(&connect::preview(&args.kubectl, workers).await);
        }

        let AnyResource::KafkaCluster(cluster) = document.resource else { continue };
        found = true;
        let preview = request_preview(&args.kubectl, &cluster).await?;
        if preview.as_ref().is_some_and(|preview| !preview.problems.is_empty()) {
            exit = failure::DIFFERENT;
        }

        output::write(&match args.output {
            SummaryFormat::Json => {
                format!("{}\n", serde_json::json!({"cluster": cluster.metadata.name, "preview": preview}))
            }
            SummaryFormat::Text => preview_text(&cluster, preview.as_ref()),
        })?;
    }

    if !found {
        note("the file has no KafkaCluster: topics, users, groups and schemas change without a restart");
    }
    Ok(exit)
}

/// Runs a server-side dry run, which finds the changes that only the API server can reject. kubectl gets the bytes that
/// were already read, because a pipe cannot be read twice.
async fn dry_run(kubectl: &Kubectl, file: ManifestFile) -> Result<(), CommandError> {
    let (reader, mut writer) = std::io::pipe().map_err(|error| {
        CommandError::new(format!("cannot create a pipe to kubectl: {error}"), "ulimit -n")
    })?;
    // The write fails only if kubectl exits early, and then its own error is reported.
    std::thread::spawn(move || writer.write_all(&file.bytes));
    kubectl.run_with_stdin(&["apply", "--dry-run=server", "-f", "-"], reader.into()).await.map(drop)
}

/// Requests a preview from the operator. Returns `None` if the cluster does not exist yet.
async fn request_preview(
    kubectl: &Kubectl,
    cluster: &KafkaCluster,
) -> Result<Option<PreviewStatus>, CommandError> {
    let mut kubectl = kubectl.clone();
    kubectl.namespace = cluster.metadata.namespace.clone().or(kubectl.namespace);
    let name = format!("kafkaclusters.ottla.dev/{}", cluster.metadata.name);
    if kubectl.run(&["get", &name, "--ignore-not-found", "-o", "name"]).await?.trim().is_empty() {
        return Ok(None);
    }

    let (request, of) = ::plan::cluster::preview_annotation(&cluster.spec);
    let annotation = format!("{}={request}", ::plan::cluster::PREVIEW);
    kubectl.annotate(&name, &annotation).await?;

    let condition = format!("--for=jsonpath={{.status.preview.of}}={of}");
    let waited = kubectl.run(&["wait", &name, &condition, "--timeout=30s"]).await;
    let resource = kubectl.run(&["get", &name, "-o", "json"]).await;

    // Remove the annotation even if the wait failed.
    kubectl.run(&["annotate", &name, &format!("{}-", ::plan::cluster::PREVIEW)]).await?;
    waited.map_err(|failure| {
        let message =
            format!("the operator did not return a preview ({}); check that it is running", failure.message);
        CommandError::new(message, "kubectl get pods -A -l app.kubernetes.io/name=ottla")
    })?;

    let unreadable = |error| CommandError::new(format!("{name}: {error}"), "ottla --version");
    let mut resource: Value = serde_json::from_str(&resource?).map_err(unreadable)?;
    serde_json::from_value(resource["status"]["preview"].take()).map(Some).map_err(unreadable)
}

fn preview_text(cluster: &KafkaCluster, preview: Option<&PreviewStatus>) -> String {
    let mut text = format!("kafkacluster/{}\n", cluster.metadata.name);
    let mut line = |label: &str, detail: &str| text += &format!("  {label:<12}{detail}\n");
    let Some(PreviewStatus { plan, problems, .. }) = preview else {
        line("new", &format!("{} start", counted(cluster.node_count() as usize, "node")));
        if let Some(restore) = &cluster.spec.restore {
            line("restore", restore_effect(restore));
        }
        return text;
    };

    for problem in problems {
        line("blocked", problem);
    }

    match plan {
        None if problems.is_empty() => line("nothing", "the running cluster is unchanged"),
        None => {}
        Some(plan) => plan.lines().iter().for_each(|(label, detail)| line(label, detail)),
    }
    text
}

fn restore_effect(restore: &api::Restore) -> &'static str {
    if restore.if_backup_exists {
        "if the bucket has a backup, the cluster restores it and takes the bucket over"
    } else if restore.take_over {
        "the cluster restores the backup and takes the bucket over"
    } else {
        "the cluster restores the backup as a drill, which only reads the bucket"
    }
}
