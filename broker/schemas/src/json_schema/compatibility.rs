//! Whether a schema accepts everything that another accepts, by Confluent's rules.

use std::cell::RefCell;
use std::collections::{BTreeSet, HashMap, VecDeque};

use super::{Bounds, Criterion, JsonSchema, Kind, Node, NodeId, NumberRules, StringRules};
use crate::NESTING_MAX;
use crate::comparison::{self, Ages, Comparison, Rules};

pub(super) const ADDED: &str = "The constraint at {path} is in {reader} but not in {writer}";
pub(super) const STRICTER: &str = "The constraint at {path} is stricter in {reader} than in {writer}";
pub(super) const CHANGED: &str = "The constraint at {path} differs between {reader} and {writer}";
const TYPE_CHANGED: &str =
    "The type at {path} in {reader} does not accept all values of the type in {writer}";

impl JsonSchema {
    pub(crate) fn incompatibilities(&self, writer: &Self, ages: Ages) -> Vec<String> {
        let rules = Subset { schemas: [self, writer], patterns: RefCell::default() };
        comparison::run(&rules, Place { schema: 0, id: 0 }, Place { schema: 1, id: 0 }, ages)
    }
}

/// A node in one of the two schemas. Below a `not`, reader and writer change places.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(super) struct Place {
    schema: usize,
    id: NodeId,
}

impl Place {
    /// Another node of the same schema.
    pub(super) fn at(self, id: NodeId) -> Self {
        Self { id, ..self }
    }
}

pub(super) struct Subset<'a> {
    schemas: [&'a JsonSchema; 2],
    /// The compiled keys of `patternProperties`; `None` for an invalid one.
    pub(super) patterns: RefCell<HashMap<String, Option<jsonschema::Validator>>>,
}

pub(super) type Check<'a, 'b> = Comparison<'a, Subset<'b>>;

impl Rules for Subset<'_> {
    type Node = Place;
    const ROOT: &'static str = "#/";

    fn check(&self, check: &mut Comparison<'_, Self>, reader: Place, writer: Place) {
        let targets = (self.follow(reader), self.follow(writer));
        if targets != (reader, writer) {
            check.require(targets.0, targets.1);
            return;
        }
        match (&self.node(reader).kind, &self.node(writer).kind) {
            (Kind::Empty, _)
            | (_, Kind::False)
            | (Kind::Null, Kind::Null)
            | (Kind::Boolean, Kind::Boolean) => {}
            (Kind::Conditional(_), Kind::Conditional(_)) | (Kind::Reference(_), Kind::Reference(_)) => {}
            (Kind::Unresolved(new), Kind::Unresolved(old)) if is_same(check, new, old) => {}
            (Kind::Object(new), Kind::Object(old)) => self.check_object(check, (reader, new), (writer, old)),
            (Kind::Array(new), Kind::Array(old)) => self.check_array(check, (reader, new), (writer, old)),
            (Kind::String(new), Kind::String(old)) => check_string(check, new, old),
            (Kind::Number(new), Kind::Number(old)) => check_number(check, new, old),
            (Kind::Enum(new), Kind::Enum(old)) => check_enum(check, new, old),
            (Kind::Const(new), Kind::Const(old)) => {
                if !is_same(check, new, old) {
                    check.fail_at("const", "ENUM_ARRAY_CHANGED", CHANGED);
                }
            }
            (Kind::Not(new), Kind::Not(old)) => {
                if !check.can_read(writer.at(*old), reader.at(*new)) {
                    check.fail_at("not", "NOT_TYPE_EXTENDED", STRICTER);
                }
            }
            (Kind::Combined(new_criterion, new), Kind::Combined(old_criterion, old)) => {
                check_combined(check, (reader, *new_criterion, new), (writer, *old_criterion, old));
            }
            _ => {
                if !self.has_matching_branch(check, reader, writer) {
                    check.fail("TYPE_CHANGED", TYPE_CHANGED);
                }
            }
        }
    }
}

impl<'a> Subset<'a> {
    pub(super) fn node(&self, place: Place) -> &'a Node {
        &self.schemas[place.schema].nodes[place.id]
    }

    /// The end of a chain of `$ref`s, or `start` if the chain is a cycle.
    pub(super) fn follow(&self, start: Place) -> Place {
        let mut place = start;
        for _ in 0..NESTING_MAX {
            let Kind::Reference(target) = self.node(place).kind else { return place };
            place = place.at(target);
        }
        start
    }

    /// Whether two schemas of different kinds are compatible nevertheless.
    fn has_matching_branch(&self, check: &mut Check<'_, 'a>, reader: Place, writer: Place) -> bool {
        let new = self.node(reader);
        let old = self.node(writer);
        if new.is_connect_bytes && old.is_connect_bytes {
            return true;
        }

        match (&new.kind, &old.kind) {
            (Kind::Combined(criterion, branches), _)
                if branches.len() == 1 || *criterion != Criterion::All =>
            {
                check.spend(branches.len() / 8)
                    && branches.iter().any(|&branch| check.can_read(reader.at(branch), writer))
            }
            (_, Kind::Combined(criterion, branches))
                if branches.len() == 1 || *criterion == Criterion::All =>
            {
                check.spend(branches.len() / 8)
                    && branches.iter().any(|&branch| check.can_read(reader, writer.at(branch)))
            }
            _ => false,
        }
    }
}

/// The steps that it takes to look up or compare these texts.
pub(super) fn cost<'a>(texts: impl IntoIterator<Item = &'a String>) -> usize {
    texts.into_iter().map(|text| 1 + text.len() / 256).sum()
}

fn is_same(check: &mut Check<'_, '_>, new: &String, old: &String) -> bool {
    check.spend(cost([new])) && new == old
}

