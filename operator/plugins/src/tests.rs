//! Installations from a web server on loopback, and from directories.

use std::io::{BufRead, BufReader, Write};
use std::net::TcpListener;
use std::os::unix::fs::symlink;
use std::sync::mpsc::{Receiver, channel};

use aws_lc_rs::digest::{SHA256, SHA512, digest};
use flate2::Compression;
use flate2::write::{DeflateEncoder, GzEncoder};
use tar::EntryType::{self, Directory, Fifo, GNULongName, Link, Regular, Symlink};

use super::*;
use crate::download::hex;

const SMALL: Limits = Limits { download_bytes: 1 << 20, unpacked_bytes: 2 << 20, entries: 8 };

/// Sends each response on a connection of its own, and then stops listening. Returns its address and the requests.
fn serve(responses: Vec<Vec<u8>>) -> (String, Receiver<String>) {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let (sender, requests) = channel();
    let address = listener.local_addr().unwrap().to_string();
    std::thread::spawn(move || {
        for response in responses {
            let (mut stream, _) = listener.accept().unwrap();
            let lines = BufReader::new(&stream).lines().map_while(Result::ok);
            let _ = sender.send(lines.take_while(|line| !line.is_empty()).collect());
            let _ = stream.write_all(&response);
        }
    });
    (address, requests)
}

pub(crate) fn response(head: &str, body: &[u8]) -> Vec<u8> {
    [format!("HTTP/1.1 {head}\r\nConnection: close\r\n\r\n").as_bytes(), body].concat()
}

fn plugin(url: String, content: &[u8]) -> ConnectPlugin {
    let sha256 = Some(hex(digest(&SHA256, content).as_ref()).to_uppercase());
    ConnectPlugin { name: "p".into(), url: Some(url), sha256, ..Default::default() }
}

fn served(file: &str, content: &[u8], times: usize) -> ConnectPlugin {
    plugin(format!("http://{}/{file}", serve(vec![response("200 OK", content); times]).0), content)
}

/// Each entry has a name, and its content or target.
fn tar(entries: &[(EntryType, &str, &str)]) -> Vec<u8> {
    let mut builder = tar::Builder::new(Vec::new());
    for (kind, name, text) in entries {
        let (target, content) = if matches!(kind, Link | Symlink) { (*text, "") } else { ("", *text) };
        let mut header = tar::Header::new_gnu();
        header.as_old_mut().name[..name.len()].copy_from_slice(name.as_bytes());
        header.set_link_name_literal(target).unwrap();
        header.set_entry_type(*kind);
        header.set_size(content.len() as u64);
        header.set_cksum();
        builder.append(&header, content.as_bytes()).unwrap();
    }
    builder.into_inner().unwrap()
}

fn gzip(bytes: &[u8]) -> Vec<u8> {
    let mut encoder = GzEncoder::new(Vec::new(), Compression::fast());
    encoder.write_all(bytes).unwrap();
    encoder.finish().unwrap()
}

pub(crate) fn zip(name: &str, content: &str) -> Vec<u8> {
    // The writer would normalise the name.
    let placeholder = "#".repeat(name.len());
    let mut archive = rawzip::ZipArchiveWriter::new(Vec::new());
    let file = archive.new_file(placeholder.as_str()).compression_method(rawzip::CompressionMethod::DEFLATE);
    let (mut entry, config) = file.start().unwrap();
    let mut writer = config.wrap(DeflateEncoder::new(&mut entry, Compression::fast()));
    writer.write_all(content.as_bytes()).unwrap();

    let (encoder, descriptor) = writer.finish().unwrap();
    encoder.finish().unwrap();
    entry.finish(descriptor).unwrap();

    let mut bytes = archive.finish().unwrap();
    while let Some(position) = bytes.windows(name.len()).position(|window| window == placeholder.as_bytes()) {
        bytes[position..][..name.len()].copy_from_slice(name.as_bytes());
    }
    bytes
}

pub(crate) fn files(dir: &Path) -> Vec<String> {
    let mut found = Vec::new();
    for entry in fs::read_dir(dir).unwrap().map(Result::unwrap) {
        let name = entry.file_name().into_string().unwrap();
        let path = entry.path();
        assert!(!path.is_symlink());
        if path.is_dir() {
            found.extend(files(&path).iter().map(|file| format!("{name}/{file}")))
        } else {
            found.push(name)
        }
    }

    found.sort();
    found
}

