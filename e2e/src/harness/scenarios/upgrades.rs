//! Image changes of the operator and of the large cluster: upgrades, broken images, reverts and downgrades.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use anyhow::{Result, ensure};
use serde_json::{Value, json};

use super::replicated::{CLUSTER, ROLL_LIMIT, TOPIC, change, pods, restarted, wait_reason};
use super::writer::while_writing;
use crate::harness::lab::{Lab, text};
use crate::harness::packaging::{dist, image, previous, tag};
use crate::harness::wait;

/// The same programs under the tag that `docs/operations/upgrade.md` uses.
pub const NEXT: &str = "docker.io/library/ottla:next";
/// Nothing listens at this registry address.
const BROKEN: &str = "127.0.0.1:1/ottla:broken";
const SHARE_GROUP: &str = "workers";

/// Features with their levels.
type Levels = &'static [(&'static str, i64)];

/// The levels of a cluster that the previous release has created.
const PREVIOUS_LEVELS: Levels = &[("metadata.version", 30), ("share.version", 1), ("streams.version", 1)];
/// Higher levels that can be lowered again.
const NEW_LEVELS: Levels = &[("share.version", 2)];
const WITHOUT_GROUPS: Levels = &[("share.version", 0), ("streams.version", 0)];

/// An upgraded operator writes nothing to the existing clusters.
pub fn operator_upgraded(lab: &Lab) -> Result<()> {
    load_next_image(lab)?;
    let before = lab.versions()?;
    lab.install(&["--set", "image.tag=next"])?;
    wait_for_new_operator(lab, NEXT)?;
    let after = lab.versions()?;
    ensure!(before == after, "the operator changed objects: {}", super::difference(&before, &after));
    Ok(())
}

/// Installs the chart of the previous release, with its default image.
pub fn previous_release_installed(lab: &Lab) -> Result<()> {
    lab.kubernetes.load_image(&previous::image(lab.context)?)?;
    super::create_namespace(lab)?;
    lab.install_chart(&previous::chart(lab.context)?.display().to_string(), &[])
}

/// The packaged chart replaces the previous release's operator without any values. No pod restarts.
pub fn previous_operator_upgraded(lab: &Lab) -> Result<()> {
    let tag = tag::for_build(lab.context)?;
    load(lab, &image::programs(lab.context)?, &image::with_tag(&tag))?;
    let chart = dist::package_chart(lab.context, &tag, &lab.context.scratch("chart")?)?;
    replace_operator(lab, &chart, &tag)
}

/// The previous release's chart replaces this one, with its CRDs. No pod restarts.
pub fn operator_downgraded(lab: &Lab) -> Result<()> {
    replace_operator(lab, &previous::chart(lab.context)?, previous::TAG)
}

fn replace_operator(lab: &Lab, chart: &Path, tag: &str) -> Result<()> {
    let before = pods(lab)?;
    while_writing(lab, || {
        lab.install_chart(&chart.display().to_string(), &[])?;
        wait_for_new_operator(lab, &image::with_tag(tag))?;
        wait_image(lab, &image::with_tag(previous::TAG))
    })?;
    let restarted = restarted(lab, &before)?;
    ensure!(restarted.is_empty(), "restarted pods: {restarted:?}");
    Ok(())
}

/// Gives the operator another image, and waits until it leads.
pub fn upgrade_operator(lab: &Lab) -> Result<()> {
    load_next_image(lab)?;
    lab.install(&["--set", "image.tag=next"])?;
    wait_for_leader(lab, NEXT)
}

pub fn wait_for_leader(lab: &Lab, image: &str) -> Result<()> {
    wait::until_slowly("the new operator to lead", ROLL_LIMIT, || {
        let pod = lab.operator()?;
        let lease = lab.find("lease/ottla-operator")?;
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
        wait::until_slowly("a second pod to restart", ROLL_LIMIT, || {
            Ok((restarted(lab, &before)?.len() > 1).then_some(()))
        })?;
        change(lab, json!({"image": null}))?;
        wait_image(lab, &image::reference())
    })?;

    let restarted = restarted(lab, &before)?;
    ensure!(restarted.iter().all(|pod| pod.contains("controllers")), "restarted pods: {restarted:?}");
    Ok(())
}

