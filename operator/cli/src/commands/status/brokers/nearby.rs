//! The resources of an `ottla up` in the current directory. It keeps statuses only for Kafka Connect, and only they know
//! of a connector that the workers have refused.

use admin::objects::{Listed, Objects, items, text};
use admin::problems::resources::Declared;
use serde_json::{Value, json};

/// What the resources of a cluster say; nothing if no `ottla up` here runs it.
pub fn declared(cluster_id: &str) -> Declared {
    for summary in local::running::summaries() {
        let mut clusters = items(&summary["clusters"]).iter().chain([&summary]);
        let Some(cluster) = clusters.find(|cluster| cluster["clusterId"] == cluster_id) else { continue };

        let objects = Objects {
            clusters: Vec::new(),
            pods: Ok(Vec::new()),
            topics: Ok(Vec::new()),
            users: Ok(Vec::new()),
            links: Ok(Vec::new()),
            groups: Ok(Vec::new()),
            schemas: Ok(Vec::new()),
            connects: list(&summary, local::running::CONNECTS_KEY),
            connectors: list(&summary, local::running::CONNECTORS_KEY),
            lacks_other_namespaces: false,
        };
        return Declared::from_objects(&json!({"metadata": {"name": cluster["cluster"]}}), &objects);
    }
    Declared::default()
}

/// The objects of one kind in the status files of all workers.
fn list(summary: &Value, plural: &str) -> Listed {
    let mut objects = Vec::new();
    for connect in items(&summary["connects"]) {
        let path = text(&connect["status"]);
        let read = std::fs::read(path).and_then(|bytes| Ok(serde_json::from_slice(&bytes)?));
        let file: Value = read.map_err(|error| format!("cannot read {path}: {error}"))?;
        objects.extend_from_slice(items(&file[plural]));
    }
    Ok(objects)
}
