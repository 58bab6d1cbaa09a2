//! The stage `operator`: from `helm install` to `helm uninstall`, with clients, crashes and lost nodes.

use anyhow::Result;

use crate::harness::context::Context;
use crate::harness::scenarios::neighbours::{self, beside_quickstart};
use crate::harness::scenarios::runner::{
    self, INSTALL, LARGE_CLUSTER, OPERATOR_UPGRADE, QUICKSTART, ROLL, Scenario, extra, scenario,
};
use crate::harness::scenarios::{self, changes, faults, replicated, upgrades, volumes};
use crate::harness::tally::Tally;

pub fn run(context: &Context) -> Result<Tally> {
    runner::run(context, SCENARIOS)
}

const SCENARIOS: &[Scenario] = &[
    scenario("cargo demo runs on the kubeconfig's cluster and leaves nothing there", scenarios::demo),
    scenario(
        "the chart lints, rejects typos, and needs no ClusterRole with watchNamespaces",
        scenarios::chart,
    ),
    INSTALL,
    QUICKSTART,
    scenario(
        "Kafka's clients produce and consume from outside; the operator writes nothing",
        scenarios::clients,
    ),
    scenario("ottla plan previews a change; ottla restart restarts", changes::previewed),
    scenario("a deleted pod is recreated, and its consumer group resumes", faults::pod_deleted),
    scenario("a killed broker is restarted in its pod", faults::broker_killed),
    scenario("a killed agent does not restart the broker", faults::agent_killed),
    scenario("a Kubernetes node that was powered off returns with its broker", faults::node_stopped),
    extra("three brokers become ready", replicated::three_brokers),
    LARGE_CLUSTER,
    ROLL,
    OPERATOR_UPGRADE,
    scenario("a broken image stops at one pod; a reverted upgrade spares the rest", upgrades::reverted),
    scenario("a broker is fenced and unfenced", changes::fenced),
    scenario("two added brokers get partitions, and are drained before removal", |lab| {
        beside_quickstart(lab, replicated::scaled)
    }),
    extra(
        "a new replica catches up though clients write faster than the throttle",
        changes::throttled_catch_up,
    ),
    scenario("three controllers scale to one, three, five and three", replicated::reformed),
    scenario("all certificates are replaced without a restart", changes::renewed),
    extra("a pool of brokers is added and removed", changes::repooled),
    scenario("nodes that lost their volumes rejoin with empty ones", replicated::replaced),
    extra("every Kubernetes node is drained while no operator runs", replicated::drained),
    extra("a broker that is deleted despite the PDB waits for the other one", replicated::deleted_together),
    scenario("one of three Kubernetes nodes is lost while clients write", replicated::node_lost),
    scenario("clusters keep running without the operator; its return changes nothing", faults::operator_gone),
    scenario("an operator that is killed repeatedly still converges", faults::operator_killed),
    scenario("a topic is altered and deleted", scenarios::topic_altered),
    scenario("a topic of another namespace waits for its grant, and outlives it", scenarios::topic_elsewhere),
    scenario("resources of the same names in another namespace change nothing here", |lab| {
        beside_quickstart(lab, neighbours::same_names)
    }),
    scenario(
        "the operator cannot list Secrets or exec; brokers have no permissions",
        neighbours::permissions,
    ),
    scenario("a deleted cluster finds its data when it is applied again", scenarios::applied_again),
    scenario("another cluster's volume is refused and not written", volumes::foreign),
    scenario("a volume is expanded while its broker runs", volumes::expanded),
    scenario("partitions are balanced over a broker's volumes", volumes::levelled),
    scenario(
        "a deleted StatefulSet keeps its PVCs under deletionPolicy Delete",
        volumes::stateful_set_deleted,
    ),
    scenario("a chart upgrade updates the CRDs and restarts nothing", scenarios::upgraded),
    scenario("Helm uninstalls the operator; the cluster keeps serving", scenarios::uninstalled),
    scenario(
        "after deletion only CRDs and PVCs are left, and the namespace can be deleted",
        scenarios::removed,
    ),
];
