//! Parses a schema with the schemas that it refers to. They come from the registry, never from the network.

use std::collections::BTreeSet;

use schemas::{DEPENDENCIES_MAX, DEPENDENCY_BYTES_MAX, Dependency, Schema, SchemaType};

use crate::error::{ApiError, Result};
use crate::store::{Reference, State, VersionKey};
use crate::subject;

/// The longest chain of references.
pub const REFERENCE_DEPTH_MAX: usize = 50;

/// Parses a schema of `subject`.
pub fn parse(
    state: &State,
    subject: &str,
    kind: SchemaType,
    text: &str,
    references: &[Reference],
) -> Result<Schema> {
    let mut closure = Closure { state, kind, seen: BTreeSet::new(), dependencies: Vec::new(), bytes: 0 };
    closure.add(subject::split(subject).0, references, 1).map_err(ApiError::invalid_schema)?;
    Schema::parse(kind, text, &closure.dependencies).map_err(ApiError::invalid_schema)
}

/// The version that a reference of a schema in `context` names. The number -1 is the latest.
pub(super) fn target(state: &State, context: &str, reference: &Reference) -> VersionKey {
    let (subject, number) = reference.key(context);
    let latest = (number == -1).then(|| state.versions(&subject).iter().rfind(|version| !version.is_deleted));
    (subject, latest.flatten().map_or(number, |latest| latest.number))
}

struct Closure<'a> {
    state: &'a State,
    kind: SchemaType,
    seen: BTreeSet<(&'a str, VersionKey)>,
    /// Each after those that it uses.
    dependencies: Vec<Dependency<'a>>,
    bytes: usize,
}

impl<'a> Closure<'a> {
    fn add(
        &mut self,
        context: &str,
        references: &'a [Reference],
        depth: usize,
    ) -> std::result::Result<(), String> {
        for reference in references {
            let (subject, number) = target(self.state, context, reference);
            if !self.seen.insert((&reference.name, (subject.clone(), number))) {
                continue;
            }

            let named =
                || format!("the reference '{}' to version {number} of subject '{subject}'", reference.name);
            let version = self.state.version(&subject, number);
            let content = &version
                .ok_or_else(|| format!("{} does not exist; register that schema first", named()))?
                .content;
            self.bytes += content.text.len();

            if content.kind != self.kind {
                return Err(format!(
                    "{} is of type {}, not {}",
                    named(),
                    content.kind.name(),
                    self.kind.name()
                ));
            }

            if depth > REFERENCE_DEPTH_MAX {
                return Err(format!(
                    "{} is more than the limit of {REFERENCE_DEPTH_MAX} references deep",
                    named()
                ));
            }

            if self.seen.len() > DEPENDENCIES_MAX || self.bytes > DEPENDENCY_BYTES_MAX {
                return Err(format!(
                    "its references exceed the limit of {DEPENDENCIES_MAX} schemas or {} MiB",
                    DEPENDENCY_BYTES_MAX >> 20
                ));
            }

            self.add(subject::split(&subject).0, &content.references, depth + 1)?;
            if self.dependencies.iter().all(|known| known.name != reference.name) {
                self.dependencies.push(Dependency { name: &reference.name, text: &content.text });
            }
        }
        Ok(())
    }
}
