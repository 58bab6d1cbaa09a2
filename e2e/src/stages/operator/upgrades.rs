//! The stage `upgrades`: an upgrade from the previous release, a downgrade to it and back, under load.

use anyhow::Result;

use crate::harness::context::Context;
use crate::harness::packaging::previous;
use crate::harness::scenarios::runner::{self, LARGE_CLUSTER, scenario};
use crate::harness::scenarios::{upgrades, zones};
use crate::harness::tally::Tally;

pub fn run(context: &Context) -> Result<Tally> {
    // The first run compiles it, which would starve a running Kubernetes.
    previous::image(context)?;

    let scenarios = [
        scenario("Helm installs the previous release", upgrades::previous_release_installed),
        LARGE_CLUSTER,
        scenario(
            "the packaged chart upgrades its operator and restarts no pod",
            upgrades::previous_operator_upgraded,
        ),
        scenario("all nodes are upgraded; a feature level is a separate step", upgrades::nodes_upgraded),
        scenario("clients' zones and a leader zone are switched on", zones::switched_on),
        scenario("they are switched off, as the manual says for a rollback", zones::switched_off),
        scenario(
            "the nodes are downgraded with that level, and keep their share group",
            upgrades::nodes_downgraded,
        ),
        scenario(
            "the previous chart downgrades the operator and restarts no pod",
            upgrades::operator_downgraded,
        ),
        scenario("the operator is upgraded again", upgrades::previous_operator_upgraded),
        scenario("so are the nodes", upgrades::nodes_upgraded),
        scenario(
            "a downgrade to level 0 waits until the share group is deleted",
            upgrades::groups_switched_off,
        ),
    ];
    runner::run(context, &scenarios)
}
