//! More listeners for a broker under test, and the settings that secure them.

use std::collections::BTreeMap;
use std::net::{Ipv4Addr, SocketAddr};

use anyhow::Result;

use super::Volume;
use crate::harness::host::port::Port;

/// The password of every user.
pub const PASSWORD: &str = "secret";

/// Turns authorization on. The harness and the node itself connect without a login, and so are super users.
pub const AUTHORIZER: [(&str, &str); 2] = [
    ("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer"),
    ("super.users", "User:ANONYMOUS;User:admin"),
];

/// Listeners beside a volume's `PLAINTEXT` and `CONTROLLER`. Those whose names end in `CONTROLLER` are the controller's.
#[derive(Debug)]
pub struct Listeners {
    /// The security protocol and the port, by name.
    by_name: BTreeMap<&'static str, (&'static str, Port)>,
    settings: Vec<(String, String)>,
}

impl Listeners {
    /// Reserves a port for each name with its security protocol.
    pub fn reserve(listeners: &[(&'static str, &'static str)]) -> Result<Listeners> {
        let reserve = |&(name, protocol)| Ok((name, (protocol, Port::reserve()?)));
        Ok(Listeners { by_name: listeners.iter().map(reserve).collect::<Result<_>>()?, settings: Vec::new() })
    }

    pub fn address(&self, name: &str) -> SocketAddr {
        (Ipv4Addr::LOCALHOST, self.by_name[name].1.number()).into()
    }

    pub fn protocol(&self, name: &str) -> &'static str {
        self.by_name[name].0
    }

    /// Sets a key with the listener's prefix.
    pub fn set(&mut self, name: &str, key: &str, value: impl ToString) {
        self.settings.push((format!("listener.name.{}.{key}", name.to_lowercase()), value.to_string()));
    }

    /// Enables PLAIN for these users and both SCRAM mechanisms, as Apache Kafka needs them configured.
    pub fn enable_passwords(&mut self, name: &str, users: &[&str]) {
        const MODULES: &str = "org.apache.kafka.common.security";
        let users: String = users.iter().map(|user| format!(" user_{user}=\"{PASSWORD}\"")).collect();
        self.set(name, "sasl.enabled.mechanisms", "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512");
        self.set(
            name,
            "plain.sasl.jaas.config",
            format!("{MODULES}.plain.PlainLoginModule required{users};"),
        );
        for key in ["scram-sha-256.sasl.jaas.config", "scram-sha-512.sasl.jaas.config"] {
            self.set(name, key, format!("{MODULES}.scram.ScramLoginModule required;"));
        }
    }

    /// Writes the volume's `server.properties` with these listeners and `overrides`.
    pub fn configure(&self, volume: &Volume, overrides: &[(&str, &str)]) -> Result<()> {
        let mut listeners =
            format!("PLAINTEXT://{},CONTROLLER://{}", volume.address(), volume.controller_address());
        let mut protocols = "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT".to_owned();
        let mut controllers = "CONTROLLER".to_owned();
        for name in self.by_name.keys() {
            listeners += &format!(",{name}://{}", self.address(name));
            protocols += &format!(",{name}:{}", self.protocol(name));
            if name.ends_with("CONTROLLER") {
                controllers += &format!(",{name}");
            }
        }

        let mut all = vec![
            ("listeners", listeners.as_str()),
            ("advertised.listeners", &listeners),
            ("listener.security.protocol.map", &protocols),
            ("controller.listener.names", &controllers),
        ];
        all.extend(self.settings.iter().map(|(key, value)| (key.as_str(), value.as_str())));
        all.extend(overrides);
        volume.configure(&all)
    }
}
