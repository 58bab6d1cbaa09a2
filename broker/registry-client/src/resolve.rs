//! Fetches a schema with all its references, and caches decoders.

use std::collections::HashSet;
use std::sync::Arc;

use schemas::{DEPENDENCIES_MAX, DEPENDENCY_BYTES_MAX, Decoder, Dependency, Schema, SchemaId, SchemaType};

use crate::{Error, Reference, Registry, StoredSchema, Version};

/// The cache is emptied when it has this many decoders.
const DECODERS_MAX: usize = 1000;

enum Step {
    Fetch(Reference),
    /// A name and text whose own references are complete.
    Finish(String, String),
}

impl Registry {
    /// The decoder for the records of a schema. It is fetched once, because an id never changes its
    /// meaning.
    pub async fn decoder(&self, id: SchemaId) -> Result<Arc<Decoder>, Error> {
        if let Some(decoder) = self.decoders.lock().get(&id) {
            return Ok(Arc::clone(decoder));
        }
        let decoder = Arc::new(Decoder::new(self.resolve(&self.schema(id).await?).await?)?);
        let mut decoders = self.decoders.lock();
        if decoders.len() >= DECODERS_MAX {
            decoders.clear();
        }
        decoders.insert(id, Arc::clone(&decoder));
        Ok(decoder)
    }

    /// Fetches the direct and indirect references of a schema, and parses it.
    pub async fn resolve(&self, stored: &StoredSchema) -> Result<Schema, Error> {
        let kind = SchemaType::from_name(&stored.schema_type).ok_or_else(|| {
            Error::Unusable(format!("its type {:?} is not AVRO, JSON or PROTOBUF", stored.schema_type))
        })?;
        let mut steps: Vec<_> = stored.references.iter().rev().cloned().map(Step::Fetch).collect();
        let (mut seen, mut bytes, mut finished) = (HashSet::new(), 0, Vec::new());
        while let Some(step) = steps.pop() {
            match step {
                Step::Finish(name, text) => finished.push((name, text)),
                Step::Fetch(reference) if seen.insert(reference.clone()) => {
                    let used =
                        self.version(&reference.subject, Version::Number(reference.version), true).await?;
                    bytes += used.schema.len();
                    if seen.len().max(used.references.len()) > DEPENDENCIES_MAX
                        || bytes > DEPENDENCY_BYTES_MAX
                    {
                        return Err(Error::Unusable(format!(
                            "it has more than {DEPENDENCIES_MAX} references, or they exceed {DEPENDENCY_BYTES_MAX} bytes"
                        )));
                    }
                    steps.push(Step::Finish(reference.name, used.schema));
                    steps.extend(used.references.into_iter().rev().map(Step::Fetch));
                }
                Step::Fetch(_) => {}
            }
        }
        let dependencies: Vec<_> = finished.iter().map(|(name, text)| Dependency { name, text }).collect();
        Ok(Schema::parse(kind, &stored.schema, &dependencies)?)
    }
}
