//! Names what a restore lacks: each partition in the log, and a summary for the status.

use super::source::Source;
use crate::coordinators::OFFSETS_TOPIC;

/// How many names a sentence lists.
const LISTED_COUNT: usize = 5;

/// The summary is empty if the restore lacks nothing.
pub(super) fn log_and_summarize(source: &Source) -> String {
    let mut unavailable = Vec::new();
    let mut truncated_count = 0;
    let mut without_later = Vec::new();

    for (topic, index, partition) in source.partitions() {
        let saved = &topic.partitions[index as usize];
        let name = format!("{}-{index}", topic.name);

        if saved.is_lacking() {
            tracing::warn!(
                partition = name,
                saved_end = saved.end.0,
                "a partition was unavailable at the recovery point; restoring what the bucket has of it"
            );
            unavailable.push(name.clone());
        }
        if partition.end < saved.end {
            tracing::warn!(
                partition = name,
                from = saved.end.0,
                to = partition.end.0,
                "the original cluster truncated a partition after the recovery point; restoring it as it was afterwards"
            );
            truncated_count += 1;
        }
        if let Some(cause) = &partition.later_lack {
            tracing::warn!(
                partition = name,
                cause,
                "restoring a partition with all records of the recovery point, but without some later ones"
            );
            without_later.push(name);
        }
    }

    let details = source.point.details.as_ref();
    let offsets_partitions = details.iter().flat_map(|details| &details.lacking_offsets_partitions);
    unavailable.extend(offsets_partitions.map(|index| format!("{OFFSETS_TOPIC}-{index}")));

    let mut sentences = Vec::new();
    if !unavailable.is_empty() {
        sentences.push(format!(
            "these partitions were unavailable or behind at the recovery point, so they may end before or after it: {}",
            listed(&unavailable)
        ));
    }
    if truncated_count > 0 {
        sentences.push(truncation_warning(truncated_count));
    }
    if !without_later.is_empty() {
        sentences.push(format!(
            "these partitions have all records of the point, but perhaps not all that were uploaded later: {}",
            listed(&without_later)
        ));
    }
    if let Some(details) = details.filter(|details| !details.excluded_topics.is_empty()) {
        sentences.push(format!("the backup left out these topics: {}", listed(&details.excluded_topics)));
    }
    sentences.join("; ")
}

pub(super) fn truncation_warning(partition_count: usize) -> String {
    format!(
        "records of the recovery point are missing in {partition_count} partition(s) that the original cluster truncated \
         afterwards; `ottla backups verify` names them"
    )
}

/// The first few names, and how many more there are.
pub(super) fn listed(names: &[String]) -> String {
    match names.split_at_checked(LISTED_COUNT) {
        Some((first, more @ [_, ..])) => format!("{} and {} more", first.join(", "), more.len()),
        _ => names.join(", "),
    }
}
