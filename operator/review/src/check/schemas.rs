//! Parses a `KafkaSchema` as the registry does, with the references that the input has.

use api::{AnyResource, KafkaSchemaSpec};
use plan::Reason;
use plan::kinds::schemas::referenced_subject;
use schemas::{Dependency, Invalid, Schema, SchemaType};

use super::Findings;
use crate::fleet::Fleet;
use crate::input::Entry;

/// The longest chain of references that is followed.
const DEPTH_MAX: usize = 100;

/// Why a schema cannot be parsed.
pub(crate) enum ParseError {
    Invalid(Invalid),
    /// The references of this subject lead back to it.
    Cycle(String),
    /// Only the registry has the text of this referenced subject.
    UnknownReference(String),
}

pub(super) fn check(fleet: &Fleet<'_>, findings: &mut Findings<'_>) {
    let entry = findings.entry;
    let Some(schema) = entry.schema() else { return };

    if let Some(cluster) = fleet.cluster_for(entry) {
        findings.stalls(schema.denial(&cluster.grants).or_else(|| schema.reference_denial(&cluster.grants)));
        if !cluster.grants.has_registry {
            let field = if cluster.is_external() { "url" } else { "enabled: true" };
            let message = format!(
                "{} '{}' has no schema registry: set spec.schemaRegistry.{field} there",
                cluster.grants.kind(),
                schema.spec.cluster
            );
            findings.error(Reason::NoRegistry, "spec.cluster", message);
        }
    }

    match parse(fleet, entry) {
        Ok(_) => {}
        Err(ParseError::Invalid(error)) => {
            findings.error(Reason::InvalidSchema, "spec.schema", error.to_string())
        }
        Err(ParseError::Cycle(subject)) => {
            let message =
                format!("the references of '{subject}' lead back to it: remove one, or give it a version");
            findings.error(Reason::InvalidSpec, "spec.references", message);
        }
        Err(ParseError::UnknownReference(subject)) => {
            let message = format!(
                "the schema was not checked, because only the registry has the referenced version of '{subject}': \
                 run 'ottla schemas check'"
            );
            findings.unknown(crate::Reason::ResourceMissing, "spec.references", message);
        }
    }
}

pub(crate) fn parse<'a>(fleet: &Fleet<'a>, entry: &'a Entry) -> Result<Schema, ParseError> {
    let spec = spec(entry)?;
    let kind = SchemaType::from_name(spec.kind.name()).expect("a spec has the registry's names of the types");

    let schema =
        Schema::parse(kind, &spec.schema, &dependencies(fleet, entry)?).map_err(ParseError::Invalid)?;
    schema.validate().map_err(ParseError::Invalid)?;
    Ok(schema)
}

/// All direct and indirect references, each before the schemas that use it.
pub(crate) fn dependencies<'a>(
    fleet: &Fleet<'a>,
    entry: &'a Entry,
) -> Result<Vec<Dependency<'a>>, ParseError> {
    let mut found = Vec::new();
    add_dependencies(fleet, entry, &mut Vec::new(), &mut found)?;
    Ok(found)
}

fn add_dependencies<'a>(
    fleet: &Fleet<'a>,
    entry: &'a Entry,
    referrers: &mut Vec<String>,
    found: &mut Vec<Dependency<'a>>,
) -> Result<(), ParseError> {
    let own_subject = entry.kafka_name();
    if referrers.contains(&own_subject) {
        return Err(ParseError::Cycle(own_subject));
    }

    referrers.push(own_subject.clone());
    for reference in &spec(entry)?.references {
        if found.iter().any(|dependency| dependency.name == reference.name) {
            continue;
        }

        let subject = referenced_subject(&own_subject, &reference.subject);
        let referenced = match fleet.claimants(entry, &subject).first() {
            Some(referenced) if reference.version.is_none() && referrers.len() < DEPTH_MAX => referenced,
            _ => return Err(ParseError::UnknownReference(subject)),
        };
        add_dependencies(fleet, referenced, referrers, found)?;
        found.push(Dependency { name: &reference.name, text: &spec(referenced)?.schema });
    }
    referrers.pop();
    Ok(())
}

fn spec(entry: &Entry) -> Result<&KafkaSchemaSpec, ParseError> {
    match &entry.resource {
        Some(AnyResource::KafkaSchema(schema)) => Ok(&schema.spec),
        _ => Err(ParseError::UnknownReference(entry.kafka_name())),
    }
}
