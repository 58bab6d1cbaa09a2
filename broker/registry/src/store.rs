//! The state that the records of the topic add up to. Schemas are not parsed here, so that loading is quick.

mod content;
mod record;

use std::sync::Arc;

use bytes::Bytes;
use imbl::{HashMap, OrdMap, OrdSet};
use serde_json::{Map, Value};

pub use content::{Content, Digest, Reference};
pub use record::{Change, Key, Mode};

use crate::subject;
use record::Entry;

/// A subject, a context, or with `None` the whole registry.
pub type Scope = Option<String>;
/// The fields of a config.
pub type Config = Map<String, Value>;
/// A subject and a version.
pub type VersionKey = (Arc<str>, i32);
/// A context and an id in it.
type SchemaKey = (Arc<str>, i32);

/// A version of a subject.
#[derive(Clone, Debug)]
pub struct Version {
    /// Its number, from 1.
    pub number: i32,
    /// The schema's id.
    pub id: i32,
    /// Whether it is soft-deleted.
    pub is_deleted: bool,
    /// The schema.
    pub content: Arc<Content>,
}

/// The registry's contents. A clone is cheap, and does not change with the original.
#[derive(Clone, Debug, Default)]
pub struct State {
    /// Versions in ascending order, never none.
    subjects: OrdMap<Arc<str>, Arc<Vec<Version>>>,
    schemas: HashMap<SchemaKey, Arc<Content>>,
    users: OrdSet<(SchemaKey, VersionKey)>,
    digests: OrdSet<(Digest, SchemaKey)>,
    /// A version, and one that refers to it.
    referrers: OrdSet<(VersionKey, VersionKey)>,
    configs: OrdMap<Scope, Config>,
    modes: OrdMap<Scope, Mode>,
    /// The highest id that each context has ever had.
    max_ids: OrdMap<Arc<str>, i32>,
    /// Versions whose records cannot be read. Their keys are not used again, or compaction would delete them.
    unreadable: OrdSet<VersionKey>,
    /// How other registries have spelled a key. Compaction compares bytes, so a deletion must name each spelling.
    spellings: OrdMap<Bytes, Vec<Bytes>>,
    version_count: usize,
}

impl State {
    /// All subjects in order, with their versions.
    pub fn subjects(&self) -> impl Iterator<Item = (&Arc<str>, &[Version])> {
        self.subjects.iter().map(|(subject, versions)| (subject, versions.as_slice()))
    }

    /// The versions of a subject in ascending order, also soft-deleted ones.
    pub fn versions(&self, subject: &str) -> &[Version] {
        self.subjects.get(subject).map_or(&[], |versions| versions.as_slice())
    }

    /// One version, which may be soft-deleted.
    pub fn version(&self, subject: &str, number: i32) -> Option<&Version> {
        let versions = self.versions(subject);
        versions.binary_search_by_key(&number, |version| version.number).ok().map(|index| &versions[index])
    }

    /// The schema with an id.
    pub fn schema(&self, context: &str, id: i32) -> Option<&Arc<Content>> {
        self.schemas.get(&(self.context(context), id))
    }

    /// The versions that have the schema with an id.
    pub fn users(&self, context: &str, id: i32) -> impl Iterator<Item = &VersionKey> {
        let key = (self.context(context), id);
        let from = self.users.range((key.clone(), (Arc::from(""), i32::MIN))..);
        from.take_while(move |(found, _)| *found == key).map(|(_, user)| user)
    }

    /// The contexts and ids of the schemas with a digest or GUID.
    pub fn with_digest(&self, digest: Digest) -> impl Iterator<Item = (&str, i32)> {
        let from = self.digests.range((digest, (Arc::from(""), i32::MIN))..);
        from.take_while(move |(found, _)| *found == digest).map(|(_, (context, id))| (&**context, *id))
    }

    /// The versions that refer to one.
    pub fn referrers(&self, subject: &str, number: i32) -> impl Iterator<Item = (&str, &Version)> {
        let key: VersionKey = (subject.into(), number);
        let from = self.referrers.range((key.clone(), (Arc::from(""), i32::MIN))..);
        let referrers = from.take_while(move |(found, _)| *found == key);
        referrers.filter_map(|(_, (subject, number))| Some((&**subject, self.version(subject, *number)?)))
    }

