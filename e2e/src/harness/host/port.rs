//! Free TCP ports on 127.0.0.1 that no other run on this machine takes.
//!
//! After a bind to port 0 is closed, the kernel may give the port to any process, also as a connection's source port. So
//! ports come from outside the ephemeral range. Each is reserved by an abstract Unix socket with the port in its name,
//! which the kernel releases however the process exits.

use std::net::TcpListener;
use std::os::linux::net::SocketAddrExt;
use std::os::unix::net::{SocketAddr, UnixListener};

use anyhow::{Result, bail};

const FIRST: u16 = 11_000;
const COUNT: u16 = 20_000;

/// A port reserved for this process until it is dropped.
#[derive(Debug)]
pub struct Port {
    number: u16,
    _reservation: UnixListener,
}

impl Port {
    /// Reserves a free port.
    pub fn reserve() -> Result<Port> {
        let start = std::process::id() as u16 % COUNT;
        for step in 0..COUNT {
            let number = FIRST + ((u32::from(start) * 7 + u32::from(step)) % u32::from(COUNT)) as u16;
            if let Some(port) = Port::try_reserve(number) {
                return Ok(port);
            }
        }
        bail!("no free port between {FIRST} and {}", FIRST + COUNT)
    }

    /// Reserves this port, unless it is reserved or in use.
    pub fn try_reserve(number: u16) -> Option<Port> {
        let name = SocketAddr::from_abstract_name(format!("ottla-e2e-port-{number}")).ok()?;
        let reservation = UnixListener::bind_addr(&name).ok()?;
        TcpListener::bind(("127.0.0.1", number)).ok()?;
        Some(Port { number, _reservation: reservation })
    }

    pub fn number(&self) -> u16 {
        self.number
    }
}
