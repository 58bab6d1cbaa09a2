//! Fits the operator's defaults to what a namespace admits: its ResourceQuotas, its LimitRanges, and the user IDs that
//! OpenShift assigns to it.
//!
//! Only a default that admission would refuse is changed, and never a value that the user has set. The result is not among
//! the inputs of a restart, so a new quota restarts no pod: it applies to the next pod that is created.

use std::collections::BTreeMap;

use api::{PodTemplate, Resources, thousandths};
use k8s_openapi::api::core::v1::{
    Container, LimitRange, LimitRangeItem, Namespace, PodSpec, ResourceQuota, ResourceQuotaSpec,
    ResourceRequirements,
};
use k8s_openapi::apimachinery::pkg::api::resource::Quantity;
use serde_json::json;

use super::template::{CONTAINERS, items};

/// On a namespace of OpenShift: the user IDs that its pods may have.
const UID_RANGE: &str = "openshift.io/sa.scc.uid-range";
/// The resources that a quota can require of every container.
const RESOURCES: [&str; 2] = ["cpu", "memory"];
const MEBIBYTE: u128 = 1000 << 20;

/// What a namespace requires of new pods.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct NamespacePolicy {
    assigns_user_ids: bool,
    /// By name.
    quotas: Vec<(String, ResourceQuotaSpec)>,
    /// With the name of their LimitRange.
    ranges: Vec<(String, LimitRangeItem)>,
}

/// One of the operator's containers.
pub(crate) struct Defaults<'a> {
    pub(crate) container: &'a str,
    /// The limits for [`RESOURCES`], in thousandths, where the namespace requires one. `None` sets no limit.
    pub(crate) limits: [Option<u128>; 2],
    /// The spec's `resources` for this container.
    pub(crate) resources: Option<&'a Resources>,
}

/// The limits of a broker or a mirror worker that has none in a namespace that requires them.
pub(crate) const MAIN_LIMITS: [Option<u128>; 2] = [Some(1000), Some(512 * MEBIBYTE)];
/// Those of the agent.
pub(crate) const AGENT_LIMITS: [Option<u128>; 2] = [Some(200), Some(128 * MEBIBYTE)];

/// A limit that a namespace requires and a pod lacks.
pub(crate) struct MissingLimit {
    pub(crate) container: String,
    pub(crate) resource: &'static str,
    /// The kind and name of the object that requires it.
    pub(crate) required_by: String,
}

impl NamespacePolicy {
    /// The policy of a namespace with these objects.
    pub fn new(namespace: Option<Namespace>, quotas: Vec<ResourceQuota>, ranges: Vec<LimitRange>) -> Self {
        let annotations = namespace.and_then(|namespace| namespace.metadata.annotations);
        let quotas = quotas.into_iter().filter_map(|quota| quota.metadata.name.zip(quota.spec));
        let ranges = ranges.into_iter().filter_map(|range| range.metadata.name.zip(range.spec));
        let ranges =
            ranges.flat_map(|(name, spec)| spec.limits.into_iter().map(move |item| (name.clone(), item)));
        Self {
            assigns_user_ids: annotations.is_some_and(|annotations| annotations.contains_key(UID_RANGE)),
            quotas: quotas.collect(),
            ranges: ranges.collect(),
        }
    }

    /// Leaves the user and the groups to OpenShift, if it assigns them. It comes before the user's template.
    pub(crate) fn fit_user(&self, pod: &mut PodSpec) {
        if !self.assigns_user_ids {
            return;
        }

        if let Some(security) = &mut pod.security_context {
            security.run_as_user = None;
            security.run_as_group = None;
            security.fs_group = None;
        }

        // Some security context constraints assign no `fsGroup`, and the files then belong to root.
        for secret in pod.volumes.iter_mut().flatten().filter_map(|volume| volume.secret.as_mut()) {
            secret.default_mode = Some(0o444);
        }
    }

    /// Fits the requests and limits of a container that neither `resources` nor `template` sets.
    pub(crate) fn fit_resources(
        &self,
        pod: &mut PodSpec,
        defaults: &Defaults<'_>,
        template: Option<&PodTemplate>,
    ) {
        let fragment = json!(template.and_then(|template| template.spec.as_ref()));
        let mut patches = CONTAINERS.iter().flat_map(|list| items(&fragment[list]));
        let patch = patches.find(|patch| patch["name"] == defaults.container);
        for (resource, limit) in RESOURCES.into_iter().zip(defaults.limits) {
            let is_requested = defaults.resources.is_some_and(|set| set.requests.contains_key(resource))
                || patch.is_some_and(|patch| !patch["resources"]["requests"][resource].is_null());
            let limit = limit.filter(|_| self.requirer(pod, resource).is_some());
            let mut containers = pod.containers.iter_mut().chain(pod.init_containers.iter_mut().flatten());
            if let Some(container) = containers.find(|container| container.name == defaults.container) {
                self.fit(container.resources.get_or_insert_default(), resource, is_requested, limit);
            }
        }
    }

