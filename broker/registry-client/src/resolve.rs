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

/// The references of a schema, last first. A subject without a context is in that of the schema.
fn fetches(stored: &StoredSchema) -> impl Iterator<Item = Step> {
    let context = stored.subject.as_deref().and_then(|subject| subject.strip_prefix(":.")?.split_once(':'));
    stored.references.iter().rev().cloned().map(move |mut reference| {
        if let Some((context, _)) = context.filter(|_| !reference.subject.starts_with(":.")) {
            reference.subject = format!(":.{context}:{}", reference.subject);
        }
        Step::Fetch(reference)
    })
}

impl Registry {
    /// The decoder for the records of a schema. It is fetched once for each subject, which may
    /// decide the context of the id.
    pub async fn decoder(&self, id: SchemaId, subject: &str) -> Result<Arc<Decoder>, Error> {
        let key = (id, subject.to_owned());
        if let Some(decoder) = self.decoders.lock().get(&key) {
            return Ok(Arc::clone(decoder));
        }
        let decoder = Arc::new(Decoder::new(self.resolve(&self.schema(id, Some(subject)).await?).await?)?);
        let mut decoders = self.decoders.lock();
        if decoders.len() >= DECODERS_MAX {
            decoders.clear();
        }
        decoders.insert(key, Arc::clone(&decoder));
        Ok(decoder)
    }

    /// Fetches the direct and indirect references of a schema, and parses it.
    pub async fn resolve(&self, stored: &StoredSchema) -> Result<Schema, Error> {
        let kind = SchemaType::from_name(&stored.schema_type).ok_or_else(|| {
            Error::Unusable(format!("its type {:?} is not AVRO, JSON or PROTOBUF", stored.schema_type))
        })?;
        let mut steps: Vec<_> = fetches(stored).collect();
        let (mut seen, mut bytes, mut finished) = (HashSet::new(), 0, Vec::new());
        while let Some(step) = steps.pop() {
            match step {
                Step::Finish(name, text) => finished.push((name, text)),
                Step::Fetch(reference) if seen.insert(reference.clone()) => {
                    let mut used =
                        self.version(&reference.subject, Version::Number(reference.version), true).await?;
                    bytes += used.schema.len();
                    if seen.len().max(used.references.len()) > DEPENDENCIES_MAX
                        || bytes > DEPENDENCY_BYTES_MAX
                    {
                        return Err(Error::Unusable(format!(
                            "it has more than {DEPENDENCIES_MAX} references, or they exceed {DEPENDENCY_BYTES_MAX} bytes"
                        )));
                    }
                    steps.push(Step::Finish(reference.name, std::mem::take(&mut used.schema)));
                    steps.extend(fetches(&used));
                }
                Step::Fetch(_) => {}
            }
        }
        let dependencies: Vec<_> = finished.iter().map(|(name, text)| Dependency { name, text }).collect();
        Ok(Schema::parse(kind, &stored.schema, &dependencies)?)
    }
}
