//! The commands and options that a build without all features lacks, as that of `cargo demo` does.

use clap::error::ContextKind;

use crate::terminal::failure::CommandError;

/// The README's command that installs the whole program.
pub const INSTALL: &str = "cargo install --locked --profile local --path operator/cli";

/// Whether this build has each feature, and the words of the command line that need it.
const FEATURES: [(bool, &[&str]); 9] = [
    (cfg!(feature = "connectors"), &["connectors"]),
    (cfg!(feature = "console"), &["console", "--where"]),
    (cfg!(feature = "dump-log"), &["dump-log"]),
    (cfg!(feature = "import"), &["import"]),
    (cfg!(feature = "perf"), &["perf"]),
    (cfg!(feature = "remote"), &["remote", "backups"]),
    (cfg!(feature = "report"), &["report"]),
    (cfg!(feature = "review"), &["check", "--fail-on"]),
    (
        cfg!(feature = "schemas"),
        &[
            "schemas",
            "--decode",
            "--schema-registry",
            "--key-schema",
            "--value-schema",
            "--key-message",
            "--value-message",
        ],
    ),
];

/// Explains a usage error that is caused by a missing feature.
pub fn explain(error: &clap::Error) -> Option<CommandError> {
    let word = error.get(ContextKind::InvalidSubcommand).or(error.get(ContextKind::InvalidArg))?.to_string();
    FEATURES
        .iter()
        .any(|(is_built, words)| !is_built && words.contains(&word.as_str()))
        .then(|| not_built(&word))
}

/// The error for a command or an option that this build lacks.
pub fn not_built(word: &str) -> CommandError {
    CommandError::usage(
        format!("'{word}' is not part of this build, which omits it to compile sooner"),
        INSTALL,
    )
}

#[cfg(test)]
mod tests {
    #[test]
    fn the_install_command_is_the_readmes() {
        let readme = std::fs::read_to_string("../../README.md").unwrap();
        assert!(readme.lines().any(|line| line.starts_with(super::INSTALL)));
    }
}
