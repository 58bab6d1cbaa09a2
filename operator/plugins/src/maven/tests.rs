//! Installations from Maven repositories on loopback. All artifacts have the group `g`.

use std::collections::BTreeMap;
use std::io::{BufRead, BufReader, Write};
use std::net::TcpListener;

use api::ConnectPlugin;
use aws_lc_rs::digest::{SHA1_FOR_LEGACY_USE_ONLY, SHA256, digest};

use super::version;
use crate::download::hex;
use crate::tests::{files, outcome, response, zip};

#[derive(Clone, Default)]
struct Repository(BTreeMap<String, Vec<u8>>);

impl Repository {
    /// Has a jar and a POM with this content for each `NAME:VERSION`.
    fn with(artifacts: &[(&str, &str)]) -> Self {
        let mut repository = Self::default();
        for (artifact, content) in artifacts {
            let (name, version) = artifact.split_once(':').unwrap();
            let path = format!("/g/{name}/{version}/{name}-{version}");
            repository.publish(&format!("{path}.pom"), format!("<project>{content}</project>").as_bytes());
            repository.publish(&format!("{path}.jar"), artifact.as_bytes());
        }
        repository
    }

    fn publish(&mut self, path: &str, content: &[u8]) {
        let checksum = hex(digest(&SHA1_FOR_LEGACY_USE_ONLY, content).as_ref());
        self.0.insert(format!("{path}.sha1"), format!("{checksum}  {path}\r\n").into_bytes());
        self.0.insert(path.to_owned(), content.to_vec());
    }

    /// Returns its URL, with a password that no message may show.
    fn serve(&self) -> String {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let url = format!("http://user:secret@{}/", listener.local_addr().unwrap());
        let files = self.0.clone();
        std::thread::spawn(move || {
            for mut stream in listener.incoming().flatten() {
                let lines = BufReader::new(&stream).lines().map_while(Result::ok);
                let request: String = lines.take_while(|line| !line.is_empty()).collect();
                let _ = stream.write_all(&match files.get(request.split(' ').nth(1).unwrap()) {
                    _ if !request.contains("Basic dXNlcjpzZWNyZXQ=") => response("401 Unauthorized", b""),
                    Some(content) => response("200 OK", content),
                    None => response("404 Not Found", b""),
                });
            }
        });
        url
    }

    fn plugin(&self, coordinates: &str) -> ConnectPlugin {
        let repositories = Some(vec![self.serve()]);
        ConnectPlugin {
            name: "p".into(),
            maven: Some(coordinates.into()),
            repositories,
            ..Default::default()
        }
    }

    /// The jars of `g:app:1`, without directory and extension.
    fn install(&self) -> Result<String, String> {
        outcome(&self.plugin("g:app:1")).map(|files| files.replace("p/", "").replace(".jar", ""))
    }
}

/// The elements of `NAME:VERSION`, which other elements may follow.
fn named(artifact: &str) -> String {
    let (artifact, others) = artifact.split_at(artifact.find('<').unwrap_or(artifact.len()));
    let (name, version) = artifact.split_once(':').unwrap();
    format!("<groupId>g</groupId><artifactId>{name}</artifactId><version>{version}</version>{others}")
}

fn needs(artifacts: &[&str]) -> String {
    let entries: Vec<_> =
        artifacts.iter().map(|it| format!("<dependency>{}</dependency>", named(it))).collect();
    format!("<dependencies>{}</dependencies>", entries.concat())
}

fn manages(artifacts: &[&str]) -> String {
    format!("<dependencyManagement>{}</dependencyManagement>", needs(artifacts))
}

fn parent(artifact: &str) -> String {
    format!("<parent>{}</parent>", named(artifact))
}

fn moved_to(artifact: &str) -> String {
    format!("<distributionManagement><relocation>{}</relocation></distributionManagement>", named(artifact))
}

#[test]
fn the_nearest_version_of_each_runtime_dependency_is_installed() {
    let excluding = format!("a:1<exclusions><exclusion>{}</exclusion></exclusions>", named("excluded:"));
    let direct = [
        &excluding,
        "b:1<scope>runtime</scope>",
        "junit:1<scope>test</scope>",
        "api:1<scope>provided</scope>",
    ];

    let repository = Repository::with(&[
        ("app:1", &needs(&direct)),
        ("a:1", &needs(&["b:2", "c:1", "extra:1<optional>true</optional>"])),
        ("b:1", &needs(&["c:2"])),
        ("c:1", &needs(&["excluded:1", "app:1", "api:1"])),
    ]);
    assert_eq!(repository.install().unwrap(), "a-1 app-1 b-1 c-1");
}

#[test]
fn versions_come_from_parents_properties_profiles_and_boms() {
    let profile = |jdk, value| {
        format!(
            "<profile><activation><jdk>{jdk}</jdk></activation><properties><v>{value}</v></properties></profile>"
        )
    };
    let profiles = format!("<profiles>{}{}</profiles>", profile("[11,)", 2), profile("1.8", 8));
    let managed = manages(&["bom:1<type>pom</type><scope>import</scope>", "a:${v}"]);
    let repository = Repository::with(&[
        ("app:1", &(parent("base:7") + &profiles + &needs(&["a:"]))),
        ("base:7", &(managed + "<properties><v>1</v></properties>" + &needs(&["c:${project.version}"]))),
        ("bom:1", &manages(&["a:9", "b:3"])),
        ("a:2", &needs(&["b:1"])),
        ("b:3", ""),
        ("c:1", ""),
    ]);
    assert_eq!(repository.install().unwrap(), "a-2 app-1 b-3 c-1");
}

