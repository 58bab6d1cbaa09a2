//! Compares objects and arrays, whose content model is open, closed or partially open.
//!
//! An open model accepts any unlisted member, a closed one none, and a partially open one those that
//! match a schema. A reader may only list a new member if the writer could not have written it with
//! another type, and may only drop a member that it still accepts.

use serde_json::json;

use super::compatibility::{ADDED, CHANGED, Check, Place, STRICTER, Subset, check_bounds, cost};
use super::{Additional, ArrayRules, Kind, ObjectRules, Rest};

/// Limits on a key of `patternProperties`, and what compiling and matching it count as.
const PATTERN_BYTES_MAX: usize = 1000;
const PATTERN_COMPILED_BYTES_MAX: usize = 1 << 20;
const PATTERN_BACKTRACKS_MAX: usize = 10_000;
const PATTERN_COMPILE_STEPS: usize = 20_000;
const PATTERN_MATCH_STEPS: usize = 100;

/// What a schema accepts for a member that it does not list.
#[derive(Clone, Copy)]
enum Model {
    Open,
    Closed,
    Partial(Place),
}

impl<'a> Subset<'a> {
    pub(super) fn check_object(
        &self,
        check: &mut Check<'_, 'a>,
        (reader, new): (Place, &ObjectRules),
        (writer, old): (Place, &ObjectRules),
    ) {
        if !check.spend(cost(new.properties.keys()) + cost(old.properties.keys())) {
            return;
        }

        for (name, &id) in &new.properties {
            let is_newly_required = new.required.contains(name) && !old.required.contains(name);
            if is_newly_required && old.properties.contains_key(name) && !self.has_default(reader.at(id)) {
                let description =
                    "The property at {path} has no default, and is required in {reader} but not in {writer}";
                check.fail_at(format_args!("required/{name}"), "REQUIRED_ATTRIBUTE_ADDED", description);
            }
        }

        for (name, &id) in &old.properties {
            check.enter(format_args!("properties/{name}"));
            if let Some(&new_id) = new.properties.get(name) {
                check.require(reader.at(new_id), writer.at(id));
            } else {
                let model = self.object_model(check, reader, new, name);
                self.check_removed(check, "PROPERTY", model, writer.at(id));
            }
            check.leave();
        }

        for (name, &id) in new.properties.iter().filter(|(name, _)| !old.properties.contains_key(*name)) {
            check.enter(format_args!("properties/{name}"));
            let model = self.object_model(check, writer, old, name);
            self.check_added_property(check, reader.at(id), new.required.contains(name), model);
            check.leave();
        }

        check_dependencies(check, (reader, new), (writer, old));
        self.check_rest(check, ("Properties", "PROPERTIES"), (reader, new.rest), (writer, old.rest));
        check_bounds(check, &new.bounds, &old.bounds);
    }

    pub(super) fn check_array(
        &self,
        check: &mut Check<'_, 'a>,
        (reader, new): (Place, &ArrayRules),
        (writer, old): (Place, &ArrayRules),
    ) {
        match (new.items, old.items) {
            (Some(new), Some(old)) => _ = check.require_at("items", reader.at(new), writer.at(old)),
            (Some(_), None) => check.fail_at("items", "SCHEMA_ADDED", ADDED),
            (None, _) => {}
        }

        for index in 0..new.tuple.len().max(old.tuple.len()) {
            if !check.spend(1) {
                return;
            }

            check.enter(format_args!("items/{index}"));
            match (new.tuple.get(index), old.tuple.get(index)) {
                (Some(&new), Some(&old)) => _ = check.require(reader.at(new), writer.at(old)),
                (Some(&id), None) => {
                    self.check_added(check, "ITEM", ("", ""), reader.at(id), self.model(writer, old.rest))
                }
                (None, Some(&id)) => {
                    self.check_removed(check, "ITEM", self.model(reader, new.rest), writer.at(id))
                }
                (None, None) => {}
            }
            check.leave();
        }

        self.check_rest(check, ("Items", "ITEMS"), (reader, new.rest), (writer, old.rest));
        check_bounds(check, &new.bounds, &old.bounds);
        if new.is_unique && !old.is_unique {
            check.fail_at("uniqueItems", "UNIQUE_ITEMS_ADDED", ADDED);
        }
    }

