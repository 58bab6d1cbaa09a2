//! The name by which the program was called. Through a link named `kubectl-ottla`, it is the plugin `kubectl ottla`.

use std::ffi::OsString;
use std::path::Path;

const PLUGIN: &str = "kubectl ottla";

/// Whether the program runs as a plugin of kubectl.
pub fn is_plugin() -> bool {
    let program = std::env::args_os().next();
    program.is_some_and(|program| Path::new(&program).file_name().is_some_and(|name| name == "kubectl-ottla"))
}

/// The command line, with the name that usage lines show.
pub fn arguments() -> Vec<OsString> {
    let mut arguments: Vec<OsString> = std::env::args_os().collect();
    if is_plugin() {
        arguments[0] = PLUGIN.into();
    }
    arguments
}

/// Help or a hint, with its `ottla` commands as the user must type them.
pub fn with_own_name(text: &str) -> String {
    if is_plugin() { as_plugin(text) } else { text.to_owned() }
}

fn as_plugin(text: &str) -> String {
    let rename = |line: &str| {
        let command = line.trim_start_matches(' ');
        let line = match command.strip_prefix("ottla ") {
            Some(rest) => format!("{}{PLUGIN} {rest}", &line[..line.len() - command.len()]),
            None => line.to_owned(),
        };
        line.replace("| ottla ", &format!("| {PLUGIN} "))
    };
    text.split_inclusive('\n').map(rename).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_commands_are_renamed() {
        assert_eq!(
            as_plugin("Usage: kubectl ottla up\n  ottla up -d /var/ottla x\n  echo | ottla produce a\n"),
            "Usage: kubectl ottla up\n  kubectl ottla up -d /var/ottla x\n  echo | kubectl ottla produce a\n"
        );
    }
}
