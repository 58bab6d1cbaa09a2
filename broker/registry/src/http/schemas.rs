//! `/schemas` and `/contexts`.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use axum::response::IntoResponse;
use serde_json::json;

use super::access::Permission;
use super::call::{Call, Reply, reply};
use crate::error::{ApiError, Result, code};
use crate::log::View;
use crate::store::{Content, Digest, RuleSet, State, Version};
use crate::subject::{self, DEFAULT_CONTEXT};

/// How long a lookup of a known id waits for the brokers. Only a permanent deletion could make it stale.
const KNOWN_ID_WAIT: Duration = Duration::from_secs(1);
/// How many subjects of a schema are checked at once; one readable subject is enough.
const SUBJECTS_PER_CHECK: usize = 100;

/// A schema that the caller may read.
struct Found {
    view: Arc<View>,
    context: String,
    id: i32,
    /// One of its subjects.
    subject: Arc<str>,
    content: Arc<Content>,
}

fn not_found(id: &str) -> ApiError {
    ApiError::new(code::SCHEMA_NOT_FOUND, format!("Schema {id} not found"))
}

/// Finds the context and id that `locate` names in the latest state.
async fn find(call: &Call, locate: impl Fn(&State) -> Result<(String, i32)>) -> Result<Found> {
    let log = &call.app.log;
    let view = match log.last_view().filter(|view| locate(&view.state).is_ok()) {
        Some(known) => {
            tokio::time::timeout(KNOWN_ID_WAIT, log.read()).await.ok().and_then(Result::ok).unwrap_or(known)
        }
        None => log.read().await?,
    };

    let (context, id) = locate(&view.state)?;
    let content = Arc::clone(view.state.schema(&context, id).ok_or_else(|| not_found(&id.to_string()))?);
    let mut last: Option<Arc<str>> = None;
    loop {
        let users = view.state.users(&context, id).map(|(subject, _)| subject);
        let subjects: Vec<Arc<str>> = users
            .filter(|subject| Some(*subject) > last.as_ref())
            .take(SUBJECTS_PER_CHECK)
            .cloned()
            .collect();

        let Some(next) = subjects.last().cloned() else {
            let message = format!(
                "User is denied access to schema {id}: it needs READ or WRITE on the topic of one of its subjects"
            );
            return Err(ApiError::new(code::FORBIDDEN, message));
        };

        if let Some(subject) = call.readable(subjects, |subject| subject).await?.pop() {
            return Ok(Found { view, context, id, subject, content });
        }
        last = Some(next);
    }
}

/// The schema with the path's id. The query's subject names its context; otherwise the default one is tried first.
async fn find_by_id(call: &Call) -> Result<Found> {
    let text = call.path("id").unwrap_or_default();
    let id: i32 = text.parse().map_err(|_| ApiError::new(404, "HTTP 404 Not Found"))?;
    let hint = call.qualified(call.query("subject").unwrap_or_default());
    let (named, name) = subject::split(&hint);
    let locate = |state: &State| {
        let others = state
            .max_ids()
            .map(|(context, _)| context)
            .filter(|_| named == DEFAULT_CONTEXT && call.context.is_none());
        let mut contexts =
            [named].into_iter().chain(others).filter(|context| state.schema(context, id).is_some());
        let first = contexts.next().ok_or_else(|| not_found(text))?;
        let has_subject = |context: &&str| {
            state.versions(&subject::join(context, name)).iter().any(|version| version.id == id)
        };
        Ok(([first].into_iter().chain(contexts).find(has_subject).unwrap_or(first).to_owned(), id))
    };
    find(call, locate).await
}

async fn content(call: &Call, found: &Found) -> Reply {
    let formatted = call.formatted(&found.view, &subject::join(&found.context, ""), &found.content).await?;
    let version_in =
        |subject: &str| found.view.state.versions(subject).iter().rfind(|version| version.id == found.id);
    let named = call.query("subject").filter(|_| call.accepts_unknown);
    let hint = named.map(|name| subject::qualify(&found.context, name));
    let subject = match hint
        .as_deref()
        .filter(|hint| subject::split(hint).0 == found.context && version_in(hint).is_some())
    {
        Some(hint) if hint == &*found.subject || call.require(Permission::Read, Some(hint)).await.is_ok() => {
            hint
        }
        _ => &found.subject,
    };

    let version = version_in(subject).ok_or_else(|| not_found(&found.id.to_string()))?;
    let version = Version { content: Arc::clone(&found.content), ..*version };
    let mut body = call.version_reply(subject, &version);
    body.schema = formatted.as_deref().unwrap_or(body.schema);
    body.id = None;
    body.version = named.and(body.version);

    // It tells the client the context of the references.
    body.subject =
        (named.is_some() || (call.accepts_unknown && found.context != DEFAULT_CONTEXT)).then_some(subject);
    body.max_id = call.flag("fetchMaxId").then(|| found.view.state.max_id(&found.context));
    reply(&body)
}

