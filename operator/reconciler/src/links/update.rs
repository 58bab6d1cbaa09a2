//! One reconciliation of a link: observe the workers, fail topics over, provide credentials and workers, write the
//! status. It may be cancelled between any two steps; the next one continues from what it finds.

use std::sync::Arc;
use std::time::Duration;

use api::kafka_mirror_link::{LinkState, MirrorMode, Side};
use client::ClientError;
use env::Env;
use plan::Health;
use plan::Reason;
use plan::kinds::links::{LinkOutcome, Observed, Runtime, Stored, WorkerObjects, revision};
use plan::objects::verdict::Verdict;

use super::{Report, Resource, objects, sides};
use crate::context::Context;
use crate::managed::{Requeue, add_finalizer, check_cluster, publish_event, record_namespace};

/// How long a target may take to list the link's topics. One that is down must not delay revocations.
const READ_TIME_MAX: Duration = Duration::from_secs(3);

/// Reconciles a link. Returns its newest version, and how soon it is due again.
pub(super) async fn reconcile<E: Env>(
    context: &Context<E>,
    resource: Arc<Resource>,
) -> (Arc<Resource>, Requeue) {
    if resource.object.is_deleting {
        return delete(context, resource).await.publish(context).await;
    }

    let claimed = async { record_namespace(context, add_finalizer(context, resource).await?).await };
    let resource = match claimed.await {
        Ok(resource) => resource,
        Err(report) => return (report.resource, Requeue::Blocked),
    };

    let Some(LinkOutcome { verdict, status, is_due, events }) = update(context, &resource).await else {
        let is_inactive =
            ["Paused", "Promoted", "FailedOver"].iter().any(|kind| resource.object.has_condition(kind));
        let unlisted = namespaces(&resource).find(|namespace| context.clusters.is_unlisted(namespace));
        let verdict =
            unlisted.filter(|_| !is_inactive).map(|namespace| Verdict::unlisted("KafkaCluster", namespace));
        return Report { verdict, ..Report::unchanged(resource, Requeue::Blocked) }.publish(context).await;
    };

    // Every other backoff can grow beyond the interval at which workers are polled.
    let requeue = if verdict.health == Health::Ready { Requeue::Settled } else { Requeue::Blocked };
    if !is_due {
        return (resource, requeue);
    }

    let report =
        Report { observed: Some(status.clone()), ..Report::with_verdict(resource, verdict, requeue) };
    let (resource, requeue) = report.publish(context).await;

    // If the write failed, the next reconciliation produces the same events.
    for event in events.iter().filter(|_| resource.object.status == status) {
        tracing::info!(%resource, reason = event.reason.as_str(), "{}", event.note);
        publish_event(context, &resource, event).await;
    }
    (resource, requeue)
}

/// The namespaces whose clusters a link depends on. In its own, it must not use the Secrets of a cluster.
fn namespaces(resource: &Resource) -> impl Iterator<Item = &str> {
    let link = &resource.object;
    let of_sides = Side::BOTH.into_iter().filter_map(|side| Some(link.cluster_of(side)?.0));
    of_sides.chain([link.namespace.as_str()])
}

