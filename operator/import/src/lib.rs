//! Converts Strimzi's manifests to Ottla's resources. docs/migrate/from-strimzi.md describes the result.
//!
//! Invariants: every field of the input is converted, named in a note, or listed as not needed, and a converted cluster never admits a
//! client that the original refuses for lack of credentials or permissions.

mod checks;
mod client_certificates;
mod cluster;
mod config;
mod connect;
mod defaults;
mod field;
mod hints;
mod inventory;
mod kerberos;
mod listeners;
mod metadata;
mod mirror;
mod oauth;
mod pod;
mod pools;
mod selector;
mod service_accounts;
mod successor;
mod tiered_storage;
mod topic;
mod user;
mod variables;
mod yaml;

use std::collections::BTreeMap;
use std::fmt;

use api::{FileError, ManifestFile, Violation, read_documents};
use serde_json::Value;

pub use checks::{Checks, Scope, Support};
use field::Source;
use inventory::Inventory;
use successor::Succession;
use variables::StandIn;
pub use yaml::one_line;

/// What became of a field.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FieldOutcome {
    /// It is not in the result.
    Dropped,
    /// It is in the result with another meaning or value.
    Changed,
    /// The result must be edited before it is applied.
    NeedsEdit,
}

/// A field or an object that was not carried over as it is. Prints as one line.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Note {
    /// What became of it.
    pub outcome: FieldOutcome,
    /// Its place in the input, and the explanation.
    pub at: FileError,
}

impl fmt::Display for Note {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let outcome = match self.outcome {
            FieldOutcome::Dropped => "dropped",
            FieldOutcome::Changed => "changed",
            FieldOutcome::NeedsEdit => "needs an edit",
        };
        let line = FileError { message: format!("{outcome}: {}", self.at.message), ..self.at.clone() };
        f.write_str(&yaml::one_line(&line.to_string()))
    }
}

/// The result of a conversion.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Import {
    /// The resources as YAML documents, each below its notes as comments.
    pub manifest: String,
    /// The number of resources.
    pub resources: usize,
    /// All notes, in the order of the manifest.
    pub notes: Vec<Note>,
}

/// Converts the Strimzi resources of some files.
///
/// # Errors
/// A file is not valid YAML, a resource is there twice, or no file has a resource of Strimzi.
pub fn strimzi(files: &[ManifestFile], checks: &dyn Checks) -> Result<Import, Vec<FileError>> {
    convert(files, None, checks)
}

/// Like [`strimzi`], for a cluster named `successor` that keeps the address, CAs and credentials of Strimzi's clients.
///
/// # Errors
/// Also if the input does not have exactly one cluster, or that has the same name.
pub fn strimzi_successor(
    files: &[ManifestFile],
    successor: &str,
    checks: &dyn Checks,
) -> Result<Import, Vec<FileError>> {
    convert(files, Some(successor), checks)
}

fn convert(
    files: &[ManifestFile],
    successor: Option<&str>,
    checks: &dyn Checks,
) -> Result<Import, Vec<FileError>> {
    let mut sources = Vec::new();
    for file in files {
        for place in file.objects()? {
            sources.push(Source::new(place).map_err(|error| vec![error])?);
        }
    }
    check_input(files, &sources).map_err(|error| vec![error])?;
    let succession =
        successor.map(|name| Succession::new(&sources, name)).transpose().map_err(|error| vec![error])?;

    let inventory = Inventory::new(&sources, succession);
    let mut orphans = inventory.node_pools.clone();
    let mut converted = Vec::new();
    for source in &sources {
        let mut inputs = vec![source];
        let resources = match source.strimzi_kind() {
            Some("Kafka") => {
                inputs.extend(orphans.remove(&(source.namespace(), Some(source.name()))).unwrap_or_default());
                vec![cluster::convert(source, &inventory, checks)]
            }
            Some("KafkaNodePool") => continue,
            Some("KafkaTopic") => topic::convert(source, &inventory, checks).into_iter().collect(),
            Some("KafkaUser") => vec![user::convert(source, &inventory)],
            Some("KafkaConnect") => vec![connect::convert(source, &inventory)],
            Some("KafkaConnector") => vec![connect::connector::convert(source, &inventory)],
            Some("KafkaMirrorMaker2") => mirror::convert(source, &inventory),
            _ => {
                hints::note_other_kind(source);
                Vec::new()
            }
        };
        converted.push((inputs, resources));
    }
    for pool in orphans.into_values().flatten() {
        pool.root().needs_edit(format!(
            "KafkaNodePool {} was not converted, because the input has no Kafka of its namespace that its label \
             strimzi.io/cluster names: add that file with another -f",
            pool.name()
        ));
        converted.push((vec![pool], Vec::new()));
    }
    let resources =
        converted.iter().flat_map(|(inputs, resources)| resources.iter().map(|it| (inputs[0], it)));
    validate(resources, checks);

    let mut import = Import::default();
    for (inputs, resources) in &converted {
        import.add(inputs, resources);
    }
    Ok(import)
}

