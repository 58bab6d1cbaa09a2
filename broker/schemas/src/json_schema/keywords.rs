//! Reads the keywords that belong to each JSON type.

use std::collections::{BTreeMap, BTreeSet};

use super::load::Loader;
use super::{
    Additional, ArrayRules, Bound, Bounds, Kind, NodeId, NumberRules, ObjectRules, Rest, StringRules,
};
use crate::json::{Json, Object};

const fn upper(keyword: &'static str, error_prefix: &'static str) -> Bound {
    Bound { keyword, error_prefix, is_upper: true }
}

const fn lower(keyword: &'static str, error_prefix: &'static str) -> Bound {
    Bound { keyword, error_prefix, is_upper: false }
}

static STRING_BOUNDS: [Bound; 2] = [upper("maxLength", "MAX_LENGTH"), lower("minLength", "MIN_LENGTH")];
static OBJECT_BOUNDS: [Bound; 2] =
    [upper("maxProperties", "MAX_PROPERTIES"), lower("minProperties", "MIN_PROPERTIES")];
static ARRAY_BOUNDS: [Bound; 4] = [
    upper("maxItems", "MAX_ITEMS"),
    lower("minItems", "MIN_ITEMS"),
    upper("maxContains", "MAX_CONTAINS"),
    lower("minContains", "MIN_CONTAINS"),
];
static NUMBER_BOUNDS: [Bound; 4] = [
    upper("maximum", "MAXIMUM"),
    lower("minimum", "MINIMUM"),
    upper("exclusiveMaximum", "EXCLUSIVE_MAXIMUM"),
    lower("exclusiveMinimum", "EXCLUSIVE_MINIMUM"),
];

impl<'a> Loader<'a> {
    /// The part of `object` that applies to the type `name`.
    pub(super) fn typed(&mut self, name: &str, object: &'a Object) -> Kind {
        match name {
            "null" => Kind::Null,
            "boolean" => Kind::Boolean,
            "object" => Kind::Object(Box::new(self.object(object))),
            "array" => Kind::Array(Box::new(self.array(object))),
            "string" => Kind::String(Box::new(StringRules {
                bounds: self.bounds(object, &STRING_BOUNDS),
                pattern: self.keyword(object, "pattern", "a string", Json::as_str).map(str::to_owned),
            })),
            _ => Kind::Number(Box::new(NumberRules {
                bounds: self.bounds(object, &NUMBER_BOUNDS),
                multiple_of: self.keyword(object, "multipleOf", "a number", Json::number),
                is_integer: name == "integer",
            })),
        }
    }

    fn bounds(&mut self, object: &'a Object, bounds: &'static [Bound]) -> Bounds {
        let value = |bound: &'static Bound| match object.get(bound.keyword) {
            // In draft 4 these two are flags, which Confluent does not compare.
            Some(Json::Bool(_)) if bound.keyword.starts_with("exclusive") => (bound, None),
            _ => (bound, self.keyword(object, bound.keyword, "a number", Json::number)),
        };
        bounds.iter().map(value).collect()
    }

    fn object(&mut self, object: &'a Object) -> ObjectRules {
        let mut rules = ObjectRules {
            bounds: self.bounds(object, &OBJECT_BOUNDS),
            properties: self.schemas_by_name(object, "properties").into_iter().collect(),
            pattern_properties: self.schemas_by_name(object, "patternProperties"),
            required: self.keyword(object, "required", "an array of strings", names).unwrap_or_default(),
            dependent_required: BTreeMap::new(),
            dependent_schemas: BTreeMap::new(),
            rest: self.rest(object, "additionalProperties", "unevaluatedProperties"),
            names: object.get("propertyNames").map(|json| self.child(json, "propertyNames")),
        };

        let keywords: &[&str] = if self.is_modern {
            &["dependencies", "dependentRequired", "dependentSchemas"]
        } else {
            &["dependencies"]
        };
        for keyword in keywords {
            let dependencies = self.keyword(object, keyword, "an object", Json::as_object);
            for (name, json) in dependencies.into_iter().flat_map(Object::iter) {
                if let Some(required) = names(json) {
                    rules.dependent_required.insert(name.to_owned(), required);
                } else {
                    rules
                        .dependent_schemas
                        .insert(name.to_owned(), self.child(json, format_args!("{keyword}/{name}")));
                }
            }
        }
        rules
    }

    fn schemas_by_name(&mut self, object: &'a Object, keyword: &str) -> Vec<(String, NodeId)> {
        let members =
            self.keyword(object, keyword, "an object", Json::as_object).into_iter().flat_map(Object::iter);
        members
            .map(|(name, json)| (name.to_owned(), self.child(json, format_args!("{keyword}/{name}"))))
            .collect()
    }

    fn array(&mut self, object: &'a Object) -> ArrayRules {
        let has_prefix = self.is_modern && object.get("prefixItems").is_some();
        let (tuple_keyword, rest_keyword) =
            if has_prefix { ("prefixItems", "items") } else { ("items", "additionalItems") };
        let items = object.get("items").filter(|json| !has_prefix && json.as_array().is_none());
        let tuple = if items.is_some() {
            None
        } else {
            self.keyword(object, tuple_keyword, "an array", Json::as_array)
        };

        let tuple = tuple.unwrap_or_default().iter().enumerate();
        let flag = |json: &Json| if let Json::Bool(value) = json { Some(*value) } else { None };
        ArrayRules {
            tuple: tuple
                .map(|(index, json)| self.child(json, format_args!("{tuple_keyword}/{index}")))
                .collect(),
            items: items.map(|json| self.child(json, "items")),
            bounds: self.bounds(object, &ARRAY_BOUNDS[..if self.is_modern { 4 } else { 2 }]),
            is_unique: self.keyword(object, "uniqueItems", "a boolean", flag).unwrap_or(false),
            rest: self.rest(object, rest_keyword, "unevaluatedItems"),
            contains: object.get("contains").map(|json| self.child(json, "contains")),
        }
    }

    fn rest(&mut self, object: &'a Object, additional: &str, unevaluated: &str) -> Rest {
        Rest {
            additional: match object.get(additional) {
                None | Some(Json::Bool(true)) => Additional::Allowed,
                Some(Json::Bool(false)) => Additional::Forbidden,
                Some(json) => Additional::Matching(self.child(json, additional)),
            },
            unevaluated: object
                .get(unevaluated)
                .filter(|_| self.is_modern)
                .map(|json| self.child(json, unevaluated)),
        }
    }
}

fn names(json: &Json) -> Option<BTreeSet<String>> {
    json.as_array()?.iter().map(|name| name.as_str().map(str::to_owned)).collect()
}
