//! The subjects of the schema registry, and their versions.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use futures::StreamExt;
use registry_client::{Registry, Setting, Version};
use serde_json::{Value, json};

use crate::call::Call;
use crate::error::{Kind, Result};
use crate::resources::Owner;

/// The list waits this long for the types and versions of its page. Those that are late stay unknown.
const DETAILS_TIME_MAX: Duration = Duration::from_secs(2);
const DETAILS_AT_ONCE: usize = 16;

pub fn registry(call: &Call<'_>) -> Result<Arc<Registry>> {
    call.session.registry(call.target)?.ok_or_else(|| {
        Kind::NotFound.error(
            "This cluster has no schema registry. Set spec.schemaRegistry.enabled of its KafkaCluster, or start the \
             console with --schema-registry URL.",
        )
    })
}

/// The `KafkaSchema`s by their subjects, as far as they can be listed. They are only labels: no page changes a subject.
async fn owners(call: &Call<'_>) -> BTreeMap<String, Owner> {
    let Some((resources, cluster)) = call.resources() else { return BTreeMap::new() };
    resources.subject_owners(cluster).await.unwrap_or_default()
}

pub async fn list(call: &Call<'_>) -> Result<Value> {
    if call.target.registry.is_none() {
        return Ok(Value::Null);
    }

    let registry = registry(call)?;
    let selects = call.selector();
    // This prefix includes the subjects of all contexts, where the registry has those.
    let mut subjects = registry.subjects(Some(":*:"), /* deleted */ false).await.unwrap_or_default();
    if subjects.is_empty() {
        subjects = registry.subjects(None, /* deleted */ false).await?;
    }

    subjects.retain(|subject| selects(subject));
    subjects.sort();
    let topics = call.snapshot().await.ok().map(|snapshot| Arc::clone(&snapshot.metadata));
    let owners = owners(call).await;
    let mut page = call.page(&subjects, |subject| {
        let topic = subject.strip_suffix("-value").or(subject.strip_suffix("-key"));
        let topic = topic.filter(|name| topics.as_ref().is_some_and(|it| it.topics.contains_key(*name)));
        json!({"subject": subject, "topic": topic, "owner": owners.get(subject), "type": null, "latest": null, "versions": null})
    });

    let mut lookups = Vec::new();
    for row in page["rows"].as_array_mut().into_iter().flatten() {
        lookups.push(add_details(&registry, row));
    }

    let lookups = futures::stream::iter(lookups).buffer_unordered(DETAILS_AT_ONCE);
    _ = tokio::time::timeout(DETAILS_TIME_MAX, lookups.count()).await;
    Ok(page)
}

/// Fills in what the registry reports about a row's subject.
async fn add_details(registry: &Registry, row: &mut Value) {
    let subject = row["subject"].as_str().unwrap_or_default().to_owned();
    let Ok(latest) = registry.version(&subject, Version::Latest, /* deleted */ false).await else { return };
    row["type"] = json!(latest.schema_type);
    row["latest"] = json!(latest.version);
    let count = match latest.version {
        Some(1) => Some(1),
        _ => registry.versions(&subject, /* deleted */ false).await.ok().map(|versions| versions.len()),
    };
    row["versions"] = json!(count);
}

pub async fn get(call: &Call<'_>) -> Result<Value> {
    let registry = registry(call)?;
    let subject = call.text("subject");
    let version = call.number("version")?.map_or(Version::Latest, Version::Number);
    let (versions, stored, level, mode) = tokio::join!(
        registry.versions(subject, false),
        registry.version(subject, version, false),
        registry.setting(Setting::Compatibility, Some(subject), true),
        registry.setting(Setting::Mode, Some(subject), true),
    );

    let versions = versions?;
    let stored = stored?;
    let owner = owners(call).await.remove(subject);
    let references = stored.references.iter();
    let references =
        references.map(|it| json!({"name": it.name, "subject": it.subject, "version": it.version}));
    Ok(json!({
        "versions": versions,
        "owner": owner,
        "version": stored.version,
        "id": stored.id,
        "type": stored.schema_type,
        "text": stored.schema,
        "references": references.collect::<Vec<_>>(),
        "compatibility": level.ok().flatten(),
        "mode": mode.ok().flatten(),
    }))
}
