//! Builds container images without Docker. The tar is both an OCI layout and in the format of `docker
//! save`. The same content gives the same bytes.

use std::fs;
use std::io::Write;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use anyhow::{Context as _, Result};
use aws_lc_rs::digest::{SHA256, digest};
use flate2::{Compression, GzBuilder};
use serde_json::{Value, json};

use super::archive::Archive;
use crate::harness::programs::LINKED_PROGRAM;

/// The user and group of the programs: ids that no account on the host has.
const USER: u64 = 10001;
/// Where `ottla start` keeps its data. It is not declared as a volume, which every pod would then get.
const DATA: &str = "var/lib/kafka/data";
/// Without this file the C library queries DNS first, even for `localhost`.
const NSSWITCH: &[u8] = b"hosts: files dns\n";

/// The contents of an image.
#[derive(Debug)]
pub struct Image<'a> {
    /// Includes the registry, so that the runtime does not add one. Never `latest`, which would be pulled.
    pub reference: &'a str,
    pub entrypoint: &'a [&'a str],
    /// The default arguments. A container that sets its own entrypoint does not get them.
    pub command: &'a [&'a str],
    /// The labels `org.opencontainers.image.*`, without that prefix.
    pub labels: &'a [(&'a str, &'a str)],
    /// The files to copy into `/usr/bin`.
    pub programs: &'a [PathBuf],
    /// The shared libraries of programs that are not static, with the dynamic linker.
    pub libraries: &'a [PathBuf],
}

/// An image that was written.
#[derive(Debug, PartialEq, Eq)]
pub struct Written {
    /// The manifest's digest, `sha256:…`, which identifies the image in registries.
    pub digest: String,
    /// The size of the compressed layer.
    pub compressed_bytes: usize,
}

impl Image<'_> {
    /// Writes the image as one file.
    pub fn write(&self, to: &Path) -> Result<Written> {
        self.write_with(&[], to)
    }

    /// Like [`Image::write`], with more files: each a path without the leading slash, and its content.
    pub fn write_with(&self, files: &[(String, Vec<u8>)], to: &Path) -> Result<Written> {
        let architecture = match std::env::consts::ARCH {
            "x86_64" => "amd64",
            "aarch64" => "arm64",
            "powerpc64" if cfg!(target_endian = "little") => "ppc64le",
            other => other,
        };
        self.write_layer(self.layer(files)?, architecture, to)
    }

    /// Like [`Image::write`], for programs of an architecture that is given by its OCI name.
    #[cfg(test)]
    pub fn write_for(&self, architecture: &str, to: &Path) -> Result<Written> {
        self.write_layer(self.layer(&[])?, architecture, to)
    }

    fn write_layer(&self, layer: Vec<u8>, architecture: &str, to: &Path) -> Result<Written> {
        // Only test images have libraries. They are large, and used once.
        let level = if self.libraries.is_empty() { Compression::best() } else { Compression::fast() };
        let compressed = gzip(&layer, level)?;
        let labels: serde_json::Map<String, Value> = self
            .labels
            .iter()
            .map(|(name, value)| (format!("org.opencontainers.image.{name}"), json!(value)))
            .collect();
        let config = json!({
            "architecture": architecture,
            "os": "linux",
            "config": {
                "User": format!("{USER}:{USER}"),
                "Entrypoint": self.entrypoint,
                "Cmd": self.command,
                "Env": ["PATH=/usr/bin"],
                "Labels": labels,
            },
            "rootfs": {"type": "layers", "diff_ids": [format!("sha256:{}", sha256(&layer))]},
        });
        let config = config.to_string().into_bytes();

        let mut image = Archive::default();
        let mut blob = |media_type: &str, bytes: &[u8]| -> Result<Value> {
            let digest = sha256(bytes);
            image.add(&format!("blobs/sha256/{digest}"), 0o644, bytes)?;
            Ok(json!({"mediaType": media_type, "digest": format!("sha256:{digest}"), "size": bytes.len()}))
        };
        let layer = blob("application/vnd.oci.image.layer.v1.tar+gzip", &compressed)?;
        let config = blob("application/vnd.oci.image.config.v1+json", &config)?;
        const MANIFEST: &str = "application/vnd.oci.image.manifest.v1+json";
        let manifest =
            json!({"schemaVersion": 2, "mediaType": MANIFEST, "config": config, "layers": [layer]});
        let mut manifest = blob(MANIFEST, manifest.to_string().as_bytes())?;

        let digest = manifest["digest"].as_str().context("no digest")?.to_owned();
        let tag = self.reference.rsplit_once(':').map_or("", |(_, tag)| tag);
        manifest["annotations"] =
            json!({"io.containerd.image.name": self.reference, "org.opencontainers.image.ref.name": tag});
        let path = |blob: &Value| {
            blob["digest"].as_str().map(|digest| format!("blobs/{}", digest.replace(':', "/")))
        };
        let docker =
            json!([{"Config": path(&config), "RepoTags": [self.reference], "Layers": [path(&layer)]}]);
        for (name, content) in [
            ("index.json", json!({"schemaVersion": 2, "manifests": [manifest]})),
            ("manifest.json", docker),
            ("oci-layout", json!({"imageLayoutVersion": "1.0.0"})),
        ] {
            image.add(name, 0o644, content.to_string().as_bytes())?;
        }
        fs::write(to, image.finish()).with_context(|| to.display().to_string())?;
        Ok(Written { digest, compressed_bytes: compressed.len() })
    }

    /// The file system, not compressed.
    fn layer(&self, files: &[(String, Vec<u8>)]) -> Result<Vec<u8>> {
        let mut layer = Archive::default();
        layer.add("etc/nsswitch.conf", 0o644, NSSWITCH)?;
        for program in self.programs {
            let name = program.file_name().context("a program without a name")?.to_string_lossy();
            let bytes = fs::read(program).with_context(|| program.display().to_string())?;
            layer.add(&format!("usr/bin/{name}"), 0o755, &bytes)?;

            if name == "ottla" {
                crate::harness::ottla::scripts::link_names()
                    .try_for_each(|link| layer.link(&format!("usr/bin/{link}"), "ottla"))?;
                if !self.programs.iter().any(|program| program.ends_with(LINKED_PROGRAM)) {
                    layer.link(&format!("usr/bin/{LINKED_PROGRAM}"), "ottla")?;
                }

                layer.directory("tmp", 0o1777, 0)?;
                for parent in ["var", "var/lib", "var/lib/kafka"] {
                    layer.directory(parent, 0o755, 0)?;
                }

                // Group 0 is that of an arbitrary `--user`.
                layer.directory(DATA, 0o775, USER)?;
                // `ottla up` writes below the working directory.
                layer.link(".ottla", DATA)?;
            }
        }

        for library in self.libraries {
            let bytes = fs::read(library).with_context(|| library.display().to_string())?;
            let path = path_in_image(library, self.libraries);
            layer.add(path.to_string_lossy().trim_start_matches('/'), 0o755, &bytes)?;
        }

        files.iter().try_for_each(|(name, content)| layer.add(name, 0o755, content))?;
        Ok(layer.finish())
    }
}

