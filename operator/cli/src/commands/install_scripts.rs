//! `ottla install-scripts`: creates the links through which the program acts as Kafka's scripts.

use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use clap::Args;

use crate::terminal::failure::{CommandError, CommandResult, note};
use crate::terminal::output::counted;
use crate::terminal::precheck::fail_on;

/// Create links named after Kafka's scripts, such as kafka-topics.sh, and the link kubectl-ottla.
#[derive(Debug, Args)]
#[command(after_help = "Through such a link, ottla takes that script's flags and prints what it prints.

Examples:
  ottla install-scripts
  ottla install-scripts ~/.local/bin")]
pub struct InstallScripts {
    /// Where to create the links [default: the directory of this program]
    directory: Option<PathBuf>,
    /// Replace files that have the same names, such as Apache Kafka's own scripts
    #[arg(long)]
    force: bool,
}

pub fn run(args: &InstallScripts) -> CommandResult {
    let program = std::env::current_exe().map_err(|error| {
        CommandError::new(format!("cannot find this program's path: {error}"), "which ottla")
    })?;
    let own_directory = program.parent().unwrap_or(Path::new("/"));
    let directory = args.directory.as_deref().unwrap_or(own_directory);
    let cannot = |action: &str, path: &Path, error: std::io::Error| {
        CommandError::new(
            format!("cannot {action} {}: {error}", path.display()),
            "ottla install-scripts DIRECTORY",
        )
    };
    std::fs::create_dir_all(directory).map_err(|error| cannot("create the directory", directory, error))?;
    // A relative link keeps working when the directory is moved or mounted elsewhere.
    let is_beside = directory.canonicalize().is_ok_and(|directory| directory == own_directory);
    let target = program.file_name().filter(|_| is_beside).map_or(program.as_path(), Path::new);

    let scripts = crate::compat::scripts::SCRIPTS
        .iter()
        .flat_map(|(name, _)| [(*name).to_owned(), format!("{name}.sh")]);
    let paths = scripts.chain(["kubectl-ottla".to_owned()]).map(|name| directory.join(name));
    let missing: Vec<PathBuf> =
        paths.filter(|path| path.canonicalize().ok().as_ref() != Some(&program)).collect();
    let taken = missing.iter().filter(|path| !args.force && path.symlink_metadata().is_ok()).map(|path| {
        let message = format!("{} exists and is not a link to this program", path.display());
        CommandError::new(message, "ottla install-scripts DIRECTORY, or add --force to replace it")
    });
    fail_on(taken, "no link was created")?;
    for path in &missing {
        match std::fs::remove_file(path) {
            Err(error) if error.kind() != ErrorKind::NotFound => return Err(cannot("replace", path, error)),
            _ => std::os::unix::fs::symlink(target, path).map_err(|error| cannot("create", path, error))?,
        }
    }
    note(&format!("created {} in {}", counted(missing.len(), "link"), directory.display()));
    Ok(0)
}
