//! The stage `all-features`: the [`shop`] is installed with the previous release. Under load, it is upgraded, rolled
//! back and upgraded again, and goes through changes and disasters. Every acknowledged record is accounted for.

use std::fs;

use anyhow::{Result, ensure};
use serde_json::{Value, json};

use crate::harness::context::Context;
use crate::harness::kubernetes::Version;
use crate::harness::lab::bucket::next_point;
use crate::harness::lab::resources::{apply, patch};
use crate::harness::lab::{Lab, text};
use crate::harness::ottla::Ottla;
use crate::harness::packaging::{image, previous};
use crate::harness::scenarios::{runner, upgrades};
use crate::harness::shop::commands::{as_user, records};
use crate::harness::shop::{
    self, CLUSTER, CONNECTOR, INVOICES, LINK, MAIN, ORDERS, STANDBY, Shop, Step, TICKS, accounting,
    new_features, optional_features,
};
use crate::harness::tally::Tally;
use crate::harness::wait::eventually;

const LINK_BACK: &str = "kafkamirrorlink/back";

const STEPS: &[Step] = &[
    shop::CREATED,
    optional_features::ENABLED,
    ("an operator upgrade restarts no container", operator_upgraded),
    ("the nodes, the registries and the link's workers are upgraded", upgraded),
    new_features::ENABLED,
    new_features::DISABLED,
    ("the nodes are rolled back, and continue their backup", rolled_back),
    ("they are upgraded again", |shop| set_image(shop, &image::reference())),
    new_features::ENABLED,
    ("a topic is deleted by mistake, and restored with its groups", topic_restored),
    ("a rolling restart", restarted),
    ("a new broker gets replicas of the tiered topics", scaled_up),
    ("a node loses its volume", |shop| shop.lose_volume("main-nodes-1")),
    ("the link fails over under load; the source has every record once", failed_over),
    ("the applications continue on the standby, with a new schema", on_standby),
    ("a link back truncates the old source, whose lost orders are saved and written again", linked_back),
    ("it is promoted under load, and the applications return", failed_back),
    accounting::CHECKED,
    shop::RESTORED,
];

pub fn run(context: &Context) -> Result<Tally> {
    // The first run compiles it, which would starve a running Kubernetes.
    previous::image(context)?;

    runner::in_lab(context, Version::selected()?, |lab, checks| {
        upgrades::previous_release_installed(lab)?;
        Shop::new(lab)?.take_steps(STEPS, checks)
    })
}

fn operator_upgraded(shop: &mut Shop) -> Result<()> {
    let others = "app.kubernetes.io/name!=ottla-operator";
    let before = shop.containers(others)?;

    shop.lab.install(&[])?;
    upgrades::wait_for_leader(shop.lab, &image::reference())?;
    shop.settle()?;

    ensure!(shop.containers(others)? == before, "a container was restarted");
    check_images(shop.lab, &image::with_tag(previous::TAG))
}

/// Follows `docs/operations/upgrade.md`. For a while, the link copies between clusters of different releases.
fn upgraded(shop: &mut Shop) -> Result<()> {
    let current = image::reference();
    set_image(shop, &current)?;

    shop.lab.kubectl(&["delete", "deployment/dr-mirror"])?;
    eventually("the new image", || check_images(shop.lab, &current))?;
    shop.settle()
}

/// The previous release finds this one's objects in the bucket and its files on the volumes.
fn rolled_back(shop: &mut Shop) -> Result<()> {
    set_image(shop, &image::with_tag(previous::TAG))?;

    shop.lab.as_admin(MAIN, "backups create --pin rolled-back").map(drop)
}

/// Changes the image of the nodes, one cluster at a time.
fn set_image(shop: &mut Shop, image: &str) -> Result<()> {
    for cluster in [STANDBY, MAIN] {
        patch(shop.lab, &format!("kafkacluster/{cluster}"), &json!({"image": image}))?;
        shop.settle()?;
    }
    check_image(shop.lab, "ottla.dev/pool", image)
}

fn check_images(lab: &Lab, expected: &str) -> Result<()> {
    let selectors = ["ottla.dev/pool", "ottla.dev/mirror-link", "app.kubernetes.io/name=ottla-registry"];
    selectors.iter().try_for_each(|pods| check_image(lab, pods, expected))
}

fn check_image(lab: &Lab, pods: &str, expected: &str) -> Result<()> {
    let images = lab.kubectl(&["get", "pods", "-l", pods, "-o=jsonpath={.items[*].spec..image}"])?;
    ensure!(images.split(' ').all(|image| image == expected), "the pods with {pods} have '{images}'");
    Ok(())
}

