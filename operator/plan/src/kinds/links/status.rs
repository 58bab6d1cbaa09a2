//! A link's status and events, from its workers' report and from the state of its topics on the target.

use std::collections::BTreeMap;
use std::net::SocketAddr;

use api::kafka_mirror_link::{
    KafkaMirrorLinkStatus, LinkProblem, LinkState, MirrorMode, ObservedLinkState as State, RecopyStatus,
    RemovedRange,
};
use api::mirror_worker::{PROBLEMS_MAX, Problem, Reason as WorkerReason, Report, TopicState};
use jiff::{SignedDuration, Timestamp};

use super::{ManagedLink, lag};
use crate::objects::verdict::{ResourceEvent, Verdict};
use crate::{Health, Reason, condition};

/// How long the status keeps a lag that has changed only a little.
const LAG_REFRESH: SignedDuration = SignedDuration::from_secs(15);
/// How long it keeps times and messages when nothing else has changed.
const REFRESH: SignedDuration = SignedDuration::from_secs(30);
const MESSAGE_BYTES_MAX: usize = 1024;
/// The most topics, and ranges, that `status.recopy` names.
const RECOPY_TOPICS_MAX: usize = 1000;
/// The most topics that a message names.
const NAMED_TOPICS_MAX: usize = 5;
const SOURCE_WARNING: &str =
    "the old source may still accept writes, which are not copied: stop its producers";

/// The link's topics on the target, with the states that are stored there.
pub type Stored = BTreeMap<String, TopicState>;

/// Whether a topic has become writable permanently.
pub(super) fn is_switched(state: &TopicState) -> bool {
    matches!(state, TopicState::Promoted | TopicState::FailedOver)
}

/// What is observed of a link.
#[derive(Clone, Copy, Debug, Default)]
pub struct Observed<'a> {
    /// The merged reports of the workers that have the present file.
    pub report: Option<&'a Report>,
    /// In mode `OffsetPreserving`, if the target responds: the link's topics there.
    pub stored: Option<&'a Stored>,
    /// Whether the link has workers, running or not.
    pub has_workers: bool,
    /// What keeps the workers from running, or a failover from completing.
    pub problem: Option<&'a Verdict>,
}

/// What to publish about a link.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LinkOutcome {
    /// The verdict for the `Ready` condition. A link that is inactive on request has `Health::Ready` and another reason.
    pub verdict: Verdict,
    /// The whole status.
    pub status: KafkaMirrorLinkStatus,
    /// Whether it differs enough from the last one to be written.
    pub is_due: bool,
    /// The events to publish with it.
    pub events: Vec<ResourceEvent>,
}

impl ManagedLink {
    /// Whether the link needs no workers any more: it is to fail over, or its promotion is complete.
    pub fn is_finished(&self, observed: &Observed<'_>) -> bool {
        match self.spec.settings.state {
            LinkState::Mirroring | LinkState::Paused => false,
            LinkState::FailedOver => true,
            LinkState::Promoted => {
                let was_finished = matches!(self.status.state, Some(State::Promoted | State::FailedOver));
                let Some(stored) = observed.stored else { return was_finished && !observed.has_workers };
                // Only a worker knows whether the source has a topic that the target does not have yet.
                let is_complete = match observed.report {
                    Some(report) => {
                        report.is_current
                            && report.topics.values().all(|topic| is_switched(&topic.state))
                            && (!report.topics.is_empty() || report.problems.is_empty())
                    }
                    None => !observed.has_workers && (was_finished || !stored.is_empty()),
                };
                is_complete && stored.values().all(is_switched)
            }
        }
    }

    /// The verdict about a running worker whose report cannot be fetched, unless the other workers' `report` says more.
    pub fn unreachable_worker(
        &self,
        report: Option<&Report>,
        address: SocketAddr,
        cause: &str,
    ) -> Option<Verdict> {
        let says_more = report.is_some_and(|report| report.is_current || !report.problems.is_empty());
        if says_more || self.spec.settings.state == LinkState::FailedOver {
            return None;
        }
        let message = format!(
            "failed to fetch the report of a worker of Deployment {} from {address}: {}; if this lasts, check the worker's \
             log, and that NetworkPolicies let the operator reach that port",
            self.workers_name(),
            shortened(cause)
        );
        Some(Verdict::reconciling(Reason::WorkersStarting, message))
    }

