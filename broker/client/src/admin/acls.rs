//! Creating, describing and deleting ACLs.

use std::collections::{BTreeMap, BTreeSet};

use env::Env;
use model::ErrorCode;
use security::acl::{Acl, AclFilter, Operation, PatternType, Permission, ResourceType};
use wire::create_acls_request::AclCreation;
use wire::delete_acls_request::DeleteAclsFilter;
use wire::{CreateAclsRequest, DeleteAclsRequest, DescribeAclsRequest};

use crate::client::{Outcomes, Route};
use crate::{BrokerError, Client, ClientError};

/// The most ACLs or filters in one request.
const ENTRIES_PER_REQUEST_MAX: usize = 2_000;

/// Whether a stored ACL or credential has an effect.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Standing {
    /// It has.
    InForce,
    /// No resource claims its user, and it has no effect until a request states it again.
    Suspended,
}

impl Standing {
    pub(super) fn from_flag(is_suspended: bool) -> Self {
        if is_suspended { Self::Suspended } else { Self::InForce }
    }
}

/// The ACL of a resource and an entry in a response, which may be the same struct.
macro_rules! acl {
    ($resource:expr, $entry:expr) => {
        Acl {
            resource_type: ResourceType::from_code($resource.resource_type),
            resource_name: $resource.resource_name.clone(),
            pattern_type: PatternType::from_code($resource.pattern_type),
            principal: $entry.principal.clone(),
            host: $entry.host.clone(),
            operation: Operation::from_code($entry.operation),
            permission: Permission::from_code($entry.permission_type),
        }
    };
}

macro_rules! filter {
    ($type:ident, $filter:expr) => {
        $type {
            resource_type_filter: $filter.resource_type.code(),
            resource_name_filter: $filter.resource_name.clone(),
            pattern_type_filter: $filter.pattern_type.code(),
            principal_filter: $filter.principal.clone(),
            host_filter: $filter.host.clone(),
            operation: $filter.operation.code(),
            permission_type: $filter.permission.code(),
        }
    };
}

fn creation(acl: &Acl) -> AclCreation {
    AclCreation {
        resource_type: acl.resource_type.code(),
        resource_name: acl.resource_name.clone(),
        resource_pattern_type: acl.pattern_type.code(),
        principal: acl.principal.clone(),
        host: acl.host.clone(),
        operation: acl.operation.code(),
        permission_type: acl.permission.code(),
    }
}

impl<E: Env> Client<E> {
    /// Creates ACLs. Creating one that exists succeeds.
    ///
    /// An ACL with a subnet fails unless the cluster enforces it: older brokers would store it without an effect. If it
    /// is a DENY, the ALLOWs of its principal fail with it, because they would grant too much alone.
    pub async fn create_acls(&self, acls: &[Acl]) -> Outcomes<Acl, ()> {
        if !acls.iter().any(Acl::has_subnet) {
            return self.request_acls(acls).await;
        }

        let level = match self.metadata_version().await {
            Ok(level) => level,
            Err(error) => return acls.iter().map(|acl| (acl.clone(), Err(error.clone()))).collect(),
        };
        let refusals = subnet_refusals(acls, level);

        let accepted: Vec<Acl> = acls.iter().filter(|acl| !refusals.contains_key(acl)).cloned().collect();
        let mut outcomes = self.request_acls(&accepted).await;
        outcomes.extend(refusals.into_iter().map(|(acl, error)| (acl.clone(), Err(error))));
        outcomes
    }

    async fn request_acls(&self, acls: &[Acl]) -> Outcomes<Acl, ()> {
        let mut outcomes = Vec::new();
        for acls in acls.chunks(ENTRIES_PER_REQUEST_MAX) {
            let created =
                self.each("CreateAcls", Route::Controller, acls.to_vec(), |acls, limit| async move {
                    let request = CreateAclsRequest { creations: acls.iter().map(creation).collect() };
                    let response =
                        self.call_once(Route::Controller, i16::MAX, |_| request.clone(), limit).await?;
                    let results = acls.into_iter().zip(response.results).map(|(acl, result)| {
                        let checked = ClientError::check(
                            || format!("ACL {acl}"),
                            result.error_code,
                            result.error_message.as_deref(),
                        );
                        (acl, checked)
                    });
                    Ok(results.collect())
                });
            outcomes.extend(created.await);
        }
        outcomes
    }

