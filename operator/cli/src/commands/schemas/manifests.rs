//! `ottla schemas check -f`: reads the `KafkaSchema`s of manifests, and prints what applying them would do.

use std::collections::BTreeMap;
use std::path::PathBuf;

use api::{AnyResource, Document, ManifestFile, Place};
use plan::kinds::schemas::ManagedSchema;
use registry_client::Registry;
use serde_json::json;

use super::preview::{Effect, Preview};
use crate::operations::manifest_files::manifest_failure;
use crate::terminal::failure::{self, CommandError, CommandResult, note};
use crate::terminal::output::{self, Format, OutputArgs, Row, View};

pub async fn check(
    registry: &Registry,
    files: &[PathBuf],
    cluster: Option<&str>,
    args: OutputArgs,
) -> CommandResult {
    let mut rows = Vec::new();
    let mut text = String::new();
    let mut exit = 0;
    for schemas in read(files, cluster)? {
        let mut preview = Preview::new(registry);
        for (schema, place) in schemas {
            let subject = schema.subject();
            let effect = preview.apply(&schema).await.map_err(CommandError::from);
            let effect = effect
                .map_err(|it| CommandError { message: format!("subject {subject}: {}", it.message), ..it })?;
            let (result, version, summary, messages) = describe(effect);
            let at = place.error_at("spec.schema", "");
            text += &format!("{}:{}: {subject}: {summary}\n", at.file, at.line);
            text.extend(messages.iter().map(|it| format!("  {}\n", it.replace(char::is_control, " "))));
            if version.is_none() {
                exit = failure::DIFFERENT;
            }

            let json = json!({
                "subject": subject,
                "compatible": version.is_some(),
                "messages": messages,
                "result": result,
                "version": version,
                "cluster": schema.spec.cluster,
                "file": at.file,
                "line": at.line,
            });
            rows.push(Row { name: subject.to_owned(), cells: Vec::new(), json });
        }
    }

    match args.output {
        Format::Table | Format::Wide => output::write(&text)?,
        _ => output::print(&View { kind: "SchemaCheck", columns: &[], wide_columns: &[], rows }, args)?,
    }
    Ok(exit)
}

/// The result in one word, the version that the schema would have, the result as a phrase, and the reasons.
fn describe(effect: Effect) -> (&'static str, Option<i32>, String, Vec<String>) {
    match effect {
        Effect::Registered(it) => {
            let mut summary = format!("already registered as version {}", it.version);
            if it.latest_version != it.version {
                summary += &format!("; version {} stays the latest", it.latest_version);
            }
            ("Registered", Some(it.version), summary, Vec::new())
        }
        Effect::Adds(1) => ("NewSubject", Some(1), "a new subject".to_owned(), Vec::new()),
        Effect::Adds(version) => {
            ("NewVersion", Some(version), format!("compatible; it would be version {version}"), Vec::new())
        }
        Effect::Incompatible(reasons) => ("Incompatible", None, "incompatible".to_owned(), reasons),
        Effect::Refused(reason) => ("Refused", None, "cannot be registered".to_owned(), vec![reason]),
    }
}

/// The schemas of each cluster, in the order of their registration.
fn read(files: &[PathBuf], only: Option<&str>) -> Result<Vec<Vec<(ManagedSchema, Place)>>, CommandError> {
    let mut clusters: BTreeMap<String, Vec<_>> = BTreeMap::new();
    for path in files {
        let file = ManifestFile::read(path).map_err(|error| CommandError::new(error.to_string(), ""))?;
        for Document { resource, place } in file.documents().map_err(|errors| manifest_failure(&errors))? {
            if let AnyResource::KafkaSchema(schema) = resource
                && only.is_none_or(|name| name == schema.spec.cluster)
            {
                clusters.entry(schema.spec.cluster.clone()).or_default().push((schema, place));
            }
        }
    }

    if clusters.is_empty() {
        let qualifier = only.map(|name| format!(" of the cluster '{name}'")).unwrap_or_default();
        return Err(CommandError::new(
            format!("the manifests have no KafkaSchema{qualifier}"),
            "ottla example schemas",
        ));
    }

    if clusters.len() > 1 {
        let names = output::join(clusters.keys());
        note(&format!(
            "checking the schemas of the clusters {names} against one registry; --cluster selects one"
        ));
    }

    let ordered = clusters.into_values().map(local::ordered_schemas);
    ordered.collect::<Result<_, _>>().map_err(|error| manifest_failure(&[error]))
}