/// The image has no `ld.so.cache`, through which the host may find a library anywhere, such as a newer compiler's
/// `libgcc_s`. So each goes beside the C library, where the dynamic linker always looks. Programs name that linker by its path.
fn path_in_image(library: &Path, all: &[PathBuf]) -> PathBuf {
    let name = library.file_name().unwrap_or_default();
    let is_linker = name.as_encoded_bytes().starts_with(b"ld-");
    match all.iter().find(|other| other.ends_with("libc.so.6")) {
        Some(libc) if !is_linker => libc.with_file_name(name),
        _ => library.to_owned(),
    }
}

/// The shared libraries that a program or library loads, with the dynamic linker. A static program has none.
pub fn loaded_by(file: &Path) -> Result<Vec<PathBuf>> {
    // Cargo sets this variable, and a container does not have it.
    let mut ldd = Command::new("ldd");
    ldd.arg(file).env_remove("LD_LIBRARY_PATH");
    let listed = crate::harness::process::run("ldd", &mut ldd, Duration::from_secs(60))?.stdout;
    Ok(listed.split_whitespace().filter(|word| word.starts_with('/')).map(PathBuf::from).collect())
}

/// Compresses without a name or time in the header.
pub fn gzip(bytes: &[u8], level: Compression) -> Result<Vec<u8>> {
    let mut encoder = GzBuilder::new().write(Vec::new(), level);
    encoder.write_all(bytes)?;
    Ok(encoder.finish()?)
}

/// The digest in hexadecimal.
pub fn sha256(bytes: &[u8]) -> String {
    digest(&SHA256, bytes).as_ref().iter().map(|byte| format!("{byte:02x}")).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Neither the programs' paths nor their modification times matter.
    #[test]
    fn an_image_depends_on_its_content_alone() {
        let write = |content: &str| {
            let dir = tempfile::tempdir().unwrap();
            let program = dir.path().join("program");
            fs::write(&program, content).unwrap();

            let image = Image {
                reference: "docker.io/library/x:1",
                entrypoint: &["program"],
                command: &[],
                labels: &[("title", "X")],
                programs: &[program],
                libraries: &[],
            };
            let to = dir.path().join("image.tar");
            (image.write(&to).unwrap(), fs::read(to).unwrap())
        };
        assert!(write("one") == write("one"));
        assert_ne!(write("one").0.digest, write("two").0.digest);
    }

    #[test]
    fn libraries_are_where_the_dynamic_linker_finds_them() {
        let on_host = ["/opt/new/libgcc_s.so.1", "/lib/arch/libc.so.6", "/lib64/ld-linux-x86-64.so.2"];
        let on_host = on_host.map(PathBuf::from);

        let in_image = on_host.each_ref().map(|library| path_in_image(library, &on_host));
        let expected = ["/lib/arch/libgcc_s.so.1", "/lib/arch/libc.so.6", "/lib64/ld-linux-x86-64.so.2"];
        assert_eq!(in_image, expected.map(PathBuf::from));
    }

    #[test]
    fn digests_are_sha256() {
        assert_eq!(sha256(b""), "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855");
    }
}
