//! Which of the Secrets that a resource reads have changed. No value leaves this module.

use std::collections::BTreeSet;

use api::SecretKeyRef;
use plan::objects::secret::Secret;

use super::Fleets;
use crate::input::{Entry, Kind};

impl Fleets<'_> {
    /// The Secrets among `names`, in the namespace of `reader`, that are removed or whose contents
    /// differ between the sides.
    pub(super) fn changed_secrets<'a>(
        &self,
        reader: &Entry,
        names: impl IntoIterator<Item = &'a String>,
    ) -> BTreeSet<&'a String> {
        let has_changed = |name: &&String| {
            let id = reader.neighbour(Kind::Secret, name);
            let contents = self.and_then(|fleet| {
                fleet.get(&id).map(|secret| [&secret.object["data"], &secret.object["stringData"]])
            });
            self.is_removed(&id) || contents.is_some_and(|contents| contents.differs())
        };
        names.into_iter().filter(has_changed).collect()
    }

    /// Like [`Self::changed_secrets`], for a reader of single keys. One Secret often has a key for each user.
    pub(super) fn changed_secret_keys<'a>(
        &self,
        reader: &Entry,
        sources: impl IntoIterator<Item = &'a SecretKeyRef>,
    ) -> BTreeSet<&'a String> {
        let has_changed = |source: &&SecretKeyRef| {
            let id = reader.neighbour(Kind::Secret, &source.name);
            let values = self.and_then(|fleet| Some(value(fleet.get(&id)?, &source.key)));
            self.is_removed(&id) || values.is_some_and(|values| values.differs())
        };
        sources.into_iter().filter(has_changed).map(|source| &source.name).collect()
    }
}

/// The value that the API server would store under `key`, so that a move between `data` and `stringData` is no change.
fn value(secret: &Entry, key: &str) -> Option<Vec<u8>> {
    let encoded = &secret.object["data"][key];
    let plain = &secret.object["stringData"][key];
    let only_key = serde_json::json!({"data": {key: encoded}, "stringData": {key: plain}});

    // What is no Base64, such as a value that SOPS has encrypted, is compared as it is written.
    let as_written = || [plain, encoded].into_iter().find(|it| !it.is_null()).map(|it| it.to_string().into());
    Secret::from_json(&only_key).data.remove(key).or_else(as_written)
}
