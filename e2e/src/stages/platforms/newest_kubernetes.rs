//! The stage `newest-kubernetes`: from `helm install` to a rolling restart, on the newest version that is tested.

use anyhow::Result;

use crate::harness::context::Context;
use crate::harness::kubernetes::Version;
use crate::harness::scenarios::runner::{self, INSTALL, LARGE_CLUSTER, QUICKSTART, ROLL};
use crate::harness::tally::Tally;

pub fn run(context: &Context) -> Result<Tally> {
    runner::run_with_version(context, Version::NEWEST, &[INSTALL, QUICKSTART, LARGE_CLUSTER, ROLL])
}
