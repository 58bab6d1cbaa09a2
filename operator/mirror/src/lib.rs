//! The worker of a mirror link. It copies topics, their configs and group offsets from a source to a target cluster,
//! and promotes or fails over the copies. docs/concepts/mirroring.md describes it for users.
//!
//! The workers of a link join one group on the target and divide the partitions by rank (`worker`). Each discovers the
//! topics (`topics`) and copies its partitions (`copier`). Rank 0 also creates topics, copies configs and ACLs, and
//! carries out promotions.
//!
//! Invariant: knows no Kubernetes, and reaches the clusters only through `Env`. All durable state is on the target.

mod acls;
mod beginning;
mod buffers;
mod clock;
mod configs;
mod copier;
mod failback;
mod filters;
mod findings;
mod flush;
mod groups;
mod hidden_groups;
mod lag;
mod link;
mod mark;
mod meter;
mod mm2;
mod monitor;
mod offset_map;
mod partition;
mod peers;
mod problem;
#[cfg(feature = "program")]
pub mod program;
mod promotion;
mod retries;
mod returning;
mod round_trips;
mod route;
mod scope;
mod source_clients;
mod starts;
mod store;
mod switch;
mod tombstones;
mod topics;
mod transaction;
mod worker;

pub use buffers::Buffers;
pub use filters::{check_filters, selects_topic};
pub use link::client_config;
pub use meter::Summary;
pub use monitor::{CheckpointStats, Monitor, PartitionStats};
pub use store::{links, read_report};
pub use switch::{fail_over, release, switched_topics};
pub use worker::{run, run_with};

/// Gives `data` to every parser of what a worker reads from a cluster; for fuzzing.
pub fn fuzz(data: &[u8]) {
    let (key, value) = data.split_at(data.first().map_or(0, |length| usize::from(*length).min(data.len())));
    let key = key.get(1..).unwrap_or_default();
    let _ = (mm2::formats::parse_sync(key, value), mm2::formats::parse_checkpoint(key, value));
    let _ = mm2::formats::parse_progress("MirrorSourceConnector", "a", key, value);
    let _ = store::parse_claim(key);
    let _ = serde_json::from_slice(data).map(|finding: findings::Finding| finding.reported("topic"));
    let _ = mark::Info::parse(&String::from_utf8_lossy(data));
    if let Ok(progress) = serde_json::from_slice::<partition::Progress>(data) {
        let _ = (progress.map.translate(progress.next), progress.epoch_before(progress.next));
        let _ = progress.clone().rewind(progress.next);
        let _ = partition::Progress::default().followed_by(Some(progress.since(progress.next)));
    }

    let _ = serde_json::from_slice(data).map(|report| api::mirror_worker::Report::merge([report]));
    copier::fuzz(data);
}
