//! One look at a cluster: observe, plan, apply, restart, status.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use api::{ClusterState, KafkaClusterStatus, ObjectMeta, PlanStatus};
use client::{Client, ClientError};
use env::Env;
use kube::api::{DeleteParams, Patch, PatchParams, Preconditions};
use model::Uuid;
use plan::Reason;
use plan::cluster::{Certificates, Concern, Facts, ObjectChange, Plan, Problem, Restart, is_whole};
use plan::managed::Grants;
use plan::users::ClusterFacts;
use plan::{Kind, Object, ObjectExt, ObjectId};
use serde_json::json;

use super::observe::{self, Resource};
use super::scale::{self, Scaled};
use super::{STATES, State, Worker, brokers, certificates, features, listeners, preview, roll, volumes};
use crate::apply::{FIELD_MANAGER, objects, replacing, to_object, to_value};
use crate::catalog::{ClusterEntry, Key};
use crate::resources::{kafka_clusters, of_kind};

/// How often is planned again after something was written; more are never needed.
const ROUND_COUNT_MAX: usize = 8;

/// When a cluster is looked at again, unless there is a sign before.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Next {
    /// What was announced is done now.
    AtOnce,
    /// Something is under way, or has failed.
    Soon,
    /// Everything is as it shall be, but can change without a watch event.
    Polled,
    /// Everything is as it shall be.
    Late,
    /// It is gone.
    Never,
}

impl Next {
    pub(super) fn pause(self) -> Option<Duration> {
        match self {
            Next::AtOnce => Some(Duration::from_secs(1)),
            Next::Soon => Some(Duration::from_secs(10)),
            Next::Polled => Some(Duration::from_secs(30)),
            Next::Late => Some(Duration::from_secs(300)),
            Next::Never => None,
        }
    }
}

