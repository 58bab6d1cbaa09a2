use std::os::unix::fs::PermissionsExt;

use jiff::SignedDuration;
use plan::objects::pki::CertificateInfo;
use serde_json::json;

use super::*;
use crate::resources::tests::file;
use crate::resources::{Declared, Resources};

fn manifest(listener: &str) -> String {
    file().replace("type: internal}", &format!("type: internal{listener}}}"))
}

fn prepare(dir: &Path, resources: &Resources, now: Timestamp) -> Result<Security, UpError> {
    Security::prepare(dir, &resources.cluster, &resources.given, HOST, now)
}

fn read(security: &Security, file: ListenerFile) -> String {
    fs::read_to_string(security.paths.file("internal", file)).unwrap()
}

#[test]
fn a_cluster_without_security_gets_no_file() {
    let dir = tempfile::tempdir().unwrap();
    let resources = Resources::parse("f.yaml", &manifest("")).unwrap();
    let security = prepare(dir.path(), &resources, Timestamp::now()).unwrap();
    assert!(security.nodes.is_none());
    assert_eq!(fs::read_dir(dir.path()).unwrap().count(), 0);
}

#[test]
fn the_cas_outlive_a_start_and_every_file_is_private() {
    let dir = tempfile::tempdir().unwrap();
    let now = Timestamp::now();
    let resources =
        Resources::parse("f.yaml", &manifest(", tls: true, authentication: {type: tls}")).unwrap();
    let [first, second] = [(); 2].map(|()| prepare(dir.path(), &resources, now).unwrap());
    assert_eq!((&first.server_cas, &first.clients_ca), (&second.server_cas, &second.clients_ca));
    let presented = CertificateInfo::parse(&read(&second, ListenerFile::Keystore)).unwrap();
    assert_eq!(presented.names, ["127.0.0.1", "localhost"]);
    assert!(presented.is_issued_by(&CertificateInfo::parse(&first.server_cas["internal"]).unwrap()));
    assert_eq!(read(&second, ListenerFile::ClientCas), first.clients_ca.unwrap().certificate);

    let admin = write_admin_properties(dir.path(), "127.0.0.1:1", &second.nodes.unwrap().0).unwrap();
    let files =
        ["tls", "tls/listeners"].into_iter().flat_map(|inner| fs::read_dir(dir.path().join(inner)).unwrap());
    for path in files.map(|entry| entry.unwrap().path()).chain([admin]) {
        assert_eq!(fs::metadata(&path).unwrap().permissions().mode() & 0o077, 0, "{}", path.display());
    }

    let corrupt = dir.path().join("tls/clients-ca.json");
    fs::write(&corrupt, "{}").unwrap();
    let error = prepare(dir.path(), &resources, now).err().unwrap().to_string();
    assert!(error.contains("clients-ca.json holds no usable CA"), "{error}");
    assert_eq!(fs::read_to_string(corrupt).unwrap(), "{}");
}

#[test]
fn a_ca_is_replaced_over_several_starts() {
    let dir = tempfile::tempdir().unwrap();
    let now = Timestamp::now();
    let mut resources = Resources::parse("f.yaml", &manifest(", tls: true")).unwrap();
    let cas = |resources: &Resources, days: i64| {
        let security = prepare(dir.path(), resources, now + SignedDuration::from_hours(24 * days)).unwrap();
        pki::certificates(&security.server_cas["internal"]).unwrap()
    };
    let old = cas(&resources, 0).remove(0);
    resources.cluster.metadata.annotations.insert(CaRole::Listener.annotation().to_owned(), "1".to_owned());

    let new = cas(&resources, 0).remove(1);
    assert_eq!(cas(&resources, 29), [old.clone(), new.clone()]);
    assert_eq!(cas(&resources, 30), [new.clone(), old]);
    assert_eq!(cas(&resources, 60), [new]);
}

#[test]
fn given_certificates_come_from_the_secrets_of_the_manifest() {
    let dir = tempfile::tempdir().unwrap();
    let now = Timestamp::now();
    let ca = CertifiedKey::new_ca("company", now, 10).unwrap();
    let leaf = ca.issue("kafka", Usage::Server(&[HOST.to_owned()]), now, 10).unwrap();
    let cluster = manifest(
        ", tls: true, certificate: {secretName: own}, authentication: {type: tls, ca: {secretName: own}}",
    );
    let with_key = |key: &str| {
        let data = json!({"tls.crt": leaf.certificate, "tls.key": key, "ca.crt": ca.certificate});
        let secret =
            json!({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "own"}, "stringData": data});
        format!("{cluster}---\n{secret}\n")
    };

    for (text, reason) in
        [(cluster.clone(), "it is not in this file"), (with_key(&ca.key), "the private key does not belong")]
    {
        let error = Resources::parse("f.yaml", &text).unwrap_err()[0].to_string();
        let expected =
            format!("f.yaml:8: spec.listeners[0].certificate.secretName: cannot use Secret 'own': {reason}");
        assert!(error.starts_with(&expected), "{error}");
    }

    let declared = Declared::parse("f.yaml", &with_key(&leaf.key)).unwrap();
    assert_eq!(declared.skipped, []);
    let security = prepare(dir.path(), &declared.clusters[0], now).unwrap();
    assert_eq!(read(&security, ListenerFile::Keystore), leaf.key + &leaf.certificate);
    assert_eq!(security.server_cas["internal"], ca.certificate);
    assert!(read(&security, ListenerFile::ClientCas).ends_with(&ca.certificate));
}
