//! The replicas' part in the bucket transport: leader and follower exchange references instead of bytes.
//!
//! Before a batch is appended, the transport may have brought it into the memory of its followers, which [hold](held) it.
//! The leader then keeps a [note](notes) of the batch, and responds to such a follower's fetch with a *reference*: the
//! batch's stored header and its place in a pack. The follower joins that header to the body that it holds, and appends
//! the result like any fetched batch. So no reference reaches a disk.
//!
//! A note or a held batch may vanish at any time. The follower then fetches that offset again, and gets the bytes.

mod held;
mod notes;

use model::NodeId;
use tokio::sync::OwnedSemaphorePermit;

pub(crate) use held::HeldBatches;
pub(super) use notes::Notes;

/// Where a produced batch is in a pack, and which followers hold it.
#[derive(Debug)]
pub(crate) struct PackPlace {
    pub(crate) pack_id: i64,
    pub(crate) position: i32,
    pub(crate) holders: Vec<NodeId>,
    /// The part of the transport's pool for the note.
    pub(crate) _memory: OwnedSemaphorePermit,
}
