//! The warning before a topic that holds the state of the cluster or of a well-known application loses it.

use admin::state_topics::{CLEANUP_POLICY, COMPACT, contents, likely_contents};
use client::{AlterConfig, AlterConfigOp, Client, ConfigResource, ConfigResourceType};
use env::machine::Machine;
use model::ErrorCode;

use crate::terminal::confirm::is_declined;
use crate::terminal::failure::note;

/// Warns about those of `topics` that hold state. If there are any, asks `question` on a terminal, and returns whether
/// the user has declined.
pub async fn is_deletion_declined<'a>(
    client: &Client<Machine>,
    topics: impl IntoIterator<Item = &'a str>,
    question: Option<&str>,
) -> bool {
    warn_of_deletion(client, topics).await && question.is_some_and(is_declined)
}

/// Warns about those of `topics` that hold state, and returns whether there are any.
pub async fn warn_of_deletion<'a>(
    client: &Client<Machine>,
    topics: impl IntoIterator<Item = &'a str>,
) -> bool {
    warn(client, topics, "a deletion cannot be undone").await
}

/// Like [`is_deletion_declined`], before partitions are added.
pub async fn is_growth_declined<'a>(
    client: &Client<Machine>,
    topics: impl IntoIterator<Item = &'a str>,
    question: Option<&str>,
) -> bool {
    let consequence = "more partitions break the order of its records, and cannot be removed";
    warn(client, topics, consequence).await && question.is_some_and(is_declined)
}

/// Returns whether any of `topics` holds state.
async fn warn<'a>(
    client: &Client<Machine>,
    topics: impl IntoIterator<Item = &'a str>,
    consequence: &str,
) -> bool {
    let mut has_warned = false;
    for topic in topics {
        if let Some(state) = describe_state(client, topic).await {
            note(&format!("warning: {state}; {consequence}"));
            has_warned = true;
        }
    }

    has_warned
}

/// Warns if `changes` would let retention delete the state in a topic.
pub async fn warn_of_ended_compaction(
    client: &Client<Machine>,
    resource: &ConfigResource,
    changes: &[AlterConfig],
) {
    let ends_compaction = |change: &AlterConfig| {
        let is_compact = change.value.as_deref().map(str::trim) == Some(COMPACT);
        let keeps_compaction = if change.op == AlterConfigOp::Subtract { !is_compact } else { is_compact };
        change.name == CLEANUP_POLICY && !keeps_compaction
    };
    if resource.kind != ConfigResourceType::Topic || !changes.iter().any(ends_compaction) {
        return;
    }

    if let Some(state) = describe_state(client, &resource.name).await {
        note(&format!("warning: {state}; retention deletes that state unless {CLEANUP_POLICY} is {COMPACT}"));
    }
}

/// Says what an existing topic holds, if that is state.
async fn describe_state(client: &Client<Machine>, topic: &str) -> Option<String> {
    let known = contents(topic);
    let held = known.or(likely_contents(topic))?;

    let resources = [ConfigResource::topic(topic)];
    let keys = [CLEANUP_POLICY.to_owned()];
    let (_, described) =
        client.describe_configs(&resources, Some(&keys), /* with_documentation */ false).await.pop()?;
    let may_be_compacted = match described {
        Ok(entries) => entries.iter().any(|entry| entry.value.as_deref() == Some(COMPACT)),
        Err(error) if error.code() == Some(ErrorCode::UnknownTopicOrPartition) => return None,
        Err(_) => true,
    };

    if known.is_some() {
        Some(format!("topic {topic} is internal: it holds {held}"))
    } else if may_be_compacted {
        Some(format!("topic {topic} may be internal: its name suggests that it holds {held}"))
    } else {
        None
    }
}
