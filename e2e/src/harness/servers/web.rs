//! A web server from which Connect's workers download plugins.

use std::net::{Ipv4Addr, SocketAddr, TcpStream};
use std::path::Path;
use std::process::Command;

use anyhow::Result;

use crate::harness::host::port::Port;
use crate::harness::process::Process;
use crate::harness::wait::eventually;

/// Serves the files of a directory over HTTP.
pub struct WebServer {
    pub address: SocketAddr,
    _held: (Process, Port),
}

impl WebServer {
    pub fn start(host: Ipv4Addr, dir: &Path, log: &Path) -> Result<WebServer> {
        let port = Port::reserve()?;
        let mut python = Command::new("python3");
        python.current_dir(dir).args([
            "-m",
            "http.server",
            "--bind",
            &host.to_string(),
            &port.number().to_string(),
        ]);

        let server = Process::spawn("http.server", &mut python, log)?;
        let address = (host, port.number()).into();
        eventually("the web server to listen", || Ok(TcpStream::connect(address)?))?;
        Ok(WebServer { address, _held: (server, port) })
    }
}
