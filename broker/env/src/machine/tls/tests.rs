//! Connections over TLS between two ends of this machine.

mod low_water;
mod trust;

use std::io;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use bytes::{Bytes, BytesMut};
use rcgen::{BasicConstraints, CertificateParams, IsCa, Issuer, KeyPair};

use super::{ClientAuth, Tls, TlsAlgorithms, TlsError, TlsIdentity, TlsPolicy};
use crate::machine::{Machine, MachineConn, MachineNet, MachineReader, MachineWriter, run};
use crate::{Conn, ConnReader, ConnWriter, Disk, Env, File, Listener, Net, OpenMode, Part};

const MUTUAL: TlsPolicy = TlsPolicy { client_auth: ClientAuth::Required, checks_names: false };

/// A key with a certificate for `localhost`, and the CA that signed only that certificate.
struct Pem {
    keystore: String,
    truststore: String,
}

impl Pem {
    fn new() -> Self {
        let mut authority = CertificateParams::default();
        authority.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        let key = KeyPair::generate().unwrap();
        let truststore = authority.self_signed(&key).unwrap().pem();
        let issuer = Issuer::new(authority, key);
        let key = KeyPair::generate().unwrap();
        let own = CertificateParams::new(["localhost".to_owned()]).unwrap().signed_by(&key, &issuer).unwrap();
        Self { keystore: key.serialize_pem() + &own.pem(), truststore }
    }

    fn identity(&self) -> TlsIdentity<'_> {
        TlsIdentity { keystore: self.keystore.as_bytes(), truststore: self.truststore.as_bytes() }
    }

    fn tls(&self, policy: TlsPolicy) -> Arc<Tls> {
        Arc::new(Tls::new(policy, self.identity()).unwrap())
    }
}

