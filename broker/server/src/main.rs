//! `ottla-broker`: runs one node, configured by `server.properties`.

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() -> std::process::ExitCode {
    ottla_server::program::main()
}