impl Import {
    /// Appends the resources that were made of some sources.
    fn add(&mut self, sources: &[&Source], resources: &[Value]) {
        let notes: Vec<Note> = sources.iter().flat_map(|source| source.finish()).collect();
        let omissions = sources.iter().filter_map(|source| source.omissions()).map(|it| yaml::one_line(&it));
        let lines = notes.iter().map(Note::to_string).chain(omissions);
        let mut comments: String = lines.flat_map(|line| ["# ".into(), line, "\n".into()]).collect();
        for resource in resources {
            self.manifest.extend(["---\n", &std::mem::take(&mut comments), &yaml::document(resource)]);
        }
        self.manifest.push_str(&comments);
        self.resources += resources.len();
        self.notes.extend(notes);
    }
}

fn check_input(files: &[ManifestFile], sources: &[Source]) -> Result<(), FileError> {
    let mut seen = BTreeMap::new();
    for source in sources {
        let Some(kind) = source.strimzi_kind() else { continue };
        if let Some(first) = seen.insert((kind, source.namespace(), source.name()), source) {
            let FileError { file, line, .. } = first.error_at("", "");
            let message = format!("{kind} {} is also at {file}:{line}: remove one", source.name());
            return Err(source.error_at("metadata.name", message));
        }
    }

    if !seen.is_empty() {
        return Ok(());
    }

    let message = "the input has no resource of kafka.strimzi.io: 'kubectl get \
                   kafkas,kafkanodepools.kafka.strimzi.io -o yaml' prints those of a namespace";
    let file = files.first().map(|file| file.name.clone()).unwrap_or_default();
    Err(FileError { file, line: 1, field: None, message: message.to_owned() })
}

/// Notes whatever Ottla would refuse in the resources, each of which comes with its source.
fn validate<'a>(resources: impl Iterator<Item = (&'a Source, &'a Value)>, checks: &dyn Checks) {
    let resources =
        Vec::from_iter(resources.map(|(source, resource)| (source, resource, StandIn::new(resource))));

    let mut origins = Vec::new();
    let mut accepted = Vec::new();
    let mut refusals = Vec::new();
    for origin @ (_, _, stand_in) in &resources {
        match read_documents("", &yaml::document(&stand_in.resource)) {
            Ok(documents) => {
                origins.extend(documents.iter().map(|_| origin));
                accepted.extend(documents.into_iter().map(|document| document.resource));
            }
            Err(errors) => {
                for FileError { field, message, .. } in errors {
                    refusals.push((origin, Violation { path: field.unwrap_or_default(), message }));
                }
            }
        }
    }
    refusals
        .extend(checks.refusals(&accepted).into_iter().map(|(index, violation)| (origins[index], violation)));

    let assumes_nodes = resources.iter().any(|(_, _, stand_in)| stand_in.assumes_nodes());
    for ((source, resource, stand_in), violation) in refusals {
        let counts_brokers =
            violation.path == "spec.replicas" || violation.path.ends_with("replication.factor");
        let rests_on_variable = stand_in.stands_in_at(&violation.path) || (assumes_nodes && counts_brokers);
        if !rests_on_variable {
            note_refusal(source, resource, violation);
        }
    }
}

fn note_refusal(source: &Source, resource: &Value, Violation { path, message }: Violation) {
    let [kind, name] =
        [&resource["kind"], &resource["metadata"]["name"]].map(|it| it.as_str().unwrap_or_default());
    // The fields that the input has under the same name get their own line number.
    let place = match (kind, path.strip_prefix("spec.")) {
        ("KafkaCluster", Some(field)) if field.starts_with("config.") => format!("spec.kafka.{field}"),
        ("KafkaTopic" | "KafkaUser", _) => path.clone(),
        _ => String::new(),
    };

    let field = if path.is_empty() || !place.is_empty() { String::new() } else { format!("{path} of ") };
    source.note(
        FieldOutcome::NeedsEdit,
        &place,
        format!("Ottla would refuse {field}the {kind} {name}: {message}"),
    );
}
