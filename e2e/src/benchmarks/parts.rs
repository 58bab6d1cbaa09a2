//! Selects cases by name, by number, or by the part of the suite that they belong to.

use anyhow::{Result, ensure};

use super::cases::{CASES, Case};

/// Each part takes 20 to 30 minutes on two cores.
const PARTS: [(&str, &[&str]); 10] = [
    ("part-sustained", &["sustained"]),
    ("part-durable", &["durable"]),
    ("part-kubernetes", &["replicas-small-batches-tls", "replicas-tls"]),
    ("part-replication", &["replicas", "replicas-small-batches", "failover", "failover-default-timeouts"]),
    ("part-latency", &["latency", "cold-reader", "stalled-write", "nearest-replica", "transactions"]),
    (
        "part-throughput",
        &[
            "produce-large-batches",
            "produce",
            "produce-unbatched",
            "produce-tls",
            "fan-out-tls",
            "catch-up",
            "validation",
            "validation-lz4",
            "validation-zstd",
            "events-lz4",
            "events-zstd",
        ],
    ),
    (
        "part-partitions",
        &[
            "partition-counts",
            "many-partitions",
            "large-failover",
            "idle-partitions",
            "many-idle-partitions",
            "rebalances",
        ],
    ),
    (
        "part-tiered",
        &[
            "tiered-produce",
            "tiered-replicas",
            "tiered-read",
            "tiered-partitions",
            "tiered-replica",
            "tiered-outage",
            "tiered-restore",
            "topic-restore",
            "commit-pause",
        ],
    ),
    ("part-share", &["share-groups", "share-groups-record-limit"]),
    (
        "part-rest",
        &[
            "start-and-idle",
            "first-start",
            "recovery",
            "compaction",
            "offsets-load",
            "connections",
            "acls",
            "audit",
            "workers",
            "mirror",
            "switches",
            "distant-link",
            "zones",
            "registry",
        ],
    ),
];

/// The cases that `names` select, in the order of their numbers. No name selects all.
pub fn select(names: &[String]) -> Result<Vec<&'static Case>> {
    for name in names {
        ensure!(
            CASES.iter().any(|case| selects(name, case)),
            "no case or part is named {name}; there are:\n{}",
            list()
        );
    }
    Ok(CASES.iter().filter(|case| names.is_empty() || names.iter().any(|name| selects(name, case))).collect())
}

fn selects(name: &str, case: &Case) -> bool {
    name == case.name
        || name == case.number
        || PARTS.iter().any(|(part, cases)| *part == name && cases.contains(&case.name))
}

/// One line for each part, with its cases.
fn list() -> String {
    let line = |(part, _): &(&str, _)| {
        let cases = CASES.iter().filter(|case| selects(part, case));
        let cases: Vec<_> = cases.map(|case| format!("{} ({})", case.name, case.number)).collect();
        format!("  {part}: {}", cases.join(", "))
    };
    PARTS.iter().map(line).collect::<Vec<_>>().join("\n")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_parts_hold_each_case_once() {
        let mut in_parts: Vec<_> = PARTS.iter().flat_map(|(_, cases)| cases.iter().copied()).collect();
        let mut all: Vec<_> = CASES.iter().map(|case| case.name).collect();
        in_parts.sort_unstable();
        all.sort_unstable();
        assert_eq!(in_parts, all);
    }

    #[test]
    fn names_numbers_and_parts_select_a_case_once() {
        let selected = select(&["17a", "part-kubernetes", "produce"].map(str::to_owned)).unwrap();
        assert_eq!(selected.iter().map(|case| case.number).collect::<Vec<_>>(), ["2", "17a", "17c"]);
        let error = select(&["replica".to_owned()]).err().unwrap().to_string();
        assert!(error.contains("named replica;") && error.contains("replicas-tls (17a)"), "{error}");
    }
}
