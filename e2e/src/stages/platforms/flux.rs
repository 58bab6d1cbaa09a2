//! The stage `flux`: Flux's source and kustomize controllers run the example fleet from a Git repository.
//!
//! After the bootstrap, every change is a commit. Only the disasters and the request of a recovery point use kubectl.
//! The clients run in a pod outside the fleet, and keep the address, the CA and the password of the first day.

mod clients;
mod fleet;

use std::time::Instant;

use anyhow::{Context as _, Result, ensure};
use serde_json::{Value, json};

use self::clients::Client;
use self::fleet::{DEVELOPMENT, Fleet, LONG_LIMIT, PRODUCTION, STAGING};
use crate::harness::context::Context;
use crate::harness::kubernetes::Version;
use crate::harness::lab::{Lab, text};
use crate::harness::scenarios::{runner, upgrades};
use crate::harness::servers::minio::Minio;
use crate::harness::tally::Tally;
use crate::harness::wait::{self, eventually};

const CLUSTER: &str = "kafkacluster/main";
const TOPIC: &str = "kafkatopic/orders";

/// What the steps share. Each continues from the one before.
struct Story<'a> {
    fleet: &'a Fleet<'a>,
    minio: Minio,
    staging: Environment<'a>,
    production: Environment<'a>,
}

/// An environment with a backup, and its clients.
struct Environment<'a> {
    name: &'static str,
    lab: Lab<'a>,
    shop: Client<'a>,
    /// The user that a commit revokes.
    intern: Client<'a>,
}

pub fn run(context: &Context) -> Result<Tally> {
    runner::in_lab(context, Version::selected()?, |lab, checks| {
        let started = Instant::now();
        let mut passed = |name: &str| {
            println!("  {:5.1} s  {name}", started.elapsed().as_secs_f64());
            checks.check(name, Ok(()));
        };

        let minio = Minio::start_at(context, lab.kubernetes.instance.record.slot.host())?;
        let fleet = &Fleet::bootstrap(lab, &minio)?;
        let mut story = installed(fleet, minio).with_context(|| fleet.describe())?;
        passed("Flux installs the operator and three environments, one after another");

        type Step = fn(&mut Story) -> Result<()>;
        let steps: [(&str, Step); 6] = [
            ("a commit that stalls development does not reach staging", stalled),
            ("a commit upgrades the operator, and restarts no broker", operator_upgraded),
            ("a commit upgrades the brokers under traffic", brokers_upgraded),
            ("a commit prunes a topic, and another gets it back", pruned),
            ("a deleted namespace is rebuilt with every record, for the same clients", rebuilt),
            ("a user that was revoked after the last recovery point stays revoked", rebuilt_after_revocation),
        ];
        for (name, step) in steps {
            step(&mut story).context(name).with_context(|| fleet.describe())?;
            passed(name);
        }
        Ok(())
    })
}

fn installed<'a>(fleet: &'a Fleet<'a>, minio: Minio) -> Result<Story<'a>> {
    fleet.sync("Install the fleet")?;
    clients::start_pod(fleet.lab)?;

    let environment = |name: &'static str| -> Result<Environment<'a>> {
        let lab = fleet.environment(name);
        let mut shop = Client::copy_secret(&lab, "shop")?;
        let intern = Client::copy_secret(&lab, "intern")?;
        shop.write()?;
        shop.check_reads_all()?;
        ensure!(intern.read()? == shop.read()?, "the intern reads other records");
        Ok(Environment { name, lab, shop, intern })
    };
    Ok(Story { fleet, minio, staging: environment(STAGING)?, production: environment(PRODUCTION)? })
}

fn stalled(story: &mut Story) -> Result<()> {
    let fleet = story.fleet;
    let generation =
        || story.staging.lab.get(CLUSTER).map(|cluster| cluster["metadata"]["generation"].clone());
    let before = generation()?;
    fleet.patch("base", "KafkaCluster", "/spec/config/log.dirs", "/tmp".into())?;
    fleet.flux.commit("Set a config that the operator refuses")?;

    // Flux's timeout is 30 minutes, so it must have read the condition Stalled.
    fleet.wait_reason(DEVELOPMENT, "HealthCheckFailed")?;
    fleet.wait_reason(STAGING, "DependencyNotReady")?;
    ensure!(generation()? == before, "the commit has reached staging");

    fleet.flux.git(&["revert", "--no-commit", "HEAD"])?;
    fleet.sync("Revert the config")
}

fn operator_upgraded(story: &mut Story) -> Result<()> {
    let fleet = story.fleet;
    let before = brokers(&story.staging.lab)?;
    upgrades::load_next_image(fleet.lab)?;
    fleet.render_chart(&["--set", "image.tag=next"])?;
    fleet.sync("Upgrade the operator")?;
    upgrades::wait_for_leader(fleet.lab, upgrades::NEXT)?;

    // Once the new operator has changed a topic of the cluster, it has reconciled the cluster.
    fleet.patch(STAGING, "KafkaTopic", "/spec/config/retention.ms", 172_800_000.into())?;
    fleet.sync("Keep the orders for two days")?;
    ensure!(brokers(&story.staging.lab)? == before, "a broker was restarted");
    Ok(())
}

