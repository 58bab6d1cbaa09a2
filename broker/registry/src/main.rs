//! `ottla-registry`: runs one replica of the schema registry.

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() -> std::process::ExitCode {
    ottla_registry::program::main()
}
