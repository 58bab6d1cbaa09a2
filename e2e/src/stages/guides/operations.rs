//! The stage `operations`: the commands of `docs/operations`, under load.

use anyhow::Result;

use crate::harness::context::Context;
use crate::harness::scenarios::replicated;
use crate::harness::scenarios::runner::{self, INSTALL, LARGE_CLUSTER, OPERATOR_UPGRADE, scenario};
use crate::harness::tally::Tally;

pub fn run(context: &Context) -> Result<Tally> {
    let pages = scenario("the commands of docs/operations work as written", replicated::pages_work);
    runner::run(context, &[INSTALL, LARGE_CLUSTER, OPERATOR_UPGRADE, pages])
}
