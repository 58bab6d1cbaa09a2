//! Holds values until their records are committed.
//!
//! A decision reads the speculative state and yields records. They are appended and at once applied to the speculative
//! state, so that the next decision builds on them. The result waits here until the log is committed that far.

use std::collections::VecDeque;

use model::Offset;

/// Values ordered by the log end offset at which they become visible.
#[derive(Debug)]
pub(crate) struct CommitQueue<T> {
    waiting: VecDeque<(Offset, T)>,
}

impl<T> Default for CommitQueue<T> {
    fn default() -> Self {
        Self { waiting: VecDeque::new() }
    }
}

impl<T> CommitQueue<T> {
    /// Queues `value` until everything before `end` is committed. `end` must not decrease.
    pub(crate) fn push(&mut self, end: Offset, value: T) {
        assert!(self.waiting.back().is_none_or(|(last, _)| *last <= end));
        self.waiting.push_back((end, value));
    }

    /// Removes and returns the values whose end offset is at most `committed`.
    pub(crate) fn take(&mut self, committed: Offset) -> Vec<(Offset, T)> {
        let count = self.waiting.partition_point(|(end, _)| *end <= committed);
        self.waiting.drain(..count).collect()
    }

    /// Drops the values beyond `end` after a log truncation. Returns the last remaining one.
    pub(crate) fn truncate(&mut self, end: Offset) -> Option<&(Offset, T)> {
        self.waiting.retain(|(other, _)| *other <= end);
        self.waiting.back()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn values_appear_with_their_commit() {
        let mut queue = CommitQueue::default();
        queue.push(Offset(3), 'a');
        queue.push(Offset(3), 'b');
        queue.push(Offset(5), 'c');
        assert!(queue.take(Offset(2)).is_empty());
        assert_eq!(queue.take(Offset(4)), [(Offset(3), 'a'), (Offset(3), 'b')]);
        queue.push(Offset(6), 'd');
        assert_eq!(queue.truncate(Offset(5)), Some(&(Offset(5), 'c')));
        assert_eq!(queue.take(Offset(6)), [(Offset(5), 'c')]);
    }
}
