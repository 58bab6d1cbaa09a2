//! Follows the advertised addresses in the pod's placement, which the operator changes while the broker runs.
//!
//! A new address is written to `server.properties` once the listener's certificate has it. The broker reads the file
//! again and registers the address. Nothing else in the file changes.

use std::net::IpAddr;
use std::path::PathBuf;
use std::time::{Duration, Instant};

use render::Placement;

use crate::configuration::{self, Configuration};
use crate::exit::FatalError;
use crate::listeners;

const POLL_INTERVAL: Duration = Duration::from_millis(250);

/// Where the addresses of a pod come from.
#[derive(Debug)]
pub struct AddressSource {
    /// The file with the placement annotation.
    pub placement: PathBuf,
    /// The pod's name.
    pub pod_name: String,
    /// The address of the Kubernetes node.
    pub host_ip: IpAddr,
}

/// The first listener that lacks the address of the pod's Kubernetes node.
pub fn awaited(configuration: &Configuration) -> Option<&str> {
    let mut listeners = configuration.placement.listeners.iter();
    listeners
        .find(|(_, placement)| placement.awaits_node_address(configuration.facts.node_id.0))
        .map(|(name, _)| name.as_str())
}

impl AddressSource {
    /// Waits until no listener is [`awaited`], or until `timeout` has passed.
    pub async fn wait(&self, configuration: &mut Configuration, timeout: Duration) -> Result<(), FatalError> {
        let started = Instant::now();
        while let Some(listener) = awaited(configuration) {
            if started.elapsed() >= timeout {
                tracing::warn!(
                    listener,
                    "the operator has not supplied the address of this Kubernetes node; advertising the host IP until it does"
                );
                break;
            }
            tokio::time::sleep(POLL_INTERVAL).await;
            // The certificate is waited for afterwards.
            self.update(configuration, /* needs_certificate */ false)?;
        }
        Ok(())
    }

    /// Keeps the addresses in the file `properties` current, forever.
    pub async fn follow(self, mut configuration: Configuration, properties: PathBuf) {
        let mut is_written = true;
        let mut has_failed = false;
        loop {
            tokio::time::sleep(POLL_INTERVAL).await;
            let outcome =
                self.update(&mut configuration, /* needs_certificate */ true).and_then(|has_changed| {
                    is_written &= !has_changed;
                    if !is_written {
                        configuration::write(&properties, &configuration.properties)?;
                        is_written = true;
                    }
                    Ok(())
                });
            if let Some(error) = outcome.as_ref().err().filter(|_| !has_failed) {
                tracing::warn!(%error, "failed to update the advertised addresses; retrying");
            }
            has_failed = outcome.is_err();
        }
    }

    /// Takes the addresses that are ready into `configuration`, and returns whether any has changed.
    fn update(&self, configuration: &mut Configuration, needs_certificate: bool) -> Result<bool, FatalError> {
        let placement: Placement = configuration::read_placement(&self.placement)?;
        let node_id = configuration.facts.node_id;
        let mut has_changed = false;
        for (name, listener_placement) in &placement.listeners {
            let facts = &configuration.facts;
            let Some(current) =
                facts.listeners.get(name).filter(|current| current.bind.port == listener_placement.port)
            else {
                continue;
            };

            let Some(address) =
                placement.advertised(listener_placement, node_id, &self.pod_name, self.host_ip)
            else {
                continue;
            };

            let is_new = address != current.advertised;
            let lacks_certificate = || listeners::lacks(&configuration.spec, facts, name, &address.host);
            if listener_placement.awaits_node_address(node_id.0)
                || (is_new && needs_certificate && lacks_certificate())
            {
                continue;
            }

            configuration.placement.listeners.insert(name.clone(), listener_placement.clone());
            if is_new {
                tracing::info!(listener = name, %address, "the listener has a new advertised address");
                configuration.set_advertised(name, address)?;
                has_changed = true;
            }
        }
        Ok(has_changed)
    }
}

#[cfg(test)]
mod tests {
    use render::{CertificateFiles, Pod};

    use super::*;

    #[test]
    fn an_address_is_advertised_only_once_the_certificate_has_it() {
        let spec = r#"{"version":2,"clusterName":"demo","roles":["broker"],"listeners":["out"],"interBrokerListener":"out","brokerCount":1,"security":{"listeners":{"out":{"tls":true}}}}"#;
        let dir = tempfile::tempdir().unwrap();
        let write = |name: &str, text: &str| std::fs::write(dir.path().join(name), text).unwrap();
        let place = |listener: &str| {
            let text = r#"{"version":3,"clusterId":"c","domain":"d","controllerPort":9090,"replicationPort":9091,"httpPort":9404,"listeners":{"out":{"port":9094,"nodePorts":{"0":30000},FIELDS}},"controllers":["demo-0.d:9090"]}"#;
            write("placement", &text.replace("FIELDS", listener));
        };
        write("spec", spec);
        place(r#""nodeAddressType":"ExternalDNS""#);
        let host_ip = "10.0.0.1".parse().unwrap();
        let source =
            AddressSource { placement: dir.path().join("placement"), pod_name: "demo-0".into(), host_ip };
        let pod = Pod {
            name: "demo-0",
            host_ip,
            log_dirs: &["/data"],
            certificates: CertificateFiles::from_dir("/c"),
        };
        let mut configuration =
            Configuration::read(&dir.path().join("spec"), &source.placement, &pod).unwrap();
        configuration.facts.listener_paths.dir = dir.path().display().to_string();
        assert_eq!(awaited(&configuration), Some("out"));
        assert!(configuration.properties.contains("=OUT://10.0.0.1:30000,"), "{}", configuration.properties);

        write("out.addresses", "10.0.0.1\n");
        for (host, address) in
            [("node.example.com", "node.example.com:30000"), ("2001:db8::1", "[2001:db8::1]:30000")]
        {
            place(&format!(r#""nodeAddressType":"ExternalDNS","addresses":{{"0":"{address}"}}"#));
            assert!(!source.update(&mut configuration, true).unwrap());
            write("out.addresses", &format!("{host}\n"));
            assert!(source.update(&mut configuration, true).unwrap());
            assert!(
                configuration.properties.contains(&format!("=OUT://{address},")),
                "{}",
                configuration.properties
            );
            assert_eq!(awaited(&configuration), None);
        }
        place(r#""addresses":{"0":"a,OTHER://b:1"}"#);
        assert!(!source.update(&mut configuration, false).unwrap());
    }
}