/// Looks at a cluster and does what can be done now.
pub(super) async fn run<E: Env>(worker: &Worker<E>, key: &Key) -> kube::Result<Next> {
    // Observe.
    let context = &worker.context;
    let Some(resource) = observe::resource(context, key).await? else {
        forget(worker, key);
        return Ok(Next::Never);
    };
    if resource.metadata().deletion_timestamp.is_some() {
        worker.end_turn(key);
        // Kubernetes deletes everything that the cluster owns.
        let (cluster_id, grants, users) =
            (resource.status.cluster_id.clone(), Grants::default(), ClusterFacts::default());
        publish(worker, key, ClusterEntry { cluster_id, is_deleting: true, grants, users, client: None });
        return Ok(Next::Late);
    }
    if resource.status.upgrading_to.is_some() && !is_whole(&resource.status) {
        // Perhaps begun by the operator before this one.
        worker.upgraded.lock().get_or_insert_with(|| key.clone());
    }
    let spec = match &resource.spec {
        Ok(spec) => spec.clone(),
        Err(error) => {
            let generation = resource.generation();
            let status = plan::cluster::unreadable(&resource.status, generation, error, &context.now());
            write_status(worker, key, &resource, &status).await?;
            return Ok(Next::Late);
        }
    };
    let metadata = ObjectMeta {
        name: key.name.clone(),
        namespace: Some(key.namespace.clone()),
        labels: Default::default(),
        annotations: resource.metadata().annotations.clone().unwrap_or_default(),
    };
    let cluster = api::KafkaCluster {
        api_version: api::API_VERSION.to_owned(),
        kind: "KafkaCluster".to_owned(),
        metadata,
        spec,
    };
    let mut facts = Facts {
        objects: observe::live_objects(context, key, plan::cluster::object_ids(&cluster)).await?,
        cluster,
        leaving: Default::default(),
        beginning_anew: Default::default(),
        uid: resource.metadata().uid.clone().unwrap_or_default(),
        generation: resource.generation(),
        status: resource.status.clone(),
        operator_image: context.options.image.clone(),
        upgrades_clusters: context.options.upgrade_clusters,
        image_pull_secrets: context.options.image_pull_secrets.clone(),
        node_labels: Default::default(),
        drawn_cluster_id: Uuid::from_random(|| context.env.random_u64()).to_string(),
        certificates: None,
        configs: None,
        features: None,
        have_leaders: None,
        unkept: Vec::new(),
        replication_factors: context.clusters.replication_factors(key),
        moves: None,
        refused_configs: Default::default(),
        now: context.now(),
    };
    facts.keep_running();
    if !facts.leaving.is_empty() {
        let ids = plan::cluster::object_ids(&facts.cluster);
        facts.objects = observe::live_objects(context, key, ids).await?;
    }
    // The first one tells enough.
    let mut unread = None;
    let nodes = plan::cluster::nodes_of_rackless_pods(&facts);
    for (name, labels) in observe::node_labels(context, nodes).await {
        match labels {
            Ok(labels) => facts.node_labels.extend(labels.map(|labels| (name, labels))),
            Err(error) => drop(unread.get_or_insert_with(|| unread_node(&name, &error))),
        }
    }
    let (env, renewing) = match certificates::look(worker, key, &mut facts).await {
        Ok(known) => known,
        Err(error) => {
            tracing::error!(cluster = key.name, error = format!("{error:#}"), "make certificates");
            return Ok(Next::Soon);
        }
    };
    let of_listeners = listeners::reconcile(worker, key, &mut facts).await?;
    let ready = plan::cluster::ready_brokers(&facts);
    let first = ready.first().map(|broker| broker.node_id);
    let client = worker.brokers.client(&env, key, ready);
    if let (Some(client), Some(node_id)) = (&client, first) {
        match brokers::configs(client, node_id).await {
            Ok(configs) => {
                (facts.configs, facts.features) = (Some(configs), features::describe(client).await)
            }
            Err(error) => tracing::info!(cluster = key.name, %error, "ask a broker for its configuration"),
        }
    }

    let is_whole_now = plan::cluster::are_all_ready(&facts) && facts.leaving.is_empty();
    if let Some(client) = client.as_ref().filter(|_| !is_whole_now) {
        facts.have_leaders = brokers::have_leaders(client).await;
    }

    let gone = match &client {
        Some(client) => scale::retired(client, &mut facts).await,
        None => Vec::new(),
    };
    let lost = volumes::renewed(client.as_ref(), &mut facts).await;

    // Plan and apply, until there is nothing left to write.
    let (plan, mut problems) = apply(worker, key, &resource, &mut facts, client.as_ref()).await;
    problems.extend(unread.into_iter().chain(lost).chain(of_listeners).chain(renewing));
    context
        .metrics
        .certificates_expire(key, Certificates::kept(&facts).as_ref().map(|kept| &*kept.valid_until));

    // Before restarts: an older image may need a lower level.
    if let Some(client) = client.as_ref().filter(|_| !plan.features.is_empty()) {
        problems.extend(features::change(client, &mut facts, &plan.features).await.err());
    }

    if let Some(client) = client.as_ref().filter(|_| !plan.restarts.is_empty()) {
        facts.unkept = roll::unkept(client, &plan).await;
    }

    // Restart what the last status has announced.
    let rolled = roll::roll(worker, key, &resource, &facts, &plan, &env, client.as_ref()).await;
    problems.extend(rolled.problem.map(|problem| problem.of(Concern::Restarts)));

    // Move partitions to and from brokers that come and go; or end all.
    let scaled = match facts.cluster.spec.state {
        // What is known of the pod that ended is not true any more.
        _ if rolled.has_ended => Scaled::untouched(&facts, Next::AtOnce),
        ClusterState::Running => scale::scale(worker, key, &facts, &plan, client.as_ref(), gone).await,
        ClusterState::Stopped => scale::stop(worker, key, &facts, &plan, client.as_ref()).await,
    };
    problems.extend(scaled.problems.into_iter().map(|problem| problem.of(Concern::Scale)));
    facts.moves = scaled.moves;

    let latest = if plan::cluster::needs_polling(&facts) { Next::Polled } else { Next::Late };
    let mut status = plan::cluster::status(&facts, &plan, &problems);
    let has_old_image = plan.held.is_none() && plan.restarts.iter().any(Restart::has_new_image);
    let runs = facts.cluster.spec.state == ClusterState::Running;
    // One that waits or does not run holds up no other.
    let upgrades = rolled.upgrades
        && facts.follows_operator()
        && runs
        && (rolled.has_ended || has_old_image || !is_whole(&status));
    status.preview = preview::preview(&facts, client.as_ref()).await;
    status.balanced_brokers = plan::cluster::balanced_brokers(&facts, scaled.have_arrived);
    status.upgrading_to = upgrades.then(|| facts.image());
    if let Some(client) = client.as_ref().filter(|_| is_whole(&status) && !is_whole(&resource.status))
        && let Err(error) = gate::return_leaders(client).await
    {
        tracing::info!(cluster = key.name, %error, "give partitions back to their preferred leaders");
    }
    write_status(worker, key, &resource, &status).await?;
    let spec = &facts.cluster.spec;
    let users = ClusterFacts::new(&key.name, spec, &status.listeners, plan::cluster::clients_ca(&facts));
    let cluster_id = status.cluster_id.clone();
    publish(worker, key, ClusterEntry { cluster_id, is_deleting: false, grants: spec.into(), users, client });
    if !upgrades {
        worker.end_turn(key);
    }
    // Nobody tells when a Secret of the former cluster has gone.
    if plan.problems.iter().any(|problem| problem.reason == Reason::WaitingForDeletion) {
        return Ok(Next::AtOnce);
    }
    let is_over = is(&status, "Ready") && scaled.next != Next::AtOnce;
    Ok(if is_over { latest } else { rolled.next.min(scaled.next).min(latest) })
}

