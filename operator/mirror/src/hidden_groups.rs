//! Warns if the link's permissions may hide selected groups from it.
//!
//! ListGroups leaves out the groups that a user may not describe, without an error, unless the user may describe the
//! cluster. So the link requests the offsets of a sample name for each expression of `groups.include`.

use std::time::Duration;

use api::mirror_worker::{Problem, Reason};
use client::ClientError;
use env::Env;
use model::ErrorCode;
use security::acl::{AclFilter, ResourceType};

use crate::link::{Link, Session};
use crate::problem::{for_link, is_unsupported, some_of};
use crate::retries;

/// The interval between checks. It is long because brokers log every denial.
const INTERVAL: Duration = Duration::from_secs(600);
const RETRY: Duration = Duration::from_secs(20);
/// The suffix that completes a prefix to a sample name. It also explains the denial in a broker's
/// log.
const SAMPLE_SUFFIX: &str = "ottla-mirror-probe";

pub(crate) async fn run<E: Env>(session: &Session<'_, E>) {
    let link = session.link;
    session.routes().await;
    loop {
        let checked = check(link).await;
        let interval = if checked.is_ok() { INTERVAL } else { RETRY };
        retries::note(link, "check the permissions on the source's groups", checked.as_ref().err());
        if let Ok(warning) = checked {
            link.monitor.set("hidden groups", Vec::new(), warning.into_iter().collect());
        }
        link.env().sleep(interval).await;
    }
}

async fn check<E: Env>(link: &Link<E>) -> Result<Option<Problem>, ClientError> {
    let include = &link.config.settings.groups.include;
    if include.is_empty() {
        return Ok(None);
    }

    let for_cluster = AclFilter { resource_type: ResourceType::Cluster, ..AclFilter::default() };
    match link.source.describe_acls(&for_cluster).await {
        Err(error) if error.is_denied() => {}
        Err(error) if error.code() != Some(ErrorCode::SecurityDisabled) && !is_unsupported(&error) => {
            return Err(error);
        }
        _ => return Ok(None),
    }

    let prefixes = [&link.config.source, &link.config.target].map(|side| side.prefixes.as_deref());
    let mut hidden = Vec::new();
    for expression in include {
        for name in samples(expression, prefixes) {
            if !name.ends_with(SAMPLE_SUFFIX) && !link.filters.includes_group(&name) {
                continue;
            }
            match link.source.fetch_offsets(&name, None).await {
                Err(error) if error.is_denied() => {
                    hidden.push(format!("'{expression}'"));
                    break;
                }
                Err(error) if error.code() != Some(ErrorCode::GroupIdNotFound) => return Err(error),
                _ => {}
            }
        }
    }

    Ok((!hidden.is_empty()).then(|| {
        let message = format!(
            "the link's user may not describe all groups on the source that match {}, so it cannot see them or copy \
             their offsets; give it Describe on those groups, or narrow groups.include",
            some_of(hidden)
        );
        for_link(Reason::GroupsMayBeHidden, message)
    }))
}

/// Names that stand for the groups that an expression selects, within the prefixes of both sides.
fn samples(expression: &str, prefixes: [Option<&[String]>; 2]) -> Vec<String> {
    let mut starts = match (expression.contains('|'), expression.contains(['(', '['])) {
        (true, true) => vec![(String::new(), false)],
        _ => expression.split('|').map(literal_start).collect(),
    };
    for allowed in prefixes.into_iter().flatten() {
        let narrow = |(start, is_whole): (String, bool)| {
            if allowed.iter().any(|prefix| start.starts_with(prefix)) {
                return vec![(start, is_whole)];
            }
            let longer = allowed.iter().filter(|prefix| !is_whole && prefix.starts_with(&start));
            longer.map(|prefix| (prefix.clone(), false)).collect()
        };
        starts = starts.into_iter().flat_map(narrow).collect();
    }
    starts.into_iter().map(|(start, is_whole)| if is_whole { start } else { start + SAMPLE_SUFFIX }).collect()
}

/// The text that every match of an expression without alternatives starts with, and whether it is the only match.
fn literal_start(expression: &str) -> (String, bool) {
    let expression = expression.replace("[.]", "\\.");
    let mut characters = expression.trim_start_matches('^').trim_end_matches('$').chars();
    let mut start = String::new();
    while let Some(character) = characters.next() {
        let literal = match character {
            '\\' => characters.next().filter(|escaped| ".-".contains(*escaped)),
            // These quantifiers make the previous character optional.
            '?' | '*' | '{' => start.pop().and(None),
            '.' | '+' | '(' | '[' | '^' | '$' => None,
            other => Some(other),
        };
        let Some(literal) = literal else { return (start, false) };
        start.push(literal);
    }
    (start, true)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_sample_is_the_name_or_has_the_literal_prefix() {
        let granted = ["shop.".to_owned(), "billing".to_owned()];
        for (expression, prefixes, expected) in [
            (".*", None, &["*"][..]),
            ("^billing$", None, &["billing"]),
            ("shop\\.a|shop-.*", None, &["shop.a", "shop-*"]),
            ("shop[.]apps?", None, &["shop.app*"]),
            ("app-\\d+", None, &["app-*"]),
            ("a(b|c)", None, &["*"]),
            (".*", Some(&granted[..]), &["shop.*", "billing*"]),
            ("sh.*|billing-1|other", Some(&granted[..]), &["shop.*", "billing-1"]),
        ] {
            let expected: Vec<_> = expected.iter().map(|name| name.replace('*', SAMPLE_SUFFIX)).collect();
            assert_eq!(samples(expression, [prefixes, None]), expected, "{expression}");
        }
    }
}
