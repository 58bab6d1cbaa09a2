//! Links that were restored from a backup, with a new UID and perhaps into another namespace.

use api::kafka_mirror_link::Side;

use super::ManagedLink;
use crate::Reason;
use crate::objects::labels::{LINK, MANAGED_BY};
use crate::objects::object::ObjectExt;
use crate::objects::verdict::Verdict;
use crate::rules::link_users::is_link_principal;

/// On a `KafkaMirrorLink`: the namespace in which the operator has run it.
pub const HOME_NAMESPACE: &str = "ottla.dev/home-namespace";

impl ManagedLink {
    /// The verdict on a copy of a link from the namespace `home` that still connects to something outside its own
    /// namespace. Beside the original, it would write every record twice, or stop the writers of the original's source.
    pub fn copied_from(&self, home: &str) -> Option<Verdict> {
        let is_shared =
            |side: &Side| self.cluster_of(*side).is_none_or(|(namespace, _)| namespace != self.namespace);
        let side = Side::BOTH.into_iter().find(is_shared).filter(|_| home != self.namespace)?;
        let message = format!(
            "this link was copied from namespace '{home}', and spec.{side} is outside this namespace, so the original \
             may use it too: check both sides, then start the link with: kubectl annotate -n {} kafkamirrorlinks.ottla.dev {} \
             {HOME_NAMESPACE}-",
            self.namespace, self.name
        );
        Some(Verdict::stalled(Reason::CopiedLink, message))
    }

    /// Whether a `KafkaUser` with this link's label is that of an earlier link with the same name and namespace.
    pub fn is_former_user(&self, uid: &str, name: &str) -> bool {
        name.split_once('.')
            .is_some_and(|(principal, namespace)| is_link_principal(principal) && namespace == self.namespace)
            && Side::BOTH.into_iter().all(|side| self.user_name(uid, side) != name)
    }
}

/// Whether an object without an owner is one that the operator wrote for the workers of the link that it is named after.
pub(super) fn is_restored(object: &impl ObjectExt) -> bool {
    object.owners().is_empty()
        && object.label(MANAGED_BY.0) == Some(MANAGED_BY.1)
        && object.label(LINK).is_some_and(|link| object.name().strip_suffix("-mirror") == Some(link))
}
