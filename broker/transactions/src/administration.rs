//! DescribeTransactions, ListTransactions (KIP-664, KIP-994, KIP-1152), and the figures for metrics.

use std::collections::BTreeSet;

use model::{ErrorCode, TimestampMs};
use regex::{Regex, RegexBuilder};
use wire::describe_transactions_response::{self, TopicData};
use wire::{ListTransactionsRequest, list_transactions_response};

use crate::coordinator::TransactionCoordinator;
use crate::metadata::State;

/// States that Kafka accepts as filters, but in which no transactional id is ever listed.
const TRANSIENT_STATES: [&str; 2] = ["Dead", "PrepareEpochFence"];
/// The memory that a client's compiled pattern may use.
const PATTERN_BYTES_MAX: usize = 1 << 20;
/// The maximum length of a pattern. It bounds the time to compile one, where a single
/// case-insensitive class can take milliseconds.
const PATTERN_LENGTH_MAX: usize = 512;

/// The filters of a ListTransactions request.
#[derive(Debug)]
pub struct ListFilter {
    /// The states that match; `None` matches every state.
    states: Option<Vec<State>>,
    producer_ids: BTreeSet<i64>,
    /// If set, only transactions that began before this time match.
    started_before: Option<TimestampMs>,
    pattern: Option<Regex>,
}

impl ListFilter {
    /// Builds the filter of a request that arrived at `now`.
    ///
    /// # Errors
    /// `INVALID_REGULAR_EXPRESSION` for a pattern that is malformed or too large.
    pub fn new(request: &ListTransactionsRequest, now: TimestampMs) -> Result<Self, ErrorCode> {
        let is_named = |state: &State| request.state_filters.iter().any(|name| name == state.name());
        let pattern = request.transactional_id_pattern.as_deref().filter(|pattern| !pattern.is_empty());
        let pattern = pattern.map(|pattern| whole_match(pattern).ok_or(ErrorCode::InvalidRegularExpression));
        Ok(Self {
            states: (!request.state_filters.is_empty())
                .then(|| State::ALL.into_iter().filter(is_named).collect()),
            producer_ids: request.producer_id_filters.iter().copied().collect(),
            started_before: (request.duration_filter >= 0)
                .then(|| TimestampMs(now.0.saturating_sub(request.duration_filter))),
            pattern: pattern.transpose()?,
        })
    }

    /// The request's state filters that are not the name of a state, without duplicates.
    pub fn unknown_states(request: &ListTransactionsRequest) -> Vec<String> {
        let is_known = |name: &str| {
            TRANSIENT_STATES.contains(&name) || State::ALL.iter().any(|state| state.name() == name)
        };
        let unknown: BTreeSet<&String> =
            request.state_filters.iter().filter(|name| !is_known(name)).collect();
        unknown.into_iter().cloned().collect()
    }
}

fn whole_match(pattern: &str) -> Option<Regex> {
    let compile = |pattern: &str| RegexBuilder::new(pattern).size_limit(PATTERN_BYTES_MAX).build().ok();
    // The pattern is first compiled alone, because the added group would balance a malformed one
    // such as `a)(b`.
    (pattern.len() <= PATTERN_LENGTH_MAX).then(|| compile(pattern))??;
    compile(&format!("^(?:{pattern})$"))
}

/// Figures of one or more coordinators, for metrics.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct TransactionCounts {
    /// The number of transactional ids.
    pub ids: usize,
    /// The number of transactions that are ongoing or wait for their markers.
    pub open: usize,
    /// When the oldest open transaction began.
    pub oldest_start: Option<TimestampMs>,
}

impl TransactionCoordinator {
    /// The state of a transactional id.
    ///
    /// # Errors
    /// `TRANSACTIONAL_ID_NOT_FOUND`.
    pub fn describe(&self, id: &str) -> Result<describe_transactions_response::TransactionState, ErrorCode> {
        let metadata = self.ids.get(id).ok_or(ErrorCode::TransactionalIdNotFound)?;
        let topics =
            metadata.partitions.by_topic().map(|(topic, partitions)| TopicData { topic, partitions });
        Ok(describe_transactions_response::TransactionState {
            error_code: ErrorCode::None.code(),
            transactional_id: id.to_owned(),
            transaction_state: metadata.state.name().to_owned(),
            transaction_timeout_ms: metadata.timeout_ms,
            transaction_start_time_ms: metadata.started.0,
            producer_id: metadata.producer.id.0,
            producer_epoch: metadata.producer.epoch.0,
            topics: topics.collect(),
        })
    }

    /// The transactional ids that match all filters.
    pub fn list(&self, filter: &ListFilter) -> Vec<list_transactions_response::TransactionState> {
        let matching = self.ids.iter().filter(|(id, metadata)| {
            filter.states.as_ref().is_none_or(|states| states.contains(&metadata.state))
                && (filter.producer_ids.is_empty() || filter.producer_ids.contains(&metadata.producer.id.0))
                && filter.started_before.is_none_or(|before| metadata.started < before)
                && filter.pattern.as_ref().is_none_or(|pattern| pattern.is_match(id))
        });
        matching
            .map(|(id, metadata)| list_transactions_response::TransactionState {
                transactional_id: id.to_string(),
                producer_id: metadata.producer.id.0,
                transaction_state: metadata.state.name().to_owned(),
            })
            .collect()
    }

    /// Adds this coordinator's figures to `counts`.
    pub fn count(&self, counts: &mut TransactionCounts) {
        let open = self.ongoing.iter().map(|(_, id)| id).chain(&self.prepared);
        let starts = open.filter_map(|id| Some(self.ids.get(id)?.started));
        counts.oldest_start = starts.chain(counts.oldest_start).min();
        counts.ids += self.ids.len();
        counts.open += self.ongoing.len() + self.prepared.len();
    }
}
