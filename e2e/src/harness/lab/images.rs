//! A stand-in for the image `apache/kafka`, which cannot be pulled here, and a plugin's image.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::Result;

use crate::harness::broker::kafka::Kafka;
use crate::harness::lab::{LIMIT, Lab};
use crate::harness::packaging::oci::{Image, loaded_by};
use crate::harness::{cache, process};

/// The operator's default image. Its version is that of `e2e/programs/connect/pom.xml`, and not the oracle's.
const WORKERS: &str = "docker.io/apache/kafka:4.3.1";
/// Has Kafka's mock connectors, and no shell.
pub const PLUGIN: &str = "docker.io/ottla.local/mock-connectors:1";
const PLUGIN_JAR: &str = "connect-test-plugins";
/// Among the [`jars`], but in no image: the workers download it.
pub const EXPORTER: &str = "jmx_prometheus_javaagent-1.0.1.jar";
/// The modules of the Java runtime.
pub const MODULES: &str = "java.se,jdk.crypto.ec,jdk.httpserver,jdk.management,jdk.unsupported";
/// Uses the same variables as Kafka's script, and also leaves out the file connectors.
const SCRIPT: &str = r#"#!/usr/bin/sh
jars=$CLASSPATH
for jar in /opt/kafka/libs/*; do
  case $jar in *connect-file*) ;; *) jars=${jars:+$jars:}$jar ;; esac
done
exec /opt/java/bin/java -XX:+UseSerialGC -XX:TieredStopAtLevel=1 $KAFKA_HEAP_OPTS $KAFKA_LOG4J_OPTS $KAFKA_OPTS \
  -cp "$jars" org.apache.kafka.connect.cli.ConnectDistributed "$@"
"#;

/// The directory with the files of `e2e/programs/connect/pom.xml`.
pub fn jars(lab: &Lab) -> Result<PathBuf> {
    let pom = lab.context.root().join("e2e/programs/connect/pom.xml");
    Ok(Kafka::fetch("connect-jars", &pom)?.directory().to_owned())
}

/// Loads both images into every node. They have the shared libraries of the tests' agent, which is not static.
pub fn load(lab: &Lab, jars: &Path) -> Result<()> {
    let of_agent = loaded_by(&lab.context.agent()?)?;
    let versions: Vec<_> = of_agent.iter().map(|library| library.metadata()?.modified()).collect();
    let inputs = format!("{jars:?} {of_agent:?} {versions:?}");
    let dir = cache::product("connect-images", &[&inputs, WORKERS, MODULES, SCRIPT], |dir| {
        build(lab, jars, &of_agent, dir)
    })?;
    ["kafka.tar", "plugin.tar"].iter().try_for_each(|name| lab.kubernetes.load_image(&dir.join(name)))
}

fn build(lab: &Lab, jars: &Path, of_agent: &[PathBuf], dir: &Path) -> Result<()> {
    let jars = files(jars, "opt/kafka/libs")?
        .into_iter()
        .filter(|(name, _)| name.ends_with(".jar") && !name.ends_with(EXPORTER));
    let (plugin, mut kafka): (Vec<_>, Vec<_>) = jars.partition(|(name, _)| name.contains(PLUGIN_JAR));
    let image = Image {
        reference: PLUGIN,
        entrypoint: &[],
        command: &[],
        labels: &[],
        programs: &[],
        libraries: of_agent,
    };
    image.write_with(&plugin, &dir.join("plugin.tar"))?;

    kafka.push(("opt/kafka/bin/connect-distributed.sh".to_owned(), SCRIPT.into()));
    write_with_java(
        lab,
        &Image { reference: WORKERS, programs: &["/bin/sh".into()], ..image },
        kafka,
        &dir.join("kafka.tar"),
    )
}

/// Writes an image with `content`, a Java runtime in `/opt/java`, and the shared libraries of its programs.
pub fn write_with_java(
    lab: &Lab,
    image: &Image<'_>,
    mut content: Vec<(String, Vec<u8>)>,
    to: &Path,
) -> Result<()> {
    let java = lab.context.scratch("java")?.join("java");
    let mut jlink = Command::new("jlink");
    jlink.args(["--add-modules", MODULES, "--no-header-files", "--no-man-pages", "--output"]).arg(&java);
    process::run("jlink", &mut jlink, LIMIT)?.success("jlink")?;
    process::run("java", Command::new(java.join("bin/java")).arg("-Xshare:dump"), LIMIT)?.success("java")?;
    content.extend(files(&java, "opt/java")?);

    let mut shared = image.libraries.to_vec();
    for file in image.programs.iter().chain(&[java.join("bin/java"), java.join("lib/server/libjvm.so")]) {
        shared.extend(loaded_by(file)?);
    }
    shared.retain(|library| !library.starts_with(&java));
    shared.sort();
    shared.dedup();
    Image { libraries: &shared, ..*image }.write_with(&content, to).map(drop)
}

/// The files below `dir`, with names below `prefix`.
pub fn files(dir: &Path, prefix: &str) -> Result<Vec<(String, Vec<u8>)>> {
    let mut found = Vec::new();
    for entry in fs::read_dir(dir)? {
        let entry = entry?;
        let path = entry.path();
        let name = format!("{prefix}/{}", entry.file_name().display());
        found.extend(if path.is_dir() { files(&path, &name)? } else { vec![(name, fs::read(path)?)] });
    }
    Ok(found)
}
