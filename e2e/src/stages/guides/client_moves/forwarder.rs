//! A TCP forwarder on the loopback interface, which stands for a Service.

use std::io;
use std::net::{Ipv4Addr, Shutdown, SocketAddr, TcpListener, TcpStream};
use std::sync::mpsc::{self, RecvTimeoutError, Sender};
use std::thread::{self, JoinHandle};
use std::time::Duration;

use anyhow::Result;

use crate::harness::host::port::Port;

const ACCEPT_INTERVAL: Duration = Duration::from_millis(10);

pub(super) struct Forwarder {
    /// The thread ends when this is dropped.
    running: Sender<()>,
    thread: JoinHandle<io::Result<()>>,
}

impl Forwarder {
    pub(super) fn start(port: &Port, to: SocketAddr) -> Result<Self> {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, port.number()))?;
        listener.set_nonblocking(true)?;
        let (running, stopped) = mpsc::channel();

        let thread = thread::spawn(move || {
            let mut clients = Vec::new();
            while stopped.recv_timeout(ACCEPT_INTERVAL) == Err(RecvTimeoutError::Timeout) {
                let Ok((client, _)) = listener.accept() else { continue };
                let server = TcpStream::connect(to)?;
                copy(client.try_clone()?, server.try_clone()?);
                copy(server, client.try_clone()?);
                clients.push(client);
            }

            for client in clients {
                _ = client.shutdown(Shutdown::Both);
            }
            Ok(())
        });
        Ok(Self { running, thread })
    }

    /// Closes the port and all connections.
    pub(super) fn stop(self) -> Result<()> {
        drop(self.running);
        Ok(self.thread.join().expect("the forwarder does not panic")?)
    }
}

/// Either peer may reset its connection, which the other one then sees closed.
fn copy(mut from: TcpStream, mut to: TcpStream) {
    thread::spawn(move || {
        _ = io::copy(&mut from, &mut to);
        _ = to.shutdown(Shutdown::Both);
    });
}
