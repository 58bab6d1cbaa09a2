//! The files in which the images read the keys of a broker.
//!
//! A file at one of these paths is applied with its image's precedence, or is named in a problem or a warning. Where it
//! is uncertain which of two values was in force, and the wrong one would delete or expose records, the node does not start.

use std::fs::File;
use std::path::{Path, PathBuf};

use model::node_properties::Directories;
use model::properties::{self, Place, Properties, PropertiesError};

use super::configuration::{AUTHORIZER, Configuration};
use super::container::{Container, entries, may_exist};
use super::merged_file::{self, Author};
use super::volume::is_formatted;
use super::{bitnami, debezium};

/// Names the one file to read, or is `none`.
const CHOICE: &str = "OTTLA_CONFIG_FILE";
const APACHE_FILE: &str = "/mnt/shared/config/server.properties";
/// Apache Kafka's images read this only if nothing else sets a key.
const APACHE_FALLBACK: &str = "/etc/kafka/docker/server.properties";
/// wurstmeister's image and Bitnami's older ones write the variables into these.
const INSTALLED_FILES: [&str; 2] = [merged_file::PATH, "/opt/bitnami/kafka/config/server.properties"];
/// An image reads these only in another mode, or with a command that names them.
const UNCERTAIN_FILES: [&str; 9] = [
    APACHE_FALLBACK,
    "/etc/kafka/kafka.properties",
    "/etc/kafka/server.properties",
    "/etc/kafka/kraft/server.properties",
    "/opt/kafka/config/kraft/server.properties",
    "/opt/bitnami/kafka/config/kraft/server.properties",
    "/bitnami/kafka/config/kraft/server.properties",
    "/kafka/config/server.properties",
    "/kafka/config/kraft/server.properties",
];
/// Scripts and templates from which an image makes its configuration.
const GENERATORS: [&str; 6] = [
    "/etc/kafka/docker/configure",
    "/etc/kafka/docker/configureDefaults",
    "/etc/confluent/docker/configureDefaults",
    "/etc/confluent/docker/kafka.properties.template",
    "/etc/confluent/docker/kafka-propertiesSpec.json",
    "/opt/bitnami/scripts/kafka-env.sh",
];
const INIT_SCRIPTS_DIR: &str = "/docker-entrypoint-initdb.d";
/// The keys that decide which data is deleted or exposed, with Kafka's defaults.
const CRITICAL_KEYS: [(&str, &str); 8] = [
    ("log.retention.ms", ""),
    ("log.retention.minutes", ""),
    ("log.retention.hours", "168"),
    ("log.retention.bytes", "-1"),
    ("log.cleanup.policy", "delete"),
    ("offsets.retention.minutes", "10080"),
    (AUTHORIZER, ""),
    ("allow.everyone.if.no.acl.found", "false"),
];

/// Keys for the same setting, of which Kafka uses the first that is set.
const SYNONYMS: [&[&str]; 2] =
    [&["log.retention.ms", "log.retention.minutes", "log.retention.hours"], &["log.dirs", "log.dir"]];

/// Which value counts if a variable and the file set the same key.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Precedence {
    Variables,
    File,
}

struct MountedFile {
    path: PathBuf,
    precedence: Precedence,
    properties: Properties,
}

/// Merges the container's file with the keys from its variables, which `configuration` has already.
pub(super) fn apply(container: &Container, configuration: &mut Configuration) {
    match container.get(CHOICE) {
        Some("none") => return,
        Some(path) => return apply_only(&container.path(path), configuration),
        None => {}
    }

    let files = find(container, configuration);
    if let Some((first, others)) = files.split_first() {
        if first.path != container.path(APACHE_FILE) {
            first.refuse_outranked_variables(configuration);
        }
        first.merge_into(configuration);
        if first.path != container.path(APACHE_FILE) {
            keep_volume(container, configuration);
        }

        for other in others.iter().filter(|other| !other.is_part_of(first)) {
            configuration.problems.push(format!(
                "{} and {} differ; remove one, or set {CHOICE} to the one to read",
                first.path.display(),
                other.path.display()
            ));
        }
    }

    for path in UNCERTAIN_FILES.map(|path| container.path(path)) {
        let is_read = files.iter().any(|file| file.path == path);
        if !is_read && path.is_file() && merged_file::author(&path) == Author::User {
            report_unread(&path, configuration);
        }
    }
    refuse_generators(container, configuration);
}

