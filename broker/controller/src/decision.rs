//! The inputs and outputs of a controller decision.

use std::collections::BTreeMap;

use image::{MetadataImage, MetadataVersion, RecordVersions};
use model::{ErrorCode, Instant, NodeId, Offset};
use wire::MetadataRecord;

use crate::PolicyState;
use crate::config::{BrokerSetting, NodeConfigs, SettingValue};
use crate::eligible_leaders::ELR_FEATURE;

/// A record and the version to write it in.
pub type VersionedRecord = (MetadataRecord, i16);

/// The most records that one request may generate, as in Kafka.
pub(crate) const RECORDS_PER_REQUEST_MAX: usize = 10_000;

/// The most partitions that a request may list if each one can get its own error message.
pub(crate) const PARTITIONS_NAMED_MAX: usize = 200_000;

/// The inputs of a decision other than the request.
#[derive(Clone, Copy, Debug)]
pub struct Context<'a> {
    /// The active controller.
    pub node: NodeId,
    /// The speculative image: everything that was appended, committed or not.
    pub image: &'a MetadataImage,
    /// The controller's `server.properties`, by key.
    pub file: &'a BTreeMap<String, String>,
    /// The offset that the decision's first record will get.
    pub next_offset: Offset,
    /// The current time.
    pub now: Instant,
    /// The compiled form of the image's topic policies, and the journal of their violations.
    pub policies: &'a PolicyState,
}

impl<'a> Context<'a> {
    /// The controller's view of the configuration.
    pub fn configs(&self) -> NodeConfigs<'a> {
        NodeConfigs { node: self.node, file: self.file, image: self.image }
    }

    /// An integer broker setting.
    pub(crate) fn number<T: SettingValue + Into<i64>>(&self, setting: BrokerSetting<T>) -> i64 {
        self.configs().broker_value(setting).into()
    }

    pub(crate) fn metadata_version(&self) -> MetadataVersion {
        self.image.features.metadata_version().unwrap_or(MetadataVersion::DEFAULT)
    }

    /// Whether eligible leader replicas (KIP-966) are enabled.
    pub(crate) fn has_elr(&self) -> bool {
        self.image.features.level(ELR_FEATURE) > 0
    }

    pub(crate) fn versions(&self) -> RecordVersions {
        self.metadata_version().record_versions()
    }
}

/// The records to append as one batch, in order, and the response to send once they are committed. Without records, the
/// response is valid immediately.
#[derive(Clone, Debug, PartialEq)]
#[must_use = "the decision's records must be appended"]
pub struct Decision<R> {
    /// The records.
    pub records: Vec<VersionedRecord>,
    /// The response.
    pub response: R,
}

impl<R> Decision<R> {
    /// A response that changes nothing.
    pub fn unchanged(response: R) -> Self {
        Decision { records: Vec::new(), response }
    }
}

/// An error for a response: a Kafka error code and a message.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ApiError {
    /// The code.
    pub code: ErrorCode,
    /// The message; empty if the code is sufficient.
    pub message: String,
}

impl ApiError {
    /// An error with this code.
    pub fn new(code: ErrorCode, message: impl Into<String>) -> Self {
        ApiError { code, message: message.into() }
    }

    /// An error without a message.
    pub(crate) fn code(code: ErrorCode) -> Self {
        ApiError { code, message: String::new() }
    }

    /// Code and message as responses carry them.
    pub fn fields(self) -> (i16, Option<String>) {
        (self.code.code(), Some(self.message).filter(|message| !message.is_empty()))
    }
}

/// Code and message of an outcome, as responses carry them.
pub(crate) fn outcome_fields(outcome: Result<(), ApiError>) -> (i16, Option<String>) {
    outcome.map_or_else(ApiError::fields, |()| (ErrorCode::None.code(), None))
}
