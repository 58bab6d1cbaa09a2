//! CreateAcls, DeleteAcls and DescribeAcls.

use std::collections::{BTreeMap, BTreeSet};

use image::{AccessControlEntry, MetadataImage, Suspendable};
use model::{ErrorCode, Uuid};
use security::acl::{Acl, AclFilter, Operation, PatternType, Permission, ResourceType};
use wire::create_acls_response::AclCreationResult;
use wire::delete_acls_response::{DeleteAclsFilterResult, DeleteAclsMatchingAcl};
use wire::describe_acls_response::{AclDescription, DescribeAclsResource};
use wire::{
    AccessControlEntryRecord, CreateAclsRequest, CreateAclsResponse, DeleteAclsRequest, DeleteAclsResponse,
    DescribeAclsRequest, DescribeAclsResponse, RemoveAccessControlEntryRecord,
};

use crate::decision::{RECORDS_PER_REQUEST_MAX, outcome_fields};
use crate::{ApiError, Context, Decision, suspensions};

const UNKNOWN_FILTER: &str =
    "the filter has an unknown resource type, pattern type, operation or permission type";

/// The ACL that a stored entry stands for.
pub fn acl_of(entry: &AccessControlEntry) -> Acl {
    Acl {
        resource_type: ResourceType::from_code(entry.resource_type),
        resource_name: entry.resource_name.clone(),
        pattern_type: PatternType::from_code(entry.pattern_type),
        principal: entry.principal.clone(),
        host: entry.host.clone(),
        operation: Operation::from_code(entry.operation),
        permission: Permission::from_code(entry.permission_type),
    }
}

/// The fields of a stored entry or of a requested one, for comparing them without copies.
macro_rules! fields {
    ($acl:expr, $pattern_type:ident) => {
        (
            &$acl.principal,
            &$acl.resource_name,
            &$acl.host,
            [$acl.resource_type, $acl.$pattern_type, $acl.operation, $acl.permission_type],
        )
    };
}

/// The filter of a DescribeAcls request or of one entry of a DeleteAcls request.
macro_rules! filter {
    ($filter:expr) => {
        AclFilter {
            resource_type: ResourceType::from_code($filter.resource_type_filter),
            resource_name: $filter.resource_name_filter.clone(),
            pattern_type: PatternType::from_code($filter.pattern_type_filter),
            principal: $filter.principal_filter.clone(),
            host: $filter.host_filter.clone(),
            operation: Operation::from_code($filter.operation),
            permission: Permission::from_code($filter.permission_type),
        }
    };
}

fn too_many(verb: &str) -> ApiError {
    let message =
        format!("one request can {verb} at most {RECORDS_PER_REQUEST_MAX} ACLs; split it into several");
    ApiError::new(ErrorCode::PolicyViolation, message)
}

/// Stores the valid ACLs that do not exist yet. Creating one that exists succeeds, and ends its suspension.
pub fn decide_create_acls(
    context: &Context<'_>,
    request: &CreateAclsRequest,
    random: &mut impl FnMut() -> u64,
) -> Decision<CreateAclsResponse> {
    let mut missing: BTreeSet<_> =
        request.creations.iter().map(|acl| fields!(acl, resource_pattern_type)).collect();
    let mut records = Vec::new();
    for (id, entry) in &context.image.acls {
        if missing.remove(&fields!(entry, pattern_type)) {
            records.extend(suspensions::end(context.image, Suspendable::Acl(*id)));
        }
    }
    if missing.len() + records.len() > RECORDS_PER_REQUEST_MAX {
        return Decision::unchanged(failed_acl_creation(request, too_many("create")));
    }

    let results = request.creations.iter().map(|creation| {
        let entry = AccessControlEntry {
            resource_type: creation.resource_type,
            resource_name: creation.resource_name.clone(),
            pattern_type: creation.resource_pattern_type,
            principal: creation.principal.clone(),
            host: creation.host.clone(),
            operation: creation.operation,
            permission_type: creation.permission_type,
        };

        let outcome = validate(context, &acl_of(&entry));
        if outcome.is_ok() && missing.remove(&fields!(creation, resource_pattern_type)) {
            let AccessControlEntry {
                resource_type,
                resource_name,
                pattern_type,
                principal,
                host,
                operation,
                permission_type,
            } = entry;

            let id = Uuid::from_random(&mut *random);
            let record = AccessControlEntryRecord {
                id,
                resource_type,
                resource_name,
                pattern_type,
                principal,
                host,
                operation,
                permission_type,
            };
            records.push((record.into(), 0));
        }

        let (error_code, error_message) = outcome_fields(outcome);
        AclCreationResult { error_code, error_message: Some(error_message.unwrap_or_default()) }
    });
    let response = CreateAclsResponse { results: results.collect(), ..Default::default() };
    Decision { records, response }
}

fn validate(context: &Context<'_>, acl: &Acl) -> Result<(), ApiError> {
    acl.check_supported(Some(context.metadata_version().0))
        .map_err(|error| ApiError::new(ErrorCode::UnsupportedVersion, error.to_string()))?;
    acl.validate().map_err(|error| ApiError::new(ErrorCode::InvalidRequest, error.to_string()))
}

