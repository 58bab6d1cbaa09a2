//! Delegation tokens through brokers that forward to the controller, and across restarts.

use client::DelegationToken;
use security::delegation::TokenKey;
use wire::{CreateDelegationTokenRequest, DescribeDelegationTokenRequest};

use super::restarts::{is_served, with_quorum};
use super::*;

const SWEEP_INTERVAL: Duration = Duration::from_secs(60);

fn enable(config: &mut NodeConfig) {
    config.security.token_key = TokenKey::new("key");
    let interval = SWEEP_INTERVAL.as_millis().to_string();
    config.static_config.insert("delegation.token.expiry.check.interval.ms".to_owned(), interval);
}

fn login(token: &DelegationToken) -> Option<Sasl> {
    Some(Sasl::DelegationToken { mechanism: MECHANISM, token_id: token.id.clone(), hmac: token.hmac.clone() })
}

fn code<T>(result: Result<T, ClientError>) -> Option<ErrorCode> {
    result.err()?.code()
}

async fn create(client: &Client<SimEnv>, max_lifetime: Option<Duration>) -> DelegationToken {
    let token = client.create_delegation_token(None, &[], max_lifetime).await.unwrap();
    env::Env::sleep(client.env(), SECOND).await;
    token
}

async fn ids(client: &Client<SimEnv>) -> Vec<String> {
    client.describe_delegation_tokens(None).await.unwrap().into_iter().map(|token| token.id).collect()
}

#[test]
fn a_token_has_its_owners_rights_except_those_on_tokens() {
    with_cluster(enable, async |cluster| {
        let token = create(&client(&cluster.env, Some(scram("shop"))), None).await;
        assert!(!format!("{token:?}").contains(token.hmac.expose()));
        let session = cluster.connect(login(&token)).await.unwrap();
        assert_eq!(produce(&session).await, Ok(ErrorCode::TopicAuthorizationFailed));
        cluster.grant(&[allow(Operation::Write, ResourceType::Topic, TOPIC)]).await;
        assert_eq!(produce(&session).await, Ok(ErrorCode::None));

        let token = create(&cluster.admin, None).await;
        let super_user = client(&cluster.env, login(&token));
        let codes = [
            code(super_user.create_delegation_token(None, &[], None).await),
            code(super_user.describe_delegation_tokens(None).await),
            code(super_user.renew_delegation_token(&token.hmac, None).await),
            code(super_user.expire_delegation_token(&token.hmac, None).await),
        ];
        assert_eq!(codes, [Some(ErrorCode::DelegationTokenRequestNotAllowed); 4]);
        let for_node = cluster.admin.create_delegation_token(Some(&Principal::node()), &[], None).await;
        assert_eq!(code(for_node), Some(ErrorCode::InvalidPrincipalType));
    });
}

#[test]
fn the_tokens_of_others_need_acls() {
    with_cluster(enable, async |cluster| {
        let shop = client(&cluster.env, Some(scram("shop")));
        let both = [create(&cluster.admin, None).await.id, create(&cluster.admin, None).await.id];
        assert!(ids(&shop).await.is_empty());
        cluster.grant(&[allow(Operation::Describe, ResourceType::DelegationToken, &both[0])]).await;
        assert_eq!(ids(&shop).await, both[..1]);
        cluster.grant(&[allow(Operation::DescribeTokens, ResourceType::User, "User:admin")]).await;
        assert_eq!(ids(&shop).await, both);

        cluster.grant(&[allow(Operation::CreateTokens, ResourceType::User, "User:job")]).await;
        let create_for =
            async |name| shop.create_delegation_token(Some(&Principal::user(name)), &[], None).await;
        assert_eq!(code(create_for("admin").await), Some(ErrorCode::DelegationTokenAuthorizationFailed));
        let token = create_for("job").await.unwrap();
        assert_eq!((token.owner.name(), token.requester.name()), ("job", "shop"));
    });
}

#[test]
fn every_version_is_forwarded() {
    with_cluster(enable, async |cluster| {
        let shop = cluster.shop().await;
        for version in 1..=3 {
            let created =
                shop.request_at(&CreateDelegationTokenRequest::default(), version, LIMIT).await.unwrap();
            cluster.world.sleep(SECOND).await;
            let described = shop
                .request_at(&DescribeDelegationTokenRequest { owners: None }, version, LIMIT)
                .await
                .unwrap();
            assert!(described.tokens.iter().any(|token| token.hmac == created.hmac), "{version}");
        }
    });
}

