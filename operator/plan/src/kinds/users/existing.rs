//! The spec that describes the existing ACLs and quotas of a principal.
//!
//! Each result is converted back as the operator would, and is returned only if that gives exactly what exists.

use std::collections::{BTreeMap, BTreeSet};

use api::{
    AclOperation, AclPatternType, AclResource, AclResourceType, AclRule, AclRuleType, Rate, UserQuotas,
};
use security::Principal;
use security::acl::{Acl, Operation, PatternType, Permission, ResourceType, WILDCARD};
use security::quota::QuotaKind;

use super::{Changes, account};

/// Whether no `KafkaUser` that a person writes may have this user name.
pub fn is_reserved(name: &str) -> bool {
    ["ANONYMOUS", WILDCARD].contains(&name)
        || crate::rules::link_users::is_link_principal(name.strip_prefix("CN=").unwrap_or(name))
}

/// The rules for the ACLs of `principal`, with all operations on a resource in one rule.
///
/// # Errors
/// The first ACL that no rule stands for.
pub fn rules<'a>(acls: &'a BTreeSet<Acl>, principal: &Principal) -> Result<Vec<AclRule>, &'a Acl> {
    let mut rules = BTreeMap::<Acl, AclRule>::new();
    for acl in acls {
        let rule = rule(acl).filter(|rule| account::acls(&[rule], principal).contains(acl)).ok_or(acl)?;
        let for_any_operation = Acl { operation: Operation::All, ..acl.clone() };
        rules
            .entry(for_any_operation)
            .and_modify(|known| known.operations.extend(&rule.operations))
            .or_insert(rule);
    }
    Ok(rules.into_values().collect())
}

/// The quotas with these rates, which are given by Kafka's keys.
///
/// # Errors
/// The first rate that no field can hold, as `key=rate`.
pub fn quotas(rates: &BTreeMap<String, f64>) -> Result<UserQuotas, String> {
    let rate = |kind: QuotaKind| rates.get(kind.key()).copied().filter(|rate| rate.is_finite());
    let quotas = UserQuotas {
        producer_byte_rate: rate(QuotaKind::Produce).map(|rate| rate as i64),
        consumer_byte_rate: rate(QuotaKind::Fetch).map(|rate| rate as i64),
        request_percentage: rate(QuotaKind::RequestTime).map(|rate| rate as i32),
        controller_mutation_rate: rate(QuotaKind::ControllerMutations).map(Rate),
    };

    let mut applied = Changes::default();
    applied.change_quotas(&BTreeMap::new(), Some(&quotas));
    for (key, rate) in rates {
        if !applied.quotas.iter().any(|(kind, applied)| kind.key() == key && *applied == Some(*rate)) {
            return Err(format!("{key}={rate}"));
        }
    }
    Ok(quotas)
}

fn rule(acl: &Acl) -> Option<AclRule> {
    let kind = match acl.resource_type {
        ResourceType::Topic => AclResourceType::Topic,
        ResourceType::Group => AclResourceType::Group,
        ResourceType::Cluster => AclResourceType::Cluster,
        ResourceType::TransactionalId => AclResourceType::TransactionalId,
        ResourceType::DelegationToken => AclResourceType::DelegationToken,
        ResourceType::User => AclResourceType::User,
        _ => return None,
    };
    let operation = match acl.operation {
        Operation::Read => AclOperation::Read,
        Operation::Write => AclOperation::Write,
        Operation::Create => AclOperation::Create,
        Operation::Delete => AclOperation::Delete,
        Operation::Alter => AclOperation::Alter,
        Operation::Describe => AclOperation::Describe,
        Operation::ClusterAction => AclOperation::ClusterAction,
        Operation::AlterConfigs => AclOperation::AlterConfigs,
        Operation::DescribeConfigs => AclOperation::DescribeConfigs,
        Operation::IdempotentWrite => AclOperation::IdempotentWrite,
        Operation::CreateTokens => AclOperation::CreateTokens,
        Operation::DescribeTokens => AclOperation::DescribeTokens,
        Operation::All => AclOperation::All,
        _ => return None,
    };

    let name = (kind != AclResourceType::Cluster).then(|| acl.resource_name.clone());
    let pattern_type = if acl.pattern_type == PatternType::Prefixed {
        AclPatternType::Prefix
    } else {
        AclPatternType::Literal
    };
    Some(AclRule {
        kind: if acl.permission == Permission::Deny { AclRuleType::Deny } else { AclRuleType::Allow },
        resource: AclResource { kind, name, pattern_type },
        host: (acl.host != WILDCARD).then(|| acl.host.clone()),
        operations: vec![operation],
    })
}
