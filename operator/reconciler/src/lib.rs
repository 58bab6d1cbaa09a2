//! Makes `KafkaCluster`, `KafkaTopic`, `KafkaUser` and `KafkaMirrorLink` resources true.
//!
//! One process leads (see `lease`); it runs one worker for clusters, and the controller of `managed` for each kind
//! that belongs to a cluster.
//! A worker is a future that may end at any moment: at SIGTERM, or when the lease is lost. Whatever it does is safe to
//! be cut off and begun anew.
//!
//! Invariant: holds no decision that `plan` could hold.

mod apply;
mod catalog;
mod cluster;
mod context;
mod events;
pub mod http;
mod lease;
mod links;
mod managed;
mod metrics;
mod options;
mod resources;
mod topics;
mod users;

use std::sync::Arc;

use env::Env;

pub use crate::context::Context;
use crate::lease::Lease;
pub use crate::options::Options;

/// Leads, or waits to lead, until `end` comes.
///
/// # Errors
/// When the lease is lost: the process has to end then.
pub async fn run<E: Env>(context: Arc<Context<E>>, end: impl Future<Output = ()>) -> anyhow::Result<()> {
    let lease = Lease::new(&context);
    let outcome = tokio::select! {
        biased;
        () = end => Ok(()),
        error = lead(&context, &lease) => Err(error),
    };
    // All work has ended with the future that did it, so a successor may begin.
    lease.release().await;
    tracing::info!("ended");
    outcome
}

/// Ends only when the lease is lost.
async fn lead<E: Env>(context: &Arc<Context<E>>, lease: &Lease<E>) -> anyhow::Error {
    lease.acquire().await;
    context.metrics.leads();
    tracing::info!(name = lease.holder(), "leads");
    tokio::select! {
        biased;
        error = lease.keep() => error,
        () = cluster::run(Arc::clone(context)) => anyhow::anyhow!("the clusters' worker has ended"),
        () = managed::run::<E, topics::Topics>(Arc::clone(context)) => anyhow::anyhow!("the topics' worker has ended"),
        () = managed::run::<E, users::Users>(Arc::clone(context)) => anyhow::anyhow!("the users' worker has ended"),
        () = managed::run::<E, links::Links>(Arc::clone(context)) => anyhow::anyhow!("the links' controller has ended"),
    }
}