    fn has_default(&self, place: Place) -> bool {
        self.node(place).has_default || self.node(self.follow(place)).has_default
    }

    fn model(&self, owner: Place, rest: Rest) -> Model {
        match (rest.additional, rest.unevaluated) {
            (Additional::Forbidden, _) => Model::Closed,
            (Additional::Matching(id), _) => Model::Partial(owner.at(id)),
            (Additional::Allowed, None) => Model::Open,
            (Additional::Allowed, Some(id)) => match self.node(owner.at(id)).kind {
                Kind::Empty => Model::Open,
                Kind::False => Model::Closed,
                _ => Model::Partial(owner.at(id)),
            },
        }
    }

    fn object_model(
        &self,
        check: &mut Check<'_, 'a>,
        owner: Place,
        rules: &ObjectRules,
        name: &str,
    ) -> Model {
        for (pattern, id) in &rules.pattern_properties {
            if !check.spend(PATTERN_MATCH_STEPS + name.len() + pattern.len())
                || self.matches(check, pattern, name)
            {
                return Model::Partial(owner.at(*id));
            }
        }
        match self.model(owner, rules.rest) {
            // Confluent does not count an object with patterns as open.
            Model::Open if !rules.pattern_properties.is_empty() => Model::Closed,
            model => model,
        }
    }

    fn matches(&self, check: &mut Check<'_, 'a>, pattern: &str, name: &str) -> bool {
        let mut patterns = self.patterns.borrow_mut();
        let validator = patterns.entry(pattern.to_owned()).or_insert_with(|| {
            if pattern.len() > PATTERN_BYTES_MAX || !check.spend(PATTERN_COMPILE_STEPS) {
                return None;
            }
            let limits = jsonschema::PatternOptions::fancy_regex()
                .backtrack_limit(PATTERN_BACKTRACKS_MAX)
                .size_limit(PATTERN_COMPILED_BYTES_MAX);
            jsonschema::draft7::options()
                .offline()
                .with_pattern_options(limits)
                .build(&json!({ "pattern": pattern }))
                .ok()
        });
        validator.as_ref().is_some_and(|validator| validator.is_valid(&json!(name)))
    }

    /// The writer lists `member`, and the reader, with this model, does not.
    fn check_removed(&self, check: &mut Check<'_, 'a>, noun: &str, model: Model, member: Place) {
        match model {
            Model::Closed if !matches!(self.node(member).kind, Kind::False) => check.fail(
                &format!("{noun}_REMOVED_FROM_CLOSED_CONTENT_MODEL"),
                "The member at {path} in {writer} is not in {reader}, which has a closed content model",
            ),
            Model::Partial(rest) if !check.require(rest, member) => check.fail(
                &format!("{noun}_REMOVED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL"),
                "The member at {path} in {writer} is not in {reader}, whose partially open content model rejects it",
            ),
            _ => {}
        }
    }

    /// The reader lists `member`, and the writer, with this model, does not.
    fn check_added(
        &self,
        check: &mut Check<'_, 'a>,
        noun: &str,
        (prefix, suffix): (&str, &str),
        member: Place,
        model: Model,
    ) {
        match model {
            Model::Open if !matches!(self.node(member).kind, Kind::Empty) => check.fail(
                &format!("{prefix}{noun}{suffix}_ADDED_TO_OPEN_CONTENT_MODEL"),
                "The member at {path} in {reader} is not in {writer}, whose open content model allows any value there",
            ),
            Model::Partial(rest) if !check.require(member, rest) => check.fail(
                &format!("{noun}_ADDED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL"),
                "The member at {path} in {reader} rejects values that the partially open content model of {writer} allows",
            ),
            _ => {}
        }
    }

