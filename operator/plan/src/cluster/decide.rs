//! The third step of a plan: what may change now.
//!
//! The facts are first reduced to a [`Situation`], from which alone [`allowed`] decides. A *hold* (a pause, a missing
//! approval or a closed maintenance window) defers all that could disturb clients. No pod gets a new template or a restart
//! unless the brokers have accepted its configuration and it can start.

pub(super) mod features;
pub(super) mod free_machines;
pub(super) mod replacements;
pub(super) mod restarts;

use k8s_openapi::api::apps::v1::StatefulSet;

use super::build::{Desired, Held};
use super::live::{approval, diagnosis, pools, restore, terminating_pvcs};
use super::validate::{Config, Valid};
use super::{Facts, Restart, RestartReason, is_reassigning};
use crate::Reason;
use crate::objects::object::{Object, StatefulSetExt, TypedObject};

/// Why the running cluster must not be changed now.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Hold {
    Paused,
    Approval,
    Window,
}

/// Some of the pods that need a restart.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Pods {
    #[default]
    None,
    Failing,
    All,
}

/// Whether a new image has to wait for a change of Kafka's state.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum ImageWait {
    None,
    /// Only pods that are not failing would get the image.
    ForHealthyPods,
    /// A failing pod would get it too.
    ForFailingPods,
}

/// Everything that decides what may change.
#[derive(Clone, Copy, Debug)]
struct Situation {
    hold: Option<Hold>,
    config: Config,
    can_start_pods: bool,
    /// Whether the spec changes anything that a hold covers.
    has_changes: bool,
    /// Whether a pod is failing or refused, and its new template would disconnect no client of the others.
    may_repair: bool,
    image_wait: ImageWait,
    loses_controllers: bool,
    awaits_restore: bool,
    /// Whether a node that stays has a PVC that is being deleted.
    loses_volumes: bool,
}

/// What a plan may do.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Allowed {
    /// Whether the changes are listed as waiting for the hold to end.
    pub(super) defers: bool,
    /// Whether missing objects are created.
    pub(super) creates: bool,
    /// Whether that includes StatefulSets.
    pub(super) creates_sets: bool,
    /// Whether pod templates and the Services in front of them are updated, which happens together, and obsolete objects
    /// are deleted.
    pub(super) updates: bool,
    /// Whether a StatefulSet that is not updated still gets more replicas.
    pub(super) grows: bool,
    /// Whether dynamic configs are changed and PVCs are expanded.
    pub(super) changes_online: bool,
    /// The restarts that the plan lists. They take place unless it defers them.
    pub(super) restarts: Pods,
    /// Whether scale-downs, reassignments and feature updates take place.
    pub(super) scales: bool,
    pub(super) changes_voters: bool,
}

/// An invalid spec is allowed nothing.
pub(super) fn decide(facts: &Facts, valid: Option<&Valid>, desired: &Desired) -> Allowed {
    valid.map(|valid| allowed(&Situation::assess(facts, valid, desired))).unwrap_or_default()
}

impl Situation {
    fn assess(facts: &Facts, valid: &Valid, desired: &Desired) -> Self {
        let hold = approval::hold(facts).map(|problem| match problem.reason {
            Reason::Paused => Hold::Paused,
            Reason::WaitingForWindow => Hold::Window,
            _ => Hold::Approval,
        });

        let has_changes = !desired.restarts.is_empty()
            || desired.changes != Held::default()
            || !features::changes(facts).is_empty()
            || is_reassigning(facts)
            || (hold == Some(Hold::Paused) && desired.objects.iter().any(|object| is_missing(facts, object)));

        Self {
            hold,
            config: valid.config,
            can_start_pods: valid.can_start_pods,
            has_changes,
            may_repair: may_repair(facts, desired),
            image_wait: image_wait(facts, &desired.restarts),
            loses_controllers: pools::loses_controllers(facts),
            awaits_restore: restore::holds_scaling(facts),
            loses_volumes: terminating_pvcs::affects_staying_node(facts),
        }
    }
}

/// Whether an object does not exist, or is a StatefulSet with fewer replicas than desired.
fn is_missing(facts: &Facts, desired: &Object) -> bool {
    let replicas = |object: &Object| StatefulSet::from_object(object)?.replicas();
    facts.objects.get(&desired.id()).is_none_or(|live| replicas(live) < replicas(desired))
}

fn may_repair(facts: &Facts, desired: &Desired) -> bool {
    // A refused pod does not exist, so it has no restart; it needs only the corrected template.
    let needs_repair =
        desired.restarts.iter().any(|restart| restart.is_failing) || diagnosis::has_refused_pod(facts);

    let changes_working_listeners = desired
        .restarts
        .iter()
        .any(|restart| !restart.is_failing && restart.reasons.contains(&RestartReason::Listeners));
    needs_repair && !changes_working_listeners && desired.changes.addresses.is_empty()
}

