//! Parses a script's command line. Kafka's parser accepts some forms that clap does not, so they are rewritten first.

use std::collections::BTreeSet;
use std::ffi::OsString;

use clap::error::ErrorKind;
use clap::{ArgAction, Command, Parser};

use super::{Error, KAFKA_VERSION, print_line};
use crate::terminal::failure::note;

/// Flags of Kafka 3 that bypass the brokers.
const ZOOKEEPER_FLAGS: [&str; 4] = ["zookeeper", "zk-tls-config-file", "authorizer", "authorizer-properties"];

/// The options of the script `name`.
pub fn parse<O: Parser>(name: &'static str, args: Vec<OsString>) -> Result<O, Error> {
    let mut command = O::command().name(name).bin_name(name).version(KAFKA_VERSION).max_term_width(110);
    command.build();
    // Kafka's scripts with subcommands have another parser, which shows help as a success.
    let has_subcommands = command.has_subcommands();
    if args.is_empty() {
        note(command.render_help().to_string().trim_end());
        return Err(Error::Exit(1));
    }

    let args = if has_subcommands { args } else { normalize(&command, args)? };
    let matches = command.try_get_matches_from([name.into()].into_iter().chain(args));
    matches.and_then(|matches| O::from_arg_matches(&matches)).map_err(|error| {
        let text = error.render().to_string();
        match error.kind() {
            ErrorKind::DisplayVersion => {
                print_line(KAFKA_VERSION);
                Error::Exit(0)
            }
            ErrorKind::DisplayHelp if has_subcommands => {
                print_line(text.trim_end());
                Error::Exit(0)
            }
            ErrorKind::DisplayHelp => {
                note(text.trim_end());
                Error::Exit(1)
            }
            _ => {
                let lines = text.lines().map(str::trim).take_while(|line| !line.starts_with("Usage:"));
                let is_detail = |line: &&str| !line.is_empty() && !line.starts_with("For more information");
                let details = lines.filter(is_detail).filter(|line| !line.contains("'-- -"));
                Error::usage(super::joined(details, " ").trim_start_matches("error: "))
            }
        }
    })
}

/// Rewrites `-flag` to `--flag`, attaches required values even if they start with a dash, and drops repeated switches.
/// A word that belongs to no flag is dropped as in Kafka, but with a warning.
fn normalize(command: &Command, args: Vec<OsString>) -> Result<Vec<OsString>, Error> {
    let takes_words = command.get_positionals().next().is_some();
    let mut args = args.into_iter().peekable();
    let mut normalized = Vec::new();
    let mut switches = BTreeSet::new();
    while let Some(arg) = args.next() {
        let text = arg.to_string_lossy().into_owned();
        let Some(flag) = text.strip_prefix("--").or(text.strip_prefix('-')) else {
            if takes_words {
                normalized.push(arg)
            } else if text.is_empty() {
            } else {
                note(&format!("warning: ignoring the argument '{text}', which follows no flag that takes it"))
            }
            continue;
        };

        let name = flag.split('=').next().unwrap_or(flag);
        if ZOOKEEPER_FLAGS.contains(&name) {
            return Err(Error::usage(format!(
                "--{name} is not supported, because there is no ZooKeeper; use --bootstrap-server HOST:9092"
            )));
        }

        let is_named = |known: &&clap::Arg| {
            known.get_long() == Some(name) || known.get_all_aliases().is_some_and(|all| all.contains(&name))
        };
        let Some(known) = command.get_arguments().find(is_named) else {
            normalized.push(if name.len() > 1 && !text.starts_with("--") {
                format!("-{text}").into()
            } else {
                arg
            });
            continue;
        };

        let mut long = OsString::from(if text.starts_with("--") { "" } else { "-" });
        long.push(&arg);
        let values = known.get_num_args().unwrap_or_default();
        if matches!(known.get_action(), ArgAction::SetTrue) && !switches.insert(known.get_id().clone()) {
            continue;
        }

        let is_value = |next: &OsString| values.min_values() > 0 || !next.to_string_lossy().starts_with('-');
        if let Some(value) = args.next_if(|next| values.takes_values() && name == flag && is_value(next)) {
            long.push("=");
            long.push(value);
        }
        normalized.push(long);
    }
    Ok(normalized)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[derive(Debug, Default, PartialEq, Parser)]
    struct Options {
        #[arg(long, alias = "whitelist")]
        include: Option<String>,
        #[arg(long)]
        shift_by: Option<i64>,
        #[arg(long, num_args = 0..=1, default_missing_value = "")]
        state: Option<String>,
        #[arg(long)]
        list: bool,
    }

    fn parsed(line: &str) -> Result<Options, String> {
        parse("script", line.split(' ').map(OsString::from).collect()).map_err(|error| format!("{error:?}"))
    }

    #[test]
    fn the_forms_of_kafkas_parser_are_accepted() {
        let expected = Options {
            include: Some("--a".to_owned()),
            shift_by: Some(-2),
            state: Some(String::new()),
            list: true,
        };
        assert_eq!(parsed("-whitelist --a --shift-by -2 --state --list stray -list"), Ok(expected));
        assert_eq!(parsed("--state=a=b").unwrap().state.as_deref(), Some("a=b"));
    }

    #[test]
    fn an_unsupported_flag_is_named() {
        for (line, expected) in [
            ("--list --verbose", "'--verbose'"),
            ("-verbose", "'--verbose'"),
            ("--zookeeper a:2181", "--zookeeper is not supported"),
            ("--include a --include b", "cannot be used multiple times"),
            ("--include", "a value is required"),
        ] {
            let error = parsed(line).unwrap_err();
            assert!(error.contains(expected) && !error.contains("-- -"), "{line}: {error}");
        }
    }
}
