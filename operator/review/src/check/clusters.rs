//! The mistakes of a `KafkaCluster` that no API server finds.

use api::{KafkaClusterSpec, Violation};
use plan::Reason;
use plan::cluster::forecast::spec_problem;
use plan::rules::policies;

use super::{Findings, at_field};
use crate::brokers::startup_violations;
use crate::fleet::{Fleet, OwnCluster};

pub(super) fn check(fleet: &Fleet<'_>, findings: &mut Findings<'_>) {
    let cluster = &fleet.clusters[&findings.entry.id];
    check_policies(&cluster.resource.spec, findings);
    check_features(&cluster.resource.spec, findings);
    check_bucket(fleet, cluster, findings);
    check_service_accounts(&cluster.resource.spec, findings);

    // The checks below render the nodes, which the operator does not do for an invalid spec either.
    if !api::AnyResource::KafkaCluster(cluster.resource.clone()).violations().is_empty() {
        return;
    }

    if let Some(problem) = spec_problem(cluster.resource) {
        // The status joins all violations into one message.
        let messages = problem.message.replace("; spec.", "\0spec.");
        let is_for_ottla_up = cluster
            .resource
            .spec
            .remote_storage
            .as_ref()
            .is_some_and(|storage| storage.directory().is_some());
        for Violation { path, message } in messages.split('\0').map(at_field) {
            if is_for_ottla_up && path == "spec.remoteStorage.url" {
                findings.warning(problem.reason, &path, message);
            } else {
                findings.error(problem.reason, &path, message);
            }
        }
        return;
    }

    let mut violations = startup_violations(cluster.resource);
    violations
        .retain(|violation| !findings.has_error_in(&violation.path) && !violation.message.contains("${"));
    findings.violations(Reason::InvalidConfiguration, violations);
}

fn check_service_accounts(spec: &KafkaClusterSpec, findings: &mut Findings<'_>) {
    let only_logs_denials = spec.authorization.as_ref().is_some_and(|authorization| !authorization.enforce);
    if spec.accepts_service_accounts() && only_logs_denials {
        let message = "every pod can log in with its ServiceAccount, and may do everything: set spec.authorization.enforce to true";
        findings.warning(Reason::OpenToAllPods, "spec.authorization.enforce", message.to_owned());
    }
}

fn check_policies(spec: &KafkaClusterSpec, findings: &mut Findings<'_>) {
    if findings.has_error_in("spec.topicPolicies") {
        return;
    }

    let validated = policies::from_spec(spec)
        .and_then(|rules| controller::validate_topic_policies(&rules).map_err(policies::at_field));
    findings.violations(Reason::InvalidSpec, validated.err());
}

fn check_features(spec: &KafkaClusterSpec, findings: &mut Findings<'_>) {
    let supported = controller::supported_features(spec.remote_storage.is_some());
    for (name, level) in &spec.features {
        let level = i16::from(*level);
        let message = match supported.get(name.as_str()) {
            Some(range) if (range.min..=range.max).contains(&level) => continue,
            Some(range) => {
                format!("this version supports the levels {} to {}: use one of them", range.min, range.max)
            }
            None if level == 0 => continue,
            None => format!(
                "the cluster has no such feature: use one of {}",
                Vec::from_iter(supported.keys().copied()).join(", ")
            ),
        };
        findings.error(Reason::FeatureRefused, &format!("spec.features.{name}"), message);
    }
}

/// Reports a bucket and prefix that another cluster has too. Only a drill or a deliberate takeover
/// may use another cluster's.
fn check_bucket(fleet: &Fleet<'_>, cluster: &OwnCluster<'_>, findings: &mut Findings<'_>) {
    let claimed_location = |cluster: &OwnCluster<'_>| {
        let spec = &cluster.resource.spec;
        let storage = spec.remote_storage.as_ref()?;
        let restores_deliberately = spec.restore.as_ref().is_some_and(|restore| !restore.if_backup_exists);
        (!restores_deliberately && storage.takeover_generation.is_none()).then(|| storage.location())
    };
    let Some(location) = claimed_location(cluster) else { return };

    let mut others = fleet.clusters.values().filter(|other| other.entry.id != cluster.entry.id);
    if let Some(other) = others.find(|other| claimed_location(other).as_ref() == Some(&location)) {
        let message = format!(
            "KafkaCluster '{}' has the same bucket and prefix, so one would stall, or take over the other's backup \
             while that is stopped: give each its own prefix",
            other.entry.id
        );
        findings.error(Reason::BucketOwnedByOtherCluster, "spec.remoteStorage.url", message);
    }
}
