//! The broker's side of GSSAPI.

use std::sync::{PoisonError, RwLock};

use model::TimestampMs;

use super::crypto::{Key, Usage};
use super::gss::{self, Context, Side};
use super::keytab::Entry;
use super::messages::{
    self, ApReply, ApRequest, Authenticator, Encrypted, Kind, SealedTicket, TicketPart, Timestamp, VERSION,
};
use super::{
    EncryptionType, Keytab, Krb5Conf, MESSAGE_BYTES_MAX, NameRules, PrincipalName, Random, ReplayCache,
};

/// The flag of a postdated ticket that the KDC has not validated, in the first byte.
const INVALID_FLAG: u8 = 1;

/// Whom a listener admits.
#[derive(Clone, Debug)]
pub struct AcceptorSettings {
    /// Tickets for every principal of the keytab with this service name are accepted.
    pub service: String,
    /// The JAAS entry's principal, unless it is `*`. It restricts the realm, and its keys also serve hosts that the keytab
    /// lacks, because the names of one Active Directory account share their keys. It may name that account.
    pub principal: Option<PrincipalName>,
    /// `sasl.kerberos.principal.to.local.rules`.
    pub rules: NameRules,
    /// The default realm, the clock skew and the permitted encryption types.
    pub conf: Krb5Conf,
}

/// Verifies the tickets of a listener's clients.
#[derive(Debug)]
pub struct Acceptor {
    settings: AcceptorSettings,
    keytab: RwLock<Keytab>,
    replays: ReplayCache,
}

/// Why a login failed. It contains no secret.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct KerberosLoginError {
    /// The cause, and what to do.
    pub reason: String,
    /// Whether another attempt may succeed. Clients retry only if the connection is closed without an error.
    pub is_retriable: bool,
}

impl<T: Into<String>> From<T> for KerberosLoginError {
    fn from(reason: T) -> Self {
        Self { reason: reason.into(), is_retriable: false }
    }
}

/// A login whose ticket is verified.
#[derive(Debug)]
pub(crate) struct Negotiation {
    context: Context,
    user: String,
    has_offered: bool,
}

/// The result of a client's token.
#[derive(Debug)]
pub(crate) enum Progress {
    Challenge(Vec<u8>, Box<Negotiation>),
    Authenticated(String),
}

const MALFORMED: &str =
    "the GSSAPI token is not a valid Kerberos 5 request; SPNEGO and NTLM are not supported";

impl Acceptor {
    /// It refuses every ticket until it has a keytab.
    pub fn new(settings: AcceptorSettings, replays: ReplayCache) -> Self {
        Self { settings, keytab: RwLock::default(), replays }
    }

    /// Replaces the keys, and returns whether they changed.
    ///
    /// # Errors
    /// The keytab has no key that this listener could use; the previous keys stay.
    pub fn set_keytab(&self, mut keytab: Keytab) -> Result<bool, String> {
        match &self.settings.principal {
            Some(principal) => keytab.require(principal)?,
            None => {
                keytab.require_any(&format!("{}/<host>", self.settings.service), |name| self.serves(name))?
            }
        }
        keytab.entries.retain(|entry| self.serves(&entry.principal));
        let mut current = self.keytab.write().unwrap_or_else(PoisonError::into_inner);
        Ok(std::mem::replace(&mut *current, keytab) != *current)
    }

    fn serves(&self, name: &PrincipalName) -> bool {
        let is_host_of = |service: &str| name.components.len() == 2 && name.primary() == service;
        let Some(own) = &self.settings.principal else { return is_host_of(&self.settings.service) };

        let is_own_service = is_host_of(&self.settings.service) || is_host_of(own.primary());
        own.matches(name) || (is_own_service && name.realm == own.realm)
    }

