//! The audit events of operations that no ACL allows. A name that is only hidden from a listing is no denial.

use std::sync::Arc;

use env::Env;
use model::ErrorCode;
use security::acl::{Operation, ResourceType};
use security::audit::{Action, Activity, Actor, AuditLog, Event, EventClass, Resource, Status};

use crate::handlers::Call;
use crate::handlers::authorization::Access;

/// Records the denials of one request.
pub(crate) struct DenialEvents {
    log: Arc<AuditLog>,
    client_id: Option<String>,
    is_forwarded: bool,
}

/// One failed check of a permission.
pub(crate) struct Denial<'a> {
    pub(crate) operation: Operation,
    pub(crate) resource_type: ResourceType,
    pub(crate) name: &'a str,
    pub(crate) code: ErrorCode,
    pub(crate) reason: &'a str,
    /// With `ottla.authorizer.enforce=false`, the request continues.
    pub(crate) is_enforced: bool,
}

impl DenialEvents {
    /// `None` unless denials are recorded.
    pub(crate) fn for_call<E: Env>(call: &Call<E>) -> Option<Self> {
        let log = &call.node().audit;
        log.records(EventClass::Denials).then(|| Self {
            log: Arc::clone(log),
            client_id: call.head.client_id.clone(),
            is_forwarded: call.is_forwarded,
        })
    }

    pub(crate) fn record(&self, access: &Access, denial: &Denial<'_>) {
        // The broker has recorded it, and has forwarded the request all the same.
        if self.is_forwarded && !denial.is_enforced {
            return;
        }

        let mut resource = Resource::new(resource_kind(denial.resource_type), denial.name);
        resource.set_fact("operation", denial.operation.name());
        resource.set_fact("reason", denial.reason);
        resource.set_fact("enforced", denial.is_enforced);

        self.log.record_merged(Event {
            class: EventClass::Denials,
            actor: Actor::new(&access.requester, self.client_id.as_deref()),
            action: Action::request(access.api.name(), activity(denial.operation), resource),
            status: Status::failure(denial.code),
        });
    }
}

fn resource_kind(resource_type: ResourceType) -> &'static str {
    match resource_type {
        ResourceType::Topic => "topic",
        ResourceType::Group => "group",
        ResourceType::Cluster => "cluster",
        ResourceType::TransactionalId => "transactional-id",
        ResourceType::DelegationToken => "delegation-token",
        ResourceType::User => "user",
        ResourceType::Unknown | ResourceType::Any => "unknown",
    }
}

fn activity(operation: Operation) -> Activity {
    match operation {
        Operation::Create | Operation::CreateTokens => Activity::Create,
        Operation::Read | Operation::Describe | Operation::DescribeConfigs | Operation::DescribeTokens => {
            Activity::Read
        }
        Operation::Delete => Activity::Delete,
        _ => Activity::Update,
    }
}
