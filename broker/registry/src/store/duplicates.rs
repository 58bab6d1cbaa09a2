//! Records that give an id to a second schema, as after two of Confluent's registries were leaders at once.
//! The id keeps its first meaning.

use std::collections::BTreeSet;
use std::panic::{AssertUnwindSafe, catch_unwind};

use super::{Change, Content, Key, State, Version};
use crate::{rules, subject};

impl State {
    /// Fails, and reserves the version's number, if its id belongs to another schema.
    pub(super) fn check_id(&mut self, subject: &str, version: &Version) -> Result<(), String> {
        let context = subject::split(subject).0;
        let id = version.id;
        let number = version.number;
        if self.schema(context, id).is_none_or(|known| self.mean_the_same(subject, known, &version.content)) {
            return Ok(());
        }

        let owner = self.users(context, id).next().map(|(owner, _)| owner.to_string()).unwrap_or_default();
        tracing::error!(
            id,
            subject,
            version = number,
            first_subject = owner,
            "the topic gives one id to two schemas; the id keeps the first, and this version is skipped; \
             register its schema again, and restart its producers"
        );
        self.unreadable.insert((subject.into(), number));
        self.duplicates.insert((subject.into(), number), id);
        Err(format!("its id {id} belongs to another schema, of subject '{owner}'"))
    }

    /// An import can have stored one schema in two layouts.
    fn mean_the_same(&self, subject: &str, first: &Content, second: &Content) -> bool {
        let targets = |content: &Content| -> BTreeSet<_> {
            let targets = content.references.iter().map(|reference| {
                let (target, number) = reference.key(subject::split(subject).0);
                (
                    reference.name.clone(),
                    self.version(&target, number).map(|found| found.content.digest).ok_or((target, number)),
                )
            });
            targets.collect()
        };
        let form = |content: &Content| {
            let parse = || rules::parse(self, subject, content.kind, &content.text, &content.references);
            // A parser's panic must not keep the topic from loading.
            catch_unwind(AssertUnwindSafe(|| {
                parse().map(|schema| schema.comparable(/* is_normalized */ true))
            }))
            .ok()?
            .ok()
        };
        first.kind == second.kind
            && (first.references == second.references || targets(first) == targets(second))
            && (first.text == second.text || form(first).is_some_and(|text| Some(text) == form(second)))
    }

    /// What must precede `changes`, so that compaction does not leave a duplicate as the first record of its id.
    pub(super) fn duplicate_repairs(&self, changes: &[Change]) -> Vec<Change> {
        let changed = changes.iter().filter_map(|change| match change {
            Change::Version(subject, Version { number, .. })
            | Change::Remove(Key::Schema(subject, number)) => Some((subject.as_str(), *number)),
            _ => None,
        });
        let overwritten = self.duplicates.keys().map(|(subject, number)| (&**subject, *number));
        let ids: BTreeSet<_> = changed
            .chain(overwritten)
            .filter_map(|(subject, number)| {
                Some((subject::split(subject).0, self.version(subject, number)?.id))
            })
            .collect();

        let repairs = self.duplicates.iter().filter_map(|((subject, number), id)| {
            match self.version(subject, *number) {
                Some(first) => Some(Change::Version(subject.to_string(), first.clone())),
                None => ids
                    .contains(&(subject::split(subject).0, *id))
                    .then(|| Change::Remove(Key::Schema(subject.to_string(), *number))),
            }
        });
        repairs.collect()
    }
}
