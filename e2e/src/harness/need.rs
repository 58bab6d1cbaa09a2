//! What a stage needs beyond Rust and a C compiler. A stage whose needs are not met is reported as not run.

use anyhow::{Context as _, Result};

use crate::harness::toolchains::require;

/// A permission or a toolchain.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Need {
    Rustfmt,
    Clippy,
    /// To fetch and run Apache Kafka.
    Java,
    Go,
    Python,
    /// To build librdkafka.
    Cmake,
    /// To build libFuzzer.
    Cxx,
    Git,
    /// To write PKCS#12 files.
    Openssl,
    /// MIT's KDC and its tools.
    Kerberos,
    /// As an Active Directory domain controller.
    Samba,
    /// To run the health checks for Argo CD.
    Lua,
    ShellCheck,
    Curl,
    /// To test alerts and dashboards.
    Prometheus,
    /// Node.js and npm, to run KafkaJS.
    Node,
    /// Node.js, npm and Chromium, to check and test the console's pages.
    Browser,
    /// To install programs such as Traefik, or another Kubernetes than the oldest, from conda-forge.
    Micromamba,
    /// To give nodes network namespaces and disks of their own.
    Root,
    /// To build and run containers, as root.
    Podman,
    /// To boot a Kubernetes cluster on this machine.
    Kubernetes,
}

impl Need {
    /// Its name in `cargo verify --list`.
    pub fn name(self) -> &'static str {
        match self {
            Need::Rustfmt => "rustfmt",
            Need::Clippy => "clippy",
            Need::Java => "JDK, Maven",
            Need::Go => "Go",
            Need::Python => "Python",
            Need::Cmake => "cmake, g++",
            Need::Cxx => "g++",
            Need::Git => "git",
            Need::Openssl => "openssl",
            Need::Kerberos => "MIT Kerberos",
            Need::Samba => "Samba",
            Need::Lua => "Lua",
            Need::ShellCheck => "ShellCheck",
            Need::Curl => "curl",
            Need::Prometheus => "Prometheus",
            Need::Node => "Node.js",
            Need::Browser => "Node.js, Chromium",
            Need::Micromamba => "micromamba",
            Need::Root => "root",
            Need::Podman => "root, Podman",
            Need::Kubernetes => "root, Go, containerd",
        }
    }

    /// What is missing on this machine, a message each. As root, Debian packages are installed first.
    pub fn missing(self) -> Vec<String> {
        let results: Vec<Result<()>> = match self {
            Need::Rustfmt => vec![require::rust_component("rustfmt", "fmt")],
            Need::Clippy => vec![require::rust_component("clippy", "clippy")],
            Need::Java => vec![require::java(), require::maven()],
            Need::Go => vec![require::go()],
            Need::Python => vec![require::python()],
            Need::Cmake => vec![require::cmake(), require::librdkafka_headers()],
            Need::Cxx => vec![require::on_path("g++", "g++")],
            Need::Git => vec![require::on_path("git", "git")],
            Need::Openssl => vec![require::on_path("openssl", "openssl")],
            Need::Kerberos => vec![crate::harness::servers::kdc::install()],
            Need::Samba => vec![crate::harness::servers::samba::install()],
            Need::Lua => vec![require::on_path("lua5.4", "lua5.4")],
            Need::ShellCheck => vec![require::on_path("shellcheck", "shellcheck")],
            Need::Curl => vec![require::on_path("curl", "curl")],
            Need::Prometheus => vec![require::prometheus()],
            Need::Node => vec![require::node()],
            Need::Browser => vec![require::node(), require::on_path("chromium", "chromium")],
            Need::Micromamba => vec![require::find("micromamba").map(drop).context("install micromamba")],
            Need::Root => vec![require::root().and_then(|()| require::namespace_tools())],
            Need::Podman => vec![require::root().and_then(|()| require::podman())],
            Need::Kubernetes => {
                let mut results = vec![require::root(), require::go(), require::static_libc()];
                // Install nothing for a cluster that cannot boot anyway.
                if results.iter().all(Result::is_ok) {
                    results.push(require::container_runtime());
                }
                results
            }
        };
        results.into_iter().filter_map(Result::err).map(|error| format!("{error:#}")).collect()
    }
}