#[test]
fn ranges_and_relocations_are_followed() {
    let mut repository = Repository::with(&[
        ("app:1", &needs(&["a:[1.2,2)", "old:[1]"])),
        ("a:1.10", ""),
        ("old:1", &moved_to("new:")),
        ("new:1", ""),
    ]);
    let versions =
        ["1.10", "1.9", "1.11-SNAPSHOT", "2.0"].map(|it| format!("<version>{it}</version>")).concat();
    let list = format!("<metadata><versioning><versions>{versions}</versions></versioning></metadata>");
    repository.publish("/g/a/maven-metadata.xml", list.as_bytes());
    assert_eq!(repository.install().unwrap(), "a-1.10 app-1 new-1");

    let ascending = ["1.0-alpha2", "1.0-RC1", "1.0.Final", "1.0-sp1", "1.0.1", "1.10"];
    assert!(ascending.is_sorted_by(|left, right| version::compare(left, right).is_lt()));
}

#[test]
fn a_pom_may_have_a_byte_order_mark_latin_1_and_html_entities() {
    let mut repository = Repository::with(&[("app:1", ""), ("a:1", "")]);
    let start =
        b"\xef\xbb\xbf<?xml version='1.0'?>\r\n<!-- - --><project xmlns='x'><name>\xf8 &oslash;</name><url/>";
    repository
        .publish("/g/app/1/app-1.pom", &[start, needs(&["a:\r\n 1 "]).as_bytes(), b"</project>"].concat());
    assert_eq!(repository.install().unwrap(), "a-1 app-1");
}

#[test]
fn an_archive_is_unpacked_from_the_first_repository_that_has_it() {
    let mut second = Repository::default();
    second.publish("/g/app/1/app-1-plugin.zip", &zip("lib/a.jar", "a"));
    let mut plugin = Repository::default().plugin("g:app:1:zip:plugin");
    plugin.repositories.as_mut().unwrap().push(second.serve());
    assert_eq!(outcome(&plugin).unwrap(), "p/lib/a.jar");
}

#[test]
fn every_file_must_match_a_checksum() {
    let intact = Repository::with(&[("app:1", &needs(&["a:1"])), ("a:1", "")]);
    for path in ["/g/app/1/app-1.jar", "/g/a/1/a-1.pom", "/g/a/1/a-1.jar"] {
        let mut repository = intact.clone();
        repository.0.get_mut(path).unwrap().push(b' ');
        assert!(repository.install().unwrap_err().contains("wrong checksum"), "{path}");
        repository.0.remove(&format!("{path}.sha1"));
        assert!(repository.install().unwrap_err().contains("has no .sha1"), "{path}");
    }

    let pinned = |content: &[u8]| {
        let sha256 = Some(hex(digest(&SHA256, content).as_ref()));
        outcome(&ConnectPlugin { sha256, ..intact.plugin("g:app:1") })
    };
    assert_eq!(pinned(b"app:1").unwrap(), "p/a-1.jar p/app-1.jar");
    assert!(pinned(b"other").unwrap_err().contains("correct maven, or sha256"));
}

#[test]
fn what_cannot_be_resolved_is_named() {
    for (pom, expected) in [
        (needs(&["absent:1"]), "a dependency of g:app:1: g:absent:1 has no absent-1.pom in http://127.0.0.1"),
        (needs(&["a:1-SNAPSHOT"]), "use a released version"),
        (needs(&["a:[1,)"]), "no repository has a version"),
        (needs(&["a:.."]), "is not a valid name or version"),
        (needs(&["a/b:1"]), "is not a valid name or version"),
        (needs(&["a:${v}"]) + "<properties><v>${v}${v}</v></properties>", "'${v}"),
        (parent("app:1"), "its parents form a cycle"),
        (manages(&["app:1<scope>import</scope>"]), "its imports form a cycle"),
        (moved_to("back:1"), "relocated more than"),
        ("<a>".repeat(100), "more than 64 levels"),
        ("<a>".to_owned(), "cannot use the POM of g:app:1"),
    ] {
        let error =
            Repository::with(&[("app:1", &pom), ("back:1", &moved_to("app:1"))]).install().unwrap_err();
        assert!(error.contains(expected), "{expected}: {error}");
    }
}

#[tokio::test]
async fn only_other_coordinates_are_installed_again() {
    let dir = tempfile::tempdir().unwrap();
    let repository = Repository::with(&[("app:1", ""), ("app:2", "")]);
    for plugin in
        [repository.plugin("g:app:1"), repository.plugin("g:app:2"), Repository::default().plugin("g:app:2")]
    {
        crate::install_all(&[plugin], dir.path()).await.unwrap();
    }
    assert_eq!(files(dir.path()), [".p.installed", "p/app-2.jar"]);
}
