//! The changes of ACLs, quotas, SCRAM credentials and delegation tokens. No event has a salt, a key or an HMAC.

use std::collections::BTreeSet;

use image::{ClientQuotaEntity, DelegationToken};
use imbl::ordmap::DiffItem;
use model::ErrorCode;
use security::Principal;
use security::acl::{Acl, Operation, PatternType, Permission, ResourceType};
use security::audit::{Activity, Resource, Value};
use security::scram::ScramMechanism;
use wire::delete_acls_request::DeleteAclsFilter;

use super::{Change, ChangeRequest, Emit, Facts, Sender, is_success, joined, results_by_key};

/// The text of a filter's field that matches everything.
const ANY: &str = "<any>";

impl ChangeRequest for wire::CreateAclsRequest {
    fn changes(&self, response: &Self::Response, _: &Facts<'_>, emit: Emit<'_>) {
        let mut created = BTreeSet::new();
        for (index, creation) in self.creations.iter().enumerate() {
            let acl = Acl {
                resource_type: ResourceType::from_code(creation.resource_type),
                resource_name: creation.resource_name.clone(),
                pattern_type: PatternType::from_code(creation.resource_pattern_type),
                principal: creation.principal.clone(),
                host: creation.host.clone(),
                operation: Operation::from_code(creation.operation),
                permission: Permission::from_code(creation.permission_type),
            };
            let error_code = response.results.get(index).map(|result| result.error_code);

            // An ACL that is listed twice succeeds twice, and is created once.
            let is_repeated = is_success(error_code) && !created.insert(acl.clone());
            if !is_repeated {
                emit(Change { activity: Activity::Create, resource: acl_resource("acl", &acl), error_code });
            }
        }
    }
}

impl ChangeRequest for wire::DeleteAclsRequest {
    /// Each ACL that the filters have matched, and each filter that has failed.
    fn changes(&self, response: &Self::Response, facts: &Facts<'_>, emit: Emit<'_>) {
        let result_of_filter =
            |index: usize| response.filter_results.get(index).map(|result| result.error_code);

        let error_code = if facts.is_in_doubt { result_of_filter(0) } else { Some(ErrorCode::None.code()) };
        for difference in facts.after.iter().flat_map(|after| facts.before.image.acls.diff(&after.acls)) {
            if let DiffItem::Remove(_, entry) = difference {
                let resource = acl_resource("acl", &controller::acl_of(entry));
                emit(Change { activity: Activity::Delete, resource, error_code });
            }
        }

        for (index, filter) in self.filters.iter().enumerate() {
            let error_code = result_of_filter(index);
            if !is_success(error_code) {
                emit(Change { activity: Activity::Delete, resource: filter_resource(filter), error_code });
            }
        }
    }
}

/// An ACL has the name of its principal.
fn acl_resource(kind: &'static str, acl: &Acl) -> Resource {
    let mut resource = Resource::new(kind, &acl.principal);
    resource.set_fact("permission", acl.permission.name());
    resource.set_fact("operation", acl.operation.name());
    resource.set_fact("resource_type", acl.resource_type.name());
    resource.set_fact("resource_name", &acl.resource_name);
    resource.set_fact("pattern_type", acl.pattern_type.name());
    resource.set_fact("host", &acl.host);
    resource
}

fn filter_resource(filter: &DeleteAclsFilter) -> Resource {
    let or_any = |field: &Option<String>| field.as_deref().unwrap_or(ANY).to_owned();
    let fields = Acl {
        resource_type: ResourceType::from_code(filter.resource_type_filter),
        resource_name: or_any(&filter.resource_name_filter),
        pattern_type: PatternType::from_code(filter.pattern_type_filter),
        principal: or_any(&filter.principal_filter),
        host: or_any(&filter.host_filter),
        operation: Operation::from_code(filter.operation),
        permission: Permission::from_code(filter.permission_type),
    };
    acl_resource("acl-filter", &fields)
}

impl ChangeRequest for wire::AlterClientQuotasRequest {
    fn is_change(&self, _: &dyn Sender) -> bool {
        !self.validate_only
    }

