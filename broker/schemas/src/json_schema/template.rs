//! An example value of a JSON schema. It reads the documents, because the graph has neither the order of
//! properties nor their examples. It does not solve `not`, `if` or overlapping `oneOf`s.

mod scalars;

use std::collections::HashSet;

use super::JsonSchema;
use super::references::{self, Index};
use crate::json::{Json, Numbers, Object, Style};
use crate::template::{Walk, object};

/// The most subschemas that are merged for one value.
const MERGED_MAX: usize = 64;

/// A value is identified by the subschemas that apply to it.
type Path = Walk<Vec<*const Object>>;

impl JsonSchema {
    pub(crate) fn templates(&self) -> Vec<String> {
        let Ok(index) = Index::new(&self.documents) else { return Vec::new() };
        let writers = [true, false].map(|uses_examples| Writer { index: &index, uses_examples });
        let attempts = Path::attempts().zip(Path::attempts()).flat_map(|(a, b)| writers.iter().zip([a, b]));
        let root = &self.documents[0].json;
        attempts.filter_map(|(writer, mut walk)| writer.value(vec![root], 0, &mut walk)).collect()
    }

    /// The name of the record, for the subject name strategies.
    pub(crate) fn title(&self) -> Option<&str> {
        self.documents[0].json.as_object()?.text("title")
    }
}

/// The subschemas that all apply to one value.
#[derive(Clone, Default)]
struct Rules<'a>(Vec<&'a Object>);

impl<'a> Rules<'a> {
    fn all(&self, keyword: &str) -> impl Iterator<Item = &'a Json> {
        self.0.iter().filter_map(move |object| object.get(keyword))
    }

    fn first(&self, keyword: &str) -> Option<&'a Json> {
        self.all(keyword).next()
    }

    fn counts(&self, keyword: &str) -> impl Iterator<Item = usize> {
        self.all(keyword).filter_map(Json::number)
    }

    /// The types that every subschema allows, with `null` last.
    fn types(&self) -> Vec<&'static str> {
        if self.first("type").is_none() {
            let hints =
                [("items", "array"), ("minimum", "number"), ("pattern", "string"), ("format", "string")];
            return vec![
                hints.iter().find(|(keyword, _)| self.first(keyword).is_some()).map_or("object", |it| it.1),
            ];
        }

        let allows = |json: &Json, name: &str| {
            let mut names =
                json.as_array().unwrap_or(std::slice::from_ref(json)).iter().filter_map(Json::as_str);
            names.any(|it| it == name || (it, name) == ("number", "integer"))
        };
        let names = ["object", "array", "string", "number", "integer", "boolean", "null"];
        names.into_iter().filter(|name| self.all("type").all(|json| allows(json, name))).collect()
    }
}

struct Writer<'a> {
    index: &'a Index<'a>,
    /// Whether `default` and `examples` are used. They need not be valid.
    uses_examples: bool,
}

impl<'a> Writer<'a> {
    /// A value for all of `schemas`. `nth` makes the items of an array differ.
    fn value(&self, schemas: Vec<&'a Json>, nth: usize, walk: &mut Path) -> Option<String> {
        self.merge(Rules::default(), schemas, Vec::new(), nth, walk)
    }

    /// Adds `pending` to `rules`, and then the first branch of each choice that has a value.
    fn merge(
        &self,
        mut rules: Rules<'a>,
        mut pending: Vec<&'a Json>,
        mut choices: Vec<&'a [Json]>,
        nth: usize,
        walk: &mut Path,
    ) -> Option<String> {
        while let Some(schema) = pending.pop() {
            walk.spend(8 + pending.len())?;
            if *schema == Json::Bool(false) || rules.0.len() == MERGED_MAX {
                return None;
            }

            let Some(schema) = schema.as_object() else { continue };
            rules.0.push(schema);
            let list = |keyword| schema.get(keyword).and_then(Json::as_array);
            pending.extend(list("allOf").unwrap_or_default().iter().rev());
            choices.extend(["anyOf", "oneOf"].into_iter().filter_map(list));
            if let Some(reference) = references::reference(schema).and_then(Json::as_str) {
                walk.spend(reference.len())?;
                pending.extend(self.index.resolve(schema, reference).map(|(target, _)| target));
            }
        }
        let id = rules.0.iter().map(|&object| std::ptr::from_ref(object)).collect();
        walk.value(id, |walk| {
            let Some(branches) = choices.pop() else { return self.merged(&rules, nth, walk) };
            walk.spend(branches.len())?;
            let mut branches: Vec<_> = branches.iter().collect();
            let is_null = |json: &Json| json.as_object().and_then(|it| it.text("type")) == Some("null");
            branches.sort_by_key(|branch| is_null(branch) == walk.shows_optional());
            branches
                .into_iter()
                .find_map(|branch| self.merge(rules.clone(), vec![branch], choices.clone(), nth, walk))
        })
    }

