//! A listener whose Services have both IP families, and then only IPv6.

use anyhow::{Result, ensure};
use serde_json::json;

use super::client::Client;
use crate::harness::lab::Lab;
use crate::harness::wait::eventually;

/// Each broker has the only replica of one partition, so a client needs all their Services.
const MANIFEST: &str = "
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: c}
spec:
  pools: [{name: nodes, roles: [broker, controller], replicas: 3, storage: {size: 1Gi}}]
  listeners:
  - {name: internal, port: 9092, type: internal}
  - {name: clients, port: 9094, type: cluster-ip, tls: true, authentication: {type: scram-sha-512}, service: SERVICE}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaTopic
metadata: {name: t}
spec: {cluster: c, partitions: 3, replicas: 1}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaUser
metadata: {name: app}
spec: {cluster: c, authentication: {type: scram-sha-512}}
";
/// One for each broker, and one for bootstrapping.
const SERVICE_COUNT: usize = 4;

pub fn run(lab: &Lab) -> Result<()> {
    for (policy, families) in
        [("RequireDualStack", json!(["IPv6", "IPv4"])), ("SingleStack", json!(["IPv6"]))]
    {
        let service = json!({"ipFamilyPolicy": policy, "ipFamilies": families});
        lab.apply(&MANIFEST.replace("SERVICE", &service.to_string()))?;
        eventually(&format!("Services with {families}"), || {
            let services = lab.get_list("services", "ottla.dev/cluster=c")?;
            let count = services.iter().filter(|service| service["spec"]["ipFamilies"] == families).count();
            ensure!(count == SERVICE_COUNT, "there are {count}");
            Ok(())
        })?;
        for resource in ["kafkaclusters.ottla.dev/c", "kafkatopics.ottla.dev/t", "kafkausers.ottla.dev/app"] {
            lab.wait_ready(resource)?;
        }

        let client = Client::start(lab, "client", &["app"])?;
        for partition in 0..3 {
            client.run("app", &format!("produce t --partition {partition}"), &format!("{policy}\n"))?;
        }
        let records = client.run("app", "consume t --from-beginning --exit-at-end", "")?;
        ensure!(records.matches(policy).count() == 3, "with {policy}, the topic has {records:?}");
    }
    Ok(())
}
