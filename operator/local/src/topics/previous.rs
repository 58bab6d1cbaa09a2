//! Finds the declared topics that were deleted since the last start, and searches the backup for them; see
//! [`plan::kinds::topics::previous`].

use std::time::Duration;

use admin::topic_restore::{DeletedTopic, find_deleted};
use api::PreviousTopicStatus;
use client::Client;
use env::Env;
use env::machine::Machine;
use plan::kinds::topics::LiveTopic;
use plan::kinds::topics::previous::{self, DeletedTopics};
use plan::rules::recovery::Inheritance;

use crate::UpError;
use crate::data_dir::State;
use crate::resources::Topic;

/// The pause before a search is repeated. Each reads all recovery points.
const SEARCH_BACKOFF: Duration = Duration::from_millis(200);

/// The deleted topic that had the name before `live`, unless the spec has dealt with it.
pub(super) async fn find(
    client: &Client<Machine>,
    topic: &Topic,
    live: Option<&LiveTopic>,
    state: &State,
    has_backup: bool,
) -> Result<Option<PreviousTopicStatus>, UpError> {
    let mut resource = topic.resource.clone();
    let name = topic.resource.topic_name();
    resource.status.topic_id = state.topic_id(name).cloned();
    let previous = resource.previous_topic(live, &DeletedTopics::default(), &Inheritance::default());
    let topic_id = previous.map(|previous| previous.topic_id);

    // An earlier release has recorded only the name, so the backup is searched by that.
    let has_only_name = state.topics.contains(name) && resource.status.topic_id.is_none();
    let is_missing_by_name = has_only_name && live.is_none() && resource.spec.replaces.is_none();
    if topic_id.is_none() && !is_missing_by_name {
        return Ok(None);
    }
    if !has_backup {
        return Ok(topic_id.map(previous::lost));
    }

    let env = client.env();
    let deadline = env.now() + client.config().deadline;
    let cause = loop {
        match find_deleted(client, name, topic_id.as_deref(), live.map(|live| live.id.as_str())).await {
            DeletedTopic::Found { topic_id, point } => {
                let checked_at = admin::topic_restore::rfc3339(env.wall_clock());
                return Ok(Some(PreviousTopicStatus {
                    topic_id,
                    point: Some(point),
                    checked_at,
                    lost: false,
                }));
            }
            DeletedTopic::Absent => return Ok(topic_id.map(previous::lost)),
            DeletedTopic::Restored => return Ok(None),
            DeletedTopic::Unknown(_) if env.now() < deadline => env.sleep(SEARCH_BACKOFF).await,
            DeletedTopic::Unknown(cause) | DeletedTopic::Refused(cause) => break cause,
        }
    };

    let id = topic_id.map_or("its ID".to_owned(), |id| format!("\"{id}\""));
    let message = format!(
        "the topic '{name}' was deleted, and the search for it in the backup has failed: {cause}; to go on without \
         its records, set spec.replaces to {id}"
    );
    Err(topic.place.error_at("metadata.name", message).into())
}