/// `None` if the status is to stay as it is for now.
async fn update<E: Env>(context: &Context<E>, resource: &Resource) -> Option<LinkOutcome> {
    let link = &resource.object;
    let uid = resource.uid.as_str();
    // Read before the clusters are, so that one that is missing then does not exist.
    let knows_clusters = namespaces(resource).all(|namespace| context.clusters.knows(namespace));
    let mut live = objects::observe(context, resource).await;
    let deployment = live.as_ref().ok().and_then(|live| Some((live, live.own_deployment(uid)?)));
    // Before a failover, which ends the measuring of lag.
    let mirroring::Fetched { mut report, failure } = match deployment {
        Some((live, deployment)) => {
            mirroring::fetch_report(&context.env, live.addresses(uid), revision(deployment)).await
        }
        None => mirroring::Fetched::default(),
    };
    let has_workers = deployment.is_some() || live.is_err();
    let (stored, failover_problem) = match switch(context, resource).await {
        Ok(stored) => (stored, None),
        Err(verdict) => (None, Some(verdict)),
    };
    let observed = Observed { report: report.as_ref(), stored: stored.as_ref(), has_workers, problem: None };
    let is_finished = link.is_finished(&observed);
    let may_report = knows_clusters || is_finished && stored.is_some();
    if !may_report {
        return None;
    }

    let acted = match &mut live {
        Err(error) => Ok(Some(objects::failed(error))),
        Ok(live) if is_finished => finish(context, resource, live).await.map(|()| None),
        Ok(live) => run(context, resource, live, stored.as_ref()).await,
    };
    // The users of a side that the spec had before, and those from a backup, are found only by a list.
    if (link.status.observed_generation != link.generation || !(link.is_ready() || is_finished))
        && let Err(error) = objects::delete_users(context, resource, &Side::BOTH).await
    {
        tracing::warn!(%resource, %error, "failed to delete the former users of a link; retrying");
        return None;
    }
    let problem = match acted {
        Ok(problem) => problem,
        // An object changed during the reconciliation.
        Err(kube::Error::Api(status)) if status.code == 409 => return None,
        Err(error) => {
            tracing::warn!(%resource, %error, "failed to update the users and workers of a link; retrying");
            Some(objects::failed(&error))
        }
    };
    if let Ok(live) = &live
        && !is_finished
    {
        report.take_if(|report| live.own_deployment(uid).map(revision) != Some(&report.revision));
    }
    // Otherwise the workers report a target that is down, and know more about it.
    let matters = |verdict: &Verdict| {
        verdict.health == Health::Stalled || link.spec.settings.wants(LinkState::FailedOver)
    };
    let unreachable =
        failure.and_then(|(address, cause)| link.unreachable_worker(report.as_ref(), address, &cause));
    let problem = failover_problem.filter(matters).or(problem).or(unreachable);

    // Only what needs a person matters more than a stop.
    let is_stopped =
        |side| sides::cluster(context, resource, side).is_some_and(|cluster| cluster.is_stopped());
    let is_stalled = problem.as_ref().is_some_and(|verdict| verdict.health == Health::Stalled);
    let problem = link.stopped_with_clusters(is_stopped).filter(|_| !is_stalled).or(problem);

    let observed =
        Observed { report: report.as_ref(), stored: stored.as_ref(), has_workers, problem: problem.as_ref() };
    Some(link.outcome(&observed, context.timestamp()))
}

/// Fails over the topics that the spec selects for it, with the operator's own access to the target. Returns the link's
/// topics there; `None` in a mode that stores no state.
async fn switch<E: Env>(context: &Context<E>, resource: &Resource) -> Result<Option<Stored>, Verdict> {
    let link = &resource.object;
    let settings = &link.spec.settings;
    if settings.mode != MirrorMode::OffsetPreserving {
        return Ok(None);
    }

    let target =
        sides::cluster(context, resource, Side::Target).ok_or_else(|| link.without_cluster(Side::Target))?;
    let grant = link.grant(Side::Target, &target.grants)?;
    target.grants.recovery.wait(&resource.cluster().name).map_or(Ok(()), Err)?;

    let waiting = || link.waiting_for("the brokers", Side::Target);
    let client = &target.client.as_ref().ok_or_else(waiting)?.on_behalf_of(&resource.attribution());
    let failed = |error: ClientError| {
        link.target_failed(&error.to_string(), matches!(error, ClientError::Unsupported { .. }))
    };
    let is_granted =
        |topic: &str| grant.is_none_or(|grant| grant.prefixes.iter().any(|prefix| topic.starts_with(prefix)));
    let id = link.id();
    let read = || async {
        let read = async {
            check_cluster(client, target.cluster_id.as_deref()).await?;
            mirror::switched_topics(client, &id).await
        };
        let mut stored =
            env::timeout(&context.env, READ_TIME_MAX, read).await.ok_or_else(waiting)?.map_err(failed)?;
        stored.retain(|topic, _| is_granted(topic));
        Ok::<_, Verdict>(stored)
    };

    let stored = read().await?;
    if stored.is_empty() {
        return Ok(Some(stored));
    }

    // It also completes a failover that was interrupted, whatever the spec says by now.
    let selects = |topic: &str| is_granted(topic) && settings.state_of(topic) == LinkState::FailedOver;
    let topics = mirror::fail_over(client, &id, selects).await.map_err(failed)?;
    if topics.is_empty() {
        return Ok(Some(stored));
    }

    tracing::info!(%resource, count = topics.len(), "completed the failover of a link's topics");
    read().await.map(Some)
}

