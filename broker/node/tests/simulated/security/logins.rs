//! The order, limits and lifetime of SASL logins.

use env::Env;
use security::sasl::{ClientExchange, ClientStep};
use wire::{MetadataRequest, SaslAuthenticateRequest, SaslHandshakeRequest};

use super::*;
use crate::socket::Socket;

impl Socket {
    pub(super) async fn open(cluster: &Cluster<'_>) -> Self {
        Self::connect(&cluster.env, BROKER, 9092).await
    }

    pub(super) async fn handshake(&mut self, mechanism: &str, version: i16) -> ErrorCode {
        ErrorCode::from_code(
            self.request(&SaslHandshakeRequest { mechanism: mechanism.to_owned() }, version)
                .await
                .unwrap()
                .error_code,
        )
    }

    pub(super) async fn plain(&mut self, user: &str) -> wire::SaslAuthenticateResponse {
        assert_eq!(self.handshake("PLAIN", 1).await, ErrorCode::None);
        self.request(&SaslAuthenticateRequest { auth_bytes: format!("\0{user}\0{user}").into() }, 1)
            .await
            .unwrap()
    }

    async fn is_served(&mut self) -> bool {
        self.request(&MetadataRequest::default(), 4).await.is_some()
    }
}

#[test]
fn nothing_but_api_versions_is_served_before_the_login() {
    with_cluster(
        |_| {},
        async |cluster| {
            assert!(!Socket::open(cluster).await.is_served().await);

            let mut socket = Socket::open(cluster).await;
            assert!(socket.request(&wire::ApiVersionsRequest::default(), 0).await.is_some());
            assert!(socket.request(&wire::ApiVersionsRequest::default(), 0).await.is_none());

            let mut socket = Socket::open(cluster).await;
            socket.handshake("PLAIN", 1).await;
            assert!(!socket.is_served().await);

            let mut socket = Socket::open(cluster).await;
            assert_eq!(socket.handshake("GSSAPI", 1).await, ErrorCode::UnsupportedSaslMechanism);
            assert!(!socket.is_served().await);

            let error = client(&cluster.env, None).refresh().await.unwrap_err().to_string();
            assert!(
                error.contains("requires a SASL login") && error.contains("SCRAM-SHA-256 or PLAIN"),
                "{error}"
            );
        },
    );
}

#[test]
fn a_failed_login_is_delayed_and_ends_the_connection() {
    with_cluster(
        |_| {},
        async |cluster| {
            let mut socket = Socket::open(cluster).await;
            let started = cluster.env.now();
            assert_eq!(socket.plain("nobody").await.error_code, ErrorCode::SaslAuthenticationFailed.code());
            assert!(cluster.env.now().saturating_since(started) >= SECOND / 10);
            assert!(!socket.is_served().await);
            let wrong =
                Sasl::Scram { mechanism: MECHANISM, user: "shop".to_owned(), password: "guess".into() };
            let error = client(&cluster.env, Some(wrong)).refresh().await.unwrap_err().to_string();
            assert!(error.ends_with("Invalid username or password"), "{error}");
        },
    );
}

/// kafka-python discards a response that it reads together with the end of the stream.
#[test]
fn a_refused_client_has_a_second_to_read_the_refusal_and_counts_as_unauthenticated() {
    with_cluster(
        |_| {},
        async |cluster| {
            let tenths_until_closed = async |mut socket: Socket| {
                let started = cluster.env.now();
                assert!(!socket.is_served().await);
                cluster.env.now().saturating_since(started).as_millis() / 100
            };
            let refused = async || {
                let mut socket = Socket::open(cluster).await;
                assert_eq!(
                    socket.plain("nobody").await.error_code,
                    ErrorCode::SaslAuthenticationFailed.code()
                );
                socket
            };
            assert!((9..=10).contains(&tenths_until_closed(refused().await).await));

            let mut socket = Socket::open(cluster).await;
            assert_eq!(socket.handshake("GSSAPI", 1).await, ErrorCode::UnsupportedSaslMechanism);
            assert!((9..=10).contains(&tenths_until_closed(socket).await));

            let mut socket = Socket::open(cluster).await;
            socket.handshake("PLAIN", 0).await;
            assert_eq!(tenths_until_closed(socket).await, 1, "without a response, only the delay applies");

            let oldest = refused().await;
            let mut newer = Vec::new();
            for _ in 0..8 {
                newer.push(Socket::open(cluster).await);
            }
            assert_eq!(tenths_until_closed(oldest).await, 0);
        },
    );
}

#[test]
fn after_handshake_version_0_tokens_have_no_header() {
    with_cluster(
        |_| {},
        async |cluster| {
            let mut socket = Socket::open(cluster).await;
            socket.handshake(MECHANISM.name(), 0).await;
            let (mut exchange, mut token) = ClientExchange::scram(MECHANISM, "shop", &"shop".into(), || 1);
            loop {
                let challenge = socket
                    .exchange([&(token.len() as u32).to_be_bytes(), &token[..]].concat())
                    .await
                    .unwrap();
                let ClientStep::Send(next) = exchange.step(&challenge).unwrap() else { break };
                token = next;
            }
            assert!(socket.is_served().await);
        },
    );
}