    /// `required` is the default limit, if the pod needs one.
    fn fit(
        &self,
        resources: &mut ResourceRequirements,
        resource: &str,
        is_requested: bool,
        required: Option<u128>,
    ) {
        // A limit is the user's, and so is the request that defaults to it.
        if amount(&resources.limits, resource).is_some() {
            return;
        }

        let bounds = |select: fn(&LimitRangeItem) -> &Amounts| {
            self.ranges_of("Container").filter_map(move |(_, item)| amount(select(item), resource))
        };
        let min = bounds(|item| &item.min).max();
        let max = bounds(|item| &item.max).min();
        let ratio = bounds(|item| &item.max_limit_request_ratio).min().filter(|ratio| *ratio > 0);
        let assigned = bounds(|item| &item.default).min();
        let before = amount(&resources.requests, resource);

        let mut request = before.unwrap_or_default();
        if !is_requested {
            request = request.min(assigned.or(max).unwrap_or(u128::MAX)).max(min.unwrap_or_default());
        }

        let mut limit = assigned.or(required).map(|limit| limit.max(request).min(max.unwrap_or(u128::MAX)));
        if let Some((limit, ratio)) = limit.as_mut().zip(ratio) {
            // Memory has whole bytes.
            let unit = if resource == "memory" { 1000 } else { 1 };
            if is_requested {
                *limit = (*limit).min(request.saturating_mul(ratio) / 1000 / unit * unit);
            } else {
                request = request.max((*limit * 1000).div_ceil(ratio).next_multiple_of(unit));
            }
        }

        if !is_requested && Some(request) != before {
            resources.requests.get_or_insert_default().insert(resource.into(), quantity(resource, request));
        }
        if let Some(limit) = limit.filter(|limit| Some(*limit) != assigned && *limit >= request) {
            resources.limits.get_or_insert_default().insert(resource.into(), quantity(resource, limit));
        }
    }

    /// The first limit for whose lack the namespace would refuse `pod`.
    pub(crate) fn missing_limit(&self, pod: &PodSpec) -> Option<MissingLimit> {
        RESOURCES.into_iter().find_map(|resource| {
            let required_by = self.requirer(pod, resource)?;
            let mut containers = pod.containers.iter().chain(pod.init_containers.iter().flatten());
            let container = containers.find(|container| !has_limit(container, resource))?.name.clone();
            Some(MissingLimit { container, resource, required_by })
        })
    }

    /// The object that requires every container of `pod` to have a limit, unless a LimitRange assigns one.
    fn requirer(&self, pod: &PodSpec, resource: &str) -> Option<String> {
        let has = |amounts: &Amounts| amounts.as_ref().is_some_and(|amounts| amounts.contains_key(resource));
        if self.ranges_of("Container").any(|(_, item)| has(&item.default))
            || pod.resources.as_ref().is_some_and(|for_pod| has(&for_pod.limits))
        {
            return None;
        }

        let key = format!("limits.{resource}");
        let counts =
            |quota: &ResourceQuotaSpec| quota.hard.as_ref().is_some_and(|hard| hard.contains_key(&key));
        let quota = self.quotas.iter().find(|(_, quota)| counts(quota) && is_in_scope(quota, pod));
        let mut ranges = self.ranges_of("Container").chain(self.ranges_of("Pod"));
        let range = ranges.find(|(_, item)| has(&item.max) || has(&item.max_limit_request_ratio));
        let range = range.map(|(name, _)| format!("LimitRange {name}"));
        quota.map(|(name, _)| format!("ResourceQuota {name}")).or(range)
    }

    fn ranges_of(&self, kind: &'static str) -> impl Iterator<Item = &(String, LimitRangeItem)> {
        self.ranges.iter().filter(move |(_, item)| item.type_ == kind)
    }
}

/// `limits` for only those resources that `container` already has a limit for.
pub(crate) fn existing_limits(container: &Container, limits: [Option<u128>; 2]) -> [Option<u128>; 2] {
    [0, 1].map(|index| limits[index].filter(|_| has_limit(container, RESOURCES[index])))
}

fn has_limit(container: &Container, resource: &str) -> bool {
    let limits = container.resources.as_ref().and_then(|resources| resources.limits.as_ref());
    limits.is_some_and(|limits| limits.contains_key(resource))
}

/// Whether a quota counts `pod`, which has requests and no deadline.
fn is_in_scope(quota: &ResourceQuotaSpec, pod: &PodSpec) -> bool {
    let class = pod.priority_class_name.as_ref();
    let matches = |scope: &str, operator: &str, values: &[String]| match (scope, operator) {
        ("NotTerminating" | "NotBestEffort", _) => true,
        ("PriorityClass", "In") => class.is_some_and(|class| values.contains(class)),
        ("PriorityClass", "NotIn") => class.is_none_or(|class| !values.contains(class)),
        ("PriorityClass", _) => class.is_some() == (operator == "Exists"),
        _ => false,
    };

    let mut expressions =
        quota.scope_selector.iter().flat_map(|selector| &selector.match_expressions).flatten();
    quota.scopes.iter().flatten().all(|scope| matches(scope, "Exists", &[]))
        && expressions
            .all(|one| matches(&one.scope_name, &one.operator, one.values.as_deref().unwrap_or_default()))
}

type Amounts = Option<BTreeMap<String, Quantity>>;

fn amount(amounts: &Amounts, resource: &str) -> Option<u128> {
    thousandths(&amounts.as_ref()?.get(resource)?.0)
}

/// An amount in thousandths as a quantity.
fn quantity(resource: &str, amount: u128) -> Quantity {
    let units = [(MEBIBYTE << 10, "Gi"), (MEBIBYTE, "Mi"), (1000, "")];
    let mut units = units.into_iter().filter(|(_, suffix)| resource == "memory" || suffix.is_empty());
    let (unit, suffix) = units.find(|(unit, _)| amount.is_multiple_of(*unit)).unwrap_or((1, "m"));
    Quantity(format!("{}{suffix}", amount / unit))
}
