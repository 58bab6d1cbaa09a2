//! The stage `upgrades`: an upgrade from the previous release, a downgrade to it and back, under load.

use anyhow::Result;

use super::scenarios::runner::{self, LARGE_CLUSTER, scenario};
use super::scenarios::upgrades;
use crate::harness::context::Context;
use crate::harness::kubernetes::Version;
use crate::harness::tally::Tally;

pub fn run(context: &Context) -> Result<Tally> {
    let scenarios = [
        scenario("Helm installs the previous release", upgrades::previous_release_installed),
        LARGE_CLUSTER,
        scenario(
            "the packaged chart upgrades its operator and restarts no pod",
            upgrades::previous_operator_upgraded,
        ),
        scenario("all nodes are upgraded; a feature level is a separate step", upgrades::nodes_upgraded),
        scenario("they are downgraded once their share group is deleted", upgrades::nodes_downgraded),
        scenario(
            "the previous chart downgrades the operator and restarts no pod",
            upgrades::operator_downgraded,
        ),
        scenario("the operator is upgraded again", upgrades::previous_operator_upgraded),
        scenario("so are the nodes", upgrades::nodes_upgraded),
    ];
    let [.., newest] = Version::ALL;
    println!("  on Kubernetes {newest}, because versions before 1.34 refuse the previous release's CRDs");
    runner::run_on(context, newest, &scenarios)
}
