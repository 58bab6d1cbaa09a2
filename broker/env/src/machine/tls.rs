//! TLS for the machine's connections. Certificates can be replaced at run time; open connections keep the ones they
//! started with.

mod algorithms;
mod explain;
mod low_water;
mod socket;
mod trust;
mod verify;

use std::io;
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use arc_swap::ArcSwap;
use bytes::{Bytes, BytesMut};
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt, ReadHalf, WriteHalf};
use tokio::net::TcpStream;
use tokio::sync::oneshot;
use tokio::time::{Instant, sleep, timeout_at};
use tokio_rustls::rustls::crypto::{CryptoProvider, aws_lc_rs};
use tokio_rustls::rustls::pki_types::pem::PemObject;
use tokio_rustls::rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName, UnixTime};
use tokio_rustls::rustls::server::WebPkiClientVerifier;
use tokio_rustls::rustls::{ClientConfig, ServerConfig};
use tokio_rustls::{FallibleAccept, TlsAcceptor, TlsConnector, TlsStream};

use super::net::TLS_GATHERED_BYTES_MAX;
use super::socket_buffers::copy_bytes;
pub use algorithms::TlsAlgorithms;
use explain::explain;
use low_water::LowWater;
use socket::Socket;
use trust::TrustStore;
use verify::Verifier;

/// How long a handshake may take.
const HANDSHAKE_LIMIT: Duration = Duration::from_secs(30);
/// Room for the protocol's headers beside the records that a server encrypts for one system call.
const HEADER_BYTES: usize = 8 << 10;

/// A key store and a trust store, in PEM.
#[derive(Clone, Copy, Debug)]
pub struct TlsIdentity<'a> {
    /// A private key (PKCS #8, PKCS #1 or SEC 1, not encrypted) and its certificate chain, leaf first. A client may have
    /// none.
    pub keystore: &'a [u8],
    /// The trusted certificates. If it is empty, no client is trusted, and a server whose name is checked is verified
    /// against the system's root certificates.
    pub truststore: &'a [u8],
}

/// Whether clients present a certificate (`ssl.client.auth`).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum ClientAuth {
    /// No certificate is requested.
    #[default]
    None,
    /// A certificate is optional, but must be valid.
    Requested,
    /// A valid certificate is required.
    Required,
    /// A certificate is optional, and the handshake proves only that the client has its key. The server must have it
    /// [verified](Tls::verify_client) before it trusts anything in it.
    Deferred,
}

/// The certificates that a client has presented, in DER and leaf first.
#[derive(Clone, Debug, Default)]
pub struct ClientChain(pub Arc<[Bytes]>);

/// How peers are verified.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TlsPolicy {
    /// Whether clients must present a certificate.
    pub client_auth: ClientAuth,
    /// Whether a server's certificate must match the host name (`ssl.endpoint.identification.algorithm` is `https`). Not
    /// needed with a CA that signs only for this cluster.
    pub checks_names: bool,
}

/// Why TLS cannot be configured.
#[derive(Debug, thiserror::Error)]
pub enum TlsError {
    /// No private key.
    #[error("the keystore has no unencrypted PEM private key: {0}")]
    Key(tokio_rustls::rustls::pki_types::pem::Error),
    /// A certificate is missing, or cannot be read.
    #[error("the {0} has no certificate in PEM")]
    Certificate(&'static str),
    /// The key does not match the certificates, or uses an unsupported algorithm.
    #[error("{0}")]
    Unusable(String),
}

/// The TLS configuration for both accepted and outgoing connections.
#[derive(Debug)]
pub struct Tls {
    policy: TlsPolicy,
    algorithms: TlsAlgorithms,
    configs: ArcSwap<Configs>,
}

#[derive(Debug)]
struct Configs {
    /// `None` without a key.
    server: Option<Arc<ServerConfig>>,
    client: Arc<ClientConfig>,
    verifier: Arc<Verifier>,
}

impl Tls {
    /// TLS with this identity.
    ///
    /// # Errors
    /// [`TlsError`].
    pub fn new(policy: TlsPolicy, identity: TlsIdentity<'_>) -> Result<Self, TlsError> {
        Self::with_algorithms(policy, TlsAlgorithms::default(), identity)
    }

    /// The same with only these versions and cipher suites.
    ///
    /// # Errors
    /// [`TlsError`].
    pub fn with_algorithms(
        policy: TlsPolicy,
        algorithms: TlsAlgorithms,
        identity: TlsIdentity<'_>,
    ) -> Result<Self, TlsError> {
        let configs = ArcSwap::from_pointee(Configs::new(policy, &algorithms, identity)?);
        Ok(Self { policy, algorithms, configs })
    }

