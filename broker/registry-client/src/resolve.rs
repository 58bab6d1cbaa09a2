//! Fetches a schema with all its references, and caches decoders.

use std::collections::{HashMap, HashSet};
use std::sync::Arc;

use parking_lot::Mutex;
use schemas::{
    DEPENDENCIES_MAX, DEPENDENCY_BYTES_MAX, Decoder, Dependency, Invalid, Schema, SchemaId, SchemaType,
};

use crate::api::encode;
use crate::{Error, Reference, Registry, StoredSchema, Version};

/// The cache is emptied when it has this many decoders.
const DECODERS_MAX: usize = 1000;

/// The cache of decoders, by id and subject.
pub(crate) type Decoders = Mutex<HashMap<(SchemaId, String), Arc<Decoder>>>;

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

impl From<Invalid> for Error {
    fn from(error: Invalid) -> Self {
        Self::Unusable(error.to_string())
    }
}

impl Registry {
    /// The schema with an id or GUID. Each context has ids of its own; the registry prefers the one in which
    /// `subject` has this id.
    pub async fn schema(&self, id: SchemaId, subject: Option<&str>) -> Result<StoredSchema, Error> {
        let query = subject.map(|subject| format!("?subject={}", encode(subject))).unwrap_or_default();
        match id {
            SchemaId::Id(id) => {
                Ok(StoredSchema { id: Some(id), ..self.get(&format!("/schemas/ids/{id}{query}")).await? })
            }
            SchemaId::Guid(_) => self.get(&format!("/schemas/guids/{id}")).await,
        }
    }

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
        self.resolve_with(stored, &[]).await
    }

    /// Like [`resolve`](Self::resolve), as if the registry also had the `planned` versions.
    pub async fn resolve_with(
        &self,
        stored: &StoredSchema,
        planned: &[StoredSchema],
    ) -> Result<Schema, Error> {
        let kind = SchemaType::from_name(&stored.schema_type).ok_or_else(|| {
            Error::Unusable(format!("its type {:?} is not AVRO, JSON or PROTOBUF", stored.schema_type))
        })?;
        let mut steps: Vec<_> = fetches(stored).collect();
        let mut seen = HashSet::new();
        let mut bytes = 0;
        let mut finished = Vec::new();
        while let Some(step) = steps.pop() {
            match step {
                Step::Finish(name, text) => finished.push((name, text)),
                Step::Fetch(reference) if seen.insert(reference.clone()) => {
                    let version = Version::Number(reference.version);
                    let mut used = match planned.iter().find(|it| it.is(&reference.subject, version)) {
                        Some(planned) => planned.clone(),
                        None => self.version(&reference.subject, version, /* deleted */ true).await?,
                    };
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