    fn merged(&self, rules: &Rules<'a>, nth: usize, walk: &mut Path) -> Option<String> {
        let listed = |keyword| rules.first(keyword)?.as_array().and_then(|all| all.get(nth).or(all.first()));
        let default = rules
            .first("default")
            .filter(|it| matches!(it, Json::Bool(_) | Json::Number(_) | Json::String(_)));
        let example = default.or(listed("examples")).filter(|_| self.uses_examples);
        if let Some(given) = rules.first("const").or(example).or(listed("enum")) {
            return Some(given.to_text(Style { numbers: Numbers::Decimal, sorts_keys: false }));
        }

        rules.types().into_iter().find_map(|name| match name {
            "object" => self.members(rules, nth, walk),
            "array" => self.items(rules, walk),
            "string" => scalars::string(rules, nth, walk),
            "number" | "integer" => scalars::number(rules, nth, name == "integer"),
            "boolean" => Some((nth > 0).to_string()),
            _ => Some("null".into()),
        })
    }

    fn members(&self, rules: &Rules<'a>, nth: usize, walk: &mut Path) -> Option<String> {
        let properties: Vec<_> = rules.all("properties").filter_map(Json::as_object).collect();
        let required = || rules.all("required").filter_map(Json::as_array).flatten().filter_map(Json::as_str);
        walk.spend(required().map(|name| 1 + name.len()).sum())?;

        let needed = required().collect::<HashSet<_>>();
        let mut seen = HashSet::new();
        let mut members = Vec::new();
        for name in properties.iter().flat_map(|all| all.iter().map(|(name, _)| name)).chain(required()) {
            walk.spend(1 + name.len())?;
            if !seen.insert(name) || !(needed.contains(name) || walk.shows_optional()) {
                continue;
            }

            let mut schemas: Vec<_> = properties.iter().filter_map(|all| all.get(name)).collect();
            if schemas.is_empty() {
                schemas.extend(rules.all("additionalProperties"));
            }
            match self.value(schemas, nth, walk) {
                None if needed.contains(name) => return None,
                value => members.extend(value.map(|value| (name.to_owned(), value))),
            }
        }

        for index in members.len()..rules.counts("minProperties").max().unwrap_or(0) {
            members.push((
                format!("key{index}"),
                self.value(rules.all("additionalProperties").collect(), 0, walk)?,
            ));
        }
        Some(object(members))
    }

    fn items(&self, rules: &Rules<'a>, walk: &mut Path) -> Option<String> {
        let tuple =
            rules.all("prefixItems").chain(rules.all("items")).find_map(Json::as_array).unwrap_or_default();
        let least = rules.counts("minItems").chain(rules.first("contains").map(|_| 1)).max().unwrap_or(0);
        let shown = if walk.shows_optional() { tuple.len().max(1) } else { 0 };
        let mut items = Vec::new();
        for index in 0..rules.counts("maxItems").fold(shown, usize::min).max(least) {
            let value = match tuple.get(index) {
                Some(schema) => self.value(vec![schema], 0, walk),
                None => self.value(rules.all("items").chain(rules.all("contains")).collect(), index, walk),
            };
            let Some(value) = value else { break };
            items.push(value);
        }

        (items.len() >= least).then(|| format!("[{}]", items.join(",")))
    }
}
