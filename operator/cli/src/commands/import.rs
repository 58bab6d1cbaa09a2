//! `ottla import`: converts the manifests of another operator.

mod broker_configs;
mod checks;
mod files;

use std::path::PathBuf;

use clap::Subcommand;

use crate::operations::manifest_files::file_failure;
use crate::terminal::failure::{self, CommandError, CommandResult, note};
use crate::terminal::output::{self, counted};

/// Convert the manifests of another operator to Ottla's resources.
#[derive(Debug, Subcommand)]
pub enum Import {
    /// Convert Strimzi's Kafka, KafkaNodePool, KafkaTopic, KafkaUser, KafkaMirrorMaker2 and Connect resources.
    ///
    /// Prints the new resources, and notes what behaves differently, on standard error and as comments. It
    /// changes nothing on Kubernetes and copies no records.
    #[command(
        after_help = "Exit code 3: Ottla would refuse the result, or access, quotas, durability or scheduling would change.

Examples:
  ottla import strimzi -f kafka.yaml -f topics.yaml > ottla.yaml
  ottla import strimzi -R -f manifests/ > ottla.yaml
  ottla import strimzi -f kafka.yaml --successor main > ottla.yaml
  kubectl kustomize overlays/production | ottla import strimzi -f - > ottla.yaml"
    )]
    Strimzi {
        /// A manifest or a directory of manifests, as for kubectl apply; - for standard input. Can be repeated
        #[arg(short, long, value_name = "FILE", required = true, num_args = 1..)]
        file: Vec<PathBuf>,
        /// Also read the subdirectories of a directory
        #[arg(short = 'R', long)]
        recursive: bool,
        /// Name the cluster NAME, to run beside Strimzi's and keep its clients' address, CAs and credentials
        #[arg(long, value_name = "NAME")]
        successor: Option<String>,
    },
}

pub fn run(Import::Strimzi { file: paths, recursive, successor }: &Import) -> CommandResult {
    let input = files::Input::read(paths, *recursive)?;
    for line in &input.notes {
        note(&import::one_line(line));
    }

    if input.files.is_empty() {
        let first = paths.first().map(|path| path.display().to_string()).unwrap_or_default();
        let message = format!("{first} has no .yaml, .yml or .json file with Kubernetes objects");
        let next =
            if *recursive { format!("ls -R {first}") } else { format!("ottla import strimzi -R -f {first}") };
        return Err(CommandError::new(message, next));
    }

    let import = match successor {
        Some(name) => import::strimzi_successor(&input.files, name, &checks::Ottla),
        None => import::strimzi(&input.files, &checks::Ottla),
    };
    let import = import.map_err(|errors| file_failure(&errors, "ottla import strimzi --help"))?;
    output::write(&import.manifest)?;
    for line in &import.notes {
        note(&line.to_string());
    }

    let count = |outcome| import.notes.iter().filter(|line| line.outcome == outcome).count();
    let edits = count(import::FieldOutcome::NeedsEdit);
    note(&format!(
        "converted to {}: {} dropped, {} changed, {edits} to edit",
        counted(import.resources, "resource"),
        count(import::FieldOutcome::Dropped),
        count(import::FieldOutcome::Changed),
    ));
    Ok(if edits == 0 { 0 } else { failure::DIFFERENT })
}