/// Makes the users and workers match the spec, and updates `live`. Returns what keeps the workers from copying.
async fn run<E: Env>(
    context: &Context<E>,
    resource: &Resource,
    live: &mut WorkerObjects,
    stored: Option<&Stored>,
) -> kube::Result<Option<Verdict>> {
    let link = &resource.object;
    let uid = resource.uid.as_str();
    if let Some(verdict) = resource.home_namespace.as_deref().and_then(|home| link.copied_from(home)) {
        objects::stop_workers(context, resource, live).await?;
        live.deployment = None;
        return Ok(Some(verdict));
    }

    let (source, target) = futures::join!(
        sides::prepare(context, resource, Side::Source, stored),
        sides::prepare(context, resource, Side::Target, stored)
    );
    let runtime = Runtime {
        image: &context.options.image,
        upgrades: context.options.upgrade_clusters,
        image_pull_secrets: &context.options.image_pull_secrets,
    };

    // What one side has lost is taken from the workers even if the other cannot be read.
    let refusals = [&source, &target].into_iter().flatten().filter_map(|side| side.connection.clone().err());
    let invalid = mirror::check_filters(&link.spec.settings).into_iter();
    let invalid = invalid.map(|violation| Verdict::stalled(Reason::InvalidSpec, format!("spec.{violation}")));
    let planned = match invalid.chain(refusals).min_by_key(|verdict| verdict.health != Health::Stalled) {
        Some(verdict) => Err(verdict),
        None => {
            let source = source?;
            let target = target?;
            let pending = source.pending.or(target.pending);
            let connections = source.connection.and_then(|source| Ok([source, target.connection?]));
            match pending {
                // New workers would start with a refused login.
                Some(pending) if live.own_deployment(uid).is_none() => Err(pending),
                _ => connections
                    .and_then(|both| Ok((link.worker_objects(uid, both, live, &runtime)?, pending))),
            }
        }
    };

    match planned {
        Ok((desired, pending)) => {
            live.deployment = objects::run_workers(context, resource, &desired, live).await?;
            Ok(link
                .template_problem()
                .or_else(|| live.problem(uid))
                .or_else(|| live.lost_node(uid))
                .or(pending))
        }
        Err(verdict) => {
            objects::stop_workers(context, resource, live).await?;
            live.deployment = None;
            Ok(Some(verdict))
        }
    }
}

/// Removes the workers and users of a link that has nothing more to copy.
async fn finish<E: Env>(context: &Context<E>, resource: &Resource, live: &WorkerObjects) -> kube::Result<()> {
    objects::stop_workers(context, resource, live).await?;
    for side in Side::BOTH {
        drop(sides::set_user(context, resource, side, None).await?);
    }
    Ok(())
}

/// Stops the workers and revokes their credentials; it changes no topic. The link does not wait for a cluster whose
/// brokers are down, because its deleted `KafkaUser` does.
async fn delete<E: Env>(context: &Context<E>, resource: Arc<Resource>) -> Report {
    if !resource.object.has_finalizer {
        return Report::unchanged(resource, Requeue::Settled);
    }

    let deleted = async {
        let clusters = objects::delete_users(context, &resource, &[]).await?;
        objects::stop_workers(context, &resource, &objects::observe(context, &resource).await?).await?;
        Ok::<_, kube::Error>(clusters)
    };
    let is_reachable = |key| context.clusters.get(key).is_some_and(|cluster| cluster.client.is_some());

    match &deleted.await {
        Ok(clusters) if clusters.iter().any(is_reachable) => Report::unchanged(resource, Requeue::Blocked),
        Ok(_) => Report::released(resource),
        Err(error) => {
            tracing::warn!(%resource, %error, "failed to delete the users and workers of a link; retrying");
            Report::unchanged(resource, Requeue::Failed)
        }
    }
}
