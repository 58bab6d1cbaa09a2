//! Key stores and trust stores. They are reloaded when their files change; open connections are not affected.

use std::path::PathBuf;
use std::sync::Arc;

use env::machine::{ClientAuth, Tls, TlsAlgorithms, TlsIdentity, TlsPolicy};
use security::{Secret, keystore};

use crate::options::refuse_librdkafka_keys;
use crate::{KeyError, Lookup, file, given};

/// Ottla's key for a private key that is not in the file of its certificates.
pub const KEY_LOCATION: &str = "ottla.ssl.key.location";

/// Java's own algorithms for key managers and trust managers, which use the stores.
const MANAGER_ALGORITHMS: [&str; 8] =
    ["PKIX", "SunPKIX", "SunX509", "NewSunX509", "X509", "X.509", "IbmPKIX", "IbmX509"];

/// What the `ssl.*` keys say.
#[derive(Clone, Debug)]
pub struct TlsSettings {
    /// Together they hold the private key and its certificates.
    keystore: Vec<Store>,
    truststore: Option<Store>,
    /// What the other side must present.
    pub policy: TlsPolicy,
    /// `ssl.enabled.protocols` and `ssl.cipher.suites`.
    pub algorithms: TlsAlgorithms,
}

#[derive(Clone, Debug)]
struct Store {
    key: &'static str,
    content: Content,
    /// The store's, then the key's.
    passwords: Vec<Secret>,
}

#[derive(Clone, Debug)]
enum Content {
    File(PathBuf),
    Inline(Secret),
}

impl TlsSettings {
    /// Reads the keys, but no file yet.
    ///
    /// # Errors
    /// The first key that is wrong.
    pub fn read(lookup: Lookup<'_>, client_auth: ClientAuth) -> Result<Self, KeyError> {
        let store = |key: &'static str, password_keys: &[&str]| {
            let value = given(lookup, key)?;
            let content = if key.ends_with(".location") {
                Content::File(value.into())
            } else {
                Content::Inline(value.into())
            };
            Some(Store {
                key,
                content,
                passwords: password_keys.iter().filter_map(|key| lookup(key)).map(Secret::from).collect(),
            })
        };

        for key in ["ssl.keystore.type", "ssl.truststore.type"] {
            if given(lookup, key)
                .is_some_and(|kind| !["PEM", "PKCS12", "JKS"].contains(&kind.to_uppercase().as_str()))
            {
                return Err(KeyError::new(key, "must be PEM, PKCS12 or JKS"));
            }
        }

        for (inline, location) in [
            ("ssl.keystore.certificate.chain", "ssl.keystore.location"),
            ("ssl.truststore.certificates", "ssl.truststore.location"),
        ] {
            if given(lookup, inline).and(given(lookup, location)).is_some() {
                return Err(KeyError::new(
                    inline,
                    format!("cannot be combined with {location}; remove one of them"),
                ));
            }
        }

        if given(lookup, "ssl.engine.factory.class").is_some() {
            return Err(KeyError::new(
                "ssl.engine.factory.class",
                "Java classes cannot be loaded; remove it",
            ));
        }

        let keystore =
            ["ssl.keystore.key", KEY_LOCATION, "ssl.keystore.certificate.chain", "ssl.keystore.location"];
        let keystore = keystore
            .into_iter()
            .filter_map(|key| store(key, &["ssl.keystore.password", "ssl.key.password"]))
            .collect();
        let truststore = ["ssl.truststore.certificates", "ssl.truststore.location"]
            .into_iter()
            .find_map(|key| store(key, &["ssl.truststore.password"]));

        if client_auth != ClientAuth::None && truststore.is_none() {
            return Err(KeyError::new(
                "ssl.client.auth",
                "needs ssl.truststore.location, with the CAs that sign client certificates",
            ));
        }

        let key = "ssl.endpoint.identification.algorithm";
        let checks_names = match lookup(key).map(|algorithm| algorithm.to_lowercase()).as_deref() {
            Some("") => false,
            None | Some("https") => true,
            Some(_) => return Err(KeyError::new(key, "must be https, or empty")),
        };

