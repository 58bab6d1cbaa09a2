//! Creates and deletes ACLs on the target. A link deletes only what a link from its source has created, and copies
//! nothing back that a link from its target has created.

use std::collections::BTreeSet;

use api::mirror_worker::{Problem, Reason};
use client::{Client, ClientError};
use env::Env;
use security::acl::{Acl, AclFilter, PatternType, Permission, ResourceType, WILDCARD};
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::{counterparts, describe, has_effect};
use crate::link::caches::DerivedAcls;
use crate::link::{Link, Session};
use crate::mark::digest;
use crate::problem::{Side, for_link, some_of};
use crate::route::Routes;
use crate::store::{links, read_report, read_values};

/// The key of the digests of the ACLs that the link has created or taken over. The link deletes no
/// other ACLs.
const CREATED: &str = "acls";
/// The key of the digests of the ACLs that other links have created. Each is taken over only once,
/// because a user may create it again after the link has deleted it.
const INHERITED: &str = "acls/inherited";
/// The key of the digests of the target's own ACLs that the source has had too.
const SHARED: &str = "acls/shared";
/// The key of the id of the cluster that the created ACLs came from.
const SOURCE: &str = "acls/source";

type Digests = BTreeSet<u64>;

fn id(acl: &Acl) -> u64 {
    digest(&describe(acl))
}

/// Reads the state topics of the other links between the two clusters, as far as the link may.
pub(super) async fn derived<E: Env>(link: &Link<E>) -> Result<DerivedAcls, (Side, ClientError)> {
    if !link.keeps_offsets() {
        return Ok(DerivedAcls::default());
    }
    let on_source = created(&link.source, &link.target, None).await.map_err(|error| (Side::Source, error))?;
    let on_target =
        created(&link.target, &link.source, Some(link.id())).await.map_err(|error| (Side::Target, error))?;
    Ok(DerivedAcls { on_source, on_target })
}

/// The digests of the ACLs that the links from `origin` have created on `cluster`.
async fn created<E: Env>(
    cluster: &Client<E>,
    origin: &Client<E>,
    except: Option<&str>,
) -> Result<Digests, ClientError> {
    let mut all = Digests::new();
    let mut ids = links(cluster).await?;
    ids.retain(|id| Some(id.as_str()) != except);

    for id in ids {
        let digests: Vec<Digests> = match read_values(cluster, &id, |key| key == CREATED.as_bytes()).await {
            Err(error) if error.is_denied() => continue,
            digests => digests?,
        };
        if digests.is_empty() {
            continue;
        }

        // Up to release 0.2.0, only the report contains the source's cluster id.
        let source = match read_values(cluster, &id, |key| key == SOURCE.as_bytes()).await?.pop() {
            None => read_report(cluster, &id).await?.source_cluster_id,
            source => source,
        };
        if source.is_some() && source == origin.metadata().cluster_id {
            all.extend(digests.into_iter().flatten());
        }
    }
    Ok(all)
}

/// Stores a value if it has changed.
async fn store<E: Env, T: Default + PartialEq + Serialize + DeserializeOwned>(
    session: &Session<'_, E>,
    key: &str,
    value: &T,
) -> Result<(), ClientError> {
    if session.store.get::<T>(key).unwrap_or_default() == *value {
        return Ok(());
    }
    session.store.put(&[session.store.record(key.to_owned(), value)]).await
}

/// Brings the target's ACLs, `present`, in line with the source's. Returns warnings about those
/// that a user must remove.
pub(super) async fn copy<E: Env>(
    session: &Session<'_, E>,
    routes: &Routes,
    source: &BTreeSet<Acl>,
    present: &BTreeSet<Acl>,
    derived: &DerivedAcls,
) -> Result<Vec<Problem>, ClientError> {
    let link = session.link;
    let [requested, returning]: [BTreeSet<Acl>; 2] = [false, true].map(|is_derived| {
        let acls = source.iter().filter(|acl| derived.on_source.contains(&id(acl)) == is_derived);
        acls.flat_map(|acl| counterparts(link, routes, present, acl.clone())).collect()
    });
    let [mut created, inherited, mut shared]: [Digests; 3] =
        [CREATED, INHERITED, SHARED].map(|key| session.store.get(key).unwrap_or_default());
    let present_ids: Digests = present.iter().map(id).collect();
    created.extend(derived.on_target.difference(&inherited).filter(|id| present_ids.contains(id)));
    let missing: Vec<Acl> = requested.iter().filter(|acl| !has_effect(present, acl)).cloned().collect();
    created.extend(missing.iter().map(id));
    shared.extend(requested.union(&returning).map(id));
    shared.retain(|id| present_ids.contains(id) && !created.contains(id));
    // The digests are stored before the ACLs are created. After a crash in the other order, an ACL
    // would look like the target's own, and would stay when the source revokes it.
    store(session, SOURCE, &link.source.metadata().cluster_id).await?;
    store(session, CREATED, &created).await?;
    store(session, INHERITED, &(&inherited | &derived.on_target)).await?;
    store(session, SHARED, &shared).await?;

    // If the target rejects a new ACL, stale ALLOWs are still deleted. Stale DENYs stay, because
    // the rejected ACL may be the replacement of one.
    let creation = link.target.create_acls(&missing).await.into_iter().try_for_each(|(_, outcome)| outcome);
    let is_removable = |acl: &&Acl| creation.is_ok() || acl.permission == Permission::Allow;
    if creation.is_ok() && !missing.is_empty() {
        tracing::info!(count = missing.len(), "created ACLs on the target");
    }

    // An ACL of a topic that was switched or excluded stays, so only those that the link would still copy count.
    let copies: BTreeSet<&String> = routes.values().map(|route| &route.target).collect();
    let is_stale = |acl: &&Acl| match acl.resource_type {
        ResourceType::Topic if acl.pattern_type == PatternType::Literal && acl.resource_name != WILDCARD => {
            copies.contains(&acl.resource_name)
        }
        _ => !source.contains(acl),
    };
    let (stale, mut kept): (Vec<&Acl>, Vec<&Acl>) = present
        .difference(&requested)
        .filter(is_stale)
        .filter(is_removable)
        .partition(|acl| created.remove(&id(acl)));
    if !stale.is_empty() {
        let filters: Vec<AclFilter> = stale.into_iter().cloned().map(AclFilter::from).collect();
        link.target.delete_acls(&filters).await?;
        store(session, CREATED, &created).await?;
        tracing::info!(count = filters.len(), "deleted ACLs that the source no longer has");
    }
    creation?;

    kept.retain(|acl| shared.contains(&id(acl)) && !has_effect(source, acl));
    let orphans = Vec::from_iter(returning.difference(&requested).filter(|acl| !has_effect(present, acl)));
    let warning = |(acls, what): (Vec<&Acl>, &str)| {
        let names = some_of(acls.iter().map(|acl| describe(acl)));
        let message = format!("{what}: {names}; remove them, or create them on the other cluster too");
        (!acls.is_empty()).then(|| for_link(Reason::AclsKept, message))
    };
    let cases = [
        (
            kept,
            "the target keeps ACLs that were removed on the source, because this link has not created them",
        ),
        (
            orphans,
            "the source keeps ACLs that an earlier link copied from the target, where they were removed",
        ),
    ];
    Ok(cases.into_iter().filter_map(warning).collect())
}
