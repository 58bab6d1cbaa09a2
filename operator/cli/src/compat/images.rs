//! Reads the configuration of a node as the container images of Apache Kafka, Confluent, Bitnami, Debezium and
//! wurstmeister do, for `ottla start`.
//!
//! Each step adds its problems to the configuration and goes on, so one refusal names them all.

mod bitnami;
mod bitnami_users;
pub mod configuration;
pub mod container;
mod debezium;
mod defaults;
mod files;
pub mod merged_file;
#[cfg(test)]
mod tests;
mod unknown_keys;
pub mod validation;
mod variables;
pub mod volume;
mod zookeeper;

use std::path::Path;

use configuration::Configuration;
use container::Container;

/// The node's whole configuration. With `only_file`, no other file and no variable sets a key directly.
pub fn configure(container: &mut Container, only_file: Option<&Path>) -> Configuration {
    let mut configuration = Configuration::default();
    bitnami::resolve_variables(container, &mut configuration);
    variables::read_options(container, &mut configuration);

    if let Some(path) = only_file {
        files::apply_only(path, &mut configuration);
        // Testcontainers for Go has formatted the volume by now, with a random id whatever CLUSTER_ID says.
        configuration.requires_cluster_id = false;
    } else {
        variables::read_keys(container, &mut configuration);
        files::apply(container, &mut configuration);
        variables::read_secrets(container, &mut configuration);
        bitnami::apply_extra_flags(container, &mut configuration);
    }

    // These two read keys that Kafka no longer has, so they come before the removal of those.
    debezium::apply(container, &mut configuration);
    zookeeper::replace(container, &mut configuration);
    unknown_keys::remove(&mut configuration);

    if let Err(error) = defaults::add(container, &mut configuration) {
        configuration.problems.push(error.message);
        configuration.is_incomplete = true;
    }

    // These two need the final listeners.
    bitnami::apply_security_files(container, &mut configuration);
    bitnami_users::apply(container, &mut configuration);
    configuration
}

/// Splits a variable that is given as an argument.
pub fn name_and_value(text: &str) -> Result<(String, String), &'static str> {
    let pair = text.split_once('=').filter(|(name, _)| !name.is_empty());
    pair.map(|(name, value)| (name.to_owned(), value.to_owned())).ok_or("write it as NAME=VALUE")
}
