//! `ottla plan`: previews what applying a manifest would change on Kubernetes. The operator computes the preview, because
//! it has the state of the cluster. With `--from`, two sets of manifests or two states of a repository are
//! compared instead.

mod connect;
#[cfg(feature = "review")]
mod files;
#[cfg(feature = "review")]
mod offline;
#[cfg(feature = "review")]
mod revision;

use std::io::Write;
use std::path::PathBuf;

use api::{AnyResource, KafkaCluster, Manifest, ManifestFile, PreviewStatus};
use clap::{Args, ValueEnum};
use plan::cluster::forecast::restore_effect;
use serde_json::Value;

use crate::operations::manifest_files::manifest_failure;
use crate::session::kubectl::Kubectl;
use crate::terminal::failure::{self, CommandError, CommandResult, note};
use crate::terminal::output::{self, counted};

/// Preview the consequences of a change: what it deletes, who loses access, and which pods restart.
///
/// With --from alone, it renders the environments of a Git repository at that revision and in the working tree, and
/// compares them. With --from and -f, it compares two sets of manifests. Neither needs a cluster. With -f alone, the
/// operator previews each KafkaCluster, including reassignments; that needs kubectl and permission to modify the clusters.
#[derive(Debug, Args)]
#[command(
    after_help = "Exit code 3: the change would be refused or blocked, or has what --fail-at or --fail-on names.
With a revision, also if a changed file or resource is not reviewed.

Examples:
  ottla plan --from origin/main --fail-at irreversible
  ottla plan --from base.yaml -f head.yaml -o markdown --fail-on data-loss
  kubectl get ottla -A -o yaml | ottla plan --from - -f rendered/ --prune
  ottla plan -f cluster.yaml
  ottla plan -f cluster.yaml --namespace kafka -o json"
)]
pub struct Plan {
    /// The manifest, as for kubectl apply; - for standard input. With --from also a directory, and can be repeated
    #[arg(short, long, value_name = "FILE", required_unless_present = "from", num_args = 1..)]
    file: Vec<PathBuf>,
    /// A Git revision. With -f, the manifests before the change or the output of kubectl get, and can be repeated
    #[arg(long, value_name = "REVISION|FILE", num_args = 1..)]
    from: Vec<PathBuf>,
    #[cfg(feature = "review")]
    #[command(flatten)]
    offline: offline::Options,
    #[cfg(feature = "review")]
    #[command(flatten)]
    revision: revision::RevisionOptions,
    #[command(flatten)]
    kubectl: Kubectl,
    /// Output format
    #[arg(short, long, value_enum, default_value_t, requires_if("markdown", "from"))]
    output: Format,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
enum Format {
    /// Human-readable text
    #[default]
    Text,
    /// One JSON object on one line
    Json,
    /// A table for a pull request; needs --from
    Markdown,
}

pub async fn run(args: Plan) -> CommandResult {
    if !args.from.is_empty() {
        #[cfg(feature = "review")]
        return if args.file.is_empty() { revision::run(&args) } else { files::run(&args) };
        #[cfg(not(feature = "review"))]
        return Err(crate::terminal::omitted::not_built("--from"));
    }

    let [path] = &args.file[..] else {
        return Err(CommandError::usage("without --from, -f takes only one file", "ottla plan --help"));
    };
    let file = ManifestFile::read(path).map_err(|error| CommandError::new(error.to_string(), ""))?;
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
            Format::Json => {
                format!("{}\n", serde_json::json!({"cluster": cluster.metadata.name, "preview": preview}))
            }
            Format::Text | Format::Markdown => preview_text(&cluster, preview.as_ref()),
        })?;
    }

    if !found {
        note(
            "the file has no KafkaCluster: topics, users, groups and schemas change without a restart; --from shows their consequences",
        );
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
