//! The properties file of `ottla-registry`. It names files, and holds no secret.

use api::{KafkaClusterSpec, Listener};

use crate::server_properties::escaped;
use crate::{AUDIT_FILE_KEY, Address, CertificateFiles, NodeAudit};

/// The name under which the registry's [`ListenerFile`](crate::ListenerFile)s are stored. No listener can have it.
pub const REGISTRY_LISTENER: &str = "schema-registry";

/// The keys of `spec.config` that restrict the TLS of listeners, and so that of the registry.
const TLS_KEYS: [&str; 2] = ["ssl.cipher.suites", PROTOCOLS];
const PROTOCOLS: &str = "ssl.enabled.protocols";

/// The settings of a registry that are known only where it runs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RegistryFacts {
    /// The address of its API; an empty host is all addresses.
    pub bind: Address,
    /// The file with its key and certificate. It is used only if the cluster is secured.
    pub keystore: String,
    /// The brokers through which it reads and writes its topic.
    pub bootstrap: String,
    /// Its certificate, if `bootstrap` is of the replication listener.
    pub certificates: Option<CertificateFiles>,
    /// Whether its program can have callers checked against all listeners, as it can from 0.3.0.
    pub accepts_all_listeners: bool,
    /// The address of [`KafkaClusterSpec::registry_login_listener`], if there is one.
    pub login_bootstrap: String,
    /// The file with the CAs that verify that listener; `None` for public roots.
    pub login_truststore: Option<String>,
    /// The file of its audit log; `None` for standard output.
    pub audit_file: Option<String>,
}

/// The file of the registry of a valid cluster.
pub fn registry_properties(spec: &KafkaClusterSpec, facts: &RegistryFacts) -> String {
    let mut text = String::new();
    let mut set = |key: &str, value: &str| text.extend([key, "=", &escaped(value, /* is_key */ false), "\n"]);
    let scheme = if spec.registry_has_tls() { "https" } else { "http" };
    set("listeners", &format!("{scheme}://{}", facts.bind));

    if spec.registry_has_tls() {
        set("ssl.keystore.type", "PEM");
        set("ssl.keystore.location", &facts.keystore);
        let with_tls = || spec.listeners.iter().filter(|listener| listener.tls);
        let requires_tls13 = with_tls().next().is_some() && with_tls().all(Listener::requires_tls13);
        for key in TLS_KEYS {
            match spec.config.get(key) {
                _ if key == PROTOCOLS && requires_tls13 => set(key, "TLSv1.3"),
                Some(value) => set(key, &value.to_string()),
                None => {}
            }
        }
    }

    set("kafkastore.bootstrap.servers", &facts.bootstrap);
    if let Some(files) = &facts.certificates {
        set("kafkastore.security.protocol", "SSL");
        set("kafkastore.ssl.keystore.type", "PEM");
        set("kafkastore.ssl.keystore.location", &files.keystore);
        set("kafkastore.ssl.truststore.type", "PEM");
        set("kafkastore.ssl.truststore.location", &files.truststore);
        set("kafkastore.ssl.endpoint.identification.algorithm", "");
    }

    if facts.accepts_all_listeners && spec.requires_logins() {
        set("authentication.all.listeners", "true");
    }

    if let Some(listener) = spec.registry_login_listener() {
        set("authentication.bootstrap.servers", &facts.login_bootstrap);
        set("authentication.security.protocol", listener.security_protocol());
        set("authentication.sasl.mechanism", listener.sasl_mechanism().unwrap_or_default());
        if let Some(truststore) = facts.login_truststore.as_ref().filter(|_| listener.tls) {
            set("authentication.ssl.truststore.type", "PEM");
            set("authentication.ssl.truststore.location", truststore);
        }
    }

    for (key, value) in NodeAudit::from_spec(spec).iter().flat_map(NodeAudit::entries) {
        set(key, &value);
    }
    if let Some(file) = &facts.audit_file {
        set(AUDIT_FILE_KEY, file);
    }
    text
}
