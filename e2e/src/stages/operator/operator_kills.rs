//! The stage `operator-kills`: rolling restarts and scaling while the operator is killed repeatedly.

use anyhow::Result;

use crate::harness::context::Context;
use crate::harness::scenarios::faults;
use crate::harness::scenarios::runner::{self, INSTALL, LARGE_CLUSTER, scenario};
use crate::harness::tally::Tally;

pub fn run(context: &Context) -> Result<Tally> {
    let roll =
        scenario("an operator that is killed repeatedly restarts each pod once", faults::roll_interrupted);
    let scale =
        scenario("an operator that is killed repeatedly scales up and down", faults::scale_interrupted);
    runner::run(context, &[INSTALL, LARGE_CLUSTER, roll, scale])
}