#[test]
fn size_time_and_number_of_unauthenticated_connections_are_bounded() {
    with_cluster(
        |_| {},
        async |cluster| {
            let closes_after = async |mut socket: Socket, bytes: Vec<u8>| {
                let started = cluster.env.now();
                assert_eq!(socket.exchange(bytes).await, None);
                cluster.env.now().saturating_since(started).as_secs()
            };
            assert_eq!(
                closes_after(Socket::open(cluster).await, ((512_u32 << 10) + 1).to_be_bytes().into()).await,
                0
            );
            assert!((29..=30).contains(&closes_after(Socket::open(cluster).await, vec![0]).await));

            let mut idle = Vec::new();
            for _ in 0..8 {
                idle.push(Socket::open(cluster).await);
            }
            let shop = cluster.shop().await;
            assert_eq!(closes_after(idle.remove(0), vec![0]).await, 0, "the oldest makes room");
            cluster.world.sleep(60 * SECOND).await;
            let large = super::super::produce_of(model::TimestampMs(1), &[0; 600 << 10]);
            shop.request_at(&large, PRODUCE_VERSION, LIMIT).await.expect("the limits end with the login");
        },
    );
}

#[test]
fn a_session_ends_unless_the_same_principal_renews_it() {
    with_cluster(
        |_| {},
        async |cluster| {
            let renewing = cluster
                .connect(Some(Sasl::Plain { user: "admin".to_owned(), password: "admin".into() }))
                .await
                .unwrap();
            let [mut silent, mut changing] = [Socket::open(cluster).await, Socket::open(cluster).await];
            assert_eq!(silent.plain("shop").await.session_lifetime_ms, PLAIN_LIFETIME.as_millis() as i64);

            changing.plain("shop").await;
            assert_eq!(changing.plain("admin").await.error_code, ErrorCode::SaslAuthenticationFailed.code());
            assert!(silent.is_served().await);

            for _ in 0..35 {
                cluster.world.sleep(SECOND).await;
                assert_eq!(produce(&renewing).await, Ok(ErrorCode::None));
            }
            assert!(!silent.is_served().await);
        },
    );
}

#[test]
fn a_token_ends_its_session_even_if_the_client_got_no_session_lifetime() {
    with_cluster(
        |_| {},
        async |cluster| {
            let claims = [("sub".to_owned(), "shop".into())].into_iter().collect();
            let token = security::oauth::unsecured_token(claims, cluster.env.wall_clock(), 20 * SECOND);
            let mut socket = Socket::open(cluster).await;
            socket.handshake("OAUTHBEARER", 1).await;

            let auth_bytes = ClientExchange::bearer(&token, &Default::default()).1.into();
            assert_eq!(
                socket.request(&SaslAuthenticateRequest { auth_bytes }, 0).await.unwrap().error_code,
                0
            );
            assert!(socket.is_served().await);

            cluster.world.sleep(21 * SECOND).await;
            assert!(!socket.is_served().await);
        },
    );
}

#[test]
fn a_token_with_an_unknown_key_waits_once_for_a_provider_that_is_down() {
    let verify_signatures = |config: &mut NodeConfig| {
        let listener = config.security.listeners.values_mut().next().unwrap();
        Arc::get_mut(listener).unwrap().sasl.oauth.as_mut().unwrap().is_unsecured = false;
    };
    with_cluster(verify_signatures, async |cluster| {
        // The header is {"alg":"ES256","kid":"new"}.
        let token = "eyJhbGciOiJFUzI1NiIsImtpZCI6Im5ldyJ9.e30.c2ln".into();
        let mut socket = Socket::open(cluster).await;
        socket.handshake("OAUTHBEARER", 1).await;

        let started = cluster.env.now();
        let auth_bytes = ClientExchange::bearer(&token, &Default::default()).1.into();
        let response = socket.request(&SaslAuthenticateRequest { auth_bytes }, 1).await.unwrap();
        assert_eq!(response.auth_bytes, r#"{"status":"invalid_token"}"#);
        assert_eq!(cluster.env.now().saturating_since(started).as_secs(), 3);
    });
}

#[test]
fn a_new_password_keeps_a_users_sessions_and_its_deletion_ends_them() {
    with_cluster(
        |_| {},
        async |cluster| {
            let shop = cluster.shop().await;
            let idle = cluster.shop().await;
            cluster
                .change_user(ScramChange::Set {
                    mechanism: MECHANISM,
                    password: "new".into(),
                    iterations: 4096,
                })
                .await;
            assert!(produce(&shop).await.is_ok());
            assert!(matches!(
                cluster.connect(Some(scram("shop"))).await,
                Err(ClientError::Authentication { .. })
            ));

            cluster.change_user(ScramChange::Delete(MECHANISM)).await;
            assert!(matches!(produce(&shop).await, Err(ClientError::Closed { .. })));
            cluster
                .change_user(ScramChange::Set {
                    mechanism: MECHANISM,
                    password: "other".into(),
                    iterations: 4096,
                })
                .await;
            assert!(produce(&idle).await.is_err(), "the name is now another user's");
        },
    );
}
