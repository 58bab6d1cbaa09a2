//! What Kafka stores for one principal, and the changes that make it match a spec.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

use api::{
    AclOperation, AclPatternType, AclResourceType, AclRule, AclRuleType, KafkaUserSpec,
    UserAuthenticationType, UserPart, UserQuotas,
};
use security::Principal;
use security::acl::{Acl, CLUSTER_NAME, Operation, PatternType, Permission, ResourceType, WILDCARD};
use security::quota::QuotaKind;
use security::scram::ScramMechanism;

/// The iteration count of the operator's SCRAM credentials.
pub const ITERATIONS: i32 = security::claims::RESOURCE_ITERATIONS;

/// What Kafka stores for one principal.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Account {
    /// The iteration count of each SCRAM credential.
    pub credentials: BTreeMap<ScramMechanism, i32>,
    /// The ACLs of exactly this principal; `None` if the brokers have no authorizer.
    pub acls: Option<BTreeSet<Acl>>,
    /// The quotas of the user, for all client IDs together.
    pub quotas: BTreeMap<QuotaKind, f64>,
    /// Those of the credentials that are suspended. Setting the password puts one in force.
    pub suspended_credentials: BTreeSet<ScramMechanism>,
    /// Those of the ACLs that are suspended. Creating one again puts it in force.
    pub suspended_acls: BTreeSet<Acl>,
}

impl Account {
    /// Whether Kafka stores nothing for the principal.
    pub fn is_empty(&self) -> bool {
        self.parts().is_empty()
    }

    /// The parts that are not empty.
    pub(super) fn parts(&self) -> BTreeSet<UserPart> {
        let parts = [
            (UserPart::Credentials, !self.credentials.is_empty()),
            (UserPart::Acls, self.acls.as_ref().is_some_and(|acls| !acls.is_empty())),
            (UserPart::Quotas, !self.quotas.is_empty()),
        ];
        parts.into_iter().filter_map(|(part, exists)| exists.then_some(part)).collect()
    }
}

/// Changes of one principal in Kafka.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Changes {
    /// The credential to derive from the password in the user's Secret.
    pub set_credential: Option<ScramMechanism>,
    /// Credentials to delete.
    pub delete_credentials: Vec<ScramMechanism>,
    /// ACLs to create, denials first.
    pub create_acls: Vec<Acl>,
    /// ACLs to delete, denials last.
    pub delete_acls: Vec<Acl>,
    /// Quotas to set, or with `None` to remove.
    pub quotas: Vec<(QuotaKind, Option<f64>)>,
}

impl Changes {
    /// Describes each change, for messages.
    pub fn describe(&self) -> Vec<String> {
        let set = self.set_credential.iter().map(|mechanism| format!("set the {mechanism} password"));
        let deleted =
            self.delete_credentials.iter().map(|mechanism| format!("deleted the {mechanism} credential"));
        let quotas = self.quotas.iter().map(|(kind, rate)| match rate {
            Some(rate) => format!("set the quota {} to {rate}", kind.key()),
            None => format!("removed the quota {}", kind.key()),
        });
        set.chain(deleted)
            .chain(quotas)
            .chain(self.create_acls.iter().map(|acl| format!("created the ACL '{acl}'")))
            .chain(self.delete_acls.iter().map(|acl| format!("deleted the ACL '{acl}'")))
            .collect()
    }

    pub(super) fn change_acls(
        &mut self,
        live: &BTreeSet<Acl>,
        suspended: &BTreeSet<Acl>,
        desired: &BTreeSet<Acl>,
    ) {
        self.create_acls = desired.difference(&(live - suspended)).cloned().collect();
        self.create_acls.sort_by_key(|acl| acl.permission != Permission::Deny);
        self.delete_acls = live.difference(desired).cloned().collect();
        self.delete_acls.sort_by_key(|acl| acl.permission == Permission::Deny);
    }