/// Follows `docs/backup/restore-a-topic.md`. The first orders exist only in objects of the previous release.
fn topic_restored(shop: &mut Shop) -> Result<()> {
    let lab = shop.lab;
    let resource = format!("kafkatopic/{ORDERS}");
    shop.applications()?.finish()?;
    let before = records(lab, MAIN, ORDERS)?;
    let mut spec = lab.get(&resource)?["spec"].take();

    lab.kubectl(&["delete", &resource])?;
    lab.as_admin(MAIN, &format!("topics delete {ORDERS} --yes"))?;
    ensure!(!lab.as_admin(MAIN, "topics list")?.contains(ORDERS), "the topic was not deleted");

    spec["restore"] = json!({"groups": ["shop.billing", "shop.shipping"]});
    apply(lab, "KafkaTopic", ORDERS, &spec)?;
    lab.wait_ready(&resource)?;
    ensure!(records(lab, MAIN, ORDERS)? == before, "the restored topic has other records");

    approve_recopy(lab, LINK, &wait_for_recopy(lab, LINK, &[ORDERS])?)?;
    shop.start_on(MAIN)?;
    shop.settle()
}

fn restarted(shop: &mut Shop) -> Result<()> {
    let nodes = "ottla.dev/cluster=main,ottla.dev/pool";
    let before = shop.containers(nodes)?;
    shop.shell.run("ottla restart main")?;
    shop.lab.wait(CLUSTER, "condition=Ready=false")?;
    shop.settle()?;
    let after = shop.containers(nodes)?;
    ensure!(before.split(' ').all(|id| !after.contains(id)), "a node was not restarted");
    Ok(())
}

fn scaled_up(shop: &mut Shop) -> Result<()> {
    let pool = json!({"name": "more", "roles": ["broker"], "replicas": 1, "firstNodeId": 100, "storage": {"size": "1Gi"}});
    patch(shop.lab, CLUSTER, &json!({"pools": [shop.lab.get(CLUSTER)?["spec"]["pools"][0], pool]}))?;
    shop.settle()?;
    let topic = shop.describe_orders()?;
    let partitions = topic["partitions"].as_array().into_iter().flatten();
    ensure!(
        partitions.filter_map(|it| it["isr"].as_array()).flatten().any(|id| id == 100),
        "the topic is {topic}"
    );
    Ok(())
}

/// The source takes writes after the failover, and uploads them, so the failback has to truncate the bucket too.
fn failed_over(shop: &mut Shop) -> Result<()> {
    patch(shop.lab, LINK, &json!({"state": "FailedOver"}))?;
    shop.lab.wait(LINK, "condition=FailedOver")?;
    shop.applications()?.wait_for_progress()?;
    shop.stop_writers()?;
    next_point(shop.lab, CLUSTER)?;
    shop.runs_before_failover = Some(shop.runs.len());
    accounting::check(shop)
}

fn on_standby(shop: &mut Shop) -> Result<()> {
    shop.start_on(STANDBY)
}

fn linked_back(shop: &mut Shop) -> Result<()> {
    let lab = shop.lab;
    let link = lab.get(LINK)?.to_string();
    let reverse = Ottla::new(lab.context)?.words("mirror reverse -f - --name back").input(&link);
    lab.apply(&reverse.run()?.stdout)?;

    let topics = [ORDERS, INVOICES, TICKS];
    let recopy = wait_for_recopy(lab, LINK_BACK, &topics)?;

    let dir = lab.context.scratch("saved")?;
    as_user(lab, MAIN, &["mirror", "save", "back", "--dir", &dir.display().to_string()], "")?;
    for topic in topics {
        shop.saved.insert(topic, fs::read_to_string(dir.join(format!("{topic}.jsonl")))?);
    }

    as_user(lab, STANDBY, &["produce", ORDERS, "--input=json", "--keep-partitions"], &shop.saved[ORDERS])?;
    approve_recopy(lab, LINK_BACK, &recopy)?;
    shop.applications()?.wait_for_progress()
}

fn failed_back(shop: &mut Shop) -> Result<()> {
    let lab = shop.lab;
    let applications = shop.applications()?;
    applications.billing.stop().and(applications.shipping.stop())?;
    patch(lab, LINK_BACK, &json!({"state": "Promoted"}))?;
    lab.wait(LINK_BACK, "condition=Promoted")?;
    applications.ordering.wait_refused("kafka.back")?;
    lab.kubectl(&["delete", LINK, LINK_BACK])?;
    patch(lab, CONNECTOR, &json!({"state": "Running"}))?;
    shop.start_on(MAIN)?;
    shop.settle()?;
    shop.stop_writers()
}

/// Returns the link's `status.recopy`, once that lists these topics.
fn wait_for_recopy(lab: &Lab, link: &str, topics: &[&str]) -> Result<Value> {
    eventually("the link to list the diverged topics", || {
        let recopy = lab.get(link)?["status"]["recopy"].take();
        ensure!(topics.iter().all(|topic| recopy["topics"][topic].as_u64() > Some(0)), "it lists {recopy}");
        Ok(recopy)
    })
}

fn approve_recopy(lab: &Lab, link: &str, recopy: &Value) -> Result<()> {
    lab.kubectl(&["annotate", link, &format!("ottla.dev/approve-recopy={}", text(recopy, "/approval"))])?;
    lab.wait_ready(link)
}