    /// The status and events that report what is observed.
    pub fn outcome(&self, observed: &Observed<'_>, now: Timestamp) -> LinkOutcome {
        let mut status = self.measurements(observed, now);
        let state = self.state(observed, &status);
        status.state = Some(state);

        let is_switched = matches!(state, State::Promoted | State::FailedOver);
        if state == State::Promoted && count(&status, TopicState::FailedOver) == 0 {
            status.lag_records = Some(0);
            status.lag_seconds = Some(0);
        }

        if state == State::Mirroring && self.switched_against_spec(observed).is_some() {
            // The lag of those topics is not measured.
            status.lag_records = None;
            status.lag_seconds = None;
            status.lag_measured_at = None;
        }

        if is_switched && self.is_finished(observed) {
            status.problems = Vec::new();
            status.problem_count = None;
            status.recopy = None;
            status.warnings.retain(is_about_tombstones);
        }

        if state == State::FailedOver || count(&status, TopicState::FailedOver) > 0 {
            let reason = Reason::SourceMayAcceptWrites.to_string();
            let message = SOURCE_WARNING.to_owned();
            status.warnings.insert(0, LinkProblem { reason, topic: None, partition: None, message });
        }

        let verdict = self.verdict(observed, state, &status);
        status.observed_generation = self.generation;
        let previous = &self.status.conditions;
        let now_text = now.to_string();
        let condition = |kind, value| {
            condition(
                previous,
                kind,
                value,
                verdict.reason.as_str(),
                &verdict.message,
                self.generation,
                &now_text,
            )
        };

        status.conditions = match (verdict.health, verdict.reason) {
            (Health::Ready, reason) if reason != Reason::Ready => {
                vec![condition("Ready", false), condition(reason.as_str(), true)]
            }
            _ => verdict.conditions(previous, self.generation, &now_text),
        };

        // A user who fails over a promoted link and waits for this condition must not wait forever.
        if state == State::Promoted && self.spec.settings.state == LinkState::FailedOver {
            status.conditions.push(condition("FailedOver", true));
        }

        let is_due = is_due(&self.status, &status, now);
        if is_due {
            status.updated_at = Some(now_text);
        }

        LinkOutcome { is_due, events: self.events(&status), verdict, status }
    }

