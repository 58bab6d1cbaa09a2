//! The stages that run scenarios on a three-node Kubernetes. Each scenario continues from the state that the previous
//! one left, so a failure ends the stage.

use std::time::Instant;

use anyhow::Result;

use super::lab::Lab;
use super::neighbours::beside_quickstart;
use super::{changes, faults, links, neighbours, replicated, secure, upgrades, users, volumes};
use crate::context::Context;
use crate::image;
use crate::kubernetes::{self, Kubernetes, Options};
use crate::tally::{Checks, Tally};

struct Scenario {
    name: &'static str,
    run: fn(&Lab) -> Result<()>,
    /// Whether it runs only with `--full`.
    is_extra: bool,
}

const fn scenario(name: &'static str, run: fn(&Lab) -> Result<()>) -> Scenario {
    Scenario { name, run, is_extra: false }
}

const fn extra(name: &'static str, run: fn(&Lab) -> Result<()>) -> Scenario {
    Scenario { name, run, is_extra: true }
}

const INSTALL: Scenario =
    scenario("Helm installs the packaged chart into a restricted namespace", super::installs);
const QUICKSTART: Scenario = scenario("the quickstart becomes ready and takes records", super::quickstart);
/// Creates the cluster of `examples/separate-controllers.yaml`, which most scenarios change.
const LARGE_CLUSTER: Scenario = scenario(
    "three brokers get their racks from a node label; a node without it is reported",
    replicated::racks,
);
const ROLL: Scenario = scenario(
    "an invalid config stops the rolling restart at one pod; a valid one restarts all, one at a time",
    |lab| beside_quickstart(lab, replicated::rolled),
);
/// Also loads the image `ottla:next`.
const OPERATOR_UPGRADE: Scenario =
    scenario("an operator upgrade restarts no pod", upgrades::operator_upgraded);

/// The stage `rolling-restart`.
pub fn rolling_restart(context: &Context) -> Result<Tally> {
    run(context, &[INSTALL, QUICKSTART, LARGE_CLUSTER, ROLL])
}

/// The stage `operator`.
pub fn lifecycle(context: &Context) -> Result<Tally> {
    run(context, LIFECYCLE)
}

/// The stage `operator-kills`.
pub fn kills(context: &Context) -> Result<Tally> {
    let roll =
        scenario("an operator that is killed repeatedly restarts each pod once", faults::roll_interrupted);
    let scale =
        scenario("an operator that is killed repeatedly scales up and down", faults::scale_interrupted);
    run(context, &[INSTALL, LARGE_CLUSTER, roll, scale])
}

/// The stage `upgrades`.
pub fn upgrades(context: &Context) -> Result<Tally> {
    let downgrade = scenario(
        "all nodes are downgraded and upgraded again; a feature level is a separate step",
        upgrades::back_and_forth,
    );
    run(context, &[INSTALL, LARGE_CLUSTER, downgrade])
}

/// The stage `operations`.
pub fn operations(context: &Context) -> Result<Tally> {
    let pages = scenario("the commands of docs/operations work as written", replicated::followed);
    run(context, &[INSTALL, LARGE_CLUSTER, OPERATOR_UPGRADE, pages])
}

/// The stage `secure`.
pub fn secure(context: &Context) -> Result<Tally> {
    run(context, SECURE)
}

/// The stage `mirror-kubernetes`.
pub fn mirror(context: &Context) -> Result<Tally> {
    run(context, MIRROR)
}

const MIRROR: &[Scenario] = &[
    INSTALL,
    scenario("a link between two secured clusters copies to read-only topics", links::example_copies),
    scenario(
        "a grant limits a link, and its revocation removes credentials and workers",
        links::grant_revoked,
    ),
    scenario("a link needs a labelled Secret, and names a wrong password or address", links::secrets_opt_in),
    scenario(
        "after a promotion under load, a group continues without a gap or duplicate",
        links::promoted_under_load,
    ),
    scenario(
        "the documented commands for active/active and disaster recovery work as written",
        links::pages_work,
    ),
    scenario("a link fails over without its source, and stays so", links::failed_over_without_source),
];

const SECURE: &[Scenario] = &[
    INSTALL,
    scenario(
        "Java clients connect with the Secrets of users, and have exactly their ACLs",
        secure::users_connect,
    ),
    scenario("kubectl exec runs ottla with every right", secure::administered),
    scenario(
        "the nodes' ports and a client listener refuse each other's certificates",
        secure::authorities_are_separate,
    ),
    scenario("a listener certificate is renewed without a restart", secure::listener_renewed),
    scenario("the documented commands for users work as written", users::pages_work),
    scenario("every broker refuses a revoked certificate", users::certificate_revoked),
    scenario(
        "an issuerRef without cert-manager is reported and restarts nothing",
        secure::cert_manager_is_missing,
    ),
    extra(
        "certificates come from cert-manager or a Secret, without a restart",
        secure::certificates_from_elsewhere,
    ),
    extra(
        "a new listener CA is published before it is used, and the old one is dropped",
        secure::listener_ca_replaced,
    ),
    scenario("a deleted cluster leaves no key behind", secure::deleted),
    LARGE_CLUSTER,
    scenario(
        "authorization is turned on in two steps while a client writes",
        secure::authorized_in_two_steps,
    ),
    extra("the node certificates are replaced with authorization on", changes::renewed),
];

