//! The order in which this process tries the addresses of a name: those that have failed come last.
//!
//! Staggered attempts get past an address that drops packets. This order also gets past one that accepts connections and
//! then stays silent, as a load balancer without backends does: the next connection starts with another (KIP-302).

use std::collections::VecDeque;
use std::net::SocketAddr;
use std::sync::{Mutex, MutexGuard, PoisonError};

const FAILED_COUNT_MAX: usize = 256;

/// The addresses that have failed, the most recent last.
static FAILED: Mutex<VecDeque<SocketAddr>> = Mutex::new(VecDeque::new());

/// One step towards a working connection. Unless it has passed when it is dropped, its address has failed.
#[derive(Debug)]
pub struct AddressTrial(Option<SocketAddr>);

/// Keeps the resolver's order among the addresses that have never failed.
pub(super) fn sort(addresses: &mut [SocketAddr]) {
    let failed = failed();
    addresses.sort_by_key(|address| failed.iter().position(|other| other == address));
}

impl AddressTrial {
    /// `address` is `None` if there is no other to prefer.
    pub fn begin(address: Option<SocketAddr>) -> Self {
        Self(address)
    }

    /// Ends the trial, because the peer has responded.
    pub fn pass(mut self) {
        self.0 = None;
    }
}

impl Drop for AddressTrial {
    fn drop(&mut self) {
        let Some(address) = self.0 else { return };

        let mut failed = failed();
        failed.retain(|other| *other != address);
        if failed.len() == FAILED_COUNT_MAX {
            failed.pop_front();
        }
        failed.push_back(address);
    }
}

fn failed() -> MutexGuard<'static, VecDeque<SocketAddr>> {
    FAILED.lock().unwrap_or_else(PoisonError::into_inner)
}