fn is(status: &KafkaClusterStatus, condition: &str) -> bool {
    status.conditions.iter().any(|one| one.kind == condition && one.status == "True")
}

/// Carries out what is planned, and plans again with what came of it. What fails keeps nothing else from being done.
async fn apply<E: Env>(
    worker: &Worker<E>,
    key: &Key,
    resource: &Resource,
    facts: &mut Facts,
    client: Option<&Client<E>>,
) -> (Plan, Vec<Problem>) {
    let mut plan = plan::cluster::plan(facts);
    // No status tells of these: by the time of the next one they are made. What was refused is tried again without a word.
    let was_refused = resource.status.observed_generation == resource.generation()
        && resource
            .status
            .conditions
            .iter()
            .any(|one| Reason::parse(&one.reason) == Some(Reason::InvalidConfiguration));
    let live = plan.configs.iter().filter(|_| client.is_some() && !was_refused);
    let live: Vec<String> = live.map(ToString::to_string).collect();
    if !live.is_empty() {
        worker
            .context
            .events
            .normal(&resource.object, &kafka_clusters(), Reason::ConfigChanges.as_str(), &live.join("; "))
            .await;
    }
    for _ in 0..ROUND_COUNT_MAX {
        let (has_written, problems) = carry_out(worker, key, facts, &plan, client).await;
        if !has_written {
            return (plan, problems);
        }
        plan = plan::cluster::plan(facts);
    }
    let message = "the plan changes with each of its own steps; this is an error of the operator".to_owned();
    tracing::error!(cluster = key.name, namespace = key.namespace, "{message}");
    (plan, vec![Problem::stalled(Reason::NoEnd, message)])
}

