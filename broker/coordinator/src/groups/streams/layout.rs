//! What a topology needs in this cluster: its tasks, and the partition counts of its repartition and changelog topics.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use image::TopicsImage;
use model::ErrorCode;
use wire::StreamsGroupTopologyValue as Topology;
use wire::create_topics_request::{CreatableTopic, CreatableTopicConfig};
use wire::streams_group_heartbeat_response::Status;
use wire::streams_group_topology_value::{CopartitionGroup, Subtopology, TopicInfo};

use crate::groups::hash::fnv;
use crate::protocol::rejection::{Rejection, reject};

const TASK_COUNT_MAX: i64 = 20_000;
const NAMED_TOPICS_MAX: usize = 5;

/// The codes of a heartbeat's statuses.
#[derive(Clone, Copy)]
pub(crate) enum Code {
    StaleTopology,
    MissingSourceTopics,
    IncorrectlyPartitionedTopics,
    MissingInternalTopics,
    ShutdownApplication,
    AssignmentDelayed,
    MissingClientTags,
}

impl Code {
    pub(crate) fn with(self, detail: impl Into<String>) -> Status {
        Status { status_code: self as i8, status_detail: detail.into() }
    }
}

type Counts<'a> = BTreeMap<&'a str, i32>;

#[derive(Debug, Default)]
pub(crate) struct Layout {
    /// By subtopology.
    pub(crate) task_counts: BTreeMap<Arc<str>, i32>,
    pub(crate) stateful: BTreeSet<Arc<str>>,
    /// Of the internal topics.
    pub(crate) partition_counts: BTreeMap<String, i32>,
    pub(crate) missing: Vec<CreatableTopic>,
    /// Why no task can be assigned.
    pub(crate) problem: Option<Status>,
    /// Changes with the source topics.
    pub(crate) hash: i64,
}

/// The topics that a subtopology reads.
pub(crate) fn sources(it: &Subtopology) -> impl Iterator<Item = &str> {
    it.source_topics
        .iter()
        .chain(it.repartition_source_topics.iter().map(|topic| &topic.name))
        .map(String::as_str)
}

pub(crate) fn some_of(names: impl ExactSizeIterator<Item = impl ToString>) -> String {
    let more = names.len().saturating_sub(NAMED_TOPICS_MAX);
    let named = names.take(NAMED_TOPICS_MAX).map(|name| name.to_string());
    Vec::from_iter(named.chain((more > 0).then(|| format!("and {more} more")))).join(", ")
}

impl Layout {
    pub(crate) fn from_topology(
        Topology { subtopologies: all, .. }: &Topology,
        topics: &TopicsImage,
    ) -> Result<Self, Rejection> {
        let existing = |name: &str| topics.topic(name).map(|topic| topic.partitions.len() as i32);
        let failed = |problem| Ok(Self { problem: Some(problem), ..Self::default() });
        let external = BTreeSet::from_iter(all.iter().flat_map(|it| &it.source_topics).map(String::as_str));
        let absent = Vec::from_iter(external.iter().filter(|name| existing(name).is_none()));
        if !absent.is_empty() {
            return failed(
                Code::MissingSourceTopics
                    .with(format!("These source topics do not exist: {}.", some_of(absent.iter()))),
            );
        }

        let mut counts = Counts::from_iter(external.iter().filter_map(|name| Some((*name, existing(name)?))));
        derive_repartitions(all, &mut counts)?;
        if let Err(problem) = all.iter().try_for_each(|it| {
            it.copartition_groups.iter().try_for_each(|group| copartition(it, group, &mut counts))
        }) {
            return failed(problem);
        }

        let mut layout =
            Self { hash: fnv(counts.values().flat_map(|count| count.to_be_bytes())), ..Self::default() };
        for it in all {
            let id = Arc::<str>::from(&*it.subtopology_id);
            let task_count = sources(it).map(|name| counts[name]).max().unwrap_or(0);
            layout.stateful.extend((!it.state_changelog_topics.is_empty()).then(|| Arc::clone(&id)));
            layout.task_counts.insert(id, task_count);

            let repartitions = it.repartition_source_topics.iter().map(|topic| (topic, counts[&*topic.name]));
            for (topic, count) in
                repartitions.chain(it.state_changelog_topics.iter().map(|topic| (topic, task_count)))
            {
                let is_first = layout.partition_counts.insert(topic.name.clone(), count).is_none();
                match existing(&topic.name) {
                    None if is_first => layout.missing.push(creatable(topic, count)),
                    Some(found) if found != count => {
                        let detail = format!(
                            "Topic {} has {found} partitions, but needs {count}. Add partitions, or reset the application.",
                            topic.name
                        );
                        return failed(Code::IncorrectlyPartitionedTopics.with(detail));
                    }
                    _ => {}
                }
            }
        }

        let task_count: i64 = layout.task_counts.values().copied().map(i64::from).sum();
        if task_count > TASK_COUNT_MAX {
            let message = format!(
                "The topology has {task_count} tasks; the limit is {TASK_COUNT_MAX}. Split the application, or use group.protocol=classic."
            );
            return reject(ErrorCode::StreamsInvalidTopology, message);
        }

        if !layout.missing.is_empty() {
            let names = some_of(layout.missing.iter().map(|topic| &topic.name));
            layout.problem = Some(
                Code::MissingInternalTopics.with(format!("These internal topics do not exist yet: {names}.")),
            );
        }
        Ok(layout)
    }
}

