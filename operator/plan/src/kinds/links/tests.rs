//! The plan of links between a cluster in the link's namespace `dr` and others.

mod external;
mod rights;
mod status;
mod workers;

use api::{KafkaClusterSpec, ListenerStatus};
use serde_json::{Value, json};

use super::*;
use crate::kinds::users::ClusterFacts;
use crate::objects::secret::Secret;
use crate::rules::grants::Grants;

const UID: &str = "0a1b2c3d-0000-4000-8000-0123456789ab";
const SCRAM: &str =
    "{name: scram, port: 1, type: internal, tls: true, authentication: {type: scram-sha-512}}";
const OPEN: &str = "{name: open, port: 2, type: internal}";
const ACLS: &str = "authorization: {type: simple}";
const FOREIGN: &str = "source: {cluster: main, clusterNamespace: prod}";

/// A link from `main` to `standby` in mode `OffsetPreserving`, unless `fields` say otherwise.
fn link(fields: &str) -> ManagedLink {
    let mut spec =
        json!({"source": {"cluster": "main"}, "target": {"cluster": "standby"}, "mode": "OffsetPreserving"});
    let fields: serde_json::Map<String, Value> = api::from_yaml(&format!("{{{fields}}}")).unwrap();
    spec.as_object_mut().unwrap().extend(fields);
    ManagedLink {
        namespace: "dr".to_owned(),
        name: "copy".to_owned(),
        created_at: 0,
        generation: 1,
        is_deleting: false,
        has_finalizer: true,
        request: None,
        spec: serde_json::from_value(spec).unwrap(),
        status: KafkaMirrorLinkStatus::default(),
    }
}

fn cluster(listeners: &str, fields: &str) -> (ClusterFacts, Grants) {
    let spec: KafkaClusterSpec =
        api::from_yaml(&format!("{{pools: [], listeners: [{listeners}], {fields}}}")).unwrap();
    let status = |listener: &api::Listener| ListenerStatus {
        name: listener.name.clone(),
        bootstrap: format!("brokers:{}", listener.port),
        certificates: listener.tls.then(|| "CA".to_owned()).into_iter().collect(),
        ..ListenerStatus::default()
    };
    let statuses: Vec<_> = spec.listeners.iter().map(status).collect();
    (ClusterFacts::new("main", &spec, &statuses, None), (&spec).into())
}

fn access(link: &ManagedLink, side: Side, listeners: &str, fields: &str) -> Result<Access, Verdict> {
    let (facts, grants) = cluster(listeners, fields);
    link.access(side, &facts, &grants, None)
}

fn secret(yaml: &str) -> Secret {
    Secret::from_json(&api::from_yaml(yaml).unwrap())
}

#[test]
fn a_link_is_stopped_with_its_clusters_unless_its_source_runs_or_it_is_to_switch() {
    let both = &Side::BOTH[..];
    for (fields, stopped, expected) in [
        ("", both, true),
        ("", &[Side::Source], false),
        ("", &[Side::Target], false),
        ("state: Paused", both, true),
        ("state: Promoted", both, false),
        ("state: FailedOver", both, false),
    ] {
        let verdict = link(fields).stopped_with_clusters(|side| stopped.contains(&side));
        let health = verdict.map(|verdict| verdict.health);
        assert_eq!(health, expected.then_some(crate::Health::Suspended), "{fields} {stopped:?}");
    }
}
