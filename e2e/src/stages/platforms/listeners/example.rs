//! `examples/external-listeners.yaml`, with the commands in its header.

use anyhow::{Result, ensure};

use super::client::Site;
use crate::harness::lab::Lab;
use crate::harness::lab::pages::Shell;

pub fn run(lab: &Lab) -> Result<()> {
    let example = std::fs::read_to_string(lab.context.root().join("examples/external-listeners.yaml"))?;
    let commands: Vec<&str> = example.lines().filter_map(|line| line.strip_prefix("#   ")).collect();
    ensure!(commands.len() > 1, "the example's header has no commands");

    Site::new(lab)?;
    Shell::new(lab, &lab.context.scratch("example")?)?.run(&format!(
        "kubectl config set-context --current --namespace={}\n{}\n\
         ottla topics create t --command-config client.properties\n\
         echo outside | ottla produce t --command-config client.properties\n\
         test \"$(ottla consume t -B -e --command-config client.properties)\" = outside",
        lab.namespace,
        commands.join("\n")
    ))
}
