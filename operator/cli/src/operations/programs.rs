//! Ottla's long-running programs. Called by one of their names, as `ottla up` or a link does, `ottla` acts as that program.

use std::path::Path;
use std::process::ExitCode;

use local::{BROKER, MIRROR, REGISTRY};

use crate::terminal::failure::note;

#[cfg(any(feature = "broker", feature = "registry"))]
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

type Main = fn() -> ExitCode;

const BUILT_IN: &[(&str, Main)] = &[
    #[cfg(feature = "broker")]
    (BROKER, server::program::main),
    #[cfg(feature = "worker")]
    (MIRROR, ::mirror::program::main),
    #[cfg(feature = "registry")]
    (REGISTRY, ::registry::program::main),
];

/// The names of the programs in this build.
pub fn built_in() -> Vec<&'static str> {
    BUILT_IN.iter().map(|(name, _)| *name).collect()
}

/// Runs the program by whose name this one was called, if any.
pub fn run_if_invoked() -> Option<ExitCode> {
    let program = std::env::args_os().next()?;
    let name = Path::new(&program).file_name()?.to_str()?;
    if let Some((_, main)) = BUILT_IN.iter().find(|(known, _)| *known == name) {
        return Some(main());
    }
    [BROKER, MIRROR, REGISTRY].contains(&name).then(|| {
        note(&format!(
            "{name}: this build of ottla cannot act as {name}; replace the link with that program"
        ));
        ExitCode::FAILURE
    })
}

/// One thread for the network, and one for other work.
pub const WORKER_THREADS: usize = 2;
