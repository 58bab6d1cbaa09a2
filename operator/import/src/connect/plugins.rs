//! The artifacts of `spec.build` and `spec.plugins`.

use serde_json::{Value, json};

use crate::config;
use crate::field::{Field, merged, object};

pub(super) fn convert(spec: &Field<'_>) -> Value {
    let build = spec.get("build");
    let built = build.peek()["output"]["image"].as_str().unwrap_or("the image that Strimzi has built");
    let of_builds = ["buildPod", "buildContainer", "buildConfig", "buildServiceAccount"]
        .map(|it| spec.get("template").get(it));
    of_builds.iter().chain(&[build.get("output"), build.get("resources")]).for_each(Field::omit);

    let mut entries = Vec::new();
    for plugin in build.get("plugins").items().into_iter().chain(spec.get("plugins").items()) {
        let name = json!({"name": plugin.get("name").take()});
        let sources =
            plugin.get("artifacts").items().into_iter().filter_map(|artifact| source(&artifact, built));
        entries.extend(sources.map(|source| merged([name.clone(), source])));
    }
    entries.into()
}

fn source(artifact: &Field<'_>, built: &str) -> Option<Value> {
    let refuse = |cause: &str| {
        artifact.needs_edit(format!("{cause}; or remove spec.plugins, and set spec.image to {built}"))
    };
    match artifact.get("type").text() {
        Some("image") => return Some(json!({"image": artifact.get("reference").take(), "path": "/"})),
        Some("jar" | "tgz" | "zip") => {
            let checksum = artifact.get("sha512sum");
            if !checksum.exists() {
                refuse("a download needs a checksum: add sha256, which 'curl -L URL | sha256sum' prints");
            }
            refuse_insecure(artifact);
            return Some(object([("url", artifact.get("url").take()), ("sha512", checksum.take())]));
        }
        Some("maven") => match maven(artifact) {
            Some(source) => return Some(source),
            None => {
                refuse("add a plugin with maven: GROUP:ARTIFACT:VERSION, in a version that is no snapshot")
            }
        },
        _ => {
            refuse("a plugin is a jar or an archive: put this file into one, or mount it with spec.template")
        }
    }
    None
}

fn maven(artifact: &Field<'_>) -> Option<Value> {
    let [group, name, version] =
        ["group", "artifact", "version"].map(|key| config::text(&artifact.get(key).take()));
    let coordinates = format!("{}:{}:{}", group?, name?, version?);
    if coordinates.ends_with("-SNAPSHOT") {
        return None;
    }
    refuse_insecure(artifact);

    let scope = artifact.get("includeScope");
    if scope.text() != Some("runtime") {
        artifact.get("type").changed("Ottla installs the runtime dependencies: add any other that the plugin needs under the same name");
    }
    // Strimzi's build falls back on Maven Central.
    let repositories = artifact.get("repository").text().map(|url| [url, api::MAVEN_CENTRAL]);
    Some(object([("maven", coordinates.into()), ("repositories", json!(repositories))]))
}

fn refuse_insecure(artifact: &Field<'_>) {
    let insecure = artifact.get("insecure");
    if insecure.flag() == Some(true) {
        insecure.needs_edit("certificates are always verified: use a trusted server, or http://");
    }
}
