//! Which certificates a trust store vouches for.

use rcgen::{CustomExtension, DnType, ExtendedKeyUsagePurpose, KeyUsagePurpose, SigningKey};
use tokio_rustls::rustls::crypto::aws_lc_rs;
use tokio_rustls::rustls::pki_types::{CertificateDer, UnixTime};
use x509_parser::asn1_rs::{Any, FromDer, Sequence, Tag, ToDer};

use super::super::explain::describe;
use super::super::trust::{Purpose, TrustStore};
use super::*;

type Change = fn(&mut CertificateParams);
type Signer = Issuer<'static, KeyPair>;

fn make(name: &str, issuer: Option<&Signer>, change: Change) -> (CertificateDer<'static>, Signer) {
    let (pem, signer) = issue(issuer, |params| {
        params.distinguished_name.push(DnType::CommonName, name);
        change(params);
    });
    (super::super::certificates("test", pem.truststore.as_bytes()).unwrap().remove(0), signer)
}

fn ca(params: &mut CertificateParams) {
    params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
}

/// The certificate without its version and extensions, signed again.
fn as_version_1(certificate: &CertificateDer<'_>, issuer: &Signer) -> CertificateDer<'static> {
    fn fields(der: &[u8]) -> Vec<Vec<u8>> {
        let mut rest = Any::from_der(der).unwrap().1.data;
        let mut fields = Vec::new();
        while let Ok((after, _)) = Any::from_der(rest) {
            fields.push(rest[..rest.len() - after.len()].to_vec());
            rest = after;
        }
        fields
    }

    let sequence = |fields: &[Vec<u8>]| Sequence::new(fields.concat().into()).to_der_vec().unwrap();
    let mut outer = fields(certificate);
    outer[0] = sequence(&fields(&outer[0])[1..7]);

    let signature = [vec![0], issuer.key().sign(&outer[0]).unwrap()].concat();
    outer[2] = Any::from_tag_and_data(Tag::BitString, &signature).to_der_vec().unwrap();
    sequence(&outer).into()
}

fn verify(entry: &CertificateDer<'static>, chain: &[&CertificateDer<'static>]) -> Result<(), String> {
    let chain: Vec<_> = chain.iter().copied().cloned().collect();
    let algorithms = aws_lc_rs::default_provider().signature_verification_algorithms.all;
    let store = TrustStore::new(vec![entry.clone()]).unwrap();
    store
        .verify(&chain[0], &chain[1..], Purpose::Client, algorithms, UnixTime::now())
        .map_err(|error| describe(&error))
}

#[test]
fn only_cas_and_version_1_roots_vouch_for_what_they_sign() {
    let (_, root) = make("root", None, ca);
    let cases: [(Change, bool); 4] = [
        (ca, true),
        (|_| {}, false),
        (|params| params.is_ca = IsCa::ExplicitNoCa, false),
        (
            |params| {
                ca(params);
                params.key_usages = vec![KeyUsagePurpose::DigitalSignature];
            },
            false,
        ),
    ];
    for (change, may_sign) in cases {
        for issuer in [None, Some(&root)] {
            let (entry, signer) = make("shop", issuer, change);
            let (admin, _) = make("admin", Some(&signer), |_| {});
            assert_eq!(verify(&entry, &[&entry]), Ok(()));
            assert_eq!(verify(&entry, &[&admin]).is_ok(), may_sign);
            assert_eq!(verify(&entry, &[&admin, &entry]).is_ok(), may_sign);

            let old = as_version_1(&entry, issuer.unwrap_or(&signer));
            assert_eq!(verify(&old, &[&old]), Ok(()));
            assert_eq!(verify(&old, &[&admin]).is_ok(), issuer.is_none());
        }

        let (root, signer) = make("root", None, ca);
        let (intermediate, signer) = make("intermediate", Some(&signer), change);
        assert_eq!(
            verify(&root, &[&make("admin", Some(&signer), |_| {}).0, &intermediate]).is_ok(),
            may_sign
        );
    }
}