    /// The status without the state and the conditions. Fields that were not observed keep their last value.
    fn measurements(&self, observed: &Observed<'_>, now: Timestamp) -> KafkaMirrorLinkStatus {
        let mut status = KafkaMirrorLinkStatus {
            problems: Vec::new(),
            problem_count: None,
            warnings: Vec::new(),
            ..self.status.clone()
        };

        let current = observed.report.filter(|report| report.is_current);
        let knows_switches = observed.stored.is_some() || self.spec.settings.mode == MirrorMode::MirrorMaker2;
        if observed.stored.is_some() || current.is_some() && knows_switches {
            status.topics_by_state.clear();
            for state in topic_states(current, observed.stored).into_values() {
                *status.topics_by_state.entry(format!("{state:?}")).or_default() += 1;
            }
        }

        let Some(report) = observed.report else {
            // The workers that report the same gaps again must not cause the same events.
            let is_kept = |one: &&LinkProblem| is_gap(one) || is_about_tombstones(one);
            status.warnings.extend(self.status.warnings.iter().filter(is_kept).cloned());
            return status;
        };

        status.problems = report.problems.iter().take(PROBLEMS_MAX).map(to_link_problem).collect();
        status.problem_count = (report.problem_count > 0).then(|| signed(report.problem_count));
        status.warnings = report.warnings.iter().take(PROBLEMS_MAX).map(to_link_problem).collect();
        status.source_cluster_id =
            report.source_cluster_id.as_deref().map(shortened).or(status.source_cluster_id);

        let synced_at = report.groups_synced_at_ms.and_then(|ms| Timestamp::from_second(ms / 1000).ok());
        status.groups_synced_at = synced_at.map(|time| time.to_string()).or(status.groups_synced_at);
        let last_time = time_of(self.status.lag_measured_at.as_deref());

        // What earlier workers have stored can be older than what this status has.
        if let Some(lag) = lag::for_link(report, observed.stored)
            && let Ok(time) = Timestamp::from_second(lag.measured_at_ms / 1000)
            && (report.is_current || last_time.is_none_or(|last| last <= time))
        {
            status.lag_records = Some(signed(lag.records));
            status.lag_seconds = Some(lag.seconds.round() as i64);
            status.lag_measured_at = Some(time.min(now).to_string());
        }

        let Some(report) = current else { return status };
        status.recopy = report.recopy.as_ref().map(|recopy| RecopyStatus {
            approval: shortened(&recopy.approval),
            records_lost: signed(recopy.records_lost),
            topics: (recopy.topics.iter().take(RECOPY_TOPICS_MAX))
                .map(|(topic, records)| (shortened(topic), signed(*records)))
                .collect(),
            ranges: (recopy.ranges.iter().take(RECOPY_TOPICS_MAX))
                .map(|range| RemovedRange {
                    topic: shortened(&range.topic),
                    cause: range.cause.as_deref().map(shortened),
                    ..*range
                })
                .collect(),
        });
        status
    }

    fn state(&self, observed: &Observed<'_>, status: &KafkaMirrorLinkStatus) -> State {
        let desired = self.spec.settings.state;
        let [promoted, failed_over] =
            [TopicState::Promoted, TopicState::FailedOver].map(|state| count(status, state));
        let topics: u32 = status.topics_by_state.values().sum();
        let was_finished = matches!(self.status.state, Some(State::Promoted | State::FailedOver));
        let is_switched = promoted + failed_over == topics
            && match desired {
                LinkState::FailedOver => observed.stored.is_some() || was_finished,
                LinkState::Promoted => self.is_finished(observed),
                LinkState::Mirroring | LinkState::Paused => topics > 0,
            };

        if is_switched {
            let is_promoted = match desired {
                LinkState::Promoted => promoted > 0 || failed_over == 0,
                _ => promoted > 0 && failed_over == 0,
            };
            return if is_promoted { State::Promoted } else { State::FailedOver };
        }

        let paused = count(status, TopicState::Paused);
        match desired {
            LinkState::Promoted => State::Promoting,
            LinkState::FailedOver => State::Pending,
            _ if !observed.report.is_some_and(|report| report.is_current) => State::Pending,
            LinkState::Paused if topics == 0 => State::Paused,
            _ if self.spec.settings.wants(LinkState::Paused)
                && paused > 0
                && paused + promoted + failed_over == topics =>
            {
                State::Paused
            }
            LinkState::Paused
                if self.spec.settings.topics.overrides.iter().all(|topic| topic.state.is_none()) =>
            {
                State::Paused
            }
            _ => State::Mirroring,
        }
    }

