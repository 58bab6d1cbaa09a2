//! What Ottla does only through the links that are named after Kafka's scripts.

use std::collections::VecDeque;

use super::line::Line;
use super::routes::{self, GROUPS};
use super::{is_among, split_flag};
use crate::terminal::failure::CommandError;

const CONSUMER_GROUPS: &str = "kafka-consumer-groups";

/// The first word; the words that select the action, with commas between alternatives; what it does; and the script
/// with its arguments.
#[rustfmt::skip] // a table: one row an action
const ACTIONS: &[(&str, &str, &str, &str, &str)] = &[
    (GROUPS, "--validate-regex", "validating a regular expression", CONSUMER_GROUPS, "--validate-regex REGEX"),
    ("storage", "version-mapping", "showing the feature levels of a release", "kafka-storage", "version-mapping"),
    ("storage", "feature-dependencies", "showing the dependencies of a feature", "kafka-storage",
        "feature-dependencies --feature NAME=LEVEL"),
    ("delegation-tokens", "", "this script's flags (see `ottla tokens --help`)", "kafka-delegation-tokens",
        "--bootstrap-server HOST:PORT --command-config FILE ..."),
    ("server-start", "", "starting a node from a properties file", "kafka-server-start", "FILE"),
];

/// Ottla's commands, or their first words, separated by commas; the script that does the same; and its flags that those
/// commands may lack. The first match counts.
#[rustfmt::skip] // a table: one row a script
const SCRIPTS: &[(&str, &str, &str)] = &[
    ("topics offsets", "kafka-get-offsets", "--time --topic-partitions"),
    ("topics delete-records", "kafka-delete-records", ""),
    ("topics", "kafka-topics",
        "--topic-id --replica-assignment --topics-with-overrides --if-exists --if-not-exists --exclude-internal"),
    ("produce", "kafka-console-producer",
        "--reader-config --batch-size --max-partition-memory-bytes --max-memory-bytes --timeout --request-timeout-ms \
         --retry-backoff-ms --metadata-expiry-ms --max-block-ms"),
    ("consume", "kafka-console-consumer",
        "--formatter --formatter-config --key-deserializer --value-deserializer --skip-message-on-error"),
    ("groups", CONSUMER_GROUPS, "--all-groups --export --to-current --from-file --type"),
    ("configs,quotas,users", "kafka-configs", "--add-config-file --delete-config --all"),
    ("acls", "kafka-acls", "--resource-pattern-type --idempotent"),
    ("reassign", "kafka-reassign-partitions",
        "--disable-rack-aware --additional --replica-alter-log-dirs-throttle --disallow-replication-factor-change \
         --preserve-throttles"),
];

/// The error for an action that none of Ottla's own commands has.
pub(super) fn for_action(words: &VecDeque<String>) -> Option<CommandError> {
    let first = routes::without_affixes(words.front()?);
    let has = |part: &str| {
        if part.starts_with('-') {
            words.iter().any(|word| split_flag(word).0 == part)
        } else {
            words.get(1).is_some_and(|second| second == part)
        }
    };

    if crate::compat::scripts::PERF_SCRIPTS.map(routes::without_affixes).contains(&first) {
        let message = "'ottla perf' measures producers and consumers together, on a topic that it creates";
        return Some(CommandError::usage(message, "ottla perf --help"));
    }

    // Offering the command without the topic would delete the whole group.
    if is_among(GROUPS, first) && (has("delete") || has("--delete")) && (has("--topic") || has("-t")) {
        let message = "deleting a group takes no topic; another command deletes its offsets in one";
        return Some(CommandError::usage(message, "ottla groups delete-offsets GROUP --topic TOPIC"));
    }

    let (.., action, script, arguments) = ACTIONS.iter().find(|(names, selectors, ..)| {
        is_among(names, first) && selectors.split(',').any(|selector| selector.split_whitespace().all(has))
    })?;
    let message = format!("Ottla's own commands have no equivalent of {action}: use `{script} {arguments}`");
    Some(with_link(&message, script))
}

/// The error for a command that selects topics by a regular expression. Names count only if the line `is_foreign`.
pub(super) fn for_pattern(line: &Line, is_foreign: bool) -> Option<CommandError> {
    let option = match line.path.as_str() {
        "consume" => "--include",
        "topics list" | "topics describe" | "topics alter" | "topics delete" | "topics offsets" => "--topic",
        _ => return None,
    };
    let is_pattern = |name: &&String| {
        // Commas after a colon separate partitions.
        name.contains(|character| r"*+?|[](){}^$\".contains(character))
            || name.split(':').next().is_some_and(|topic| topic.contains(','))
    };

    let flag = line
        .unsupported
        .iter()
        .find(|flag| is_among("--include --whitelist --regex", flag) || line.is_rpk && *flag == "-r");
    let what = match flag {
        Some(flag) => flag.clone(),
        None => local::shell::quote(line.names.iter().find(is_pattern).filter(|_| is_foreign)?),
    };
    let (script, _) = script_of(line)?;
    let message = format!(
        "'ottla {}' has no equivalent of {what}, because Ottla's own commands take no patterns: name each topic, or \
         give the pattern to `{script} {option}`",
        line.path
    );
    Some(with_link(&message, script))
}

/// The script that takes everything in `line` that has no equivalent.
pub(super) fn script_for_unsupported(line: &Line) -> Option<&'static str> {
    let (script, flags) = script_of(line).filter(|_| !line.is_rpk)?;
    let has_properties = is_among("produce consume", &line.path);
    let is_taken =
        |what: &String| is_among(flags, what) || has_properties && what.starts_with("the property ");
    line.unsupported.iter().all(is_taken).then_some(script)
}

fn script_of(line: &Line) -> Option<(&'static str, &'static str)> {
    let is_for_line = |commands: &str| commands.split(',').any(|command| line.path.starts_with(command));
    SCRIPTS.iter().find(|(commands, ..)| is_for_line(commands)).map(|(_, script, flags)| (*script, *flags))
}

/// An error whose `message` recommends `script`.
pub(super) fn with_link(message: &str, script: &str) -> CommandError {
    let message = format!("{message}; 'ottla install-scripts' creates the link {script}");
    CommandError::usage(message, format!("{script} --help"))
}