    /// The ACLs in force that `filter` selects, as one broker knows them. It may lag behind a change for a moment.
    pub async fn describe_acls(&self, filter: &AclFilter) -> Result<BTreeSet<Acl>, ClientError> {
        let stored = self.describe_stored_acls(filter).await?;
        Ok(stored
            .into_iter()
            .filter(|(_, standing)| *standing == Standing::InForce)
            .map(|(acl, _)| acl)
            .collect())
    }

    /// Like [`Self::describe_acls`], but with the suspended ones.
    pub async fn describe_stored_acls(
        &self,
        filter: &AclFilter,
    ) -> Result<BTreeMap<Acl, Standing>, ClientError> {
        let check = |response: &wire::DescribeAclsResponse| {
            ClientError::check(|| "ACLs".to_owned(), response.error_code, response.error_message.as_deref())
        };
        let response =
            self.call(Route::Any, i16::MAX, |_| filter!(DescribeAclsRequest, filter), check).await?;

        let mut acls = BTreeMap::new();
        for resource in &response.resources {
            for entry in &resource.acls {
                acls.insert(acl!(resource, entry), Standing::from_flag(entry.is_suspended));
            }
        }
        Ok(acls)
    }

    /// Deletes the ACLs that the filters select, and returns them. `AclFilter::from` selects exactly one ACL.
    pub async fn delete_acls(&self, filters: &[AclFilter]) -> Result<BTreeSet<Acl>, ClientError> {
        let mut deleted = BTreeSet::new();
        for filters in filters.chunks(ENTRIES_PER_REQUEST_MAX) {
            let request = DeleteAclsRequest {
                filters: filters.iter().map(|filter| filter!(DeleteAclsFilter, filter)).collect(),
            };
            let check = |response: &wire::DeleteAclsResponse| {
                response.filter_results.iter().try_for_each(|result| {
                    ClientError::check(
                        || "ACLs".to_owned(),
                        result.error_code,
                        result.error_message.as_deref(),
                    )
                })
            };

            let response = self.call(Route::Controller, i16::MAX, |_| request.clone(), check).await?;
            deleted.extend(
                response
                    .filter_results
                    .iter()
                    .flat_map(|result| &result.matching_acls)
                    .map(|acl| acl!(acl, acl)),
            );
        }
        Ok(deleted)
    }
}

/// The ACLs that must not be sent to a cluster with this `metadata.version`.
fn subnet_refusals(acls: &[Acl], level: Option<i16>) -> BTreeMap<&Acl, ClientError> {
    let mut refusals = BTreeMap::new();
    for acl in acls.iter().filter(|acl| acl.has_subnet()) {
        let (code, reason) = match (acl.check_supported(level), acl.validate()) {
            (Err(reason), _) => (ErrorCode::UnsupportedVersion, reason),
            (_, Err(reason)) => (ErrorCode::InvalidRequest, reason),
            _ => continue,
        };
        let error = ClientError::Broker(BrokerError {
            subject: format!("ACL {acl}").into(),
            code,
            message: Some(reason.to_string()),
        });

        if acl.permission == Permission::Deny {
            let is_limited =
                |other: &&Acl| other.permission == Permission::Allow && other.shares_principal_with(acl);
            refusals.extend(acls.iter().filter(is_limited).map(|allow| (allow, error.clone())));
        }
        refusals.insert(acl, error);
    }
    refusals
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_refused_deny_holds_back_the_allows_of_its_principal() {
        let acl = |permission, principal: &str, host: &str| Acl {
            resource_type: ResourceType::Topic,
            resource_name: "orders".to_owned(),
            pattern_type: PatternType::Literal,
            principal: principal.to_owned(),
            host: host.to_owned(),
            operation: Operation::Read,
            permission,
        };
        let acls = [
            acl(Permission::Deny, "User:shop", "10.0.0.0/8"),
            acl(Permission::Allow, "User:shop", "*"),
            acl(Permission::Allow, "User:*", "*"),
            acl(Permission::Deny, "User:shop", "11.0.0.1"),
            acl(Permission::Allow, "User:billing", "*"),
        ];

        for level in [None, Some(31)] {
            let refusals = subnet_refusals(&acls, level);
            assert_eq!(
                acls.each_ref().map(|acl| refusals.contains_key(acl)),
                [true, true, true, false, false]
            );
        }
        assert!(subnet_refusals(&acls, Some(32)).is_empty());
    }
}
