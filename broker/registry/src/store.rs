//! The state that the records of the topic add up to. Schemas are not parsed here, so that loading is quick.

mod apply;
mod content;
mod contract;
mod digest;
mod duplicates;
mod record;
mod schema_value;

use std::collections::BTreeMap;
use std::sync::Arc;

use bytes::Bytes;
use imbl::{HashMap, OrdMap, OrdSet};

pub use content::{Content, Forms, Origin, Reference};
pub use contract::{Json, Metadata, Rule, RuleSet};
pub use digest::Digest;
pub use record::{Change, Key, Mode, Written};

use crate::subject;

/// A subject, a context, or with `None` the default context.
pub type Scope = Option<String>;
/// The fields of a config.
pub type Config = BTreeMap<String, Json>;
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
    /// The time of its record in milliseconds; 0 until it is written.
    pub timestamp: i64,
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
    /// Those of them whose ids belong to other schemas, with these ids.
    duplicates: OrdMap<VersionKey, i32>,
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

    /// The scopes that have a mode.
    pub fn mode_scopes(&self) -> impl Iterator<Item = &Scope> {
        self.modes.keys()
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

    /// The subjects that a scope covers.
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
}
