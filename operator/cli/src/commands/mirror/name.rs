//! Finds the link that a user names by its id, or by the name in its manifest.

use std::collections::BTreeSet;

use client::{Client, ClientError};
use env::machine::Machine;
use serde_json::Value;

use super::LIST_LINKS;
use crate::terminal::failure::CommandError;

/// The links that have copies in mode OffsetPreserving on this cluster, with or without a state topic.
pub async fn marked_links(client: &Client<Machine>) -> Result<BTreeSet<String>, ClientError> {
    let topics = match client.describe_mirror_topics().await {
        // Only Ottla has marks.
        Err(ClientError::Unsupported { .. }) => Vec::new(),
        topics => topics?,
    };
    let infos = topics.iter().filter_map(|topic| serde_json::from_str::<Value>(&topic.mark.info).ok());
    let of_copies = infos.filter(|info| info["stage"] != "Fenced");
    Ok(of_copies.filter_map(|info| info["link"].as_str().map(str::to_owned)).collect())
}

/// The id that is `given`, or else the only one that is `NAMESPACE.given`.
pub fn resolve(given: &str, ids: &BTreeSet<String>) -> Result<String, CommandError> {
    if ids.contains(given) {
        return Ok(given.to_owned());
    }

    // A name can contain dots, but a namespace cannot.
    let named: Vec<&String> =
        ids.iter().filter(|id| id.split_once('.').is_some_and(|(_, name)| name == given)).collect();
    let message = match named[..] {
        [id] => return Ok(id.clone()),
        [] if ids.is_empty() => {
            format!(
                "this cluster is not the target of a link '{given}', or of any other; connect to the link's target"
            )
        }
        [] => {
            format!("this cluster is not the target of a link '{given}' (its links: {})", list(ids))
        }
        _ => format!("several links are named '{given}'; give one of their ids: {}", list(named)),
    };
    Err(CommandError::new(message, LIST_LINKS))
}

fn list<'a>(ids: impl IntoIterator<Item = &'a String>) -> String {
    ids.into_iter().map(String::as_str).collect::<Vec<_>>().join(", ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_link_is_found_by_its_id_or_its_only_name() {
        let ids = ["a.dr", "b.dr", "a.eu.west", "a.main", "main"].map(str::to_owned).into();
        let resolve = |given| resolve(given, &ids).map_err(|failure| failure.message);
        for (given, id) in [("b.dr", "b.dr"), ("eu.west", "a.eu.west"), ("main", "main")] {
            assert_eq!(resolve(given).as_deref(), Ok(id));
        }
        assert!(resolve("dr").unwrap_err().ends_with("ids: a.dr, b.dr"));
        let unknown = resolve("west").unwrap_err();
        assert!(unknown.contains("a.eu.west, a.main") && !unknown.contains("writable"), "{unknown}");
    }
}
