//! TUN devices.

use std::fs::File;

use anyhow::{Context as _, Result};
use rustix::ioctl::{Opcode, Updater, ioctl, opcode};

const TUNSETIFF: Opcode = opcode::write::<i32>(b'T', 202);
const IFF_TUN: i16 = 0x0001;
const IFF_NO_PI: i16 = 0x1000;

/// Linux's `struct ifreq`, with the flags of its union.
#[repr(C, align(8))]
#[derive(Default)]
struct InterfaceRequest {
    name: [u8; 16],
    flags: i16,
    rest: [u8; 22],
}

/// Creates a device in this thread's network namespace. Each read or write of the file is one IP packet.
pub fn create(name: &str) -> Result<File> {
    let file = File::options().read(true).write(true).open("/dev/net/tun");
    let file =
        file.context("cannot open /dev/net/tun; load the module tun, or pass the device to the container")?;

    let mut request = InterfaceRequest { flags: IFF_TUN | IFF_NO_PI, ..Default::default() };
    assert!(name.len() < request.name.len(), "the name must end with a zero byte");
    request.name[..name.len()].copy_from_slice(name.as_bytes());
    // SAFETY: TUNSETIFF reads and writes one `struct ifreq` of at most 40 bytes, and any bytes are a valid request.
    #[allow(unsafe_code)]
    let created = unsafe { ioctl(&file, Updater::<TUNSETIFF, _>::new(&mut request)) };
    created.with_context(|| format!("cannot create the TUN device {name}; run as root"))?;
    Ok(file)
}
