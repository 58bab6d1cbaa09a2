//! Turns changes into records, and applies records to the state.

use std::sync::Arc;

use bytes::Bytes;

use super::record::{self, Entry};
use super::{Change, Content, Key, SchemaKey, State, Version, VersionKey, Written};
use crate::subject;

impl State {
    /// The keys and values of the records for `changes`.
    pub fn encode(&self, changes: &[Change]) -> Vec<(Bytes, Option<Bytes>)> {
        let mut records = Vec::new();
        for change in self.duplicate_repairs(changes).iter().chain(changes) {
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
    pub fn apply(&mut self, key_bytes: &[u8], value: Option<&[u8]>, written: Written) -> Result<(), String> {
        let key = Key::decode(key_bytes)?;
        if matches!(key, Key::Schema(..) | Key::Config(_) | Key::Mode(_)) {
            self.note_spelling(key.encode(), key_bytes, value.is_some());
        }
        let Some(value) = value else {
            self.delete(key);
            return Ok(());
        };

        let entry = Entry::decode(&key, value, written).inspect_err(|_| {
            if let Key::Schema(subject, number) = &key {
                self.unreadable.insert((subject.as_str().into(), *number));
                self.raise_max_id(subject::split(subject).0, record::id_in(value).unwrap_or(0));
            }
        })?;

        match entry {
            Entry::Version(subject, version) => {
                self.check_id(&subject, &version)?;
                self.insert(&subject, version);
            }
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
        match self.schemas.get(&schema) {
            Some(known) if known.is_same(&version.content) => version.content = Arc::clone(known),
            Some(_) => self.digests.extend([(version.content.guid, schema.clone())]),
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
            self.duplicates.remove(&(Arc::from(subject), number));
        }

        let Some(version) = self.version(subject, number).cloned() else { return };
        let context = subject::split(subject).0;
        let user: VersionKey = (subject.into(), number);
        match self.subjects.get_mut(subject).filter(|versions| versions.len() > 1) {
            Some(versions) => Arc::make_mut(versions).retain(|other| other.number != number),
            None => drop(self.subjects.remove(subject)),
        }
        for reference in &version.content.references {
            self.referrers.remove(&(reference.key(context), user.clone()));
        }

        let schema = (self.context(context), version.id);
        self.users.remove(&(schema.clone(), user));
        self.digests.remove(&(version.content.guid, schema.clone()));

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