    pub(super) fn change_quotas(&mut self, live: &BTreeMap<QuotaKind, f64>, desired: Option<&UserQuotas>) {
        let none = UserQuotas::default();
        let quotas = desired.unwrap_or(&none);
        let desired = [
            (QuotaKind::Produce, quotas.producer_byte_rate.map(|rate| rate as f64)),
            (QuotaKind::Fetch, quotas.consumer_byte_rate.map(|rate| rate as f64)),
            (QuotaKind::RequestTime, quotas.request_percentage.map(f64::from)),
            (QuotaKind::ControllerMutations, quotas.controller_mutation_rate.map(|rate| rate.0)),
        ];
        self.quotas = desired.into_iter().filter(|(kind, rate)| live.get(kind) != rate.as_ref()).collect();
    }
}

/// The parts of its principal that a spec declares.
pub(super) fn declared_parts(spec: &KafkaUserSpec) -> BTreeSet<UserPart> {
    let parts = [
        (UserPart::Credentials, mechanism(spec).is_some()),
        (UserPart::Acls, spec.authorization.is_some()),
        (UserPart::Quotas, spec.quotas.is_some()),
    ];
    parts.into_iter().filter_map(|(part, is_declared)| is_declared.then_some(part)).collect()
}

/// The mechanism of a SCRAM user.
pub(super) fn mechanism(spec: &KafkaUserSpec) -> Option<ScramMechanism> {
    match spec.authentication_type()? {
        UserAuthenticationType::ScramSha512 => Some(ScramMechanism::Sha512),
        UserAuthenticationType::ScramSha256 => Some(ScramMechanism::Sha256),
        UserAuthenticationType::Tls
        | UserAuthenticationType::TlsExternal
        | UserAuthenticationType::ServiceAccount => None,
    }
}

/// The ACLs of some rules, one for each operation.
pub(super) fn acls(rules: &[&AclRule], principal: &Principal) -> BTreeSet<Acl> {
    let acl = |rule: &AclRule, operation: AclOperation| Acl {
        resource_type: match rule.resource.kind {
            AclResourceType::Topic => ResourceType::Topic,
            AclResourceType::Group => ResourceType::Group,
            AclResourceType::Cluster => ResourceType::Cluster,
            AclResourceType::TransactionalId => ResourceType::TransactionalId,
            AclResourceType::DelegationToken => ResourceType::DelegationToken,
            AclResourceType::User => ResourceType::User,
        },
        resource_name: rule.resource.name.as_deref().unwrap_or(CLUSTER_NAME).to_owned(),
        pattern_type: match rule.resource.pattern_type {
            AclPatternType::Literal => PatternType::Literal,
            AclPatternType::Prefix | AclPatternType::Prefixed => PatternType::Prefixed,
        },
        principal: principal.to_string(),
        host: java_host(rule.host.as_deref().unwrap_or(WILDCARD)),
        operation: match operation {
            AclOperation::Read => Operation::Read,
            AclOperation::Write => Operation::Write,
            AclOperation::Create => Operation::Create,
            AclOperation::Delete => Operation::Delete,
            AclOperation::Alter => Operation::Alter,
            AclOperation::Describe => Operation::Describe,
            AclOperation::ClusterAction => Operation::ClusterAction,
            AclOperation::AlterConfigs => Operation::AlterConfigs,
            AclOperation::DescribeConfigs => Operation::DescribeConfigs,
            AclOperation::IdempotentWrite => Operation::IdempotentWrite,
            AclOperation::CreateTokens => Operation::CreateTokens,
            AclOperation::DescribeTokens => Operation::DescribeTokens,
            AclOperation::All => Operation::All,
        },
        permission: match rule.kind {
            AclRuleType::Allow => Permission::Allow,
            AclRuleType::Deny => Permission::Deny,
        },
    };
    rules.iter().flat_map(|rule| rule.operations.iter().map(move |operation| acl(rule, *operation))).collect()
}

/// Apache Kafka before 4.4.1 compares hosts as text, and writes IPv6 addresses uncompressed, as Java does.
fn java_host(host: &str) -> String {
    match host.parse() {
        Ok(IpAddr::V6(address)) => address.segments().map(|segment| format!("{segment:x}")).join(":"),
        _ => host.to_owned(),
    }
}
