//! The node's ACLs, and the checks of one request against them.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use controller::{ApiError, effective_acl};
use image::MetadataImage;
use model::{ErrorCode, Uuid};
use parking_lot::RwLock;
use security::acl::{
    Acl, Authorizer, AuthorizerConfig, CLUSTER_NAME, Decision, Operation, PatternType, Permission,
    ResourceType, WILDCARD,
};
use security::{Principal, Requester};
use wire::ApiKey;
use wire::frame::Listener;

use crate::handlers::audit::{Denial, DenialEvents};
use crate::metrics::Metrics;

/// The authorizer of a node, kept in step with the metadata.
pub(crate) struct AccessControl {
    config: AuthorizerConfig,
    /// `None` until the first metadata image; only super users are allowed before that.
    authorizer: RwLock<Option<Authorizer>>,
    version: AtomicU64,
    metrics: Arc<Metrics>,
}

impl AccessControl {
    pub(crate) fn new(config: AuthorizerConfig, metrics: Arc<Metrics>) -> Self {
        Self { config, authorizer: RwLock::new(None), version: AtomicU64::new(0), metrics }
    }

    /// The fixed permissions of [`Principal::registry`]. No ACL and no setting of the cluster adds to them or limits them.
    pub(crate) fn for_registry(metrics: Arc<Metrics>) -> Self {
        let mut authorizer = Authorizer::default();
        for operation in [Operation::Create, Operation::Read, Operation::Write, Operation::DescribeConfigs] {
            authorizer.insert(&Acl {
                resource_type: ResourceType::Topic,
                resource_name: "_schemas".to_owned(),
                pattern_type: PatternType::Literal,
                principal: Principal::registry().to_string(),
                host: WILDCARD.to_owned(),
                operation,
                permission: Permission::Allow,
            });
        }
        Self { authorizer: RwLock::new(Some(authorizer)), ..Self::new(AuthorizerConfig::default(), metrics) }
    }

    /// Changes whenever the ACLs do. A check that follows this call sees at least that version.
    pub(crate) fn version(&self) -> u64 {
        self.version.load(Ordering::Acquire)
    }

    /// Applies all ACL changes between two images at once.
    pub(crate) fn update(&self, before: &MetadataImage, image: &MetadataImage) {
        let mut slot = self.authorizer.write();
        let Some(authorizer) = &mut *slot else {
            let mut authorizer = Authorizer::new(self.config.clone());
            image
                .acls
                .keys()
                .filter_map(|id| effective_acl(image, *id))
                .for_each(|acl| authorizer.insert(&acl));
            *slot = Some(authorizer);
            return;
        };
        for id in image.changed_acls(before) {
            self.version.fetch_add(1, Ordering::Release);
            if let Some(old) = effective_acl(before, id) {
                authorizer.remove(&old);
            }
            if let Some(new) = effective_acl(image, id) {
                authorizer.insert(&new);
            }
        }
    }

    /// Whether the principal has CLUSTER_ACTION. Nothing is logged.
    pub(crate) fn has_node_rights(&self, requester: &Requester) -> bool {
        let is_allowed = |authorizer: &Authorizer| {
            authorizer.authorize(requester, Operation::ClusterAction, ResourceType::Cluster, CLUSTER_NAME)
                == Decision::Allowed
        };
        self.is_super_user(requester)
            || self.config.only_logs_denials
            || self.authorizer.read().as_ref().is_some_and(is_allowed)
    }

    pub(crate) fn is_super_user(&self, requester: &Requester) -> bool {
        self.config.is_super_user(requester.principal())
    }
}

/// The permissions of one request's principal, who is not a super user.
pub(crate) struct Access {
    pub(crate) control: Arc<AccessControl>,
    pub(crate) requester: Arc<Requester>,
    /// Resolves topic ids.
    pub(crate) image: Arc<MetadataImage>,
    pub(crate) listener: Listener,
    pub(crate) api: ApiKey,
    pub(crate) version: i16,
    /// `None` unless the audit log records denials.
    pub(crate) denial_events: Option<DenialEvents>,
}

impl Access {
    fn decide(&self, operation: Operation, resource_type: ResourceType, name: &str) -> Decision {
        let authorizer = self.control.authorizer.read();
        let decide =
            |authorizer: &Authorizer| authorizer.authorize(&self.requester, operation, resource_type, name);
        authorizer.as_ref().map_or(Decision::NoMatchingAcl, decide)
    }