fn check<F>(scenario: impl FnOnce(Machine) -> F + Send + 'static)
where
    F: Future<Output = ()> + Send + 'static,
{
    run(2, |machine| async move {
        let limit = Duration::from_secs(60);
        crate::timeout(&machine.clone(), limit, scenario(machine)).await.expect("ends in time");
    })
    .unwrap();
}

/// A server that sends back what it reads, until the other side closes; with its port.
async fn echo(machine: &Machine) -> u16 {
    let mut listener = machine.net().listen("127.0.0.1", 0).await.unwrap();
    let port = listener.local_addr().unwrap().port();
    let env = machine.clone();
    machine.spawn("echo", async move {
        while let Ok(conn) = listener.accept().await {
            let (mut reader, mut writer) = conn.split();
            env.spawn("echo", async move {
                let mut buffer = BytesMut::with_capacity(1000);
                while let Ok(1..) = reader.read(&mut buffer).await {
                    writer.write(vec![Part::Bytes(buffer.split().freeze())]).await.unwrap();
                    buffer.reserve(1000);
                }
            });
        }
    });
    port
}

async fn round_trip(
    conn: &mut (MachineReader, MachineWriter),
    request: Vec<Part<super::super::MachineFile>>,
) -> io::Result<Bytes> {
    let size: u64 = request.iter().map(Part::size_bytes).sum();
    let (reader, writer) = conn;
    let mut response = BytesMut::with_capacity(size as usize);
    let read = async {
        while response.len() < size as usize {
            if reader.read(&mut response).await? == 0 {
                return Err(io::Error::other("closed"));
            }
        }
        Ok(())
    };
    let (read, written) = futures::join!(read, writer.write(request));
    read.and(written)?;
    Ok(response.freeze())
}

async fn connect(machine: &Machine, host: &str, port: u16) -> io::Result<(MachineReader, MachineWriter)> {
    machine.net().connect(host, port).await.map(MachineConn::split)
}

async fn greet(machine: &Machine, port: u16) -> io::Result<()> {
    let mut conn = connect(machine, "localhost", port).await?;
    let greeting = Bytes::from_static(b"hello");
    let response = round_trip(&mut conn, vec![Part::Bytes(greeting.clone())]).await?;
    if response == greeting { Ok(()) } else { Err(io::Error::other(format!("it answers {response:?}"))) }
}

#[test]
fn memory_and_ranges_of_files_arrive_in_order() {
    check(|machine| async move {
        let machine = machine.with_tls(Pem::new().tls(MUTUAL));
        let port = echo(&machine).await;
        let dir = tempfile::tempdir().unwrap();
        let contents: Vec<u8> = (0..3_000_000_usize).map(|i| (i ^ (i >> 8) ^ (i >> 16)) as u8).collect();
        let path: PathBuf = dir.path().join("file");
        let file = machine.disk().open(&path, OpenMode::Create).unwrap();
        file.write_at(&mut [io::IoSlice::new(&contents)], 0).unwrap();
        let file = Arc::new(file);
        let range = |position, size_bytes| Part::File { file: Arc::clone(&file), position, size_bytes };
        let frame =
            vec![Part::Bytes(Bytes::from_static(b"head")), range(7, 100), range(0, 3_000_000), range(1, 1)];

        let mut conn = connect(&machine, "localhost", port).await.unwrap();
        let response = round_trip(&mut conn, frame).await.unwrap();
        let expected = [&b"head"[..], &contents[7..107], &contents, &contents[1..2]].concat();
        assert!(response == expected);
    });
}

#[test]
fn certificates_of_another_ca_are_refused() {
    check(|machine| async move {
        let own = Pem::new();
        let sibling = Pem::new();
        let port = echo(&machine.with_tls(own.tls(MUTUAL))).await;
        greet(&machine.with_tls(own.tls(MUTUAL)), port).await.unwrap();

        let refusal = |pem: &Pem| {
            let machine = machine.with_tls(pem.tls(MUTUAL));
            async move { greet(&machine, port).await.unwrap_err().to_string() }
        };
        // The client refuses the server.
        let refused = refusal(&sibling).await;
        assert!(refused.contains("invalid peer certificate"), "{refused}");
        // The server refuses the client, although the client trusts the server.
        let impostor = Pem { truststore: own.truststore.clone(), keystore: sibling.keystore };
        let refused = refusal(&impostor).await;
        assert!(refused.contains("fatal alert"), "{refused}");
        // And one that does not speak TLS at all.
        greet(&machine, port).await.unwrap_err();
    });
}

#[test]
fn the_host_name_is_verified_if_the_policy_requires_it() {
    check(|machine| async move {
        let pem = Pem::new();
        let policy = TlsPolicy { client_auth: ClientAuth::None, checks_names: true };
        let machine = machine.with_tls(pem.tls(policy));
        let port = echo(&machine).await;
        greet(&machine, port).await.unwrap();
        let error = connect(&machine, "127.0.0.1", port).await.unwrap_err().to_string();
        assert!(error.contains("certificate not valid for name"), "{error}");
    });
}

#[test]
fn open_connections_survive_a_certificate_change() {
    check(|machine| async move {
        let before = Pem::new();
        let after = Pem::new();
        let tls = before.tls(MUTUAL);
        let machine = machine.with_tls(Arc::clone(&tls));
        let port = echo(&machine).await;
        let mut old = connect(&machine, "localhost", port).await.unwrap();
        round_trip(&mut old, vec![Part::Bytes(Bytes::from_static(b"1"))]).await.unwrap();

        tls.replace(after.identity()).unwrap();
        round_trip(&mut old, vec![Part::Bytes(Bytes::from_static(b"2"))]).await.unwrap();
        greet(&machine, port).await.unwrap();
        greet(&machine.with_tls(before.tls(MUTUAL)), port).await.unwrap_err();

        // What cannot be used changes nothing.
        let broken = TlsIdentity { keystore: b"", ..after.identity() };
        assert!(matches!(tls.replace(broken), Err(TlsError::Key(_))));
        let mixed = TlsIdentity { truststore: b"-----BEGIN", ..after.identity() };
        assert!(matches!(tls.replace(mixed), Err(TlsError::Certificate("truststore"))));
        greet(&machine, port).await.unwrap();
    });
}

#[test]
fn an_idle_client_does_not_delay_other_handshakes() {
    check(|machine| async move {
        let protected = machine.with_tls(Pem::new().tls(MUTUAL));
        let port = echo(&protected).await;
        let _silent = connect(&machine, "localhost", port).await.unwrap();
        greet(&protected, port).await.unwrap();
    });
}

/// One machine, some of whose listeners have TLS.
#[test]
fn each_listener_is_protected_as_configured() {
    check(|machine| async move {
        let machine = machine.with_tls_listeners([("INNER".to_owned(), Pem::new().tls(MUTUAL))].into());
        let inner = machine.protected_as("INNER");
        let outer = machine.protected_as("OUTER");
        let ports = (echo(&inner).await, echo(&outer).await);
        greet(&inner, ports.0).await.unwrap();
        greet(&outer, ports.1).await.unwrap();
        greet(&outer, ports.0).await.unwrap_err();
        let MachineNet { tls, .. } = outer.net();
        assert!(tls.is_none());
    });
}

/// A certificate for `localhost` that `issuer` signs, or that signs itself; with its key in front, and as an issuer.
fn issue(
    issuer: Option<&Issuer<'_, KeyPair>>,
    change: impl FnOnce(&mut CertificateParams),
) -> (Pem, Issuer<'static, KeyPair>) {
    let mut params = CertificateParams::new(["localhost".to_owned()]).unwrap();
    let key = KeyPair::generate().unwrap();
    change(&mut params);
    let truststore = issuer
        .map_or_else(|| params.self_signed(&key), |issuer| params.signed_by(&key, issuer))
        .unwrap()
        .pem();
    (Pem { keystore: key.serialize_pem() + &truststore, truststore }, Issuer::new(params, key))
}

fn as_ca(name: &str) -> impl FnOnce(&mut CertificateParams) {
    move |params| {
        params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        params.distinguished_name.push(rcgen::DnType::CommonName, name);
    }
}

#[test]
fn a_trusted_intermediate_ca_does_not_make_its_siblings_or_expired_certificates_trusted() {
    check(|machine| async move {
        let root = issue(None, as_ca("root")).1;
        let [(ours, our_issuer), (sibling, sibling_issuer)] =
            ["ours", "sibling"].map(|name| issue(Some(&root), as_ca(name)));
        let with = |keystore: String| {
            machine.with_tls(Pem { keystore, truststore: ours.truststore.clone() }.tls(MUTUAL))
        };
        let valid = with(issue(Some(&our_issuer), |_| {}).0.keystore);
        let port = echo(&valid).await;
        greet(&valid, port).await.unwrap();

        let expired = issue(Some(&our_issuer), |params| params.not_after = rcgen::date_time_ymd(2001, 1, 1));
        for other in
            [issue(Some(&sibling_issuer), |_| {}).0.keystore + &sibling.truststore, expired.0.keystore]
                .map(with)
        {
            greet(&other, port).await.unwrap_err();
            greet(&valid, echo(&other).await).await.unwrap_err();
        }
    });
}

#[test]
fn a_self_signed_certificate_in_the_trust_store_is_trusted_until_it_expires() {
    check(|machine| async move {
        for (year, is_trusted) in [(2999, true), (2001, false)] {
            let (pem, _) = issue(None, |params| {
                as_ca("localhost")(params);
                params.not_after = rcgen::date_time_ymd(year, 1, 1);
            });
            let machine = machine.with_tls(pem.tls(TlsPolicy { checks_names: true, ..MUTUAL }));
            assert_eq!(greet(&machine, echo(&machine).await).await.is_ok(), is_trusted);
        }
    });
}

/// A client may write before it reads the alert. If that write failed, it would report a broken pipe instead of the cause.
#[test]
fn a_rejected_client_can_still_write_until_it_closes() {
    use tokio::io::{AsyncReadExt, AsyncWriteExt};

    check(|machine| async move {
        let port = echo(&machine.with_tls(Pem::new().tls(MUTUAL))).await;
        let mut client = tokio::net::TcpStream::connect(("127.0.0.1", port)).await.unwrap();
        client.write_all(b"\0\0\0\x10 not a TLS record").await.unwrap();
        let mut alert = Vec::new();
        client.read_to_end(&mut alert).await.unwrap();
        assert_eq!(alert[..2], [21, 3]);
        for _ in 0..100 {
            client.write_all(b"a request").await.unwrap();
            tokio::task::yield_now().await;
        }
    });
}

#[test]
fn only_the_enabled_versions_and_cipher_suites_are_negotiated() {
    check(|machine| async move {
        let pem = Pem::new();
        let with = |versions: &[&str], suites: &[&str]| {
            let algorithms =
                TlsAlgorithms::default().with_versions(versions).unwrap().with_suites(suites).unwrap();
            machine.with_tls(Arc::new(Tls::with_algorithms(MUTUAL, algorithms, pem.identity()).unwrap()))
        };

        let old = with(&["TLSv1.2"], &[]);
        let new = with(&["TLSv1.3"], &[]);
        let [short, long] =
            ["TLS_AES_128_GCM_SHA256", "TLS_AES_256_GCM_SHA384"].map(|name| with(&[], &[name]));
        for (server, client) in [(&old, &old), (&new, &short), (&with(&[], &[]), &old)] {
            greet(client, echo(server).await).await.unwrap();
        }
        for (server, client) in [(&new, &old), (&old, &new), (&long, &short), (&long, &old)] {
            let error = greet(client, echo(server).await).await.unwrap_err().to_string();
            assert!(error.contains("ssl.enabled.protocols"), "{error}");
        }
    });
}
