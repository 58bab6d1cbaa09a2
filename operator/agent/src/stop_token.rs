//! The secret with which the preStop hook proves that it runs in the agent's own pod.
//!
//! A loopback address proves nothing: the sidecar of a service mesh forwards other pods' requests from one. The token is a
//! file beside the broker's configuration, on a volume that only the pod's own containers mount.

use std::fs::File;
use std::io::{self, Read};
use std::path::{Path, PathBuf};

use crate::configuration;
use crate::exit::{ExitCode, FatalError};

/// The HTTP header that carries the token.
pub const HEADER: &str = "ottla-stop-token";

/// Generates a token, and stores it beside `properties`.
pub fn create(properties: &Path) -> Result<String, FatalError> {
    let mut bytes = [0; 16];
    File::open("/dev/urandom").and_then(|mut random| random.read_exact(&mut bytes)).map_err(|error| {
        FatalError::new(ExitCode::Other, format_args!("cannot read /dev/urandom: {error}"))
    })?;
    let token = format!("{:032x}", u128::from_be_bytes(bytes));
    configuration::write(&path(properties), &token)?;
    Ok(token)
}

/// Reads the token of the running agent.
pub fn read(properties: &Path) -> io::Result<String> {
    std::fs::read_to_string(path(properties))
}

/// Whether `presented` is the token. The time taken does not reveal where they differ.
pub fn matches(token: &str, presented: &[u8]) -> bool {
    let difference =
        token.bytes().zip(presented).fold(0, |difference, (one, other)| difference | (one ^ other));
    token.len() == presented.len() && difference == 0
}

fn path(properties: &Path) -> PathBuf {
    properties.with_file_name("stop-token")
}
