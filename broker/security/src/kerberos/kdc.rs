//! A client's two exchanges with a KDC: the login with a keytab (AS), and the request for a service's ticket (TGS).

use der::Decode;
use model::TimestampMs;

use super::crypto::{Key, Usage};
use super::messages::{
    self, Encrypted, ErrorReply, KeyHint, Kind, Name, PreAuthentication, Reply, ReplyPart, Request,
    RequestBody, Text, Timestamp, Typed, VERSION,
};
use super::{EncryptionType, Keytab, Krb5Conf, PrincipalName, Random, Ticket};

const PA_TGS_REQUEST: i32 = 1;
const PA_ENCRYPTED_TIMESTAMP: i32 = 2;
const PA_KEY_HINTS: i32 = 19;
const PREAUTHENTICATION_REQUIRED: i32 = 25;

/// A request for one ticket.
pub struct KdcRequest {
    client: PrincipalName,
    service: PrincipalName,
    nonce: i64,
    types: Vec<EncryptionType>,
    proof: Proof,
    message: Vec<u8>,
}

enum Proof {
    /// The client's keys with their versions, the newest first, and which of them encrypted the timestamp.
    Keys(Vec<(u32, Key)>, Option<usize>),
    SessionKey(Key),
}

/// What follows a KDC's response.
#[derive(Debug)]
pub enum KdcOutcome {
    /// The request now has a pre-authentication, and must be sent again.
    SendAgain,
    /// The ticket.
    Issued(Ticket),
}

/// Why there is no ticket. Each text names the cause and what to do.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum KdcError {
    /// Another KDC, or a later attempt, may succeed.
    #[error("{0}")]
    Unavailable(String),
    /// Repeating the attempt may lock the account.
    #[error("{0}")]
    WrongKey(String),
    /// Any other cause.
    #[error("{0}")]
    Refused(String),
}

fn nonce(random: Random<'_>) -> i64 {
    (random() >> 33) as i64
}

impl KdcRequest {
    /// Requests a ticket-granting ticket.
    ///
    /// # Errors
    /// The keytab has no AES key for the client.
    pub fn login(client: &PrincipalName, keytab: &Keytab, random: Random<'_>) -> Result<Self, String> {
        keytab.require(client)?;
        let keys = keytab.entries_of(client).filter_map(|entry| Some((entry.version, entry.key.clone()?)));
        let mut request = Self {
            client: client.clone(),
            service: PrincipalName::ticket_granting(&client.realm, &client.realm),
            nonce: nonce(random),
            types: EncryptionType::AES.to_vec(),
            proof: Proof::Keys(keys.collect(), None),
            message: Vec::new(),
        };
        request.encode(Kind::AsRequest, None);
        Ok(request)
    }

    /// Requests a ticket for `service`, with a ticket-granting ticket for its realm.
    pub fn service(
        granting: &Ticket,
        service: &PrincipalName,
        conf: &Krb5Conf,
        now: TimestampMs,
        random: Random<'_>,
    ) -> Self {
        let mut request = Self {
            client: granting.client.clone(),
            service: service.clone(),
            nonce: nonce(random),
            // ApacheDS refuses a request with a type that it does not know.
            types: conf.service_ticket_types(),
            proof: Proof::SessionKey(granting.key.clone()),
            message: Vec::new(),
        };

        let checksum = granting.key.checksum(Usage::TgsChecksum, &[&messages::encode(&request.body())]);
        let checksum =
            Typed { kind: granting.key.kind().checksum_type(), value: messages::octets(&checksum) };
        let authenticator = granting.authenticator(checksum, now, random);
        let proof = granting.present(&authenticator, Usage::TgsAuthenticator, random);
        request.encode(Kind::TgsRequest, Some((PA_TGS_REQUEST, proof)));
        request
    }

    /// The realm whose KDC must receive it.
    pub fn realm(&self) -> &str {
        &self.service.realm
    }

    /// What to send.
    pub fn message(&self) -> &[u8] {
        &self.message
    }

    fn body(&self) -> RequestBody {
        let mut types = self.types.clone();
        if let Proof::Keys(keys, _) = &self.proof {
            // The KDC encrypts with the first type that it has. The others remain possible for the session key.
            types.sort_by_key(|kind| {
                !keys.iter().any(|(version, key)| *version == keys[0].0 && key.kind() == *kind)
            });
        }
        RequestBody {
            options: messages::flags(0),
            client: matches!(self.proof, Proof::Keys(..)).then(|| Name::from_principal(&self.client)),
            realm: Text(self.service.realm.clone()),
            service: Name::from_principal(&self.service),
            // The longest lifetime that the KDC grants.
            until: messages::time(TimestampMs(0)),
            nonce: self.nonce,
            types: types.into_iter().map(|kind| kind.0).collect(),
        }
    }

    fn encode(&mut self, kind: Kind, proof: Option<(i32, Vec<u8>)>) {
        let pre_authentication =
            proof.map(|(kind, value)| vec![PreAuthentication { kind, value: messages::octets(&value) }]);
        self.message = kind.encode(&Request {
            version: VERSION,
            kind: kind as i32,
            pre_authentication,
            body: self.body(),
        });
    }

