//! Where a fetcher's log diverges from its leader's, and how far a follower truncates (KIP-101,
//! KIP-320, KIP-595).
//!
//! Each epoch has one leader, so two logs that have the same epoch at an offset are equal up to
//! that offset. A follower therefore truncates by epochs. Its own high watermark would be the wrong
//! place: it lags behind the leader's, so the follower would remove committed records, which are
//! lost if it is elected before it has fetched them again.

use std::ops::Range;

use model::{LeaderEpoch, Offset};

/// The result of looking up an epoch in a log: the largest epoch that is not after it, and that epoch's end offset.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct EpochEnd {
    /// The epoch that was found.
    pub epoch: LeaderEpoch,
    /// The offset after the last record of that epoch.
    pub end: Offset,
}

impl From<(LeaderEpoch, Offset)> for EpochEnd {
    fn from((epoch, end): (LeaderEpoch, Offset)) -> Self {
        Self { epoch, end }
    }
}

/// The leader's log has no end offset for the fetcher's last epoch.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct UnknownEpoch;

/// The leader's rule: the diverging epoch to send to a fetcher that has records which the leader lacks. `end_of` looks an
/// epoch up in the leader's log. A fetcher that states no epoch never diverges.
///
/// # Errors
/// If the lookup finds nothing.
pub fn diverging_epoch(
    last_fetched_epoch: LeaderEpoch,
    fetch_offset: Offset,
    end_of: impl FnOnce(LeaderEpoch) -> Option<EpochEnd>,
) -> Result<Option<EpochEnd>, UnknownEpoch> {
    if last_fetched_epoch.0 < 0 {
        return Ok(None);
    }
    let own = end_of(last_fetched_epoch).ok_or(UnknownEpoch)?;
    let is_longer = own.end < fetch_offset;
    mistakes::inject!(LongerTailIsOverlooked => let is_longer = false);
    let is_other_epoch = own.epoch < last_fetched_epoch;
    mistakes::inject!(OtherEpochIsOverlooked => let is_other_epoch = false);
    Ok((is_other_epoch || is_longer).then_some(own))
}

/// The follower's rule: the offset to truncate to after the leader has sent a diverging epoch. `own` is the result of looking
/// that epoch up in the follower's log. If the follower lacks the epoch, its next fetch may diverge again.
pub fn truncation_offset(leader: EpochEnd, own: Option<EpochEnd>, log_start: Offset) -> Offset {
    match own {
        Some(own) if own.epoch == leader.epoch => own.end.min(leader.end),
        Some(own) => own.end,
        None => log_start,
    }
}

/// What a follower does after `OFFSET_OUT_OF_RANGE`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OutOfRange {
    /// The follower's log is longer than the leader's, so the follower truncates to this offset.
    TruncateTo(Offset),
    /// The leader has deleted the records that come next, so the follower discards its log and starts at this offset.
    RestartAt(Offset),
    /// The leader's log has changed since the error and now contains the fetch offset, so the
    /// follower fetches again.
    Retry,
}

/// Decides how a follower recovers, from its log end offset and the range of offsets in the
/// leader's log.
pub fn out_of_range(log_end: Offset, leader: Range<Offset>) -> OutOfRange {
    if log_end > leader.end {
        OutOfRange::TruncateTo(leader.end)
    } else if log_end < leader.start {
        OutOfRange::RestartAt(leader.start)
    } else {
        OutOfRange::Retry
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn epoch_end(epoch: i32, end: i64) -> EpochEnd {
        EpochEnd { epoch: LeaderEpoch(epoch), end: Offset(end) }
    }

    #[test]
    fn a_fetcher_diverges_with_more_records_or_an_epoch_that_the_leader_lacks() {
        let diverging =
            |epoch, offset| diverging_epoch(LeaderEpoch(epoch), Offset(offset), |_| Some(epoch_end(3, 10)));
        assert_eq!(diverging(3, 9), Ok(None));
        assert_eq!(diverging(3, 10), Ok(None));
        assert_eq!(diverging(3, 11), Ok(Some(epoch_end(3, 10))));
        assert_eq!(diverging(4, 9), Ok(Some(epoch_end(3, 10))));
        assert_eq!(diverging(-1, 11), Ok(None));
        assert_eq!(diverging_epoch(LeaderEpoch(9), Offset(0), |_| None), Err(UnknownEpoch));
    }

    #[test]
    fn a_follower_truncates_to_the_end_of_the_common_epoch() {
        let offset = |own| truncation_offset(epoch_end(3, 10), own, Offset(2));
        assert_eq!(offset(Some(epoch_end(3, 15))), Offset(10));
        assert_eq!(offset(Some(epoch_end(3, 7))), Offset(7));
        assert_eq!(offset(Some(epoch_end(2, 12))), Offset(12), "the next fetch compares epoch 2");
        assert_eq!(offset(None), Offset(2));
    }

    #[test]
    fn a_follower_out_of_range_moves_to_the_nearest_end_of_the_leaders_log() {
        let decide = |end| out_of_range(Offset(end), Offset(5)..Offset(10));
        assert_eq!(decide(11), OutOfRange::TruncateTo(Offset(10)));
        assert_eq!(decide(4), OutOfRange::RestartAt(Offset(5)));
        assert_eq!([decide(5), decide(10)], [OutOfRange::Retry; 2]);
    }
}
