//! What the target knows of a link, and whether its promotion is safe.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use api::mirror_worker::{KnownLag, Reason, Report, TopicState};
use client::{Client, ClientError};
use env::Env;
use model::TimestampMs;
use serde_json::{Value, json};

use crate::clients::describe_source_use;
use crate::counted;

/// Workers store a report every few seconds; an older one than this means that they have stopped.
const REPORT_AGE_SECONDS_MAX: f64 = 30.0;
/// Workers measure the lag every few seconds; an older measurement says nothing about the present.
pub const MEASUREMENT_AGE_SECONDS_MAX: f64 = 30.0;
/// The most topics that one reason names.
const TOPICS_NAMED_MAX: usize = 3;
/// A promotion keeps the source read-only until the copy has caught up, so a larger lag means an outage.
const LAG_SECONDS_MAX: f64 = 60.0;

/// A link, as stored on its target.
pub struct Link {
    /// The workers' last report, with the stored state of the topics that have been switched.
    pub report: Report,
    /// The state in the mark of each topic; empty in mode MirrorMaker2.
    pub stored: BTreeMap<String, TopicState>,
    /// Its former topics: copies that a later link has fenced or taken over, and diverged ones that were released.
    pub superseded: BTreeSet<String>,
    /// When it was read.
    pub now: TimestampMs,
}

/// What `state: Promoted` would do.
#[derive(Debug, PartialEq, Eq)]
pub enum Promotion {
    /// The link has no read-only topic.
    NotNeeded,
    /// It would finish soon.
    Safe,
    /// It would not finish soon, or would leave the target incomplete, for these reasons.
    Unsafe(Vec<String>),
}

/// The id of the link that keeps a topic read-only, from the link in its mark. Workers put a state after a slash.
pub fn marking_link(mark: &str) -> &str {
    mark.split_once('/').map_or(mark, |(id, _)| id)
}

/// Like [`marking_link`], if the topic's cluster is that link's target, and so has its state. The fenced source of a
/// promotion is on the other side.
pub fn targeting_link(mark: &str) -> Option<&str> {
    (!mark.is_empty() && !mark.ends_with("/fence")).then(|| marking_link(mark))
}

/// Whether a copy in this state is writable.
pub fn is_switched(state: TopicState) -> bool {
    matches!(state, TopicState::Promoted | TopicState::FailedOver)
}

impl Link {
    /// Reads a link by its id. `has_state_topic` says whether its workers have ever run.
    pub async fn read<E: Env>(
        client: &Client<E>,
        id: &str,
        has_state_topic: bool,
    ) -> Result<Self, ClientError> {
        let report = if has_state_topic { mirror::read_report(client, id).await? } else { Report::default() };
        let stored = match mirror::switched_topics(client, id).await {
            // Only Ottla has marks.
            Err(ClientError::Unsupported { .. }) => BTreeMap::new(),
            stored => stored?,
        };

        let mut link = Self::new(id, report, stored, client.env().wall_clock());
        if !link.has_workers() && !link.has_ended() {
            let marked = match client.describe_mirror_topics().await {
                Err(ClientError::Unsupported { .. }) => Vec::new(),
                marked => marked?,
            };
            link.find_superseded(marked.into_iter().map(|topic| (topic.name, !topic.mark.link.is_empty())));
        }
        Ok(link)
    }

    /// Finds its former topics among those with a mark, each of which comes with whether a link keeps it read-only.
    pub fn find_superseded(&mut self, marked: impl IntoIterator<Item = (String, bool)>) {
        let report = &self.report;
        // A worker that ran after a later link's switch has replaced the last lags by this problem.
        let is_outrun = !report.problems.is_empty()
            && report.problems.iter().all(|problem| problem.reason == Reason::TopicsSwitched);
        for (name, is_read_only) in marked.into_iter().filter(|(name, _)| !self.stored.contains_key(name)) {
            let topic = report.topics.get(&name);
            let was_copy =
                report.known_lag(&name).is_some() || (is_outrun && is_read_only && topic.is_some());
            if was_copy && topic.is_none_or(|topic| topic.target == name) {
                self.superseded.insert(name);
            }
        }

        if is_outrun && self.has_ended() {
            self.report.problems = Vec::new();
            self.report.problem_count = 0;
        }
    }

