//! The control records that the quorum writes, and their batch.

use bytes::Bytes;
use model::{LeaderEpoch, Offset, TimestampMs};
use records::{BatchBuilder, ControlRecordType};
use wire::{Encoder, KRaftVersionRecord, LeaderChangeMessage, Message};

use crate::VoterSet;

/// One control record of the quorum.
#[derive(Clone, Debug, PartialEq)]
pub enum ControlRecord {
    /// The first record of an epoch. Always version 0, as Kafka 4.3 writes it under every `kraft.version`.
    LeaderChange(LeaderChangeMessage),
    /// The level of `kraft.version`.
    KRaftVersion(KRaftVersionRecord),
    /// The voters, under `kraft.version` 1.
    Voters(VoterSet),
}

impl ControlRecord {
    fn kind(&self) -> ControlRecordType {
        match self {
            ControlRecord::LeaderChange(_) => ControlRecordType::LeaderChange,
            ControlRecord::KRaftVersion(_) => ControlRecordType::KRaftVersion,
            ControlRecord::Voters(_) => ControlRecordType::KRaftVoters,
        }
    }

    fn value(&self) -> Bytes {
        fn encode<M: Message>(message: &M) -> Bytes {
            let mut encoder = Encoder::new();
            message
                .encode(&mut encoder, 0)
                .and_then(|()| encoder.into_bytes())
                .expect("control records built here fit version 0")
        }
        match self {
            ControlRecord::LeaderChange(message) => encode(message),
            ControlRecord::KRaftVersion(record) => encode(record),
            ControlRecord::Voters(voters) => encode(&voters.to_record()),
        }
    }
}

/// A control batch that the leader of `epoch` must append, as one batch.
#[derive(Clone, Debug, PartialEq)]
pub struct ControlBatch {
    /// The writer's epoch.
    pub epoch: LeaderEpoch,
    /// The records, at least one.
    pub records: Vec<ControlRecord>,
}

impl ControlBatch {
    /// Encodes the batch at `base_offset`, uncompressed, with timestamp `now` on every record.
    pub fn to_bytes(&self, base_offset: Offset, now: TimestampMs) -> Bytes {
        let mut builder = BatchBuilder::control().base_offset(base_offset).leader_epoch(self.epoch);
        for record in &self.records {
            builder.push_control(record.kind(), now, &record.value());
        }
        builder.build()
    }

    /// The voter sets in the batch at `base_offset`, each with its record's offset.
    pub fn voters(&self, base_offset: Offset) -> Vec<(Offset, VoterSet)> {
        let offsets = (base_offset.0..).map(Offset);
        let sets = offsets.zip(&self.records).filter_map(|(offset, record)| match record {
            ControlRecord::Voters(voters) => Some((offset, voters.clone())),
            _ => None,
        });
        sets.collect()
    }
}