    /// The config that is set on exactly this scope.
    pub fn config(&self, scope: &Scope) -> Option<&Config> {
        self.configs.get(scope)
    }

    /// The mode that is set on exactly this scope.
    pub fn mode(&self, scope: &Scope) -> Option<Mode> {
        self.modes.get(scope).copied()
    }

    /// The contexts that have had a schema, and their highest ids.
    pub fn max_ids(&self) -> impl Iterator<Item = (&str, i32)> {
        self.max_ids.iter().map(|(context, id)| (&**context, *id))
    }

    /// The highest id that a context has had.
    pub fn max_id(&self, context: &str) -> i32 {
        self.max_ids.get(context).copied().unwrap_or(0)
    }

    /// The version numbers of a subject whose records cannot be read.
    pub fn unreadable_versions(&self, subject: &str) -> impl Iterator<Item = i32> {
        let subject: Arc<str> = subject.into();
        self.unreadable
            .range((Arc::clone(&subject), i32::MIN)..=(subject, i32::MAX))
            .map(|(_, number)| *number)
    }

    /// The numbers of subjects and of versions, with the soft-deleted ones.
    pub fn counts(&self) -> (usize, usize) {
        (self.subjects.len(), self.version_count)
    }

    /// The keys and values of the records for `changes`.
    pub fn encode(&self, changes: &[Change]) -> Vec<(Bytes, Option<Bytes>)> {
        let mut records = Vec::new();
        for change in changes {
            let (key, value) = change.encode(self);
            if value.is_none() {
                records.extend(
                    self.spellings.get(&key).into_iter().flatten().map(|other| (other.clone(), None)),
                );
            }
            records.push((key, value));
        }
        records
    }

    /// Applies a record.
    ///
    /// # Errors
    /// Why it is skipped.
    pub fn apply(&mut self, key_bytes: &[u8], value: Option<&[u8]>) -> Result<(), String> {
        let key = Key::decode(key_bytes)?;
        if matches!(key, Key::Schema(..) | Key::Config(_) | Key::Mode(_)) {
            self.note_spelling(key.encode(), key_bytes, value.is_some());
        }
        let Some(value) = value else {
            self.delete(key);
            return Ok(());
        };
        let entry = Entry::decode(&key, value).inspect_err(|_| {
            if let Key::Schema(subject, number) = &key {
                self.unreadable.insert((subject.as_str().into(), *number));
                self.raise_max_id(subject::split(subject).0, record::id_in(value).unwrap_or(0));
            }
        })?;
        match entry {
            Entry::Version(subject, version) => self.insert(&subject, version),
            Entry::Config(scope, config) => drop(self.configs.insert(scope, config)),
            Entry::Mode(scope, mode) => drop(self.modes.insert(scope, mode)),
            Entry::DeleteSubject(subject, last) => {
                let versions =
                    self.subjects.get_mut(subject.as_str()).map(Arc::make_mut).into_iter().flatten();
                versions
                    .filter(|version| version.number <= last)
                    .for_each(|version| version.is_deleted = true);
            }
            Entry::ClearDeleted(scope) => {
                for (subject, number) in self.soft_deleted(&scope) {
                    self.remove(&subject, number);
                }
            }
            Entry::MaxIds(ids) => ids.into_iter().for_each(|(context, id)| self.raise_max_id(&context, id)),
        }
        Ok(())
    }

