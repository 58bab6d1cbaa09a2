//! Faults that leave a host reachable: a silent connection, a dead address and a slow line.

use std::task::Waker;
use std::time::Duration;

use crate::Host;
use crate::rng::sorted;

impl Host {
    /// The connections that this host has opened and that work, the oldest first, each with the port that it leads to.
    pub fn outgoing_connections(&self) -> Vec<(u64, u16)> {
        let state = self.shared.lock();
        let working = state.net.conns.iter().filter(|(_, conn)| {
            !conn.is_silent && conn.ends.iter().all(|end| end.reader_open && !end.forgotten)
        });
        let outgoing = working.filter(|(_, conn)| conn.ends[0].host == self.id);
        sorted(outgoing.map(|(id, conn)| (*id, conn.ends[1].addr.port())))
    }

    /// Drops all further packets of one of the [outgoing connections](Host::outgoing_connections), as a NAT does that has
    /// lost its entry. Neither end is notified, and new connections work.
    pub fn silence_connection(&self, id: u64) {
        let mut state = self.shared.lock();
        state.fault("silent-connection", &[self.id as u64, id]);
        state.net.conns.get_mut(&id).expect("the connection is open").is_silent = true;
    }

    /// Lets a silent connection deliver what was sent meanwhile, unless both ends have closed it.
    pub fn end_silence(&self, id: u64) {
        let mut state = self.shared.lock();
        let Some(conn) = state.net.conns.get_mut(&id) else { return };
        conn.is_silent = false;
        for end in &mut conn.ends {
            end.inbound.reader.take().into_iter().chain(end.inbound.writer.take()).for_each(Waker::wake);
        }
    }

    /// Delays all data between this host and another by `one_way`.
    pub fn set_distance(&self, other: &Host, one_way: Duration) {
        let directions = [(self.id, other.id), (other.id, self.id)];
        self.shared.lock().net.distances.extend(directions.map(|direction| (direction, one_way)));
    }

    /// Sets whether this host's name has an address that drops all packets, before the one that works.
    pub fn set_dead_first_address(&self, is_dead: bool) {
        let mut state = self.shared.lock();
        if is_dead {
            state.fault("dead-address", &[self.id as u64]);
            state.net.with_dead_address.insert(self.id);
        } else {
            state.net.with_dead_address.remove(&self.id);
        }
    }

    /// Limits each direction of each connection with another host; `None` lifts the limit.
    pub fn limit_line(&self, other: &Host, bytes_per_second: Option<u64>) {
        let mut state = self.shared.lock();
        let directions = [(self.id, other.id), (other.id, self.id)];
        if let Some(rate) = bytes_per_second {
            assert!(rate > 0, "a line without any traffic is a partition");
            state.fault("slow-line", &[self.id as u64, other.id as u64, rate]);
            state.net.line_rates.extend(directions.map(|direction| (direction, rate)));
        } else {
            state.net.line_rates.retain(|direction, _| !directions.contains(direction));
        }
    }
}