        // A client's file is often shared with Java programs, and may list only algorithms that are weaker than ours.
        // Its TLS versions still hold then.
        let without_suites = |key: &str| lookup(key).filter(|_| key != "ssl.cipher.suites");
        let algorithms = Self::read_algorithms(lookup)
            .or_else(|_| Self::read_algorithms(&without_suites))
            .unwrap_or_default();
        Ok(Self { keystore, truststore, policy: TlsPolicy { client_auth, checks_names }, algorithms })
    }

    /// Reads a client's keys, and refuses those that would give it another certificate or stricter checks.
    ///
    /// # Errors
    /// The first key that is wrong or cannot be followed.
    pub fn read_for_client(lookup: Lookup<'_>) -> Result<Self, KeyError> {
        let trust = ["ssl.truststore.location", "ssl.truststore.certificates"];
        refuse_librdkafka_keys(lookup, &["ssl.ca.location", "ssl.ca.pem"], &trust)?;
        let identity = [
            "ssl.certificate.location",
            "ssl.certificate.pem",
            "ssl.key.location",
            "ssl.key.pem",
            "ssl.engine.location",
        ];
        refuse_librdkafka_keys(lookup, &identity, &["ssl.keystore.location", "ssl.keystore.key"])?;
        refuse_librdkafka_keys(lookup, &["ssl.crl.location", "ssl.curves.list", "ssl.sigalgs.list"], &[])?;

        // Another algorithm, such as SPIFFE's, takes its certificates from a provider.
        for key in ["ssl.keymanager.algorithm", "ssl.trustmanager.algorithm"] {
            let is_known = |name: String| MANAGER_ALGORITHMS.iter().any(|it| it.eq_ignore_ascii_case(&name));
            if !given(lookup, key).is_none_or(is_known) {
                let reason = "Java's security providers cannot be loaded; remove it, and use a key store and a \
                              trust store";
                return Err(KeyError::new(key, reason));
            }
        }
        Self::read(lookup, ClientAuth::None)
    }

    /// The supported versions and cipher suites that `ssl.enabled.protocols` and `ssl.cipher.suites` leave.
    ///
    /// # Errors
    /// The key that leaves none.
    pub fn read_algorithms(lookup: Lookup<'_>) -> Result<TlsAlgorithms, KeyError> {
        let versions_key = "ssl.enabled.protocols";
        let suites_key = "ssl.cipher.suites";
        let lists = [versions_key, suites_key].map(|key| lookup(key).unwrap_or_default());
        let [versions, suites]: [Vec<_>; 2] = lists
            .each_ref()
            .map(|list| list.split(',').map(str::trim).filter(|name| !name.is_empty()).collect());
        let algorithms = TlsAlgorithms::default()
            .with_versions(&versions)
            .ok_or_else(|| KeyError::new(versions_key, "must have TLSv1.3 or TLSv1.2"))?;
        let versions = algorithms.version_names().join(" or ");
        let usable = algorithms.suite_names().join(", ");
        algorithms.with_suites(&suites).ok_or_else(|| {
            KeyError::new(
                suites_key,
                format!("has no supported cipher suite of {versions}; list some of {usable}"),
            )
        })
    }

    /// Settings with these files, which have no password.
    pub fn from_files(keystore: Option<PathBuf>, truststore: Option<PathBuf>, policy: TlsPolicy) -> Self {
        let store = |key, path| Store { key, content: Content::File(path), passwords: Vec::new() };
        let keystore = keystore.map(|path| store("ssl.keystore.location", path));
        Self {
            keystore: keystore.into_iter().collect(),
            truststore: truststore.map(|path| store("ssl.truststore.location", path)),
            policy,
            algorithms: TlsAlgorithms::default(),
        }
    }

    /// Whether a key store is configured.
    pub fn has_keystore(&self) -> bool {
        !self.keystore.is_empty()
    }

    fn contents(&self) -> Result<Vec<Vec<u8>>, String> {
        self.keystore.iter().chain(&self.truststore).map(Store::read).collect()
    }

    /// Passes the stores, as PEM, to `apply`.
    fn with_identity<T>(
        &self,
        contents: &[Vec<u8>],
        apply: impl FnOnce(TlsIdentity<'_>) -> Result<T, env::machine::TlsError>,
    ) -> Result<T, String> {
        let (keys, trusted) = contents.split_at(self.keystore.len());
        let keys = self.keystore.iter().zip(keys).map(|(store, bytes)| {
            keystore::keystore_to_pem(bytes, &store.passwords).map_err(|reason| store.error(&reason))
        });
        let trusted = self.truststore.iter().zip(trusted).map(|(store, bytes)| {
            keystore::truststore_to_pem(bytes, store.passwords.first()).map_err(|reason| store.error(&reason))
        });
        let keys = keys.collect::<Result<String, _>>()?;
        let trusted = trusted.collect::<Result<String, _>>()?;
        apply(TlsIdentity { keystore: keys.as_bytes(), truststore: trusted.as_bytes() }).map_err(|error| {
            let names: Vec<_> = self.keystore.iter().chain(&self.truststore).map(Store::name).collect();
            format!("{error} ({})", names.join(", "))
        })
    }
}