    fn verdict(&self, observed: &Observed<'_>, state: State, status: &KafkaMirrorLinkStatus) -> Verdict {
        let inactive = |reason, message: String| Verdict { health: Health::Ready, reason, message };
        let revert = match self.spec.settings.state {
            LinkState::Mirroring | LinkState::Paused => "; this is final, whatever spec.state says",
            LinkState::Promoted | LinkState::FailedOver => "",
        };

        match state {
            State::Promoted => {
                return inactive(
                    Reason::Promoted,
                    format!("the topics are promoted and writable on the target{revert}"),
                );
            }
            State::FailedOver => {
                let lag = last_lag(status);
                return inactive(
                    Reason::FailedOver,
                    format!("the topics are writable on the target{revert}; {lag}; {SOURCE_WARNING}"),
                );
            }
            _ => {}
        }

        if let Some(problem) = observed.problem {
            return problem.clone();
        }

        if self.spec.settings.state == LinkState::FailedOver {
            return Verdict::reconciling(
                Reason::FailingOver,
                "waiting for the target to make the topics writable",
            );
        }

        if let Some(problem) = observed.report.and_then(|report| report.problems.first()) {
            let (reason, health) = condition_of(problem.reason);
            let others = status.problem_count.filter(|count| *count > 1);
            let others = others.map(|count| format!("; there are {count} problems, see status.problems"));
            return Verdict {
                health,
                reason,
                message: with_location(&to_link_problem(problem)) + &others.unwrap_or_default(),
            };
        }

        let Some(report) = observed.report.filter(|report| report.is_current) else {
            let message = match observed.report {
                Some(_) => "waiting for the workers to share the partitions and measure their lag".to_owned(),
                None => format!(
                    "waiting for a worker of Deployment {} to start and respond on port {}",
                    self.workers_name(),
                    super::HTTP_PORT
                ),
            };
            return Verdict::reconciling(Reason::WorkersStarting, message);
        };

        if let Some(verdict) = self.switched_against_spec(observed) {
            return verdict;
        }

        let is_selected = |name: &&String| report.topics.values().any(|topic| topic.target == **name);
        let mut read_only = observed.stored.into_iter().flatten().filter(|(_, state)| !is_switched(state));
        if state == State::Promoting
            && let Some((topic, _)) = read_only.find(|(name, _)| !is_selected(name))
        {
            let message = format!(
                "the topic {topic} is a copy of this link, but is not on the source or not selected, so it cannot be \
                 promoted: select it in spec.topics, or give it the state FailedOver in spec.topics.overrides"
            );
            return Verdict::stalled(Reason::TopicNotSelected, message);
        }

        let starting = count(status, TopicState::Pending);
        let copied = count(status, TopicState::Mirroring);
        let warning = |reason| {
            report
                .warnings
                .iter()
                .find(|one| one.reason == reason)
                .map(|one| with_location(&to_link_problem(one)))
        };

        if let Some(message) =
            warning(WorkerReason::PromotionBlocked).and(warning(WorkerReason::TombstonesAtRisk))
        {
            return Verdict::stalled(Reason::TombstonesAtRisk, message);
        }
        if let Some(message) =
            warning(WorkerReason::PromotionBlocked).and(warning(WorkerReason::CopyStartsLater))
        {
            return Verdict::stalled(Reason::CopyStartsLater, message);
        }

        match state {
            State::Paused => {
                inactive(Reason::Paused, "the link is paused; its workers report the lag".to_owned())
            }
            _ if count(status, TopicState::Promoting) > 0
                && !self.spec.settings.wants(LinkState::Promoted) =>
            {
                Verdict::reconciling(
                    Reason::Promoting,
                    "a promotion was reverted; the workers complete it if they can, and otherwise cancel it and make \
                     the source writable again",
                )
            }
            _ if state == State::Promoting || count(status, TopicState::Promoting) > 0 => {
                Verdict::reconciling(
                    Reason::Promoting,
                    "the workers are copying the last records and group offsets",
                )
            }
            _ if starting > 0 => Verdict::reconciling(
                Reason::TopicsPending,
                format!("the copy of {starting} topic(s) has not started yet"),
            ),
            _ if copied > 0 => Verdict::ready(format!("copying {copied} topic(s)")),
            // Workers of the first release report a deleted source topic as a warning.
            _ => match warning(WorkerReason::SourceChanged) {
                Some(message) => Verdict::stalled(Reason::SourceChanged, message),
                None => Verdict::reconciling(
                    Reason::NoTopics,
                    "no topic of the source matches spec.topics: create one, or correct the filters",
                ),
            },
        }
    }

