//! A cluster of three brokers with a TLS listener `external`, whose other fields the scenarios change.

use anyhow::{Context as _, Result, ensure};
use serde_json::Value;

use super::client::{Client, Site};
use crate::harness::lab::{LIMIT, Lab, text};
use crate::harness::wait;

pub const RESOURCE: &str = "kafkacluster/c";
const TOPIC: &str = "t";

/// A `KafkaCluster`. `listener` continues the fields of the listener `external`, and `more` those of the spec.
pub fn manifest(replicas: u32, listener: &str, more: &str) -> String {
    format!(
        "apiVersion: ottla.dev/v1alpha1\nkind: KafkaCluster\nmetadata: {{name: c}}\nspec:\n  \
         pools: [{{name: nodes, roles: [broker, controller], replicas: {replicas}, storage: {{size: 1Gi}}}}]\n  \
         listeners:\n  - {{name: internal, port: 9092, type: internal}}\n  \
         - {{name: external, port: 9094, tls: true, allowAnonymous: true, {listener}}}\n  {more}\n"
    )
}

/// A value for each broker.
pub fn each(value: impl FnMut(u16) -> String) -> Vec<String> {
    (0..3).map(value).collect()
}

/// The IDs of the running containers.
pub fn containers(lab: &Lab) -> Result<String> {
    let ids = "jsonpath={.items[*].status['containerStatuses','initContainerStatuses'][*].containerID}";
    let ids = lab.kubectl(&["get", "pods", "-o", ids])?;
    ensure!(ids.contains("containerd://"), "no container runs");
    Ok(ids)
}

/// Waits until the status describes the current spec, and `Ready` has this reason.
pub fn wait_reason(lab: &Lab, reason: &str) -> Result<Value> {
    let found = wait::until_slowly(&format!("the reason {reason}"), LIMIT, || {
        let cluster = lab.get(RESOURCE)?;
        let mut conditions = cluster["status"]["conditions"].as_array().into_iter().flatten();
        let is_current = cluster["status"]["observedGeneration"] == cluster["metadata"]["generation"];
        let has_reason = conditions.any(|it| it["type"] == "Ready" && it["reason"] == reason);
        Ok((is_current && has_reason).then_some(cluster))
    });
    found.with_context(|| lab.describe())
}

pub struct Cluster<'a> {
    lab: &'a Lab<'a>,
    pub site: Site,
    containers: String,
}

impl<'a> Cluster<'a> {
    /// Creates the cluster, and a topic with one partition on each broker. The listener need not work yet.
    pub fn create(lab: &'a Lab<'a>, listener: &str) -> Result<Self> {
        lab.apply(&manifest(3, listener, ""))?;
        lab.wait(RESOURCE, "jsonpath={.status.nodes}=3/3")?;
        // Without other replicas, every broker must be reachable.
        lab.apply(&format!(
            "apiVersion: ottla.dev/v1alpha1\nkind: KafkaTopic\nmetadata: {{name: {TOPIC}}}\n\
             spec: {{cluster: c, partitions: 3, replicas: 1}}\n"
        ))?;
        lab.wait_ready(&format!("kafkatopic/{TOPIC}"))?;
        Ok(Self { lab, site: Site::new(lab)?, containers: containers(lab)? })
    }

    /// Changes the listener, and waits until the cluster is Ready.
    pub fn change(&self, listener: &str) -> Result<()> {
        self.lab.apply(&manifest(3, listener, ""))?;
        wait_reason(self.lab, "Ready").map(drop)
    }

    /// Connects with what the status of the Ready cluster says, as a user would. `bootstrap` must be among its addresses.
    pub fn connect(&self, bootstrap: &str, brokers: &[String]) -> Result<Client> {
        let cluster = wait_reason(self.lab, "Ready")?;
        let listener = &cluster["status"]["listeners"][1];
        let published = text(listener, "/bootstrap");
        let is_complete =
            published.split(',').any(|it| it == bootstrap) && listener["missingNames"].is_null();
        ensure!(is_complete, "expected the bootstrap address {bootstrap} and no missing names in {listener}");
        let mut client = self.site.client(self.lab, published, TOPIC, text(listener, "/certificates/0"))?;
        self.follows(&mut client, brokers)?;
        Ok(client)
    }

    /// Checks that a client uses these addresses of the brokers, and that no container has restarted.
    pub fn follows(&self, client: &mut Client, brokers: &[String]) -> Result<()> {
        client.reaches(brokers).with_context(|| self.lab.describe())?;
        ensure!(containers(self.lab)? == self.containers, "a container has restarted{}", self.lab.describe());
        Ok(())
    }

    /// Deletes a broker's pod, and waits for the next one.
    pub fn replace_pod(&mut self, id: u16) -> Result<()> {
        let pod = format!("pod/c-nodes-{id}");
        self.lab.kubectl(&["delete", &pod])?;
        self.lab.wait(&pod, "create")?;
        self.lab.wait_ready(&pod)?;
        self.containers = containers(self.lab)?;
        Ok(())
    }
}
