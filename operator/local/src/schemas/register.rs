//! Registers a cluster's schemas, by the same rules as on Kubernetes ([`plan::kinds::schemas`]).

use std::collections::BTreeSet;
use std::io::ErrorKind;

use plan::kinds::schemas::{SchemaError, TOPIC, makes_standby};
use plan::{Health, Reason};
use registrar::Registrar;

use super::ReadySchema;
use crate::UpError;
use crate::cluster::LocalCluster;
use crate::error::at_field;
use crate::links::Link;
use crate::security::{failed, write_private};

/// The subjects whose compatibility level a manifest has set, one on each line.
const LEVELS_FILE: &str = "schema-levels.txt";

/// A schema that would be stalled on Kubernetes is an error of the manifest, and one that would wait is a note.
pub(crate) async fn register(
    cluster: &LocalCluster,
    links: &[Link],
    note: impl Fn(String),
) -> Result<Vec<ReadySchema>, UpError> {
    let schemas = &cluster.resources.schemas;
    if schemas.is_empty() {
        return Ok(Vec::new());
    }

    let path = cluster.path.join(LEVELS_FILE);
    let recorded = match std::fs::read_to_string(&path) {
        Err(error) if error.kind() != ErrorKind::NotFound => return Err(failed("read", &path, &error)),
        read => read.unwrap_or_default(),
    };
    let record = |subjects: &BTreeSet<&str>| {
        write_private(&path, subjects.iter().flat_map(|it| [*it, "\n"]).collect::<String>())
    };
    let with_level = schemas.iter().filter(|(schema, _)| schema.spec.compatibility.is_some());
    let mut levels: BTreeSet<&str> =
        with_level.map(|(schema, _)| schema.subject()).chain(recorded.lines()).collect();
    record(&levels)?;

    let mut registrar = connect(cluster, links);
    let mut ready = Vec::new();
    let mut errors = Vec::new();
    for (schema, place) in schemas {
        let subject = schema.subject();
        let mut schema = schema.clone();
        schema.status.subject = Some(subject.to_owned());
        schema.status.owns_compatibility = levels.contains(subject);

        if let Ok(registrar) = &mut registrar {
            let attribution =
                plan::objects::attribution::declared("KafkaSchema", &schema.namespace, &schema.name);
            registrar.attribute_to("ottla-up", &attribution);
        }
        let outcome = async { registrar.as_ref().map_err(SchemaError::clone)?.update(&schema).await }.await;
        let verdict = match &outcome {
            Ok(registered) => schema.ready(registered),
            Err(SchemaError::Unreachable(error) | SchemaError::Transient(error)) => {
                return Err(UpError::other(
                    format!("cannot register the schema {subject}: {error}"),
                    "ottla up --verbose",
                ));
            }
            Err(failure) => schema.failed(failure),
        };

        match verdict.health {
            Health::Stalled => errors.push(at_field(place, &verdict)),
            Health::Reconciling | Health::Suspended => {
                note(format!("schema {subject}: skipped until the next start: {}", verdict.message))
            }
            Health::Ready if verdict.reason == Reason::Ready => {}
            Health::Ready => note(format!("schema {subject}: {}", verdict.message)),
        }

        if outcome.is_ok() && schema.spec.compatibility.is_none() {
            levels.remove(subject);
        }

        let (id, version) = outcome.ok().map(|it| (it.id, it.version)).unzip();
        ready.push(ReadySchema { subject: subject.to_owned(), id, version, reason: verdict.reason.as_str() });
    }

    record(&levels)?;
    if errors.is_empty() { Ok(ready) } else { Err(UpError::File(errors)) }
}

fn connect(cluster: &LocalCluster, links: &[Link]) -> Result<Registrar, SchemaError> {
    let registry = cluster.facts_for_users().registry.ok_or(SchemaError::NoRegistry)?;
    let keystore = cluster.node_keystore().map(|path| {
        std::fs::read_to_string(path)
            .map_err(|error| SchemaError::Transient(format!("cannot read {path}: {error}")))
    });
    let grants = (&cluster.resources.cluster.spec).into();
    let mut links = links.iter().filter_map(|link| link.with_target(cluster.name()));
    let link =
        links.find(|link| makes_standby(link, &grants) && mirror::selects_topic(&link.spec.settings, TOPIC));
    Registrar::new(&registry, keystore.transpose()?.as_deref(), link.map(|link| link.id()))
}