#[test]
fn an_entry_that_is_no_ca_cannot_sign_a_server_or_a_client() {
    check(|machine| async move {
        let (shop, signer) = issue(None, |params| params.distinguished_name.push(DnType::CommonName, "shop"));
        let forged =
            Pem { keystore: issue(Some(&signer), |_| {}).0.keystore, truststore: shop.truststore.clone() };
        let shop = machine.with_tls(shop.tls(MUTUAL));
        let forged = machine.with_tls(forged.tls(MUTUAL));
        greet(&shop, echo(&shop).await).await.unwrap();
        greet(&forged, echo(&shop).await).await.unwrap_err();
        let error = greet(&shop, echo(&forged).await).await.unwrap_err().to_string();
        assert!(error.contains("entry of the trust store that is no CA"), "{error}");
    });
}

#[test]
fn a_refused_client_certificate_has_its_cause_named() {
    let (root, signer) = make("root", None, ca);
    let leaf = |change| make("shop", Some(&signer), change).0;
    assert_eq!(
        verify(&root, &[&leaf(|it| it.extended_key_usages = vec![ExtendedKeyUsagePurpose::Any])]),
        Ok(())
    );

    for (certificate, cause) in [
        (as_version_1(&leaf(|_| {}), &signer), "version 1"),
        (leaf(ca), "marked as a CA"),
        (leaf(|it| it.key_usages = vec![KeyUsagePurpose::KeyEncipherment]), "digitalSignature"),
        (leaf(|it| it.extended_key_usages = vec![ExtendedKeyUsagePurpose::ServerAuth]), "clientAuth"),
        (
            leaf(|it| {
                let mut policies = CustomExtension::from_oid_content(&[2, 5, 29, 32], vec![0x30, 0]);
                policies.set_criticality(true);
                it.custom_extensions.push(policies);
            }),
            "critical extension",
        ),
        (
            leaf(|it| {
                let only_servers = vec![3, 2, 6, 0x40];
                let kind = CustomExtension::from_oid_content(&[2, 16, 840, 1, 113_730, 1, 1], only_servers);
                it.custom_extensions.push(kind);
            }),
            "nsCertType",
        ),
    ] {
        let error = verify(&root, &[&certificate]).unwrap_err();
        assert!([cause, "CN=shop", "reissue"].iter().all(|part| error.contains(part)), "{error}");
    }
}

#[test]
fn a_common_name_must_be_within_the_constraints_of_its_ca() {
    let (root, signer) = make("root", None, ca);
    let (intermediate, signer) = make("shop", Some(&signer), |params| {
        ca(params);
        let permitted_subtrees = vec![rcgen::GeneralSubtree::DnsName("shop.example".to_owned())];
        params.name_constraints =
            Some(rcgen::NameConstraints { permitted_subtrees, excluded_subtrees: Vec::new() });
    });
    for (name, is_within) in
        [("App.Shop.example", true), ("The shop", true), ("admin", false), ("myshop.example", false)]
    {
        let (leaf, _) = make(name, Some(&signer), |params| params.subject_alt_names.clear());
        assert_eq!(verify(&root, &[&leaf, &intermediate]).is_ok(), is_within, "{name}");
    }
}

#[test]
fn a_common_name_names_the_host_only_without_dns_names_and_within_the_constraints() {
    let (root, signer) = make("root", None, |params| {
        ca(params);
        params.name_constraints = Some(rcgen::NameConstraints {
            permitted_subtrees: vec![rcgen::GeneralSubtree::DnsName("corp".to_owned())],
            excluded_subtrees: vec![rcgen::GeneralSubtree::DnsName("vault.corp".to_owned())],
        });
    });
    let store = TrustStore::new(vec![root]).unwrap();
    let unlisted: Change = |params| params.subject_alt_names.clear();
    let listed: Change =
        |params| params.subject_alt_names = vec![rcgen::SanType::DnsName("other.corp".try_into().unwrap())];

    for (name, change, host, is_named) in [
        ("Kafka.corp", unlisted, "kafka.corp", true),
        ("kafka.corp", unlisted, "other.corp", false),
        ("kafka.corp", listed, "kafka.corp", false),
        ("kafka.com", unlisted, "kafka.com", false),
        ("*.corp", unlisted, "kafka.corp", true),
        ("*.corp", unlisted, "a.kafka.corp", false),
        ("*.corp", unlisted, "corp", false),
        ("*.corp", unlisted, "vault.corp", false),
    ] {
        let (leaf, _) = make(name, Some(&signer), change);
        assert_eq!(store.vouches_for_common_name(&leaf, &[], host), is_named, "{name} for {host}");
    }
}
