//! Starts the jobs of a consumer group, and applies their results if these are still current.

use std::sync::Arc;
use std::time::Duration;

use image::TopicsImage;

use crate::groups::consumer::group::RegexCheck;
use crate::groups::consumer::job::{Job, JobOutcome, JobResult, Work, assign};
use crate::groups::consumer::member::Member;
use crate::groups::consumer::record::ConsumerRecord;
use crate::handlers::consumer::transition::ConsumerTransition;
use crate::protocol::epochs::INITIAL_EPOCH;
use crate::protocol::partitions::Partitions;
use crate::protocol::time::Now;
use crate::state::coordinator::GroupCoordinator;
use crate::state::decision::Decision;

/// The largest assignment that a heartbeat computes itself, in partitions plus pairs of a member and a topic.
const INLINE_ASSIGNMENT_SIZE_MAX: usize = 1_000;
/// How long a job may take before it is presumed lost.
const JOB_TIMEOUT: Duration = Duration::from_secs(10);
/// The minimum time between two resolutions of a regular expression.
const REGEX_INTERVAL_MIN: Duration = Duration::from_secs(1);

impl ConsumerTransition<'_> {
    /// Computes a new target assignment or starts a job for it, if one is needed and `interval` has passed since the last.
    pub(super) fn update_target(&mut self, topics: &TopicsImage, interval: Duration) {
        let group = &self.group;
        let now = self.now;
        let is_recent = self.assignment_age() < interval;
        let is_running = group.soft.assigning_since.is_some_and(|since| now.instant < since + JOB_TIMEOUT);
        if !group.needs_assignment() || is_recent || is_running {
            return;
        }

        let assignor = group.assignor(&self.config.consumer.assignors);
        let size = group.soft.partition_count + group.member_count() * group.soft.topic_count.max(1);
        if size <= INLINE_ASSIGNMENT_SIZE_MAX {
            let epoch = group.epoch;
            let targets = assign(assignor, group, topics);
            self.set_targets(epoch, &targets);
        } else {
            self.start_job(topics, Work::Assign(assignor, Box::new(self.group.clone())));
            self.group.soft.assigning_since = Some(now.instant);
        }
    }

    /// The time since the target assignment was computed. A timestamp in the future comes from another broker's clock, and
    /// counts as long ago so that it does not delay the next assignment.
    pub(super) fn assignment_age(&self) -> Duration {
        let age = self.now.wall.0.saturating_sub(self.group.assignment_timestamp);
        u64::try_from(age).map_or(Duration::MAX, Duration::from_millis)
    }

    /// Starts a job that resolves a regular expression, if it is new, topics were created or deleted, or it is time to take
    /// changed ACLs into account.
    pub(super) fn update_regex(&mut self, topics: &TopicsImage, regex: &Arc<str>) {
        let is_due = self.group.soft.regex_checks.get(regex).is_none_or(|check| {
            let interval = match &check.names {
                None => JOB_TIMEOUT,
                Some(names) if names.ptr_eq(&topics.by_name) => self.config.consumer.regex_refresh_interval,
                Some(_) => REGEX_INTERVAL_MIN,
            };
            self.now.instant >= check.started + interval
        });
        if is_due {
            let check = RegexCheck { started: self.now.instant, names: None };
            self.group.soft.regex_checks.insert(regex.clone(), check);
            self.start_job(topics, Work::Resolve(regex.clone()));
        }
    }

    fn start_job(&mut self, topics: &TopicsImage, work: Work) {
        let group_id = self.group_id.clone();
        let started = self.now.instant;
        self.decision.jobs.push(Job { group_id, started, topics: topics.clone(), work });
    }

    /// Records the targets that were computed for the group as it was in `epoch`.
    fn set_targets(&mut self, epoch: i32, targets: &[(Member, Partitions)]) {
        for (then, target) in targets {
            // Since then the member may have left, or have been replaced by one with the same instance id.
            let successor = || self.group.static_member(then.metadata.instance_id.as_deref()?);
            let Some(member) = self.group.member(&then.id).or_else(successor) else { continue };
            if self.group.target(&member.id).is_none_or(|old| **old != *target) {
                self.write(ConsumerRecord::target(&self.group_id, &member.id, Some(target)));
            }
        }

        self.write(ConsumerRecord::assignment_epoch(&self.group_id, Some((epoch, self.now.wall.0))));
        self.group.soft.assigning_since = None;
        tracing::info!(
            group_id = &*self.group_id,
            assignment_epoch = epoch,
            members = targets.len(),
            "computed a new target assignment; the group is rebalancing"
        );
    }

    fn apply_result(&mut self, result: &JobResult) {
        match &result.outcome {
            JobOutcome::Assigned { epoch, targets } => {
                let is_awaited = self.group.soft.assigning_since == Some(result.started);
                if is_awaited && (self.group.assignment_epoch + 1..=self.group.epoch).contains(epoch) {
                    self.set_targets(*epoch, targets);
                }
            }
            JobOutcome::Resolved { regex, matched } => {
                let check = self.group.soft.regex_checks.get_mut(regex);
                // A slow result may be the only one so far, but it must not replace that of a later job.
                let Some(check) = check else { return };
                if check.started == result.started {
                    check.names = Some(result.topics.by_name.clone());
                } else if self.group.regex_topics(regex).is_some() {
                    return;
                }

                if self.group.regex_topics(regex) != Some(matched) {
                    let value = wire::ConsumerGroupRegularExpressionValue {
                        topics: matched.iter().map(|name| name.to_string()).collect(),
                        // Kafka resolves an expression again if this is below the offset of its metadata.
                        version: 0,
                        timestamp: self.now.wall.0,
                    };
                    self.write(ConsumerRecord::regex(&self.group_id, regex, Some(value)));
                    // A new group has nothing to assign or revoke until a topic matches.
                    let is_changed = !matched.is_empty() || self.group.epoch > INITIAL_EPOCH;
                    self.update_epoch(&result.topics, is_changed);
                }
            }
        }
    }
}

impl GroupCoordinator {
    /// Decides what to record of a job's result. A result that is out of date changes nothing.
    pub fn on_job_result(&self, result: &JobResult, now: Now) -> Decision {
        let Some(mut transition) = self.consumer_transition(&result.group_id, now) else {
            return self.decide_records(Vec::new());
        };
        transition.apply_result(result);
        transition.into_decision()
    }
}
