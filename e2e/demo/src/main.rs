//! `cargo demo`: chooses what cargo builds, which an alias cannot do by its arguments. The local demo needs only a part
//! of `ottla`; the one on Kubernetes needs the harness and all programs.

#![expect(clippy::print_stdout, clippy::print_stderr, reason = "this is a command")]

use std::os::unix::process::CommandExt;
use std::process::{Command, ExitCode};

const HELP: &str = "Start the quickstart, produce and consume records, and report what that took

Usage: cargo demo [OPTIONS]

Options:
      --keep                       Keep the cluster running until Ctrl-C
      --records <N>                How many records, without the options below [default: 1000000]
      --kubernetes                 Run on the Kubernetes cluster of the current kubeconfig, or boot one
      --image <REGISTRY/NAME:TAG>  With --kubernetes: Ottla's image, in a registry that the cluster can reach
      --programs <DIR>             Take Ottla's programs from this directory instead of building them
  -h, --help                       Print help";

const LOCAL: &str = "run --profile demo --package ottla-cli --no-default-features --features broker -- demo";
const HARNESS: &str = "run --bin ottla-e2e -- demo";

fn main() -> ExitCode {
    // A mistake is reported before the build, which takes minutes.
    let mut command = LOCAL;
    let mut words = std::env::args_os().skip(1);
    while let Some(word) = words.next() {
        match word.to_string_lossy().as_ref() {
            "-h" | "--help" => {
                println!("{HELP}");
                return ExitCode::SUCCESS;
            }
            "--keep" | "--" => {}
            "--records" if words.next().is_some() => {}
            word if word.starts_with("--records=") => {}
            "--kubernetes" => command = HARNESS,
            "--image" | "--programs" if words.next().is_some() => command = HARNESS,
            word if word.starts_with("--image=") || word.starts_with("--programs=") => command = HARNESS,
            word => {
                eprintln!("error: unknown or incomplete option '{word}'\n\n{HELP}");
                return ExitCode::from(2);
            }
        }
    }

    let mut cargo = Command::new(std::env::var_os("CARGO").unwrap_or_else(|| "cargo".into()));
    cargo.args(command.split(' ')).args(std::env::args_os().skip(1).filter(|word| word != "--"));
    if command == LOCAL {
        // Leaves out AWS-LC's largest tables and assembly files.
        cargo.env("AWS_LC_SYS_SMALL", "1");
    }

    // `cargo run` set these. Build scripts that watch them would run again after each build from a shell.
    for (name, _) in std::env::vars_os() {
        if name
            .to_str()
            .is_some_and(|name| name.starts_with("CARGO_PKG_") || name.starts_with("CARGO_MANIFEST_"))
        {
            cargo.env_remove(name);
        }
    }

    eprintln!("error: cannot run `cargo {command}`: {}", cargo.exec());
    ExitCode::FAILURE
}
