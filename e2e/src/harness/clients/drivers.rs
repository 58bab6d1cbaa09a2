//! The drivers that translate commands into calls of a client library; see `e2e/compat/clients/README.md`.

use std::process::Command;

use anyhow::Result;

use crate::harness::broker::kafka::Kafka;
use crate::harness::context::Context;
use crate::harness::toolchains::go;

pub const DRIVERS: &str = "e2e/compat/clients";

/// How a client's driver is built.
pub enum Driver {
    Java,
    /// The directory of its `go.mod` and its own source files, all relative to [`DRIVERS`].
    Go(&'static str, &'static [&'static str]),
}

/// Each client by its name, which is also its topic and its group.
pub const CLIENTS: [(&str, Driver); 4] = [
    ("kafka-clients", Driver::Java),
    ("franz-go", Driver::Go("../franz-go", &["franz_go.go"])),
    ("sarama-1.38", Driver::Go("sarama-1.38", &["sarama.go", "scram.go"])),
    ("sarama-1.63", Driver::Go("sarama-1.63", &["sarama.go", "scram.go"])),
];

impl Driver {
    /// The command that starts the driver, which is built unless it is in the cache.
    pub fn command(&self, context: &Context, name: &str) -> Result<Command> {
        let dir = context.root().join(DRIVERS);
        match self {
            Driver::Java => java_program(context, "Driver"),
            Driver::Go(module, own) => {
                let sources: Vec<_> =
                    ["driver.go", "connection.go"].iter().chain(*own).map(|file| dir.join(file)).collect();
                let product = format!("{}-driver", name.replace('.', "-"));
                go::build(&product, &dir.join(module), &sources, go::BUILD).map(Command::new)
            }
        }
    }
}

pub fn java_program(context: &Context, main_class: &str) -> Result<Command> {
    let dir = context.root().join(DRIVERS);
    Kafka::fetch("kafka-clients-jars", &dir.join("pom.xml"))?.program(main_class, &dir)
}
