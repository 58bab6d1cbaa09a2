//! The order in which schemas that refer to each other are registered.

use std::collections::BTreeMap;

use super::ManagedSchema;

/// Sorts the schemas of one cluster so that each follows those that it refers to. Otherwise a schema would first get a
/// version with the old text of a reference. Schemas in a cycle are in any order.
pub fn references_first<T>(items: Vec<T>, schema: impl Fn(&T) -> &ManagedSchema) -> Vec<T> {
    let indexes: BTreeMap<String, usize> =
        items.iter().map(|item| schema(item).subject().to_owned()).zip(0..).collect();
    let mut unvisited: Vec<Option<T>> = items.into_iter().map(Some).collect();

    // An entry with an item follows the entries of that item's references.
    let mut stack: Vec<(usize, Option<T>)> = (0..unvisited.len()).rev().map(|index| (index, None)).collect();
    let mut sorted = Vec::new();
    while let Some((index, finished)) = stack.pop() {
        sorted.extend(finished);
        if let Some(item) = unvisited[index].take() {
            let used = schema(&item).referenced_subjects();
            stack.push((index, Some(item)));
            stack.extend(used.iter().filter_map(|subject| Some((*indexes.get(subject)?, None))));
        }
    }
    sorted
}
