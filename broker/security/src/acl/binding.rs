//! One ACL, and filters that select ACLs.

use std::fmt;

use model::Subnet;

use super::{Operation, PatternType, Permission, ResourceType};

/// As a literal resource name, every resource of the type; as a host, every host.
pub const WILDCARD: &str = "*";
/// Every principal.
pub const WILDCARD_PRINCIPAL: &str = "User:*";
/// The name of the only resource of type `Cluster`.
pub const CLUSTER_NAME: &str = "kafka-cluster";

/// Allows or denies one operation to a principal on the resources that match a pattern.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Acl {
    /// The type of the resources.
    pub resource_type: ResourceType,
    /// A name, a prefix, or [`WILDCARD`].
    pub resource_name: String,
    /// `Literal` or `Prefixed`.
    pub pattern_type: PatternType,
    /// `type:name`, or [`WILDCARD_PRINCIPAL`].
    pub principal: String,
    /// An IP address, a [`Subnet`], or [`WILDCARD`]. [`Host`](super::Host) compares them.
    pub host: String,
    /// The operation.
    pub operation: Operation,
    /// `Allow` or `Deny`.
    pub permission: Permission,
}

/// Why an ACL cannot be created.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct InvalidAcl(String);

impl Acl {
    /// Checks what Kafka checks before it stores an ACL.
    ///
    /// # Errors
    /// The first field that is not valid.
    pub fn validate(&self) -> Result<(), InvalidAcl> {
        let problem = if matches!(self.resource_type, ResourceType::Unknown | ResourceType::Any) {
            format!("an ACL cannot have the resource type {}", self.resource_type)
        } else if !matches!(self.pattern_type, PatternType::Literal | PatternType::Prefixed) {
            format!("an ACL's pattern type must be LITERAL or PREFIXED, not {}", self.pattern_type)
        } else if matches!(self.operation, Operation::Unknown | Operation::Any) {
            format!("an ACL cannot have the operation {}", self.operation)
        } else if !matches!(self.permission, Permission::Allow | Permission::Deny) {
            format!("an ACL's permission type must be ALLOW or DENY, not {}", self.permission)
        } else if self.resource_name.is_empty() {
            "an ACL's resource name must not be empty; use * for all resources".to_owned()
        } else if self.resource_type == ResourceType::Cluster && self.resource_name != CLUSTER_NAME {
            format!("the name of the cluster resource must be {CLUSTER_NAME}")
        } else if !self.principal.contains(':') {
            format!("the principal '{0}' has no type; write User:{0}", self.principal)
        } else if self.host.is_empty() {
            "an ACL's host must not be empty; use * for all hosts".to_owned()
        } else if self.has_subnet()
            && let Err(error) = self.host.parse::<Subnet>()
        {
            error.to_string()
        } else {
            return Ok(());
        };
        Err(InvalidAcl(problem))
    }

    /// Whether the host is meant to be a subnet.
    pub fn has_subnet(&self) -> bool {
        self.host.contains('/')
    }

    /// Checks that all nodes of a cluster with this `metadata.version` would enforce the ACL.
    ///
    /// # Errors
    /// It has a subnet, which some may compare as text.
    pub fn check_supported(&self, metadata_version: Option<i16>) -> Result<(), InvalidAcl> {
        if self.has_subnet() && metadata_version < Some(Subnet::METADATA_VERSION_MIN) {
            return Err(InvalidAcl(format!(
                "a subnet as an ACL's host needs metadata.version {} (4.4-IV1); raise that feature level, or list single addresses",
                Subnet::METADATA_VERSION_MIN
            )));
        }
        Ok(())
    }

    /// Whether both ACLs can apply to one principal.
    pub fn shares_principal_with(&self, other: &Acl) -> bool {
        self.principal == other.principal
            || self.principal == WILDCARD_PRINCIPAL
            || other.principal == WILDCARD_PRINCIPAL
    }
}

impl fmt::Display for Acl {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { resource_type, resource_name, pattern_type, principal, host, operation, permission } =
            self;
        write!(
            f,
            "{permission} {principal} from {host} to {operation} {resource_type}:{pattern_type}:{resource_name}"
        )
    }
}

/// Selects ACLs to describe or delete. `None` and `Any` match every value; the default matches every ACL.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AclFilter {
    /// The type of the resources.
    pub resource_type: ResourceType,
    /// The resource name, compared as `pattern_type` says.
    pub resource_name: Option<String>,
    /// `Match` selects every ACL that applies to `resource_name`; the others compare the name exactly.
    pub pattern_type: PatternType,
    /// The principal, compared exactly.
    pub principal: Option<String>,
    /// The host, compared as text.
    pub host: Option<String>,
    /// The operation, compared exactly.
    pub operation: Operation,
    /// The permission.
    pub permission: Permission,
}

impl Default for AclFilter {
    fn default() -> Self {
        Self {
            resource_type: ResourceType::Any,
            resource_name: None,
            pattern_type: PatternType::Any,
            principal: None,
            host: None,
            operation: Operation::Any,
            permission: Permission::Any,
        }
    }
}

/// The filter that matches only this ACL.
impl From<Acl> for AclFilter {
    fn from(acl: Acl) -> Self {
        Self {
            resource_type: acl.resource_type,
            resource_name: Some(acl.resource_name),
            pattern_type: acl.pattern_type,
            principal: Some(acl.principal),
            host: Some(acl.host),
            operation: acl.operation,
            permission: acl.permission,
        }
    }
}

impl AclFilter {
    /// Whether a field has a code that this version does not know.
    pub fn is_unknown(&self) -> bool {
        self.resource_type == ResourceType::Unknown
            || self.pattern_type == PatternType::Unknown
            || self.operation == Operation::Unknown
            || self.permission == Permission::Unknown
    }

    /// Whether the filter selects `acl`.
    pub fn matches(&self, acl: &Acl) -> bool {
        let is_same = |requested: &Option<String>, actual: &str| {
            requested.as_ref().is_none_or(|requested| requested == actual)
        };
        is_same(&self.principal, &acl.principal)
            && is_same(&self.host, &acl.host)
            && [ResourceType::Any, acl.resource_type].contains(&self.resource_type)
            && [Operation::Any, acl.operation].contains(&self.operation)
            && [Permission::Any, acl.permission].contains(&self.permission)
            && match (self.pattern_type, &self.resource_name) {
                (PatternType::Match, None) => true,
                (PatternType::Match, Some(name)) if acl.pattern_type == PatternType::Prefixed => {
                    name.starts_with(&acl.resource_name)
                }
                (PatternType::Match, Some(name)) => {
                    acl.resource_name == *name || acl.resource_name == WILDCARD
                }
                (pattern_type, name) => {
                    [PatternType::Any, acl.pattern_type].contains(&pattern_type)
                        && is_same(name, &acl.resource_name)
                }
            }
    }
}