    /// Evaluates a client's first token.
    pub(crate) fn accept(
        &self,
        token: &[u8],
        now: TimestampMs,
        random: Random<'_>,
    ) -> Result<Progress, KerberosLoginError> {
        if token.len() > MESSAGE_BYTES_MAX {
            return Err(format!("the Kerberos ticket is larger than {MESSAGE_BYTES_MAX} bytes").into());
        }

        let request = gss::unframe(gss::AP_REQUEST, token)
            .and_then(|message| Kind::ApRequest.decode::<ApRequest>(message))
            .filter(|request| (request.version, request.kind) == (VERSION, Kind::ApRequest as i32))
            .ok_or(MALFORMED)?;
        let sealed = Kind::Ticket.decode::<SealedTicket>(&messages::encode(&request.ticket));
        let ticket = self.open(&sealed.filter(|ticket| ticket.version == VERSION).ok_or(MALFORMED)?)?;
        let client = ticket.client.in_realm(&ticket.realm);
        let session_key = ticket.key.key()?;
        self.check_type(session_key.kind())?;

        let authenticator = (request.authenticator.open(&session_key, Usage::Authenticator))
            .and_then(|plain| Kind::Authenticator.decode::<Authenticator>(&plain))
            .filter(|it| it.version == VERSION && it.client.in_realm(&it.realm) == client)
            .ok_or("the authenticator does not belong to the Kerberos ticket; get a new ticket")?;
        let flags = authenticator.checksum.as_ref().and_then(gss::flags_in).ok_or(MALFORMED)?;
        let key = authenticator.subkey.as_ref().map_or(Ok(session_key.clone()), |key| key.key())?;
        let AcceptorSettings { rules, conf, .. } = &self.settings;
        let time = messages::timestamp(authenticator.time).0 * 1000 + i64::from(authenticator.microseconds);
        self.check_times(&client, &ticket, TimestampMs(time / 1000), now)?;

        let user = rules.apply(&client, conf.default_realm.as_deref().unwrap_or_default())?;
        let oldest_valid = (now.0 - conf.clock_skew_ms()).saturating_mul(1000);
        if !self.replays.admit(&client, request.authenticator.cipher.as_bytes(), time, oldest_valid) {
            let reason =
                format!("the request of {client} is a replay; a client that connects again sends a new one");
            return Err(KerberosLoginError { reason, is_retriable: true });
        }

        let context = Context { key, sequence: authenticator.sequence.unwrap_or(0) as u32 };
        let negotiation = Box::new(Negotiation { context, user, has_offered: false });
        match flags & gss::MUTUAL_FLAG {
            0 => negotiation.step(&[]),
            _ => Ok(Progress::Challenge(reply(&authenticator, &session_key, random), negotiation)),
        }
    }

    fn check_type(&self, kind: EncryptionType) -> Result<(), String> {
        if !EncryptionType::AES.contains(&kind) {
            return Err(format!("the Kerberos ticket uses {}", kind.refusal()));
        }
        if self.settings.conf.permits(kind) {
            Ok(())
        } else {
            Err(format!("the Kerberos ticket uses {kind}, which is not in the broker's permitted_enctypes"))
        }
    }

