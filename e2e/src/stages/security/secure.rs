//! The stage `secure`: secured listeners, users, CAs and authorization on Kubernetes.

use anyhow::Result;

use crate::harness::context::Context;
use crate::harness::scenarios::runner::{self, INSTALL, LARGE_CLUSTER, Scenario, extra, scenario};
use crate::harness::scenarios::{changes, secure, users};
use crate::harness::tally::Tally;

pub fn run(context: &Context) -> Result<Tally> {
    runner::run(context, SCENARIOS)
}

const SCENARIOS: &[Scenario] = &[
    INSTALL,
    scenario(
        "Java clients connect with the Secrets of users, and have exactly their ACLs",
        secure::users_connect,
    ),
    scenario("kubectl exec runs ottla with all permissions", secure::administered),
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
