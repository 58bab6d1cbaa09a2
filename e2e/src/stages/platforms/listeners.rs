//! The stage `listeners`: every type of listener with Kafka's Java client on this machine, addresses that change while
//! the brokers run, and the NetworkPolicy.

mod client;
mod cluster;
mod example;
mod haproxy;
mod openshift;
mod policy;
mod proxies;
mod services;
mod traefik;

use anyhow::Result;

use crate::harness::context::Context;
use crate::harness::scenarios::runner::{self, INSTALL, scenario};
use crate::harness::tally::Tally;

pub fn run(context: &Context) -> Result<Tally> {
    traefik::program()?;
    runner::run(
        context,
        &[
            INSTALL,
            scenario(
                "internal, cluster-ip and nodeport replace each other without a restart",
                services::direct,
            )
            .isolated("listeners-direct"),
            scenario("clients follow load balancers, one per broker or shared", services::balancers)
                .isolated("listeners-balancers"),
            scenario("clients connect through TLSRoutes, TCPRoutes and Ingresses of Traefik", proxies::run)
                .isolated("listeners-proxies"),
            scenario("Routes and Certificates are written for stand-ins of their APIs", openshift::run)
                .isolated("listeners-openshift"),
            scenario("clients connect through HAProxy's TLS passthrough", haproxy::run)
                .isolated("listeners-haproxy"),
            scenario("scaling creates and deletes a broker's Service", services::scaling)
                .isolated("listeners-scaling"),
            scenario("the example accepts a client outside Kubernetes", example::run)
                .isolated("listeners-example"),
            scenario("networkPolicyPeers and the switch change the NetworkPolicy", policy::run)
                .isolated("listeners-policy"),
        ],
    )
}