    /// Uses this identity for new connections. Open connections are not affected.
    ///
    /// # Errors
    /// [`TlsError`]; then the former identity stays.
    pub fn replace(&self, identity: TlsIdentity<'_>) -> Result<(), TlsError> {
        let configs = Configs::new(self.policy, &self.algorithms, identity)?;
        if configs.server.is_none() && self.configs.load().server.is_some() {
            return Err(TlsError::Key(tokio_rustls::rustls::pki_types::pem::Error::NoItemsFound));
        }
        self.configs.store(Arc::new(configs));
        Ok(())
    }

    /// The server's end of a connection. The first read performs the handshake.
    pub(super) fn accept(&self, stream: TcpStream) -> io::Result<(TlsReader, TlsWriter)> {
        let limit = Some(copy_bytes(TLS_GATHERED_BYTES_MAX) + HEADER_BYTES);
        let accept = TlsAcceptor::from(self.server_config()?)
            .accept_with(Socket::new(stream), |connection| connection.set_buffer_limit(limit))
            .into_fallible();
        let (sender, receiver) = oneshot::channel();
        let deadline = Instant::now() + HANDSHAKE_LIMIT;
        let handshake = Handshake { accept: Box::new(accept), deadline, writer: sender };
        Ok((TlsReader(Reading::Handshake(Some(handshake))), TlsWriter(Writing::Handshake(receiver))))
    }

    /// The client's end of a connection, after the handshake.
    pub(super) async fn connect(&self, host: &str, stream: TcpStream) -> io::Result<(TlsReader, TlsWriter)> {
        let (reader, writer) = OpenReader::split(self.handshake(host, stream).await?, None);
        Ok((TlsReader(Reading::Open(reader)), TlsWriter(Writing::Open(writer))))
    }

    /// The client's end of a connection as a stream, for protocols other than Kafka's.
    ///
    /// # Errors
    /// When the handshake fails.
    pub async fn wrap(
        &self,
        host: &str,
        stream: TcpStream,
    ) -> io::Result<impl AsyncRead + AsyncWrite + Send + Unpin + use<>> {
        self.handshake(host, stream).await
    }

    /// The server's end of a connection as a stream, for protocols other than Kafka's, and the client's certificates.
    ///
    /// # Errors
    /// When the handshake fails, or takes too long.
    pub async fn wrap_accepted(
        &self,
        stream: TcpStream,
    ) -> io::Result<(impl AsyncRead + AsyncWrite + Send + Unpin + use<>, ClientChain)> {
        let accept = TlsAcceptor::from(self.server_config()?).accept(stream);
        let stream = timeout_at(Instant::now() + HANDSHAKE_LIMIT, accept).await??;
        let chain = stream.get_ref().1.peer_certificates().unwrap_or_default();
        let chain = ClientChain(chain.iter().map(|der| Bytes::copy_from_slice(der)).collect());
        Ok((stream, chain))
    }

    /// Verifies a client's certificates, in DER and leaf first, against the trust store.
    ///
    /// # Errors
    /// Why a handshake would refuse them.
    pub fn verify_client(&self, chain: &[&[u8]]) -> Result<(), String> {
        let chain: Vec<CertificateDer<'_>> = chain.iter().map(|der| (*der).into()).collect();
        let (leaf, intermediates) = chain.split_first().ok_or("the client has no certificate")?;
        let configs = self.configs.load();
        let Verifier { trusted, algorithms, .. } = &*configs.verifier;
        let verified =
            trusted.verify(leaf, intermediates, trust::Purpose::Client, algorithms.all, UnixTime::now());
        verified.map_err(|error| explain::describe(&error))
    }

    fn server_config(&self) -> io::Result<Arc<ServerConfig>> {
        self.configs
            .load()
            .server
            .clone()
            .ok_or_else(|| io::Error::other("a TLS listener needs a private key"))
    }

