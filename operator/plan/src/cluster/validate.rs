//! The first step of a plan: whether the spec can be applied to this cluster, and what stands in its way.

pub(super) mod configuration;
pub(super) mod conflicts;
pub(super) mod known_keys;
pub(super) mod pools;
mod remote;
pub(super) mod security;
pub(super) mod templates;

use api::{AnyResource, Violation};

use super::live::{identity, topic_policies, windows};
use super::names::{Names, object_ids};
use super::{Concern, Facts, Identity, Problem};
use crate::{Kind, ObjectId, Reason};
use conflicts::Conflicts;

/// A spec from which objects can be built.
pub(super) struct Valid {
    /// `None` while it is not known, or cannot be chosen yet.
    pub(super) identity: Option<Identity>,
    pub(super) conflicts: Conflicts,
    /// The problems of the identity and of the volumes that a pool would get.
    pub(super) identity_problems: Vec<Problem>,
    /// The problems of the settings that the brokers would get.
    pub(super) settings_problems: Vec<Problem>,
    pub(super) config: Config,
    /// Whether new pods would have their files, their bucket, and an image that knows their settings.
    pub(super) can_start_pods: bool,
}

/// What is known about `spec.config`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Config {
    Accepted,
    /// A changed key waits for a broker that can validate it.
    Unchecked,
    Refused,
}

/// Fails if nothing can be planned from the spec.
pub(super) fn validate(facts: &Facts) -> Result<Valid, Problem> {
    let mut violations = AnyResource::KafkaCluster(facts.desired_cluster()).violations();
    violations.extend(crate::objects::kerberos::rule_violations(&facts.cluster.spec));
    violations.extend(remote::violation(facts));
    violations.extend(bootstrap_name_violation(facts));
    violations.extend(templates::for_pools(facts));
    violations.extend(templates::for_registry(facts));
    if !violations.is_empty() {
        let message = violations.iter().map(ToString::to_string).collect::<Vec<_>>().join("; ");
        return Err(Problem::stalled(Reason::InvalidSpec, message));
    }
    windows::next_opening(&facts.cluster.spec.changes.windows, &facts.now)?;
    pools::pool_conflict(facts).or_else(|| pools::class_conflict(facts)).map_or(Ok(()), Err)?;

    let mut identity_problems = Vec::new();
    let identity = identity::identity(facts)
        .map_err(|problem| identity_problems.push(problem.concerning(Concern::Identity)))
        .ok();
    // A new cluster takes its ID from the PVCs that it finds, so it gets none until their conflicts are resolved.
    let conflicts = Conflicts::find(facts);
    let identity =
        identity.filter(|identity| conflicts.problems.is_empty() || identity::is_stored(facts, identity));
    identity_problems.extend_from_slice(&conflicts.problems);

    let mut settings_problems = Vec::from_iter(configuration::image_too_old(facts));
    let config = config(facts, &mut settings_problems);
    let too_old = security::running_image_too_old(facts);
    let missing_files = security::missing_files(facts);
    let stranding = remote::stranding(facts);
    let can_start_pods = too_old.is_none() && missing_files.is_none() && stranding.is_none();
    settings_problems.extend(stranding);
    settings_problems.extend(too_old.or_else(|| security::requested_image_too_old(facts)));
    settings_problems.extend(missing_files);
    Ok(Valid { identity, conflicts, identity_problems, settings_problems, config, can_start_pods })
}

/// A further bootstrap Service must not have the name of one that the cluster has anyway.
fn bootstrap_name_violation(facts: &Facts) -> Option<Violation> {
    let cluster = &facts.cluster;
    let index = cluster.spec.bootstrap_services.iter().position(|service| {
        service.name == Names(cluster).registry()
            || object_ids(cluster).contains(&ObjectId::new(Kind::Service, &service.name))
    })?;

    Some(Violation {
        path: format!("spec.bootstrapServices[{index}].name"),
        message: "the cluster generates a Service of this name: remove the entry, or rename the cluster"
            .to_owned(),
    })
}

fn config(facts: &Facts, problems: &mut Vec<Problem>) -> Config {
    let refused = configuration::refused(facts);
    for (key, error) in &refused {
        let problem = Problem::stalled(Reason::InvalidConfiguration, format!("spec.config.{key}: {error}"));
        problems.push(problem.concerning(Concern::Configuration));
    }

    let waiting: Vec<String> = configuration::waiting_keys(facts).into_iter().collect();
    if !waiting.is_empty() {
        let keys = waiting.join(", ");
        let message = format!("cannot change {keys} in spec.config: no broker is reachable; retrying");
        problems
            .push(Problem::transient(Reason::BrokerUnreachable, message).concerning(Concern::Configuration));
    }

    if facts.has_unchecked_defaults {
        let keys = Vec::from_iter(topic_policies::defaults_to_check(facts).into_keys()).join(", ");
        let message = format!(
            "the change of {keys} in spec.config may delete records, and waits until running brokers have checked it \
             against spec.topicPolicies"
        );
        problems
            .push(Problem::transient(Reason::PoliciesPending, message).concerning(Concern::Configuration));
    }

    match (refused.is_empty(), waiting.is_empty() && !facts.has_unchecked_defaults) {
        (false, _) => Config::Refused,
        (true, false) => Config::Unchecked,
        (true, true) => Config::Accepted,
    }
}
