//! Switches the features that the previous release lacks on and off, in both clusters, and checks their effects.

use anyhow::{Result, ensure};
use serde_json::{Value, json};

use super::{CLUSTER, INVOICES, MAIN, ORDERS, STANDBY, Shop, Step};
use crate::harness::lab::resources::patch;
use crate::harness::lab::{Lab, metrics};
use crate::harness::scenarios::zones;
use crate::harness::wait::eventually;

pub const ENABLED: Step = ("this release's features are switched on, and work", enabled);
pub const DISABLED: Step = ("they are switched off, as the manual says for a rollback", disabled);

const LEADER_ZONE: &str = "zone-2";
/// The shop writes so little that all of it would travel directly.
const PACK_MIN_BYTES: &str = "ottla.transport.pack.min.bytes";

fn enabled(shop: &mut Shop) -> Result<()> {
    let lab = shop.lab;
    let key = json!({"key": "the key of the backups in this test"});
    let secret =
        json!({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "backup-key"}, "stringData": key});
    lab.apply(&secret.to_string())?;

    let spec = json!({
        "rack": {"topologyKey": "topology.kubernetes.io/zone"},
        "bucketTransport": {},
        "remoteStorage": {"secretBackupKey": {"secretName": "backup-key"}},
        "config": {PACK_MIN_BYTES: 1},
    });
    patch_clusters(lab, &spec)?;
    shop.settle()?;

    patch_config(lab, ORDERS, &json!({"ottla.transport": "bucket"}))?;
    patch_config(lab, INVOICES, &json!({"ottla.transport": "bucket", "ottla.leader.zone": LEADER_ZONE}))?;
    shop.settle()?;

    lab.wait(CLUSTER, "condition=SecretsBackedUp")?;
    lab.wait(CLUSTER, "condition=ClientZonesReady")?;
    zones::elect_leaders_in(LEADER_ZONE, INVOICES, &|words| lab.as_admin(MAIN, words))?;
    wait_for_transport(lab, ORDERS)?;
    wait_for_transport(lab, INVOICES)
}

/// Follows "Going back" in `docs/concepts/zones.md`, and "Roll back" in `docs/operations/upgrade.md`.
fn disabled(shop: &mut Shop) -> Result<()> {
    let lab = shop.lab;
    for topic in [ORDERS, INVOICES] {
        patch_config(lab, topic, &json!({"ottla.transport": null, "ottla.leader.zone": null}))?;
    }

    let spec = json!({
        "bucketTransport": null,
        "remoteStorage": {"secretBackupKey": null},
        "config": {PACK_MIN_BYTES: null},
    });
    patch_clusters(lab, &spec)?;
    shop.settle()?;

    for cluster in [STANDBY, MAIN] {
        zones::wait_until_removed(&[ORDERS, INVOICES], &|words| lab.as_admin(cluster, words))?;
    }
    Ok(())
}

/// Waits until followers in `main` get further records of a topic through the bucket.
pub fn wait_for_transport(lab: &Lab, topic: &str) -> Result<()> {
    let series = format!("ottla_transport_bytes_total{{topic=\"{topic}\"}}");
    let carried_bytes = || {
        let pods = lab.get_list("pods", "ottla.dev/cluster=main,ottla.dev/pool")?;
        metrics::sum(&pods, &[&series])
    };

    let before = eventually("the brokers' metrics", carried_bytes)?;
    eventually(&format!("the bucket to carry records of {topic}"), || {
        ensure!(carried_bytes()? > before, "it has carried {before} bytes, and no more");
        Ok(())
    })
}

fn patch_clusters(lab: &Lab, spec: &Value) -> Result<()> {
    [STANDBY, MAIN].iter().try_for_each(|cluster| patch(lab, &format!("kafkacluster/{cluster}"), spec))
}

fn patch_config(lab: &Lab, topic: &str, config: &Value) -> Result<()> {
    patch(lab, &format!("kafkatopic/{topic}"), &json!({"config": config}))
}