/// The response in which every creation fails with `error`.
pub fn failed_acl_creation(request: &CreateAclsRequest, error: ApiError) -> CreateAclsResponse {
    let (error_code, error_message) = error.fields();
    let results = vec![AclCreationResult { error_code, error_message }; request.creations.len()];
    CreateAclsResponse { results, ..Default::default() }
}

/// Removes every ACL that one of the filters selects.
pub fn decide_delete_acls(
    context: &Context<'_>,
    request: &DeleteAclsRequest,
) -> Decision<DeleteAclsResponse> {
    let mut by_principal: BTreeMap<&str, Vec<(Uuid, Acl)>> = BTreeMap::new();
    for (id, entry) in &context.image.acls {
        by_principal.entry(&entry.principal).or_default().push((*id, acl_of(entry)));
    }

    let mut removed = BTreeSet::new();
    let mut match_count = 0;
    let mut filter_results = Vec::with_capacity(request.filters.len());
    for filter in request.filters.iter().map(|filter| filter!(filter)) {
        if filter.is_unknown() {
            filter_results.push(failed_filter(ApiError::new(ErrorCode::InvalidRequest, UNKNOWN_FILTER)));
            continue;
        }

        let candidates: Vec<_> = match &filter.principal {
            Some(principal) => by_principal.get(principal.as_str()).into_iter().collect(),
            None => by_principal.values().collect(),
        };
        let mut matching_acls = Vec::new();
        for (id, _) in candidates.into_iter().flatten().filter(|(_, acl)| filter.matches(acl)) {
            match_count += 1;
            if match_count > RECORDS_PER_REQUEST_MAX {
                return Decision::unchanged(failed_acl_deletion(request, too_many("delete")));
            }
            removed.insert(*id);
            matching_acls.push(deleted(&context.image.acls[id]));
        }

        filter_results.push(DeleteAclsFilterResult { error_code: 0, error_message: None, matching_acls });
    }

    let mut records = Vec::new();
    for id in removed {
        records.push((RemoveAccessControlEntryRecord { id }.into(), 0));
        records.extend(suspensions::end(context.image, Suspendable::Acl(id)));
    }
    Decision { records, response: DeleteAclsResponse { filter_results, ..Default::default() } }
}

fn deleted(entry: &AccessControlEntry) -> DeleteAclsMatchingAcl {
    DeleteAclsMatchingAcl {
        error_code: 0,
        error_message: None,
        resource_type: entry.resource_type,
        resource_name: entry.resource_name.clone(),
        pattern_type: entry.pattern_type,
        principal: entry.principal.clone(),
        host: entry.host.clone(),
        operation: entry.operation,
        permission_type: entry.permission_type,
    }
}

fn failed_filter(error: ApiError) -> DeleteAclsFilterResult {
    let (error_code, error_message) = error.fields();
    DeleteAclsFilterResult { error_code, error_message, matching_acls: Vec::new() }
}

/// The response in which every filter fails with `error`.
pub fn failed_acl_deletion(request: &DeleteAclsRequest, error: ApiError) -> DeleteAclsResponse {
    DeleteAclsResponse {
        filter_results: vec![failed_filter(error); request.filters.len()],
        ..Default::default()
    }
}

/// The ACLs that the request's filter selects, grouped by resource pattern.
pub fn describe_acls(image: &MetadataImage, request: &DescribeAclsRequest) -> DescribeAclsResponse {
    let filter = filter!(request);
    if filter.is_unknown() {
        return failed_acl_description(ApiError::new(ErrorCode::InvalidRequest, UNKNOWN_FILTER));
    }

    let mut by_pattern: BTreeMap<_, Vec<AclDescription>> = BTreeMap::new();
    let of_principal = |(_, entry): &(&Uuid, &AccessControlEntry)| {
        filter.principal.as_ref().is_none_or(|principal| *principal == entry.principal)
    };
    for (id, entry) in
        image.acls.iter().filter(of_principal).filter(|(_, entry)| filter.matches(&acl_of(entry)))
    {
        by_pattern.entry((entry.resource_type, &entry.resource_name, entry.pattern_type)).or_default().push(
            AclDescription {
                principal: entry.principal.clone(),
                host: entry.host.clone(),
                operation: entry.operation,
                permission_type: entry.permission_type,
                is_suspended: image.is_suspended(Suspendable::Acl(*id)),
            },
        );
    }

    let resources = by_pattern.into_iter().map(|((resource_type, name, pattern_type), acls)| {
        DescribeAclsResource { resource_type, resource_name: name.clone(), pattern_type, acls }
    });
    DescribeAclsResponse { resources: resources.collect(), ..Default::default() }
}

/// The DescribeAcls response for `error`.
pub fn failed_acl_description(error: ApiError) -> DescribeAclsResponse {
    let (error_code, error_message) = error.fields();
    DescribeAclsResponse { error_code, error_message, ..Default::default() }
}
