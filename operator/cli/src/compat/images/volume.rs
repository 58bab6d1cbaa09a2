//! Formats the log directories that are empty, and no others.

use std::net::UdpSocket;
use std::path::{Path, PathBuf};

use clap::Parser;
use env::machine::Machine;
use model::node_properties::{self, Directories, HostAndPort, Roles};
use model::properties;

use super::configuration::Configuration;
use super::container::entries;
use crate::operations::formatting::config::Config;
use crate::operations::formatting::format::{self, FormatArgs};
use crate::terminal::failure::{CommandError, note};

/// That of Kafka's image. Nodes without `CLUSTER_ID` must agree on one.
const CLUSTER_ID_DEFAULT: &str = "5L6g3nShT-eMCtK--X86sw";
const JOINS: &str = "--no-initial-controllers";

#[derive(Parser)]
struct Format {
    #[command(flatten)]
    args: FormatArgs,
}

/// The problems that show without writing to a volume.
pub fn problems(configuration: &Configuration) -> Vec<String> {
    // The broker's check reports invalid directories.
    let Ok(dirs) = Directories::read(&configuration.properties) else { return Vec::new() };
    let mut problems: Vec<String> = dirs.all.iter().filter_map(|dir| check_is_kraft(dir).err()).collect();
    if !dirs.all.iter().any(|dir| is_formatted(dir)) {
        problems.extend(quorum(configuration).err());
    }
    problems
}

/// `file` has the keys of `configuration`. Formatted directories are checked against its cluster and node.
pub async fn prepare(env: &Machine, configuration: &Configuration, file: &Path) -> Result<(), CommandError> {
    let dirs = Config::read(Some(file))?.directories(&[])?.all;
    let is_new = !dirs.iter().any(|dir| is_formatted(dir));
    for dir in dirs.iter().filter(|dir| !is_formatted(dir)) {
        check_empty(dir, !is_new && *dir == dirs[0])
            .map_err(|reason| CommandError::new(format!("cannot format {}: {reason}", dir.display()), ""))?;
    }

    let quorum = if is_new {
        quorum(configuration).map_err(|message| CommandError::new(message, ""))?
    } else {
        JOINS.to_owned()
    };
    let mut arguments = vec![
        "format".to_owned(),
        "--ignore-formatted".to_owned(),
        format!("--config={}", file.display()),
        quorum,
    ];

    let cluster_id = configuration
        .cluster_id
        .as_deref()
        .filter(|_| is_new || configuration.requires_cluster_id)
        .or(is_new.then_some(CLUSTER_ID_DEFAULT));
    arguments.extend(cluster_id.map(|id| format!("--cluster-id={id}")));

    if is_new {
        arguments
            .extend(configuration.scram_users.iter().map(|user| format!("--add-scram={}", user.expose())));
    } else if !configuration.scram_users.is_empty() {
        note("SCRAM users and passwords are those of the volume; to change one, use: ottla users set");
    }

    let Format { args } = Format::try_parse_from(arguments).map_err(|_| {
        CommandError::new(
            "KAFKA_INITIAL_CONTROLLERS must list each voter as id@host:port:directory-id",
            "ottla storage random-uuid",
        )
    })?;

    let (format, formatted) = format::apply(env, args).await.map_err(|mut failure| {
        if failure.next.starts_with("ottla storage info") {
            failure.message += "; CLUSTER_ID and KAFKA_NODE_ID must be those of the volume";
        }
        failure
    })?;

    for dir in formatted {
        note(&format!(
            "formatted {} for node {} of cluster {}",
            dir.display(),
            format.node_id,
            format.cluster_id
        ));
    }
    Ok(())
}

/// Fails for the log directory of a broker that used ZooKeeper.
pub fn check_is_kraft(dir: &Path) -> Result<(), String> {
    // Formatting reports a file that cannot be read.
    let meta =
        std::fs::File::open(dir.join("meta.properties")).ok().and_then(|file| properties::read(file).ok());
    if meta.unwrap_or_default().get("version").is_some_and(|version| version.value == "0") {
        return Err(format!(
            "the metadata of {} is in ZooKeeper; use a new volume, or first migrate this one to KRaft with Kafka 3.9",
            dir.display()
        ));
    }
    Ok(())
}

pub fn is_formatted(dir: &Path) -> bool {
    dir.join("meta.properties").exists()
}

/// With new metadata, the broker would take existing partitions for strays.
fn check_empty(dir: &Path, has_lost_metadata: bool) -> Result<(), String> {
    let is_segment = |file: &PathBuf| {
        file.extension().is_some_and(|it| it == "log")
            && file.file_stem().is_some_and(|it| it.to_string_lossy().parse::<u64>().is_ok())
    };

    for inner in entries(dir) {
        if is_formatted(&inner) {
            return Err(format!(
                "{} inside it is a log directory; set KAFKA_LOG_DIRS to that",
                inner.display()
            ));
        }
        if entries(&inner).iter().any(is_segment) {
            return Err(format!(
                "it has records in {}, but no meta.properties; restore that file, or use an empty volume",
                inner.display()
            ));
        }
    }

    if has_lost_metadata {
        return Err("it should have the metadata of the other log directories, which are in use; mount its volume, list new \
                    directories last in KAFKA_LOG_DIRS, or format it with ottla storage format".to_owned());
    }

    std::fs::create_dir_all(dir).and_then(|()| tempfile::tempfile_in(dir)).map(drop).map_err(|error| {
        format!("{}; make it writable for this user, or set KAFKA_LOG_DIRS to a volume that is", error.kind())
    })
}

/// The option of `ottla storage format` that gives a new node its voters.
pub fn quorum(configuration: &Configuration) -> Result<String, String> {
    let properties = &configuration.properties;
    if configuration.get("controller.quorum.voters").is_some()
        || node_properties::roles(properties) == Ok(Roles::Broker)
    {
        return Ok(JOINS.to_owned());
    }

    if let Some(voters) = &configuration.initial_controllers {
        return Ok(format!("--initial-controllers={voters}"));
    }

    let listeners = node_properties::endpoints(properties, "listeners").map_err(|error| error.message)?;
    // Only an address of this machine can be bound.
    let is_own = |HostAndPort { host, port }| {
        listeners.iter().any(|own| own.at.port == port) && UdpSocket::bind((host, 0)).is_ok()
    };
    let joins = configuration
        .get("controller.quorum.auto.join.enable")
        .is_some_and(|it| it.eq_ignore_ascii_case("true"));

    match node_properties::list(properties, "controller.quorum.bootstrap.servers")[..] {
        [] => Err("KAFKA_CONTROLLER_QUORUM_VOTERS is missing; list each controller in it, as ID@HOST:PORT".to_owned()),
        [only] if HostAndPort::parse(only).is_some_and(is_own) => Ok("--standalone".to_owned()),
        _ if joins => Ok(JOINS.to_owned()),
        _ => Err("a new controller needs its voters: replace KAFKA_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS with \
                  KAFKA_CONTROLLER_QUORUM_VOTERS=ID@HOST:PORT,..., set KAFKA_INITIAL_CONTROLLERS, or join a running quorum \
                  with KAFKA_CONTROLLER_QUORUM_AUTO_JOIN_ENABLE=true".to_owned()),
    }
}
