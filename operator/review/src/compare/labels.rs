//! Folds the lines of changed labels into one. A new version of a chart changes a label of every resource, and a
//! thousand such lines would hide the one that matters.

use std::collections::BTreeSet;

use crate::report::listed;
use crate::{Change, Reason};

const LABELS: &str = "metadata.labels";

/// Replaces the lines that only say that a label changes. A label with an effect, such as Flux's against pruning, has
/// another line for that.
pub(crate) fn fold(changes: &mut Vec<Change>) {
    let key = |change: &Change| {
        let key = change.field.strip_prefix(LABELS)?.strip_prefix('.')?;
        (change.reason == Reason::Changed.name()).then(|| key.to_owned())
    };

    let keys: BTreeSet<String> = changes.iter().filter_map(key).collect();
    let folded: Vec<Change> = changes.extract_if(.., |change| key(change).is_some()).collect();
    let [first, _, ..] = &folded[..] else {
        return changes.extend(folded);
    };

    let resources: BTreeSet<_> = folded.iter().map(|it| (it.kind, &it.namespace, &it.name)).collect();
    let others = match resources.len() - 1 {
        0 => String::new(),
        count => format!(", here and in {count} other resource(s)"),
    };
    let message = format!("labels change{others}: {}", listed(keys));
    changes.push(Change { field: LABELS.to_owned(), message, ..first.clone() });
}
