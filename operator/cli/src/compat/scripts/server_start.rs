//! `kafka-server-start`: becomes `ottla-broker`, or starts it in the background.

use std::ffi::OsString;
use std::os::unix::process::CommandExt;
use std::path::PathBuf;
use std::process::Stdio;

use clap::Parser;
use local::{BROKER, Program};

use super::Error;
use crate::operations::programs;
use crate::terminal::failure::note;

/// Run a broker or controller.
#[derive(Debug, Parser)]
pub struct Options {
    /// Run in the background, with the output in $LOG_DIR/kafkaServer.out; LOG_DIR defaults to ./logs
    #[arg(long)]
    daemon: bool,
    /// The node's configuration
    #[arg(value_name = "server.properties")]
    properties: PathBuf,
    /// Sets a key, overriding the file; may be repeated
    #[arg(long = "override", value_name = "KEY=VALUE")]
    overrides: Vec<String>,
}

pub fn run(name: &str, options: Options) -> Result<(), Error> {
    let broker = Program::find(BROKER, &programs::built_in(), &|text| note(&text));
    let mut command = broker.map_err(|error| Error::failed(error.to_string()))?.command();
    let broker = PathBuf::from(command.get_program());

    // By the first part the broker knows to exit 1 for every error, and by the second `ottla` knows to be the broker.
    command.arg0(format!("{name}/{BROKER}"));
    for pair in &options.overrides {
        command.arg(format!("--override={pair}{}", if pair.contains('=') { "" } else { "=" }));
    }

    command.arg("--").arg(&options.properties);
    let cannot_run = |error| Error::failed(format!("cannot run {}: {error}", broker.display()));
    if !options.daemon {
        return Err(cannot_run(command.exec()));
    }

    let directory = PathBuf::from(
        std::env::var_os("LOG_DIR").filter(|dir| !dir.is_empty()).unwrap_or(OsString::from("logs")),
    );
    let path = directory.join("kafkaServer.out");
    let log = std::fs::create_dir_all(&directory).and_then(|()| std::fs::File::create(&path));
    let (stdout, stderr) = log.and_then(|log| Ok((log.try_clone()?, log))).map_err(|error| {
        Error::failed(format!(
            "cannot create {}: {error}; set LOG_DIR to a writable directory",
            path.display()
        ))
    })?;

    // In a process group of its own, it gets no signals from the terminal.
    let child = command
        .stdin(Stdio::null())
        .stdout(stdout)
        .stderr(stderr)
        .process_group(0)
        .spawn()
        .map_err(cannot_run)?;

    note(&format!(
        "started ottla-broker with process id {}; its output is in {}",
        child.id(),
        path.display()
    ));
    Ok(())
}
