//! `ottla-mirror`: runs one worker of a mirror link from a YAML file. docs/concepts/mirroring.md describes it for users.

fn main() -> std::process::ExitCode {
    ottla_mirror::program::main()
}
