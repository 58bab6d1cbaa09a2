//! A `KafkaGroup` in an [external cluster](crate::rules::external).

use api::Deletable;

use super::{ConfigChanges, Configs, ManagedGroup, describe};
use crate::Reason;
use crate::objects::verdict::Verdict;
use crate::rules::external::{self, External};
use crate::rules::recovery::ADOPT;

impl ManagedGroup {
    /// Whether the plan depends on whether the group has members or offsets.
    pub fn needs_adoption_if_used(&self, cluster: &External) -> bool {
        !cluster.is_observed() && !self.is_owner() && !self.adopts()
    }

    /// Removes the `changes` that the cluster does not allow, and returns the verdict that names them. `live` are the
    /// group's configs, and `is_used` says whether it has members or offsets.
    ///
    /// # Errors
    /// The verdict if nothing may be written.
    pub fn limit_changes(
        &self,
        cluster: &External,
        live: &Configs,
        is_used: bool,
        changes: &mut ConfigChanges,
    ) -> Result<Option<Verdict>, Verdict> {
        if cluster.is_observed() {
            return Err(external::observed(&self.spec.cluster, &describe(changes)));
        }
        if self.needs_adoption_if_used(cluster) && (is_used || !live.is_empty()) {
            let message = format!(
                "the group '{}' already has members, offsets or configs: annotate this resource with {ADOPT}=true to \
                 manage its configs",
                self.group_id()
            );
            return Err(Verdict::stalled(Reason::GroupHasConfigs, message));
        }
        if cluster.spec.allows_deletion(Deletable::Configs) {
            return Ok(None);
        }

        let unlisted = live.iter().filter(|(key, _)| changes.get(*key) == Some(&None));
        let kept: Vec<String> = unlisted.map(|(key, value)| format!("{key}={value}")).collect();
        changes.retain(|_, value| value.is_some());
        Ok((!kept.is_empty()).then(|| external::not_deleted(&self.spec.cluster, Deletable::Configs, &kept)))
    }
}
