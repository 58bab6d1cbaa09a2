//! Which of Ottla's commands does what a command of Kafka's scripts or of rpk does.

use std::collections::VecDeque;

use clap::Command;

use super::is_among;

const TOPICS: &str = "topics topic";
pub(super) const GROUPS: &str = "groups group consumer-groups consumer-group";
const ACLS: &str = "acls acl";
const REASSIGN: &str = "reassign reassign-partitions";

/// The first word, what follows it, and the words that replace both. A flag may be anywhere. The first match counts.
#[rustfmt::skip] // a table: one row a route
const ROUTES: &[(&str, &str, &str)] = &[
    (TOPICS, "produce", "produce"),
    (TOPICS, "consume", "consume"),
    (TOPICS, "describe -p", "topics offsets"),
    (TOPICS, "describe --print-partitions", "topics offsets"),
    (TOPICS, "ls", "topics list"),
    (TOPICS, "add-partitions", "topics alter"),
    (TOPICS, "alter-config", "topics alter"),
    (TOPICS, "trim-prefix", "topics delete-records"),
    (TOPICS, "trim", "topics delete-records"),
    (TOPICS, "--create", "topics create"),
    (TOPICS, "--list", "topics list"),
    (TOPICS, "--describe", "topics describe"),
    (TOPICS, "--alter", "topics alter"),
    (TOPICS, "--delete", "topics delete"),
    (TOPICS, "", "topics"),
    ("console-producer producer", "", "produce"),
    ("console-consumer consumer", "", "consume"),
    ("get-offsets", "", "topics offsets"),
    ("delete-records", "", "topics delete-records"),
    (GROUPS, "ls", "groups list"),
    (GROUPS, "seek", "groups reset-offsets"),
    (GROUPS, "--list", "groups list"),
    (GROUPS, "--describe", "groups describe"),
    (GROUPS, "--delete", "groups delete"),
    (GROUPS, "--delete-offsets", "groups delete-offsets"),
    (GROUPS, "offset-delete", "groups delete-offsets"),
    (GROUPS, "--reset-offsets", "groups reset-offsets"),
    (GROUPS, "", "groups"),
    ("configs config", "", "configs"),
    (ACLS, "user create", "users set"),
    (ACLS, "user", "users"),
    (ACLS, "create", "acls add"),
    (ACLS, "delete", "acls remove"),
    (ACLS, "--add", "acls add"),
    (ACLS, "--remove", "acls remove"),
    (ACLS, "--list", "acls list"),
    (ACLS, "", "acls"),
    ("security", "acl create", "acls add"),
    ("security", "acl delete", "acls remove"),
    ("security", "acl", "acls"),
    ("security", "user create", "users set"),
    ("security", "user update", "users set"),
    ("security", "user", "users"),
    ("user users", "create", "users set"),
    ("user", "", "users"),
    ("quota", "", "quotas"),
    ("cluster", "info", "nodes list"),
    ("cluster", "metadata", "nodes list"),
    ("cluster", "logdirs describe", "nodes list"),
    ("cluster", "health", "status"),
    ("cluster", "status", "status"),
    ("cluster", "cluster-id", "status"),
    ("cluster", "unregister", "nodes unregister"),
    ("cluster", "config get", "configs describe broker default --all"),
    ("cluster", "config set", "configs set broker default"),
    ("cluster", "config", "configs"),
    ("cluster", "quotas alter --add", "quotas set"),
    ("cluster", "quotas alter --delete", "quotas remove"),
    ("cluster", "quotas alter", "quotas set"),
    ("cluster", "quotas describe", "quotas list"),
    ("cluster", "quotas", "quotas"),
    ("cluster", "partitions list", "topics describe"),
    ("cluster", "partitions move", "reassign execute"),
    ("cluster", "partitions move-status", "reassign status"),
    ("cluster", "partitions", "reassign"),
    ("container", "start", "up"),
    ("cluster", "txn describe-producers", "transactions producers"),
    ("cluster", "txn", "transactions"),
    ("cluster node broker brokers", "", "nodes"),
    ("log-dirs", "--describe", "nodes list"),
    ("broker-api-versions", "", "nodes list"),
    (REASSIGN, "--generate", "reassign plan"),
    (REASSIGN, "--execute", "reassign execute"),
    (REASSIGN, "--verify", "reassign verify"),
    (REASSIGN, "--cancel", "reassign cancel"),
    (REASSIGN, "--list", "reassign status"),
    (REASSIGN, "", "reassign"),
    ("leader-election", "", "elect"),
    ("metadata-quorum", "", "quorum"),
    ("features feature", "disable", "features downgrade"),
    ("feature", "", "features"),
    ("transactions transaction", "describe-producers", "transactions producers"),
    ("transaction", "", "transactions"),
];

/// Whether the command is rpk's, where some short flags have another meaning.
pub(super) fn is_rpk(words: &VecDeque<String>) -> bool {
    words.front().is_some_and(|first| is_among("topic group acl security cluster container", first))
}

/// Replaces the command at the start of `words` with Ottla's. Returns whether that has changed it.
pub(super) fn rewrite(words: &mut VecDeque<String>, root: &Command) -> bool {
    let typed = words.clone();
    let Some(first) = words.pop_front() else { return false };
    let first = without_affixes(&first);
    let second = words.front().map_or("", String::as_str);
    let is_native =
        root.find_subcommand(first).is_some_and(|command| command.find_subcommand(second).is_some());
    let mut routes = ROUTES.iter().filter(|(names, ..)| !is_native && is_among(names, first));
    let route = routes.find_map(|(_, selector, command)| Some((without(words, selector)?, *command)));
    let (rest, command) = route.unwrap_or((words.clone(), first));
    *words = command.split(' ').map(str::to_owned).chain(rest).collect();
    *words != typed
}

/// `topics` for `kafka-topics.sh`.
pub(super) fn without_affixes(script: &str) -> &str {
    script.trim_start_matches("kafka-").trim_end_matches(".sh")
}

/// `words` without `selector`, if they have it.
fn without(words: &VecDeque<String>, selector: &str) -> Option<VecDeque<String>> {
    let mut rest = words.clone();
    for part in selector.split_whitespace() {
        let index =
            rest.iter().position(|word| word == part).filter(|index| *index == 0 || part.starts_with('-'))?;
        rest.remove(index);
    }
    Some(rest)
}