/// The installed files or the error, after checking what holds for every installation.
pub(crate) fn outcome(plugin: &ConnectPlugin) -> Result<String, String> {
    let dir = tempfile::tempdir().unwrap();
    let result = install_one(plugin, dir.path(), SMALL);
    let files = files(dir.path());
    assert!(files.iter().all(|file| file.starts_with("p/")), "{files:?}");
    result.map(|()| files.join(" ")).map_err(|Error(line)| {
        assert!(line.starts_with("plugin p: ") && !line.contains('\n') && !line.contains("secret"), "{line}");
        line
    })
}

#[test]
fn the_content_decides_the_format() {
    let plain = tar(&[(Directory, "./", ""), (Regular, "./lib/a.jar", "a"), (Regular, "lib/._a.jar", "")]);
    for content in [gzip(&plain), plain, zip("lib/a.jar", "a"), zip("lib\\a.jar", "a")] {
        assert_eq!(outcome(&served("get it?id=1#top", &content, 1)).unwrap(), "p/lib/a.jar");
    }
    assert_eq!(outcome(&served("a-1.2.jar?x=y", &zip("lib/b.jar", "b"), 1)).unwrap(), "p/a-1.2.jar");
    assert!(outcome(&served("download", &zip("A.class", "a"), 1)).unwrap().ends_with(".jar"));
}

#[test]
fn links_to_files_inside_are_kept() {
    let links = [
        (Symlink, "d/c", "../b"),
        (Link, "b", "a"),
        (Regular, "a", "a"),
        (Symlink, "e", "e"),
        (Symlink, "f", "d"),
    ];
    assert_eq!(outcome(&served("a.tar", &tar(&links), 1)).unwrap(), "p/a p/b p/d/c");
}

#[test]
fn bad_archives_are_refused() {
    let large = "x".repeat(3 << 20);
    let other = tempfile::tempdir().unwrap();
    let absolute = &other.path().join("a").display().to_string();
    for (content, expected) in [
        (tar(&[(Regular, "a/../../b\n", "")]), "is outside"),
        (tar(&[(Regular, absolute, "")]), "is outside"),
        (zip("..\\a.jar", ""), "is outside"),
        (zip(absolute, ""), "is outside"),
        (tar(&[(Symlink, "up", ".."), (Regular, "up/a", "")]), "points outside"),
        (tar(&[(Link, "a", absolute)]), "points outside"),
        (tar(&[(Fifo, "a", "")]), "device or pipe"),
        (tar(&[(Regular, "a", ""), (Regular, "a/b", "")]), "cannot create 'a'"),
        (tar(&[(Directory, "a", "")]), "contains no file"),
        (tar(&[(Directory, "a", ""); 9]), "more than 8 files"),
        (tar(&[(Regular, "1/2/3/4/5/6/7/8/9", "")]), "more than 8 files"),
        (tar(&[(Regular, "a", &large)]), "larger than 1 MiB"),
        (tar(&[(Regular, "a", &large)])[..2048].to_vec(), "corrupt"),
        (gzip(&tar(&[(Regular, "a", &large)])), "more than 2 MiB"),
        (zip("a.jar", &large), "more than 2 MiB"),
        (gzip(&tar(&[(GNULongName, "a", &large)])), "header is too large"),
        (b"<html>".to_vec(), "not a complete"),
        (Vec::new(), "not a complete"),
    ] {
        let error = outcome(&served("file", &content, 1)).unwrap_err();
        assert!(error.contains(expected), "{expected}: {error}");
    }

    assert!(files(other.path()).is_empty());
}

#[tokio::test]
async fn a_wrong_checksum_shows_the_actual_one_and_unpacks_nothing() {
    let dir = tempfile::tempdir().unwrap();
    let content = zip("a.jar", "a");
    let right = served("a.zip", &content, 2);
    let wrong = Some("0".repeat(64));
    for (plugin, algorithm) in [
        (ConnectPlugin { sha256: wrong.clone(), ..right.clone() }, &SHA256),
        (ConnectPlugin { sha512: wrong, ..right }, &SHA512),
    ] {
        let Error(line) = install(&plugin, dir.path()).await.unwrap_err();
        assert!(line.contains(&hex(digest(algorithm, &content).as_ref())), "{line}");
        assert!(files(dir.path()).is_empty());
    }
}

