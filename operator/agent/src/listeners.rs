//! The wait for listener certificates that name the advertised hosts.
//!
//! The operator adds a host to the certificate when it learns of it, for example once the pod is scheduled. The wait is
//! bounded, so that a broker starts, and serves its other listeners, while the operator is down.

use std::time::{Duration, Instant};

use render::{ListenerFile, LocalFacts, NodeSpec, REPLICATION_LISTENER};

/// How long a new pod waits.
pub const TIMEOUT: Duration = Duration::from_secs(30);
const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// The first listener whose certificate is about to get the host that it advertises, and that host.
pub fn uncovered<'a>(spec: &'a NodeSpec, facts: &'a LocalFacts) -> Option<(&'a str, &'a str)> {
    spec.security.listeners.keys().find_map(|name| {
        let host = &facts.listeners.get(name)?.advertised.host;
        lacks(spec, facts, name, host).then_some((name.as_str(), host.as_str()))
    })
}

/// Whether a listener's certificate lacks a host that the operator is going to add.
pub fn lacks(spec: &NodeSpec, facts: &LocalFacts, listener: &str, host: &str) -> bool {
    // A wildcard covers the pod's own name, which the replication listener advertises.
    let is_own = facts.listeners.get(REPLICATION_LISTENER).is_some_and(|own| own.advertised.host == host);
    if is_own || !spec.security.listeners.get(listener).is_some_and(|security| security.tls) {
        return false;
    }
    // A certificate from the user's own Secret has no such file, and does not change by itself.
    let listed = std::fs::read_to_string(facts.listener_paths.file(listener, ListenerFile::Addresses));
    listed.is_ok_and(|listed| listed.lines().all(|line| line != host))
}

/// Waits until no listener is [`uncovered`], or until `timeout` has passed.
pub async fn wait(spec: &NodeSpec, facts: &LocalFacts, timeout: Duration) {
    let started = Instant::now();
    while let Some((listener, address)) = uncovered(spec, facts) {
        if started.elapsed() >= timeout {
            tracing::warn!(
                listener,
                %address,
                "the listener's certificate lacks the advertised host; starting anyway, but clients \
                 will reject it until the operator has renewed it"
            );
            return;
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

#[cfg(test)]
mod tests {
    use render::{CertificateFiles, Placement, Pod};

    use super::*;

    #[test]
    fn only_a_node_port_listener_with_an_issued_certificate_waits() {
        let spec = r#"{"version":2,"clusterName":"demo","roles":["broker"],"listeners":["in","out"],"interBrokerListener":"in","brokerCount":1,"security":{"listeners":{"in":{"tls":true},"out":{"tls":true}}}}"#;
        let placement = r#"{"version":3,"clusterId":"c","domain":"d","controllerPort":9090,"replicationPort":9091,"httpPort":9404,"listeners":{"in":{"port":9092},"out":{"port":9094,"nodePorts":{"0":30000}}},"controllers":["demo-0.d:9090"]}"#;
        let spec = NodeSpec::from_json(spec).unwrap();
        let host_ip = "10.0.0.1".parse().unwrap();
        let pod = Pod {
            name: "demo-0",
            host_ip,
            log_dirs: &["/data"],
            certificates: CertificateFiles::from_dir("/c"),
        };
        let mut facts = Placement::from_json(placement).unwrap().local_facts(&pod).unwrap();
        let dir = tempfile::tempdir().unwrap();
        facts.listener_paths.dir = dir.path().display().to_string();
        let write = |name: &str, text: &str| std::fs::write(dir.path().join(name), text).unwrap();

        write("in.addresses", "");
        assert_eq!(uncovered(&spec, &facts), None);
        write("out.addresses", "# In the certificate:\n10.0.0.11\n");
        assert_eq!(uncovered(&spec, &facts), Some(("out", "10.0.0.1")));
        write("out.addresses", "10.0.0.11\n10.0.0.1\n");
        assert_eq!(uncovered(&spec, &facts), None);
    }
}
