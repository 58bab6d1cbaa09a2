//! The requests of the pages, by name. Only the console's own pages use them, so they may change with any release.

mod access;
mod backups;
mod brokers;
mod changes;
mod clients;
mod configs;
mod connect;
mod connector;
pub mod copies;
mod groups;
mod links;
mod overview;
mod ownership;
pub mod problems;
mod produce;
mod record_deletion;
mod reset;
mod subjects;
mod topic_changes;
mod topics;
mod zones;

use process::http::Response;

use crate::call::{Call, reply};
use crate::error::{Kind, Result};
use crate::records;

pub async fn route(is_post: bool, name: &str, call: &Call<'_>) -> Result<Response> {
    let value = match (is_post, name) {
        (false, "overview") => overview::get(call).await,
        (false, "topic-policies") => Ok(admin::policies::summary(&call.client).await),
        (false, "topics") => topics::list(call).await,
        (false, "topic") => topics::get(call).await,
        (false, "topic-configs") => configs::for_topic(call).await,
        (false, "broker-configs") => configs::for_broker(call).await,
        (false, "record") => return records::one(call).await,
        (true, "records") => records::step(call).await,
        (false, "groups") => groups::list(call).await,
        (false, "group") => groups::get(call).await,
        (true, "reset-preview") => reset::preview(call).await,
        (false, "clients") => clients::list(call).await,
        (false, "brokers") => brokers::get(call).await,
        (false, "zones") => zones::get(call).await,
        (false, "changes") => changes::get(call).await,
        (false, "backup") => backups::status(call).await,
        (false, "recovery-points") => backups::points(call).await,
        (false, "users") => access::users(call).await,
        (false, "acls") => access::acls(call).await,
        (false, "subjects") => subjects::list(call).await,
        (false, "subject") => subjects::get(call).await,
        (false, "template") => produce::template(call).await,
        (false, "connect") => connect::get(call).await,
        (false, "connector") => connector::get(call).await,
        (false, "connector-offsets") => connector::source_offsets(call).await,
        (false, "links") => links::list(call).await,
        (true, _) if !call.console.allows_writes => Err(Kind::Refused.error(
            "This console is read-only. To allow changes, set the chart's console.allowWrites (--allow-writes).",
        )),
        (true, _) if call.target.is_only_observed() => Err(Kind::Refused.error(
            "This cluster is only observed. To allow changes, set spec.mode of its KafkaExternalCluster to Manage.",
        )),
        (true, "produce") => produce::send(call).await,
        (true, "connector-action") => connector::act(call).await,
        (true, "reset") => reset::commit(call).await,
        (true, "delete-group-preview") => groups::preview_deletion(call).await,
        (true, "delete-group") => groups::delete(call).await,
        (true, "delete-records-preview") => record_deletion::preview(call).await,
        (true, "delete-records") => record_deletion::commit(call).await,
        (true, "create-topic") => topic_changes::create(call).await,
        (true, "set-topic-config") => topic_changes::set_config(call).await,
        (true, "delete-topic-preview") => clients::before_deletion(call).await,
        (true, "delete-topic") => topic_changes::delete(call).await,
        _ => Err(Kind::NotFound.error("The console has no such request. Reload the page.")),
    };
    Ok(reply(&value?))
}
