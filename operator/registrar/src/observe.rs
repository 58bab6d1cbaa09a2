//! Reads what the registry has of a resource's subject and references. It writes nothing.

use std::collections::BTreeSet;

use plan::kinds::schemas::{LiveSubject, ManagedSchema, Registered, SchemaError, referenced_subject};
use registry_client::{Error, NewSchema, Reference, Registry, StoredSchema, Version};

/// A resource as the registry sees it.
pub struct Observed {
    /// Its schema, with a version in every reference.
    pub request: NewSchema,
    /// Its subject.
    pub live: LiveSubject,
    /// Whether it refers to a planned version, so that the registry cannot parse it yet.
    pub uses_planned: bool,
}

/// Observes a resource as if the registry also had the `planned` versions. The inner error is about a reference.
pub async fn observe(
    registry: &Registry,
    schema: &ManagedSchema,
    planned: &[StoredSchema],
) -> Result<Result<Observed, SchemaError>, Error> {
    let spec = &schema.spec;
    let subject = schema.subject();
    let mut references = Vec::new();
    let mut followed = Vec::new();
    let mut uses_planned = false;
    for (index, (used, full_name)) in spec.references.iter().zip(schema.referenced_subjects()).enumerate() {
        let desired = used.version.map_or(Version::Latest, Version::Number);
        uses_planned |= planned.iter().any(|it| it.is(&full_name, desired));
        let Some(version) = find(registry, planned, &full_name, desired).await?.and_then(|it| it.version)
        else {
            return Ok(Err(SchemaError::MissingReference(index)));
        };
        references.push(Reference { name: used.name.clone(), subject: used.subject.clone(), version });
        followed.extend(used.version.is_none().then_some((index, (full_name, version))));
    }

    let request = NewSchema {
        kind: spec.kind.name(),
        text: spec.schema.clone(),
        references,
        normalize: spec.normalize,
    };

    let config = registry.subject_config(subject).await?;
    let mut live = LiveSubject { alias: config.alias(), level: config.level, registered: None };
    if let Some(index) = first_cycle(registry, planned, subject, followed).await? {
        return Ok(Err(SchemaError::Cycle(index)));
    }
    if !uses_planned && let Some(stored) = registry.lookup(subject, &request).await? {
        live.registered = Some(registered(registry, subject, stored).await?);
    }

    Ok(Ok(Observed { request, live, uses_planned }))
}

/// Adds the subject's latest version to one of its schemas.
pub(crate) async fn registered(
    registry: &Registry,
    subject: &str,
    stored: StoredSchema,
) -> Result<Registered, Error> {
    let (id, version) = stored
        .id
        .zip(stored.version)
        .ok_or_else(|| Error::Unusable("the registry returned it without an id or a version".to_owned()))?;
    let latest_version =
        registry.versions(subject, /* deleted */ false).await?.into_iter().fold(version, i32::max);
    Ok(Registered { id, version, latest_version })
}

async fn find(
    registry: &Registry,
    planned: &[StoredSchema],
    subject: &str,
    version: Version,
) -> Result<Option<StoredSchema>, Error> {
    if let Some(planned) = planned.iter().find(|it| it.is(subject, version)) {
        return Ok(Some(planned.clone()));
    }
    match registry.version(subject, version, /* deleted */ false).await {
        Err(error) if error.is_not_found() => Ok(None),
        found => found.map(Some),
    }
}

/// The index of a reference that leads to `own`. `pending` has the index, subject and version of each.
async fn first_cycle(
    registry: &Registry,
    planned: &[StoredSchema],
    own: &str,
    mut pending: Vec<(usize, (String, i32))>,
) -> Result<Option<usize>, Error> {
    let mut seen = BTreeSet::new();
    while let Some((index, (subject, version))) = pending.pop() {
        if subject == own {
            return Ok(Some(index));
        }
        if seen.insert((subject.clone(), version)) {
            let stored = find(registry, planned, &subject, Version::Number(version)).await?;
            let references = stored.into_iter().flat_map(|stored| stored.references);
            pending.extend(
                references.map(|it| (index, (referenced_subject(&subject, &it.subject), it.version))),
            );
        }
    }
    Ok(None)
}