/// One round; says whether anything was written.
async fn carry_out<E: Env>(
    worker: &Worker<E>,
    key: &Key,
    facts: &mut Facts,
    plan: &Plan,
    client: Option<&Client<E>>,
) -> (bool, Vec<Problem>) {
    let context = &worker.context;
    let (mut has_written, mut problems) = (false, Vec::new());
    let may_adopt = volumes::may_adopt(context, key, facts, plan).await.unwrap_or_else(|error| {
        problems.push(problem(&format!("KafkaCluster {}", key.name), &error).of(Concern::Storage));
        false
    });
    for change @ ObjectChange { id, patch } in &plan.changes {
        if change.adopts(facts) && !may_adopt {
            continue;
        }
        match merge(worker, key, facts, change).await {
            Ok(object) => {
                tracing::info!(cluster = key.name, object = %id, patch = %patch.to_json(), "change");
                facts.objects.insert(id.clone(), object);
                has_written = true;
            }
            // A cluster that reports `Ready` under `deletionPolicy: Retain` must be safe to delete.
            Err(kube::Error::Api(status)) if status.code == 409 && change.releases(facts) => {
                let message = format!("{id} changed while its owner reference was being removed; retrying");
                problems.push(Problem::passing(Reason::ApiServer, message).of(Concern::Storage));
            }
            // It has changed or gone meanwhile, and the cluster is looked at again for that.
            Err(kube::Error::Api(status)) if [404, 409].contains(&status.code) => {}
            Err(error) => problems.push(problem(&id.to_string(), &error).of(Concern::of_object(facts, id))),
        }
    }
    let mut is_refused = false;
    for change in plan.configs.iter().filter(|_| client.is_some()) {
        let Some(client) = client else { break };
        match brokers::alter(client, change).await {
            Ok(()) => {
                tracing::info!(
                    cluster = key.name,
                    key = change.key,
                    value = change.value,
                    "change a live config"
                );
                if let Some(configs) = &mut facts.configs {
                    match &change.value {
                        Some(value) => drop(configs.defaults.insert(change.key.clone(), value.clone())),
                        None => drop(configs.defaults.remove(&change.key)),
                    }
                }
                has_written = true;
            }
            Err(ClientError::Broker(answer)) => {
                let words = answer.message.unwrap_or_else(|| answer.code.to_string());
                facts.refused_configs.insert(change.key.clone(), words);
                is_refused = true;
            }
            Err(error) => {
                let problem = Problem::passing(Reason::BrokerUnreachable, error.to_string());
                problems.push(problem.of(Concern::Configuration));
            }
        }
    }
    if is_refused {
        // The rest of this plan takes the values for good.
        return (true, problems);
    }
    for (id, wanted) in &plan.objects {
        match write(worker, key, facts, id, wanted).await {
            Ok(has_changed) => has_written |= has_changed,
            Err(error) => problems.push(problem(&id.to_string(), &error).of(Concern::of_object(facts, id))),
        }
    }
    for id in &plan.deletions {
        match remove(worker, key, facts, id).await {
            Ok(()) => has_written = true,
            Err(error) => problems.push(problem(&id.to_string(), &error).of(Concern::Objects)),
        }
    }
    (has_written, problems)
}

/// Applies an object, unless that would terminate pods, and puts the result into `facts`. Returns whether it changed.
pub(super) async fn write<E: Env>(
    worker: &Worker<E>,
    key: &Key,
    facts: &mut Facts,
    id: &ObjectId,
    wanted: &Object,
) -> kube::Result<bool> {
    let live = facts.objects.get(id);
    if plan::cluster::ends_pods(live, wanted) {
        tracing::error!(cluster = key.name, object = %id, "a plan would end pods; this is an error of the operator");
        return Ok(false);
    }
    let Some(written) = worker.applied.apply(&worker.context, key, id, wanted, live).await? else {
        return Ok(false);
    };

    let has_changed = live.map(Object::resource_version) != Some(written.resource_version());
    if has_changed {
        tracing::info!(cluster = key.name, object = %id, "apply");
    }
    facts.objects.insert(id.clone(), written);
    Ok(has_changed)
}

