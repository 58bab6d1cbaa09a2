//! The bucket of tiered storage and backups: uploads, reads, and retention.
//!
//! Producers, replication and local reads never wait for this layer, and a node without a bucket does not have it.
//!
//! # Words
//!
//! - The *head* is the one object of a partition that is ever replaced. It lists the immutable objects with the records.
//! - A *page* is an immutable list of older objects, which keeps the head small.
//! - A *manifest* is an immutable copy of a head, which a recovery point references.
//! - A cluster *claims* the bucket by writing the object `owner`. An elected leader *claims* a partition by writing its head,
//!   which makes every later write of a former leader fail.
//! - A *refill* downloads records into a replica's log.
//! - A *sweep* deletes the objects in a partition's folder that neither the head nor a recovery point needs.
//!
//! # Parts
//!
//! Each part owns its state, both the broker's and that in a partition's [`RemoteState`], and uses only those below it.
//!
//! | Part | Job |
//! |---|---|
//! | `schedule`, `status` | give each partition its passes, and report on it |
//! | `restore` | give a replica the records that it lacks |
//! | `collect` | find what nothing needs any more |
//! | `upload` | make each head follow its log |
//! | `read` | serve the records that are only in the bucket |
//! | `ownership` | find out whether this cluster may write, and delete while it may |
//! | `store` | send requests, and decode and cache the responses |
//!
//! The reasons are in decisions 0026 and 0027 in `docs/decisions`.

mod collect;
mod context;
mod failures;
mod ownership;
mod read;
mod restore;
mod schedule;
mod status;
mod store;
mod upload;

use std::sync::Arc;

use env::Env;
use model::LeaderEpoch;

use self::restore::{RestoreState, Restores};
use crate::context::NodeContext;
use crate::logs::{LogManager, LogOwner};
use crate::raft::{MetadataCache, MetadataLog};
use collect::{Collector, SweepState};
use context::{Partitions, RemoteContext};
use ownership::{Deletions, Ownership};
use read::{ReadState, Reads};
use store::Store;
use upload::{UploadState, Uploads};

pub(crate) use self::restore::{Adoption, LogExtent, Recovery, Tail, topic_restore_end};
pub(crate) use collect::{PointParts, Remainder, RemainderState, is_erased_after};
pub use ownership::RemoteStatus;
pub(crate) use ownership::{QueryPatience, takeover_advice};
pub(crate) use read::{RemoteRead, TimeQuery, restore_end, restore_points};
pub use remote::{RemoteError, RemoteErrorKind};
pub use status::RemoteView;
pub(crate) use upload::{LastPass, SaveRequest, SavedHead};

/// What this layer needs of a partition.
pub(crate) trait RemoteOwner<E: Env>: LogOwner<E> {
    /// It is allocated at the first call.
    fn remote(&self) -> &RemoteState;

    /// The epoch in which this node leads.
    fn led_epoch(&self) -> Option<LeaderEpoch>;

    /// Makes the waiting fetches of consumers read again.
    fn wake_consumers(&self);

    /// Its folder in the bucket.
    fn folder(&self) -> String {
        remote::keys::partition(self.key().0, self.key().1)
    }
}

/// What a partition holds for this layer.
#[derive(Default)]
pub(crate) struct RemoteState {
    read: ReadState,
    upload: UploadState,
    sweep: SweepState,
    restore: RestoreState,
}

/// A broker's use of its bucket.
pub(crate) struct RemoteStorage<E: Env, P> {
    pub(crate) context: Arc<RemoteContext<E>>,
    partitions: Arc<Partitions<E, P>>,
    pub(crate) store: Arc<Store<E>>,
    pub(crate) ownership: Arc<Ownership<E>>,
    deletions: Arc<Deletions<E>>,
    pub(crate) reads: Arc<Reads<E, P>>,
    pub(crate) uploads: Arc<Uploads<E, P>>,
    pub(crate) collector: Arc<Collector<E, P>>,
    pub(crate) restores: Restores<E, P>,
}

impl<E: Env, P: RemoteOwner<E>> RemoteStorage<E, P> {
    /// `None` without a bucket.
    pub(crate) fn new(
        node: &Arc<NodeContext<E>>,
        raft: &Arc<MetadataLog<E>>,
        metadata: &Arc<MetadataCache>,
        logs: &Arc<LogManager<E, P>>,
    ) -> Option<Arc<Self>> {
        let config = node.config.remote.clone()?;
        let context = Arc::new(RemoteContext {
            node: Arc::clone(node),
            raft: Arc::clone(raft),
            metadata: Arc::clone(metadata),
            config,
            clock: Default::default(),
        });
        let partitions = Arc::new(Partitions::new(logs));

        let store = Arc::new(Store::new(node, &context.config));
        let ownership = Arc::new(Ownership::new(&context, &store));
        let deletions = Arc::new(Deletions::new(&ownership));
        let reads = Arc::new(Reads::new(&context, &partitions, &store, &ownership));
        let uploads = Arc::new(Uploads::new(&context, &partitions, &store, &ownership, &deletions, &reads));
        let collector =
            Arc::new(Collector::new(&context, &partitions, &store, &ownership, &deletions, &reads));
        let restores = Restores::new(&context, &partitions, &store, &ownership, &reads, &uploads);

        Some(Arc::new(Self {
            context,
            partitions,
            store,
            ownership,
            deletions,
            reads,
            uploads,
            collector,
            restores,
        }))
    }

    /// Starts the background tasks.
    pub(crate) fn start(self: &Arc<Self>) {
        self.ownership.start();
        self.context.node.spawn("remote-schedule", Arc::clone(self).schedule_loop());
        self.deletions.start();
        self.collector.start();
    }

    /// The bytes of downloads, uploads and cached indexes.
    pub(crate) fn memory_used_bytes(&self) -> usize {
        self.reads.used_bytes() + self.uploads.used_bytes() + self.store.cache.used_bytes()
    }
}
