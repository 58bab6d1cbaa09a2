//! The state of a topic in mode OffsetPreserving, which is stored in its mirror mark.
//!
//! A mark is part of a topic's metadata, and changes only by compare-and-set. It has an owner, `link`, whose records alone
//! the brokers accept, and a text that they do not interpret, which is [`Info`] as JSON.

use client::MirrorMark;
use model::Uuid;
use serde::{Deserialize, Serialize};

/// The suffix after a link's id in the mark of a source topic that its promotion has made
/// read-only.
pub(crate) const FENCE_SUFFIX: &str = "/fence";
/// The suffix after a link's id while a failover has shut out the workers and reads the final
/// offsets.
pub(crate) const STOPPING_SUFFIX: &str = "/stopping";
/// The suffix after a link's id while a former source waits for its truncation.
pub(crate) const DIVERGED_SUFFIX: &str = "/diverged";

/// Limits on [`Info::end_offsets`]. They leave space in the mark for a fence around the info, and
/// for the brokers' list of truncations.
const END_OFFSETS_MAX: usize = 1000;
const INFO_BYTES_MAX: usize = 6500;

/// The `info` of a mark.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub(crate) struct Info {
    pub(crate) link: String,
    pub(crate) stage: Stage,
    pub(crate) source_cluster_id: String,
    pub(crate) source_topic_id: String,
    /// The clusters that the records came through, the source last.
    pub(crate) origins: Vec<String>,
    /// The source topic's generation plus one. Of two topics that were each other's copy, the later
    /// copy has the higher generation. It is unrelated to the generation of the workers' group.
    pub(crate) generation: u32,
    /// A digest of the log ends at the switch. While adopting, it is that of the ends that the
    /// topic must have.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) ends: Option<Ends>,
    /// The log end of each partition at the switch, if they all fit into the mark. Only then can a
    /// link back truncate the former source.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) end_offsets: Vec<i64>,
    /// After a switch, and on the topic that a link back adopts: when the standby became writable, in milliseconds since
    /// 1970. It is absent if the former source may lack older records too, and in the marks of releases before 0.4.0.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) switched_at_ms: Option<i64>,
    /// While adopting a topic that has diverged: how often it was truncated.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) truncations: Option<u32>,
    /// The partitions below this number start at the source's end.
    pub(crate) latest: i32,
    /// On a copy: whether a promotion has begun. It is set before the source is fenced, and stays
    /// until the promotion is complete or the fence is lifted.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(crate) is_promoting: bool,
    /// The number of the promotion or failback attempt. A fence counts only while the copy has the
    /// same number, so raising the copy's cancels the promotion.
    #[serde(skip_serializing_if = "is_zero")]
    pub(crate) attempt: u32,
    /// After a switch: whether a later link has switched the topic back, so that this stage no
    /// longer describes the topic.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(crate) is_superseded: bool,
    /// On a fence: whether another link's promotion relies on it too, so that it is not lifted.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(crate) is_shared: bool,
    /// On a fence or a diverged topic: the info that the topic gets back if the link releases it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) replaced: Option<Box<Info>>,
    /// After a promotion, and on the topic that a link back adopts: a digest for each group of its offsets on the former
    /// source at that time.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) groups: Vec<u32>,
}

fn is_zero(number: &u32) -> bool {
    *number == 0
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Stage {
    /// An existing topic was made read-only; its log ends are still to be verified.
    Adopting,
    #[default]
    Mirroring,
    Promoted,
    FailedOver,
    /// The topic is the source of a promotion.
    Fenced,
}

impl Info {
    pub(crate) fn parse(text: &str) -> Option<Info> {
        serde_json::from_str(text).ok()
    }

    /// This info with the log ends at a switch, if they are known.
    pub(crate) fn ending_at(self, offsets: Option<&[i64]>) -> Info {
        let mut info = Info {
            ends: offsets.map(Ends::from_offsets),
            end_offsets: offsets.unwrap_or_default().to_vec(),
            ..self
        };
        if info.end_offsets.len() > END_OFFSETS_MAX || info.writable_mark().info.len() > INFO_BYTES_MAX {
            info.end_offsets.clear();
        }
        info
    }

    /// The info of a topic that has been adopted.
    pub(crate) fn adopted(&self) -> Info {
        Info { stage: Stage::Mirroring, truncations: None, replaced: None, ..self.clone() }.ending_at(None)
    }

    pub(crate) fn has_switched(&self) -> bool {
        matches!(self.stage, Stage::Promoted | Stage::FailedOver)
    }

    pub(crate) fn is_mirror(&self) -> bool {
        matches!(self.stage, Stage::Mirroring | Stage::Adopting)
    }

    /// Identifies the copy that is the topic with this id and this info.
    pub(crate) fn copy_id(&self, topic_id: Uuid) -> String {
        format!("{topic_id}.{}", self.generation)
    }

    /// The mark of a topic with this info that no link owns.
    pub(crate) fn writable_mark(&self) -> MirrorMark {
        self.mark(String::new())
    }

    /// The mark with this info; the topic is writable if `link` is empty.
    pub(crate) fn mark(&self, link: impl Into<String>) -> MirrorMark {
        MirrorMark { link: link.into(), info: serde_json::to_string(self).unwrap_or_default() }
    }
}

/// The log end offsets of a topic, in constant size. Empty partitions do not count.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Ends {
    pub(crate) sum: u64,
    pub(crate) digest: u64,
}

impl Ends {
    /// From the offsets in the order of the partitions.
    pub(crate) fn from_offsets(offsets: &[i64]) -> Ends {
        let mut ends = Ends::default();
        for (index, offset) in offsets.iter().enumerate().filter(|(_, offset)| **offset > 0) {
            ends.sum = ends.sum.wrapping_add(offset.unsigned_abs());
            ends.digest = digest(&format!("{}:{index}:{offset}", ends.digest));
        }
        ends
    }
}

/// The FNV-1a hash of a text. Digests are stored, so the function must not change.
pub(crate) fn digest(text: &str) -> u64 {
    digest_bytes(text.as_bytes())
}

pub(crate) fn digest_bytes(bytes: &[u8]) -> u64 {
    bytes
        .iter()
        .fold(0xcbf2_9ce4_8422_2325, |hash, byte| (hash ^ u64::from(*byte)).wrapping_mul(0x0100_0000_01b3))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ends_tell_partitions_apart_and_ignore_empty_ones() {
        assert_eq!(Ends::from_offsets(&[0, 0]), Ends::default());
        assert_eq!(Ends::from_offsets(&[3, 4]), Ends::from_offsets(&[3, 4, 0]));
        assert_ne!(Ends::from_offsets(&[3, 4]), Ends::from_offsets(&[4, 3]));
    }

    #[test]
    fn the_stored_format_is_stable() {
        let stored = r#"{"link":"dr","stage":"Promoted","sourceClusterId":"c","sourceTopicId":"t","origins":["c"],"generation":1,"ends":{"sum":7,"digest":9},"latest":0}"#;
        assert_eq!(Info::parse(stored).unwrap().writable_mark().info, stored);
        assert_eq!(digest("a"), 0xaf63_dc4c_8601_ec8c);
    }
}