impl Store {
    fn name(&self) -> String {
        match &self.content {
            Content::File(path) => format!("{}={}", self.key, path.display()),
            Content::Inline(_) => self.key.to_owned(),
        }
    }

    fn read(&self) -> Result<Vec<u8>, String> {
        match &self.content {
            Content::File(path) => file::read(path).map_err(|error| format!("{}: {error}", self.key)),
            Content::Inline(text) => Ok(text.expose().into()),
        }
    }

    fn error(&self, reason: &str) -> String {
        format!("{}: {reason}", self.name())
    }
}

/// TLS that follows its files.
pub struct ReloadingTls {
    settings: TlsSettings,
    /// The contents that were last tried, and what came of them.
    seen: (Vec<Vec<u8>>, Result<(), String>),
    tls: Arc<Tls>,
}

impl ReloadingTls {
    /// Reads the stores.
    ///
    /// # Errors
    /// Which store cannot be used, and why.
    pub fn open(settings: TlsSettings) -> Result<Self, String> {
        let contents = settings.contents()?;
        let tls = Arc::new(settings.with_identity(&contents, |identity| {
            Tls::with_algorithms(settings.policy, settings.algorithms.clone(), identity)
        })?);
        Ok(Self { settings, seen: (contents, Ok(())), tls })
    }

    /// TLS with the newest stores that could be used.
    pub fn tls(&self) -> Arc<Tls> {
        Arc::clone(&self.tls)
    }

    /// Reloads the stores whenever they change. It never ends.
    pub async fn follow(mut self) {
        file::follow("TLS certificates", || self.reload()).await;
    }

    /// Lets several tasks reload the stores.
    pub fn into_shared(self) -> SharedTls {
        SharedTls(Arc::new(std::sync::Mutex::new(self)))
    }

    pub(crate) fn reload(&mut self) -> Result<(), String> {
        let contents = self.settings.contents()?;
        if contents != self.seen.0 {
            let outcome = self.settings.with_identity(&contents, |identity| self.tls.replace(identity));
            if outcome.is_ok() {
                let keystore = self.settings.keystore.last().map(Store::name);
                tracing::info!(keystore, "reloaded TLS certificates; new connections use them");
            }
            self.seen = (contents, outcome);
        }
        self.seen.1.clone()
    }
}

/// A [`ReloadingTls`] that can also be reloaded on demand.
#[derive(Clone)]
pub struct SharedTls(Arc<std::sync::Mutex<ReloadingTls>>);

impl SharedTls {
    /// Reloads the stores whenever they change. It never ends.
    pub async fn follow(self) {
        file::follow("TLS certificates", || self.try_reload()).await;
    }

    /// Reloads the stores now if they have changed. [`Self::follow`] logs a failure.
    pub fn reload(&self) {
        let _ = self.try_reload();
    }

    fn try_reload(&self) -> Result<(), String> {
        self.0.lock().unwrap_or_else(std::sync::PoisonError::into_inner).reload()
    }
}
