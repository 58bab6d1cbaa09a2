//! A limit that is set while the brokers run.

use anyhow::{Result, ensure};
use serde_json::json;

use crate::harness::lab::cluster::{CLUSTER, FIRST_POD, create, expect, manifest, ottla};
use crate::harness::lab::{LIMIT, Lab};
use crate::harness::wait;

pub fn changed_live(lab: &Lab) -> Result<()> {
    create(lab, json!({}), json!({}), &[])?;
    let pod = format!("pod/{FIRST_POD}");
    let uid = lab.get(&pod)?["metadata"]["uid"].clone();
    let address = lab.get(&pod)?["status"]["podIP"].as_str().unwrap_or_default().to_owned();

    // The operator can lift a limit that keeps the pod's own clients out.
    for (count, connects) in [(0, false), (100, true)] {
        let config = json!({"max.connections.per.ip.overrides": format!("127.0.0.1:{count},{address}:{count}"), "max.connections": 500 + count});
        lab.apply(&manifest("c", json!({}), json!({"config": config})))?;
        expect(lab, CLUSTER, "Ready=True", &[])?;
        wait::until_slowly(&format!("a limit of {count} connections"), LIMIT, || {
            let listed =
                ottla(lab, FIRST_POD, &format!("topics list -b {address}:9092 --request-timeout 3s"));
            Ok((listed.is_ok() == connects).then_some(()))
        })?;
    }
    ensure!(lab.get(&pod)?["metadata"]["uid"] == uid, "the broker was restarted");
    Ok(())
}
