//! The rules that compare a listener with the cluster's brokers. They are too costly for CEL, so on Kubernetes the
//! operator reports them in the status.

use std::collections::BTreeMap;
use std::net::IpAddr;

use crate::{KafkaCluster, Listener, ListenerType, Role, Violation, canonical_host};

/// Adds the first violation of each listener's addresses, and those of their labels and annotations.
pub(super) fn check(cluster: &KafkaCluster, violations: &mut Vec<Violation>) {
    let pools = cluster.spec.pools.iter().filter(|pool| pool.roles.contains(&Role::Broker));
    let brokers = pools.flat_map(|pool| {
        // A number beyond the schema's limit is reported elsewhere.
        let ids = (0..pool.replicas.min(1000)).map(|index| pool.first_node_id.saturating_add_unsigned(index));
        ids.map(|id| (id, format!("{}-{}-{id}", cluster.metadata.name, pool.name)))
    });

    let brokers: Vec<(i32, String)> = brokers.collect();
    let mut node_ports = BTreeMap::new();
    for (index, listener) in cluster.spec.listeners.iter().enumerate() {
        let errors = [
            addresses(listener, &brokers),
            fixed_node_ports(listener, &brokers, &mut node_ports),
            metadata(listener),
        ];
        let path = format!("spec.listeners[{index}]");
        violations
            .extend(errors.into_iter().filter_map(Result::err).map(|message| Violation::new(&path, message)));
    }
}

fn addresses(listener: &Listener, brokers: &[(i32, String)]) -> Result<(), String> {
    let base_port = listener.advertised.as_ref().and_then(|advertised| advertised.base_port);
    let bootstrap =
        ("the bootstrap address".to_owned(), listener.given_bootstrap_host(), listener.bootstrap_port());
    let mut all = vec![bootstrap];
    for (id, pod) in brokers {
        let host = listener.given_host(*id, pod);
        if host.is_none() && matches!(listener.kind, ListenerType::Gateway | ListenerType::Ingress) {
            return Err(format!(
                "broker {id} has no host: set advertised.host, or add the broker to brokers"
            ));
        }

        if listener.given_port(*id).is_none() {
            if base_port.is_some() {
                return Err(format!(
                    "advertised.basePort plus node ID {id} is above 65535: give the broker a port in brokers"
                ));
            }
            if listener.is_routed_by_port() {
                return Err(format!(
                    "broker {id} has no port: set advertised.basePort, or add the broker to brokers"
                ));
            }
        }

        all.push((format!("broker {id}"), host, listener.broker_port(*id)));
    }

    let mut taken = BTreeMap::new();
    for (index, (owner, host, port)) in all.iter().enumerate() {
        if let Some(host) = host {
            if canonical_host(host).is_none() {
                return Err(format!(
                    "'{}', the host of {owner}, is not a DNS name or an IP address that clients can connect to: correct it",
                    host.escape_default()
                ));
            }
            if listener.is_routed_by_name() && host.parse::<IpAddr>().is_ok() {
                return Err(format!(
                    "the host of {owner} is an IP address, but TLS passthrough routes by name: use a DNS name"
                ));
            }
        }

        let is_allocated = |(id, _): &(i32, String)| {
            listener.kind == ListenerType::NodePort && listener.given_port(*id).is_none()
        };
        let (what, advice) = match host {
            _ if listener.is_routed_by_port() => (format!("port {port}"), "give each its own port"),
            Some(host) if listener.is_routed_by_name() => {
                (format!("host {host}"), "give each its own host, as with {nodeId}")
            }
            // Elsewhere, the bootstrap address may be that of a broker.
            Some(host) if index > 0 && !is_allocated(&brokers[index - 1]) => (
                format!("host {host} and port {port}"),
                "use {nodeId} in advertised.host, or set advertised.basePort",
            ),
            _ => continue,
        };
        if let Some(other) = taken.insert(what.clone(), owner) {
            return Err(format!("{other} and {owner} both have {what}: {advice}"));
        }
    }
    Ok(())
}

