//! What a handler tells the audit log about a change, beyond its response.

use std::collections::BTreeMap;
use std::sync::Arc;

use parking_lot::Mutex;

use crate::raft::MetadataChange;

/// The notes on one request. The default, which requests without an event have, discards them.
#[derive(Clone, Default)]
pub(crate) struct Trail(Option<Arc<Mutex<Notes>>>);

#[derive(Default)]
pub(super) struct Notes {
    pub(super) progress: Progress,
    pub(super) change: Option<MetadataChange>,
    /// For each resource of the request, whether this node has handled it without the controller. Empty if it has none.
    pub(super) is_local: Vec<bool>,
    pub(super) previous: BTreeMap<String, String>,
    /// Whether a commit moves an offset back, or is the group's first for a partition.
    pub(super) is_reset: bool,
    /// Entries for the data of the request's events.
    pub(super) details: Vec<(&'static str, String)>,
}

/// How far a request has come on its way to the metadata log.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(super) enum Progress {
    /// The response tells its outcome: it has not left this node, or its records are committed.
    #[default]
    Settled,
    /// It has been forwarded or appended, and may be committed whatever error the client gets.
    InDoubt,
    /// The active controller has responded to it, and has recorded it before that.
    RecordedByController,
}

impl Trail {
    pub(super) fn new() -> Self {
        Self(Some(Arc::default()))
    }

    /// Whether notes are kept. A handler asks before it collects many.
    pub(crate) fn is_kept(&self) -> bool {
        self.0.is_some()
    }

    pub(crate) fn note_forwarded(&self) {
        self.note(|notes| notes.progress = Progress::InDoubt);
    }

    pub(crate) fn note_controller_response(&self) {
        self.note(|notes| notes.progress = Progress::RecordedByController);
    }

    pub(crate) fn note_appended(&self, change: MetadataChange) {
        self.note(|notes| {
            if change.first_offset.is_some() {
                notes.progress = Progress::InDoubt;
            }
            notes.change = Some(change);
        });
    }

    pub(crate) fn note_committed(&self) {
        self.note(|notes| notes.progress = Progress::Settled);
    }

    /// Says for each resource of the request, in order, whether this node handles it without the controller.
    pub(crate) fn note_local_resources(&self, is_local: impl Iterator<Item = bool>) {
        self.note(|notes| notes.is_local = is_local.collect());
    }

    /// Notes the value that `key` had before the request. If the request names the key again, the first note counts.
    pub(crate) fn note_previous(&self, key: &str, value: impl ToString) {
        self.note(|notes| {
            notes.previous.entry(key.to_owned()).or_insert_with(|| value.to_string());
        });
    }

    /// Adds something that neither the request nor its response says to the data of its events.
    pub(crate) fn note_detail(&self, key: &'static str, value: String) {
        self.note(|notes| notes.details.push((key, value)));
    }

    pub(super) fn note_reset(&self) {
        self.note(|notes| notes.is_reset = true);
    }

    pub(super) fn take(&self) -> Notes {
        self.0.as_ref().map(|notes| std::mem::take(&mut *notes.lock())).unwrap_or_default()
    }

    fn note(&self, write: impl FnOnce(&mut Notes)) {
        if let Some(notes) = &self.0 {
            write(&mut notes.lock());
        }
    }
}
