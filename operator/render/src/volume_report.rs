//! What the agent finds on the volumes of a cluster whose ID is not known yet, as the operator reads it.
//!
//! Pods have no API access, so the report is the termination message of the agent's container.

use serde::{Deserialize, Serialize};

/// The cluster ID of a placement whose pods only report the contents of their volumes. They write nothing, and start no
/// broker.
pub const UNKNOWN_CLUSTER_ID: &str = "unknown";

/// Precedes the JSON in the termination message.
const PREFIX: &str = "inspected the volumes without changing them: ";

/// The contents of one volume.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", rename_all_fields = "camelCase")]
pub enum VolumeContents {
    /// No files.
    Empty,
    /// A node's logs.
    Logs {
        /// The cluster that they belong to.
        cluster_id: String,
        /// The node that they belong to.
        node_id: i32,
    },
    /// Files that do not belong to a broker.
    Foreign {
        /// The name of one.
        file: String,
    },
}

/// The contents of a pod's volumes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct VolumeReport {
    /// One entry for each volume, in their order.
    pub volumes: Vec<VolumeContents>,
    /// The image of the last pod that used them, if it is recorded there.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub image: Option<String>,
}

impl VolumeReport {
    /// The report as one line.
    pub fn to_message(&self) -> String {
        format!("{PREFIX}{}", serde_json::to_string(self).expect("a volume report serializes to JSON"))
    }

    /// Reads a termination message; `None` if it is not a report.
    pub fn from_message(message: &str) -> Option<Self> {
        serde_json::from_str(message.trim().strip_prefix(PREFIX)?).ok()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_report_is_one_line_and_other_messages_are_not_reports() {
        let volumes = vec![
            VolumeContents::Logs { cluster_id: "c".to_owned(), node_id: 1 },
            VolumeContents::Empty,
            VolumeContents::Foreign { file: "a\n\"b".to_owned() },
        ];
        let report = VolumeReport { volumes, image: Some("ottla:1".to_owned()) };
        let message = report.to_message();
        assert!(!message.contains('\n'), "{message}");
        assert_eq!(VolumeReport::from_message(&message[..message.len() - 1]), None);
        assert_eq!(VolumeReport::from_message(&message), Some(report));
        assert_eq!(VolumeReport::from_message("cannot listen on port 9405"), None);
    }
}