    async fn handshake(&self, host: &str, stream: TcpStream) -> io::Result<TlsStream<Socket>> {
        let name = match host.parse::<IpAddr>() {
            Ok(address) => ServerName::from(address),
            Err(_) => ServerName::try_from(host.to_owned()).map_err(io::Error::other)?,
        };
        let connector = TlsConnector::from(Arc::clone(&self.configs.load().client));
        Ok(connector.connect(name, Socket::new(stream)).await.map_err(explain::explain_connect)?.into())
    }
}

impl Configs {
    fn new(
        policy: TlsPolicy,
        algorithms: &TlsAlgorithms,
        identity: TlsIdentity<'_>,
    ) -> Result<Self, TlsError> {
        let unusable = |error: &dyn std::fmt::Display| TlsError::Unusable(error.to_string());
        let provider = Arc::new(CryptoProvider {
            cipher_suites: algorithms.suites.clone(),
            ..aws_lc_rs::default_provider()
        });
        let versions: Vec<_> = algorithms.versions().map(|(_, version)| version).collect();
        let trusted = match identity.truststore {
            [] => Vec::new(),
            pem => certificates("truststore", pem)?,
        };
        if trusted.is_empty() && matches!(policy.client_auth, ClientAuth::Requested | ClientAuth::Required) {
            return Err(TlsError::Certificate("truststore"));
        }

        let verifier = Arc::new(Verifier {
            trusted: TrustStore::new(trusted)?,
            policy,
            algorithms: provider.signature_verification_algorithms,
        });
        let client = ClientConfig::builder_with_provider(Arc::clone(&provider))
            .with_protocol_versions(&versions)
            .map_err(|error| unusable(&error))?
            .dangerous()
            .with_custom_certificate_verifier(verifier.clone());
        if identity.keystore.is_empty() {
            return Ok(Self { server: None, client: Arc::new(client.with_no_client_auth()), verifier });
        }

        let key = PrivateKeyDer::from_pem_slice(identity.keystore).map_err(TlsError::Key)?;
        let chain = certificates("keystore", identity.keystore)?;
        let clients = match policy.client_auth {
            ClientAuth::None => WebPkiClientVerifier::no_client_auth(),
            _ => verifier.clone(),
        };
        let mut server = ServerConfig::builder_with_provider(provider)
            .with_protocol_versions(&versions)
            .map_err(|error| unusable(&error))?
            .with_client_cert_verifier(clients)
            .with_single_cert(chain.clone(), key.clone_key())
            .map_err(|error| unusable(&explain::describe(&error)))?;

        let mut client = client.with_client_auth_cert(chain, key).map_err(|error| unusable(&error))?;
        if policy.client_auth != ClientAuth::None {
            // A resumed session would skip the verification of a certificate that has expired since.
            server.session_storage = Arc::new(tokio_rustls::rustls::server::NoServerSessionStorage {});
            // The peers have the same policy, and the operator would hold a cache of 15 KB for each cluster.
            client.resumption = tokio_rustls::rustls::client::Resumption::disabled();
        }

        Ok(Self { server: Some(Arc::new(server)), client: Arc::new(client), verifier })
    }
}

fn certificates(what: &'static str, pem: &[u8]) -> Result<Vec<CertificateDer<'static>>, TlsError> {
    let certificates: Result<Vec<_>, _> = CertificateDer::pem_slice_iter(pem).collect();
    certificates.ok().filter(|certificates| !certificates.is_empty()).ok_or(TlsError::Certificate(what))
}

/// The incoming direction.
#[derive(Debug)]
pub(super) struct TlsReader(Reading);

#[derive(Debug)]
enum Reading {
    /// `None` once it has failed.
    Handshake(Option<Handshake>),
    Open(OpenReader),
}

#[derive(Debug)]
struct OpenReader {
    half: ReadHalf<TlsStream<Socket>>,
    /// That of a client.
    certificate: Option<CertificateDer<'static>>,
    low_water: Arc<LowWater>,
    /// For the next read.
    expected_bytes: usize,
    /// How long a read waits for them before it takes fewer.
    wait_max: Duration,
}

impl OpenReader {
    fn split(
        stream: TlsStream<Socket>,
        certificate: Option<CertificateDer<'static>>,
    ) -> (Self, WriteHalf<TlsStream<Socket>>) {
        let low_water = Arc::clone(&stream.get_ref().0.low_water);
        let (half, writer) = tokio::io::split(stream);
        (Self { half, certificate, low_water, expected_bytes: 0, wait_max: low_water::WAIT_MAX }, writer)
    }

    async fn read(&mut self, buffer: &mut BytesMut) -> io::Result<usize> {
        let expected_bytes = std::mem::take(&mut self.expected_bytes);
        let low_water = &self.low_water;
        let mut raised = None;
        let wait_max = self.wait_max;
        let mut timer = None;
        let mut read = std::pin::pin!(self.half.read_buf(buffer));
        std::future::poll_fn(|context| {
            // Lowered before the read, so that whatever arrives after that is reported.
            drop(raised.take());
            let polled = read.as_mut().poll(context);
            raised = polled.is_pending().then(|| low_water.raise(expected_bytes)).flatten();
            raised.take_if(|_| {
                timer.get_or_insert_with(|| Box::pin(sleep(wait_max))).as_mut().poll(context).is_ready()
            });
            polled
        })
        .await
    }
}

struct Handshake {
    accept: Box<FallibleAccept<Socket>>,
    deadline: Instant,
    writer: oneshot::Sender<WriteHalf<TlsStream<Socket>>>,
}

impl std::fmt::Debug for Handshake {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Handshake").finish_non_exhaustive()
    }
}

impl TlsReader {
    pub(super) fn peer_certificate(&self) -> Option<&[u8]> {
        match &self.0 {
            Reading::Open(reader) => reader.certificate.as_deref(),
            Reading::Handshake(_) => None,
        }
    }

