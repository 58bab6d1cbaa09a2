//! Renders the node's `server.properties` from the pod's annotations and its own name and address.

use std::path::Path;

use render::{Address, LocalFacts, NodeSpec, Placement, Pod, TokenKey, server_properties};

use crate::exit::{ExitCode, FatalError};

/// The node's configuration, derived from the pod's annotations.
#[derive(Debug)]
pub struct Configuration {
    /// The node spec annotation.
    pub spec: NodeSpec,
    /// The placement annotation.
    pub placement: Placement,
    /// The placement, resolved for this pod.
    pub facts: LocalFacts,
    /// The text of `server.properties`.
    pub properties: String,
}

/// The outcome of writing the file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Written {
    /// The file did not exist.
    New,
    /// The file already had this content.
    Same,
    /// The file had other content, which a running broker keeps using until it restarts.
    Changed,
}

impl Configuration {
    /// Reads the projected annotations and renders. Writes nothing.
    pub fn read(node_spec: &Path, placement: &Path, pod: &Pod<'_>) -> Result<Self, FatalError> {
        let invalid = |path: &Path, reason: &dyn std::fmt::Display| {
            FatalError::new(ExitCode::Configuration, format_args!("{}: {reason}", path.display()))
        };
        let spec_text = read_annotation(node_spec)?;
        let spec = NodeSpec::from_json(&spec_text).map_err(|error| invalid(node_spec, &error))?;
        let placement_path = placement;
        let placement = read_placement(placement)?;

        let mut facts = placement.local_facts(pod).map_err(|error| invalid(placement_path, &error))?;
        if spec.security.delegation_tokens {
            let path = facts.listener_paths.token_key();
            let bytes = std::fs::read(&path).map_err(|error| invalid(path.as_ref(), &error))?;
            let unusable = || invalid(path.as_ref(), &"it holds no key: see the status of the KafkaCluster");
            facts.token_key = Some(TokenKey::parse(&bytes).ok_or_else(unusable)?);
        }

        let properties = server_properties(&spec, &facts).map_err(|error| invalid(placement_path, &error))?;
        Ok(Self { spec, placement, facts, properties })
    }

    /// Sets `broker.rack`, and renders the properties again.
    pub fn set_rack(&mut self, rack: String) -> Result<(), FatalError> {
        self.facts.rack = Some(rack);
        self.render()
    }

    /// Sets the advertised address of a listener, and renders the properties again.
    pub fn set_advertised(&mut self, listener: &str, address: Address) -> Result<(), FatalError> {
        if let Some(listener) = self.facts.listeners.get_mut(listener) {
            listener.advertised = address;
        }
        self.render()
    }

    fn render(&mut self) -> Result<(), FatalError> {
        self.properties = server_properties(&self.spec, &self.facts)
            .map_err(|error| FatalError::new(ExitCode::Configuration, error))?;
        Ok(())
    }
}

/// Reads the projected placement annotation.
pub fn read_placement(path: &Path) -> Result<Placement, FatalError> {
    Placement::from_json(&read_annotation(path)?).map_err(|error| {
        FatalError::new(ExitCode::Configuration, format_args!("{}: {error}", path.display()))
    })
}

fn read_annotation(path: &Path) -> Result<String, FatalError> {
    let invalid = |reason: &dyn std::fmt::Display| {
        FatalError::new(ExitCode::Configuration, format_args!("{}: {reason}", path.display()))
    };
    let text = std::fs::read_to_string(path).map_err(|error| invalid(&error))?;
    // An annotation that a pod does not have is projected as an empty file.
    if text.trim().is_empty() {
        return Err(invalid(
            &"the pod lacks this annotation: delete the pod, so that its StatefulSet recreates it",
        ));
    }
    Ok(text)
}

/// Replaces the file atomically, unless it already has this content.
pub fn write(path: &Path, text: &str) -> Result<Written, FatalError> {
    let written = match std::fs::read(path) {
        Ok(old) if old == text.as_bytes() => return Ok(Written::Same),
        Ok(_) => Written::Changed,
        Err(_) => Written::New,
    };
    let new = path.with_extension("properties.new");
    std::fs::write(&new, text).and_then(|()| std::fs::rename(&new, path)).map_err(|error| {
        FatalError::new(ExitCode::Other, format_args!("cannot write {}: {error}", path.display()))
    })?;
    Ok(written)
}

#[cfg(test)]
mod tests {
    use render::CertificateFiles;

    use super::*;

    const SPEC: &str = r#"{"version":1,"clusterName":"demo","roles":["broker","controller"],"listeners":["a"],"interBrokerListener":"a","brokerCount":1}"#;
    const PLACEMENT: &str = r#"{"version":3,"clusterId":"c","domain":"d","controllerPort":9090,"replicationPort":9091,"httpPort":9404,"listeners":{"a":{"port":9092}},"controllers":["demo-0.d:9090"]}"#;

    fn read(spec: &str, placement: &str, pod: &str) -> Result<Configuration, FatalError> {
        let dir = tempfile::tempdir().unwrap();
        let spec_file = dir.path().join("node-spec");
        let placement_file = dir.path().join("placement");
        std::fs::write(&spec_file, spec).unwrap();
        std::fs::write(&placement_file, placement).unwrap();
        let certificates = CertificateFiles::from_dir("/certificates");
        let host_ip = "10.0.0.1".parse().unwrap();
        let pod = Pod { name: pod, host_ip, log_dirs: &["/data"], certificates };
        Configuration::read(&spec_file, &placement_file, &pod)
    }

    #[test]
    fn errors_name_their_file() {
        for (spec, placement, pod, expected) in [
            ("", PLACEMENT, "demo-0", "node-spec: the pod lacks this annotation"),
            ("{", PLACEMENT, "demo-0", "node-spec: not a node spec: "),
            (SPEC, "", "demo-0", "placement: the pod lacks this annotation"),
            (SPEC, r#"{"version":9}"#, "demo-0", "placement: placement version 9 is newer"),
            (SPEC, PLACEMENT, "demo", "placement: the pod's name 'demo'"),
            (&SPEC.replace(r#"["a"]"#, r#"["b"]"#), PLACEMENT, "demo-0", "the address of listener 'b'"),
        ] {
            let failure = read(spec, placement, pod).unwrap_err();
            assert_eq!(failure.code, ExitCode::Configuration, "{failure}");
            assert!(failure.to_string().contains(expected), "{failure}");
        }
    }

    #[test]
    fn the_file_is_written_only_when_its_content_differs() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("server.properties");
        for (text, expected) in [("a", Written::New), ("a", Written::Same), ("b", Written::Changed)] {
            assert_eq!(write(&path, text).unwrap(), expected);
            assert_eq!(std::fs::read_to_string(&path).unwrap(), text);
        }
        assert_eq!(std::fs::read_dir(dir.path()).unwrap().count(), 1, "a temporary file was left behind");
        assert!(write(&dir.path().join("none/server.properties"), "a").is_err());
    }
}
