//! Isolation between clusters and between namespaces, and the limits of the operator's permissions.

use anyhow::{Result, ensure};

use super::{CLUSTER, difference, has_topic, manifest, status, topic};
use crate::harness::lab::{Lab, NAMESPACE};

/// Runs `act` on another cluster, and checks that none of the quickstart's objects changes.
pub fn beside_quickstart(lab: &Lab, act: fn(&Lab) -> Result<()>) -> Result<()> {
    let versions = || {
        let mut versions = lab.versions()?;
        versions.retain(|name, _| name.contains(CLUSTER));
        anyhow::Ok(versions)
    };

    let before = versions()?;
    let status_before = status(lab)?;
    act(lab)?;
    let after = versions()?;
    ensure!(
        before == after,
        "objects of the quickstart changed: {}\nits status was {status_before}\nand is {}",
        difference(&before, &after),
        status(lab)?
    );
    Ok(())
}

/// Another namespace has a cluster and a topic with the quickstart's names, and a `KafkaTopic` that tries to adopt the
/// quickstart's topic. They are created, and then deleted with all their data.
pub fn same_names(lab: &Lab) -> Result<()> {
    let stranger = |arguments: &[&str]| {
        lab.kubernetes.kubectl(&[&["-n", "stranger"], arguments].concat())?.success(&arguments.join(" "))
    };
    let before = lab.consume(CLUSTER, "greetings")?;
    let reaching = format!("clusterNamespace: {NAMESPACE}, topicName: greetings, adopt: true, partitions");
    let manifest = manifest(lab)?.replacen("\n---\n", "\n  deletionPolicy: Delete\n---\n", 1);
    let file = lab.context.scratch("stranger")?.join("all.yaml").display().to_string();
    std::fs::write(&file, topic("thief", 50).replace("partitions", &reaching) + &manifest)?;
    stranger(&["create", "namespace", "stranger"])?;
    stranger(&["apply", "-f", &file])?;
    stranger(&["wait", "kafkatopic/greetings", "--for=condition=Ready", "--timeout=120s"])?;
    stranger(&[
        "wait",
        "kafkatopic/thief",
        "--for=jsonpath={.status.conditions[0].reason}=NotGranted",
        "--timeout=120s",
    ])?;
    stranger(&["delete", "kafkatopic,kafkacluster", "--all", "--timeout=120s"])?;
    stranger(&["delete", "namespace", "stranger", "--wait=false"])?;
    ensure!(
        has_topic(lab, "greetings")? && lab.consume(CLUSTER, "greetings")? == before,
        "the quickstart's records changed"
    );
    Ok(())
}

/// Checks the permissions of the chart's ServiceAccounts with `kubectl auth can-i`.
pub fn permissions(lab: &Lab) -> Result<()> {
    for (account, act, expected) in [
        ("ottla", "create pods --subresource=eviction", "yes"),
        ("ottla", "list secrets", "no"),
        ("ottla", "deletecollection secrets", "no"),
        ("ottla", "create pods", "no"),
        ("ottla", "create pods --subresource=exec", "no"),
        ("ottla", "create serviceaccounts --subresource=token", "no"),
        ("ottla", "create rolebindings", "no"),
        ("ottla", "delete persistentvolumes", "no"),
        ("ottla", "patch kafkaclusters", "no"),
        (CLUSTER, "get pods", "no"),
        (CLUSTER, "get secrets", "no"),
    ] {
        let command =
            format!("auth can-i {act} -n {NAMESPACE} --as=system:serviceaccount:{NAMESPACE}:{account}");
        let output = lab.kubernetes.kubectl(&command.split(' ').collect::<Vec<_>>())?;
        ensure!(output.stdout.trim() == expected, "{command}: {}", output.text());
    }
    Ok(())
}
