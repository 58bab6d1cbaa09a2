//! Summarizes what a restore lacks, for its status.

use std::collections::BTreeSet;

use crate::RestorePlan;

/// How many names a sentence lists.
const LISTED_COUNT: usize = 5;

impl RestorePlan {
    /// One sentence for each kind of lack in the restored partitions.
    pub fn partition_warnings(&self) -> Vec<String> {
        let mut unavailable = Vec::new();
        let mut truncated_count = 0;
        let mut without_later = Vec::new();
        let mut aborted = Vec::new();

        for (topic, index, partition) in self.partitions() {
            let saved = &topic.partitions[index as usize];
            let name = format!("{}-{index}", topic.name);

            // A restore to a time completes the partition from the later points, or says that it cannot.
            if saved.is_lacking() && self.timeline.until.is_none() {
                unavailable.push(name.clone());
            }
            truncated_count += usize::from(partition.is_truncated);
            for (producer, first_offset) in &partition.aborted {
                aborted.push(format!("producer {} in {name} from offset {first_offset}", producer.0));
            }
            if partition.later_lack.is_some() {
                without_later.push(name);
            }
        }

        let later_lack = match self.timeline.until {
            Some(_) => "these partitions have all records of the point, but may end before the time",
            None => {
                "these partitions have all records of the point, but perhaps not all that were uploaded later"
            }
        };
        let sentences = [
            sentence(
                "these partitions were unavailable, behind or in a long transaction at the recovery point, so they may end before or after it",
                &unavailable,
            ),
            (truncated_count > 0).then(|| truncation_warning(truncated_count)),
            sentence(later_lack, &without_later),
            sentence(
                "these transactions are aborted at the end, and are partial if another partition has their commit",
                &aborted,
            ),
            self.point_warning(),
        ];
        sentences.into_iter().flatten().collect()
    }

    /// The sentence about points that are not the moment that the user has asked for.
    pub fn point_warning(&self) -> Option<String> {
        let name = &self.point().name;
        if self.timeline.until.is_some() {
            return self.timeline.has_wrong_clock().then(|| {
                format!(
                    "a broker's clock was wrong around that time, so check where the topics end; the configs and group offsets \
                     are those of recovery point {name}"
                )
            });
        }

        let reason = self.timeline.cut.inconsistency.as_ref()?;
        let is_exact = self.partitions().iter().any(|(_, _, partition)| partition.ends_at_cut);
        is_exact.then(|| {
            format!(
                "recovery point {name} is not consistent, so a transaction may be partial or not match its group's offsets: \
                 {reason}"
            )
        })
    }

    /// The sentence about groups whose offsets are older than the base point, if there may be any.
    pub fn offsets_warning(&self) -> Option<String> {
        let indexes = &self.point().details.as_ref()?.lacking_offsets_partitions;
        let names = Vec::from_iter(indexes.iter().map(|index| format!("__consumer_offsets-{index}")));
        sentence(
            "these partitions were unavailable at the recovery point, so their groups have earlier offsets or none",
            &names,
        )
    }

    /// What the restore of a cluster lacks beyond its partitions.
    pub fn cluster_warnings(&self) -> Vec<String> {
        let mut sentences = Vec::from_iter(self.offsets_warning());

        let later_topics = self.timeline.later.iter().flat_map(|later| later.topics.values());
        let recreated =
            later_topics.filter(|later| self.topic(&later.name).is_some_and(|it| it.saved.id != later.id));
        let recreated = Vec::from_iter(BTreeSet::from_iter(recreated.map(|topic| topic.name.clone())));
        sentences.extend(sentence(
            "these topics were recreated around the time, and the restore has their predecessors",
            &recreated,
        ));

        if let Some(details) = &self.point().details {
            sentences.extend(sentence("the backup left out these topics", &details.excluded_topics));
        }
        sentences
    }
}

/// `None` without names.
fn sentence(statement: &str, names: &[String]) -> Option<String> {
    (!names.is_empty()).then(|| format!("{statement}: {}", listed(names)))
}

/// The sentence about partitions of a point of level 1 that have lost records since.
pub fn truncation_warning(partition_count: usize) -> String {
    format!(
        "records of the recovery point are missing in {partition_count} partition(s) that the original cluster truncated \
         afterwards; `ottla backups verify` names them"
    )
}

/// The first few names, and how many more there are.
pub fn listed(names: &[String]) -> String {
    match names.split_at_checked(LISTED_COUNT) {
        Some((first, more @ [_, ..])) => format!("{} and {} more", first.join(", "), more.len()),
        _ => names.join(", "),
    }
}
