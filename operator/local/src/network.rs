//! Where clients reach what `up` runs. Listeners for nodes, and metrics, always stay on loopback.

use std::net::{IpAddr, Ipv4Addr, TcpListener, ToSocketAddrs};

use api::KafkaCluster;
use render::{Address, CONTROLLER_LISTENER, ListenerFacts, REPLICATION_LISTENER};

use crate::UpError;
use crate::ports::HOST;

/// The addresses of the client listeners, the schema registries and the console.
#[derive(Clone, Debug)]
pub struct Network {
    pub(crate) bind: IpAddr,
    /// The host that clients are given.
    pub(crate) host: String,
}

impl Default for Network {
    fn default() -> Self {
        Self { bind: Ipv4Addr::LOCALHOST.into(), host: HOST.to_owned() }
    }
}

impl Network {
    /// Without `advertise`, clients are given `bind`, or 127.0.0.1 if that is all addresses.
    ///
    /// # Errors
    /// `bind` is not an address of this machine, or `advertise` cannot lead to it.
    pub fn new(bind: IpAddr, advertise: Option<&str>) -> Result<Self, UpError> {
        let invalid =
            |message: String| UpError::other(message, "ottla up --bind 0.0.0.0 --advertise localhost");
        TcpListener::bind((bind, 0))
            .map_err(|error| invalid(format!("--bind: cannot listen on {bind}: {error}")))?;

        let Some(given) = advertise else {
            return Ok(Self {
                bind,
                host: if bind.is_unspecified() { HOST.to_owned() } else { bind.to_string() },
            });
        };

        let host = given.trim_matches(['[', ']']).to_ascii_lowercase();
        let is_name =
            !host.is_empty() && host.chars().all(|it| it.is_ascii_alphanumeric() || "-._".contains(it));
        if host.parse::<IpAddr>().map_or(!is_name, |address| address.is_unspecified()) {
            return Err(invalid("--advertise must be a host name or an IP address that clients can connect to, without a port".to_owned()));
        }

        let mut addresses = (host.as_str(), 0).to_socket_addrs().map_err(|error| {
            invalid(format!("--advertise: the brokers and the console connect to {host} too, but it does not resolve here ({error}); add it to /etc/hosts"))
        })?;
        if bind.is_unspecified()
            || addresses.any(|it| it.ip() == bind || !bind.is_loopback() && !it.ip().is_loopback())
        {
            Ok(Self { bind, host })
        } else {
            Err(invalid(format!("--advertise: {host} does not lead to {bind}, the address of --bind")))
        }
    }

    /// The addresses of the listener with this name and port.
    pub(crate) fn listener(&self, name: &str, port: u16) -> ListenerFacts {
        let at =
            if [CONTROLLER_LISTENER, REPLICATION_LISTENER].contains(&name) { &Self::default() } else { self };
        ListenerFacts {
            bind: Address::new(at.bind.to_string(), port),
            advertised: Address::new(&at.host, port),
        }
    }

    /// A warning for what other machines can use of a cluster without a login.
    pub(crate) fn warning(&self, cluster: &KafkaCluster) -> Option<String> {
        let spec = &cluster.spec;
        let listeners = spec.listeners.iter().filter(|listener| listener.authentication.is_none());
        let registry = spec
            .enabled_registry()
            .filter(|_| !spec.requires_logins())
            .map(|_| "the schema registry".to_owned());
        let open: Vec<String> =
            listeners.map(|listener| format!("listener {}", listener.name)).chain(registry).collect();
        (!self.bind.is_loopback() && !open.is_empty()).then(|| {
            format!(
                "warning: anyone who reaches {} can use {} of cluster {} without a login; add authentication to the listeners, or keep the network private",
                self.bind,
                open.join(" and "),
                cluster.metadata.name
            )
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::resources::{Resources, tests::file};

    #[test]
    fn only_client_listeners_leave_loopback_and_with_a_warning() {
        let open = Network { bind: Ipv4Addr::UNSPECIFIED.into(), host: "kafka".to_owned() };
        let hosts = |name| [open.listener(name, 1).bind.host, open.listener(name, 1).advertised.host];
        assert_eq!(
            ["plain", CONTROLLER_LISTENER, REPLICATION_LISTENER].map(hosts),
            [["0.0.0.0", "kafka"], [HOST; 2], [HOST; 2]]
        );
        let cluster = Resources::parse("f.yaml", &file()).unwrap().cluster;
        assert!(open.warning(&cluster).is_some() && Network::default().warning(&cluster).is_none());
    }

    #[test]
    fn an_advertised_host_must_lead_to_the_listeners() {
        for host in ["0.0.0.0", "localhost:9092", "a,b", "", "192.0.2.1"] {
            assert!(Network::new(Ipv4Addr::LOCALHOST.into(), Some(host)).is_err(), "{host}");
        }
    }
}