/// Adds the keys of a file that the user has named.
pub(super) fn apply_only(path: &Path, configuration: &mut Configuration) {
    if let Some(file) = MountedFile::read(path, Precedence::Variables, configuration) {
        file.merge_into(configuration);
    }
}

fn find(container: &Container, configuration: &mut Configuration) -> Vec<MountedFile> {
    let mut candidates = vec![(container.path(APACHE_FILE), Precedence::Variables)];
    candidates.extend(bitnami::files(container).map(|path| (path, Precedence::File)));
    candidates.extend(debezium::file(container).map(|path| (path, Precedence::Variables)));

    // In Ottla's image, the two are one file.
    let mut installed = INSTALLED_FILES.map(|path| container.path(path)).to_vec();
    installed.dedup_by_key(|path| path.canonicalize().unwrap_or(path.clone()));
    let is_mounted = INSTALLED_FILES.iter().any(|path| container.is_mounted(path, path));
    for path in installed {
        // A file that is mounted by itself may be a copy of an earlier start's.
        let author = if is_mounted { Author::User } else { merged_file::author(&path) };
        match author {
            Author::Ottla => candidates.retain(|(other, _)| *other != path),
            Author::User => candidates.push((path, Precedence::Variables)),
            Author::OttlaThenUser => configuration.problems.push(format!(
                "{} has been edited, but is replaced at every start; put your keys in {APACHE_FILE} instead, or remove \
                 the file's first line to have all of it read",
                path.display()
            )),
        }
    }

    candidates.retain(|(path, _)| may_exist(path));
    let fallback = container.path(APACHE_FALLBACK);
    if candidates.is_empty() && configuration.properties.is_empty() && may_exist(&fallback) {
        candidates.push((fallback, Precedence::Variables));
    }

    let files = candidates
        .iter()
        .filter_map(|(path, precedence)| MountedFile::read(path, *precedence, configuration));
    files.filter(|file| !file.properties.is_empty()).collect()
}

impl MountedFile {
    fn read(path: &Path, precedence: Precedence, configuration: &mut Configuration) -> Option<Self> {
        match File::open(path).map_err(PropertiesError::from).and_then(properties::read) {
            Ok(properties) => Some(Self { path: path.to_owned(), precedence, properties }),
            Err(error) => {
                configuration.problems.push(format!(
                    "cannot read {}: {error}; it must be a properties file that this user can read",
                    path.display()
                ));
                configuration.is_incomplete = true;
                None
            }
        }
    }

    fn get(&self, key: &str) -> Option<&str> {
        self.properties.get(key).map(|entry| entry.value.as_str())
    }

    fn is_part_of(&self, other: &Self) -> bool {
        self.properties.keys().all(|key| self.get(key) == other.get(key))
    }

    fn merge_into(&self, configuration: &mut Configuration) {
        if self.precedence == Precedence::File {
            self.remove_overridden_variables(configuration);
        }

        for (key, entry) in &self.properties {
            if !configuration.properties.contains_key(key) {
                configuration.properties.insert(key.clone(), entry.clone());
                // The further lines of a private key would be keys, so only their places are shown.
                configuration
                    .sources
                    .insert(key.clone(), format!("{} of {}", entry.place, self.path.display()));
            }
        }
        configuration.file = Some(self.path.clone());
    }

    /// A key of the file can defeat a variable of another name. Ottla 0.3 ignored the file, so the variable may have been in force.
    fn refuse_outranked_variables(&self, configuration: &mut Configuration) {
        for keys in SYNONYMS {
            let Some(rank) = keys.iter().position(|key| configuration.get(key).is_some()) else { continue };
            let Some(stronger) = keys[..rank].iter().find(|key| self.get(key).is_some()) else { continue };

            let path = self.path.display();
            let reason = format!(
                "{stronger} in {path} would override it, which could lose records; remove one of the two"
            );
            configuration.refuse(keys[rank], &reason);
        }
    }

