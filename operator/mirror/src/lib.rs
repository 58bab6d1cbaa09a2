//! The worker of a mirror link. It copies topics, their configs and group offsets from a source to
//! a target cluster, and promotes or fails over the copies. docs/concepts/mirroring.md describes it
//! for users.
//!
//! # Terms
//!
//! - A *copy* is the target's topic for one topic of the source. A *route* pairs the two once the
//!   copy is ready for records.
//! - In mode *OffsetPreserving*, each record keeps its offset, and only the link can write to the
//!   copy. The topic's *mark*, a part of its metadata, says which link that is (`mark`).
//! - In mode *MirrorMaker2*, the target assigns new offsets, and an *offset map* translates those
//!   of groups (`offset_map`). The link's *topic of origins* records where each copy comes from.
//! - The *state topic* on the target stores everything else (`store`), above all each partition's
//!   *progress*: how far it was copied.
//! - A *switch* makes copies writable. A *promotion* is a switch that loses nothing: it first
//!   *fences* the source's topic, which makes it read-only, and waits until the copy is *drained*,
//!   which means complete. A *failover* is a switch without the source.
//! - A *link back* copies in the other direction after a switch. It *adopts* the former source as
//!   its copy. If that topic has *diverged*, by taking records that were never copied, a *failback*
//!   truncates it first.
//! - A *problem* stops a partition, a topic or the link, and a *warning* is only reported. A
//!   *finding* is either of them in stored form: a way in which a copy differs from its source, or
//!   may.
//! - An *approval* is the value with which a user accepts one specific loss of records.
//!
//! # Workers
//!
//! The workers of a link join one group on the target. Each gets a *rank*, its index in the group,
//! and the ranks divide the partitions (`worker`). A *generation* lasts until the group rebalances,
//! and a worker begins it by writing a *claim* to the state topic, which orders its writes after
//! those of earlier workers.
//!
//! Each worker discovers the topics (`topics`) and copies its partitions (`copier`). Rank 0 also
//! creates topics, copies configs and ACLs, and carries out promotions.
//!
//! Invariant: this crate knows no Kubernetes, and reaches the clusters only through `Env`. All
//! durable state is on the target.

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
mod group_moves;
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
