//! The ledger, which judges a history. It knows only what clients saw and what Ottla said.
//!
//! Three kinds of facts come in:
//!
//! - **Clients** report the records that they sent, the acknowledgements that they got, and what their group consumed.
//! - **Statements** say that records may go: a retention in Git, an admin request, a field that accepts a loss.
//! - **Views** are what a reader found in a cluster between two steps.
//!
//! From these, the ledger keeps for each topic the records that it *owes* to readers. A view that lacks an owed record,
//! without a statement that excuses it, is a [`Finding`]. A restore or a switch *hands over* owed records to another
//! topic, so the same comparison judges those.
//!
//! A status may lag behind the brokers. So what contradicts a green status is first a *doubt*, and becomes a finding only
//! if it lasts.
//!
//! Invariant: this module and those in its folder import nothing of the product, so they share no decision with it.

mod access;
mod erasure;
mod groups;
mod handover;
mod log;
mod points;
mod protection;
mod records;
mod restores;
mod statements;
mod switched_clients;
#[cfg(test)]
mod tests;
mod tombstones;
mod topics;
mod transactions;
mod view;

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

pub use access::{AccessView, DeclaredUser, Leak, Login};
pub use handover::FailoverPromise;
pub use points::{Choice, ListedPoint, PointView};
pub use records::{GROUP, Outcome, Record, RecordId, RecordKey, TransactionId};
pub use statements::{Key, Reset, Setting, TopicManifest, Waiver};
pub use switched_clients::{Input, Producer, Resumption};
pub use view::{ClusterView, PartitionView, Place, TopicView};

use super::finding::{Circumstance, Finding, Symptom};
use super::site::{Site, TopicAt};
use access::Access;
use erasure::Erasure;
use handover::Handover;
use log::Log;
use points::Backup;
use records::Records;
use restores::Request;
use statements::Statements;
use switched_clients::SwitchedClients;

/// A time on the true wall clock, or a duration, in milliseconds.
pub type Millis = i64;

pub const SECOND: Millis = 1000;
/// How long a status may contradict the brokers. The operator reconciles each resource once a minute.
pub const STATUS_LAG_MAX: Millis = 90 * SECOND;

/// An index into [`Ledger::logs`].
type LogId = usize;

/// What is owed to clients, and what was found to be wrong.
#[derive(Default)]
pub struct Ledger {
    records: Records,
    /// Every topic that was ever seen. A topic that is created again, or restored, has a new log.
    logs: Vec<Log>,
    /// The logs of the topics that exist.
    live: BTreeMap<TopicAt, LogId>,
    statements: BTreeMap<TopicAt, Statements>,
    /// The statements about each cluster's defaults.
    defaults: BTreeMap<Site, Statements>,
    /// What a promotion or a failover has promised to the next view of a topic.
    handovers: BTreeMap<TopicAt, Handover>,
    /// The cluster that clients use for a topic, if that is not [`Site::Main`].
    homes: BTreeMap<String, Site>,
    /// The target of the link that is copying.
    link_target: Option<Site>,
    /// When a commit last promoted the link, or failed it over.
    switch_requested_at: Millis,
    clients: SwitchedClients,
    backup: Backup,
    /// The last restore that was requested for each topic name.
    topic_restores: BTreeMap<TopicAt, Request>,
    /// The clusters that are being restored, and have not been viewed yet.
    cluster_restores: BTreeMap<Site, Request>,
    erasure: Option<Erasure>,
    access: Access,
    /// The most that a broker's clock has been ahead.
    clock_ahead_max: Millis,
    /// What has happened to the whole history.
    circumstances: BTreeSet<Circumstance>,
    /// When each doubt began and when it was last renewed, by its subject.
    doubts: BTreeMap<(Symptom, String), Range<Millis>>,
    findings: Vec<Finding>,
    /// How often each check had something to check.
    checks: BTreeMap<&'static str, u64>,
}

