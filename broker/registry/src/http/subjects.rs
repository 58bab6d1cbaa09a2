//! `/subjects` and `/compatibility`.

use std::collections::BTreeSet;
use std::sync::Arc;

use axum::response::IntoResponse;
use serde_json::json;

use super::access::Permission;
use super::call::{Call, Reply, reply};
use crate::error::{Result, code};
use crate::log::View;
use crate::rules::{self, SchemaRequest, VersionId, compatibility, delete, lookup};
use crate::store::Version;
use crate::subject;

/// The query's `subjectPrefix`.
pub fn prefix(call: &Call) -> String {
    match (call.query("subjectPrefix"), &call.context) {
        (None, None) => ":*:".to_owned(),
        (Some(prefix), None) => prefix.to_owned(),
        (prefix, Some(_)) => call.qualified(prefix.unwrap_or_default().trim_start_matches(":*:")),
    }
}

pub async fn list(call: Call) -> Reply {
    let view = call.app.log.read().await?;
    let prefix = prefix(&call);
    let with_deleted = call.flag("deleted");
    let only_deleted = call.flag("deletedOnly");
    let subjects = view.state.subjects().filter(|(subject, versions)| {
        let is_deleted = versions.iter().all(|version| version.is_deleted);
        subject::has_prefix(subject, &prefix)
            && if only_deleted { is_deleted } else { with_deleted || !is_deleted }
    });
    let subjects = subjects.map(|(subject, _)| subject).collect();
    reply(&call.page(call.readable(subjects, |subject| subject).await?))
}

pub async fn versions(call: Call) -> Reply {
    let (view, subject) = call.subject(Permission::Read).await?;
    let only_deleted = call.flag("deletedOnly");
    let as_negative = call.flag("deletedAsNegative");
    let mut versions = rules::versions(&view.state, &subject, only_deleted || call.flag("deleted"))?;
    if as_negative {
        versions = view.state.versions(&subject).iter().collect();
    }

    let sign = |version: &Version| if version.is_deleted && as_negative { -1 } else { 1 };
    reply(
        &call.page(
            versions
                .into_iter()
                .filter(|version| version.is_deleted || !only_deleted)
                .map(|version| version.number * sign(version)),
        ),
    )
}

async fn version_reply(call: &Call, view: &Arc<View>, subject: &str, version: &Version) -> Reply {
    let formatted = call.formatted(view, subject, &version.content).await?;
    let mut body = call.version_reply(subject, version);
    body.schema = formatted.as_deref().unwrap_or(body.schema);
    reply(&body)
}

pub async fn version(call: Call) -> Reply {
    let (view, subject) = call.subject(Permission::Read).await?;
    version_reply(
        &call,
        &view,
        &subject,
        rules::version(&view.state, &subject, call.version()?, call.flag("deleted"))?,
    )
    .await
}

pub async fn text(call: Call) -> Reply {
    let (view, subject) = call.subject(Permission::Read).await?;
    let content = &rules::version(&view.state, &subject, call.version()?, call.flag("deleted"))?.content;
    Ok(call
        .formatted(&view, &subject, content)
        .await?
        .unwrap_or_else(|| content.text.to_string())
        .into_response())
}

pub async fn referenced_by(call: Call) -> Reply {
    let (view, subject) = call.subject(Permission::Read).await?;
    let id = call.version()?;
    let number = rules::version(&view.state, &subject, id, id != VersionId::Latest)?.number;
    let ids: BTreeSet<i32> = view
        .state
        .referrers(&subject, number)
        .filter(|(_, version)| call.flag("deleted") || !version.is_deleted)
        .map(|(_, version)| version.id)
        .collect();
    reply(&call.page(ids))
}

pub async fn by_metadata(call: Call) -> Reply {
    let (view, subject) = call.subject(Permission::Read).await?;
    let properties: Vec<(&str, &str)> = call.queries("key").zip(call.queries("value")).collect();
    version_reply(
        &call,
        &view,
        &subject,
        lookup::by_metadata(&view.state, &subject, &properties, call.flag("deleted"))?,
    )
    .await
}

