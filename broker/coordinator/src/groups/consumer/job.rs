//! Work that may take too long for the coordinator's lock: large assignments, and matching regular expressions.
//!
//! A decision hands out a [`Job`] with a snapshot of what it needs. The caller runs it on another thread and passes the
//! result to [`GroupCoordinator::on_job_result`]. The group keeps changing meanwhile, so the result is fitted to the group
//! as it is by then. A job whose result is lost is handed out again by a later heartbeat.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use image::TopicsImage;
use model::{Instant, Uuid};

use crate::groups::consumer::assignor::{Assignor, Input};
use crate::groups::consumer::group::ConsumerGroup;
use crate::groups::consumer::member::{Member, Subscription};
use crate::groups::consumer::pattern::TopicPattern;
use crate::protocol::partitions::Partitions;

/// A computation that a decision leaves to its caller.
#[derive(Debug)]
pub struct Job {
    pub(crate) group_id: Arc<str>,
    pub(crate) started: Instant,
    pub(crate) topics: TopicsImage,
    pub(crate) work: Work,
}

#[derive(Debug)]
pub(crate) enum Work {
    Assign(Assignor, Box<ConsumerGroup>),
    Resolve(Arc<str>),
}

/// What a [`Job`] computed.
#[derive(Debug)]
pub struct JobResult {
    pub(crate) group_id: Arc<str>,
    pub(crate) started: Instant,
    pub(crate) topics: TopicsImage,
    pub(crate) outcome: JobOutcome,
}

#[derive(Debug)]
pub(crate) enum JobOutcome {
    Assigned { epoch: i32, targets: Vec<(Member, Partitions)> },
    Resolved { regex: Arc<str>, matched: BTreeSet<Arc<str>> },
}

impl Job {
    /// Does the work. `may_describe` says whether the client whose request led to the job may see a topic.
    pub fn run(self, may_describe: impl Fn(&str) -> bool) -> JobResult {
        let outcome = match self.work {
            Work::Assign(assignor, group) => {
                JobOutcome::Assigned { epoch: group.epoch, targets: assign(assignor, &group, &self.topics) }
            }
            Work::Resolve(regex) => {
                let names = &self.topics.by_name;
                let matched = match TopicPattern::new(&regex) {
                    Ok(pattern) => names
                        .keys()
                        .filter(|name| pattern.matches(name) && may_describe(name))
                        .cloned()
                        .collect(),
                    // Requests are validated, so another broker has accepted this one.
                    Err(error) => {
                        tracing::warn!(
                            group_id = &*self.group_id,
                            regex = &*regex,
                            error,
                            "failed to compile a subscription's regular expression; it matches no topic"
                        );
                        BTreeSet::new()
                    }
                };
                JobOutcome::Resolved { regex, matched }
            }
        };
        JobResult { group_id: self.group_id, started: self.started, topics: self.topics, outcome }
    }
}

/// Computes every member's target.
pub(crate) fn assign(
    assignor: Assignor,
    group: &ConsumerGroup,
    topics: &TopicsImage,
) -> Vec<(Member, Partitions)> {
    let topics = group.subscribed_topics(topics);
    let by_name: BTreeMap<&str, usize> =
        topics.iter().zip(0..).map(|(topic, node_index)| (&*topic.name, node_index)).collect();
    let by_id: BTreeMap<Uuid, usize> =
        topics.iter().zip(0..).map(|(topic, node_index)| (topic.id, node_index)).collect();
    // Static members are ordered by instance id, so that they keep their ranges when they get new member ids.
    let mut members: Vec<&Member> = group.members().collect();
    members.sort_by_key(|&member| (member.metadata.instance_id.is_none(), &member.metadata.instance_id));

    let partition_counts = topics.iter().map(|topic| topic.partitions.len() as i32).collect();
    let mut input = Input { partition_counts, subscriptions: Vec::new(), members: Vec::new() };
    // Equal subscriptions are shared, so their addresses identify them.
    let mut known = BTreeMap::<*const Subscription, usize>::new();
    for member in &members {
        let subscription = &member.metadata.subscription;
        let node_index = *known.entry(Arc::as_ptr(subscription)).or_insert_with(|| {
            let matched = subscription.regex.as_ref().and_then(|regex| group.regex_topics(regex));
            let names = subscription.names.iter().chain(matched.into_iter().flatten());
            let topics: BTreeSet<usize> = names.filter_map(|name| by_name.get(&**name).copied()).collect();
            input.subscriptions.push(topics.into_iter().collect());
            input.subscriptions.len() - 1
        });
        let previous = group.target(&member.id).into_iter().flat_map(|target| target.iter());
        let previous = previous.filter_map(|(topic_id, index)| Some((*by_id.get(topic_id)?, *index)));
        input.members.push((node_index, previous.collect()));
    }
    let targets = (assignor.assign(&input).into_iter())
        .map(|slots| slots.into_iter().map(|(topic, index)| (topics[topic].id, index)).collect());
    members.into_iter().cloned().zip(targets).collect()
}
