//! `ottla start`: a node that is configured as the container images of Apache Kafka, Confluent, Bitnami, Debezium and
//! wurstmeister are.
//!
//! [`crate::compat::images`] reads that configuration. No volume is changed while it has a problem.

use std::os::unix::process::CommandExt;
use std::path::PathBuf;
use std::process::Command;

use clap::Args;
use env::machine::Machine;
use local::{BROKER, Program};

use crate::compat::images::configuration::Configuration;
use crate::compat::images::container::Container;
use crate::compat::images::{configure, merged_file, name_and_value, validation, volume};
use crate::operations::programs;
use crate::terminal::failure::{CommandError, CommandResult, note};
use crate::terminal::precheck::fail_on;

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
    /// Only check the configuration and write it to this file
    #[arg(long, value_name = "FILE")]
    write_config: Option<PathBuf>,
    /// Take the keys only from this file, such as one from --write-config
    #[arg(long, value_name = "FILE", conflicts_with = "write_config")]
    from_config: Option<PathBuf>,
}

pub async fn run(env: Machine, args: Start) -> CommandResult {
    // The JAAS reader and the broker take some variables from the environment themselves.
    if !args.variables.is_empty() {
        return Err(run_again_with_variables(args));
    }

    let mut container = Container::from_process().map_err(invalid)?;
    let mut configuration = configure(&mut container, args.from_config.as_deref());
    validation::check(&mut configuration);

    if let Some(file) = &configuration.file {
        note(&format!("read the configuration in {}", file.display()));
    }
    configuration.warnings.iter().for_each(|warning| note(&format!("warning: {warning}")));
    fail_on(configuration.problems.iter().cloned().map(invalid), "the node was not started")?;

    if let Some(path) = &args.write_config {
        merged_file::write_to(path, &configuration.properties).map_err(invalid)?;
        return Ok(0);
    }

    let mut command = broker_command(&container, &configuration)?;
    let file = merged_file::write(&configuration.properties).map_err(invalid)?;
    volume::prepare(&env, &configuration, &file).await?;
    let error = command.arg(file).exec();
    Err(invalid(format!("cannot run {}: {error}", command.get_program().display())))
}

fn broker_command(container: &Container, configuration: &Configuration) -> Result<Command, CommandError> {
    let broker = Program::find(BROKER, &programs::built_in(), &|text| note(&text));
    let mut command = broker.map_err(|error| invalid(error.to_string()))?.command();

    let logging = [("OTTLA_LOG_FORMAT", Some("text")), ("OTTLA_LOG", configuration.log_level)];
    let logging = logging.into_iter().filter(|(name, _)| !container.variables.contains_key(*name));
    command.envs(logging.filter_map(|(name, value)| Some((name, value?))));

    let ready_lines = if configuration.replaces_zookeeper { server::READY_LINES_ZOOKEEPER } else { "true" };
    command.env(server::READY_LINES, ready_lines);
    command.env("KAFKA_OPTS", &configuration.jvm_options);
    Ok(command)
}

/// Returns only if the process could not be replaced.
fn run_again_with_variables(args: Start) -> CommandError {
    let replace_process = |program| {
        let mut command = Command::new(program);
        command.arg0("ottla").arg("start").envs(args.variables);
        for (flag, path) in [("--write-config", args.write_config), ("--from-config", args.from_config)] {
            if let Some(path) = path {
                command.arg(flag).arg(path);
            }
        }
        command.exec()
    };

    let error = std::env::current_exe().map_or_else(|error| error, replace_process);
    invalid(format!("cannot run ottla with the variables: {error}; set them in the environment"))
}

fn invalid(message: String) -> CommandError {
    CommandError::new(message, "")
}
