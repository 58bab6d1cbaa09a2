//! Copies the ACLs of the link's topics and groups if `acls.sync` is set, and reports the ACLs and
//! users that the target lacks.

mod copy;

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use api::kafka_mirror_link::LinkState;
use api::mirror_worker::{Problem, Reason};
use client::{Client, ClientError};
use env::Env;
use futures::FutureExt;
use model::ErrorCode;
use security::acl::{
    Acl, AclFilter, Operation, PatternType, Permission, ResourceType, WILDCARD, WILDCARD_PRINCIPAL,
};

use crate::link::{Link, Session};
use crate::problem::{Side, for_link, is_unsupported, some_of};
use crate::retries;
use crate::route::{Route, Routes};

const SYNC_INTERVAL: Duration = Duration::from_secs(5);
const COMPARE_INTERVAL: Duration = Duration::from_secs(20);
/// The interval after a denied request. It is long because brokers log every denial.
const DENIED_INTERVAL: Duration = Duration::from_secs(600);
/// The start of the names of the users that the operator creates for links.
const LINK_USERS: &str = "ottla-mirror";
const COMPARING: &str = "compare users and ACLs";

pub(crate) async fn run<E: Env>(session: &Session<'_, E>) {
    let link = session.link;
    let syncs = link.config.settings.acls.sync && link.config.settings.state != LinkState::Paused;
    // This is `None` until a round has ended, because the report must not count as current before
    // that.
    let mut warnings: Option<Vec<Problem>> = None;
    loop {
        let routes = session.routes().await;
        let mut interval = SYNC_INTERVAL;
        let mut problems = Vec::new();
        match if routes.is_empty() { Ok(Vec::new()) } else { round(session, &routes, syncs).await } {
            Ok(_) if routes.is_empty() && warnings.is_none() => {}
            Ok(found) => {
                interval = if syncs { SYNC_INTERVAL } else { COMPARE_INTERVAL };
                warnings = Some(found);
                retries::note(link, COMPARING, None);
            }
            Err(failure) if syncs => {
                problems = vec![sync_failed(failure)];
                warnings = Some(Vec::new());
            }
            Err((_, error)) if error.is_denied() => {
                let message = "the link may not describe both clusters, so it cannot tell whether the target has the \
                               source's users and ACLs; compare them yourself before a switch";
                let warning = for_link(Reason::AccessNotCompared, message.to_owned());
                link.monitor.set("acls", Vec::new(), warnings.insert(vec![warning]).clone());
                link.env().sleep(DENIED_INTERVAL).await;
                continue;
            }
            Err((_, error)) => {
                retries::note(link, COMPARING, Some(&error));
                warnings.get_or_insert_default();
            }
        }

        if let Some(warnings) = &warnings {
            link.monitor.set("acls", problems, warnings.clone());
        }

        env::timeout(link.env(), interval, topics_change(session, &routes).boxed()).await;
    }
}

/// Waits until the link copies other topics than those of `routes`.
async fn topics_change<E: Env>(session: &Session<'_, E>, routes: &Routes) {
    let differ = |now: &Option<Routes>| now.as_ref().is_some_and(|now| !now.keys().eq(routes.keys()));
    // The wait cannot fail, because the session holds the sender.
    let _ = session.routes.subscribe().wait_for(differ).await;
}

fn sync_failed((side, error): (Side, ClientError)) -> Problem {
    // The error message for an ACL with a subnet already contains its remedy.
    if side == Side::Target && error.code() == Some(ErrorCode::UnsupportedVersion) {
        return for_link(Reason::AclSyncFailed, format!("failed to copy the ACLs on the target: {error}"));
    }
    Problem { reason: Reason::AclSyncFailed, ..side.failed("copy the ACLs", &error) }
}

/// Copies the ACLs of these topics and of the groups now, if the link copies ACLs.
pub(crate) async fn sync_once<E: Env>(session: &Session<'_, E>, routes: &Routes) -> Result<(), Problem> {
    if !session.link.config.settings.acls.sync {
        return Ok(());
    }
    round(session, routes, /* syncs */ true).await.map(drop).map_err(sync_failed)
}

/// All ACLs of a cluster; `None` if it has no authorizer.
async fn acls_of<E: Env>(client: &Client<E>) -> Result<Option<BTreeSet<Acl>>, ClientError> {
    match client.describe_acls(&AclFilter::default()).await {
        Err(error) if error.code() == Some(ErrorCode::SecurityDisabled) => Ok(None),
        acls => acls.map(Some),
    }
}

async fn users_of<E: Env>(client: &Client<E>) -> Result<BTreeSet<String>, ClientError> {
    match client.describe_scram_credentials().await {
        Err(error) if is_unsupported(&error) => Ok(BTreeSet::new()),
        users => Ok(users?.into_keys().collect()),
    }
}

