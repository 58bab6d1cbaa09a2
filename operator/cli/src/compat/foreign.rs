//! Command lines of Kafka's scripts and of rpk, typed at `ottla`. They are not run, because the tools' defaults differ:
//! the error shows the same command in Ottla's form.
//!
//! [`routes`] finds the command, [`entities`] reorders the arguments of `kafka-configs`, and [`flags`] converts each flag.
//! [`links`] names the script for what Ottla's own commands cannot do.

mod entities;
mod flags;
mod line;
mod links;
mod properties;
mod routes;
#[cfg(test)]
mod tests;
mod values;

use std::collections::VecDeque;

use clap::Command;
use clap::error::ErrorKind;

use crate::terminal::failure::{self, CommandError};
use line::Line;
use local::shell;

/// The flags that may come before the command. Each has a value.
const CONNECTION_FLAGS: &str = "--bootstrap-server -b --broker-list --brokers --bootstrap-controller --zookeeper \
    --command-config --profile --request-timeout -X";

/// The error for `arguments` that clap has refused, without the program's name. `None` if they are not another tool's.
/// `root` is the definition of Ottla's own commands.
pub fn explain(arguments: &[String], mut root: Command) -> Option<CommandError> {
    root.build();
    let mut words = with_connection_last(arguments);
    if let Some(failure) = links::for_action(&words) {
        return Some(failure);
    }

    let is_rpk = routes::is_rpk(&words);
    let is_routed = routes::rewrite(&mut words, &root) | entities::rewrite(&mut words);
    let mut path = Vec::new();
    let mut command = &root;
    while let Some(next) = words.front().and_then(|word| command.find_subcommand(word)) {
        path.push(next.get_name());
        command = next;
        words.pop_front();
    }

    let name = format!("ottla {}", path.join(" "));
    let help = format!("{name} --help");
    if command.has_subcommands() {
        let has_flag = words.front().is_some_and(|word| is_flag(word));
        let names: Vec<&str> =
            command.get_subcommands().map(Command::get_name).filter(|name| *name != "help").collect();
        let message = format!("'{name}' needs one of these commands first: {}", names.join(", "));
        return (!path.is_empty() && (is_routed || has_flag)).then(|| CommandError::usage(message, help));
    }

    let mut line = Line::new(&path, command, is_rpk);
    let is_converted = flags::convert(words, &mut line) || is_routed;
    if let Some(failure) = links::for_pattern(&line, is_converted) {
        return Some(failure);
    }

    let script = links::script_for_unsupported(&line);
    let is_converted = is_converted || script.is_some() && !line.unsupported.is_empty();
    let words = line.words();
    let refusal = root.clone().try_get_matches_from(&words).err();
    let refusal = refusal.filter(|error| error.kind() != ErrorKind::DisplayHelp && !line.has_placeholder);
    if !is_converted && (refusal.is_some() || !line.unsupported.is_empty()) {
        return None;
    }

    let form = shell::join(&words);
    let remarks = line.remarks.iter().flat_map(|remark| ["; ", remark]).collect::<String>();
    let refused = |message: String, script: Option<&str>| match script {
        Some(script) => links::with_link(&format!("{message}; {script} takes Kafka's flags"), script),
        None => CommandError::usage(message, &help),
    };

    // A command that would do something else than the one that was typed is not offered for pasting.
    Some(match (&line.unsupported[..], refusal) {
        ([], None) => CommandError::usage(format!("Ottla writes this command differently{remarks}"), form),
        ([], Some(error)) => {
            let reason = failure::from_usage(&error.render().to_string(), &name).message;
            let message = format!("Ottla's form is `{form}`, but: {reason}{remarks}");
            // Such as a second group or topic, where Ottla's command takes one.
            refused(message, script.filter(|_| error.kind() == ErrorKind::UnknownArgument))
        }
        (unsupported, _) => {
            let message = format!(
                "'{name}' has no equivalent of {}{remarks}; the rest is `{form}`",
                unsupported.join(", ")
            );
            refused(message, script)
        }
    })
}

/// Moves the connection flags behind the command, where Ottla expects them.
fn with_connection_last(arguments: &[String]) -> VecDeque<String> {
    let mut words = VecDeque::new();
    let mut connection = Vec::new();
    let mut arguments = arguments.iter().cloned();
    while let Some(word) = arguments.next() {
        if !is_among(CONNECTION_FLAGS, split_flag(&word).0) {
            words.push_back(word);
            continue;
        }
        let value = if split_flag(&word).1.is_none() { arguments.next() } else { None };
        connection.extend([word].into_iter().chain(value));
    }

    words.extend(connection);
    words
}

/// Whether `word` is a flag, and neither `-` nor a negative number.
fn is_flag(word: &str) -> bool {
    word.strip_prefix('-')
        .is_some_and(|rest| rest.starts_with(|first: char| first == '-' || first.is_ascii_alphabetic()))
}

/// The flag and the attached value of `--topic=a` or `-p3`.
fn split_flag(word: &str) -> (&str, Option<&str>) {
    if word.starts_with("--") {
        return word.split_once('=').map_or((word, None), |(flag, value)| (flag, Some(value)));
    }
    if is_flag(word) && word.len() > 2 {
        (&word[..2], Some(word[2..].trim_start_matches('=')))
    } else {
        (word, None)
    }
}

/// Whether `word` is in a list that is separated by spaces.
fn is_among(list: &str, word: &str) -> bool {
    list.split_whitespace().any(|one| one == word)
}
