//! `image --merge`: combines the image archives of several architectures into one multi-platform OCI archive.

use std::collections::BTreeMap;
use std::fs;
use std::io::Read;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, bail, ensure};
use serde_json::{Value, json};

use crate::harness::packaging::archive::Archive;
use crate::harness::packaging::oci::sha256;

const INDEX: &str = "application/vnd.oci.image.index.v1+json";
const MANIFEST: &str = "application/vnd.oci.image.manifest.v1+json";
const NAME: &str = "io.containerd.image.name";
const VERSION: &str = "org.opencontainers.image.version";
/// The limit on an archive, compressed or not. It is held in memory.
const ARCHIVE_BYTES_MAX: u64 = 1 << 30;
/// How deeply indexes may be nested; a merged archive has two levels.
const DEPTH_MAX: usize = 4;

/// The image of one platform.
struct PlatformImage {
    /// Such as `linux/arm64`.
    platform: String,
    /// Its entry in the index.
    descriptor: Value,
    version: String,
    reference: Option<String>,
    /// Its manifest, config and layers, by digest.
    blobs: BTreeMap<String, Vec<u8>>,
}

/// Runs `image --merge`.
pub fn command(archives: &[PathBuf], reference: Option<String>, to: &Path) -> Result<()> {
    let Merged { reference, digest, platforms } = merge(archives, reference, to)?;
    println!("{reference}\n{digest}\n{} ({})", to.display(), platforms.join(", "));
    Ok(())
}

#[derive(Debug)]
pub struct Merged {
    reference: String,
    /// The digest of the index.
    digest: String,
    platforms: Vec<String>,
}

