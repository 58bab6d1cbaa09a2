//! The artifacts of `spec.build` and `spec.plugins`.

use serde_json::{Value, json};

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
            if artifact.get("insecure").flag() == Some(true) {
                artifact
                    .get("insecure")
                    .needs_edit("certificates are always verified: use a trusted server, or http://");
            }
            return Some(object([("url", artifact.get("url").take()), ("sha512", checksum.take())]));
        }
        Some("maven") => refuse(
            "Ottla resolves no Maven dependencies: add the URL and sha256 of the plugin's archive, or of each jar",
        ),
        _ => {
            refuse("a plugin is a jar or an archive: put this file into one, or mount it with spec.template")
        }
    }
    None
}
