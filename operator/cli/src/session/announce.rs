//! A command that changes or loads a cluster first says which one: a variable or the default profile may have chosen
//! another one than the user expects.

use std::collections::BTreeSet;
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, Ordering};

use clap::ArgMatches;
use clap::parser::ValueSource;

use crate::terminal::failure::note;

/// Each command, with the arguments of which one makes it change something. Without any, it always does.
const COMMANDS: &[(&str, &[&str])] = &[
    ("acls add", &[]),
    ("acls remove", &[]),
    ("backups create", &[]),
    ("backups delete", &["execute"]),
    ("backups pin", &[]),
    ("backups release", &[]),
    ("backups restore", &[]),
    ("backups unpin", &[]),
    ("configs delete", &[]),
    ("configs set", &[]),
    ("connectors offsets", &["reset", "set"]),
    ("connectors restart", &[]),
    // A member takes records from the rest of its group.
    ("consume", &["group", "share_group"]),
    ("elect", &[]),
    ("features downgrade", &[]),
    ("features upgrade", &[]),
    ("groups delete", &[]),
    ("groups delete-offsets", &[]),
    ("groups reset-offsets", &["execute"]),
    ("mirror fail-over", &["yes"]),
    ("mirror release", &["yes"]),
    ("nodes unregister", &[]),
    ("perf", &[]),
    ("produce", &[]),
    ("quorum add-controller", &[]),
    ("quorum remove-controller", &[]),
    ("quotas remove", &[]),
    ("quotas set", &[]),
    ("reassign cancel", &[]),
    ("reassign execute", &[]),
    // It removes the throttles.
    ("reassign verify", &[]),
    ("restart", &[]),
    ("schemas compatibility", &["set", "unset"]),
    ("schemas delete", &[]),
    ("schemas mode", &["set", "unset"]),
    ("schemas register", &[]),
    ("tokens create", &[]),
    ("tokens expire", &[]),
    ("tokens renew", &[]),
    ("topics alter", &[]),
    ("topics create", &[]),
    ("topics delete", &[]),
    ("topics delete-records", &["execute"]),
    ("transactions abort", &["yes"]),
    ("users delete", &[]),
    ("users set", &[]),
];

/// Whether this command line changes or loads a cluster.
static MUST_ANNOUNCE: AtomicBool = AtomicBool::new(false);
/// The kinds of target that have been printed. `produce` can use both a schema registry and a cluster.
static ANNOUNCED: Mutex<BTreeSet<&str>> = Mutex::new(BTreeSet::new());

/// Remembers whether this command line changes or loads a cluster.
pub fn remember(mut matches: &ArgMatches) {
    let mut path = Vec::new();
    while let Some((name, inner)) = matches.subcommand() {
        path.push(name);
        matches = inner;
    }

    let path = path.join(" ");
    let Some((_, arguments)) = COMMANDS.iter().find(|(command, _)| *command == path) else { return };
    let is_given = |id: &&str| matches.value_source(id) == Some(ValueSource::CommandLine);
    MUST_ANNOUNCE.store(arguments.is_empty() || arguments.iter().any(is_given), Ordering::Relaxed);
}

/// Prints a line such as `cluster: kafka:9092 (profile prod)` to standard error, if the command changes or loads a
/// cluster. Each `kind` is printed once.
pub fn target(kind: &'static str, target: &str) {
    if !MUST_ANNOUNCE.load(Ordering::Relaxed) {
        return;
    }

    let is_first = ANNOUNCED.lock().expect("a panic aborts the process").insert(kind);
    if is_first {
        note(&format!("{kind}: {}", admin::terminal::printable(target)));
    }
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory;

    use super::*;

    /// The last words of the commands that only read.
    const READING_VERBS: &str = "check clients describe dry-run export find-hanging get list plan plugins producers \
        report save status versions whoami";
    /// The other commands that change no cluster that a profile or a variable could have chosen. The pages of `console`
    /// show their cluster.
    const HARMLESS_COMMANDS: &[&str] = &[
        "backups copy",
        "backups verify",
        "completion",
        "console",
        "cost",
        "login",
        "logout",
        "demo",
        "down",
        "dump-log",
        "example",
        "import strimzi",
        "install-scripts",
        "mirror reverse",
        "profiles create",
        "profiles delete",
        "profiles use",
        "remote verify",
        "start",
        "storage format",
        "storage info",
        "storage random-uuid",
        "topics offsets",
        "up",
        "version",
    ];

    #[test]
    fn the_table_names_existing_commands_and_arguments() {
        let root = crate::Cli::command();
        for (path, arguments) in COMMANDS {
            let command =
                path.split(' ').fold(&root, |parent, name| parent.find_subcommand(name).expect(path));
            for id in *arguments {
                assert!(command.get_arguments().any(|argument| argument.get_id() == id), "{path}: {id}");
            }
        }
    }

    #[test]
    fn every_command_is_in_the_table_or_known_to_change_nothing() {
        let mut paths = Vec::new();
        for parent in crate::Cli::command().get_subcommands() {
            paths.extend(parent.get_subcommands().map(|command| format!("{parent} {command}")));
            if !parent.has_subcommands() {
                paths.push(parent.to_string());
            }
        }

        for path in paths {
            let only_reads = READING_VERBS.split(' ').any(|verb| path.rsplit(' ').next() == Some(verb));
            let is_harmless = only_reads || HARMLESS_COMMANDS.contains(&path.as_str());
            let is_listed = COMMANDS.iter().any(|(listed, _)| *listed == path);
            assert_ne!(is_listed, is_harmless, "{path}");
        }
    }
}
