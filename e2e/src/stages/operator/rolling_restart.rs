//! The stage `rolling-restart`: from `helm install` to a rolling restart under load.

use anyhow::Result;

use crate::harness::context::Context;
use crate::harness::scenarios::runner::{self, INSTALL, LARGE_CLUSTER, QUICKSTART, ROLL};
use crate::harness::tally::Tally;

pub fn run(context: &Context) -> Result<Tally> {
    runner::run(context, &[INSTALL, QUICKSTART, LARGE_CLUSTER, ROLL])
}