    /// A failover needs no worker, so the marks can be newer than the report.
    pub fn new(id: &str, mut report: Report, stored: BTreeMap<String, TopicState>, now: TimestampMs) -> Self {
        id.clone_into(&mut report.link);
        for (name, topic) in &mut report.topics {
            topic.state = match stored.get(name) {
                Some(&state) if is_switched(state) => state,
                Some(TopicState::Promoting) => topic.state.max(TopicState::Promoting),
                _ => topic.state,
            };
        }

        // A switch ends a topic's problems, and no worker may be left to report that.
        let is_writable = |name: &String| stored.get(name).copied().is_some_and(is_switched);
        let ended =
            report.problems.extract_if(.., |problem| problem.topic.as_ref().is_some_and(is_writable)).count();
        report.problem_count = report.problem_count.saturating_sub(ended as u64);
        if !stored.is_empty() && stored.keys().chain(report.topics.keys()).all(is_writable) {
            report.problem_count = report.problems.len() as u64;
        }

        let fenced =
            report.recopy.iter().flat_map(|it| &it.ranges).map(|range| range.topic.clone()).collect();
        report.recopy.take_if(|recopy| recopy.topics.keys().any(is_writable));

        let mut link = Self { report, stored, superseded: BTreeSet::new(), now };
        if !link.has_workers() {
            link.forget_released(fenced);
        }
        link
    }

    /// Drops what the last report says of the topics that were fenced for a truncation, and no longer are.
    fn forget_released(&mut self, mut topics: BTreeSet<String>) {
        topics.retain(|name| !self.stored.contains_key(name));
        let report = &mut self.report;
        let ended =
            report.problems.extract_if(.., |it| it.topic.as_ref().is_some_and(|name| topics.contains(name)));
        report.problem_count = report.problem_count.saturating_sub(ended.count() as u64);
        report.recopy.take_if(|_| !topics.is_empty());
        self.superseded = topics;
    }

    /// The time from `time_ms` until the link was read.
    pub fn seconds_since(&self, time_ms: i64) -> f64 {
        self.now.0.saturating_sub(time_ms).max(0) as f64 / 1000.0
    }

    /// The last lag that was measured in all partitions of a topic.
    pub fn known_lag(&self, name: &str) -> Option<KnownLag> {
        let topic = self.report.topics.get(name);
        // The first release reports zeros, and no time, for a topic that it has not measured.
        let is_unmeasured = topic.is_some_and(|topic| {
            topic.measured_at_ms.is_none() && topic.state == TopicState::Pending && topic.source_records == 0
        });
        let earlier = self.report.earlier_lags.get(name).copied();
        let lag = if is_unmeasured { earlier } else { self.report.known_lag(name) };
        // A promoted topic is complete, whatever was measured before.
        let is_promoted = self.stored.get(name) == Some(&TopicState::Promoted);
        lag.filter(|_| !is_promoted || lag != earlier)
    }

    /// A topic's lag, if it says something about the present: it is recent, or the topic is no longer copied.
    pub fn current_lag(&self, name: &str) -> Option<KnownLag> {
        let state = self.stored.get(name).or(self.report.topics.get(name).map(|topic| &topic.state));
        let is_recent = |lag: &KnownLag| {
            self.has_workers() && self.seconds_since(lag.measured_at_ms) <= MEASUREMENT_AGE_SECONDS_MAX
        };
        self.known_lag(name).filter(|lag| state.copied().is_some_and(is_switched) || is_recent(lag))
    }