    /// As [`ConnReader::expect_bytes`](crate::ConnReader::expect_bytes).
    pub(super) fn expect_bytes(&mut self, count: usize) {
        if let Reading::Open(reader) = &mut self.0 {
            reader.expected_bytes = count;
        }
    }

    /// As [`ConnReader::read`](crate::ConnReader::read).
    pub(super) async fn read(&mut self, buffer: &mut BytesMut) -> io::Result<usize> {
        self.handshake().await?;
        let Reading::Open(reader) = &mut self.0 else { unreachable!("the handshake has succeeded") };
        match reader.read(buffer).await {
            // Frames carry their length, so a missing `close_notify` cannot hide a truncation.
            Err(error) if error.kind() == io::ErrorKind::UnexpectedEof => Ok(0),
            read => read.map_err(explain),
        }
    }

    /// As [`ConnReader::handshake`](crate::ConnReader::handshake).
    pub(super) async fn handshake(&mut self) -> io::Result<()> {
        match self.0 {
            Reading::Open(..) => Ok(()),
            // Unboxed, its kilobytes would be part of every read of every connection.
            Reading::Handshake(_) => Box::pin(self.complete_handshake()).await,
        }
    }

    async fn complete_handshake(&mut self) -> io::Result<()> {
        let Reading::Handshake(slot) = &mut self.0 else { return Ok(()) };
        let failed = || io::Error::other("the TLS handshake has failed");
        let handshake = slot.as_mut().ok_or_else(failed)?;
        let outcome = timeout_at(handshake.deadline, &mut handshake.accept).await;
        let handshake = slot.take().ok_or_else(failed)?;
        let too_slow = |_| io::Error::new(io::ErrorKind::TimedOut, "the TLS handshake takes too long");
        let stream = match outcome.map_err(too_slow)? {
            Ok(stream) => stream,
            Err((error, socket)) => {
                socket.close_gracefully(handshake.deadline).await;
                return Err(explain(error));
            }
        };

        let certificate = stream.get_ref().1.peer_certificates().and_then(<[_]>::first).cloned();
        let (reader, writer) = OpenReader::split(stream.into(), certificate);
        // The writer may have been dropped.
        drop(handshake.writer.send(writer));
        self.0 = Reading::Open(reader);
        Ok(())
    }
}

/// The outgoing direction.
#[derive(Debug)]
pub(super) struct TlsWriter(Writing);

#[derive(Debug)]
enum Writing {
    Handshake(oneshot::Receiver<WriteHalf<TlsStream<Socket>>>),
    Open(WriteHalf<TlsStream<Socket>>),
}

impl TlsWriter {
    /// Sends the buffers in order, and flushes if `is_last`.
    pub(super) async fn send(&mut self, mut slices: &mut [io::IoSlice<'_>], is_last: bool) -> io::Result<()> {
        if let Writing::Handshake(writer) = &mut self.0 {
            let writer = writer.await.map_err(|_| io::Error::other("the TLS handshake has failed"))?;
            self.0 = Writing::Open(writer);
        }
        let Writing::Open(writer) = &mut self.0 else { unreachable!("it was opened above") };
        while !slices.is_empty() {
            let sent = writer.write_vectored(slices).await.map_err(explain)?;
            io::IoSlice::advance_slices(&mut slices, sent);
        }
        if is_last { writer.flush().await.map_err(explain) } else { Ok(()) }
    }
}

#[cfg(test)]
mod tests;