fn image_wait(facts: &Facts, restarts: &[Restart]) -> ImageWait {
    let with_new_image: Vec<&Restart> = restarts.iter().filter(|restart| restart.has_new_image()).collect();
    if with_new_image.is_empty() || !features::holds_image(facts) {
        ImageWait::None
    } else if with_new_image.iter().any(|restart| restart.is_failing) {
        ImageWait::ForFailingPods
    } else {
        ImageWait::ForHealthyPods
    }
}

fn allowed(situation: &Situation) -> Allowed {
    let Situation { hold, config, can_start_pods, .. } = *situation;
    let is_paused = hold == Some(Hold::Paused);

    // Failing pods are restarted even outside a maintenance window, but nothing else changes then.
    let repairs = hold == Some(Hold::Window) && situation.may_repair;
    let defers = hold.is_some() && situation.has_changes && !repairs;
    let is_blocked = config != Config::Accepted || !can_start_pods;

    let image_waits = match situation.image_wait {
        ImageWait::None => false,
        // A repair restarts none of those pods.
        ImageWait::ForHealthyPods => !repairs,
        ImageWait::ForFailingPods => true,
    };
    let restarts = if is_blocked {
        Pods::None
    } else if repairs {
        Pods::Failing
    } else {
        Pods::All
    };

    Allowed {
        defers,
        creates: !is_paused,
        creates_sets: !is_paused && can_start_pods && config != Config::Refused,
        updates: !(defers || is_blocked || image_waits),
        grows: !defers && can_start_pods,
        changes_online: !defers && !repairs,
        restarts,
        scales: hold.is_none() && !situation.awaits_restore && !situation.loses_volumes,
        // A controller that is not a voter reduces the quorum's fault tolerance, so only a pause defers adding it. But if
        // other controllers are being removed, all voter changes wait together: stopping halfway could leave two voters.
        changes_voters: !is_paused
            && !(situation.loses_controllers && (hold.is_some() || situation.loses_volumes)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_may_change_now() {
        let free = Situation {
            hold: None,
            config: Config::Accepted,
            can_start_pods: true,
            has_changes: true,
            may_repair: false,
            image_wait: ImageWait::None,
            loses_controllers: false,
            awaits_restore: false,
            loses_volumes: false,
        };

        let held = |hold| Situation { hold: Some(hold), ..free };
        let repairing = Situation { may_repair: true, ..held(Hold::Window) };
        let cases = [
            ("no hold", free, "creates sets updates grows online scales voters", Pods::All),
            (
                "a Terminating PVC, with a controller to remove",
                Situation { loses_volumes: true, loses_controllers: true, ..free },
                "creates sets updates grows online",
                Pods::All,
            ),
            ("paused", held(Hold::Paused), "defers", Pods::All),
            ("approval", held(Hold::Approval), "defers creates sets voters", Pods::All),
            (
                "approval, with a controller to remove",
                Situation { loses_controllers: true, ..held(Hold::Approval) },
                "defers creates sets",
                Pods::All,
            ),
            (
                "approval, with a failing pod",
                Situation { may_repair: true, ..held(Hold::Approval) },
                "defers creates sets voters",
                Pods::All,
            ),
            (
                "nothing to approve",
                Situation { has_changes: false, ..held(Hold::Approval) },
                "creates sets updates grows online voters",
                Pods::All,
            ),
            ("window", held(Hold::Window), "defers creates sets voters", Pods::All),
            ("window, with a failing pod", repairing, "creates sets updates grows voters", Pods::Failing),
            (
                "the same, and others' image waits",
                Situation { image_wait: ImageWait::ForHealthyPods, ..repairing },
                "creates sets updates grows voters",
                Pods::Failing,
            ),
            (
                "the same, and its image waits",
                Situation { image_wait: ImageWait::ForFailingPods, ..repairing },
                "creates sets grows voters",
                Pods::Failing,
            ),
            (
                "the image waits",
                Situation { image_wait: ImageWait::ForHealthyPods, ..free },
                "creates sets grows online scales voters",
                Pods::All,
            ),
            (
                "a refused config",
                Situation { config: Config::Refused, ..free },
                "creates grows online scales voters",
                Pods::None,
            ),
            (
                "an unchecked config",
                Situation { config: Config::Unchecked, ..free },
                "creates sets grows online scales voters",
                Pods::None,
            ),
            (
                "an old image or missing files",
                Situation { can_start_pods: false, ..free },
                "creates online scales voters",
                Pods::None,
            ),
        ];

        for (name, situation, expected, restarts) in cases {
            let it = allowed(&situation);
            let flags = [
                it.defers,
                it.creates,
                it.creates_sets,
                it.updates,
                it.grows,
                it.changes_online,
                it.scales,
                it.changes_voters,
            ];
            let names = ["defers", "creates", "sets", "updates", "grows", "online", "scales", "voters"];
            let set: Vec<&str> =
                names.into_iter().zip(flags).filter_map(|(name, is_set)| is_set.then_some(name)).collect();
            assert_eq!((set.join(" ").as_str(), it.restarts), (expected, restarts), "{name}");
        }
    }
}