#[test]
fn a_session_lasts_as_long_as_its_token() {
    with_cluster(enable, async |cluster| {
        let admin = &cluster.admin;
        let renewed = create(admin, None).await;
        let shortened = create(admin, None).await;
        let removed = create(admin, None).await;
        let short = create(admin, Some(10 * SECOND)).await;
        admin.renew_delegation_token(&renewed.hmac, Some(10 * SECOND)).await.unwrap();
        cluster.world.sleep(SECOND).await;
        let mut sessions = Vec::new();
        for token in [&renewed, &shortened, &removed, &short] {
            sessions.push(cluster.connect(login(token)).await.unwrap());
        }
        let served = || futures::future::join_all(sessions.iter().map(is_served));
        admin.renew_delegation_token(&renewed.hmac, None).await.unwrap();
        admin.expire_delegation_token(&shortened.hmac, Some(5 * SECOND)).await.unwrap();
        admin.expire_delegation_token(&removed.hmac, None).await.unwrap();
        cluster.world.sleep(SECOND).await;
        assert_eq!(served().await, [true, true, false, true]);
        cluster.world.sleep(10 * SECOND).await;
        assert_eq!(served().await, [true, false, false, false]);

        assert_eq!(ids(admin).await.len(), 3, "before the sweep");
        assert!(
            cluster.connect(login(&short)).await.err().unwrap().to_string().contains("has expired; create")
        );
        cluster.world.sleep(SWEEP_INTERVAL).await;
        assert_eq!(ids(admin).await, [renewed.id]);
    });
}

#[test]
fn a_rolling_restart_brings_the_key() {
    with_cluster(
        |_| {},
        async |cluster| {
            let restart = async |node: i32| {
                let host = cluster.world.host(&format!("node-{node}"));
                let mut config = config(node);
                host.kill();
                enable(&mut config);
                start_with(&host, config);
                cluster.world.sleep(20 * SECOND).await;
            };

            let disabled = Some(ErrorCode::DelegationTokenAuthDisabled);
            assert_eq!(code(cluster.admin.describe_delegation_tokens(None).await), disabled);
            restart(3).await;
            assert_eq!(code(cluster.admin.create_delegation_token(None, &[], None).await), disabled);

            restart(1).await;
            let token = create(&cluster.admin, None).await;
            let refusal = cluster.connect(login(&token)).await.err().unwrap();
            assert!(refusal.to_string().contains("not enabled on this node"), "{refusal}");

            restart(2).await;
            assert!(is_served(&cluster.connect(login(&token)).await.unwrap()).await);
        },
    );
}

#[test]
fn tokens_survive_failovers_and_a_restart_from_snapshots() {
    with_quorum(async |quorum| {
        let configure = |config: &mut NodeConfig| {
            enable(config);
            config.metadata_snapshot.record_bytes_max = 1;
        };
        quorum.start_changed(&[1, 2, 3], "admin", configure).await;

        let admin = quorum.admin("admin");
        let kept = create(&admin, None).await;
        let removed = create(&admin, None).await;
        create(&admin, Some(30 * SECOND)).await;
        admin.expire_delegation_token(&removed.hmac, None).await.unwrap();

        let mut expiry = kept.expires;
        // One of them is the active controller when it is killed.
        for nodes in [&[1][..], &[2], &[3], &[1, 2, 3]] {
            quorum.kill(nodes);
            quorum.world.sleep(10 * SECOND).await;
            quorum.start_changed(nodes, "admin", configure).await;
            assert_eq!(admin.describe_delegation_tokens(None).await.unwrap()[0].expires, expiry);
            expiry = admin.renew_delegation_token(&kept.hmac, None).await.unwrap();
            for (token, is_valid) in [(&kept, true), (&removed, false)] {
                let config = ConnectionConfig { sasl: login(token), ..Default::default() };
                assert_eq!(Connection::connect(&quorum.env, "node-1", 9092, &config).await.is_ok(), is_valid);
            }
        }

        quorum.world.sleep(SWEEP_INTERVAL).await;
        assert_eq!(ids(&admin).await, [kept.id]);
    });
}