/// `taken` has the owners of the node ports of earlier listeners.
fn fixed_node_ports(
    listener: &Listener,
    brokers: &[(i32, String)],
    taken: &mut BTreeMap<u16, String>,
) -> Result<(), String> {
    let has_base = listener.service.as_ref().is_some_and(|service| service.base_node_port.is_some());
    let mut all =
        vec![("the bootstrap Service".to_owned(), listener.bootstrap.as_ref().and_then(|it| it.node_port))];
    for (id, _) in brokers {
        let port = listener.given_node_port(*id);
        if port.is_none() && has_base {
            return Err(format!(
                "service.baseNodePort plus node ID {id} is above 65535: give the broker a nodePort in brokers"
            ));
        }
        all.push((format!("broker {id}"), port));
    }

    for (owner, port) in all {
        let Some(port) = port else { continue };
        if let Some(other) = taken.insert(port, format!("{owner} of listener {}", listener.name)) {
            return Err(format!("{other} and {owner} both have node port {port}: give each its own"));
        }
    }
    Ok(())
}

fn metadata(listener: &Listener) -> Result<(), String> {
    let mut maps: Vec<_> = listener.endpoints().flat_map(|it| [&it.labels, &it.annotations]).collect();
    maps.extend(
        listener.service.iter().flat_map(|it| [&it.labels, &it.annotations, &it.per_broker_annotations]),
    );
    maps.extend(listener.gateway.iter().flat_map(|it| [&it.labels, &it.annotations]));
    maps.extend(listener.ingress.iter().flat_map(|it| [&it.labels, &it.annotations]));
    maps.extend(listener.route.iter().flat_map(|it| [&it.labels, &it.annotations]));

    let own = ["app.kubernetes.io/name", "app.kubernetes.io/instance", "app.kubernetes.io/managed-by"];
    match maps
        .into_iter()
        .flat_map(BTreeMap::keys)
        .find(|key| key.starts_with("ottla.dev/") || own.contains(&key.as_str()))
    {
        Some(key) => {
            Err(format!("the label or annotation '{}' is set by Ottla: remove it", key.escape_default()))
        }
        None => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use crate::read_documents;

    fn error(listener: &str) -> String {
        let text = format!(
            "apiVersion: ottla.dev/v1alpha1\nkind: KafkaCluster\nmetadata: {{name: demo}}\nspec:\n  pools:\n  - {{name: nodes, \
             roles: [broker, controller], replicas: 3, storage: {{size: 1Gi}}}}\n  listeners:\n  - {{name: internal, \
             port: 9092, type: internal}}\n  - {{name: out, port: 9094, tls: true, {listener}}}\n"
        );
        read_documents("f.yaml", &text).err().map(|errors| errors[0].to_string()).unwrap_or_default()
    }

    #[test]
    fn every_broker_needs_an_address_of_its_own() {
        let ingress = "type: ingress, bootstrap: {host: k.example.com}";
        for (listener, expected) in [
            (format!("{ingress}, brokers: [{{nodeId: 0, host: a.example.com}}]"), "broker 1 has no host"),
            (
                format!("{ingress}, advertised: {{host: k.example.com}}"),
                "the bootstrap address and broker 0 both have host",
            ),
            (format!("{ingress}, advertised: {{host: '10.0.0.{{nodeId}}'}}"), "routes by name"),
            (format!("{ingress}, advertised: {{host: '{{nodeId}}..com'}}"), "'0..com', the host of broker 0"),
            (
                "type: loadbalancer, advertised: {host: a.example.com}".into(),
                "broker 0 and broker 1 both have host",
            ),
            (
                "type: loadbalancer, service: {shared: true}, advertised: {basePort: 9093}".into(),
                "and broker 1 both have port 9094",
            ),
            ("type: loadbalancer, advertised: {basePort: 65534}".into(), "plus node ID 2 is above 65535"),
            (
                "type: nodeport, service: {baseNodePort: 30000}, bootstrap: {nodePort: 30002}".into(),
                "both have node port 30002",
            ),
            (
                "type: nodeport, service: {labels: {ottla.dev/cluster: x}}".into(),
                "'ottla.dev/cluster' is set by Ottla",
            ),
        ] {
            assert!(error(&listener).contains(expected), "{listener}: {}", error(&listener));
        }
        for listener in [
            "type: nodeport, advertised: {host: a.example.com}",
            "type: loadbalancer, advertised: {host: '2001:db8::1', basePort: 9100}, service: {shared: true}",
            "type: ingress, bootstrap: {host: k.example.com}, advertised: {host: '{nodePodName}.example.com'}",
        ] {
            assert_eq!(error(listener), "");
        }
    }
}