#[test]
fn failures_are_retried_and_credentials_stay_with_their_host() {
    let content = zip("a.jar", "a");
    let (mirror, mirrored) = serve(vec![response("200 OK", &content)]);
    let (address, requests) = serve(vec![
        response("503 Busy", b""),
        response("200 OK\r\nContent-Length: 9999", &[0; 999]),
        response("302 Found\r\nLocation: ../moved", b""),
        response(
            &format!("307 Moved\r\nLocation: http://{}/", mirror.replace("127.0.0.1", "localhost")),
            b"",
        ),
    ]);
    assert_eq!(outcome(&plugin(format!("http://u:p%2F@{address}/a/b"), &content)).unwrap(), "p/a.jar");
    assert_eq!(requests.iter().filter(|request| request.contains("Basic dTpwLw==")).count(), 4);
    assert!(!mirrored.recv().unwrap().contains("Basic"));
}

#[test]
fn a_proxy_is_used_only_for_its_scheme() {
    for (url, variable, expected) in [
        ("https://a/", "HTTPS_PROXY", true),
        ("http://a/", "HTTPS_PROXY", false),
        ("http://a/", "all_proxy", true),
        ("http://localhost:1/", "http_proxy", false),
    ] {
        assert_eq!(download::wants_proxy(&url.parse().unwrap(), |name| name == variable), expected, "{url}");
    }
}

#[test]
fn a_dead_url_is_shown_without_its_secrets() {
    for (responses, expected) in [
        (vec![response("404 Gone", b"")], "404 Not Found; correct url"),
        (vec![response("401 No", b"")], "the credentials"),
        (vec![response("302 Found\r\nLocation: /?secret", b""); 11], "redirects more than"),
        (vec![Vec::new(); 3], "check url"),
    ] {
        let (address, _) = serve(responses);
        let error = outcome(&plugin(format!("http://u:secret@{address}/a.zip?secret"), b"")).unwrap_err();
        assert!(error.contains(&format!("http://{address}/a.zip: ")) && error.contains(expected), "{error}");
    }
    for url in [
        "http://u:secret/x@host/a",
        "http://u:1/secret@host/a",
        "http://u:secret#@host",
        "ftp://u:secret@host",
    ] {
        let shown = Source::for_plugin(&plugin(url.to_owned(), b""))
            .map_or_else(|error| error, |source| source.shown);
        assert!(!shown.contains("secret"), "{shown}");
    }
}

#[tokio::test]
async fn only_what_is_missing_or_incomplete_is_downloaded() {
    let dir = tempfile::tempdir().unwrap();
    let other = ConnectPlugin { name: "q".into(), ..served("c.zip", &zip("c.jar", "c"), 1) };
    let plugins = [served("a.zip", &zip("a.jar", "a"), 3), served("b.zip", &zip("b.jar", "b"), 2), other];
    for is_interrupted in [false, true, false] {
        if is_interrupted {
            fs::rename(dir.path().join(".p.installed"), dir.path().join("p/partial")).unwrap();
        }
        install_all(&plugins, dir.path()).await.unwrap();
        assert_eq!(files(dir.path()), [".p.installed", ".q.installed", "p/a.jar", "p/b.jar", "q/c.jar"]);
    }

    install_all(&plugins[..1], dir.path()).await.unwrap();
    assert_eq!(files(dir.path()), [".p.installed", "p/a.jar"]);
    assert_eq!(fs::read(dir.path().join("p/a.jar")).unwrap(), b"a");
}

#[test]
fn an_image_is_copied_with_the_targets_of_its_links() {
    let image = tempfile::tempdir().unwrap();
    let root = image.path();
    let plugins = &image.path().join("plugins");
    fs::write(root.join("a.zip"), zip("c.jar", "c")).unwrap();
    for (name, target) in [("b.jar", "a.zip"), ("loop", "."), ("dangling", "absent")] {
        symlink(target, root.join(name)).unwrap();
    }
    for (name, from) in [("p", ""), ("p", ""), ("q", "b.jar"), ("q", "a.zip")] {
        copy(name, &root.join(from), plugins).unwrap();
    }

    assert_eq!(files(plugins), ["p/a.zip", "p/b.jar", "q/b.jar", "q/c.jar"]);
    assert!(copy("p", &root.join("absent"), plugins).unwrap_err().0.contains("set path"));
    assert!(copy("..", root, plugins).unwrap_err().0.contains("directory's name"));

    let limits = Limits { entries: 2, ..SMALL };
    assert!(image::copy(root, &plugins.join("r"), limits).unwrap_err().contains("more than 2 files"));
}