    fn check_added_property(
        &self,
        check: &mut Check<'_, 'a>,
        property: Place,
        is_required: bool,
        model: Model,
    ) {
        let has_default = self.has_default(property);
        let affixes = match (is_required, has_default) {
            (false, _) => ("OPTIONAL_", ""),
            (true, false) => ("REQUIRED_", ""),
            (true, true) => ("REQUIRED_", "_WITH_DEFAULT"),
        };
        self.check_added(check, "PROPERTY", affixes, property, model);

        if is_required && !has_default && !matches!(model, Model::Open) {
            let description =
                "The required property at {path} in {reader} is not in {writer}, and has no default";
            check.fail("REQUIRED_PROPERTY_ADDED_TO_UNOPEN_CONTENT_MODEL", description);
        }
    }

    fn check_rest(
        &self,
        check: &mut Check<'_, 'a>,
        (keyword, noun): (&str, &str),
        (reader, new): (Place, Rest),
        (writer, old): (Place, Rest),
    ) {
        check.enter(format_args!("additional{keyword}"));
        match (new.additional, old.additional) {
            (Additional::Allowed, _) | (_, Additional::Forbidden) => {}
            (Additional::Forbidden, _) => check.fail(&format!("ADDITIONAL_{noun}_REMOVED"), STRICTER),
            (_, Additional::Allowed) => check.fail(&format!("ADDITIONAL_{noun}_NARROWED"), STRICTER),
            (Additional::Matching(new), Additional::Matching(old)) => {
                _ = check.require(reader.at(new), writer.at(old))
            }
        }

        check.leave();
        let Some(new) = new.unevaluated.map(|id| reader.at(id)) else { return };
        let old = old.unevaluated.map(|id| writer.at(id));
        check.enter(format_args!("unevaluated{keyword}"));

        match (&self.node(new).kind, old.map(|old| (old, &self.node(old).kind))) {
            (_, Some((_, Kind::False))) | (Kind::Empty, Some(_)) => {}
            (Kind::False, _) => check.fail(&format!("UNEVALUATED_{noun}_REMOVED"), STRICTER),
            (_, None | Some((_, Kind::Empty))) => {
                check.fail(&format!("UNEVALUATED_{noun}_NARROWED"), STRICTER)
            }
            (_, Some((old, _))) => _ = check.require(new, old),
        }
        check.leave();
    }
}

fn check_dependencies(
    check: &mut Check<'_, '_>,
    (reader, new): (Place, &ObjectRules),
    (writer, old): (Place, &ObjectRules),
) {
    for (name, required) in &new.dependent_required {
        let before = old.dependent_required.get(name);
        if !check.spend(cost([name]) + cost(required) + before.map_or(0, cost)) {
            return;
        }
        let (error_type, description) = match before {
            None => ("DEPENDENCY_ARRAY_ADDED", ADDED),
            Some(before) if required.is_subset(before) => continue,
            Some(before) if before.is_subset(required) => ("DEPENDENCY_ARRAY_EXTENDED", STRICTER),
            Some(_) => ("DEPENDENCY_ARRAY_CHANGED", CHANGED),
        };
        check.fail_at(format_args!("dependencies/{name}"), error_type, description);
    }
    if !check.spend(cost(new.dependent_schemas.keys())) {
        return;
    }
    for (name, &id) in &new.dependent_schemas {
        check.enter(format_args!("dependencies/{name}"));
        match old.dependent_schemas.get(name) {
            Some(&before) => _ = check.require(reader.at(id), writer.at(before)),
            None => check.fail("DEPENDENCY_SCHEMA_ADDED", ADDED),
        }
        check.leave();
    }
}
