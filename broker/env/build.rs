//! Sets `large_frames` in every profile that inherits `dev`, where some crate that runs on our threads is not optimised.

fn main() {
    println!("cargo::rerun-if-changed=build.rs");
    println!("cargo::rustc-check-cfg=cfg(large_frames)");
    if std::env::var("PROFILE").is_ok_and(|profile| profile == "debug") {
        println!("cargo::rustc-cfg=large_frames");
    }
}
