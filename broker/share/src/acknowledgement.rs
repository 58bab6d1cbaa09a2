//! A client's acknowledgements for one partition, as ranges.

use std::ops::Range;

use model::ErrorCode;

use crate::Refusal;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Verdict {
    Accept,
    Release,
    Reject,
    /// The offset has no record.
    Gap,
    Renew,
}

/// Ascending ranges that do not overlap.
#[derive(Clone, Debug, Default)]
pub struct Acknowledgements(pub(crate) Vec<(Range<i64>, Verdict)>);

impl Acknowledgements {
    /// Adds a batch of a request, which has one type for all its offsets or one for each.
    pub fn add(&mut self, first: i64, last: i64, types: &[i8], is_renew_ack: bool) -> Result<(), Refusal> {
        let invalid = |message| Err((ErrorCode::InvalidRequest, message));
        if first < self.0.last().map_or(0, |(range, _)| range.end) || !(first..i64::MAX).contains(&last) {
            return invalid("The acknowledged offsets must ascend without overlapping.");
        }
        if types.len() != 1 && types.len() as i64 != last - first + 1 {
            return invalid("A batch needs one acknowledgement type, or one for each offset.");
        }
        let mut from = first;
        for run in types.chunk_by(i8::eq) {
            let verdict = match run[0] {
                0 => Verdict::Gap,
                1 => Verdict::Accept,
                2 => Verdict::Release,
                3 => Verdict::Reject,
                4 if is_renew_ack => Verdict::Renew,
                _ => return invalid("An acknowledgement type must be 0 to 3, or 4 with IsRenewAck."),
            };
            let to = if types.len() == 1 { last + 1 } else { from + run.len() as i64 };
            self.0.push((from..to, verdict));
            from = to;
        }
        Ok(())
    }

    /// Whether there are none.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}
