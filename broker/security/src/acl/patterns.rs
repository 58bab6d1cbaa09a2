//! Resource patterns, indexed so that finding those that match a name does not depend on how many there are.

use std::collections::BTreeMap;

use super::{PatternType, WILDCARD};

/// Only administrators insert keys, so a fixed hash is safe. It keeps simulations reproducible.
pub(super) type Map<V> = std::collections::HashMap<String, V, foldhash::fast::FixedState>;

/// Values by literal name or prefix. A pattern exists as long as it has a value.
#[derive(Debug)]
pub(super) struct Patterns<T> {
    literal: Map<Vec<T>>,
    prefixed: Map<Vec<T>>,
    /// How many prefixes there are of each length.
    prefix_lengths: BTreeMap<usize, usize>,
}

impl<T> Default for Patterns<T> {
    fn default() -> Self {
        Self { literal: Map::default(), prefixed: Map::default(), prefix_lengths: BTreeMap::new() }
    }
}

impl<T: PartialEq> Patterns<T> {
    pub fn insert(&mut self, pattern_type: PatternType, name: &str, value: T) {
        let map = if pattern_type == PatternType::Prefixed { &mut self.prefixed } else { &mut self.literal };
        let values = map.entry(name.to_owned()).or_default();
        if values.is_empty() && pattern_type == PatternType::Prefixed {
            *self.prefix_lengths.entry(name.len()).or_default() += 1;
        }
        values.push(value);
    }

    /// Removes one occurrence of `value`.
    pub fn remove(&mut self, pattern_type: PatternType, name: &str, value: &T) {
        let map = if pattern_type == PatternType::Prefixed { &mut self.prefixed } else { &mut self.literal };
        let Some(values) = map.get_mut(name) else { return };
        if let Some(position) = values.iter().position(|other| other == value) {
            values.swap_remove(position);
        }
        if !values.is_empty() {
            return;
        }

        map.remove(name);
        if pattern_type == PatternType::Prefixed {
            self.prefix_lengths.entry(name.len()).and_modify(|count| *count -= 1);
            self.prefix_lengths.retain(|_, count| *count > 0);
        }
    }

    pub fn is_empty(&self) -> bool {
        self.literal.is_empty() && self.prefixed.is_empty()
    }

    /// The values of every pattern that matches the resource `name`.
    pub fn matching<'a>(&'a self, name: &'a str) -> impl Iterator<Item = &'a T> {
        let literal = [name, WILDCARD].into_iter().filter_map(|name| self.literal.get(name)).flatten();
        literal.chain(self.prefixes_of(name))
    }

    /// The values of every prefix of `name`.
    pub fn prefixes_of<'a>(&'a self, name: &'a str) -> impl Iterator<Item = &'a T> {
        let lengths = self.prefix_lengths.keys().take_while(|length| **length <= name.len());
        lengths.filter_map(|length| self.prefixed.get(name.get(..*length)?)).flatten()
    }

    /// The values of exactly this literal pattern.
    pub fn literal(&self, name: &str) -> impl Iterator<Item = &T> {
        self.literal.get(name).into_iter().flatten()
    }

    /// Every value with its pattern.
    pub fn iter(&self) -> impl Iterator<Item = (PatternType, &str, &T)> {
        let maps = [(PatternType::Literal, &self.literal), (PatternType::Prefixed, &self.prefixed)];
        maps.into_iter().flat_map(|(pattern_type, map)| {
            map.iter().flat_map(move |(name, values)| {
                values.iter().map(move |value| (pattern_type, name.as_str(), value))
            })
        })
    }
}
