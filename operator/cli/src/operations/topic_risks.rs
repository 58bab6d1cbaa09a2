//! Prints the warnings about a topic's settings that can lose records or availability.

use client::{AlterConfig, Client, CreateTopic, CreatedTopic};
use env::machine::Machine;

use crate::terminal::failure::note;

/// Warns about a topic that was created or validated.
pub fn warn_of_new(client: &Client<Machine>, request: &CreateTopic, created: &CreatedTopic) {
    warn(&request.name, &admin::risks::for_new(client, request, created));
}

/// Warns about an existing topic as it is with `changes`.
pub async fn warn_of_altered(client: &Client<Machine>, name: &str, changes: &[AlterConfig]) {
    warn(name, &admin::risks::for_altered(client, name, changes).await);
}

fn warn(name: &str, risks: &[String]) {
    for risk in risks {
        note(&format!("warning: topic {name}: {risk}"));
    }
}
