//! Reads the file of a mirror worker.

use super::resource::check_spec;
use super::{FileError, ManifestFile, Place};
use crate::mirror_worker::{SCHEMA, WorkerConfig};
use crate::schema::schema_violations;
use crate::yaml::{self, LIMITS};

impl ManifestFile {
    /// Parses and validates the file as the configuration of `ottla-mirror`. The returned `Place` locates later errors.
    ///
    /// # Errors
    /// All errors in the file.
    pub fn parse_worker_config(&self) -> Result<(WorkerConfig, Place), Vec<FileError>> {
        let error = |line, message| vec![FileError { file: self.name.clone(), line, field: None, message }];
        let mut nodes =
            yaml::documents(&self.bytes, LIMITS).map_err(|yaml| error(yaml.line, yaml.message))?;
        nodes.retain(|node| !node.is_null());

        let count = nodes.len();
        let (Some(node), 1) = (nodes.pop(), count) else {
            let message =
                format!("found {count} YAML documents; write one, with name, source, target and mode");
            return Err(error(1, message));
        };

        let place = Place { file: self.name.as_str().into(), node };
        if place.node.get("apiVersion").is_some() {
            let message = "this is a Kubernetes manifest: give it to 'kubectl apply' or 'ottla up'; a worker's file \
                           has name, source, target and mode at the top";
            return Err(vec![place.error_at("apiVersion", message)]);
        }

        check_spec(&place, &place.node, "")?;
        let value = place.node.to_json();
        let violations = schema_violations(&SCHEMA, "", &value);
        if !violations.is_empty() {
            return Err(place.errors(violations));
        }

        let config: WorkerConfig =
            serde_json::from_value(value).map_err(|error| vec![place.error_at("", error.to_string())])?;
        let violations = config.violations();
        if violations.is_empty() { Ok((config, place)) } else { Err(place.errors(violations)) }
    }
}