    /// Evaluates the KDC's response. It returns [`KdcOutcome::SendAgain`] at most once.
    ///
    /// # Errors
    /// Why there is no ticket.
    pub fn receive(
        &mut self,
        response: &[u8],
        now: TimestampMs,
        random: Random<'_>,
    ) -> Result<KdcOutcome, KdcError> {
        let Some(error) = Kind::Error.decode::<ErrorReply>(response) else {
            return self.open(response).map(KdcOutcome::Issued);
        };
        let (PREAUTHENTICATION_REQUIRED, Proof::Keys(keys, used @ None)) = (error.code, &mut self.proof)
        else {
            return Err(self.explain(&error, now));
        };

        let hints = key_hints(&error).unwrap_or_default();
        let index = keys.iter().position(|(_, key)| hints.iter().any(|hint| hint.kind == key.kind().0));
        let key = &keys[*used.insert(index.unwrap_or(0))].1;
        let microseconds = messages::microseconds(now, random);
        let timestamp =
            messages::encode(&Timestamp { time: messages::time(now), microseconds, sequence: None });
        let proof = messages::encode(&Encrypted::seal(key, Usage::Timestamp, &timestamp, random));
        self.encode(Kind::AsRequest, Some((PA_ENCRYPTED_TIMESTAMP, proof)));
        Ok(KdcOutcome::SendAgain)
    }

    fn open(&self, response: &[u8]) -> Result<Ticket, KdcError> {
        let invalid =
            || KdcError::Unavailable("its response is not a valid Kerberos reply to the request".to_owned());
        let reply: Reply =
            Kind::AsReply.decode(response).or_else(|| Kind::TgsReply.decode(response)).ok_or_else(invalid)?;
        let plain = match &self.proof {
            Proof::Keys(keys, _) => (keys.iter().find_map(|(_, key)| reply.part.open(key, Usage::AsReply)))
                .ok_or_else(|| self.wrong_key(keys[0].0))?,
            Proof::SessionKey(key) => reply.part.open(key, Usage::TgsReply).ok_or_else(invalid)?,
        };

        // Some KDCs use the second tag for both.
        let part = Kind::AsReplyPart.decode(&plain).or_else(|| Kind::TgsReplyPart.decode(&plain));
        let part = part.filter(|part: &ReplyPart| part.nonce == self.nonce).ok_or_else(invalid)?;
        let client = reply.client.in_realm(&reply.realm);
        let service = part.service.in_realm(&part.realm);

        if !service.matches(&self.service) {
            return Err(KdcError::Refused(format!(
                "the KDC refers to {service} for {}, and referrals are not followed; map the broker's host to its \
                 realm under [domain_realm] in krb5.conf, or set a link's serviceRealm",
                self.service
            )));
        }

        let key = part.key.key().map_err(KdcError::Refused)?;
        Ok(Ticket { client, service, expires_at: messages::timestamp(part.end), key, sealed: reply.ticket })
    }

    fn wrong_key(&self, version: u32) -> KdcError {
        KdcError::WrongKey(format!(
            "the keytab lacks the current key version of {}: the KDC does not accept its key version {version}; \
             export the keytab again",
            self.client
        ))
    }

    fn explain(&self, error: &ErrorReply, now: TimestampMs) -> KdcError {
        let Self { client, service, .. } = self;
        let subject = if matches!(self.proof, Proof::Keys(..)) { client } else { service };
        let difference = (messages::timestamp(error.time).0 - now.0).abs() / 1000;
        let skew = format!(
            "clock skew: this machine's clock differs from the KDC's by {difference} s; synchronize them"
        );
        KdcError::Refused(match (error.code, &self.proof) {
            (37, _) => skew,
            (24 | 31, Proof::Keys(keys, used)) => return self.wrong_key(keys[used.unwrap_or(0)].0),
            (29, _) => return KdcError::Unavailable("it reports that it is not available".to_owned()),
            (6, _) => format!("unknown principal: the KDC does not know {client}; check its name and realm"),
            (7, _) if service.is_ticket_granting() => {
                format!(
                    "unknown principal: the KDC does not know {service}; check the realms, and the trust between them"
                )
            }
            (7, _) => format!(
                "unknown principal: the KDC does not know {service}; check the service name and realm, connect to the broker by \
                 the host name in its principal, or create this one"
            ),
            (8, _) => format!("several accounts have the principal {subject}; remove it from all but one"),
            (14, _) => format!(
                "the KDC has no AES key for {subject}, and weak encryption types such as RC4 and DES are refused; \
                 enable AES for the account"
            ),
            (1 | 18, _) => {
                format!("the account of {client} is disabled, locked or expired; enable it in the KDC")
            }
            (23, _) => {
                format!("the password of {client} has expired; change it, and export the keytab again")
            }
            (32, _) => format!("the ticket-granting ticket of {client} has expired; log in again"),
            (68, _) => format!(
                "the KDC does not serve realm {}; check the realm and the KDC's address",
                self.realm()
            ),
            (code, _) => {
                let text =
                    error.text.as_ref().map(|text| String::from_utf8_lossy(text.value())).unwrap_or_default();
                let text: String = text.chars().take(200).collect();
                format!(
                    "the KDC refused {client} a ticket for {service} with error {code} {text:?}; see its log"
                )
            }
        })
    }
}

/// The encryption types with which the KDC can verify a timestamp.
fn key_hints(error: &ErrorReply) -> Option<Vec<KeyHint>> {
    let methods = Vec::<PreAuthentication>::from_der(error.data.as_ref()?.as_bytes()).ok()?;
    Vec::from_der(methods.iter().find(|method| method.kind == PA_KEY_HINTS)?.value.as_bytes()).ok()
}