    /// Whether the request may perform the operation. A denial is logged.
    pub(crate) fn check(&self, operation: Operation, resource_type: ResourceType, name: &str) -> bool {
        let reason = match self.decide(operation, resource_type, name) {
            Decision::Allowed => return true,
            Decision::DeniedByAcl => "a DENY ACL matches",
            Decision::NoMatchingAcl if self.control.authorizer.read().is_none() => {
                "the ACLs are not loaded yet, and the principal is not in super.users"
            }
            Decision::NoMatchingAcl => "no ALLOW ACL matches",
        };

        let is_enforced = !self.control.config.only_logs_denials;
        self.control.metrics.authorization_denials.add(1);
        tracing::info!(
            principal = self.requester.principal().as_str(),
            host = self.requester.host(),
            operation = operation.name(),
            resource_type = resource_type.name(),
            resource = name,
            request = self.api.name(),
            reason,
            enforced = is_enforced,
            "authorization denied"
        );

        if let Some(events) = &self.denial_events {
            let code = self.denial(operation, resource_type).code;
            events.record(self, &Denial { operation, resource_type, name, code, reason, is_enforced });
        }
        !is_enforced
    }

    /// Whether ACLs allow the operation, as an alternative to a right that is then [checked](Self::check).
    pub(crate) fn has(&self, operation: Operation, resource_type: ResourceType, name: &str) -> bool {
        self.decide(operation, resource_type, name) == Decision::Allowed
    }

    /// Whether a response may include what needs this right. Nothing is logged, because the client did not name it.
    pub(crate) fn reveals(&self, operation: Operation, resource_type: ResourceType, name: &str) -> bool {
        self.control.config.only_logs_denials || self.has(operation, resource_type, name)
    }

    pub(crate) fn check_cluster(&self, operation: Operation) -> bool {
        self.check(operation, ResourceType::Cluster, CLUSTER_NAME)
    }

    pub(crate) fn has_on_cluster(&self, operation: Operation) -> bool {
        self.has(operation, ResourceType::Cluster, CLUSTER_NAME)
    }

    /// Whether ACLs allow the operation on at least one topic.
    pub(super) fn has_on_any_topic(&self, operation: Operation) -> bool {
        let authorizer = self.control.authorizer.read();
        authorizer.as_ref().is_some_and(|authorizer| {
            authorizer.authorize_any(&self.requester, operation, ResourceType::Topic)
        })
    }

    /// Checks a topic that is given by its id or, if that is zero, by its name.
    pub(crate) fn check_topic(&self, operation: Operation, name: &str, id: Uuid) -> Result<(), ErrorCode> {
        let name = match id {
            Uuid::ZERO if !self.has_only_topic_ids() => name,
            id => self.topic_name(id).ok_or(ErrorCode::UnknownTopicId)?,
        };
        if self.check(operation, ResourceType::Topic, name) {
            Ok(())
        } else {
            Err(ErrorCode::TopicAuthorizationFailed)
        }
    }

    /// Whether the request has no topic names, so that a zero id is an unknown one.
    fn has_only_topic_ids(&self) -> bool {
        match self.api {
            ApiKey::Produce => self.version >= 13,
            ApiKey::OffsetCommit | ApiKey::OffsetFetch => self.version >= 10,
            ApiKey::TxnOffsetCommit => self.version >= 6,
            ApiKey::ShareFetch | ApiKey::ShareAcknowledge => true,
            _ => false,
        }
    }

    /// CREATE on the cluster allows creating any topic.
    pub(crate) fn check_topic_creation(&self, name: &str) -> bool {
        self.has_on_cluster(Operation::Create) || self.check(Operation::Create, ResourceType::Topic, name)
    }

    pub(super) fn topic_name(&self, id: Uuid) -> Option<&str> {
        self.image.topic_by_id(id).map(|topic| &*topic.name)
    }

    /// Reduces a bit set of operations (KIP-430) to those that are allowed, unless it says "not requested".
    pub(crate) fn restrict(&self, operations: &mut i32, resource_type: ResourceType, name: &str) {
        if *operations != i32::MIN {
            let allowed = resource_type
                .operations()
                .iter()
                .filter(|operation| self.reveals(**operation, resource_type, name));
            *operations &= allowed.map(|operation| 1 << operation.code()).sum::<i32>();
        }
    }

    /// The same for the cluster, whose operations only a principal with DESCRIBE learns.
    pub(super) fn restrict_cluster(&self, operations: &mut i32) {
        if *operations != i32::MIN && !self.reveals(Operation::Describe, ResourceType::Cluster, CLUSTER_NAME)
        {
            *operations = 0;
        }
        self.restrict(operations, ResourceType::Cluster, CLUSTER_NAME);
    }

    /// The error for a missing right, which names it.
    pub(super) fn denial(&self, operation: Operation, resource_type: ResourceType) -> ApiError {
        let (code, resource) = match resource_type {
            ResourceType::Topic => (ErrorCode::TopicAuthorizationFailed, "this topic"),
            ResourceType::Group => (ErrorCode::GroupAuthorizationFailed, "this group"),
            ResourceType::TransactionalId => {
                (ErrorCode::TransactionalIdAuthorizationFailed, "this transactional id")
            }
            _ => (ErrorCode::ClusterAuthorizationFailed, "the cluster"),
        };
        let principal = self.requester.principal();
        ApiError {
            code,
            message: format!(
                "{principal} is not authorized: it needs an ACL that allows {operation} on {resource}"
            ),
        }
    }
}
