//! The broker's own checks, made before a volume is formatted, and continued past each problem that stands alone.

use credentials::JaasFile;
use model::properties::Place;
use server::config::{Settings, UNSUPPORTED, check_value};

use super::configuration::{AUTHORIZER, Configuration};
use super::volume;
use super::zookeeper::STANDARD_AUTHORIZER;

pub fn check(configuration: &mut Configuration) {
    for (key, entry) in configuration.properties.clone() {
        if let Err(reason) = check_alone(&key, &entry.value) {
            configuration.refuse(&key, &reason);
            configuration.take(&key);
        }
    }

    if !configuration.is_incomplete {
        check_together(configuration);
        let problems = volume::problems(configuration);
        configuration.problems.extend(problems);
    }
}

fn check_alone(key: &str, value: &str) -> Result<(), String> {
    if key == AUTHORIZER && !["", STANDARD_AUTHORIZER].contains(&value) {
        return Err(format!("{key} must be {STANDARD_AUTHORIZER}, or empty; Java classes cannot be loaded"));
    }
    check_value(key, value)
}

/// The broker stops at its first error. No other key depends on a plugin, so the check is repeated without that key.
fn check_together(configuration: &mut Configuration) {
    // An error has the place of its key, so each key gets a place of its own.
    let mut properties = configuration.properties.clone();
    for (index, entry) in properties.values_mut().enumerate() {
        entry.place = Place::Line(index);
    }

    let jaas_file = JaasFile::from_jvm_options(&configuration.jvm_options);
    while let Err(error) = Settings::from_process(&properties, None, jaas_file.clone()) {
        let entry = properties.iter().find(|(_, entry)| Some(entry.place) == error.place);
        let key = entry.map(|(key, _)| key.clone()).unwrap_or_default();
        configuration.refuse(&key, &error.message);

        let is_plugin = key.ends_with(".class") || UNSUPPORTED.iter().any(|(name, _)| *name == key);
        if !is_plugin {
            return;
        }
        properties.remove(&key);
    }
}
