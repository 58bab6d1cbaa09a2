//! No command gives kubectl one of Ottla's kinds without the API group.
//!
//! Other operators have kinds of the same names, and kubectl picks one of them without a warning.

use std::sync::LazyLock;

use regex::Regex;

/// A call of kubectl, to the end of its line, code span or pipe. A backslash continues the line.
static COMMAND: LazyLock<Regex> = LazyLock::new(|| pattern(r"kubectl (?:\\\n|[^\n`|])*"));
/// A string that a program can pass to kubectl as one argument.
static ARGUMENT: LazyLock<Regex> = LazyLock::new(|| pattern(r#""[a-z,]+(?:/\{[^}]*\})?""#));

const VERBS: [&str; 13] = [
    "annotate",
    "auth",
    "autoscale",
    "delete",
    "describe",
    "edit",
    "events",
    "explain",
    "get",
    "label",
    "patch",
    "scale",
    "wait",
];

fn pattern(text: &str) -> Regex {
    Regex::new(text).expect("the pattern is valid")
}

/// The commands in a text that name one of `kinds`, given in lowercase, without a group.
pub(super) fn ambiguous_commands<'a>(text: &'a str, kinds: &[String]) -> Vec<&'a str> {
    let has_verb = |command: &str| command.split_whitespace().any(|word| VERBS.contains(&word));
    let commands = COMMAND.find_iter(text).map(|found| found.as_str());
    commands.filter(|command| has_verb(command) && has_bare_kind(command, kinds)).collect()
}

/// The same for the arguments in the source of a program that runs kubectl.
pub(super) fn ambiguous_arguments<'a>(source: &'a str, kinds: &[String]) -> Vec<&'a str> {
    let arguments = ARGUMENT.find_iter(source).map(|found| found.as_str());
    arguments.filter(|argument| has_bare_kind(argument, kinds)).collect()
}

fn has_bare_kind(command: &str, kinds: &[String]) -> bool {
    command.split([' ', '\n', ',', '=', '"', '\'', '/']).any(|word| {
        let word = word.to_lowercase();
        let (name, group) = word.split_once('.').unwrap_or((&word, ""));

        let is_kind = kinds.iter().any(|kind| kind == name.trim_end_matches('s'));
        is_kind && !group.contains("ottla.dev") && !group.contains("strimzi.io")
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_group_or_a_short_name_makes_a_command_unambiguous() {
        let kinds = ["kafkatopic".to_owned()];
        for (text, count) in [
            ("kubectl delete okc,kafkatopic --all", 1),
            ("`kubectl -n a get KafkaTopics/orders`", 1),
            ("kubectl events \\\n  --for=kafkatopic/orders", 1),
            ("kubectl explain kafkatopic.spec", 1),
            ("kubectl get kafkatopics.ottla.dev/orders okt/a kafkatopics.kafka.strimzi.io/b", 0),
            ("`kubectl get okt` lists each KafkaTopic", 0),
        ] {
            assert_eq!(ambiguous_commands(text, &kinds).len(), count, "{text}");
        }

        let source =
            r#"run(&["get", "kafkatopics", &format!("kafkatopic/{name}"), "kafkatopics.ottla.dev"])"#;
        assert_eq!(ambiguous_arguments(source, &kinds).len(), 2);
    }
}
