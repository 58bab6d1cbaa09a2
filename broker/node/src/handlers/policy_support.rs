//! Which controllers must support topic policies before they are stored. That depends on the quorum, which is not in the
//! metadata image.

use std::collections::BTreeSet;

use controller::{ApiError, ConfigChange, Context, check_policy_support, without_former_controllers};
use env::Env;
use model::NodeId;

use super::Call;

impl<E: Env> Call<E> {
    /// Keeps policies from an older active controller, which would store them unchecked, like any unknown key.
    pub(super) fn check_policies_are_known<'a>(
        &self,
        mut changes: impl Iterator<Item = ConfigChange<'a>>,
    ) -> Result<(), ApiError> {
        if !changes.any(|change| change.sets_topic_policies()) {
            return Ok(());
        }

        let active = self.raft().leader().borrow().node;
        check_policy_support(&without_former_controllers(&self.image(), &active.into_iter().collect()))
    }

    /// The voters and observers, if these changes store policies and this node leads the quorum.
    pub(super) fn quorum_for_policies<'a>(
        &self,
        mut changes: impl Iterator<Item = ConfigChange<'a>>,
    ) -> Option<BTreeSet<NodeId>> {
        if !changes.any(|change| change.sets_topic_policies()) {
            return None;
        }

        let quorum = self.raft().describe()?;
        Some(quorum.voters.iter().chain(&quorum.observers).map(|replica| replica.key.id).collect())
    }
}

/// Decides without the registrations of controllers that have left `quorum`, which would block policies for ever.
pub(super) fn with_controllers<R>(
    context: &Context<'_>,
    quorum: Option<BTreeSet<NodeId>>,
    decide: impl FnOnce(&Context<'_>) -> R,
) -> R {
    let Some(quorum) = quorum else { return decide(context) };
    let image = without_former_controllers(context.image, &quorum);
    decide(&Context { image: &image, ..*context })
}