/// Deletes an object without pods or data, if it is still as it was observed, and removes it from `facts`.
pub(super) async fn remove<E: Env>(
    worker: &Worker<E>,
    key: &Key,
    facts: &mut Facts,
    id: &ObjectId,
) -> kube::Result<()> {
    let live = facts.objects.get(id);
    let has_nodes = match live {
        Some(Object::StatefulSet(set)) => set.spec.as_ref().and_then(|spec| spec.replicas) != Some(0),
        _ => !matches!(id.kind, Kind::Service | Kind::PodDisruptionBudget | Kind::Certificate),
    };
    assert!(!has_nodes, "what has data needs a proof");
    let resource_version = live.and_then(|live| live.meta().resource_version.clone());
    let preconditions = Some(Preconditions { resource_version, uid: None });
    let api = objects(&worker.context, &key.namespace, &of_kind(id.kind));
    api.delete_opt(&id.name, &DeleteParams { preconditions, ..DeleteParams::default() }).await?;
    tracing::info!(cluster = key.name, object = %id, "delete");
    facts.objects.remove(id);
    Ok(())
}

/// Changes an object that is still as it was looked at; what it has become.
pub(super) async fn merge<E: Env>(
    worker: &Worker<E>,
    key: &Key,
    facts: &Facts,
    change: &ObjectChange,
) -> kube::Result<Object> {
    let (id, mut patch) = (&change.id, change.patch.to_json());
    if let Some(live) = facts.objects.get(id) {
        patch["metadata"]["resourceVersion"] = json!(live.meta().resource_version);
    }
    let api = objects(&worker.context, &key.namespace, &of_kind(id.kind));
    to_object(id.kind, &api.patch(&id.name, &params(), &Patch::Merge(patch)).await?)
}

/// What the API server has against a write, in its own words: of a conflict they name the field and whose it is.
pub(super) fn problem(what: &str, error: &kube::Error) -> Problem {
    match error {
        kube::Error::Api(status) => {
            let words = status.message.trim();
            let (is_stalled, reason, next) = match status.code {
                409 if status.reason == "Conflict" && words.starts_with("Apply failed") => {
                    (true, Reason::FieldConflict, ": set it back there, or leave the field to the operator")
                }
                403 if words.contains("being terminated") => (false, Reason::NamespaceTerminating, ""),
                403 | 422 | 400 => (true, Reason::Refused, ""),
                _ => (false, Reason::ApiServer, ""),
            };
            let message = format!("{what}: {words}{next}");
            if is_stalled { Problem::stalled(reason, message) } else { Problem::passing(reason, message) }
        }
        error => Problem::passing(Reason::ApiServer, format!("{what}: {error}")),
    }
}

/// Why the rack of a Kubernetes node's pods is not known. An operator with rights in some namespaces may read no node.
fn unread_node(name: &str, error: &kube::Error) -> Problem {
    let mut problem = problem(&format!("spec.rack needs the labels of node {name}"), error);
    if matches!(error, kube::Error::Api(status) if status.code == 403) {
        problem.message += ": set readNodes=true in the values of the operator's chart";
    }
    problem.of(Concern::Objects)
}

