//! `ottla import`: converts the manifests of another operator.

use std::path::PathBuf;

use api::ManifestFile;
use clap::Subcommand;
use controller::config::{ConfigKey, broker_key, topic_key};
use import::Scope;

use crate::failure::{self, Failure, Outcome, note};
use crate::output::{self, counted};
use crate::up::file_failure;

/// Convert the manifests of another operator to Ottla's resources.
#[derive(Debug, Subcommand)]
pub enum Import {
    /// Convert Strimzi's Kafka, KafkaNodePool, KafkaTopic, KafkaUser and KafkaMirrorMaker2 resources.
    ///
    /// Prints the new resources, and lists every field that is not carried over, on standard error and as comments. It
    /// changes nothing on Kubernetes and copies no records.
    #[command(after_help = "Exit code 3: the result must be edited before it is applied.

Examples:
  ottla import strimzi -f kafka.yaml -f topics.yaml > ottla.yaml
  kubectl kustomize overlays/production | ottla import strimzi -f - > ottla.yaml")]
    Strimzi {
        /// A manifest, as for kubectl apply; - for standard input. Can be repeated
        #[arg(short, long, value_name = "FILE", required = true, num_args = 1..)]
        file: Vec<PathBuf>,
    },
}

pub fn run(Import::Strimzi { file: paths }: &Import) -> Outcome {
    let files = paths.iter().map(|path| {
        ManifestFile::read(path)
            .map_err(|error| Failure::new(error.to_string(), format!("ls -l {}", path.display())))
    });
    let files: Vec<ManifestFile> = files.collect::<Result<_, _>>()?;
    let import = import::strimzi(&files, &check_config)
        .map_err(|errors| file_failure(&errors, "ottla import strimzi --help"))?;
    output::write(&import.manifest)?;
    for line in &import.notes {
        note(&line.to_string());
    }
    let count = |outcome| import.notes.iter().filter(|line| line.outcome == outcome).count();
    let edits = count(import::Outcome::NeedsEdit);
    note(&format!(
        "converted to {}: {} dropped, {} changed, {edits} to edit",
        counted(import.resources, "resource"),
        count(import::Outcome::Dropped),
        count(import::Outcome::Changed),
    ));
    Ok(if edits == 0 { 0 } else { failure::DIFFERENT })
}

/// Why a broker would refuse or ignore a config.
fn check_config(scope: Scope, name: &str, value: &str) -> Option<String> {
    let key = if scope == Scope::Broker { broker_key(name) } else { topic_key(name) };
    let Some(key) = key else { return Some("Kafka 4.3 has no such key".to_owned()) };
    // A topic key has the effect of the broker keys that hold its default.
    let mut defaults = key.synonyms.iter().filter_map(|(name, _)| broker_key(name));
    if !key.has_effect() && !defaults.any(ConfigKey::has_effect) {
        return Some("the key has no effect in Ottla".to_owned());
    }
    key.parse(value).err().map(|invalid| invalid.reason)
}
