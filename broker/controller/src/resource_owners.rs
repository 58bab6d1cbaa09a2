//! DescribeResourceOwners and AlterResourceOwners: a map in which an operator records what owns each topic, user and
//! subject. It is metadata so that it outlives the resources, and each recovery point has the owners of its time. Brokers
//! read it only for [suspensions](crate::suspensions).
//!
//! The map also has the config keys that a topic has inherited from a restore or a mirror link. Such an entry is deleted
//! with its topic.

use std::collections::BTreeMap;
use std::ops::Bound;

use image::{ConfigResource, MetadataImage};
use model::{ErrorCode, Uuid};
use wire::describe_resource_owners_response::DescribedResourceOwner;
use wire::{
    AlterResourceOwnersRequest, AlterResourceOwnersResponse, DescribeResourceOwnersRequest,
    DescribeResourceOwnersResponse,
};

use crate::restore::config_record;
use crate::{Context, Decision, RESTORING, VersionedRecord, suspensions};

const PAGE_COUNT_MAX: usize = 1000;
const COUNT_MAX: usize = 200_000;
const TEXT_BYTES_MAX: usize = 2048;
/// How the keys of inherited configs begin. The topic's id follows.
const INHERITED_CONFIGS_PREFIX: &str = "inherited-configs/";

/// One page of the entries with a prefix, in order of key.
pub fn describe_resource_owners(
    image: &MetadataImage,
    request: &DescribeResourceOwnersRequest,
) -> DescribeResourceOwnersResponse {
    let all = image.config(&ConfigResource::resource_owners());
    let DescribeResourceOwnersRequest { prefix, after } = request;
    let start = if after < prefix { Bound::Included(prefix.clone()) } else { Bound::Excluded(after.clone()) };
    let mut found = all.range((start, Bound::Unbounded)).take_while(|(key, _)| key.starts_with(prefix));
    let page = found.by_ref().take(PAGE_COUNT_MAX);
    let owners =
        page.map(|(key, owner)| DescribedResourceOwner { key: key.clone(), owner: owner.clone() }).collect();
    DescribeResourceOwnersResponse { owners, has_more: found.next().is_some(), ..Default::default() }
}

/// Sets and deletes entries, all or none.
pub fn decide_alter_resource_owners(
    context: &Context<'_>,
    request: &AlterResourceOwnersRequest,
) -> Decision<AlterResourceOwnersResponse> {
    let all = context.image.config(&ConfigResource::resource_owners());
    let changes: BTreeMap<&str, Option<&str>> =
        request.owners.iter().map(|it| (&*it.key, it.owner.as_deref())).collect();
    let added_count =
        changes.iter().filter(|(key, owner)| owner.is_some() && !all.contains_key(**key)).count();
    let is_valid = |(key, owner): (&&str, &Option<&str>)| {
        key.contains('/') && key.len().max(owner.map_or(0, str::len)) <= TEXT_BYTES_MAX
    };

    let message = if context.image.is_restoring() {
        RESTORING.to_owned()
    } else if changes.len() > PAGE_COUNT_MAX || all.len() + added_count > COUNT_MAX {
        format!("a request can change {PAGE_COUNT_MAX} resource owners, and a cluster can have {COUNT_MAX}")
    } else if !changes.iter().all(is_valid) {
        format!("a key must contain '/', and keys and owners can have {TEXT_BYTES_MAX} bytes")
    } else {
        let ends =
            Vec::from_iter(changes.keys().filter_map(|key| suspensions::end_for_owner(context.image, key)));
        let changed = changes.into_iter().filter(|(key, owner)| all.get(*key).map(String::as_str) != *owner);
        let records =
            changed.map(|(key, owner)| config_record(ConfigResource::resource_owners(), key, owner));
        return Decision { records: records.chain(ends).collect(), response: Default::default() };
    };

    let error_code = ErrorCode::InvalidRequest.code();
    Decision::unchanged(AlterResourceOwnersResponse {
        error_code,
        error_message: Some(message),
        ..Default::default()
    })
}

/// Deletes the entry of a topic that is being deleted, if it has one.
pub(crate) fn inherited_configs_removal(image: &MetadataImage, topic_id: Uuid) -> Option<VersionedRecord> {
    let key = format!("{INHERITED_CONFIGS_PREFIX}{topic_id}");
    let exists = image.config(&ConfigResource::resource_owners()).contains_key(&key);
    exists.then(|| config_record(ConfigResource::resource_owners(), &key, None))
}