/// Writes the status if it says something new, and tells of it as an event.
async fn write_status<E: Env>(
    worker: &Worker<E>,
    key: &Key,
    resource: &Resource,
    status: &KafkaClusterStatus,
) -> kube::Result<()> {
    let [ready, reconciling, stalled] = STATES;
    let state = if is(status, "Stalled") {
        stalled
    } else if is(status, "Reconciling") {
        reconciling
    } else {
        ready
    };
    let blocked = Concern::ALL.into_iter().filter(|concern| !is(status, concern.condition())).collect();
    worker.note_state(key, Some(State { health: state, blocked }));
    worker.context.metrics.blocked_since(key, &status.conditions);
    let before = &resource.status;
    if status == before {
        return Ok(());
    }
    let context = &worker.context;
    let patch = json!({
        "metadata": {"resourceVersion": resource.metadata().resource_version},
        "status": replacing(&to_value(before)?, to_value(status)?),
    });
    let api = objects(context, &key.namespace, &kafka_clusters());
    match api.patch_status(&key.name, &params(), &Patch::Merge(&patch)).await {
        Ok(_) => {}
        // It has been changed or deleted meanwhile, and is looked at again for that.
        Err(kube::Error::Api(status)) if [404, 409].contains(&status.code) => return Ok(()),
        Err(error) => return Err(error),
    }
    if let Some(plan) = status.plan.as_ref().filter(|plan| has_news(plan, before.plan.as_ref())) {
        let lines: Vec<String> =
            plan.lines().iter().map(|(what, words)| format!("{what}: {words}")).collect();
        let note = format!("plan {}; {}", plan.hash, lines.join("; "));
        context.events.normal(&resource.object, &kafka_clusters(), Reason::Planned.as_str(), &note).await;
    }
    let ready = |status: &KafkaClusterStatus| {
        let ready = status.conditions.iter().find(|one| one.kind == "Ready");
        ready.map(|ready| (ready.reason.clone(), ready.message.clone()))
    };
    let Some((reason, message)) = ready(status) else { return Ok(()) };
    let changes =
        |status: &KafkaClusterStatus| status.plan.clone().map(|plan| PlanStatus { moves: None, ..plan });
    // The words about one reason change often while pods start and partitions move.
    if ready(before).is_some_and(|(was, _)| was == reason) && changes(before) == changes(status) {
        return Ok(());
    }
    tracing::info!(cluster = key.name, namespace = key.namespace, reason, "{message}");
    match is(status, "Stalled") {
        true => context.events.warning(&resource.object, &kafka_clusters(), &reason, &message).await,
        false => context.events.normal(&resource.object, &kafka_clusters(), &reason, &message).await,
    }
    Ok(())
}

/// Whether a plan is another one than `before`, and not only what is left of that.
fn has_news(plan: &PlanStatus, before: Option<&PlanStatus>) -> bool {
    let kinds = |plan: &PlanStatus| plan.lines().into_iter().map(|(what, _)| what).collect::<BTreeSet<_>>();
    !kinds(plan).is_subset(&before.filter(|before| before.hash == plan.hash).map(kinds).unwrap_or_default())
}

fn params() -> PatchParams {
    PatchParams { field_manager: Some(FIELD_MANAGER.to_owned()), ..PatchParams::default() }
}

/// Tells the workers of topics and users what they must know; only when it changes.
fn publish<E: Env>(worker: &Worker<E>, key: &Key, cluster: ClusterEntry<E>) {
    let clusters = &worker.context.clusters;
    let bootstrap =
        |cluster: &ClusterEntry<E>| cluster.client.as_ref().map(|client| client.config().bootstrap.clone());
    let is_same = clusters.watch().borrow().clusters.get(key).is_some_and(|known| {
        known.cluster_id == cluster.cluster_id
            && known.is_deleting == cluster.is_deleting
            && known.grants == cluster.grants
            && known.users == cluster.users
            && bootstrap(known) == bootstrap(&cluster)
    });
    if !is_same {
        clusters.update(|known| drop(known.clusters.insert(key.clone(), Arc::new(cluster))));
    }
}

fn forget<E: Env>(worker: &Worker<E>, key: &Key) {
    worker.note_state(key, None);
    worker.context.metrics.forget(key);
    worker.throttles.lock().remove(key);
    worker.end_turn(key);
    worker.applied.forget(key);
    worker.told.lock().remove(key);
    worker.brokers.forget(key);
    worker.identities.forget(key);
    let clusters = &worker.context.clusters;
    if clusters.watch().borrow().clusters.contains_key(key) {
        clusters.update(|known| drop(known.clusters.remove(key)));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_operator_that_may_read_no_nodes_says_how_it_may() {
        let answer = |code| {
            let message =
                r#"nodes "node-1" is forbidden: User "operator" cannot get resource "nodes""#.to_owned();
            let status = kube::core::Status { code, message, ..Default::default() };
            unread_node("node-1", &kube::Error::Api(status.boxed()))
        };
        let forbidden = answer(403);
        assert!(forbidden.is_stalled && forbidden.message.contains("set readNodes=true"), "{forbidden:?}");
        let other = answer(500);
        assert!(!other.is_stalled && !other.message.contains("readNodes"), "{other:?}");
    }
}
