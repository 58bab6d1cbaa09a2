//! `kafka-server-stop`: signals the `ottla-broker` processes of this machine, and does not wait for them.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use clap::Parser;
use local::BROKER;
use model::node_properties;
use model::properties::Properties;
use rustix::io::Errno;
use rustix::process::{Pid, Signal, kill_process};

use super::connection::Settings;
use super::{Error, print_line};
use crate::terminal::failure::note;

const SIGNALS: [(&str, Signal); 7] = [
    ("TERM", Signal::TERM),
    ("INT", Signal::INT),
    ("KILL", Signal::KILL),
    ("HUP", Signal::HUP),
    ("QUIT", Signal::QUIT),
    ("STOP", Signal::STOP),
    ("CONT", Signal::CONT),
];

/// Stop every broker and controller on this machine, with the signal in $SIGNAL or else TERM.
#[derive(Debug, Default, Parser)]
pub struct Options {
    /// Only the nodes with this id
    #[arg(long, value_name = "ID")]
    node_id: Option<i32>,
    /// Only the nodes with exactly these roles, such as broker or broker,controller
    #[arg(long, value_name = "ROLES")]
    process_role: Option<String>,
}

/// A running `ottla-broker`.
struct Node {
    pid: Pid,
    /// Its directory in `/proc`.
    directory: PathBuf,
    arguments: Vec<String>,
}

pub fn run(options: Options) -> Result<(), Error> {
    let signal = signal(&std::env::var("SIGNAL").unwrap_or_default())?;
    if options.node_id.is_some() && options.process_role.is_some() {
        print_line(
            "When both node-id and process-role are provided, the value for node-id will take precedence",
        );
    }

    let processes = std::fs::read_dir("/proc").map_err(|error| {
        Error::failed(format!("cannot list the processes in /proc: {error}; stop {BROKER} with kill"))
    })?;
    let nodes: Vec<Node> = processes.filter_map(|entry| Node::at(entry.ok()?.path())).collect();
    if nodes.is_empty() {
        print_line("No kafka server to stop");
        return Err(Error::Exit(1));
    }

    let mut has_match = false;
    let mut failures = Vec::new();
    for node in nodes {
        let pid = node.pid.as_raw_nonzero();
        match options.selects(&node) {
            Some(false) => {}
            Some(true) => {
                has_match = true;
                let error = kill_process(node.pid, signal).err().filter(|error| *error != Errno::SRCH);
                failures.extend(error.map(|error| format!("cannot signal process {pid}: {error}")));
            }
            None => failures.push(format!("cannot read the configuration file of process {pid}")),
        }
    }

    if !failures.is_empty() {
        return Err(Error::failed(format!("{}; to stop it, run kill as its user", failures.join("; "))));
    }
    if !has_match {
        note("warning: no running node has this id or these roles; none was stopped");
    }
    Ok(())
}

fn signal(text: &str) -> Result<Signal, Error> {
    let name = if text.is_empty() { "TERM".to_owned() } else { text.to_uppercase() };
    let found = SIGNALS.iter().find(|(known, signal)| {
        *known == name.trim_start_matches("SIG") || signal.as_raw().to_string() == name
    });
    found.map(|(_, signal)| *signal).ok_or_else(|| {
        let known = SIGNALS.map(|(name, _)| name).join(", ");
        Error::failed(format!("SIGNAL={text} is not supported; use one of {known}"))
    })
}

impl Options {
    /// `None` if that depends on a configuration that cannot be read.
    fn selects(&self, node: &Node) -> Option<bool> {
        Some(match (self.node_id, &self.process_role) {
            (Some(id), _) => node_properties::node_id(&node.configuration()?).ok()?.0 == id,
            (None, Some(roles)) => {
                let properties = node.configuration()?;
                let roles: BTreeSet<&str> = roles.split(',').map(str::trim).collect();
                roles == BTreeSet::from_iter(node_properties::list(&properties, "process.roles"))
            }
            (None, None) => true,
        })
    }
}

impl Node {
    fn at(directory: PathBuf) -> Option<Self> {
        let pid = Pid::from_raw(directory.file_name()?.to_str()?.parse().ok()?)?;
        let line = std::fs::read(directory.join("cmdline")).ok()?;
        let line = String::from_utf8_lossy(&line);
        let (program, arguments) = line.split_once('\0')?;
        let arguments = arguments.split_terminator('\0').map(str::to_owned).collect();
        Path::new(program).ends_with(BROKER).then_some(Self { pid, directory, arguments })
    }

    /// Its file as the process sees it, with its overrides.
    fn configuration(&self) -> Option<Properties> {
        let (file, overrides) = file_and_overrides(&self.arguments)?;
        let base = self.directory.join(if file.starts_with('/') { "root" } else { "cwd" });
        let path = Some(base.join(file.trim_start_matches('/'))).filter(|path| path.is_file())?;
        Settings::read(Some(&path), &overrides).ok().map(Settings::into_properties)
    }
}

/// Reads the command line of `ottla-broker`.
fn file_and_overrides(arguments: &[String]) -> Option<(&str, Vec<String>)> {
    let mut file = None;
    let mut overrides = Vec::new();
    let mut words = arguments.iter().map(String::as_str);
    while let Some(word) = words.next() {
        match word.strip_prefix("--") {
            None => file = Some(word),
            Some("" | "stop-on-stdin-eof") => {}
            Some(flag) => {
                let (name, value) = flag.split_once('=').or_else(|| Some((flag, words.next()?)))?;
                overrides.extend((name == "override").then(|| value.to_owned()));
            }
        }
    }
    Some((file?, overrides))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_file_is_found_among_flags() {
        for line in ["--override=a=b -- f", "--stop-on-stdin-eof f --override a=b --worker-threads 2"] {
            let arguments: Vec<String> = line.split(' ').map(str::to_owned).collect();
            assert_eq!(file_and_overrides(&arguments), Some(("f", vec!["a=b".to_owned()])));
        }
    }

    #[test]
    fn a_signal_has_a_name_or_a_number() {
        let found = ["", "sigkill", "9", "x"].map(|text| signal(text).ok());
        assert_eq!(found, [Some(Signal::TERM), Some(Signal::KILL), Some(Signal::KILL), None]);
    }
}