pub async fn by_id(call: Call) -> Reply {
    content(&call, &find_by_id(&call).await?).await
}

/// The path's GUID, as text and as bytes.
fn guid(call: &Call) -> Result<(&str, Digest)> {
    let text = call.path("guid").unwrap_or_default();
    Ok((text, u128::from_str_radix(&text.replace('-', ""), 16).map_err(|_| not_found(text))?.to_be_bytes()))
}

pub async fn ids(call: Call) -> Reply {
    let view = call.app.log.read().await?;
    let users = view
        .state
        .with_digest(guid(&call)?.1)
        .flat_map(|(context, id)| view.state.users(context, id).map(move |(subject, _)| (subject, id)))
        .collect();
    let users = call.readable(users, |(subject, _)| subject).await?;
    let ids: BTreeSet<_> = users.into_iter().map(|(subject, id)| (subject::split(subject).0, id)).collect();
    reply(&Vec::from_iter(ids.into_iter().map(|(context, id)| json!({"context": context, "id": id}))))
}

pub async fn by_guid(call: Call) -> Reply {
    let (text, guid) = guid(&call)?;
    let locate = |state: &State| {
        state
            .with_digest(guid)
            .next()
            .map(|(context, id)| (context.to_owned(), id))
            .ok_or_else(|| not_found(text))
    };
    content(&call, &find(&call, locate).await?).await
}

pub async fn text(call: Call) -> Reply {
    let found = find_by_id(&call).await?;
    let formatted = call.formatted(&found.view, &subject::join(&found.context, ""), &found.content).await?;
    Ok(formatted.unwrap_or_else(|| found.content.text.to_string()).into_response())
}

/// The versions that have the path's id.
async fn users(call: &Call) -> Result<Vec<(Arc<str>, i32)>> {
    call.app.log.read().await?;
    let Found { view, context, id, .. } = find_by_id(call).await?;
    let is_shown = |(subject, number): &&(Arc<str>, i32)| {
        call.flag("deleted")
            || view.state.version(subject, *number).is_some_and(|version| !version.is_deleted)
    };
    let users = view.state.users(&context, id).filter(is_shown).cloned().collect();
    call.readable(users, |(subject, _)| subject).await
}

pub async fn subjects(call: Call) -> Reply {
    let subjects: BTreeSet<Arc<str>> = users(&call).await?.into_iter().map(|(subject, _)| subject).collect();
    reply(&call.page(subjects))
}

pub async fn versions(call: Call) -> Reply {
    reply(
        &call.page(
            users(&call)
                .await?
                .into_iter()
                .map(|(subject, version)| json!({"subject": subject, "version": version})),
        ),
    )
}

pub async fn list(call: Call) -> Reply {
    let view = call.app.log.read().await?;
    let with_deleted = call.flag("deleted");
    let prefix = super::subjects::prefix(&call);
    let subjects =
        view.state.subjects().filter(|(subject, _)| subject::has_prefix(subject, &prefix)).collect();
    let subjects = call.readable(subjects, |(subject, _)| subject).await?;
    let count = if call.flag("latestOnly") { 1 } else { usize::MAX };
    let versions = subjects.into_iter().flat_map(|(subject, versions)| {
        let shown: Vec<_> =
            versions.iter().rev().filter(|version| with_deleted || !version.is_deleted).take(count).collect();
        shown.into_iter().rev().map(move |version| (subject, version))
    });

    let rule_type = call.query("ruleType").filter(|name| !name.is_empty());
    let versions = versions.filter(|(_, version)| {
        let rule_set = || version.content.rule_set.as_ref()?.read::<RuleSet>();
        rule_type.is_none_or(|name| rule_set().is_some_and(|set| set.rules().any(|rule| rule.r#type == name)))
    });
    let replies: Vec<_> = call
        .page(versions)
        .into_iter()
        .map(|(subject, version)| call.version_reply(subject, version))
        .collect();
    reply(&replies)
}

pub async fn types(_: Call) -> Reply {
    reply(&["JSON", "PROTOBUF", "AVRO"])
}

pub async fn contexts(call: Call) -> Reply {
    let view = call.app.log.read().await?;
    let sees_all = call.require(Permission::Read, None).await.is_ok();
    let others = view.state.max_ids().map(|(context, _)| context).filter(|_| sees_all);
    let prefix = call.query("contextPrefix").unwrap_or_default();
    let contexts = others.chain([DEFAULT_CONTEXT]).filter(|context| context.starts_with(prefix));
    reply(&call.page(contexts.collect::<BTreeSet<_>>()))
}
