//! The stage `adoption`: the commands of `docs/migrate/step-by-step.md`, as written, under traffic.
//!
//! `e2e/programs/adoption/strimzi.sh` sets up an Apache Kafka with the objects that Strimzi would give it; Strimzi's operator does not
//! run. After the guide's step N, the function `after_step_N` of `e2e/programs/adoption/checks.sh` checks the result.

use std::time::Instant;

use anyhow::{Result, ensure};

use crate::harness::cache;
use crate::harness::context::Context;
use crate::harness::kubernetes::Version;
use crate::harness::lab::pages::{Shell, shell_blocks};
use crate::harness::lab::{Lab, images};
use crate::harness::packaging::oci::Image;
use crate::harness::scenarios::{self, runner};
use crate::harness::tally::Tally;

const GUIDE: &str = "docs/migrate/step-by-step.md";
/// Has Apache Kafka's broker and tools in `/opt/kafka/libs`.
const IMAGE: &str = "docker.io/ottla.local/kafka:1";

struct Step {
    name: String,
    script: String,
}

pub fn run(context: &Context) -> Result<Tally> {
    let steps = steps(&std::fs::read_to_string(context.root().join(GUIDE))?)?;
    let dir = context.scratch("adoption")?;
    std::os::unix::fs::symlink(context.root().join("e2e/programs/adoption"), dir.join("stage"))?;

    runner::in_lab(context, Version::selected()?, |lab, checks| {
        scenarios::installs(lab)?;
        load_image(lab)?;
        let shell = Shell::new(lab, &dir)?;

        let mut remaining = steps.iter();
        for Step { name, script } in remaining.by_ref() {
            let started = Instant::now();
            if !checks.check(name, shell.run(script)) {
                println!("{}", lab.describe());
                break;
            }
            println!("  {:5.1} s  {name}", started.elapsed().as_secs_f64());
        }

        for step in remaining {
            checks.that(&step.name, false, "did not run, because an earlier step failed");
        }
        Ok(())
    })
}

/// The set-up, and then each section of the guide that has commands, followed by its checks.
fn steps(guide: &str) -> Result<Vec<Step>> {
    let mut steps = vec![Step {
        name: "an Apache Kafka with Strimzi's objects and two clients".to_owned(),
        script: "source stage/strimzi.sh".to_owned(),
    }];

    let sections = guide.split("\n## ").filter(|section| !shell_blocks(section).is_empty());
    for (number, section) in (1..).zip(sections) {
        let title = section.lines().next().unwrap_or_default();
        ensure!(
            title.starts_with(&format!("{number}. ")),
            "{GUIDE}: '{title}' has commands, but is not step {number}"
        );

        steps.push(Step { name: title.to_owned(), script: shell_blocks(section) });
        steps.push(Step {
            name: format!("the checks after step {number}"),
            script: format!("source stage/checks.sh; after_step_{number}"),
        });
    }

    ensure!(steps.len() > 1, "{GUIDE} has no commands");
    Ok(steps)
}

fn load_image(lab: &Lab) -> Result<()> {
    let kafka = lab.context.kafka()?;
    let dir = cache::product("adoption-image", &[&kafka.class_path(), images::MODULES, IMAGE], |dir| {
        let image = Image {
            reference: IMAGE,
            entrypoint: &[],
            command: &[],
            labels: &[],
            programs: &["/bin/sh".into(), "/bin/cat".into()],
            libraries: &[],
        };
        let jars = images::files(kafka.directory(), "opt/kafka/libs")?;
        images::write_with_java(lab, &image, jars, &dir.join("kafka.tar"))
    })?;
    lab.kubernetes.load_image(&dir.join("kafka.tar"))
}