    fn open(&self, ticket: &SealedTicket) -> Result<TicketPart, String> {
        let name = ticket.service.in_realm(&ticket.realm);
        let kind = EncryptionType(ticket.part.kind);
        let AcceptorSettings { service, principal, .. } = &self.settings;
        if !self.serves(&name) {
            let realm = principal.as_ref().map(|own| format!("@{}", own.realm)).unwrap_or_default();
            return Err(format!(
                "the ticket is for {name}, but this listener serves {service}/<host>{realm}; check the client's \
                 sasl.kerberos.service.name and realm"
            ));
        }

        self.check_type(kind)?;
        let keytab = self.keytab.read().unwrap_or_else(PoisonError::into_inner);
        let is_known = keytab.has_key_for(&name);
        let holder = principal.as_ref().filter(|_| !is_known).unwrap_or(&name);
        let entries: Vec<&Entry> = keytab.entries_of(holder).filter(|entry| entry.kind == kind).collect();

        // As in Java, version 0 matches any, and the newest key is tried if none matches.
        let version = ticket.part.key_version.unwrap_or(0) as u32;
        let exact = entries.iter().find(|entry| version == 0 || [0, version].contains(&entry.version));
        let key = exact.or(entries.first()).and_then(|entry| entry.key.as_ref());
        if let Some(plain) = key.and_then(|key| ticket.part.open(key, Usage::Ticket)) {
            return Ok(Kind::TicketPart.decode(&plain).ok_or(MALFORMED)?);
        }

        Err(match (exact, entries.first()) {
            _ if holder.components.len() == 1 && !keytab.has_key_for(holder) => {
                format!(
                    "the broker's keytab has no key for its account {holder}; correct that name, or add its keys"
                )
            }
            _ if holder.components.len() == 1 => format!(
                "the keys of account {holder} in the broker's keytab do not decrypt the ticket for {name} ({kind}, key \
                 version {version}); check that this account has that service principal name, and export the keytab again"
            ),
            _ if !is_known => format!("the broker's keytab has no key for {name}; add this principal to it"),
            (_, None) => format!("the broker's keytab has no {kind} key for {name}; export all of its keys"),
            (None, Some(Entry { version: newest, .. })) => format!(
                "the ticket for {name} has key version {version}, which the broker's keytab lacks (its newest is \
                 {newest}); {}",
                if version > *newest { "export the keytab again" } else { "get a new ticket" }
            ),
            _ => format!(
                "key version {version} of {name} in the broker's keytab does not decrypt the ticket; export the \
                 keytab again"
            ),
        })
    }

    fn check_times(
        &self,
        client: &PrincipalName,
        ticket: &TicketPart,
        client_time: TimestampMs,
        now: TimestampMs,
    ) -> Result<(), KerberosLoginError> {
        let skew = self.settings.conf.clock_skew_ms();
        let difference = (client_time.0 - now.0).abs();
        if difference > skew {
            return Err(KerberosLoginError::from(format!(
                "clock skew: the clocks of {client} and of the broker differ by {} s, and {} s are allowed; \
                 synchronize them",
                difference / 1000,
                skew / 1000
            )));
        }

        let is_invalid = ticket.flags.raw_bytes().first().is_some_and(|flags| flags & INVALID_FLAG != 0);
        if is_invalid || messages::timestamp(ticket.start.unwrap_or(ticket.authenticated)).0 > now.0 + skew {
            let reason = format!(
                "the ticket of {client} is not yet valid; check for clock skew between KDC and broker"
            );
            return Err(KerberosLoginError { reason, is_retriable: true });
        }

        match now.0 - messages::timestamp(ticket.end).0 {
            age if age > skew => {
                Err(format!("the ticket of {client} expired {} s ago; get a new ticket", age / 1000).into())
            }
            _ => Ok(()),
        }
    }
}

/// Proves the broker's identity to a client that requested mutual authentication.
fn reply(authenticator: &Authenticator, session_key: &Key, random: Random<'_>) -> Vec<u8> {
    let Authenticator { time, microseconds, sequence, .. } = *authenticator;
    let part = Kind::ApReplyPart.encode(&Timestamp { time, microseconds, sequence: sequence.or(Some(0)) });
    let part = Encrypted::seal(session_key, Usage::ApReply, &part, random);
    gss::frame(
        gss::AP_REPLY,
        &Kind::ApReply.encode(&ApReply { version: VERSION, kind: Kind::ApReply as i32, part }),
    )
}

impl Negotiation {
    /// Evaluates a client's later token.
    pub(crate) fn step(mut self: Box<Self>, token: &[u8]) -> Result<Progress, KerberosLoginError> {
        if !self.has_offered && token.is_empty() {
            self.has_offered = true;
            return Ok(Progress::Challenge(self.context.wrap_no_layer(Side::Acceptor), self));
        }
        match self.context.allows_no_layer(Side::Initiator, token).filter(|_| self.has_offered) {
            Some(true) => Ok(Progress::Authenticated(self.user)),
            Some(false) => {
                Err("SASL security layers are not supported; use the quality of protection auth, and TLS"
                    .into())
            }
            None => Err("the GSSAPI token is not signed with the key of this login".into()),
        }
    }
}