/// Writes the merged archive, whose bytes do not depend on the order of `archives`. After an error `to` is unchanged.
pub fn merge(archives: &[PathBuf], reference: Option<String>, to: &Path) -> Result<Merged> {
    let mut images: BTreeMap<String, (&Path, PlatformImage)> = BTreeMap::new();
    for path in archives {
        let file = path.display();
        ensure!(
            to.canonicalize().ok().is_none_or(|to| path.canonicalize().ok() != Some(to)),
            "{file} is both an input and the output: choose another --output"
        );

        let found = read(path).with_context(|| {
            format!("cannot merge {file} (use an archive that `image` or `cargo dist` wrote, and copy it again if it is damaged)")
        })?;
        for image in found {
            if let Some((other, _)) = images.get(&image.platform) {
                bail!(
                    "{} and {file} both have an image for {}: leave one out",
                    other.display(),
                    image.platform
                );
            }
            if let Some((other, first)) = images.values().next() {
                let other = other.display();
                ensure!(
                    first.version == image.version,
                    "{other} has version {}, but {file} has version {}: build all archives from the same release",
                    first.version,
                    image.version
                );
                ensure!(
                    reference.is_some() || first.reference == image.reference,
                    "the images in {other} and {file} have different names: name the merged image with --reference"
                );
            }
            images.insert(image.platform.clone(), (path, image));
        }
    }
    let reference = reference.or_else(|| images.values().next()?.1.reference.clone());
    let reference = reference.context("the images have no name: name the merged image with --reference")?;
    let tag = reference.rsplit_once(':').map(|(_, tag)| tag);
    let tag = tag.filter(|tag| !tag.is_empty() && !tag.contains('/') && !reference.contains('@'));
    let tag = tag.with_context(|| format!("'{reference}' has no tag: use --reference REGISTRY/NAME:TAG"))?;

    let manifests: Vec<&Value> = images.values().map(|(_, image)| &image.descriptor).collect();
    let index =
        json!({"schemaVersion": 2, "mediaType": INDEX, "manifests": manifests}).to_string().into_bytes();
    let digest = format!("sha256:{}", sha256(&index));
    let annotations = json!({NAME: reference, "org.opencontainers.image.ref.name": tag});
    let entry =
        json!({"mediaType": INDEX, "digest": digest, "size": index.len(), "annotations": annotations});
    let mut blobs: BTreeMap<&String, &Vec<u8>> =
        images.values().flat_map(|(_, image)| &image.blobs).collect();
    blobs.insert(&digest, &index);
    let mut archive = Archive::default();
    for (digest, bytes) in blobs {
        archive.add(&blob_path(digest), 0o644, bytes)?;
    }
    archive.add(
        "index.json",
        0o644,
        json!({"schemaVersion": 2, "manifests": [entry]}).to_string().as_bytes(),
    )?;
    archive.add("oci-layout", 0o644, br#"{"imageLayoutVersion":"1.0.0"}"#)?;
    fs::write(to, archive.finish()).with_context(|| format!("cannot write {}", to.display()))?;
    Ok(Merged { reference, digest, platforms: images.into_keys().collect() })
}

fn blob_path(digest: &str) -> String {
    format!("blobs/{}", digest.replace(':', "/"))
}

/// The files of an archive, by name.
struct Files(BTreeMap<String, Vec<u8>>);

/// The images in an archive, which may be gzipped or itself merged.
fn read(path: &Path) -> Result<Vec<PlatformImage>> {
    let bounded = |reader: &mut dyn Read| -> Result<Vec<u8>> {
        let mut bytes = Vec::new();
        reader.take(ARCHIVE_BYTES_MAX + 1).read_to_end(&mut bytes)?;
        ensure!(bytes.len() as u64 <= ARCHIVE_BYTES_MAX, "it is larger than 1 GiB");
        Ok(bytes)
    };

    let mut bytes = bounded(&mut fs::File::open(path)?)?;
    if bytes.starts_with(&[0x1f, 0x8b]) {
        bytes = bounded(&mut flate2::read::MultiGzDecoder::new(&bytes[..]))?;
    }

    let mut files = Files(BTreeMap::new());
    for entry in tar::Archive::new(&bytes[..]).entries()? {
        // The library's message quotes the file's bytes.
        let mut entry = entry.ok().context("it is not a complete tar archive")?;
        if entry.header().entry_type().is_file() {
            let name = String::from_utf8_lossy(&entry.path_bytes()).trim_start_matches("./").to_owned();
            files.0.insert(name, bounded(&mut entry)?);
        }
    }

    let index =
        files.0.get("index.json").context("it has no index.json, so it is not a complete OCI archive")?;
    let images = files.images(&serde_json::from_slice(index).context("index.json is not JSON")?, None, 1)?;
    ensure!(!images.is_empty(), "it has no image");
    Ok(images)
}

impl Files {
    fn images(&self, index: &Value, reference: Option<&str>, depth: usize) -> Result<Vec<PlatformImage>> {
        ensure!(depth <= DEPTH_MAX, "its indexes are nested more than {DEPTH_MAX} deep");
        let mut images: Vec<PlatformImage> = Vec::new();
        for descriptor in index["manifests"].as_array().context("an index has no list of manifests")? {
            let reference = descriptor["annotations"][NAME].as_str().or(reference);
            let found = match descriptor["mediaType"].as_str().unwrap_or_default() {
                INDEX => self.images(&self.json(descriptor)?, reference, depth + 1)?,
                MANIFEST => vec![self.image(descriptor, reference)?],
                other => bail!("it has a manifest of the unsupported type '{other}'"),
            };
            for image in found {
                let platform = &image.platform;
                ensure!(
                    images.iter().all(|other| other.platform != *platform),
                    "it has two images for {platform}"
                );
                images.push(image);
            }
        }
        Ok(images)
    }

    fn image(&self, descriptor: &Value, reference: Option<&str>) -> Result<PlatformImage> {
        let manifest = self.json(descriptor)?;
        let config = self.json(&manifest["config"])?;
        let layers = manifest["layers"].as_array().context("a manifest has no list of layers")?;
        let mut blobs = BTreeMap::new();
        for part in [descriptor, &manifest["config"]].into_iter().chain(layers) {
            let (digest, bytes) = self.blob(part)?;
            blobs.insert(digest.to_owned(), bytes.to_vec());
        }

        let labels = &config["config"]["Labels"];
        ensure!(labels["org.opencontainers.image.title"] == "Ottla", "its image is not Ottla's");
        let version =
            labels[VERSION].as_str().with_context(|| format!("its image has no label {VERSION}"))?;
        let field = |name: &str| config[name].as_str().filter(|text| !text.is_empty());
        let (os, architecture) =
            field("os").zip(field("architecture")).context("its image names no platform")?;
        let mut platform = json!({"os": os, "architecture": architecture});
        let mut name = format!("{os}/{architecture}");

        // v8 is the default of arm64.
        if let Some(variant) = field("variant").filter(|variant| (architecture, *variant) != ("arm64", "v8"))
        {
            platform["variant"] = variant.into();
            name += &format!("/{variant}");
        }

        Ok(PlatformImage {
            platform: name,
            descriptor: json!({
                "mediaType": MANIFEST, "digest": descriptor["digest"], "size": descriptor["size"], "platform": platform,
            }),
            version: version.to_owned(),
            reference: reference.map(str::to_owned),
            blobs,
        })
    }

    /// The digest and content of a blob, after both have been verified.
    fn blob<'a>(&'a self, descriptor: &'a Value) -> Result<(&'a str, &'a [u8])> {
        let digest = descriptor["digest"].as_str().context("a descriptor has no digest")?;
        let bytes =
            self.0.get(&blob_path(digest)).with_context(|| format!("the blob {digest} is missing"))?;
        ensure!(
            descriptor["size"] == bytes.len() && digest == format!("sha256:{}", sha256(bytes)),
            "the blob {digest} does not match its size and digest"
        );
        Ok((digest, bytes))
    }

    fn json(&self, descriptor: &Value) -> Result<Value> {
        let (digest, bytes) = self.blob(descriptor)?;
        serde_json::from_slice(bytes).with_context(|| format!("the blob {digest} is not JSON"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::harness::packaging::oci::{Image, gzip};

    fn archive(dir: &Path, architecture: &str, version: &str) -> PathBuf {
        let program = dir.join("ottla");
        let to = dir.join(format!("{architecture}-{version}.tar"));
        fs::write(&program, architecture).unwrap();

        let image = Image {
            reference: "example.com/ottla:1",
            entrypoint: &["ottla"],
            command: &[],
            labels: &[("title", "Ottla"), ("version", version)],
            programs: &[program],
            libraries: &[],
        };
        image.write_for(architecture, &to).unwrap();
        to
    }

    #[test]
    fn archives_merge_in_any_order_and_can_be_merged_again() {
        let dir = tempfile::tempdir().unwrap();
        let [amd, arm, risc] = ["amd64", "arm64", "riscv64"].map(|name| archive(dir.path(), name, "1"));
        let [one, other] = ["one", "other"].map(|name| dir.path().join(name));
        let merged = merge(&[amd.clone(), arm.clone()], None, &one).unwrap();
        assert_eq!(merged.platforms, ["linux/amd64", "linux/arm64"]);
        assert_eq!(merged.reference, "example.com/ottla:1");
        fs::write(&arm, gzip(&fs::read(&arm).unwrap(), flate2::Compression::fast()).unwrap()).unwrap();
        merge(&[arm, amd], None, &other).unwrap();
        assert!(fs::read(&one).unwrap() == fs::read(&other).unwrap());
        assert_eq!(merge(&[one, risc], None, &other).unwrap().platforms.len(), 3);
    }

    #[test]
    fn bad_input_is_refused_and_nothing_is_written() {
        let dir = tempfile::tempdir().unwrap();
        let amd = archive(dir.path(), "amd64", "1");
        let to = dir.path().join("out");
        let good = fs::read(archive(dir.path(), "arm64", "1")).unwrap();
        let mut flipped = good.clone();
        flipped[530] ^= 1;

        for (bytes, expected) in [
            (fs::read(&amd).unwrap(), "both have an image for linux/amd64"),
            (fs::read(archive(dir.path(), "arm64", "2")).unwrap(), "has version 2"),
            (flipped, "does not match its size and digest"),
            (good[..600].to_vec(), "not a complete"),
            (Vec::new(), "no index.json"),
            (b"text ".repeat(500), "not a complete tar archive"),
        ] {
            let bad = dir.path().join("bad.tar");
            fs::write(&bad, bytes).unwrap();
            let error = format!("{:#}", merge(&[amd.clone(), bad], None, &to).unwrap_err());
            assert!(error.contains(expected) && error.contains("bad.tar"), "{error}");
        }

        let inputs = [amd];
        assert!(merge(&inputs, None, &inputs[0]).unwrap_err().to_string().contains("another --output"));
        assert!(
            merge(&inputs, Some("host:5000/ottla".into()), &to).unwrap_err().to_string().contains("no tag")
        );
        assert!(!to.exists());
    }
}