    /// The stall of a link whose spec asks it to copy topics that have become writable, as after a revert in Git.
    fn switched_against_spec(&self, observed: &Observed<'_>) -> Option<Verdict> {
        let is_stored_as_switched =
            |name| observed.stored.and_then(|stored| stored.get(name)).is_some_and(is_switched);
        let topics = observed.report?.topics.iter().filter(|(name, topic)| {
            (is_switched(&topic.state) || is_stored_as_switched(*name))
                && self.spec.settings.state_of(name) == LinkState::Mirroring
        });
        let names: Vec<&str> = topics.map(|(name, _)| name.as_str()).collect();
        let (named, more) = names.split_at(names.len().min(NAMED_TOPICS_MAX));
        let more = if more.is_empty() { String::new() } else { format!(" and {} more", more.len()) };
        let message = format!(
            "these topics were promoted or have failed over, and are never copied again although the spec asks for \
             it: {}{more}; set the state Promoted or FailedOver again, in spec.state or \
             spec.topics.overrides, or exclude them",
            named.join(", ")
        );
        (!names.is_empty()).then(|| Verdict::stalled(Reason::TopicsSwitched, message))
    }

    fn events(&self, status: &KafkaMirrorLinkStatus) -> Vec<ResourceEvent> {
        let added = |state| {
            Some(count(status, state).saturating_sub(count(&self.status, state))).filter(|count| *count > 0)
        };
        let promoted = added(TopicState::Promoted).map(|count| ResourceEvent {
            is_warning: false,
            reason: Reason::Promoted,
            note: format!("{count} topic(s) are promoted and writable on the target"),
        });

        let failed_over = added(TopicState::FailedOver).map(|count| ResourceEvent {
            is_warning: true,
            reason: Reason::FailedOver,
            note: format!(
                "{count} topic(s) have failed over and are writable on the target; {}; {SOURCE_WARNING}",
                last_lag(status)
            ),
        });

        let gaps = status.warnings.iter().filter(|one| is_gap(one) && !self.status.warnings.contains(one));
        let gaps = gaps.map(|gap| ResourceEvent {
            is_warning: true,
            reason: Reason::RecordsSkipped,
            note: with_location(gap),
        });
        promoted.into_iter().chain(failed_over).chain(gaps).collect()
    }
}

/// The topics by their names on the target. A switch that is stored there counts, whatever the workers have seen.
fn topic_states<'a>(report: Option<&'a Report>, stored: Option<&'a Stored>) -> BTreeMap<&'a str, TopicState> {
    let reported = report.into_iter().flat_map(|report| &report.topics);
    let mut states: BTreeMap<&str, TopicState> = reported
        .map(|(name, topic)| {
            (if topic.target.is_empty() { name } else { &topic.target }.as_str(), topic.state)
        })
        .collect();

    for (name, state) in stored.into_iter().flatten() {
        if is_switched(state) {
            states.insert(name, *state);
        } else if *state == TopicState::Promoting {
            // The count keeps the workers' right to lift the fence while the target does not respond.
            states.insert(name, states.get(name.as_str()).copied().filter(is_switched).unwrap_or(*state));
        } else {
            // A read-only topic that no worker copies.
            states.entry(name).or_insert(if report.is_some() {
                TopicState::Paused
            } else {
                TopicState::Pending
            });
        }
    }
    states
}

pub(super) fn count(status: &KafkaMirrorLinkStatus, state: TopicState) -> u32 {
    status.topics_by_state.get(&format!("{state:?}")).copied().unwrap_or_default()
}

fn last_lag(status: &KafkaMirrorLinkStatus) -> String {
    match (status.lag_records, status.lag_seconds, &status.lag_measured_at) {
        (Some(records), Some(seconds), Some(time)) => {
            format!("the link's last known lag is {records} record(s) and {seconds} s, measured at {time}")
        }
        _ => "the link's lag is not known".to_owned(),
    }
}

fn is_gap(warning: &LinkProblem) -> bool {
    Reason::parse(&warning.reason) == Some(Reason::RecordsSkipped)
}

