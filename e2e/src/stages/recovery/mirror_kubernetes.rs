//! The stage `mirror-kubernetes`: `KafkaMirrorLink` on Kubernetes.

use anyhow::Result;

use crate::harness::context::Context;
use crate::harness::scenarios::links;
use crate::harness::scenarios::runner::{self, INSTALL, Scenario, scenario};
use crate::harness::tally::Tally;

pub fn run(context: &Context) -> Result<Tally> {
    runner::run(context, SCENARIOS)
}

const SCENARIOS: &[Scenario] = &[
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
