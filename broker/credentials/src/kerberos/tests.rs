//! What needs no KDC. The stage `kerberos` runs one.

use security::kerberos::issuer::Issuer;
use security::kerberos::{EncryptionType, KdcError, ReplayCache};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpListener;

use super::*;

fn entry(options: &str) -> JaasEntry {
    JaasEntry::parse(&format!("{MODULE} required {options};")).unwrap()
}

fn write_keytab(path: &Path, principal: &str) {
    let issuer =
        Issuer::new(PrincipalName::parse(principal, None).unwrap(), EncryptionType(18), &mut kdcs::random);
    std::fs::write(path, Issuer::keytab(&[&issuer])).unwrap();
}

#[tokio::test]
async fn every_kdc_is_tried_and_named() {
    let keytab = tempfile::NamedTempFile::new().unwrap().into_temp_path();
    write_keytab(&keytab, "app@A");
    let silent = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let web = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let kdcs: Vec<_> = [&silent, &web].map(|listener| listener.local_addr().unwrap().to_string()).into();
    tokio::spawn(async move {
        let (mut stream, _) = web.accept().await.unwrap();
        stream.read_u32().await.unwrap();
        stream.write_all(b"HTTP/1.1 400").await.unwrap();
        // Keeps the connection open until the test ends.
        std::future::pending::<()>().await;
    });

    let settings = KerberosSettings {
        principal: "app@A".into(),
        keytab: keytab.to_path_buf(),
        service_name: "kafka".into(),
        kdcs: kdcs.clone(),
        service_realm: None,
        service_kdcs: Vec::new(),
    };
    let Ok(Sasl::Gssapi(tickets)) = settings.into_login() else { panic!() };
    let Err(KdcError::Unavailable(error)) = tickets.ticket("broker").await else { panic!() };
    assert!(error.contains(&format!("{}: no response", kdcs[0])), "{error}");
    assert!(error.contains(&format!("{}: it is no KDC", kdcs[1])), "{error}");
}

#[test]
fn a_wrong_entry_says_what_to_set() {
    for (options, expected) in [
        (r#"useKeyTab=true keyTab=k principal="a@A" ottla.kdcs=k"#, "first part of the brokers' principals"),
        (r#"useKeyTab=true keyTab=k principal=a ottla.kdcs=k"#, "principal with its realm"),
        (r#"useKeyTab=true keyTab=k principal="a@A" ottla.kdcs="k:x""#, "host:port"),
        (r#"useTicketCache=true ticketCache="%{euid}%{x}" ottla.realm=A"#, "cannot expand"),
        (r#"useTicketCache=true ticketCache="KCM:1" ottla.realm=A"#, "KRB5CCNAME=FILE:"),
    ] {
        let error = client_login(&entry(options), &|_| None).unwrap_err();
        assert!(error.reason.contains(expected), "{error:?}");
    }
}

#[tokio::test]
async fn a_listener_needs_the_key_of_a_principal_that_it_names() {
    let keytab = tempfile::NamedTempFile::new().unwrap().into_temp_path();
    write_keytab(&keytab, "HTTP/b0@A");
    let follow = |principal: &str| {
        let path = keytab.display();
        let entry = entry(&format!(
            r#"useKeyTab=true keyTab="{path}" principal="{principal}" serviceName=kafka ottla.realm=A"#
        ));
        ListenerKeytab::read(&entry, &|_| None, ReplayCache::default()).unwrap().follow()
    };
    assert!(follow("kafka/b0").unwrap_err().contains("no key for kafka/b0@A (it has HTTP/b0@A)"));
    assert_eq!(follow("*"), Ok(()));
}

#[test]
fn included_files_are_read_once_and_in_any_encoding() {
    let directory = tempfile::tempdir().unwrap();
    let path = |name: &str| directory.path().join(name);
    std::fs::write(path("krb5.conf"), format!("includedir {}\n", directory.path().display())).unwrap();
    std::fs::write(path("a.conf~"), "[libdefaults]\ndefault_realm = OLD").unwrap();
    std::fs::write(path("b"), b"# caf\xE9\r\n[libdefaults]\r\ndefault_realm = A\r\n").unwrap();
    assert_eq!(conf_files::read(&[path("krb5.conf")]).unwrap().default_realm.as_deref(), Some("A"));
    assert!(conf_files::read(&[path("missing")]).unwrap_err().contains("missing"));
}
