//! The memory of requests and responses, divided into [budgets](Budget) that never wait for each other.
//!
//! A request takes its memory in three steps, always in this order, so that no two requests can wait for each other:
//!
//! 1. Its frame reserves a share before it is read, or before it is decoded if it was read ahead.
//! 2. Once it is decoded, a request with many entries reserves the memory for building its response ([`Demand`]).
//! 3. Its encoded response counts as [unsent](UnsentResponses) until it is written.

mod budget;
mod pool;
mod unsent;

use std::sync::Arc;

use crate::config::MemoryConfig;
pub(crate) use budget::Budget;
pub(crate) use pool::RequestMemoryShare;
pub(super) use pool::{PendingShare, Pool};
pub(super) use unsent::{UnsentCharge, UnsentResponses};

/// The largest frame of a client that uses the pool for small frames. It exceeds the default size of produce requests.
const SMALL_FRAME_BYTES_MAX: usize = 2 << 20;
/// The same before a login. It exceeds the size of OAuth tokens, and the 48,000 bytes that Windows allows a Kerberos
/// ticket by default.
const SMALL_LOGIN_BYTES_MAX: usize = 64 << 10;

/// The pools of a node. Clones share them.
#[derive(Clone, Debug)]
pub(crate) struct RequestMemory(Arc<Budgets>);

#[derive(Debug)]
struct Budgets {
    /// In the order of [`Budget::ALL`].
    pools: [Pools; Budget::ALL.len()],
    /// How much of the clients' pools for small and for large frames those that have not arrived yet may reserve.
    allowances: [Arc<Pool>; 2],
    /// For the bytes of clients' frames that are read without a reservation.
    arriving: Arc<Pool>,
    unsent_to_clients: Arc<UnsentResponses>,
    unsent_to_nodes: Arc<UnsentResponses>,
}

/// The pools of one budget.
#[derive(Debug)]
struct Pools {
    frames: Arc<Pool>,
    /// Frames above this size have their own pool, so that they cannot delay small ones.
    large_frames: Option<(usize, Arc<Pool>)>,
    /// For responses that are being built.
    responses: Arc<Pool>,
}

/// What a decoded request needs before its handler may run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Demand {
    /// The memory to reserve for building the response; 0 if that is too little to count.
    pub(crate) reserved_bytes: usize,
    /// Whether the response can be large, so that it must not be built while too many others are unsent.
    pub(crate) may_be_large: bool,
}

/// The usage of one memory budget for requests or responses.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct MemoryPoolView {
    /// The value of the metrics' label `pool`.
    pub name: &'static str,
    /// Its size.
    pub bytes_max: usize,
    /// What is reserved now.
    pub used_bytes: usize,
    /// The requests that wait for it.
    pub waiting_count: usize,
}

impl RequestMemory {
    /// Pools with `client_bytes` for the frames of clients.
    pub(crate) fn new(client_bytes: usize, config: &MemoryConfig) -> Self {
        let by_size = |bytes: usize, small_bytes_max, response_bytes| Pools {
            frames: Pool::new(bytes / 2),
            large_frames: Some((small_bytes_max, Pool::new(bytes - bytes / 2))),
            responses: Pool::new(response_bytes),
        };
        let node_bytes = |sixteenths: usize| config.node_request_bytes / 16 * sixteenths;
        let for_nodes = |frames| Pools {
            frames: Pool::new(node_bytes(frames)),
            large_frames: None,
            responses: Pool::new(node_bytes(1)),
        };

        let pools = Budget::ALL.map(|budget| match budget {
            Budget::Clients => by_size(client_bytes, SMALL_FRAME_BYTES_MAX, config.response_building_bytes),
            Budget::Logins => by_size(config.login_request_bytes, SMALL_LOGIN_BYTES_MAX, 0),
            Budget::Replication => for_nodes(5),
            Budget::Transactions | Budget::Controller => for_nodes(2),
            Budget::NewReplicas | Budget::NewNodes => for_nodes(1),
        });

        Self(Arc::new(Budgets {
            pools,
            allowances: [(); 2].map(|()| Pool::new(client_bytes / 8 * 3)),
            arriving: Pool::new(config.arriving_request_bytes),
            unsent_to_clients: UnsentResponses::new(config.unsent_response_bytes / 4 * 3),
            unsent_to_nodes: UnsentResponses::new(config.unsent_response_bytes / 4),
        }))
    }

    /// What is free now for the frames of clients, in bytes.
    pub(crate) fn free_bytes(&self) -> usize {
        self.pools(Budget::Clients).for_frames().map(|pool| pool.free_bytes()).sum()
    }

    pub(crate) fn views(&self) -> Vec<MemoryPoolView> {
        let of_budget = |budget: Budget| {
            let pools = self.pools(budget);
            let sum = |measure: fn(&Pool) -> usize| {
                pools.for_frames().chain([&*pools.responses]).map(measure).sum()
            };
            let bytes_max: usize = sum(Pool::size_bytes);
            let free_bytes = sum(Pool::free_bytes);
            let waiting_count = sum(Pool::waiting_count);
            MemoryPoolView {
                name: budget.name(),
                bytes_max,
                used_bytes: bytes_max - free_bytes,
                waiting_count,
            }
        };

        let Budgets { arriving, allowances, .. } = &*self.0;
        let others = [
            MemoryPoolView {
                name: "arriving",
                bytes_max: arriving.size_bytes(),
                used_bytes: arriving.size_bytes() - arriving.free_bytes(),
                waiting_count: allowances.iter().map(|allowance| allowance.waiting_count()).sum(),
            },
            self.0.unsent_to_clients.view("unsent_to_clients"),
            self.0.unsent_to_nodes.view("unsent_to_nodes"),
        ];
        Budget::ALL.into_iter().map(of_budget).chain(others).collect()
    }

    pub(super) fn for_frame(&self, budget: Budget, frame_size: usize) -> &Arc<Pool> {
        let pools = self.pools(budget);
        match &pools.large_frames {
            Some((small_bytes_max, large)) if frame_size > *small_bytes_max => large,
            _ => &pools.frames,
        }
    }

    /// The allowance that a client's frame needs beside its share, until it has arrived.
    pub(super) fn allowance(&self, frame_size: usize) -> &Arc<Pool> {
        &self.0.allowances[usize::from(frame_size > SMALL_FRAME_BYTES_MAX)]
    }

    pub(super) fn for_arriving(&self) -> &Arc<Pool> {
        &self.0.arriving
    }

    pub(super) fn for_response(&self, budget: Budget) -> &Arc<Pool> {
        &self.pools(budget).responses
    }

    pub(super) fn unsent(&self, budget: Budget) -> &Arc<UnsentResponses> {
        match budget {
            Budget::Clients | Budget::Logins => &self.0.unsent_to_clients,
            _ => &self.0.unsent_to_nodes,
        }
    }

    fn pools(&self, budget: Budget) -> &Pools {
        &self.0.pools[budget as usize]
    }
}

impl Pools {
    fn for_frames(&self) -> impl Iterator<Item = &Pool> {
        [&*self.frames].into_iter().chain(self.large_frames.as_ref().map(|(_, large)| &**large))
    }
}
