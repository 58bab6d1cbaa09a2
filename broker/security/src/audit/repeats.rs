//! Counts the events that equal a recent one, so that a client that retries or reconnects writes one line a minute.
//!
//! No event is forgotten: it is written at once or counted in a summary. When the table is full, new events are not merged.

use std::collections::BTreeMap;

use model::TimestampMs;

use super::{Action, Event, ocsf};

/// The memory of an entry, without its text.
const ENTRY_BYTES: usize = 1536;

/// The events of the current and the previous interval.
pub(super) struct Repeats {
    /// Each event's occurrences that are not written yet.
    events: BTreeMap<Event, Option<Occurrences>>,
    size_bytes: usize,
    size_bytes_max: usize,
}

/// How often and when an event has happened again.
#[derive(Clone, Copy)]
pub(super) struct Occurrences {
    pub(super) count: u64,
    pub(super) first: TimestampMs,
    pub(super) last: TimestampMs,
}

impl Repeats {
    pub(super) fn new(size_bytes_max: usize) -> Self {
        Self { events: BTreeMap::new(), size_bytes: 0, size_bytes_max }
    }

    /// Counts the event if an equal one is in the table, and returns whether it is.
    pub(super) fn try_count(&mut self, event: &Event, now: TimestampMs) -> bool {
        let Some(occurrences) = self.events.get_mut(event) else { return false };

        let occurrences = occurrences.get_or_insert(Occurrences { count: 0, first: now, last: now });
        occurrences.count += 1;
        occurrences.last = now;
        true
    }

    /// Adds the event to the table, unless it is there already or the table is full.
    pub(super) fn watch(&mut self, event: &Event) {
        let grown_bytes = self.size_bytes + size_bytes(event);
        if grown_bytes <= self.size_bytes_max && !self.events.contains_key(event) {
            self.events.insert(event.clone(), None);
            self.size_bytes = grown_bytes;
        }
    }

    /// Ends an interval: returns the events that were counted in it, and removes the others.
    pub(super) fn take_summaries(&mut self) -> Vec<(Event, Occurrences)> {
        self.events.retain(|_, occurrences| occurrences.is_some());
        self.size_bytes = self.events.keys().map(size_bytes).sum();

        let counted = self.events.iter_mut();
        counted.filter_map(|(event, occurrences)| Some((event.clone(), occurrences.take()?))).collect()
    }
}

fn size_bytes(event: &Event) -> usize {
    let length = |text: &Option<String>| text.as_ref().map_or(0, String::len);
    let group_bytes: usize = event.actor.groups.principals().iter().map(|group| group.as_str().len()).sum();
    let actor_bytes = event.actor.principal.len() + group_bytes + length(&event.actor.client_id);
    let action_bytes = match &event.action {
        Action::Login { user, reason, .. } => length(user) + length(reason),
        Action::Request { resource, .. } => {
            let entries = resource.data.iter().map(|(key, value)| ocsf::entry_bytes(key, value));
            let long_texts = resource.long_values.values().flatten().map(|(_, text)| text.len());
            resource.name.len() + entries.chain(long_texts).sum::<usize>()
        }
    };
    ENTRY_BYTES + actor_bytes + action_bytes
}
