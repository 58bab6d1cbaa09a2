//! A `KafkaSchema` in the registry of an [external cluster](crate::rules::external), and its move to a `KafkaCluster`.

use super::{LevelChange, LiveSubject, ManagedSchema, SchemaError};
use crate::Reason;
use crate::objects::verdict::Verdict;
use crate::rules::external::{self, External};
use crate::rules::recovery::{ADOPT, Owning};

impl ManagedSchema {
    /// The verdict if nothing may be written. `has_versions` says whether the subject has any schema.
    pub fn verdict_without_write(
        &self,
        cluster: &External,
        live: &LiveSubject,
        has_versions: bool,
    ) -> Option<Verdict> {
        if cluster.is_observed() {
            return Some(self.observed(live));
        }

        let exists = has_versions || live.level.is_some() && !self.owns_level();
        (exists && !self.has_claimed() && self.takes_existing()).then(|| {
            let message = format!(
                "the registry has a subject '{}' that this resource did not create: annotate the resource with \
                 {ADOPT}=true to manage it, or use another spec.subject",
                self.subject()
            );
            Verdict::stalled(Reason::SubjectExists, message)
        })
    }

    /// Why the resource cannot move yet to the registry whose subject is `live`. The copied records carry the old ids.
    pub fn move_obstacle(&self, live: Result<LiveSubject, SchemaError>) -> Option<Verdict> {
        let found = match live {
            Ok(live) => live.registered.map(|registered| registered.id),
            // The error is about the new cluster, which the status does not name yet.
            Err(error) => return Some(Self { status: Default::default(), ..self.clone() }.failed(&error)),
        };
        let advice = "copy the registry (docs/concepts/schema-registry.md#moving-in-and-out)";

        match self.status.id {
            Some(id) if found != Some(id) && self.spec.accept_lost_id != Some(id) => Some(self.move_pending(&format!(
                "its registry has the schema with the id {id}: {advice}, or set spec.acceptLostId to {id}"
            ))),
            // The resource has only observed, so its id is not recorded.
            None if found.is_none() => Some(self.move_pending(&format!(
                "its registry has the schema: {advice}, or delete this resource and create it again to get a new id"
            ))),
            _ => None,
        }
    }

    fn observed(&self, live: &LiveSubject) -> Verdict {
        let mut changes = match self.next(live, /* link */ None) {
            Ok(Some(LevelChange::Set(level))) => vec![format!("the compatibility level {}", level.name())],
            Ok(Some(LevelChange::Remove)) => vec!["the removal of the compatibility level".to_owned()],
            Ok(None) => Vec::new(),
            Err(error) => return self.failed(&error),
        };
        if live.registered.is_none() {
            changes.push(format!("a new version of the subject '{}'", self.subject()));
        }
        external::observed(&self.spec.cluster, &changes)
    }
}
