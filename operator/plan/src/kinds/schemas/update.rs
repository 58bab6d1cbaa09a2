//! Compares a resource with its subject.

use api::kafka_mirror_link::{LinkState, MirrorMode};
use api::{Compatibility, MirrorAccess};

use super::{ManagedSchema, SchemaError, TOPIC};
use crate::kinds::links::ManagedLink;
use crate::objects::verdict::{ResourceEvent, Verdict};
use crate::rules::grants::{Grants, has_prefix};
use crate::{Health, Reason};

/// The version of a subject that has a resource's text.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Registered {
    /// The schema's id.
    pub id: i32,
    /// Its version.
    pub version: i32,
    /// The subject's latest version.
    pub latest_version: i32,
}

/// A subject in the registry, which need not have a version.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct LiveSubject {
    /// Its own compatibility level.
    pub level: Option<String>,
    /// The subject to which the registry redirects its requests.
    pub alias: Option<String>,
    /// The version with the resource's text and references.
    pub registered: Option<Registered>,
}

/// A change of a subject's own compatibility level.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LevelChange {
    /// Set it.
    Set(Compatibility),
    /// Remove it, so that the registry's applies.
    Remove,
}

/// Whether a link whose filters select [`TOPIC`] reserves that topic on its target, which has these grants. The
/// registry knows of a link only once it has made a copy; a schema registered before that would block the link.
pub fn makes_standby(link: &ManagedLink, grants: &Grants) -> bool {
    let settings = &link.spec.settings;
    let grant = grants.mirror_grant(&link.namespace).filter(|it| it.access.contains(&MirrorAccess::Write));
    settings.mode == MirrorMode::OffsetPreserving
        && matches!(settings.state_of(TOPIC), LinkState::Mirroring | LinkState::Paused)
        && (!link.is_foreign() || grant.is_some_and(|grant| has_prefix(TOPIC, &grant.prefixes)))
}

impl ManagedSchema {
    /// The second step: the change of the level, after which the text is registered unless `live` has it. `link` is the
    /// id of the mirror link whose standby the cluster is.
    ///
    /// # Errors
    /// Why nothing may be written.
    pub fn next(&self, live: &LiveSubject, link: Option<&str>) -> Result<Option<LevelChange>, SchemaError> {
        if let Some(alias) = &live.alias {
            return Err(SchemaError::Alias(alias.clone()));
        }
        let change = match (self.spec.compatibility, live.level.as_deref()) {
            (Some(desired), level) if level != Some(desired.name()) => Some(LevelChange::Set(desired)),
            // A standby has whichever level the active cluster is left with.
            (None, Some(_)) if self.owns_level() && link.is_none() => Some(LevelChange::Remove),
            _ => None,
        };
        match link {
            Some(link) if change.is_some() || live.registered.is_none() => {
                Err(SchemaError::Standby(link.to_owned()))
            }
            _ => Ok(change),
        }
    }

    /// The verdict on a subject that has the text. Newer versions stay, because records may use them.
    pub fn ready(&self, registered: &Registered) -> Verdict {
        let Registered { id, version, latest_version } = registered;
        let message =
            format!("the schema is version {version} of subject '{}', with id {id}", self.subject());
        if version == latest_version {
            return Verdict::ready(message);
        }
        let message = format!(
            "{message}; version {latest_version} stays the latest, against which changes are checked, unless you \
             delete it with 'ottla schemas delete'"
        );
        Verdict { health: Health::Ready, reason: Reason::OlderVersion, message }
    }

    /// The event for a version that the stored status does not have.
    pub fn registered_event(&self, registered: &Registered) -> Option<ResourceEvent> {
        let is_known =
            (self.status.id, self.status.version) == (Some(registered.id), Some(registered.version));
        (!is_known).then(|| ResourceEvent {
            is_warning: false,
            reason: Reason::SchemaRegistered,
            note: self.ready(registered).message,
        })
    }
}
