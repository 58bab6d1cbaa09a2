//! The environment of one simulated process.

use std::any::Any;
use std::sync::Arc;

use env::Env;
use model::{Instant, TimestampMs};

use crate::disk::SimDisk;
use crate::net::SimNet;
use crate::timers::Sleep;
use crate::world::{HostId, ProcessId, Shared};

/// The simulated [`Env`].
#[derive(Clone)]
pub struct SimEnv {
    disk: SimDisk,
    net: SimNet,
}

impl SimEnv {
    pub(crate) fn new(shared: Arc<Shared>, host: HostId, process: ProcessId) -> Self {
        let disk = SimDisk { shared: Arc::clone(&shared), host, process };
        Self { disk, net: SimNet { shared, host, process } }
    }
}

impl Env for SimEnv {
    type Disk = SimDisk;
    type Net = SimNet;

    fn disk(&self) -> &SimDisk {
        &self.disk
    }

    fn net(&self) -> &SimNet {
        &self.net
    }

    fn now(&self) -> Instant {
        self.disk.shared.lock().now_at(self.disk.host)
    }

    fn wall_clock(&self) -> TimestampMs {
        self.disk.shared.lock().wall_clock(self.disk.host)
    }

    fn random_u64(&self) -> u64 {
        self.disk.shared.lock().rng.next_u64()
    }

    fn spawn(&self, _name: &'static str, task: impl Future<Output = ()> + Send + 'static) {
        self.disk.shared.spawn(self.disk.process, task);
    }

    fn sleep_until(&self, deadline: Instant) -> impl Future<Output = ()> + Send {
        let deadline = self.disk.shared.lock().when_at(self.disk.host, deadline);
        Sleep::new(Arc::clone(&self.disk.shared), deadline)
    }

    fn buggify(&self, one_in: u64) -> bool {
        let mut state = self.disk.shared.lock();
        state.buggifies && state.rng.one_in(one_in)
    }

    fn expose(&self, state: &dyn Any) {
        let observer = self.disk.shared.lock().hosts[self.disk.host].observer.clone();
        if let Some(observer) = observer {
            observer(self.disk.process, state);
        }
    }

    async fn settle(&self) {
        self.disk.settle().await;
    }
}
