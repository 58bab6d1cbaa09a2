//! The MD5 digest that Confluent's registry and clients use as a schema's GUID.

use std::collections::BTreeMap;

use md5::{Digest as _, Md5};
use serde::Deserialize;

use super::{Json, Reference, RuleSet};

/// An MD5 digest. It only finds candidates: contents are compared before they share an id.
pub type Digest = [u8; 16];

/// Metadata as a record has it, which may be unsorted and have properties that are not strings.
#[derive(Default, Deserialize)]
struct Written {
    tags: Option<BTreeMap<String, Option<Vec<String>>>>,
    properties: Option<BTreeMap<String, Json>>,
    sensitive: Option<Vec<String>>,
}

pub(super) fn compute(
    text: &str,
    references: &[Reference],
    metadata: Option<&Json>,
    rule_set: Option<&Json>,
) -> Digest {
    let mut md5 = Md5::new();
    let mut add = |bytes: &dyn AsRef<[u8]>| md5.update(bytes);
    let string = |value: Json| value.read::<String>().unwrap_or_default();
    add(&text);

    for reference in references {
        add(&reference.name);
        add(&reference.subject);
        add(&reference.version.to_be_bytes());
    }

    if let Some(metadata) = metadata {
        let Written { tags, properties, sensitive } = metadata.read().unwrap_or_default();
        add(&[1]);
        tags.into_iter().flatten().for_each(|(path, tags)| add(&(path + &tags.unwrap_or_default().concat())));
        properties.into_iter().flatten().for_each(|(name, value)| add(&(name + &string(value))));
        add(&sensitive.unwrap_or_default().concat());
    }

    if let Some(rule_set) = rule_set {
        let rule_set: RuleSet = rule_set.read().unwrap_or_default();
        add(&[1]);
        for rule in rule_set.rules() {
            let kind = string(Json::from_value(&rule.kind));
            let mode = string(Json::from_value(&rule.mode));
            let head = [&rule.name, &rule.doc, &kind, &mode, &rule.r#type].into_iter().chain(&rule.tags);
            let params = rule.params.iter().flat_map(|(name, value)| [name, value]);
            head.chain(params)
                .chain([&rule.expr, &rule.on_success, &rule.on_failure])
                .for_each(|text| add(text));
            if rule.disabled {
                add(&[1]);
            }
        }

        add(&string(Json::from_value(&rule_set.enable_at)));
    }
    md5.finalize().into()
}
