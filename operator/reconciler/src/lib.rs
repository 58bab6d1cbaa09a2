//! Reconciles the resources of `ottla.dev`.
//!
//! One process is the leader (see `lease`). It runs the cluster controller, and the controller of `managed` for each kind
//! that belongs to a cluster. A controller is a future that may be dropped at any time: at SIGTERM, or when the lease is
//! lost. Everything it does is safe to interrupt and repeat.
//!
//! Invariant: holds no decision that `plan` could hold.

pub mod api_client;
mod apply;
mod catalog;
mod cluster;
mod connectors;
mod connects;
mod context;
mod events;
mod external;
mod groups;
pub mod http;
mod lease;
mod links;
mod managed;
mod metrics;
mod namespace_policy;
mod options;
mod resources;
mod schemas;
mod secret_access;
mod secret_backup;
mod supervisor;
mod topics;
mod users;
mod watch;

use std::sync::Arc;

use env::Env;

pub use crate::context::Context;
use crate::lease::Lease;
pub use crate::options::Options;

/// Acquires the lease and runs the controllers, until `shutdown` completes.
///
/// # Errors
/// If the lease's times are invalid, or it is lost. The process must then exit.
pub async fn run<E: Env>(context: Arc<Context<E>>, shutdown: impl Future<Output = ()>) -> anyhow::Result<()> {
    let lease = Lease::new(&context)?;
    tokio::select! {
        biased;
        () = shutdown => {}
        // The lease is left to expire, which gives requests that are still in flight time to finish.
        error = lead(&context, &lease) => return Err(error),
    }
    // The controllers were dropped with their future, so a successor may take over.
    lease.release().await;
    tracing::info!("stopped");
    Ok(())
}

/// Returns only when the lease is lost.
async fn lead<E: Env>(context: &Arc<Context<E>>, lease: &Lease<E>) -> anyhow::Error {
    let acquired = lease.acquire().await;
    context.metrics.set_leading();
    tracing::info!(name = lease.holder(), lease = lease.name(), "became the leader");
    tokio::select! {
        biased;
        error = lease.renew_until_lost(acquired) => error,
        () = cluster::run(Arc::clone(context)) => anyhow::anyhow!("the cluster controller stopped unexpectedly"),
        () = external::run(Arc::clone(context)) => anyhow::anyhow!("the external cluster controller stopped unexpectedly"),
        () = managed::run::<E, topics::Topics>(Arc::clone(context)) => anyhow::anyhow!("the topic controller stopped unexpectedly"),
        () = managed::run::<E, users::Users>(Arc::clone(context)) => anyhow::anyhow!("the user controller stopped unexpectedly"),
        () = managed::run::<E, groups::Groups>(Arc::clone(context)) => anyhow::anyhow!("the group controller stopped unexpectedly"),
        () = managed::run::<E, schemas::Schemas>(Arc::clone(context)) => anyhow::anyhow!("the schema controller stopped unexpectedly"),
        () = managed::run::<E, connects::Connects>(Arc::clone(context)) => anyhow::anyhow!("the Connect controller stopped unexpectedly"),
        () = connectors::run(Arc::clone(context)) => anyhow::anyhow!("the connector controller stopped unexpectedly"),
        () = managed::run::<E, links::Links>(Arc::clone(context)) => anyhow::anyhow!("the mirror link controller stopped unexpectedly"),
    }
}