/// The body. Its references must be readable, since errors and `format=resolved` would reveal them.
async fn schema_request(call: &Call, subject: &str) -> Result<SchemaRequest> {
    let request: SchemaRequest = call.body()?;
    let references = request.references.iter().flatten();
    let referenced: BTreeSet<Arc<str>> =
        references.map(|reference| reference.key(subject::split(subject).0).0).collect();
    let readable = call.readable(referenced.iter().collect(), |subject| subject).await?;
    if let Some(denied) = referenced.iter().find(|subject| readable.binary_search(subject).is_err()) {
        call.require(Permission::Read, Some(denied)).await?;
    }
    Ok(request)
}

pub async fn look_up(call: Call) -> Reply {
    let (view, subject) = call.subject(Permission::Read).await?;
    let request = schema_request(&call, &subject).await?;
    let settings = call.app.settings(&view.state, Some(&subject));
    let name = subject.clone();
    let normalize = call.flag("normalize");
    let with_deleted = call.flag("deleted");
    let found = call
        .app
        .log
        .compute(&view, move |state| {
            lookup::by_schema(state, &settings, &name, &request, normalize, with_deleted)
        })
        .await?;
    version_reply(&call, &view, &subject, &found).await
}

pub async fn register(call: Call) -> Reply {
    let (view, subject) = call.subject(Permission::Register).await?;
    let request = schema_request(&call, &subject).await?;
    // Ids belong to the whole registry.
    if request.id.is_some_and(|id| id >= 0) {
        call.require(Permission::Register, None).await?;
    }

    // A client may cache the response in place of the descriptor that it sent.
    let format = call.query("format").or(request.is_descriptor().then_some("serialized"));
    let app = Arc::clone(&call.app);
    let name = subject.clone();
    let normalize = call.flag("normalize");
    let decide = move |state: &_| {
        rules::register::register(state, &app.settings(state, Some(&name)), &name, &request, normalize)
    };
    let version = call.write(Some(subject.clone()), decide).await?;

    // A client must learn of metadata and rules, to which the registry may have added.
    if !call.accepts_unknown && version.content.metadata.is_none() && version.content.rule_set.is_none() {
        return reply(&json!({"id": version.id}));
    }

    let view = call.app.log.last_view().unwrap_or(view);
    let formatted = call.formatted_as(format, &view, &subject, &version.content).await?;
    let mut body = call.version_reply(&subject, &version);
    body.subject = None;
    body.schema = formatted.as_deref().unwrap_or(body.schema);
    reply(&body)
}

pub async fn compatibility(call: Call) -> Reply {
    let (view, subject) = call.subject(Permission::Read).await?;
    let against = call.path("version").map(VersionId::parse).transpose()?;
    let request = schema_request(&call, &subject).await?;
    let settings = call.app.settings(&view.state, Some(&subject));
    let normalize = call.flag("normalize");
    let check =
        move |state: &_| compatibility::check(state, &settings, &subject, against, &request, normalize);
    let problems = match call.app.log.compute(&view, check).await {
        Err(error) if error.code == code::INVALID_SCHEMA && call.flag("verbose") => vec![error.message],
        problems => problems?,
    };
    if call.flag("verbose") {
        reply(&json!({"is_compatible": problems.is_empty(), "messages": problems}))
    } else {
        reply(&json!({"is_compatible": problems.is_empty()}))
    }
}

pub async fn delete(call: Call) -> Reply {
    let (_, subject) = call.subject(Permission::Delete).await?;
    let app = Arc::clone(&call.app);
    let is_permanent = call.flag("permanent");
    reply(
        &call
            .write(Some(subject.clone()), move |state| {
                delete::subject(state, &app.settings(state, Some(&subject)), &subject, is_permanent)
            })
            .await?,
    )
}

pub async fn delete_version(call: Call) -> Reply {
    let (_, subject) = call.subject(Permission::Delete).await?;
    let app = Arc::clone(&call.app);
    let id = call.version()?;
    let is_permanent = call.flag("permanent");
    reply(
        &call
            .write(Some(subject.clone()), move |state| {
                delete::one_version(state, &app.settings(state, Some(&subject)), &subject, id, is_permanent)
            })
            .await?,
    )
}
