//! The path to a field of a record, such as `items[0].sku`, `key.id` or `header.trace-id`.

use std::collections::BTreeMap;

use serde_json::value::RawValue;

use super::NESTING_MAX;
use super::input::{Input, is_in_name};

#[derive(Debug)]
pub struct Field {
    /// As the user wrote it.
    pub name: String,
    pub root: Root,
    steps: Vec<Step>,
}

#[derive(Debug)]
pub enum Root {
    Key,
    Value,
    Header(String),
}

#[derive(Debug)]
enum Step {
    /// Of an object, or of each object of an array.
    Member(String),
    Item(usize),
    Items,
}

impl Field {
    pub(super) fn parse(input: &mut Input<'_>) -> Result<Self, String> {
        let start = input.0.trim_start();
        let mut steps = Vec::new();
        input.0 = start.strip_prefix('$').filter(|rest| rest.starts_with(['.', '['])).unwrap_or(start);

        loop {
            if input.take("[") {
                steps.push(bracketed(input)?);
            } else if input.take(".") || steps.is_empty() {
                let name = input
                    .quoted()?
                    .or_else(|| Some(input.take_while(is_in_name).to_owned()).filter(|it| !it.is_empty()));
                steps.push(Step::Member(name.ok_or_else(|| input.expected("the name of a field"))?));
            } else {
                break;
            }
        }

        if steps.len() > NESTING_MAX {
            return Err(format!("a field is more than {NESTING_MAX} levels deep"));
        }

        let names: Vec<&str> = steps
            .iter()
            .map_while(|step| if let Step::Member(name) = step { Some(name.as_str()) } else { None })
            .collect();
        let (root, used) = match (Input(start).take_while(is_in_name), &names[..]) {
            ("key", _) => (Root::Key, 1),
            ("value", _) => (Root::Value, 1),
            ("header" | "headers", [_, name @ ..]) if !name.is_empty() => {
                (Root::Header(name.join(".")), names.len())
            }
            _ => (Root::Value, 0),
        };
        Ok(Self { name: start[..start.len() - input.0.len()].to_owned(), root, steps: steps.split_off(used) })
    }

    /// Whether it is a whole key, value or header.
    pub fn is_whole(&self) -> bool {
        self.steps.is_empty()
    }

    /// Its values in the JSON of its root.
    pub fn find<'a>(&self, root: &'a RawValue) -> Vec<&'a RawValue> {
        self.steps
            .iter()
            .fold(vec![root], |found, step| found.into_iter().flat_map(|json| step.apply(json)).collect())
    }
}

fn bracketed(input: &mut Input<'_>) -> Result<Step, String> {
    let before = *input;
    let step = match input.quoted()? {
        Some(name) => Step::Member(name),
        None => match input.take_while(|it| it != ']').trim() {
            "" | "*" => Step::Items,
            index => {
                Step::Item(index.parse().map_err(|_| before.expected("an index, *, or a name in quotes"))?)
            }
        },
    };
    if input.take("]") { Ok(step) } else { Err(input.expected("“]”")) }
}

impl Step {
    fn apply<'a>(&self, json: &'a RawValue) -> Vec<&'a RawValue> {
        let items = json
            .get()
            .starts_with('[')
            .then(|| serde_json::from_str::<Vec<&RawValue>>(json.get()).ok())
            .flatten();
        match self {
            Self::Items => items.unwrap_or_default(),
            Self::Item(index) => items.into_iter().flatten().skip(*index).take(1).collect(),
            Self::Member(name) => (items.unwrap_or_else(|| vec![json]).into_iter())
                .filter_map(|object| {
                    serde_json::from_str::<BTreeMap<String, &RawValue>>(object.get()).ok()?.remove(name)
                })
                .collect(),
        }
    }
}
