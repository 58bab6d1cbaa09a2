//! Notices that an unchanged text has got another id.
//!
//! A registry never changes an id. If it does, it has lost its schemas, and the id in older records now means no schema
//! or another one.

use api::KafkaSchemaStatus;
use serde_json::json;

use super::{ManagedSchema, Registered};
use crate::Reason;
use crate::objects::verdict::Verdict;

/// The version that has a resource's text, compared with the stored status.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CheckedVersion {
    registered: Registered,
    checksum: String,
    lost_id: Option<i32>,
}

impl ManagedSchema {
    /// Compares the registry's version with the stored status. A cluster with another id has none of the older records.
    pub fn check_version(&self, registered: Registered, cluster_id: Option<&str>) -> CheckedVersion {
        let spec = &self.spec;
        let text =
            json!([cluster_id, self.subject(), spec.kind, spec.schema, spec.references, spec.normalize]);
        let checksum = format!("{:08x}", crc32c::crc32c(text.to_string().as_bytes()));

        let is_same_text = match &self.status.checksum {
            Some(stored) => *stored == checksum,
            // The status is from a release before 0.4.0.
            None => self.is_ready(),
        };
        let follows_references = spec.references.iter().any(|reference| reference.version.is_none());
        let has_new_version = self.status.version != Some(registered.version);
        let has_kept_versions = self.status.version <= Some(registered.latest_version);
        let has_followed = follows_references && has_new_version && has_kept_versions;
        let expected_id = if is_same_text && !has_followed { self.status.id } else { None };

        let lost_id = self.status.lost_id.or(expected_id);
        let is_resolved = lost_id == Some(registered.id) || lost_id == spec.accept_lost_id;
        CheckedVersion { registered, checksum, lost_id: if is_resolved { None } else { lost_id } }
    }

    /// The verdict on a subject that has the text.
    pub fn verdict(&self, version: &CheckedVersion) -> Verdict {
        let Some(lost_id) = version.lost_id else { return self.ready(&version.registered) };

        let message = format!(
            "the schema of subject '{}' had the id {lost_id}, and now has {}: the registry has lost schemas, so records \
             with the id {lost_id} may be decoded wrongly. Restore the topic _schemas, or set spec.acceptLostId to \
             {lost_id}; see docs/concepts/schemas.md#a-changed-id",
            self.subject(),
            version.registered.id
        );
        Verdict::stalled(Reason::SchemaIdChanged, message)
    }

    /// [`Self::status`] with what the next comparison needs.
    pub fn checked_status(
        &self,
        verdict: &Verdict,
        version: &CheckedVersion,
        now: &str,
    ) -> KafkaSchemaStatus {
        KafkaSchemaStatus {
            checksum: Some(version.checksum.clone()),
            lost_id: version.lost_id,
            ..self.status(verdict, Some(&version.registered), now)
        }
    }
}
