//! The first page of help, which lists the commands in groups, and the singular forms of their names.

use std::ffi::OsString;

use clap::Command;

/// Each heading, with its commands and their summaries.
const GROUPS: &[(&str, &[(&str, &str)])] = &[
    (
        "On this machine",
        &[
            ("up", "Run a cluster, or those of your manifests"),
            ("down", "Stop what `ottla up` runs"),
            ("example", "Print an example manifest"),
            ("demo", "Produce and consume a million records on a temporary broker"),
            ("console", "Open the web console for a cluster"),
            ("profiles", "Save clusters' addresses and logins"),
        ],
    ),
    (
        "Records",
        &[
            ("produce", "Write a record for each line of standard input"),
            ("consume", "Print the records of topics"),
            ("topics", "Create, list, describe, alter and delete topics"),
            ("groups", "Show groups and their lag, reset their offsets"),
            ("schemas", "List, register, check and delete schemas"),
            ("connectors", "Show and restart the connectors of Kafka Connect"),
            ("transactions", "Show transactions, abort those that hang"),
        ],
    ),
    (
        "Access",
        &[
            ("login", "Sign in at the identity provider of a profile"),
            ("logout", "Forget that sign-in"),
            ("whoami", "Show your principal, ACLs and quotas"),
            ("clients", "List the connected clients"),
            ("users", "Set, delete and list SCRAM passwords"),
            ("acls", "Add, remove and list ACLs"),
            ("quotas", "Set, remove and list client quotas"),
            ("tokens", "Manage delegation tokens"),
        ],
    ),
    (
        "Clusters",
        &[
            ("status", "Show a cluster's health and all its problems"),
            ("nodes", "List, describe and unregister nodes"),
            ("configs", "Describe, set and delete configs"),
            ("reassign", "Move partitions, or change their replication factor"),
            ("elect", "Elect the leaders of partitions"),
            ("quorum", "Describe the metadata quorum, add and remove controllers"),
            ("features", "Describe and change feature levels"),
            ("perf", "Measure throughput and latency"),
            ("cost", "Estimate the monthly bill, and what would lower it"),
            ("report", "Write an archive for a bug report"),
        ],
    ),
    (
        "Recovery",
        &[
            ("backups", "Manage recovery points, restore a topic"),
            ("mirror", "Show mirror links, fail them over"),
            ("remote", "Show tiered storage, verify and export a bucket"),
        ],
    ),
    (
        "Kubernetes and manifests",
        &[
            ("check", "Report every mistake in manifests"),
            ("plan", "Preview what a change deletes and restarts"),
            ("restart", "Restart a cluster's nodes one at a time"),
            ("import", "Convert another operator's manifests"),
            ("export", "Print any Kafka's topics, ACLs and quotas as resources"),
        ],
    ),
    (
        "One node",
        &[
            ("start", "Run a node from KAFKA_* variables, as in a container"),
            ("storage", "Format and describe log directories"),
            ("dump-log", "Print and verify log files"),
        ],
    ),
    (
        "This program",
        &[
            ("install-scripts", "Create links named after Kafka's scripts"),
            ("completion", "Print a shell completion script"),
            ("version", "Print the version"),
        ],
    ),
];

/// `root` with help that lists those commands which this build has.
pub fn with_grouped_help(root: Command) -> Command {
    let mut list = String::new();
    for (heading, commands) in GROUPS {
        list += &format!("{heading}:\n");
        for (name, summary) in commands.iter().filter(|(name, _)| root.find_subcommand(name).is_some()) {
            list += &format!("  {name:<17}{summary}\n");
        }
        list += "\n";
    }
    root.help_template(format!(
        "{{about}}\n\n{{usage-heading}} {{usage}}\n\n{list}Options:\n{{options}}{{after-help}}"
    ))
}

/// The command line with `topics` for `topic`, and so on.
///
/// These are not aliases, because an invalid command with a singular noun is explained as one of rpk.
pub fn with_plural_noun(root: &Command, mut arguments: Vec<OsString>) -> Vec<OsString> {
    if let Some(noun) = arguments.iter_mut().skip(1).find(|word| *word != "help") {
        let mut plural = noun.clone();
        plural.push("s");
        if plural != "status" && root.find_subcommand(&plural).is_some() {
            *noun = plural;
        }
    }
    arguments
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory;

    use super::*;

    #[test]
    fn every_command_is_in_one_group() {
        let root = crate::Cli::command();
        let visible = root.get_subcommands().filter(|command| !command.is_hide_set());
        let mut commands: Vec<&str> = visible.map(Command::get_name).collect();
        let mut listed: Vec<&str> =
            GROUPS.iter().flat_map(|(_, commands)| *commands).map(|(name, _)| *name).collect();

        commands.sort_unstable();
        listed.sort_unstable();
        assert_eq!(listed, commands);
    }
}