/// Production would wait for its maintenance window.
fn brokers_upgraded(story: &mut Story) -> Result<()> {
    let Environment { lab, shop, .. } = &mut story.staging;
    for environment in [DEVELOPMENT, STAGING] {
        story.fleet.patch(environment, "KafkaCluster", "/spec/image", upgrades::NEXT.into())?;
    }
    story.fleet.sync_while("Upgrade the brokers", || shop.write())?;

    // Flux's health check has waited for the whole rolling restart.
    for pod in lab.get_list("pods", "ottla.dev/pool")? {
        let image = text(&pod, "/spec/containers/0/image");
        ensure!(image == upgrades::NEXT, "{} still runs {image}", pod["metadata"]["name"]);
    }
    shop.check_reads_all()
}

/// The stage `reverts` prunes topics that have the default policy.
fn pruned(story: &mut Story) -> Result<()> {
    let fleet = story.fleet;
    let Environment { lab, shop, .. } = &mut story.staging;
    fleet.patch(STAGING, "KafkaTopic", "/spec/deletionPolicy", "Delete".into())?;
    fleet.sync("Let a prune delete the topic")?;
    lab.kubectl(&["annotate", "--field-manager=ottla-cli", CLUSTER, "ottla.dev/backup=1"])?;
    lab.wait(CLUSTER, "jsonpath={.status.backupRequest.state}=Complete")?;

    shop.write()?;
    fleet.remove(STAGING, "KafkaTopic", "orders")?;
    fleet.sync("Remove the topic")?;
    lab.wait(TOPIC, "delete")?;
    let topics = lab.kubectl(&["exec", "main-nodes-0", "--", "ottla", "topics", "list", "-o", "name"])?;
    ensure!(!topics.contains("topic/orders"), "the pruned topic is left");

    fleet.flux.git(&["revert", "--no-commit", "HEAD"])?;
    fleet.patch(STAGING, "KafkaTopic", "/spec/restore", json!({}))?;
    fleet.sync("Restore the topic")?;
    shop.check_reads_all()
}

/// Only the recovery point that the brokers write as they terminate has the last records.
fn rebuilt(story: &mut Story) -> Result<()> {
    let staging = &mut story.staging;
    revoke_intern(story.fleet, staging)?;
    staging.shop.write()?;
    delete_namespace(&staging.lab)?;
    rebuild(story.fleet, staging)
}

/// The bucket is down from before the revocation until after the disaster, so the newest point has the intern's login.
fn rebuilt_after_revocation(story: &mut Story) -> Result<()> {
    let production = &mut story.production;
    production.shop.write()?;
    production.lab.kubectl(&["annotate", "--field-manager=ottla-cli", CLUSTER, "ottla.dev/backup=1"])?;
    production.lab.wait(CLUSTER, "jsonpath={.status.backupRequest.state}=Complete")?;

    story.minio.stop()?;
    revoke_intern(story.fleet, production)?;
    delete_namespace(&production.lab)?;
    story.minio.restart()?;
    rebuild(story.fleet, production)?;

    // Otherwise the point did not have the login, and this step has shown nothing.
    production.lab.wait(CLUSTER, "jsonpath={.status.unmanaged.suspendedUsers.names[0]}=intern")
}

fn revoke_intern(fleet: &Fleet, environment: &Environment) -> Result<()> {
    fleet.remove(environment.name, "KafkaUser", "intern")?;
    fleet.sync("Revoke the intern")?;
    environment.lab.wait("kafkauser/intern", "delete")?;
    eventually("the intern's login to fail", || environment.intern.check_login_fails())
}

fn delete_namespace(lab: &Lab) -> Result<()> {
    let namespace = format!("namespace/{}", lab.namespace);
    lab.kubectl(&["delete", &namespace, "--wait=false"])?;
    wait::until_slowly("the namespace and its volumes to be deleted", LONG_LIMIT, || {
        let is_own = |volume: &Value| text(volume, "/spec/claimRef/namespace") == lab.namespace;
        let has_volumes = lab.get_list("pv", "")?.iter().any(is_own);
        Ok((lab.find(&namespace)?.is_none() && !has_volumes).then_some(()))
    })
}

/// The intern tries to read from before the first broker starts.
fn rebuild(fleet: &Fleet, environment: &mut Environment) -> Result<()> {
    let Environment { lab, shop, intern, .. } = environment;
    // Flux would also notice at its next interval, within 10 minutes.
    fleet.sync_while("Change nothing", || intern.check_reads_nothing())?;

    lab.wait_reason(CLUSTER, "Restored", "RestoreComplete")?;
    shop.check_reads_all()?;
    shop.write()?;
    shop.check_reads_all()?;
    intern.check_login_fails()
}

/// The UIDs of the brokers' pods.
fn brokers(lab: &Lab) -> Result<String> {
    lab.kubectl(&["get", "pods", "--selector=ottla.dev/pool", "-o=jsonpath={.items[*].metadata.uid}"])
}
