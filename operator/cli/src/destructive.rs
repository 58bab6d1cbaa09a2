//! A command that can destroy something first says which cluster it acts on: a variable or the default profile may have
//! chosen another one than the user expects.

use std::sync::atomic::{AtomicBool, Ordering};

use clap::ArgMatches;
use clap::parser::ValueSource;

use crate::failure::note;

/// Each command, with the arguments of which one makes it destructive. Without any, it always is.
const COMMANDS: &[(&str, &[&str])] = &[
    ("acls remove", &[]),
    ("backups delete", &["execute"]),
    ("backups release", &[]),
    ("backups restore", &["cancel"]),
    ("backups unpin", &[]),
    ("configs delete", &[]),
    // A shorter retention deletes records.
    ("configs set", &[]),
    ("connectors offsets", &["reset", "set"]),
    ("elect", &["accept_data_loss"]),
    ("features downgrade", &[]),
    ("groups delete", &[]),
    ("groups delete-offsets", &[]),
    ("groups reset-offsets", &["execute"]),
    ("mirror fail-over", &["yes"]),
    ("mirror release", &["yes"]),
    ("nodes unregister", &[]),
    ("quorum remove-controller", &[]),
    ("quotas remove", &[]),
    ("schemas delete", &[]),
    ("tokens expire", &[]),
    ("topics alter", &[]),
    ("topics delete", &[]),
    ("topics delete-records", &["execute"]),
    ("transactions abort", &["yes"]),
    ("users delete", &[]),
];

/// Whether the command is destructive and has not shown its target yet.
static MUST_SHOW: AtomicBool = AtomicBool::new(false);

/// Remembers whether this command line is destructive.
pub fn remember(mut matches: &ArgMatches) {
    let mut path = Vec::new();
    while let Some((name, inner)) = matches.subcommand() {
        path.push(name);
        matches = inner;
    }

    let path = path.join(" ");
    let Some((_, arguments)) = COMMANDS.iter().find(|(command, _)| *command == path) else { return };
    let is_given = |id: &&str| matches.value_source(id) == Some(ValueSource::CommandLine);
    MUST_SHOW.store(arguments.is_empty() || arguments.iter().any(is_given), Ordering::Relaxed);
}

/// Prints a line such as `cluster: kafka:9092 (profile prod)` to standard error, once, if the command is destructive.
pub fn show_target(kind: &str, target: &str) {
    if MUST_SHOW.swap(false, Ordering::Relaxed) {
        note(&format!("{kind}: {}", admin::terminal::printable(target)));
    }
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory;

    use super::*;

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
    fn every_command_that_deletes_in_a_cluster_is_in_the_table() {
        let root = crate::Cli::command();
        for parent in root.get_subcommands().filter(|parent| parent.get_name() != "profiles") {
            for command in parent.get_subcommands() {
                let path = format!("{} {}", parent.get_name(), command.get_name());
                let deletes = ["delete", "remove", "reset"].iter().any(|verb| path.contains(verb));
                assert!(!deletes || COMMANDS.iter().any(|(listed, _)| *listed == path), "{path}");
            }
        }
    }
}
