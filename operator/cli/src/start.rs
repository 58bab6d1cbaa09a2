//! `ottla start`: a node that is configured as Apache Kafka's container image is.

mod defaults;
#[cfg(test)]
mod tests;
mod variables;
mod volume;

use std::collections::BTreeMap;
use std::io::Write;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::Command;

use clap::Args;
use credentials::JaasFile;
use env::machine::Machine;
use local::{BROKER, Program};
use model::properties::{Place, Properties, escape_value};
use server::config::Settings;

use crate::failure::{CommandError, CommandResult, note};
use crate::programs;
use variables::Configuration;

/// Where scripts for Kafka's image expect the configuration.
const MERGED_FILE: &str = "/opt/kafka/config/server.properties";
const HEADER: &str = "# ottla start replaces this file at every start.";

/// Run a broker or controller that KAFKA_* variables configure, as in Apache Kafka's image. An empty volume is formatted.
#[derive(Debug, Args)]
#[command(
    after_help = "Without variables, it is one broker on port 9092 of all addresses, with its data in /var/lib/kafka/data.

Examples:
  ottla start
  ottla start KAFKA_LOG_DIRS=data KAFKA_NUM_PARTITIONS=3"
)]
pub struct Start {
    /// Sets a variable, overriding the environment
    #[arg(value_name = "NAME=VALUE", value_parser = name_and_value)]
    variables: Vec<(String, String)>,
}

fn name_and_value(text: &str) -> Result<(String, String), &'static str> {
    let pair = text.split_once('=').filter(|(name, _)| !name.is_empty());
    pair.map(|(name, value)| (name.to_owned(), value.to_owned())).ok_or("write it as NAME=VALUE")
}

pub async fn run(env: Machine, args: Start) -> CommandResult {
    let invalid = |message: String| CommandError::new(message, "");
    // The JAAS reader and the broker take some variables from the environment themselves.
    if !args.variables.is_empty() {
        let again = |own| Command::new(own).arg0("ottla").arg("start").envs(args.variables).exec();
        let error = std::env::current_exe().map_or_else(|error| error, again);
        return Err(invalid(format!(
            "cannot run ottla with the variables: {error}; set them in the environment"
        )));
    }

    let variables = environment().map_err(invalid)?;
    let configuration = configure(&variables, Path::new("/")).map_err(invalid)?;
    configuration.warnings.iter().for_each(|warning| note(&format!("warning: {warning}")));

    let broker = Program::find(BROKER, &programs::built_in(), &|text| note(&text));
    let mut command = broker.map_err(|error| invalid(error.to_string()))?.command();
    // The volume must not be formatted for a configuration that the user will have to correct.
    let settings = Settings::from_process(&configuration.properties, None, JaasFile::from_environment());
    settings.map_err(|error| invalid(error.message.replace(&format!("{}: ", Place::CommandLine), "")))?;

    let file = write(&configuration.properties).map_err(invalid)?;
    volume::prepare(&env, &configuration, &file).await?;
    let logging = [("OTTLA_LOG_FORMAT", Some("text")), ("OTTLA_LOG", configuration.log_level)];
    let logging = logging.into_iter().filter(|(name, _)| !variables.contains_key(*name));
    command.envs(logging.filter_map(|(name, value)| Some((name, value?))));
    let error = command.env(server::READY_LINES, "true").arg(file).exec();
    Err(invalid(format!("cannot run {}: {error}", command.get_program().display())))
}

/// The node's whole configuration. Mounted files are below `root`.
fn configure(variables: &BTreeMap<String, String>, root: &Path) -> Result<Configuration, String> {
    let mut configuration = variables::read(variables, root)?;
    defaults::add(&mut configuration, root).map_err(|error| error.message)?;
    Ok(configuration)
}

fn environment() -> Result<BTreeMap<String, String>, String> {
    let mut variables = BTreeMap::new();
    for (name, value) in std::env::vars_os() {
        let name = name.to_string_lossy().into_owned();
        match value.into_string() {
            Ok(value) => drop(variables.insert(name, value)),
            Err(_) if name.starts_with("KAFKA_") || name == "CLUSTER_ID" => {
                return Err(format!("the value of {name} is not UTF-8; save the file that sets it as UTF-8"));
            }
            Err(_) => {}
        }
    }
    Ok(variables)
}

/// Writes the file for the broker. Only its owner can read it, and it replaces none that a user has written.
fn write(properties: &Properties) -> Result<PathBuf, String> {
    let mut text = format!("{HEADER}\n");
    for (key, entry) in properties {
        text += &format!("{}={}\n", escape_value(key).replace(' ', "\\ "), escape_value(&entry.untrimmed));
    }

    let write_in = |dir: &Path| {
        let mut file =
            tempfile::Builder::new().prefix("server-").suffix(".properties").tempfile_in(dir).ok()?;
        file.write_all(text.as_bytes()).ok().map(|()| file)
    };
    let usual = Path::new(MERGED_FILE);
    let is_own = !usual.exists() || std::fs::read(usual).is_ok_and(|old| old.starts_with(HEADER.as_bytes()));

    if !is_own {
        note(&format!(
            "warning: {MERGED_FILE} is not read; to use it, mount it at /{}",
            variables::MOUNTED_FILE
        ));
    }

    if is_own && usual.parent().and_then(write_in).is_some_and(|file| file.persist(usual).is_ok()) {
        return Ok(usual.to_owned());
    }

    // The second is writable in a container with a read-only root file system.
    let dirs = [std::env::temp_dir(), "/dev/shm".into()];
    dirs.iter().find_map(|dir| Some(write_in(dir)?.keep().ok()?.1)).ok_or_else(|| {
        format!("cannot write server.properties to {}; set TMPDIR to a writable directory", dirs[0].display())
    })
}
