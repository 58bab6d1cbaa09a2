//! The changes of the cluster as a whole: its features, voters, registrations, backup and resource owners.

use security::acl::CLUSTER_NAME;
use security::audit::{Activity, Resource, Value};
use security::claims::Revocation;

use super::{Change, ChangeRequest, Emit, Facts, Sender, joined, results_by_key, top_level_error_or};

impl ChangeRequest for wire::UpdateFeaturesRequest {
    fn is_change(&self, _: &dyn Sender) -> bool {
        !self.validate_only
    }

    fn changes(&self, response: &Self::Response, facts: &Facts<'_>, emit: Emit<'_>) {
        let results =
            results_by_key(response.results.iter().map(|result| (&result.feature, result.error_code)));

        let changes = self.feature_updates.iter().map(|update| {
            // The quorum has the level of that feature, and the metadata all others.
            let level = if update.feature == controller::KRAFT_VERSION_FEATURE {
                Value::Requested(Some(update.max_version_level.to_string()))
            } else {
                Value::changed(
                    Some(facts.before.image.features.level(&update.feature)),
                    Some(update.max_version_level),
                )
            };
            let mut resource = Resource::new("feature", &update.feature);
            resource.set("level", level);

            // From version 2 on, a response has only the top-level code.
            let own_result = results.get(&update.feature).copied().unwrap_or(response.error_code);
            Change {
                activity: Activity::Update,
                resource,
                error_code: top_level_error_or(response.error_code, Some(own_result)),
            }
        });
        changes.for_each(emit);
    }
}

impl ChangeRequest for wire::AddRaftVoterRequest {
    fn changes(&self, response: &Self::Response, _: &Facts<'_>, emit: Emit<'_>) {
        let endpoints = self
            .listeners
            .iter()
            .map(|listener| format!("{}://{}:{}", listener.name, listener.host, listener.port));
        let mut voter = Resource::new("voter", &self.voter_id.to_string());
        voter.set_fact("directory_id", self.voter_directory_id);
        voter.set_fact("endpoints", joined(endpoints));
        emit(only_change(Activity::Create, voter, response.error_code));
    }
}

impl ChangeRequest for wire::RemoveRaftVoterRequest {
    fn changes(&self, response: &Self::Response, _: &Facts<'_>, emit: Emit<'_>) {
        let mut voter = Resource::new("voter", &self.voter_id.to_string());
        voter.set_fact("directory_id", self.voter_directory_id);
        emit(only_change(Activity::Delete, voter, response.error_code));
    }
}

impl ChangeRequest for wire::UnregisterBrokerRequest {
    fn changes(&self, response: &Self::Response, _: &Facts<'_>, emit: Emit<'_>) {
        emit(only_change(
            Activity::Delete,
            Resource::new("broker", &self.broker_id.to_string()),
            response.error_code,
        ));
    }
}

impl ChangeRequest for wire::UnregisterControllerRequest {
    fn changes(&self, response: &Self::Response, _: &Facts<'_>, emit: Emit<'_>) {
        emit(only_change(
            Activity::Delete,
            Resource::new("controller", &self.controller_id.to_string()),
            response.error_code,
        ));
    }
}

impl ChangeRequest for wire::ManageBackupRequest {
    fn is_change(&self, _: &dyn Sender) -> bool {
        self.action != "CheckDelete"
    }

    fn changes(&self, response: &Self::Response, _: &Facts<'_>, emit: Emit<'_>) {
        let activity = match self.action.as_str() {
            "Create" => Activity::Create,
            "Delete" | "CancelRestore" => Activity::Delete,
            _ => Activity::Update,
        };

        let mut backup = Resource::new("backup", CLUSTER_NAME);
        let topics = self.topics.join(",");
        // A new point has no name yet: the response has that of its predecessor.
        let affected = if activity == Activity::Create { String::new() } else { response.names.join(",") };
        let fields = [
            ("action", &self.action),
            ("recovery_point", &self.point),
            ("pin", &self.pin),
            ("topics", &topics),
            ("affected", &affected),
        ];
        for (key, value) in fields.into_iter().filter(|(_, value)| !value.is_empty()) {
            backup.set_fact(key, value);
        }
        emit(only_change(activity, backup, response.error_code));
    }
}

impl ChangeRequest for wire::AlterResourceOwnersRequest {
    fn changes(&self, response: &Self::Response, _: &Facts<'_>, emit: Emit<'_>) {
        let mut owners = Resource::new("resource-owners", CLUSTER_NAME);
        for altered in &self.owners {
            owners.set(&altered.key, Value::Requested(altered.owner.clone()));
            match Revocation::from_code(altered.revocation) {
                Some(Revocation::Tokens) => owners.set_fact("revoked-tokens-of", altered.key.clone()),
                Some(Revocation::Access) => owners.set_fact("suspended", altered.key.clone()),
                Some(Revocation::Nothing) | None => {}
            }
        }
        emit(only_change(Activity::Update, owners, response.error_code));
    }
}

impl ChangeRequest for wire::AccessBackupSecretRequest {
    fn is_change(&self, _: &dyn Sender) -> bool {
        self.is_write
    }

    fn changes(&self, response: &Self::Response, _: &Facts<'_>, emit: Emit<'_>) {
        let activity = if self.ciphertext.is_empty() { Activity::Delete } else { Activity::Update };
        emit(only_change(activity, Resource::new("backup-secret", &self.name), response.error_code));
    }
}

fn only_change(activity: Activity, resource: Resource, error_code: i16) -> Change {
    Change { activity, resource, error_code: Some(error_code) }
}
