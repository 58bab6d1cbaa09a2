//! Logins with Kerberos tickets.

use env::Env;
use model::TimestampMs;
use security::kerberos::issuer::Issuer;
use security::kerberos::{
    Acceptor, AcceptorSettings, EncryptionType, Initiator, Keytab, NameRules, PrincipalName, Ticket,
};
use wire::{MetadataRequest, SaslAuthenticateRequest};

use super::*;
use crate::socket::Socket;

fn issuer() -> Issuer {
    Issuer::new(PrincipalName::service("kafka", BROKER, "A"), EncryptionType(20), &mut || 1)
}

fn ticket(user: &str, authorization_bytes: usize) -> Ticket {
    let mut issuer = issuer();
    issuer.authorization_bytes = authorization_bytes;
    let client = PrincipalName::parse(user, Some("A")).unwrap();
    issuer.issue(&client, TimestampMs(0)..TimestampMs(i64::MAX), &mut || 2)
}

/// The nodes log in to each other with Kerberos too, and every session must be renewed.
fn enable(config: &mut NodeConfig) {
    let rules = NameRules::parse("RULE:[1:$1]/L").unwrap();
    let settings =
        AcceptorSettings { service: "kafka".into(), principal: None, rules, conf: Default::default() };
    let acceptor = Acceptor::new(settings, Default::default());
    acceptor.set_keytab(Keytab::parse(&Issuer::keytab(&[&issuer()])).unwrap()).unwrap();

    let listener = Arc::get_mut(config.security.listeners.values_mut().next().unwrap()).unwrap();
    listener.sasl.mechanisms.push(Mechanism::Gssapi);
    listener.sasl.kerberos = Some(Arc::new(acceptor));
    listener.session_lifetimes.insert(Mechanism::Gssapi, 5 * SECOND);
    config.security.broker_login = Some(Sasl::Gssapi(Arc::new(ticket("Admin", 0))));
    config.security.controller_login = config.security.broker_login.clone();

    // The share of a broker with 64 MiB.
    config.memory.login_request_bytes = 512 << 10;
}

#[test]
fn the_largest_tickets_log_in_together_and_renew_their_sessions() {
    with_cluster(enable, async |cluster| {
        let session = async |(user, bytes)| {
            let sasl = Some(Sasl::Gssapi(Arc::new(ticket(user, bytes))));
            let config = ConnectionConfig { sasl, ..Default::default() };
            let connection = Connection::connect(&cluster.env, BROKER, 9092, &config).await.unwrap();
            cluster.world.sleep(6 * SECOND).await;
            let request = MetadataRequest { topics: None, ..Default::default() };
            !connection.request_at(&request, 4, LIMIT).await.unwrap().topics.is_empty()
        };
        let users = [("ADMIN", 65_535), ("admin", 65_535), ("admin", 48_000), ("stranger", 48_000)];
        assert_eq!(futures::future::join_all(users.map(session)).await, [true, true, true, false]);
    });
}

#[test]
fn a_replay_is_closed_without_an_error_and_clock_skew_is_named() {
    with_cluster(enable, async |cluster| {
        let token = |now| Initiator::start(&ticket("shop", 0), now, &mut || cluster.env.random_u64()).1;
        let present = async |token: &[u8]| {
            let mut socket = Socket::open(cluster).await;
            assert_eq!(socket.handshake("GSSAPI", 1).await, ErrorCode::None);
            let response =
                socket.request(&SaslAuthenticateRequest { auth_bytes: token.to_vec().into() }, 1).await;
            assert!(socket.request(&MetadataRequest::default(), 4).await.is_none());
            response
        };

        let now = cluster.env.wall_clock();
        let first = token(now);
        assert_eq!(present(&first).await.unwrap().error_code, 0);
        assert!(present(&first).await.is_none());

        let late = present(&token(TimestampMs(now.0 - 600_000))).await.unwrap();
        assert!(late.error_message.unwrap().contains("clock skew"));
    });
}

#[test]
fn after_the_first_handshake_version_the_last_token_has_no_response() {
    with_cluster(enable, async |cluster| {
        let framed = |token: &[u8]| [&(token.len() as u32).to_be_bytes(), token].concat();
        let mut socket = Socket::open(cluster).await;
        assert_eq!(socket.handshake("GSSAPI", 0).await, ErrorCode::None);
        let (initiator, token) = Initiator::start(&ticket("shop", 0), cluster.env.wall_clock(), &mut || 3);
        let offer = socket.exchange(framed(&token)).await.unwrap();
        socket.send(framed(&initiator.finish(&offer).unwrap())).await.unwrap();
        assert_eq!(socket.request(&MetadataRequest::default(), 4).await.unwrap().brokers.len(), 2);
    });
}