/// Without a count of its own, a repartition topic gets the highest among the inputs of the subtopologies that write it.
fn derive_repartitions<'a>(all: &'a [Subtopology], counts: &mut Counts<'a>) -> Result<(), Rejection> {
    let repartitions = || all.iter().flat_map(|it| &it.repartition_source_topics);
    counts.extend(
        repartitions().filter(|topic| topic.partitions > 0).map(|topic| (&*topic.name, topic.partitions)),
    );

    let mut readers = BTreeMap::<&str, Vec<usize>>::new();
    for (index, it) in all.iter().enumerate() {
        sources(it).for_each(|name| readers.entry(name).or_default().push(index));
    }

    // From the highest count down, so that each subtopology is visited once.
    let mut known = Vec::from_iter(counts.iter().map(|(name, count)| (*count, *name)));
    let mut visited = BTreeSet::new();
    known.sort();

    while let Some((count, name)) = known.pop() {
        for index in readers.remove(name).into_iter().flatten().filter(|index| visited.insert(*index)) {
            for sink in &all[index].repartition_sink_topics {
                counts.entry(sink).or_insert_with(|| {
                    known.push((count, sink));
                    count
                });
            }
        }
    }

    match repartitions().find(|topic| !counts.contains_key(&*topic.name)) {
        Some(topic) => reject(
            ErrorCode::StreamsInvalidTopology,
            format!("No source topic leads to the repartition topic {}.", topic.name),
        ),
        None => Ok(()),
    }
}

/// Gives the topics of a join the same count.
fn copartition<'a>(
    it: &'a Subtopology,
    group: &CopartitionGroup,
    counts: &mut Counts<'a>,
) -> Result<(), Status> {
    let internal = Vec::from_iter(
        group
            .repartition_source_topics
            .iter()
            .filter_map(|index| it.repartition_source_topics.get(*index as usize)),
    );

    let external = group.source_topics.iter().filter_map(|index| it.source_topics.get(*index as usize));
    let fixed = external.chain(internal.iter().filter(|topic| topic.partitions > 0).map(|topic| &topic.name));
    let fixed = BTreeMap::from_iter(fixed.map(|name| (counts[&**name], name)));
    if fixed.len() > 1 {
        let named = some_of(fixed.iter().map(|(count, name)| format!("{name} has {count}")));
        return Err(Code::IncorrectlyPartitionedTopics
            .with(format!("Joined topics need the same number of partitions, but {named}.")));
    }

    let count = fixed.into_keys().next().or_else(|| internal.iter().map(|topic| counts[&*topic.name]).max());
    counts.extend(internal.iter().filter_map(|topic| Some((&*topic.name, count?))));
    Ok(())
}

fn creatable(topic: &TopicInfo, num_partitions: i32) -> CreatableTopic {
    let configs = topic
        .topic_configs
        .iter()
        .map(|it| CreatableTopicConfig { name: it.key.clone(), value: Some(it.value.clone()) });
    let replication_factor = if topic.replication_factor == 0 { -1 } else { topic.replication_factor };
    CreatableTopic {
        name: topic.name.clone(),
        num_partitions,
        replication_factor,
        configs: configs.collect(),
        assignments: Vec::new(),
    }
}
