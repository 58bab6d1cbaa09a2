//! What applying `KafkaSchema`s would do to a registry, which is only read.
//!
//! The registry gives the verdict where it can. It cannot check against a level that is not set yet, or with a
//! reference that is not registered yet, so those schemas are compared here.

use std::collections::BTreeSet;

use plan::kinds::schemas::{ManagedSchema, Registered, SchemaError};
use registrar::Observed;
use registry_client::{Error, Registry, Setting, StoredSchema, Version};

/// What applying one resource would do.
pub enum Effect {
    /// The subject has the schema.
    Registered(Registered),
    /// The schema would become this version.
    Adds(i32),
    /// It breaks the compatibility level, for these reasons.
    Incompatible(Vec<String>),
    /// It cannot be registered for another reason.
    Refused(String),
}

/// A registry, and what the resources so far would add to it.
pub struct Preview<'a> {
    registry: &'a Registry,
    planned: Vec<StoredSchema>,
    /// The subjects of the resources that would fail.
    failed: BTreeSet<String>,
}

impl<'a> Preview<'a> {
    pub fn new(registry: &'a Registry) -> Self {
        Self { registry, planned: Vec::new(), failed: BTreeSet::new() }
    }

    /// Adds a resource, after those that it refers to.
    pub async fn apply(&mut self, schema: &ManagedSchema) -> Result<Effect, Error> {
        let effect = match self.effect(schema).await {
            Err(Error::Unusable(reason)) => self.refused(schema, &SchemaError::Invalid(reason)),
            Err(error @ Error::Refused { status: 422, .. }) => {
                self.refused(schema, &registrar::failure(error))
            }
            effect => effect?,
        };
        if matches!(effect, Effect::Incompatible(_) | Effect::Refused(_)) {
            self.failed.insert(schema.subject().to_owned());
        }
        Ok(effect)
    }

    fn refused(&self, schema: &ManagedSchema, failure: &SchemaError) -> Effect {
        let used = schema.referenced_subjects();
        Effect::Refused(match failure {
            SchemaError::MissingReference(index) if self.failed.contains(&used[*index]) => {
                format!("spec.references[{index}]: correct the schema of '{}' first", used[*index])
            }
            _ => schema.failed(failure).message,
        })
    }

    async fn effect(&mut self, schema: &ManagedSchema) -> Result<Effect, Error> {
        let registry = self.registry;
        let subject = schema.subject();
        let observed = registrar::observe(registry, schema, &self.planned).await?;
        let (level_change, Observed { request, live, uses_planned }) =
            match observed.and_then(|observed| Ok((schema.next(&observed.live, None)?, observed))) {
                Ok(planned) => planned,
                Err(failure) => return Ok(self.refused(schema, &failure)),
            };
        if let Some(registered) = live.registered {
            return Ok(Effect::Registered(registered));
        }

        let version =
            self.versions(subject, /* deleted */ true).await?.last().map_or(1, |last| last.saturating_add(1));
        let new = StoredSchema {
            subject: Some(subject.to_owned()),
            version: Some(version),
            id: None,
            schema_type: request.kind.to_owned(),
            references: request.references.clone(),
            schema: request.text.clone(),
        };

        let reasons = if uses_planned || level_change.is_some() {
            self.compare(schema, &new).await?
        } else {
            registry.incompatibilities(subject, None, &request).await?
        };
        if !reasons.is_empty() {
            // A registry also calls a schema incompatible if it cannot parse it.
            registry.resolve_with(&new, &self.planned).await?;
            return Ok(Effect::Incompatible(reasons));
        }

        self.planned.push(new);
        Ok(Effect::Adds(version))
    }

    /// Why `new` breaks the level that its subject would have.
    async fn compare(&self, schema: &ManagedSchema, new: &StoredSchema) -> Result<Vec<String>, Error> {
        let registry = self.registry;
        let subject = schema.subject();
        let new = registry.resolve_with(new, &self.planned).await?;
        new.validate()?;

        let level = match schema.spec.compatibility {
            Some(level) => Some(level.name().to_owned()),
            None => registry.setting(Setting::Compatibility, Some(subject), /* inherits */ true).await?,
        };

        // A level that is unknown counts as the strictest.
        let level = level.as_deref().unwrap_or("FULL_TRANSITIVE");
        let count = if level.ends_with("TRANSITIVE") { usize::MAX } else { usize::from(level != "NONE") };
        for version in self.versions(subject, /* deleted */ false).await?.into_iter().rev().take(count) {
            let stored = registry.version(subject, Version::Number(version), /* deleted */ false).await?;
            let old = match registry.resolve(&stored).await {
                Err(Error::Unusable(reason)) => {
                    return Ok(vec![format!("version {version} cannot be compared: {reason}")]);
                }
                old => old?,
            };

            let mut reasons = Vec::new();
            if !level.starts_with("FORWARD") {
                reasons.extend(new.incompatibilities(&old, /* is_reader_new */ true));
            }
            if !level.starts_with("BACKWARD") {
                reasons.extend(old.incompatibilities(&new, /* is_reader_new */ false));
            }
            if !reasons.is_empty() {
                reasons.push(format!("{{oldSchemaVersion: {version}, compatibility: '{level}'}}"));
                return Ok(reasons);
            }
        }
        Ok(Vec::new())
    }

    /// The versions of a subject that need not exist, in ascending order.
    async fn versions(&self, subject: &str, deleted: bool) -> Result<BTreeSet<i32>, Error> {
        match self.registry.versions(subject, deleted).await {
            Err(error) if error.is_not_found() => Ok(BTreeSet::new()),
            versions => versions.map(BTreeSet::from_iter),
        }
    }
}
