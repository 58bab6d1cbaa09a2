//! Leader election with two releases in one namespace, and with a leader that is lost.

use anyhow::{Result, ensure};
use rustix::process::Signal;
use serde_json::Value;

use crate::harness::lab::{LIMIT, Lab, text};
use crate::harness::wait;

const FIRST: &str = "lease/ottla-operator";
const SECOND: &str = "lease/green-ottla-leader";

fn holder(lease: &Value) -> &str {
    text(lease, "/spec/holderIdentity")
}

/// Waits until a pod of `release` other than `former` holds a Lease.
fn led_by(lab: &Lab, lease: &str, release: &str, former: &str) -> Result<Value> {
    lab.wait_until(lease, "to have a new holder", |found| {
        holder(found).starts_with(release) && holder(found) != former
    })
}

pub fn two_releases(lab: &Lab) -> Result<()> {
    let install = |release: &str, more: &str| {
        let values = format!("watchNamespaces={{{}}},{more}", lab.namespace);
        lab.helm(&["upgrade", "--install", release, &lab.chart(), "--wait", "--set", &values])
    };
    install("blue", "crds.enabled=false")?;
    let first = led_by(lab, FIRST, "blue", "")?;
    install("green", "crds.enabled=false")?;
    let second = led_by(lab, SECOND, "green", "")?;
    install("blue", "crds.enabled=false,log=debug")?;
    let first = led_by(lab, FIRST, "blue", holder(&first))?;

    // A suspended leader cannot release its Lease, like one on a node that is cut off.
    let pod = format!("pod/{}", holder(&first));
    let process = lab.process(&lab.get(&pod)?, "operator")?;
    process.signal(Signal::STOP)?;
    lab.kubectl(&["delete", &pod, "--force", "--grace-period=0"])?;
    let next = led_by(lab, FIRST, "blue", holder(&first))?;
    ensure!(next["metadata"]["uid"] == first["metadata"]["uid"], "the Lease was deleted with its pod");
    let log = lab.kubectl(&["logs", holder(&next)])?;
    ensure!(log.contains("lease has expired"), "the successor did not wait: {log}");

    // A leader that cannot renew exits by itself.
    lab.kubectl(&["delete", "rolebinding/green-ottla"])?;
    wait::until_slowly("the leader to exit", LIMIT, || {
        let log = lab.kubectl(&["logs", holder(&second), "--previous"]).unwrap_or_default();
        Ok(log.contains("failed to renew the leader election lease within").then_some(()))
    })?;

    lab.helm(&["uninstall", "blue", "green", "--wait"])?;
    wait::until_slowly("the deletion of the Leases", LIMIT, || {
        Ok(lab.kubectl(&["get", "leases", "-o", "name"])?.is_empty().then_some(()))
    })?;
    // The CRDs belong to the stage's own release.
    install("blue", "replicas=0")?;
    ensure!(
        !lab.helm(&["get", "manifest", "blue"])?.contains("kind: CustomResourceDefinition"),
        "it took the CRDs"
    );
    Ok(())
}
