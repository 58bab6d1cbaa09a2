//! End-to-end checks of Ottla, and the commands `cargo demo`, `cargo verify`, `cargo measure` and `cargo dist`.
//!
//! Each check starts what it needs, on free ports and in a scratch directory, and stops it afterwards. Slow build
//! products are cached in `$HOME/.cache/ottla`.
//!
//! [`stages`] and [`demo`] use [`benchmarks`] and [`harness`]; the harness uses none of the others.

#[cfg(target_os = "linux")]
mod benchmarks;
#[cfg(target_os = "linux")]
mod command_line;
#[cfg(target_os = "linux")]
mod demo;
#[cfg(target_os = "linux")]
mod harness;
#[cfg(target_os = "linux")]
mod stages;

use std::process::ExitCode;

#[cfg(target_os = "linux")]
fn main() -> ExitCode {
    command_line::main()
}

#[cfg(not(target_os = "linux"))]
fn main() -> ExitCode {
    eprintln!(
        "error: this command needs Linux's namespaces and /proc: run it in a Linux virtual machine. \
         `cargo test` and a plain `cargo demo` work here."
    );
    ExitCode::FAILURE
}