/// Whether a warning is about deleted keys in a copy, which a switch does not remove.
fn is_about_tombstones(warning: &LinkProblem) -> bool {
    Reason::parse(&warning.reason) == Some(Reason::TombstonesAtRisk)
}

fn time_of(text: Option<&str>) -> Option<Timestamp> {
    text?.parse().ok()
}

fn signed(count: u64) -> i64 {
    i64::try_from(count).unwrap_or(i64::MAX)
}

fn shortened(text: &str) -> String {
    text[..text.floor_char_boundary(MESSAGE_BYTES_MAX)].to_owned()
}

fn to_link_problem(problem: &Problem) -> LinkProblem {
    LinkProblem {
        reason: format!("{:?}", problem.reason),
        topic: problem.topic.as_deref().map(shortened),
        partition: problem.partition,
        message: shortened(&problem.message),
    }
}

fn with_location(LinkProblem { topic, partition, message, .. }: &LinkProblem) -> String {
    match (topic, partition) {
        (Some(topic), Some(partition)) => format!("{topic}-{partition}: {message}"),
        (Some(topic), None) => format!("{topic}: {message}"),
        (None, _) => message.clone(),
    }
}

/// The reason and health of the condition that reports a worker's problem.
fn condition_of(reason: WorkerReason) -> (Reason, Health) {
    macro_rules! by_name {
        (waits: $($waits:ident)*, stalled: $($stalled:ident)*) => {
            match reason {
                $(WorkerReason::$waits => (Reason::$waits, Health::Reconciling),)*
                $(WorkerReason::$stalled => (Reason::$stalled, Health::Stalled),)*
                _ => (Reason::WorkerProblem, Health::Stalled),
            }
        };
    }
    by_name! {
        waits: TargetUnavailable SourceUnavailable OpenTransaction GroupSyncFailed AclSyncFailed WorkersDiffer
            NoProgress,
        stalled: InvalidConfig TargetAuthenticationFailed SourceAuthenticationFailed TargetAuthorizationFailed
            SourceAuthorizationFailed TargetUnsupported SourceUnsupported SameCluster SourceChanged SourceTruncated
            RecordsLost Diverged TopicExists TopicHasAnotherOrigin UnsupportedMessageFormat CorruptRecords
            RecordTooLarge TargetRefused WritersNotStopped TransactionsUnavailable TargetTruncated TopicsSwitched
    }
}

/// Lag, times and the workers' messages change with every report, so changes of only those are rate-limited.
fn is_due(before: &KafkaMirrorLinkStatus, after: &KafkaMirrorLinkStatus, now: Timestamp) -> bool {
    let stable_fields = |status: &KafkaMirrorLinkStatus| {
        let mut status = status.clone();
        status.lag_records = None;
        status.lag_seconds = None;
        status.lag_measured_at = None;
        status.groups_synced_at = status.groups_synced_at.map(|_| String::new());
        if !status.problems.is_empty() {
            status.conditions.iter_mut().for_each(|condition| condition.message.clear());
        }
        let messages = status.problems.iter_mut().chain(&mut status.warnings).filter(|one| !is_gap(one));
        messages.for_each(|one| one.message.clear());
        status
    };

    let has_jumped = |before: Option<i64>, after: Option<i64>, noise: u64| match (before, after) {
        (Some(before), Some(after)) => {
            before.abs_diff(after) > noise.max(before.min(after).unsigned_abs()) || before > 0 && after == 0
        }
        _ => before != after,
    };

    let is_same_lag = (before.lag_records, before.lag_seconds) == (after.lag_records, after.lag_seconds);
    let is_old = time_of(before.updated_at.as_deref().or(before.lag_measured_at.as_deref()))
        .is_none_or(|time| now.duration_since(time).abs() >= if is_same_lag { REFRESH } else { LAG_REFRESH });
    stable_fields(before) != stable_fields(after)
        || has_jumped(before.lag_records, after.lag_records, 1000)
        || has_jumped(before.lag_seconds, after.lag_seconds, 10)
        || is_old && before != after
}
