//! The connected clients of the cluster, or of one topic.

use std::cmp::Reverse;
use std::time::Duration;

use admin::clients::{Clients, ConnectedClient};
use client::ClientFilter;
use serde_json::{Value, json};

use crate::call::Call;
use crate::error::Result;

/// How long the page waits for a broker.
const LISTING_LIMIT: Duration = Duration::from_secs(3);
/// The most topics in a cell.
const TOPICS_SHOWN_MAX: usize = 5;

pub async fn list(call: &Call<'_>) -> Result<Value> {
    let topic = call.text("topic");
    let filter =
        ClientFilter { topics: (!topic.is_empty()).then(|| vec![topic.to_owned()]), principal: None };
    let Clients { mut listed, unknown, .. } = Clients::read(&call.client, &filter, LISTING_LIMIT).await;

    let selects = call.selector();
    listed.retain(|ConnectedClient { identity, topics, .. }| {
        let names = [&identity.principal, &identity.host]
            .into_iter()
            .chain(&identity.client_id)
            .chain(&identity.software);
        names.chain(topics.keys()).any(|name| selects(name))
    });
    match call.text("sort") {
        "in" => listed.sort_by_key(|client| Reverse(client.bytes_in)),
        "out" => listed.sort_by_key(|client| Reverse(client.bytes_out)),
        "throttled" => listed.sort_by_key(|client| Reverse(client.throttled)),
        _ => {}
    }

    Ok(json!({"clients": call.page(&listed, row), "unknown": unknown}))
}

/// What the dialog says before a topic is deleted.
pub async fn before_deletion(call: &Call<'_>) -> Result<Value> {
    let name = &call.topic().await?.name;
    let clients = Clients::before_deletion(&call.client, std::slice::from_ref(name)).await;
    Ok(json!({"usage": clients.describe_use(name)}))
}

fn row(client: &ConnectedClient) -> Value {
    let cell =
        |names: Vec<&str>| json!({"names": names[..names.len().min(TOPICS_SHOWN_MAX)], "count": names.len()});
    let mut row = client.to_json();
    row["topics"] = json!({"written": cell(client.written()), "read": cell(client.read())});
    row["connections"].take();
    row
}
