//! `kafka-configs`, whose flags decide between `ottla configs`, `ottla quotas` and `ottla users`.

use std::collections::VecDeque;

use super::{is_among, split_flag};

/// A value of `--entity-type`, the flags for a named and for the default entity, and Ottla's word for the type.
const TYPES: [(&str, &str, &str, &str); 8] = [
    ("topics", "--topic", "", "topic"),
    ("brokers", "--broker", "--broker-defaults", "broker"),
    ("broker-loggers", "--broker-logger", "", "broker-logger"),
    ("groups", "--group", "", "group"),
    ("client-metrics", "--client-metrics", "", "client-metrics"),
    ("users", "--user", "--user-defaults", "user"),
    ("clients", "--client", "--client-defaults", "client-id"),
    ("ips", "--ip", "--ip-defaults", "ip"),
];

/// What the command does. It is the index into the names of the commands that do it.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Verb {
    Set,
    Delete,
    Describe,
}

/// The arguments of `kafka-configs`.
#[derive(Default)]
struct Arguments {
    action: Option<String>,
    types: Vec<&'static str>,
    /// `None` for the default entity.
    names: Vec<Option<String>>,
    added: Vec<String>,
    deleted: Vec<String>,
    rest: Vec<String>,
}

/// Replaces a command `configs` that names its resource with flags. Returns whether it was one.
pub(super) fn rewrite(words: &mut VecDeque<String>) -> bool {
    if words.front().is_none_or(|first| first != "configs") {
        return false;
    }
    let Some(arguments) = read(words.iter().skip(1)) else { return false };
    *words = arguments.into_words().into();
    true
}

fn read<'a>(mut words: impl Iterator<Item = &'a String>) -> Option<Arguments> {
    let mut found = Arguments::default();
    while let Some(word) = words.next() {
        let (flag, attached) = split_flag(word);
        let mut value = || attached.map(str::to_owned).or_else(|| words.next().cloned());
        match (
            flag,
            TYPES
                .iter()
                .find(|(_, named, default, _)| !flag.is_empty() && [*named, *default].contains(&flag)),
        ) {
            ("--alter" | "--describe" | "alter" | "describe" | "set" | "delete", _)
                if found.action.is_none() =>
            {
                found.action = Some(flag.trim_start_matches('-').to_owned());
            }
            ("--entity-type", _) => {
                let value = value()?;
                found.types.push(TYPES.iter().find(|(plural, .., own)| *plural == value || *own == value)?.3);
            }
            ("--entity-name", _) => found.names.push(Some(value()?)),
            ("--entity-default", _) => found.names.push(None),
            ("--add-config", _) => found.added.extend(split_outside_brackets(&value()?)),
            ("--delete-config", _) => found.deleted.extend(split_outside_brackets(&value()?)),
            (_, Some((_, named, _, own))) => {
                found.types.push(own);
                found.names.push(if flag == *named { Some(value()?) } else { None });
            }
            _ => found.rest.push(word.clone()),
        }
    }
    (found.types.len() + found.added.len() + found.deleted.len() > 0).then_some(found)
}

impl Arguments {
    fn into_words(self) -> Vec<String> {
        let Self { action, types, names, added, deleted, rest } = self;
        // Ottla sets and deletes with two commands. What is left of `--delete-config` is reported as unsupported.
        let left_out = (!added.is_empty() && !deleted.is_empty()).then(|| "--delete-config".to_owned());
        let (verb, keys) = match (added.is_empty(), deleted.is_empty(), action.as_deref()) {
            (false, ..) | (true, true, Some("set" | "alter")) => (Verb::Set, added),
            (true, false, _) | (true, true, Some("delete")) => (Verb::Delete, deleted),
            (true, true, _) => (Verb::Describe, Vec::new()),
        };

        let name = |index: usize| names.get(index).cloned().unwrap_or(Some("NAME".to_owned()));
        let mechanism =
            keys.iter().filter_map(|key| key.split('=').next()).find(|key| key.starts_with("SCRAM-"));
        let mut words: Vec<String> = Vec::new();
        match (types.first().copied(), mechanism) {
            // Without the password, which `users set` reads from standard input.
            (Some("user"), Some(mechanism)) => {
                words.extend(["users", ["set", "delete", "list"][verb as usize]].map(str::to_owned));
                words.extend([
                    name(0).unwrap_or_default(),
                    "--mechanism".to_owned(),
                    mechanism.to_lowercase(),
                ]);
            }
            (Some(kind), _) if is_among("user client-id ip", kind) => {
                words.extend(["quotas", ["set", "remove", "list"][verb as usize]].map(str::to_owned));
                for (index, kind) in types.iter().enumerate().filter(|_| verb != Verb::Describe) {
                    words.extend(
                        name(index).map_or(vec![format!("--default-{kind}")], |name| {
                            vec![format!("--{kind}"), name]
                        }),
                    );
                }
                words.extend(keys);
            }
            (kind, _) => {
                words.extend(["configs", ["set", "delete", "describe"][verb as usize]].map(str::to_owned));
                // Without flags for it, the resource is among the other words, as in Ottla's form.
                let resource = kind.map(|kind| [kind.to_owned(), name(0).unwrap_or("default".to_owned())]);
                words.extend(resource.into_iter().flatten());
                let named = rest.iter().take_while(|word| !word.starts_with('-')).count();
                words.extend(rest[..named].iter().cloned().chain(keys));
                return words.into_iter().chain(rest.into_iter().skip(named)).chain(left_out).collect();
            }
        }

        words.into_iter().chain(rest).chain(left_out).collect()
    }
}

/// Splits `a=1,b=[x,y]` into `a=1` and `b=x,y`.
fn split_outside_brackets(text: &str) -> Vec<String> {
    let mut is_inside = false;
    let parts = text.split(|character| {
        is_inside = (is_inside || character == '[') && character != ']';
        character == ',' && !is_inside
    });
    let plain = |part: &str| match part.trim().strip_suffix(']') {
        Some(part) if part.contains("=[") => part.replacen("=[", "=", 1),
        _ => part.trim().to_owned(),
    };
    parts.map(plain).collect()
}