    /// Whether `state` claims that a topic is being copied, although no worker confirms that.
    pub fn is_unconfirmed(&self, state: TopicState) -> bool {
        state == TopicState::Mirroring && !self.has_workers()
    }

    /// The topics that the report or the marks know.
    pub fn topic_names(&self) -> BTreeSet<&String> {
        self.report.topics.keys().chain(self.report.earlier_lags.keys()).chain(self.stored.keys()).collect()
    }

    /// `None` if no worker has ever reported.
    pub fn report_age_seconds(&self) -> Option<f64> {
        (self.report.time_ms > 0).then(|| self.seconds_since(self.report.time_ms))
    }

    /// Whether a worker has reported recently.
    pub fn has_workers(&self) -> bool {
        self.report.workers > 0
            && !self.report.has_stopped
            && self.report_age_seconds().is_some_and(|age| age <= REPORT_AGE_SECONDS_MAX)
    }

    /// Whether all its topics have been switched, so that it needs no worker.
    pub fn has_ended(&self) -> bool {
        let has_ended = |name: &String| {
            let state = self.stored.get(name).or(self.report.topics.get(name).map(|topic| &topic.state));
            state.copied().is_some_and(is_switched) || self.superseded.contains(name)
        };
        // A worker that starts while the source is lost reports no topics.
        let names = self.stored.keys().chain(self.report.topics.keys()).chain(&self.superseded);
        let mut names = names.peekable();
        names.peek().is_some() && names.all(has_ended)
    }

    /// Whether it has ended, or runs without a problem.
    pub fn is_healthy(&self) -> bool {
        self.has_ended() || (self.has_workers() && self.report.problem_count == 0)
    }

    /// What a promotion would do now.
    pub fn promotion(&self) -> Promotion {
        if self.stored.values().copied().all(is_switched) {
            return Promotion::NotNeeded;
        }

        let report = &self.report;
        let mut reasons = Vec::new();
        if !self.has_workers() {
            reasons.push("no worker is running".to_owned());
        } else if !report.is_current {
            reasons.push("the workers have not measured the lag yet".to_owned());
        } else {
            reasons.extend(self.unverified_topics());
        }

        if report.warnings.iter().any(|warning| warning.reason == Reason::TopicsSwitched) {
            reasons.push("it would leave out topics that are already writable (TopicsSwitched)".to_owned());
        }
        if report.warnings.iter().any(|warning| warning.reason == Reason::SchemasNotCopied) {
            reasons
                .push("consumers on the target could not decode the records (SchemasNotCopied)".to_owned());
        }
        if report.warnings.iter().any(|warning| warning.reason == Reason::TombstonesAtRisk) {
            reasons.push("keys that were deleted on the source could return (TombstonesAtRisk)".to_owned());
        }

        let late_starts = report.warnings.iter().filter(|warning| warning.reason == Reason::CopyStartsLater);
        // Up to its first semicolon, the message names the partition and the groups.
        let causes = late_starts.filter_map(|warning| warning.message.split(';').next());
        reasons.extend(causes.take(1).map(|cause| format!("{cause} (CopyStartsLater)")));

        if report.problem_count > 0 {
            let kinds: BTreeSet<_> = report.problems.iter().map(|problem| problem.reason).collect();
            let kinds: Vec<String> = kinds.iter().map(|reason| format!("{reason:?}")).collect();
            let count = counted(usize::try_from(report.problem_count).unwrap_or(usize::MAX), "problem");
            reasons.push(format!("the link has {count} ({})", kinds.join(", ")));
        }

        for (state, count) in report.topics_by_state() {
            if matches!(state, TopicState::Pending | TopicState::Failed) {
                reasons.push(format!("{} in state {state:?}", counted(count as usize, "topic")));
            }
        }

        let mirrors = report.topics.values().filter(|topic| !is_switched(topic.state));
        let lag_seconds = mirrors.map(|topic| topic.lag_seconds).fold(0.0, f64::max);
        if lag_seconds > LAG_SECONDS_MAX {
            reasons.push(format!(
                "the copy is {lag_seconds:.0} s behind, and neither cluster accepts writes until it has caught up"
            ));
        }

        if reasons.is_empty() { Promotion::Safe } else { Promotion::Unsafe(reasons) }
    }

