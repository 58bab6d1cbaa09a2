//! Other images for the operator and for the larger cluster: those that work, those that do not, and changes of mind.

use std::path::PathBuf;
use std::time::Instant;

use anyhow::{Result, ensure};
use serde_json::json;

use super::lab::{Lab, text};
use super::replicated::{CLUSTER, ROLL_LIMIT, change, pods, restarted, wait_reason};
use super::writer::while_writing;
use crate::harness::process;
use crate::packaging::{image, previous};

/// The same programs under another name, which `docs/operations/upgrade.md` has too.
const NEXT: &str = "docker.io/library/ottla:next";
const PREVIOUS: &str = "docker.io/library/ottla:previous";
/// Nobody listens there.
const BROKEN: &str = "127.0.0.1:1/ottla:broken";

/// An operator of another image writes nothing to the clusters that it finds.
pub fn operator_upgraded(lab: &Lab) -> Result<()> {
    load(lab, &lab.context.programs()?, NEXT)?;
    let before = lab.versions()?;
    lab.install(&["--set", "image.tag=next"])?;
    process::wait_for_slowly("the new operator to lead", ROLL_LIMIT, || {
        let (pod, lease) = (lab.operator()?, lab.find("lease/ottla-operator")?);
        let is_new = text(&pod, "/spec/containers/0/image") == NEXT;
        Ok(lease.filter(|lease| is_new && lease["spec"]["holderIdentity"] == pod["metadata"]["name"]))
    })?;
    // It has looked at the cluster once it has made a topic there.
    lab.apply(&super::topic("marker", 1).replace(super::CLUSTER, CLUSTER))?;
    lab.wait_ready("kafkatopic/marker")?;
    lab.kubectl(&["delete", "kafkatopic/marker"])?;
    let after = lab.versions()?;
    ensure!(before == after, "something was written: {}", super::difference(&before, &after));
    Ok(())
}

/// An image that is not there takes one pod. One that is goes on from there; when it is taken back halfway, the pods that have
/// it get the old one, and the brokers, whose turn would have come last, never restart.
pub fn taken_back(lab: &Lab) -> Result<()> {
    let before = pods(lab)?;
    while_writing(lab, || {
        change(lab, json!({"image": BROKEN}))?;
        wait_reason(lab, "RollStopped")?;
        let broken = restarted(lab, &before)?;
        ensure!(broken.len() == 1, "restarted were {broken:?}");
        change(lab, json!({"image": NEXT}))?;
        process::wait_for_slowly("a second pod to restart", ROLL_LIMIT, || {
            Ok((restarted(lab, &before)?.len() > 1).then_some(()))
        })?;
        change(lab, json!({"image": null}))?;
        wait_image(lab, &image::reference())
    })?;
    let restarted = restarted(lab, &before)?;
    ensure!(restarted.iter().all(|pod| pod.contains("controllers")), "restarted were {restarted:?}");
    Ok(())
}

/// All nodes go back to the build before this one, with a feature off, and on to this one again. The feature stays off until it
/// is asked for.
pub fn back_and_forth(lab: &Lab) -> Result<()> {
    const FEATURE: &str = "eligible.leader.replicas.version";
    load(lab, &previous::programs(lab.context)?, PREVIOUS)?;
    let this = image::reference();
    while_writing(lab, || {
        for (image, asked, expected) in [(PREVIOUS, Some(0), 0), (&this, None, 0), (&this, Some(1), 1)] {
            let started = Instant::now();
            change(lab, json!({"image": image, "features": {FEATURE: asked}}))?;
            wait_image(lab, image)?;
            let level =
                lab.get(&format!("kafkacluster/{CLUSTER}"))?["status"]["features"][FEATURE]["level"].take();
            ensure!(level == expected, "with {image} the level is {level}");
            println!("         {image} at level {level} after {:.1} s", started.elapsed().as_secs_f64());
        }
        change(lab, json!({"image": null, "features": null}))
    })
}

/// Gives all Kubernetes nodes an image.
fn load(lab: &Lab, programs: &[PathBuf], reference: &str) -> Result<()> {
    let tar = lab.context.scratch("image")?.join("ottla.tar");
    image::write_of(lab.context, programs, reference, &tar)?;
    lab.kubernetes.load_image(&tar)
}

/// Waits until the cluster is ready; then all its containers have this image.
fn wait_image(lab: &Lab, image: &str) -> Result<()> {
    wait_reason(lab, "Ready")?;
    let selector = format!("--selector=ottla.dev/cluster={CLUSTER}");
    let images = lab.kubectl(&["get", "pods", &selector, "-o", "jsonpath={.items[*].spec..image}"])?;
    ensure!(images.split(' ').all(|one| one == image), "the pods have {images}");
    Ok(())
}
