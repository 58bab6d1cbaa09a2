//! Validates a member's acknowledgements for one partition, and turns them into ranges of one type each.
//!
//! Only their form is checked here. [`crate::Delivery::acknowledge`] checks that the member holds the records.

use std::ops::{Range, RangeInclusive};

use model::Offset;

use crate::ShareError;

/// A member's acknowledgements for one partition. Their ranges ascend, and do not overlap.
#[derive(Clone, Debug, Default)]
pub struct Acknowledgements {
    pub(crate) ranges: Vec<AcknowledgedRange>,
}

/// Whether a request may renew locks, which it announces with the field `IsRenewAck`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Renewals {
    /// The type Renew is valid.
    Announced,
    /// The type Renew is an error.
    NotAnnounced,
}

#[derive(Clone, Debug)]
pub(crate) struct AcknowledgedRange {
    pub(crate) offsets: Range<Offset>,
    pub(crate) kind: AcknowledgeType,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum AcknowledgeType {
    /// The offset has no record.
    Gap,
    /// The member has processed the record.
    Accept,
    /// The record is to be delivered again.
    Release,
    /// The record cannot be processed, and is not to be delivered again.
    Reject,
    /// The member needs more time.
    Renew,
}

impl Acknowledgements {
    /// Adds a batch of a request. The batch has one type for all its offsets, or one type for each.
    pub fn add(
        &mut self,
        offsets: RangeInclusive<Offset>,
        types: &[i8],
        renewals: Renewals,
    ) -> Result<(), ShareError> {
        let (first, last) = offsets.into_inner();
        let previous_end = self.ranges.last().map_or(Offset(0), |range| range.offsets.end);
        let end_overflows = last == Offset(i64::MAX);
        if first < previous_end || last < first || end_overflows {
            return Err(ShareError::invalid_request(
                "The acknowledged offsets must ascend without overlapping.",
            ));
        }

        let end = last.plus(1);
        if let [code] = *types {
            let kind = AcknowledgeType::from_code(code, renewals)?;
            self.ranges.push(AcknowledgedRange { offsets: first..end, kind });
            return Ok(());
        }
        if types.len() as i64 != end.0 - first.0 {
            return Err(ShareError::invalid_request(
                "A batch needs one acknowledgement type, or one for each offset.",
            ));
        }

        let mut run_start = first;
        for run in types.chunk_by(i8::eq) {
            let kind = AcknowledgeType::from_code(run[0], renewals)?;
            let run_end = run_start.plus(run.len() as i64);
            self.ranges.push(AcknowledgedRange { offsets: run_start..run_end, kind });
            run_start = run_end;
        }
        Ok(())
    }

    /// Whether no offset is acknowledged.
    pub fn is_empty(&self) -> bool {
        self.ranges.is_empty()
    }
}

impl AcknowledgeType {
    fn from_code(code: i8, renewals: Renewals) -> Result<Self, ShareError> {
        match code {
            0 => Ok(Self::Gap),
            1 => Ok(Self::Accept),
            2 => Ok(Self::Release),
            3 => Ok(Self::Reject),
            4 if renewals == Renewals::Announced => Ok(Self::Renew),
            _ => Err(ShareError::invalid_request(
                "An acknowledgement type must be 0 to 3, or 4 with IsRenewAck.",
            )),
        }
    }
}