    /// Bitnami's image ignores the variables beside a file, and Ottla 0.3 ignored the file. Either may have used the volume.
    fn remove_overridden_variables(&self, configuration: &mut Configuration) {
        let path = self.path.display();
        let mut overridden = Vec::new();
        for (key, variable) in configuration.sources.clone() {
            let critical_default =
                CRITICAL_KEYS.iter().find(|(name, _)| *name == key).map(|(_, default)| *default);
            let Some(value) = self.get(&key).or(critical_default) else { continue };
            if configuration.get(&key).unwrap_or_default() == value {
                continue;
            }

            if critical_default.is_some() || key == "log.dirs" {
                configuration.problems.push(format!(
                    "{variable} and {path} disagree on {key}, and the wrong value could lose or expose records; set it \
                     only in the file"
                ));
            } else {
                overridden.push(variable);
            }
            configuration.take(&key);
        }

        if !overridden.is_empty() {
            configuration
                .warnings
                .push(format!("as in Bitnami's image, {path} overrides {}", overridden.join(", ")));
        }
    }
}

/// A copy of Kafka's sample file has its log directory in `/tmp`. That must not take a node away from its volume.
fn keep_volume(container: &Container, configuration: &mut Configuration) {
    let Some(key) = ["log.dirs", "log.dir"].into_iter().find(|key| configuration.get(key).is_some()) else {
        return;
    };
    let Ok(Directories { all: dirs, .. }) = Directories::read(&configuration.properties) else { return };
    if configuration.properties[key].place == Place::CommandLine || dirs.iter().any(|dir| is_formatted(dir)) {
        return;
    }

    let mut volumes = ["/bitnami/kafka/data", "/var/lib/kafka/data"].into_iter();
    if let Some(volume) = volumes.find(|dir| is_formatted(&container.path(dir))) {
        configuration.refuse(
            key,
            &format!("{key} names a new directory, but {volume} has a node's data; set it to that"),
        );
        return;
    }

    let has_volume = container.is_mounted("/bitnami/kafka/data", "/bitnami")
        || container.is_mounted("/kafka/data", "/kafka");
    if has_volume && dirs.iter().all(|dir| dir.starts_with("/tmp")) {
        configuration
            .warnings
            .push(format!("ignoring the file's {key} in /tmp, because a volume for data is mounted"));
        configuration.take(key);
    }
}

/// The file is a problem if it would change a critical key.
fn report_unread(path: &Path, configuration: &mut Configuration) {
    let Some(file) = MountedFile::read(path, Precedence::Variables, configuration) else { return };
    let is_from_variable =
        |key: &str| configuration.properties.get(key).is_some_and(|entry| entry.place == Place::CommandLine);
    let lost = CRITICAL_KEYS.iter().filter(|(key, default)| {
        let differs = |value| value != *default && Some(value) != configuration.get(key);
        file.get(key).is_some_and(differs) && !is_from_variable(key)
    });
    let lost: Vec<&str> = lost.map(|(key, _)| *key).collect();

    let path = path.display();
    if lost.is_empty() {
        configuration.warnings.push(format!("{path} is not read; to use it, set {CHOICE}={path}"));
    } else {
        configuration.problems.push(format!(
            "{path} sets {}, but is not read by default; set {CHOICE}={path}, or remove the file",
            lost.join(" and ")
        ));
    }
}

fn refuse_generators(container: &Container, configuration: &mut Configuration) {
    let mut paths = entries(&container.path(INIT_SCRIPTS_DIR));
    paths.retain(|path| path.extension().is_some_and(|extension| extension == "sh"));
    paths.extend(GENERATORS.iter().map(|path| container.path(path)).filter(|path| path.exists()));

    for path in paths {
        configuration.problems.push(format!(
            "{} may change the configuration, but Ottla runs no such script or template; set its keys as variables, and \
             remove it",
            path.display()
        ));
    }
}