impl Ledger {
    /// The findings since the last call.
    pub fn take_findings(&mut self) -> Vec<Finding> {
        std::mem::take(&mut self.findings)
    }

    pub fn checks(&self) -> &BTreeMap<&'static str, u64> {
        &self.checks
    }

    /// Records something that has happened. It decides no verdict, and only helps to name a finding's cause.
    pub fn note(&mut self, circumstance: Circumstance) {
        self.circumstances.insert(circumstance);
    }

    pub fn report(&mut self, symptom: Symptom, message: String) {
        self.findings.push(Finding { symptom, circumstances: self.circumstances.clone(), message });
    }

    /// Reports a contradiction once it has lasted for [`STATUS_LAG_MAX`]. `None` ends the doubt.
    pub fn doubt(&mut self, now: Millis, symptom: Symptom, subject: &str, contradiction: Option<String>) {
        if let Some(message) = self.lasting_doubt(now, symptom, subject, contradiction) {
            self.report(symptom, message);
        }
    }

    /// Renews or ends a doubt. Returns the message of its finding once it has lasted.
    fn lasting_doubt(
        &mut self,
        now: Millis,
        symptom: Symptom,
        subject: &str,
        contradiction: Option<String>,
    ) -> Option<String> {
        let key = (symptom, subject.to_owned());
        let Some(message) = contradiction else {
            self.doubts.remove(&key);
            return None;
        };

        let period = self.doubts.entry(key.clone()).or_insert(now..now);
        period.end = now;
        let age = now - period.start;
        if age < STATUS_LAG_MAX {
            return None;
        }
        self.doubts.remove(&key);
        Some(format!("for {} s, {message}", age / SECOND))
    }

    /// Whether a later view could turn a doubt, an unfinished erasure or an unstated config into a finding.
    pub fn is_undecided(&self) -> bool {
        self.has_doubts() || self.erasure.is_some() || self.has_unstated_config()
    }

    pub fn has_doubts(&self) -> bool {
        !self.doubts.is_empty()
    }

    /// Ends the doubts that were last renewed before this time. Nobody knows whether their contradictions have lasted.
    pub fn end_doubts_before(&mut self, time: Millis) {
        self.doubts.retain(|_, period| period.end >= time);
    }

    /// A broker's clock is ahead. As in Kafka, its retention then deletes records sooner.
    pub fn clock_is_ahead(&mut self, by: Millis) {
        self.clock_ahead_max = self.clock_ahead_max.max(by);
    }

    /// The cluster that clients use for a topic.
    pub fn home(&self, topic: &str) -> Site {
        self.homes.get(topic).copied().unwrap_or(Site::Main)
    }

    /// Whether the last view of its cluster had the topic.
    pub fn exists(&self, topic: &TopicAt) -> bool {
        self.live.contains_key(topic)
    }

    /// Whether the main cluster has had topics of this name with different ids.
    pub fn has_had_several_topics_named(&self, name: &str) -> bool {
        let topic = TopicAt::new(Site::Main, name);
        BTreeSet::from_iter(self.logs.iter().filter(|log| log.topic == topic).map(|log| &log.id)).len() > 1
    }

    fn count(&mut self, check: &'static str, count: usize) {
        if count > 0 {
            *self.checks.entry(check).or_default() += count as u64;
        }
    }

    fn report_for(&mut self, log: LogId, symptom: Symptom, message: String) {
        self.report_with(log, symptom, BTreeSet::new(), message);
    }

    /// Reports a finding with circumstances that apply to no later finding of its log.
    fn report_with(&mut self, log: LogId, symptom: Symptom, own: BTreeSet<Circumstance>, message: String) {
        let log = &self.logs[log];
        let circumstances = &(&self.circumstances | &log.circumstances) | &own;
        self.findings.push(Finding { symptom, circumstances, message: format!("{}: {message}", log.topic) });
    }
}