pub(super) fn check_bounds(check: &mut Check<'_, '_>, new: &Bounds, old: &Bounds) {
    for (index, &(bound, new)) in new.iter().enumerate() {
        let (change, description) = match (new, old.get(index).and_then(|&(_, old)| old)) {
            (Some(_), None) => ("ADDED", ADDED),
            (Some(new), Some(old)) if bound.is_upper && new < old => ("DECREASED", STRICTER),
            (Some(new), Some(old)) if !bound.is_upper && new > old => ("INCREASED", STRICTER),
            _ => continue,
        };
        check.fail_at(bound.keyword, &format!("{}_{change}", bound.error_prefix), description);
    }
}

fn check_string(check: &mut Check<'_, '_>, new: &StringRules, old: &StringRules) {
    check_bounds(check, &new.bounds, &old.bounds);
    match (&new.pattern, &old.pattern) {
        (Some(_), None) => check.fail_at("pattern", "PATTERN_ADDED", ADDED),
        (Some(new), Some(old)) if !is_same(check, new, old) => {
            check.fail_at("pattern", "PATTERN_CHANGED", CHANGED)
        }
        _ => {}
    }
}

fn check_number(check: &mut Check<'_, '_>, new: &NumberRules, old: &NumberRules) {
    check_bounds(check, &new.bounds, &old.bounds);
    match (new.multiple_of, old.multiple_of) {
        (Some(_), None) => check.fail_at("multipleOf", "MULTIPLE_OF_ADDED", ADDED),
        (Some(new), Some(old)) if new == old || divides(new, old) => {}
        (Some(new), Some(old)) if divides(old, new) => {
            check.fail_at("multipleOf", "MULTIPLE_OF_EXPANDED", STRICTER)
        }
        (Some(_), Some(_)) => check.fail_at("multipleOf", "MULTIPLE_OF_CHANGED", CHANGED),
        (None, _) => {}
    }
    if new.is_integer && !old.is_integer {
        check.fail("TYPE_NARROWED", TYPE_CHANGED);
    }
}

/// Tolerates the rounding of decimal fractions such as 0.1.
fn divides(divisor: f64, multiple: f64) -> bool {
    let quotient = multiple / divisor;
    (quotient - quotient.round()).abs() <= quotient.abs() * 4.0 * f64::EPSILON
}

fn check_enum(check: &mut Check<'_, '_>, new: &BTreeSet<String>, old: &BTreeSet<String>) {
    if !check.spend(cost(new) + cost(old)) || old.is_subset(new) {
        return;
    }
    let error_type = if new.is_subset(old) { "ENUM_ARRAY_NARROWED" } else { "ENUM_ARRAY_CHANGED" };
    check.fail_at("enum", error_type, "The enum at {path} in {reader} lacks values of {writer}");
}

fn check_combined(
    check: &mut Check<'_, '_>,
    (reader, new_criterion, new): (Place, Criterion, &[NodeId]),
    (writer, old_criterion, old): (Place, Criterion, &[NodeId]),
) {
    let is_widened = new_criterion == Criterion::Any
        || (old.len() == 1 && (new.len() == 1 || new_criterion == Criterion::One))
        || (new.len() == 1 && old_criterion == Criterion::All);
    if new_criterion != old_criterion && !is_widened {
        let description = "The subschemas at {path} are combined more strictly in {reader} than in {writer}";
        return check.fail("COMBINED_TYPE_CHANGED", description);
    }

    if new.len() > old.len() && new_criterion == Criterion::All {
        check.fail(
            "PRODUCT_TYPE_EXTENDED",
            "The allOf at {path} has more subschemas in {reader} than in {writer}",
        );
    }

    if new.len() < old.len() && old_criterion != Criterion::All {
        check.fail(
            "SUM_TYPE_NARROWED",
            "The type at {path} has fewer alternatives in {reader} than in {writer}",
        );
    }

    let is_matched = match_all(new.len().min(old.len()), new.len().max(old.len()), |few, many| {
        let (new_index, old_index) = if new.len() < old.len() { (few, many) } else { (many, few) };
        check.spend(0).then(|| check.can_read(reader.at(new[new_index]), writer.at(old[old_index])))
    });
    if !is_matched {
        let description =
            "A subschema at {path} in {writer} has no compatible subschema of its own in {reader}";
        check.fail("COMBINED_TYPE_SUBSCHEMAS_CHANGED", description);
    }
}

/// Whether each of `few` items can have a partner of its own among `many`. Searches breadth first
/// for augmenting paths, and tries the same position first. `fits` returns `None` to give up.
fn match_all(few: usize, many: usize, mut fits: impl FnMut(usize, usize) -> Option<bool>) -> bool {
    let mut owners: HashMap<usize, usize> = HashMap::new();
    let mut partners: HashMap<usize, usize> = HashMap::new();
    for start in 0..few {
        let mut reached_from = HashMap::new();
        let mut queue = VecDeque::from([start]);
        let mut free = None;
        while free.is_none() {
            let Some(item) = queue.pop_front() else { return false };
            for candidate in (item..many).chain(0..item) {
                let Some(is_fit) = fits(item, candidate) else { return false };
                if !is_fit || reached_from.contains_key(&candidate) {
                    continue;
                }
                reached_from.insert(candidate, item);
                let Some(&owner) = owners.get(&candidate) else {
                    free = Some(candidate);
                    break;
                };
                queue.push_back(owner);
            }
        }

        while let Some(candidate) = free {
            let item = reached_from[&candidate];
            owners.insert(candidate, item);
            free = partners.insert(item, candidate);
        }
    }
    true
}