const LIFECYCLE: &[Scenario] = &[
    scenario("cargo demo runs on the kubeconfig's cluster and leaves nothing there", super::demo),
    scenario("the chart lints, rejects typos, and needs no ClusterRole with watchNamespaces", super::chart),
    INSTALL,
    QUICKSTART,
    scenario("Kafka's clients produce and consume from outside; the operator writes nothing", super::clients),
    scenario("ottla plan previews a change; ottla restart restarts", changes::foretold),
    scenario("a deleted pod is recreated, and its consumer group resumes", faults::pod_deleted),
    scenario("a killed broker is restarted in its pod", faults::broker_killed),
    scenario("a killed agent does not restart the broker", faults::agent_killed),
    scenario("a Kubernetes node that was powered off returns with its broker", faults::node_stopped),
    extra("three brokers become ready", replicated::three_brokers),
    LARGE_CLUSTER,
    ROLL,
    OPERATOR_UPGRADE,
    scenario("a broken image stops at one pod; a reverted upgrade spares the rest", upgrades::taken_back),
    scenario("a broker is fenced and unfenced", changes::fenced),
    scenario("two added brokers get partitions, and are drained before removal", |lab| {
        beside_quickstart(lab, replicated::scaled)
    }),
    extra("a new replica catches up though clients write faster than the throttle", changes::outrun),
    scenario("three controllers scale to one, three, five and three", replicated::reformed),
    scenario("all certificates are replaced without a restart", changes::renewed),
    extra("a pool of brokers is added and removed", changes::repooled),
    scenario("nodes that lost their volumes rejoin with empty ones", replicated::replaced),
    extra("every Kubernetes node is drained while no operator runs", replicated::drained),
    extra("a broker that is deleted despite the PDB waits for the other one", replicated::deleted_together),
    scenario("one of three Kubernetes nodes is lost while clients write", replicated::node_lost),
    scenario("clusters serve without the operator; its return changes nothing", faults::operator_gone),
    scenario("an operator that is killed repeatedly still converges", faults::operator_killed),
    scenario("a topic is altered and deleted", super::topic_altered),
    scenario("a topic of another namespace waits for its grant, and outlives it", super::topic_elsewhere),
    scenario("resources of the same names in another namespace change nothing here", |lab| {
        beside_quickstart(lab, neighbours::namesakes)
    }),
    scenario("the operator cannot list Secrets or exec; brokers have no permissions", neighbours::rights),
    scenario("a deleted cluster finds its data when it is applied again", super::applied_again),
    scenario("another cluster's volume is refused and not written", volumes::foreign),
    scenario("a volume is expanded while its broker runs", volumes::grown),
    scenario("partitions are balanced over a broker's volumes", volumes::levelled),
    scenario(
        "a deleted StatefulSet keeps its PVCs under deletionPolicy Delete",
        volumes::stateful_set_deleted,
    ),
    scenario("a chart upgrade updates the CRDs and restarts nothing", super::upgraded),
    scenario("Helm uninstalls the operator; the cluster keeps serving", super::uninstalled),
    scenario("after deletion only CRDs and PVCs are left, and the namespace can go", super::removed),
];

fn run(context: &Context, scenarios: &[Scenario]) -> Result<Tally> {
    let tar = context.scratch("operator")?.join("ottla.tar");
    let image = image::ottla::write(context, &image::ottla::reference(), &tar)?;
    println!("  the image has {:.1} MB compressed", image.compressed_bytes as f64 / 1e6);
    let kubernetes = Kubernetes::up(context, Options { nodes: 3, ..Options::default() })?;
    kubernetes.load_image(&tar)?;
    let lab = Lab::new(context, &kubernetes)?;

    let mut checks = Checks::new();
    let mut left = scenarios.iter().filter(|scenario| context.full() || !scenario.is_extra);
    for scenario in left.by_ref() {
        let started = Instant::now();
        let passed = checks.check(scenario.name, (scenario.run)(&lab));
        println!("  {:5.1} s  {}", started.elapsed().as_secs_f64(), scenario.name);
        if !passed {
            break;
        }
    }
    for scenario in left {
        checks.that(scenario.name, false, "did not run, because an earlier scenario failed");
    }
    let traces = ["process", "link", "route", "cgroup", "namespace"];
    checks.check("nothing is left of the Kubernetes", kubernetes::down(kubernetes, &traces));
    Ok(checks.tally())
}