    /// The subjects that a scope covers. The global scope covers the default context.
    pub fn subjects_in<'a>(
        &'a self,
        scope: &'a Scope,
    ) -> impl Iterator<Item = (&'a Arc<str>, &'a [Version])> {
        let (context, name) = subject::split(scope.as_deref().unwrap_or_default());
        self.subjects().filter(move |(subject, _)| {
            let (own_context, own_name) = subject::split(subject);
            own_context == context && (name.is_empty() || name == own_name)
        })
    }

    /// The soft-deleted versions in a scope.
    pub fn soft_deleted(&self, scope: &Scope) -> Vec<VersionKey> {
        let versions = self
            .subjects_in(scope)
            .flat_map(|(subject, versions)| versions.iter().map(move |version| (subject, version)));
        versions
            .filter(|(_, version)| version.is_deleted)
            .map(|(subject, version)| (Arc::clone(subject), version.number))
            .collect()
    }

    /// The shared name of a context.
    fn context(&self, name: &str) -> Arc<str> {
        self.max_ids.get_key_value(name).map_or_else(|| name.into(), |(name, _)| Arc::clone(name))
    }

    fn raise_max_id(&mut self, context: &str, id: i32) {
        self.max_ids.insert(self.context(context), id.max(self.max_id(context)));
    }

    fn note_spelling(&mut self, own: Bytes, found: &[u8], is_present: bool) {
        if own == found {
            return;
        }
        let mut spellings = self.spellings.remove(&own).unwrap_or_default();
        spellings.retain(|other| other != found);
        spellings.extend(is_present.then(|| Bytes::copy_from_slice(found)));
        if !spellings.is_empty() {
            spellings.shrink_to_fit();
            self.spellings.insert(own, spellings);
        }
    }

    fn delete(&mut self, key: Key) {
        match key {
            Key::Schema(subject, number) => self.remove(&subject, number),
            Key::Config(scope) => drop(self.configs.remove(&scope)),
            Key::Mode(scope) => drop(self.modes.remove(&scope)),
            Key::DeleteSubject(_) | Key::ClearSubject(_) | Key::Context(_) | Key::Noop => {}
        }
    }

    fn insert(&mut self, subject: &str, mut version: Version) {
        self.remove(subject, version.number);
        let context = subject::split(subject).0;
        self.raise_max_id(context, version.id);
        let schema = (self.context(context), version.id);
        let subject =
            self.subjects.get_key_value(subject).map_or_else(|| subject.into(), |(name, _)| Arc::clone(name));
        let user = (Arc::clone(&subject), version.number);
        match self.schemas.get(&schema).filter(|known| known.is_same(&version.content)) {
            Some(known) => version.content = Arc::clone(known),
            None => self.set_schema(schema.clone(), Some(Arc::clone(&version.content))),
        }
        for reference in &version.content.references {
            self.referrers.insert((reference.key(context), user.clone()));
        }
        self.users.insert((schema, user));
        let versions =
            Arc::make_mut(self.subjects.entry(subject).or_insert_with(|| Arc::new(Vec::with_capacity(1))));
        versions.insert(versions.partition_point(|other| other.number < version.number), version);
        self.version_count += 1;
    }

    fn remove(&mut self, subject: &str, number: i32) {
        if !self.unreadable.is_empty() {
            self.unreadable.remove(&(Arc::from(subject), number));
        }
        let Some(version) = self.version(subject, number).cloned() else { return };
        let (context, user): (_, VersionKey) = (subject::split(subject).0, (subject.into(), number));
        match self.subjects.get_mut(subject).filter(|versions| versions.len() > 1) {
            Some(versions) => Arc::make_mut(versions).retain(|other| other.number != number),
            None => drop(self.subjects.remove(subject)),
        }
        for reference in &version.content.references {
            self.referrers.remove(&(reference.key(context), user.clone()));
        }
        let schema = (self.context(context), version.id);
        self.users.remove(&(schema.clone(), user));
        let other =
            self.users(context, version.id).find_map(|(subject, number)| self.version(subject, *number));
        self.set_schema(schema, other.map(|other| Arc::clone(&other.content)));
        self.version_count -= 1;
    }

    fn set_schema(&mut self, key: SchemaKey, content: Option<Arc<Content>>) {
        if let Some(old) = self.schemas.remove(&key) {
            self.digests.remove(&(old.digest, key.clone()));
            self.digests.remove(&(old.guid, key.clone()));
        }
        if let Some(content) = content {
            self.digests.insert((content.digest, key.clone()));
            if content.guid != content.digest {
                self.digests.insert((content.guid, key.clone()));
            }
            self.schemas.insert(key, content);
        }
    }
}
