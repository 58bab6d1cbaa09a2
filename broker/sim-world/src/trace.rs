//! A hash of all events of a run: two runs with the same hash took the same steps.

use std::collections::BTreeMap;

use model::Instant;

/// Like FNV-1a, but over eight bytes at a time. It is our own so that it is stable across versions and processes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TraceHash(u64);

impl TraceHash {
    /// The hash of no input.
    pub const EMPTY: TraceHash = TraceHash(0xcbf2_9ce4_8422_2325);

    /// This hash extended with `bytes`.
    #[must_use]
    pub fn with(self, bytes: &[u8]) -> Self {
        let (words, remainder) = bytes.as_chunks();
        let whole = words.iter().fold(self, |hash, word| hash.with_word(u64::from_le_bytes(*word)));
        remainder.iter().fold(whole, |hash, byte| hash.with_word(u64::from(*byte)))
    }

    fn with_word(self, word: u64) -> Self {
        let mixed = (self.0 ^ word).wrapping_mul(0x0100_0000_01b3);
        // Only the product's high bits depend on all input bits, so fold them into the low bits.
        Self(mixed ^ (mixed >> 32))
    }

    /// The hash as a number.
    pub fn value(self) -> u64 {
        self.0
    }
}

impl std::fmt::Display for TraceHash {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{:016x}", self.0)
    }
}

/// The event trace of a world.
#[derive(Debug)]
pub(crate) struct Trace {
    hash: TraceHash,
    events_count: u64,
    faults: BTreeMap<&'static str, u64>,
    lines: Option<Vec<String>>,
}

impl Trace {
    pub(crate) fn new() -> Self {
        Self { hash: TraceHash::EMPTY, events_count: 0, faults: BTreeMap::new(), lines: None }
    }

    /// Keeps every further event as a line of text, to find where two runs diverge.
    pub(crate) fn keep_lines(&mut self) {
        self.lines.get_or_insert_default();
    }

    pub(crate) fn take_lines(&mut self) -> Vec<String> {
        self.lines.as_mut().map(std::mem::take).unwrap_or_default()
    }

    /// Records an event.
    pub(crate) fn event(&mut self, now: Instant, kind: &'static str, values: &[u64]) {
        self.events_count += 1;
        let mut hash = self.hash.with(kind.as_bytes()).with_word(now.since_origin().as_nanos() as u64);
        for value in values {
            hash = hash.with_word(*value);
        }
        self.hash = hash;
        if let Some(lines) = &mut self.lines {
            lines.push(format!("{:?} {kind} {values:?}", now.since_origin()));
        }
    }

    /// Records an injected fault.
    pub(crate) fn fault(&mut self, now: Instant, kind: &'static str, values: &[u64]) {
        *self.faults.entry(kind).or_default() += 1;
        self.event(now, kind, values);
    }

    pub(crate) fn hash(&self) -> TraceHash {
        self.hash
    }

    pub(crate) fn events_count(&self) -> u64 {
        self.events_count
    }

    pub(crate) fn faults(&self) -> &BTreeMap<&'static str, u64> {
        &self.faults
    }
}
