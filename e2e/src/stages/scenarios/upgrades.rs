//! Image changes of the operator and of the large cluster: upgrades, broken images, reverts and downgrades.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::time::Instant;

use anyhow::{Result, ensure};
use serde_json::json;

use super::lab::{Lab, text};
use super::replicated::{CLUSTER, ROLL_LIMIT, change, pods, restarted, wait_reason};
use super::writer::while_writing;
use crate::harness::process;
use crate::packaging::{dist, image, previous, tag};

/// The same programs under the tag that `docs/operations/upgrade.md` uses.
const NEXT: &str = "docker.io/library/ottla:next";
/// Nothing listens at this registry address.
const BROKEN: &str = "127.0.0.1:1/ottla:broken";

/// An upgraded operator writes nothing to the existing clusters.
pub fn operator_upgraded(lab: &Lab) -> Result<()> {
    load(lab, &lab.context.programs()?, NEXT)?;
    let before = lab.versions()?;
    lab.install(&["--set", "image.tag=next"])?;
    wait_for_new_operator(lab, NEXT)?;
    let after = lab.versions()?;
    ensure!(before == after, "the operator changed objects: {}", super::difference(&before, &after));
    Ok(())
}

/// Installs the chart of the previous release, with its default image.
pub fn previous_release_installed(lab: &Lab) -> Result<()> {
    load(lab, &previous::programs(lab.context)?, &image::with_tag(previous::TAG))?;
    super::create_namespace(lab)?;
    lab.install_chart(&previous::chart(lab.context)?.display().to_string(), &[])
}

/// The packaged chart replaces the previous release's operator without any values. No pod restarts, not even for a
/// `kubectl rollout restart` that the previous operator ignored.
pub fn previous_operator_upgraded(lab: &Lab) -> Result<()> {
    let tag = tag::of_build(lab.context)?;
    load(lab, &lab.context.programs()?, &image::with_tag(&tag))?;
    let chart = dist::package_chart(lab.context, &tag, &lab.context.scratch("chart")?)?;
    let before = pods(lab)?;
    lab.kubectl(&["rollout", "restart", &format!("statefulset/{CLUSTER}-brokers")])?;
    lab.install_chart(&chart.display().to_string(), &[])?;
    wait_for_new_operator(lab, &image::with_tag(&tag))?;
    wait_image(lab, &image::with_tag(previous::TAG))?;
    let restarted = restarted(lab, &before)?;
    ensure!(restarted.is_empty(), "restarted pods: {restarted:?}");
    Ok(())
}

/// Gives the operator another image, and waits until it leads.
pub fn upgrade_operator(lab: &Lab) -> Result<()> {
    load(lab, &lab.context.programs()?, NEXT)?;
    lab.install(&["--set", "image.tag=next"])?;
    wait_for_leader(lab, NEXT)
}

fn wait_for_leader(lab: &Lab, image: &str) -> Result<()> {
    process::wait_for_slowly("the new operator to lead", ROLL_LIMIT, || {
        let (pod, lease) = (lab.operator()?, lab.find("lease/ottla-operator")?);
        let is_new = text(&pod, "/spec/containers/0/image") == image;
        Ok(lease.filter(|lease| is_new && lease["spec"]["holderIdentity"] == pod["metadata"]["name"]))
    })
    .map(drop)
}

/// Waits until the operator with this image leads and has reconciled the cluster.
fn wait_for_new_operator(lab: &Lab, image: &str) -> Result<()> {
    wait_for_leader(lab, image)?;
    // Once it has created a topic in the cluster, it has reconciled the cluster.
    lab.apply(&super::topic("marker", 1).replace(super::CLUSTER, CLUSTER))?;
    lab.wait_ready("kafkatopic/marker")?;
    lab.kubectl(&["delete", "kafkatopic/marker"]).map(drop)
}

/// A missing image breaks only one pod, and a valid image resumes the rolling restart. When the upgrade is reverted
/// halfway, the upgraded pods get the old image, and the brokers, which come last, never restart.
pub fn reverted(lab: &Lab) -> Result<()> {
    let before = pods(lab)?;
    while_writing(lab, || {
        change(lab, json!({"image": BROKEN}))?;
        wait_reason(lab, "RollStopped")?;
        let broken = restarted(lab, &before)?;
        ensure!(broken.len() == 1, "restarted pods: {broken:?}");
        change(lab, json!({"image": NEXT}))?;
        process::wait_for_slowly("a second pod to restart", ROLL_LIMIT, || {
            Ok((restarted(lab, &before)?.len() > 1).then_some(()))
        })?;
        change(lab, json!({"image": null}))?;
        wait_image(lab, &image::reference())
    })?;
    let restarted = restarted(lab, &before)?;
    ensure!(restarted.iter().all(|pod| pod.contains("controllers")), "restarted pods: {restarted:?}");
    Ok(())
}

/// All nodes are upgraded from the previous release, downgraded to it with lower feature levels, and upgraded again. The
/// features stay off until the spec enables them.
pub fn downgraded(lab: &Lab) -> Result<()> {
    const FEATURES: [(&str, i32); 3] =
        [("eligible.leader.replicas.version", 1), ("group.version", 1), ("transaction.version", 2)];
    let (previous, this) = (image::with_tag(previous::TAG), image::reference());
    while_writing(lab, || {
        for (image, is_enabled) in
            [(&this, Some(true)), (&previous, Some(false)), (&this, None), (&this, Some(true))]
        {
            let started = Instant::now();
            let requested = FEATURES.map(|(name, max)| (name, is_enabled.map(|on| if on { max } else { 0 })));
            change(lab, json!({"image": image, "features": BTreeMap::from(requested)}))?;
            wait_image(lab, image)?;
            let cluster = lab.get(&format!("kafkacluster/{CLUSTER}"))?;
            for (name, expected) in requested {
                let level = cluster["status"]["features"][name]["level"].as_i64().unwrap_or(0);
                ensure!(level == i64::from(expected.unwrap_or(0)), "with {image}, {name} has level {level}");
            }
            println!("         {image} with {requested:?} after {:.1} s", started.elapsed().as_secs_f64());
        }
        change(lab, json!({"image": null, "features": null}))
    })
}

/// Loads an image into all Kubernetes nodes.
fn load(lab: &Lab, programs: &[PathBuf], reference: &str) -> Result<()> {
    let tar = lab.context.scratch("image")?.join("ottla.tar");
    image::write_with(lab.context, programs, reference, &tar)?;
    lab.kubernetes.load_image(&tar)
}

/// Waits until the cluster is ready, and checks that all its containers have this image.
fn wait_image(lab: &Lab, image: &str) -> Result<()> {
    wait_reason(lab, "Ready")?;
    let selector = format!("--selector=ottla.dev/cluster={CLUSTER}");
    let images = lab.kubectl(&["get", "pods", &selector, "-o", "jsonpath={.items[*].spec..image}"])?;
    ensure!(images.split(' ').all(|one| one == image), "the pods have {images}");
    Ok(())
}
