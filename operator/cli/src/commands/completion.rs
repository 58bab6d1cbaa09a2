//! `ottla completion`: prints a shell completion script.

use crate::terminal::failure::CommandResult;
use crate::terminal::output;

/// Print a shell completion script.
#[derive(Debug, clap::Args)]
#[command(after_help = "Examples:
  ottla completion bash > /etc/bash_completion.d/ottla
  source <(ottla completion zsh)")]
pub struct Completion {
    /// The shell.
    #[arg(value_enum)]
    shell: clap_complete::Shell,
}

/// Prints the script that completes the commands of `root`.
pub fn run(args: &Completion, mut root: clap::Command) -> CommandResult {
    let mut script = Vec::new();
    clap_complete::generate(args.shell, &mut root, "ottla", &mut script);
    output::write(&String::from_utf8_lossy(&script))?;
    Ok(0)
}