/// All nodes are upgraded from the previous release. The new features stay off until the spec enables them.
pub fn nodes_upgraded(lab: &Lab) -> Result<()> {
    let current = image::reference();
    while_writing(lab, || {
        change(lab, json!({"image": current, "features": null}))?;
        wait_release(lab, &current, PREVIOUS_LEVELS)?;

        set_release(lab, &current, NEW_LEVELS)?;
        wait_release(lab, &current, NEW_LEVELS)?;
        consume_in_share_group(lab)
    })
}

/// One change lowers the levels and sets the previous release's image.
pub fn nodes_downgraded(lab: &Lab) -> Result<()> {
    let previous = image::with_tag(previous::TAG);
    let before = share_group_offsets(lab)?;
    while_writing(lab, || {
        set_release(lab, &previous, PREVIOUS_LEVELS)?;
        wait_release(lab, &previous, PREVIOUS_LEVELS)?;

        let after = share_group_offsets(lab)?;
        ensure!(after == before, "the share group's offsets have changed from {before:?} to {after:?}");
        consume_in_share_group(lab)
    })
}

/// Level 0 is for an image that could neither serve nor delete a share group, so the image waits for its deletion.
pub fn groups_switched_off(lab: &Lab) -> Result<()> {
    let previous = image::with_tag(previous::TAG);
    let before = pods(lab)?;
    while_writing(lab, || {
        set_release(lab, &previous, WITHOUT_GROUPS)?;
        wait_reason(lab, "FeatureRefused")?;
        let status = lab.get(&format!("kafkacluster/{CLUSTER}"))?["status"].to_string();
        ensure!(status.contains(&format!("'{SHARE_GROUP}'")), "the status names no group: {status}");
        ensure!(restarted(lab, &before)?.is_empty(), "a pod was restarted before the group was deleted");
        lab.ottla(CLUSTER, &["groups", "delete", SHARE_GROUP], "")?;
        wait_release(lab, &previous, WITHOUT_GROUPS)
    })
}

fn consume_in_share_group(lab: &Lab) -> Result<()> {
    lab.ottla(CLUSTER, &["consume", TOPIC, "--share-group", SHARE_GROUP, "--max-messages=10"], "").map(drop)
}

/// The start offset of each partition.
fn share_group_offsets(lab: &Lab) -> Result<BTreeMap<u64, u64>> {
    let described = lab.ottla(CLUSTER, &["groups", "describe", SHARE_GROUP, "-o=jsonl"], "")?.stdout;
    let mut offsets = BTreeMap::new();
    for line in described.lines() {
        let row: Value = serde_json::from_str(line)?;
        offsets.extend(row["partition"].as_u64().zip(row["committedOffset"].as_u64()));
    }
    ensure!(!offsets.is_empty(), "the share group has no offsets: {described}");
    Ok(offsets)
}

fn set_release(lab: &Lab, image: &str, levels: Levels) -> Result<()> {
    change(lab, json!({"image": image, "features": BTreeMap::from_iter(levels.iter().copied())}))
}

fn wait_release(lab: &Lab, image: &str, levels: Levels) -> Result<()> {
    wait_image(lab, image)?;
    let cluster = lab.get(&format!("kafkacluster/{CLUSTER}"))?;
    for &(name, expected) in levels {
        let level = cluster["status"]["features"][name]["level"].as_i64().unwrap_or(0);
        ensure!(level == expected, "with {image}, {name} has level {level}");
    }
    Ok(())
}

/// Gives every node the image [`NEXT`].
pub fn load_next_image(lab: &Lab) -> Result<()> {
    load(lab, &image::programs(lab.context)?, NEXT)
}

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
