//! Numbers the writes to the share coordinator, so that each change knows when it is stored.
//!
//! A change belongs to the first write that begins after it. A write contains every unconfirmed change, so confirming
//! it also confirms the failed writes before it.

/// The position of a write among those of one delivery. The default stands for the state that was loaded.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct WriteNumber(u64);

/// Invariant: `stored <= begun <= needed`.
#[derive(Debug, Default)]
pub(super) struct Writes {
    /// The write to which the last change belongs.
    needed: WriteNumber,
    /// The last write that was sent.
    begun: WriteNumber,
    /// The last write that is committed.
    stored: WriteNumber,
}

impl Writes {
    pub(super) fn needed(&self) -> WriteNumber {
        self.needed
    }

    pub(super) fn stored(&self) -> WriteNumber {
        self.stored
    }

    pub(super) fn is_stored(&self, write: WriteNumber) -> bool {
        write <= self.stored
    }

    pub(super) fn are_all_stored(&self) -> bool {
        self.is_stored(self.needed)
    }

    /// Requests a write after the one in flight, and returns its number.
    pub(super) fn request(&mut self) -> WriteNumber {
        self.needed = WriteNumber(self.begun.0 + 1);
        self.needed
    }

    pub(super) fn begin(&mut self) {
        self.begun = self.needed;
    }

    pub(super) fn confirm(&mut self) {
        assert!(self.stored < self.begun, "only a write in flight is confirmed");
        self.stored = self.begun;
    }
}
