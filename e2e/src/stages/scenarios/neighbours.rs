//! What clusters and namespaces cannot do to each other, and what the operator cannot do to anybody.

use anyhow::{Result, ensure};

use super::lab::{Lab, NAMESPACE};
use super::{CLUSTER, difference, has_topic, manifest, topic};

/// Lets something happen to another cluster; no object of the quickstart's is written meanwhile.
pub fn beside_quickstart(lab: &Lab, act: fn(&Lab) -> Result<()>) -> Result<()> {
    let versions = || {
        let mut versions = lab.versions()?;
        versions.retain(|name, _| name.contains(CLUSTER));
        anyhow::Ok(versions)
    };
    let before = versions()?;
    act(lab)?;
    let after = versions()?;
    ensure!(before == after, "the quickstart was written: {}", difference(&before, &after));
    Ok(())
}

/// Another namespace has a cluster and a topic of the quickstart's names, and a topic that would adopt the quickstart's own.
/// They come, and go with all their data.
pub fn namesakes(lab: &Lab) -> Result<()> {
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
        "its records have changed"
    );
    Ok(())
}

/// What the API server says that the chart's accounts may do.
pub fn rights(lab: &Lab) -> Result<()> {
    for (account, act, expected) in [
        ("ottla", "create pods --subresource=eviction", "yes"),
        ("ottla", "list secrets", "no"),
        ("ottla", "delete secrets", "no"),
        ("ottla", "create pods", "no"),
        ("ottla", "create pods --subresource=exec", "no"),
        ("ottla", "create serviceaccounts --subresource=token", "no"),
        ("ottla", "create rolebindings", "no"),
        ("ottla", "delete persistentvolumes", "no"),
        ("ottla", "patch kafkaclusters", "no"),
        (CLUSTER, "get pods", "no"),
        (CLUSTER, "get secrets", "no"),
    ] {
        let question =
            format!("auth can-i {act} -n {NAMESPACE} --as=system:serviceaccount:{NAMESPACE}:{account}");
        let answer = lab.kubernetes.kubectl(&question.split(' ').collect::<Vec<_>>())?;
        ensure!(answer.stdout.trim() == expected, "{question}: {}", answer.text());
    }
    Ok(())
}
