//! The value with which a user approves a loss of records.
//!
//! An approval states how many records are lost, and has a digest of the diverged topics' log ends.
//! So one that stays in Git cannot approve a later loss. Only the digest must match: new records
//! change it, while retention on either side changes only the number.

use std::collections::BTreeSet;

use api::mirror_worker::{Problem, Reason};
use client::ClientError;
use env::Env;
use serde::{Deserialize, Serialize};

use crate::findings::accepted_until;
use crate::link::Session;
use crate::mark::digest;
use crate::problem::for_link;

const KEY: &str = "approval";
/// The most characters of a wrong approval that a message quotes.
const QUOTED_MAX: usize = 64;

/// An approval that the link has begun to carry out, with a digest for each topic that it covers.
#[derive(Default, Serialize, Deserialize)]
struct Begun {
    approval: String,
    topics: BTreeSet<u64>,
}

/// The approval for a loss. `contents` has a text for each topic, which changes with the records
/// that are lost.
pub(super) fn value(records_lost: u64, contents: &[String]) -> String {
    format!("lose-{records_lost}-{:08x}", digest(&contents.concat()) as u32)
}

fn digest_in(approval: &str) -> Option<&str> {
    let (count, digest) = approval.strip_prefix("lose-")?.split_once('-')?;
    count.parse::<u64>().ok().map(|_| digest)
}

/// The link's approval, if it covers these topics. The approval is stored before it is returned.
/// Removing some of the topics changes the digest, so after an interruption it would otherwise no
/// longer cover the rest.
pub(super) async fn given<E: Env>(
    session: &Session<'_, E>,
    contents: &[String],
) -> Result<Option<String>, ClientError> {
    let Some(approval) = session.link.config.approval.clone() else { return Ok(None) };
    let topics: BTreeSet<u64> = contents.iter().map(|text| digest(text)).collect();
    let begun: Begun = session.store.get(KEY).unwrap_or_default();
    if begun.approval == approval && begun.topics.is_superset(&topics) {
        return Ok(Some(approval));
    }
    if digest_in(&approval) != digest_in(&value(0, contents)) {
        return Ok(None);
    }

    let begun = Begun { approval, topics };
    session.store.put(&[session.store.record(KEY.to_owned(), &begun)]).await?;
    Ok(Some(begun.approval))
}

/// The warning about an approval that has no effect. `requested` is the approval that the link
/// needs now, if any.
pub(super) fn ignored(approval: Option<&str>, requested: Option<&str>) -> Option<Problem> {
    let approval = approval.filter(|value| !value.is_empty() && accepted_until(value).is_none())?;
    let advice = match (digest_in(approval), requested) {
        // The approval is well formed and nothing is requested, so it has been carried out.
        (Some(_), None) => return None,
        (Some(_), Some(requested)) => format!(
            "it has been carried out, or it is for other topics, or they have got records since; check what is lost now, \
             and approve '{requested}'"
        ),
        (None, Some(requested)) => format!("the link asks for '{requested}'; set exactly that value"),
        (None, None) => {
            "the link has not asked for it; remove it, or set a value that a warning names".to_owned()
        }
    };
    let quoted: String = approval.chars().take(QUOTED_MAX).collect();
    Some(for_link(Reason::ApprovalIgnored, format!("the approval '{quoted}' is ignored: {advice}")))
}