    /// Says which clients still use the topics on the source; `None` if there is nothing to promote.
    pub fn source_use(&self) -> Option<String> {
        if self.promotion() == Promotion::NotNeeded {
            return None;
        }
        if !self.has_workers() {
            return Some("the clients are unknown (no worker is running)".to_owned());
        }
        let Some(clients) = &self.report.source_clients else {
            return Some(
                "the clients are unknown (the workers have not listed them yet, or are older than 0.4.0)"
                    .to_owned(),
            );
        };

        let age = Duration::from_secs(self.seconds_since(clients.listed_at_ms) as u64);
        let unused = || format!("no connected client used the topics, as of {} s ago", age.as_secs());
        Some(describe_source_use(clients, age).unwrap_or_else(unused))
    }

    /// Names the read-only topics of which a current report says nothing recent.
    fn unverified_topics(&self) -> Vec<String> {
        let mut by_reason: BTreeMap<String, Vec<&str>> = BTreeMap::new();
        for (name, _) in self.stored.iter().filter(|(_, state)| !is_switched(**state)) {
            let reason = match self.known_lag(name) {
                _ if !self.report.topics.contains_key(name) => "no worker copies".to_owned(),
                None => "no lag was measured for".to_owned(),
                Some(lag) if self.seconds_since(lag.measured_at_ms) > MEASUREMENT_AGE_SECONDS_MAX => {
                    format!("no lag was measured in the last {MEASUREMENT_AGE_SECONDS_MAX} s for")
                }
                Some(_) => continue,
            };
            by_reason.entry(reason).or_default().push(name);
        }

        let describe = |(reason, names): (String, Vec<&str>)| {
            let more = if names.len() > TOPICS_NAMED_MAX { ", ..." } else { "" };
            let named = names[..names.len().min(TOPICS_NAMED_MAX)].join(", ");
            format!("{reason} {} ({named}{more})", counted(names.len(), "read-only topic"))
        };
        by_reason.into_iter().map(describe).collect()
    }
}

/// The report's fields, and what follows from them: the JSON output of `ottla mirror status`.
pub fn json(link: &Link) -> Value {
    let (state, reasons) = match link.promotion() {
        Promotion::NotNeeded => ("NotNeeded", Vec::new()),
        Promotion::Safe => ("Safe", Vec::new()),
        Promotion::Unsafe(reasons) => ("Unsafe", reasons),
    };
    let mut value = json!(link.report);
    value["reportAgeSeconds"] = json!(link.report_age_seconds());

    let known: BTreeMap<&String, KnownLag> =
        link.topic_names().into_iter().filter_map(|name| Some((name, link.known_lag(name)?))).collect();
    let others = link.report.topics.iter().filter(|(name, _)| !known.contains_key(name));
    let lags = (known.values().map(|lag| (lag.records, lag.seconds)))
        .chain(others.map(|(_, topic)| (topic.lag_records, topic.lag_seconds)));
    let (records, seconds) = lags.fold((0_u64, 0.0_f64), |(records, seconds), lag| {
        (records.saturating_add(lag.0), seconds.max(lag.1))
    });
    value["lagRecords"] = json!(records);
    value["lagSeconds"] = json!(seconds);
    value["knownLags"] = json!(known);

    let names = link.topic_names();
    value["isLagCurrent"] =
        json!(!names.is_empty() && names.iter().all(|name| link.current_lag(name).is_some()));
    value["hasEnded"] = json!(link.has_ended());
    value["storedStates"] = json!(link.stored);
    value["promotion"] = json!({"state": state, "reasons": reasons});
    value["sourceUse"] = json!(link.source_use());
    value
}
