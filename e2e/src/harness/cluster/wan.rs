//! A wide-area network: sites in network namespaces of their own, with delay, loss, a bandwidth limit and an MTU of 1500.
//!
//! Not every kernel has netem, so each site has a TUN device, and this process forwards the IP packets. TCP is the kernel's,
//! with its windows and retransmissions.

pub mod brokers;
mod line;
mod tun;

use std::net::Ipv4Addr;
use std::sync::Arc;

use anyhow::Result;

use self::line::Forwarding;
pub use self::line::Line;
use super::host::Network;
use crate::harness::context::Context;

const DEVICE: &str = "wan";
const MTU: usize = 1500;

/// Sites that reach each other.
pub struct Wan {
    pub sites: Vec<Site>,
    forwarding: Arc<Forwarding>,
}

/// One host. Its connections to its own address do not cross the line.
pub struct Site {
    pub network: Network,
    pub address: Ipv4Addr,
}

impl Wan {
    /// Creates `count` sites, each of which sends over such a line.
    pub fn new(context: &Context, count: u8, line: Line) -> Result<Wan> {
        let mut sites = Vec::new();
        let mut devices = Vec::new();
        for number in 1..=count {
            let network = Network::new(context)?;
            let address = Ipv4Addr::new(10, 1, 0, number);
            devices.push((address, network.inside(|| tun::create(DEVICE))?));
            // The long queue keeps the device from dropping packets while this process waits for a core.
            network.configure(&format!(
                "address add {address}/24 dev {DEVICE}\nlink set {DEVICE} mtu {MTU} txqueuelen 10000 up\n"
            ))?;
            sites.push(Site { network, address });
        }

        Ok(Wan { sites, forwarding: Forwarding::start(devices, line) })
    }

    /// Changes the line of every site.
    pub fn set_line(&self, line: Line) {
        self.forwarding.set_line(line);
    }

    /// The bytes of all IP packets between sites so far.
    pub fn sent_bytes(&self) -> u64 {
        self.forwarding.sent_bytes()
    }

    /// How many packets were lost so far.
    pub fn lost_count(&self) -> u64 {
        self.forwarding.lost_count()
    }
}

impl Drop for Site {
    /// Deleting the device ends the threads that forward its packets.
    fn drop(&mut self) {
        if let Err(error) = self.network.configure(&format!("link delete {DEVICE}\n")) {
            eprintln!(
                "failed to delete the device of site {}; it goes when this process exits: {error:#}",
                self.address
            );
        }
    }
}
