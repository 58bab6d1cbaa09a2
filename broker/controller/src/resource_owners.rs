//! DescribeResourceOwners and AlterResourceOwners: a map in which an operator records what owns each topic, user and
//! subject. It is metadata so that it outlives the resources, and each recovery point has the owners of its time. Brokers
//! read only the [claims of users](security::claims) in it.
//!
//! The map also has the config keys that a topic has inherited from a restore or a mirror link. Such an entry is deleted
//! with its topic.

use std::collections::BTreeMap;
use std::ops::Bound;

use image::{ConfigResource, MetadataImage, Suspendable};
use model::{ErrorCode, Uuid};
use security::Principal;
use security::claims::{Claim, ClaimEnd, Revocation, USER_PREFIX};
use wire::alter_resource_owners_request::AlteredResourceOwner;
use wire::describe_resource_owners_response::DescribedResourceOwner;
use wire::{
    AlterResourceOwnersRequest, AlterResourceOwnersResponse, DescribeResourceOwnersRequest,
    DescribeResourceOwnersResponse,
};

use crate::restore::config_record;
use crate::{Context, Decision, RESTORING, VersionedRecord, delegation_tokens, suspensions};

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

/// Sets and deletes entries, all or none, and revokes what the request says of their users.
pub fn decide_alter_resource_owners(
    context: &Context<'_>,
    request: &AlterResourceOwnersRequest,
) -> Decision<AlterResourceOwnersResponse> {
    let all = context.image.config(&ConfigResource::resource_owners());
    let changes: BTreeMap<&str, &AlteredResourceOwner> =
        request.owners.iter().map(|it| (&*it.key, it)).collect();
    let added_count = changes.values().filter(|it| it.owner.is_some() && !all.contains_key(&it.key)).count();
    let is_valid = |it: &&AlteredResourceOwner| {
        it.key.contains('/') && it.key.len().max(it.owner.as_ref().map_or(0, String::len)) <= TEXT_BYTES_MAX
    };
    let revocations =
        Vec::from_iter(changes.values().filter(|it| it.revocation != Revocation::Nothing.code()));

    let message = if context.image.is_restoring() {
        RESTORING.to_owned()
    } else if changes.len() > PAGE_COUNT_MAX || all.len() + added_count > COUNT_MAX {
        format!("a request can change {PAGE_COUNT_MAX} resource owners, and a cluster can have {COUNT_MAX}")
    } else if !changes.values().all(is_valid) {
        format!("a key must contain '/', and keys and owners can have {TEXT_BYTES_MAX} bytes")
    } else if revocations.len() > 1
        || revocations.iter().any(|it| Revocation::from_code(it.revocation).is_none())
    {
        "a request can revoke the tokens or the access of one user".to_owned()
    } else {
        let records = changes.values().flat_map(|change| records_of(context.image, change));
        return Decision { records: records.collect(), response: Default::default() };
    };

    let error_code = ErrorCode::InvalidRequest.code();
    Decision::unchanged(AlterResourceOwnersResponse {
        error_code,
        error_message: Some(message),
        ..Default::default()
    })
}

fn records_of(image: &MetadataImage, change: &AlteredResourceOwner) -> Vec<VersionedRecord> {
    let AlteredResourceOwner { key, owner, revocation } = change;
    let stored = image.config(&ConfigResource::resource_owners()).get(key).cloned();
    let entry =
        (stored != *owner).then(|| config_record(ConfigResource::resource_owners(), key, owner.as_deref()));
    let Some(user) = key.strip_prefix(USER_PREFIX) else { return Vec::from_iter(entry) };

    let mut records = Vec::new();
    let claim = owner.as_deref().and_then(Claim::parse).unwrap_or_default();
    let revocation = Revocation::from_code(*revocation).expect("the request is validated");
    if revocation == Revocation::Access {
        // The operator reads from a broker, which may not know yet that the user was deleted or released.
        let stored = stored.as_deref().and_then(Claim::parse);
        if stored.is_none_or(|claim| claim.end == Some(ClaimEnd::Released)) {
            return records;
        }
        records.extend(suspensions::suspend(image, user, &claim));
    } else if claim.end.is_none() {
        records.extend(suspensions::end(image, Suspendable::Certificates(user)));
    }

    if revocation != Revocation::Nothing {
        records.extend(delegation_tokens::removals_for(image, &Principal::user(user)));
    }
    records.extend(entry);
    records
}

/// Deletes the entry of a topic that is being deleted, if it has one.
pub(crate) fn inherited_configs_removal(image: &MetadataImage, topic_id: Uuid) -> Option<VersionedRecord> {
    let key = format!("{INHERITED_CONFIGS_PREFIX}{topic_id}");
    let exists = image.config(&ConfigResource::resource_owners()).contains_key(&key);
    exists.then(|| config_record(ConfigResource::resource_owners(), &key, None))
}