/// The ACLs that the target needs in place of `acl`, as far as that concerns the link's topics and
/// groups. `present` are the ACLs that the target has.
fn counterparts<E: Env>(link: &Link<E>, routes: &Routes, present: &BTreeSet<Acl>, mut acl: Acl) -> Vec<Acl> {
    let name = acl.resource_name.clone();
    let prefix = (acl.pattern_type == PatternType::Prefixed)
        .then_some(name.as_str())
        .or((name == WILDCARD).then_some(""));
    let is_covered = prefix.is_some() && present.contains(&acl);

    if link.mm2.is_some() && acl.resource_type == ResourceType::Topic {
        // These copies are writable, and only the link should write to them, so write permissions
        // are not copied. MirrorMaker 2 does the same.
        match (acl.permission, acl.operation) {
            (Permission::Allow, Operation::Write) => return Vec::new(),
            (Permission::Allow, Operation::All) => acl.operation = Operation::Read,
            _ => {}
        }
    }

    let has_all_groups = link.config.settings.groups.include.iter().any(|pattern| pattern == ".*");
    let mut acls = match (acl.resource_type, prefix) {
        _ if acl.principal.contains(LINK_USERS) => Vec::new(),
        // Each copy gets a literal ACL, because a pattern would also cover topics of the target
        // that are not the link's.
        (ResourceType::Topic, _) => {
            let matches = |route: &&Arc<Route>| {
                prefix.map_or(route.source == name, |prefix| route.source.starts_with(prefix))
            };
            let copies =
                routes.values().filter(matches).filter(|route| !is_covered || route.target != route.source);
            let literal = |route: &Arc<Route>| Acl {
                resource_name: route.target.clone(),
                pattern_type: PatternType::Literal,
                ..acl.clone()
            };
            copies.map(literal).collect()
        }
        (ResourceType::Group, Some(prefix))
            if !prefix.starts_with("__") && (has_all_groups || acl.permission == Permission::Deny) =>
        {
            vec![acl]
        }
        (ResourceType::Group, None) if link.filters.includes_group(&name) => vec![acl],
        _ => Vec::new(),
    };
    acls.retain(|acl| link.config.target.allows(&acl.resource_name));
    acls
}

/// The source's ACLs on transactional ids and for IdempotentWrite, of the principals that use the link's topics or
/// groups. They are not copied, because they also apply to topics that are not the link's.
fn for_producers<'a, E: Env>(link: &Link<E>, routes: &Routes, source: &'a BTreeSet<Acl>) -> Vec<&'a Acl> {
    let concerns_link = |acl: &&Acl| !counterparts(link, routes, &BTreeSet::new(), (*acl).clone()).is_empty();
    let users: BTreeSet<&str> =
        source.iter().filter(concerns_link).map(|acl| acl.principal.as_str()).collect();
    let is_user = |principal: &str| {
        principal == WILDCARD_PRINCIPAL || users.contains(principal) || users.contains(WILDCARD_PRINCIPAL)
    };
    let is_of_producer = |acl: &&Acl| {
        (acl.resource_type == ResourceType::TransactionalId || acl.operation == Operation::IdempotentWrite)
            && is_user(&acl.principal)
            && !acl.principal.contains(LINK_USERS)
    };
    source.iter().filter(is_of_producer).collect()
}

/// Whether `acls` contain `acl`. An ACL for a single topic also counts as contained if the same one
/// exists for a matching prefix or the wildcard.
fn has_effect(acls: &BTreeSet<Acl>, acl: &Acl) -> bool {
    let has = |pattern_type, name: &str| {
        acls.contains(&Acl { pattern_type, resource_name: name.to_owned(), ..acl.clone() })
    };
    let mut prefixes = (1..=acl.resource_name.len()).filter_map(|length| acl.resource_name.get(..length));
    acls.contains(acl)
        || (acl.resource_type, acl.pattern_type) == (ResourceType::Topic, PatternType::Literal)
            && (has(PatternType::Literal, WILDCARD)
                || prefixes.any(|prefix| has(PatternType::Prefixed, prefix)))
}

fn describe(acl: &Acl) -> String {
    let Acl { principal, permission, operation, resource_type, pattern_type, resource_name, host } = acl;
    format!(
        "{permission} {principal} from {host} to {operation} {pattern_type} {resource_type} {resource_name}"
    )
}

async fn round<E: Env>(
    session: &Session<'_, E>,
    routes: &Routes,
    syncs: bool,
) -> Result<Vec<Problem>, (Side, ClientError)> {
    let link = session.link;
    let on_source = |error| (Side::Source, error);
    let on_target = |error| (Side::Target, error);
    let mut derived = session.acl_sync.lock().await;
    let mut warnings = Vec::new();
    if let Some(source) = acls_of(&link.source).await.map_err(on_source)? {
        let present = acls_of(&link.target).await.map_err(on_target)?.unwrap_or_default();
        let requested = source.iter().flat_map(|acl| counterparts(link, routes, &present, acl.clone()));
        let missing: BTreeSet<Acl> = requested.filter(|acl| !has_effect(&present, acl)).collect();
        if syncs {
            if derived.is_none() {
                *derived = Some(copy::derived(link).boxed().await?);
            }
            let copied = copy::copy(session, routes, &source, &present, derived.get_or_insert_default());
            warnings.extend(copied.boxed().await.map_err(on_target)?);
        } else if !missing.is_empty() {
            let message = format!(
                "the target lacks ACLs of the source: {}; apply the same KafkaUser resources there, or set acls.sync",
                some_of(missing.iter().map(describe))
            );
            warnings.push(for_link(Reason::AclsMissing, message));
        }

        let mut lacking =
            if link.keeps_offsets() { for_producers(link, routes, &source) } else { Vec::new() };
        lacking.retain(|acl| !present.contains(acl));

        if !lacking.is_empty() {
            let message = format!(
                "the target lacks ACLs that transactional or idempotent producers have on the source: {}; a link does \
                 not copy them, so create them on the target before a switch",
                some_of(lacking.into_iter().map(describe))
            );
            warnings.push(for_link(Reason::AclsMissing, message));
        }
    }

    let mut users = users_of(&link.source).await.map_err(on_source)?;
    users.retain(|user| !user.contains(LINK_USERS));
    if !users.is_empty() {
        let present = users_of(&link.target).await.map_err(on_target)?;
        users.retain(|user| !present.contains(user));
    }

    if !users.is_empty() {
        let message = format!(
            "the target lacks SCRAM users of the source: {}; passwords cannot be copied, so create them there",
            some_of(users)
        );
        warnings.push(for_link(Reason::UsersMissing, message));
    }
    Ok(warnings)
}
