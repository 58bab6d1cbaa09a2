//! The certificates of the REST API. Each `KafkaConnect` has a CA of its own, so no Kafka client can use its API.
//!
//! One Secret holds them all, so that they change together. The workers get copies, without the CA's key.

use jiff::{SignedDuration, Timestamp};

use super::{ManagedConnect, REST_PORT, Settings};
use crate::kinds::links::Files;
use crate::objects::pki::{self, CertificateInfo, CertifiedKey, PkiError, Usage};

const CA_DAYS: u32 = 36_500;
const VALID_DAYS: u32 = 365;
const RENEWAL: SignedDuration = SignedDuration::from_hours(60 * 24);
const PASSWORD: &str = "store.password";
/// The workers' files, each with its key in the Secret of the API.
const COPIES: [(&str, &str); 5] = [
    ("ca.crt", "ca.crt"),
    ("tls.crt", "worker.crt"),
    ("tls.key", "worker.key"),
    ("keystore.p12", "worker.p12"),
    ("truststore.p12", "ca.p12"),
];
/// Where the agent copies those files, so that a running worker and its probe keep using the same ones.
const WORKER_DIRECTORY: &str = "/run/ottla/worker";

/// The content of the Secret of the API.
pub(super) struct RestFiles(pub(super) Files);

impl RestFiles {
    fn text(&self, key: &str) -> &str {
        self.0.get(key).and_then(|bytes| std::str::from_utf8(bytes).ok()).unwrap_or_default()
    }

    fn pair(&self, name: &str) -> Option<CertifiedKey> {
        CertifiedKey::parse(self.text(&format!("{name}.crt")), self.text(&format!("{name}.key"))).ok()
    }

    /// Keeps `live` while it is complete, is for these workers, and is not about to expire.
    pub(super) fn new(connect: &ManagedConnect, live: Files, now: Timestamp) -> Result<Self, PkiError> {
        let live = Self(live);
        let domain = connect.domain();
        let ca =
            live.pair("ca").map_or_else(|| CertifiedKey::new_ca(&connect.rest_name(), now, CA_DAYS), Ok)?;
        let current = |name| {
            let pair = live.pair(name).filter(|pair| pki::is_signed_by(&pair.certificate, &ca))?;
            CertificateInfo::parse(&pair.certificate)
                .ok()
                .filter(|info| info.not_after.duration_since(now) > RENEWAL)
        };

        let is_complete =
            COPIES.iter().all(|(_, key)| live.0.contains_key(*key)) && !live.password().is_empty();
        if is_complete
            && current("tls").and(current("worker")).is_some_and(|info| info.covers(&format!("pod.{domain}")))
        {
            return Ok(live);
        }

        let service = connect.rest_name();
        let namespace = &connect.namespace;
        let mut hosts =
            vec![format!("*.{domain}"), "localhost".to_owned(), "127.0.0.1".to_owned(), service.clone()];
        hosts.extend(
            ["", ".svc", ".svc.cluster.local"].map(|suffix| format!("{service}.{namespace}{suffix}")),
        );

        let worker = ca.issue("worker", Usage::Peer(&hosts), now, VALID_DAYS)?;
        let client = ca.issue("client", Usage::Client, now, VALID_DAYS)?;
        let password = pki::random_password()?;
        let mut files = Files::from([
            ("worker.p12".to_owned(), worker.to_pkcs12("worker", &password)?),
            ("ca.p12".to_owned(), pki::pkcs12_truststore(&ca.certificate, &password)?),
            (PASSWORD.to_owned(), password.into_bytes()),
        ]);

        for (name, CertifiedKey { certificate, key }) in [("ca", ca), ("worker", worker), ("tls", client)] {
            files.extend([
                (format!("{name}.crt"), certificate.into_bytes()),
                (format!("{name}.key"), key.into_bytes()),
            ]);
        }
        Ok(Self(files))
    }

    /// The password of the stores. It is random, and changes with the certificates.
    pub(super) fn password(&self) -> &str {
        self.text(PASSWORD)
    }

    pub(super) fn for_workers(&self) -> Files {
        COPIES
            .iter()
            .filter_map(|(file, key)| Some(((*file).to_owned(), self.0.get(*key)?.clone())))
            .collect()
    }

    /// The only listener. Workers use the same stores when they forward a request to their leader.
    pub(super) fn settings(&self) -> Settings {
        let mut settings = Settings::from([("listeners".to_owned(), format!("https://:{REST_PORT}"))]);
        let mut set =
            |key: &str, value: &str| settings.insert(format!("listeners.https.ssl.{key}"), value.to_owned());
        set("client.auth", "required");
        set("key.password", self.password());

        for store in ["keystore", "truststore"] {
            set(&format!("{store}.type"), "PKCS12");
            set(&format!("{store}.location"), &format!("{WORKER_DIRECTORY}/{store}.p12"));
            set(&format!("{store}.password"), self.password());
        }

        settings.insert("rest.advertised.listener".to_owned(), "https".to_owned());
        settings.insert("rest.advertised.port".to_owned(), REST_PORT.to_string());
        settings
    }
}
