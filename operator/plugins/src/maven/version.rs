//! The order of Maven's versions, and ranges such as `[1.2,2)`.

use std::cmp::Ordering;

/// One part of a version. The variants are in ascending order.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Part {
    Alpha,
    Beta,
    Milestone,
    Candidate,
    Snapshot,
    /// Also a zero, and what follows the last part.
    Release,
    ServicePack,
    Word(String),
    Number(u64),
}

pub(super) fn compare(left: &str, right: &str) -> Ordering {
    let mut left = parts(left);
    let mut right = parts(right);
    let length = left.len().max(right.len());
    left.resize_with(length, || Part::Release);
    right.resize_with(length, || Part::Release);
    left.cmp(&right)
}

pub(super) fn is_range(version: &str) -> bool {
    version.starts_with(['[', '('])
}

/// Whether `version` is in one of the intervals of `range`.
pub(super) fn contains(range: &str, version: &str) -> bool {
    range.split_inclusive([']', ')']).any(|interval| {
        let interval = interval.trim_start_matches([',', ' ']);
        let bounds = interval.trim_matches(['[', '(', ']', ')']);
        let (lower, upper) = bounds.split_once(',').unwrap_or((bounds, bounds));

        let admits = |bound: &str, side, is_inclusive| {
            let order = compare(version, bound);
            bound.trim().is_empty() || order == side || (is_inclusive && order.is_eq())
        };
        admits(lower, Ordering::Greater, interval.starts_with('['))
            && admits(upper, Ordering::Less, interval.ends_with(']'))
    })
}

fn parts(version: &str) -> Vec<Part> {
    let version = version.to_ascii_lowercase();
    let words = version.as_bytes().split(|byte| !byte.is_ascii_alphanumeric());
    let runs = words.flat_map(|word| word.chunk_by(|a, b| a.is_ascii_digit() == b.is_ascii_digit()));
    runs.map(|run| part(&String::from_utf8_lossy(run))).collect()
}

fn part(text: &str) -> Part {
    match (text, text.parse()) {
        ("ga" | "final" | "release", _) | (_, Ok(0)) => Part::Release,
        (_, Ok(number)) => Part::Number(number),
        ("a" | "alpha", _) => Part::Alpha,
        ("b" | "beta", _) => Part::Beta,
        ("m" | "milestone", _) => Part::Milestone,
        ("rc" | "cr", _) => Part::Candidate,
        ("snapshot", _) => Part::Snapshot,
        ("sp", _) => Part::ServicePack,
        _ => Part::Word(text.to_owned()),
    }
}