    fn changes(&self, response: &Self::Response, facts: &Facts<'_>, emit: Emit<'_>) {
        let results = results_by_key(response.entries.iter().map(|result| {
            let parts = result.entity.iter().map(|part| (part.entity_type.clone(), part.entity_name.clone()));
            (ClientQuotaEntity(parts.collect()), result.error_code)
        }));

        let mut seen = BTreeSet::new();
        let changes = self.entries.iter().map(|entry| {
            let parts = entry.entity.iter().map(|part| (part.entity_type.clone(), part.entity_name.clone()));
            let entity = ClientQuotaEntity(parts.collect());
            let names = entity
                .0
                .iter()
                .map(|(kind, name)| format!("{kind}={}", name.as_deref().unwrap_or("<default>")));
            let mut resource = Resource::new("client-quota", &joined(names));

            let old_quotas = facts.before.image.client_quotas.get(&entity);
            for operation in &entry.ops {
                let from = old_quotas.and_then(|quotas| quotas.get(&operation.key)).copied();
                let to = if operation.remove { None } else { Some(operation.value) };
                resource.set(&operation.key, Value::changed(from, to));
            }

            // As in Kafka, an entity that is listed twice gets an error, and its first entry takes effect all the same.
            let mut error_code = results.get(&entity).copied();
            let has_changed = facts.after.is_some_and(|after| after.client_quotas.get(&entity) != old_quotas);
            let is_first = seen.insert(entity);
            if has_changed && is_first && !facts.is_in_doubt {
                error_code = Some(ErrorCode::None.code());
            }
            Change { activity: Activity::Update, resource, error_code }
        });
        changes.for_each(emit);
    }
}

impl ChangeRequest for wire::AlterUserScramCredentialsRequest {
    fn changes(&self, response: &Self::Response, facts: &Facts<'_>, emit: Emit<'_>) {
        let results =
            results_by_key(response.results.iter().map(|result| (result.user.as_str(), result.error_code)));

        let change = |user: &str, mechanism: i8, new_iterations: Option<i32>| {
            let old = facts.before.image.scram.get(&(mechanism, user.to_owned()));
            let old_iterations = old.map(|credential| credential.iterations);
            let activity = match (old_iterations, new_iterations) {
                (_, None) => Activity::Delete,
                (None, Some(_)) => Activity::Create,
                (Some(_), Some(_)) => Activity::Update,
            };

            let mut resource = Resource::new("scram-credential", Principal::user(user).as_str());
            resource.set_fact(
                "mechanism",
                ScramMechanism::from_code(mechanism).map_or("UNKNOWN", ScramMechanism::name),
            );
            resource.set("iterations", Value::changed(old_iterations, new_iterations));
            Change { activity, resource, error_code: results.get(user).copied() }
        };

        let deleted = self.deletions.iter().map(|deletion| change(&deletion.name, deletion.mechanism, None));
        let upserted =
            self.upsertions.iter().map(|new| change(&new.name, new.mechanism, Some(new.iterations)));
        deleted.chain(upserted).for_each(emit);
    }
}

impl ChangeRequest for wire::CreateDelegationTokenRequest {
    fn changes(&self, response: &Self::Response, facts: &Facts<'_>, emit: Emit<'_>) {
        emit(token_change(Activity::Create, response.error_code, facts));
    }
}

impl ChangeRequest for wire::RenewDelegationTokenRequest {
    fn changes(&self, response: &Self::Response, facts: &Facts<'_>, emit: Emit<'_>) {
        emit(token_change(Activity::Update, response.error_code, facts));
    }
}

impl ChangeRequest for wire::ExpireDelegationTokenRequest {
    fn changes(&self, response: &Self::Response, facts: &Facts<'_>, emit: Emit<'_>) {
        let activity = if self.expiry_time_period_ms < 0 { Activity::Delete } else { Activity::Update };
        emit(token_change(activity, response.error_code, facts));
    }
}

/// A request names its token only by the secret HMAC, so the token is found by what has changed in the metadata.
fn token_change(activity: Activity, error_code: i16, facts: &Facts<'_>) -> Change {
    let old_tokens = &facts.before.image.delegation_tokens;
    let new_tokens = facts.after.map_or(old_tokens, |after| &after.delegation_tokens);

    let resource = match old_tokens.diff(new_tokens).next() {
        None => Resource::new("delegation-token", "unknown"),
        Some(
            DiffItem::Add(id, token)
            | DiffItem::Remove(id, token)
            | DiffItem::Update { new: (id, token), .. },
        ) => {
            let expiry = |token: &DelegationToken| token.expires.0;
            let mut resource = Resource::new("delegation-token", id);
            resource.set_fact("owner", &token.owner);
            resource.set_fact("renewers", token.renewers.join(";"));
            resource.set(
                "expiry_timestamp",
                Value::changed(old_tokens.get(id).map(expiry), new_tokens.get(id).map(expiry)),
            );
            resource
        }
    };
    Change { activity, resource, error_code: Some(error_code) }
}
