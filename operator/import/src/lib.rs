//! Converts Strimzi's manifests to Ottla's resources. docs/migrate/from-strimzi.md describes the result.
//!
//! Invariants: every field of the input is either converted or named in a note, and a converted cluster never admits a
//! client that the original refuses for lack of credentials or rights.

mod cluster;
mod config;
mod field;
mod hints;
mod listeners;
mod metadata;
mod mirror;
mod pod;
mod pools;
mod topic;
mod user;
mod yaml;

use std::collections::BTreeMap;
use std::fmt;

use api::{FileError, ManifestFile, read_documents};
use serde_json::Value;

pub use config::{ConfigCheck, Scope};
use field::Source;

/// What became of a field.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Outcome {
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
    pub outcome: Outcome,
    /// Its place in the input, and the explanation.
    pub at: FileError,
}

impl fmt::Display for Note {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let outcome = match self.outcome {
            Outcome::Dropped => "dropped",
            Outcome::Changed => "changed",
            Outcome::NeedsEdit => "needs an edit",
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
pub fn strimzi(files: &[ManifestFile], check: ConfigCheck<'_>) -> Result<Import, Vec<FileError>> {
    let mut sources = Vec::new();
    for file in files {
        for place in file.objects()? {
            sources.push(Source::new(place).map_err(|error| vec![error])?);
        }
    }
    check_input(files, &sources).map_err(|error| vec![error])?;
    let mut pools: BTreeMap<_, Vec<&Source>> = BTreeMap::new();
    for pool in sources.iter().filter(|source| source.strimzi_kind() == Some("KafkaNodePool")) {
        pools.entry((pool.namespace(), metadata::cluster_label(pool))).or_default().push(pool);
    }

    let mut import = Import::default();
    for source in &sources {
        let mut own_pools = Vec::new();
        let resources = match source.strimzi_kind() {
            Some("Kafka") => {
                own_pools = pools.remove(&(source.namespace(), Some(source.name()))).unwrap_or_default();
                vec![cluster::convert(source, &own_pools, check)]
            }
            Some("KafkaNodePool") => continue,
            Some("KafkaTopic") => topic::convert(source, check).into_iter().collect(),
            Some("KafkaUser") => vec![user::convert(source)],
            Some("KafkaMirrorMaker2") => mirror::convert(source),
            _ => {
                hints::note_other_kind(source);
                Vec::new()
            }
        };
        let documents: Vec<String> = resources.into_iter().map(|it| validated(source, it)).collect();
        own_pools.insert(0, source);
        import.add(&own_pools, &documents);
    }
    for pool in pools.into_values().flatten() {
        pool.root().needs_edit(format!(
            "KafkaNodePool {} was not converted, because the input has no Kafka of its namespace that its label \
             strimzi.io/cluster names: add that file with another -f",
            pool.name()
        ));
        import.add(&[pool], &[]);
    }
    Ok(import)
}

impl Import {
    /// Appends the documents that were made of some sources.
    fn add(&mut self, sources: &[&Source], documents: &[String]) {
        let notes: Vec<Note> = sources.iter().flat_map(|source| source.finish()).collect();
        let mut comments: String =
            notes.iter().flat_map(|note| ["# ".into(), note.to_string(), "\n".into()]).collect();
        for document in documents {
            self.manifest.extend(["---\n", &std::mem::take(&mut comments), document]);
        }
        self.manifest.push_str(&comments);
        self.resources += documents.len();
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

/// A resource as YAML. Whatever Ottla would refuse in it becomes a note, except that a refused config key is removed.
fn validated(source: &Source, mut resource: Value) -> String {
    let errors = |resource: &Value| read_documents("", &yaml::document(resource)).err().unwrap_or_default();
    let mut found = errors(&resource);
    let mut is_changed = false;
    if source.strimzi_kind() == Some("Kafka") {
        let config = source.root().get("spec").get("kafka").get("config");
        for error in &found {
            let key = error.field.as_deref().and_then(|field| field.strip_prefix("spec.config."));
            let keys = resource.pointer_mut("/spec/config").and_then(Value::as_object_mut);
            if let Some((key, keys)) = key.zip(keys)
                && keys.remove(key).is_some()
            {
                config.get(key).dropped(&error.message);
                is_changed = true;
            }
        }
    }
    if is_changed {
        found = errors(&resource);
    }
    let text = |value: &Value| value.as_str().unwrap_or_default().to_owned();
    let (kind, name) = (text(&resource["kind"]), text(&resource["metadata"]["name"]));
    for FileError { field, message, .. } in found {
        let field = field.map(|field| format!("{field} of ")).unwrap_or_default();
        source.note(Outcome::NeedsEdit, "", format!("{field}the {kind} {name}: {message}"));
    }
    yaml::document(&resource)
}
