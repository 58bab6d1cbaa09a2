//! The audit log where requests are forwarded, clients disconnect and networks fail. The stage `audit` has the usual cases.

mod outcomes;
mod values;

use parking_lot::Mutex;
use security::audit::{AuditSink, EventClass, LinePriority, SUMMARY_INTERVAL};
use security::delegation::TokenKey;
use serde_json::{Value, json};
use wire::create_topics_request::{CreatableTopic, CreateTopicsRequest};

use super::*;

const CONTROLLER_ID: i32 = 1;
const BROKER_ID: i32 = 2;
/// The values of `status_id`.
const UNKNOWN: i32 = 0;
const SUCCESS: i32 = 1;
const FAILURE: i32 = 2;

/// The events of all nodes.
#[derive(Debug, Default)]
struct Events(Mutex<Vec<Value>>);

impl AuditSink for Events {
    fn write(&self, line: String, _: LinePriority) {
        self.0.lock().push(serde_json::from_str(&line).unwrap());
    }

    fn dropped_count(&self) -> u64 {
        0
    }
}

impl Events {
    fn collect_from(self: &Arc<Self>, config: &mut NodeConfig) {
        config.audit.policy.classes = EventClass::ALL.into();
        config.audit.sink = Some(self.clone());
    }

    /// Removes all events, and returns those of one class.
    fn take(&self, class: EventClass) -> Vec<Value> {
        self.0.lock().drain(..).filter(|event| event["metadata"]["log_name"] == class.name()).collect()
    }

    #[track_caller]
    fn take_exactly<const COUNT: usize>(&self, class: EventClass) -> [Value; COUNT] {
        let events = self.take(class);
        assert_eq!(events.len(), COUNT, "{}", json!(events));
        events.try_into().unwrap()
    }
}

fn with_events(test: impl AsyncFnOnce(&Cluster<'_>, &Events)) {
    with_changed_events(|_| {}, test);
}

fn with_changed_events(change: fn(&mut NodeConfig), test: impl AsyncFnOnce(&Cluster<'_>, &Events)) {
    let events = Arc::new(Events::default());
    let configure = |config: &mut NodeConfig| {
        events.collect_from(config);
        change(config);
    };
    with_cluster(configure, async |cluster| {
        events.0.lock().clear();
        test(cluster, &events).await;
    });
}

async fn as_admin(cluster: &Cluster<'_>) -> Connection<SimEnv> {
    cluster.connect(Some(scram("admin"))).await.unwrap()
}

fn creation(name: &str) -> CreateTopicsRequest {
    let topic = CreatableTopic {
        name: name.to_owned(),
        num_partitions: 1,
        replication_factor: 1,
        ..Default::default()
    };
    CreateTopicsRequest { topics: vec![topic], ..Default::default() }
}

#[test]
fn the_controller_records_a_forwarded_change_with_the_clients_identity() {
    let enable_tokens = |config: &mut NodeConfig| config.security.token_key = TokenKey::new("key");
    with_changed_events(enable_tokens, async |cluster, events| {
        let token = cluster.admin.create_delegation_token(None, &[], None).await.unwrap();
        cluster.world.sleep(SECOND).await;
        let login = Sasl::DelegationToken {
            mechanism: MECHANISM,
            token_id: token.id.clone(),
            hmac: token.hmac.clone(),
        };
        let session = cluster.connect(Some(login)).await.unwrap();

        session
            .request(&CreateTopicsRequest { validate_only: true, ..creation("new") }, LIMIT)
            .await
            .unwrap();
        session.request(&creation("new"), LIMIT).await.unwrap();
        let address = session.request(&wire::DescribeSessionRequest::default(), LIMIT).await.unwrap().host;
        cluster.admin.expire_delegation_token(&token.hmac, None).await.unwrap();
        assert!(!format!("{events:?}").contains(token.hmac.expose()));

        let [issued, created, expired] = events.take_exactly(EventClass::Changes);
        assert_eq!(issued["resources"][0]["name"], token.id);
        assert_eq!(expired["resources"][0]["name"], token.id);

        let actor = json!({"user": {"name": "User:admin"}, "app_name": "ottla", "session": {"credential_uid": token.id}});
        assert_eq!(created["actor"], actor);
        assert_eq!(created["src_endpoint"]["ip"], address);
        assert_eq!(created["unmapped"]["node_id"], CONTROLLER_ID);
    });
}

#[test]
fn an_automatic_creation_is_recorded_once_with_its_client() {
    with_events(async |cluster, events| {
        cluster.grant(&[allow(Operation::All, ResourceType::Topic, "new")]).await;
        let topic = wire::metadata_request::MetadataRequestTopic {
            name: Some("new".to_owned()),
            ..Default::default()
        };
        let request = wire::MetadataRequest {
            topics: Some(vec![topic]),
            allow_auto_topic_creation: true,
            ..Default::default()
        };

        let shop = cluster.shop().await;
        for response in [(); 3].map(|()| shop.send(&request, 9).unwrap()) {
            response.wait().await.unwrap();
        }

        let [_granted, created] = events.take_exactly(EventClass::Changes);
        assert_eq!(created["actor"]["user"]["name"], "User:shop");
        assert_eq!(created["status_id"], SUCCESS);
    });
}

#[test]
fn a_denial_that_is_not_enforced_is_recorded_once_and_a_listing_has_none() {
    let only_log =
        |config: &mut NodeConfig| config.security.authorizer.as_mut().unwrap().only_logs_denials = true;
    with_changed_events(only_log, async |cluster, events| {
        let shop = cluster.shop().await;
        shop.request(&wire::MetadataRequest { topics: None, ..Default::default() }, LIMIT).await.unwrap();
        assert_eq!(shop.request(&creation("new"), LIMIT).await.unwrap().topics[0].error_code, 0);

        let [denial] = events.take_exactly(EventClass::Denials);
        assert_eq!(denial["resources"][0]["data"]["enforced"], "false");
    });
}

#[test]
fn only_a_connections_first_write_is_an_access_and_replication_is_none() {
    with_events(async |cluster, events| {
        for _ in 0..3 {
            let producer = as_admin(cluster).await;
            for _ in 0..5 {
                assert_eq!(produce(&producer).await, Ok(ErrorCode::None));
            }
        }
        cluster.world.sleep(SUMMARY_INTERVAL).await;

        let [first, summary] = events.take_exactly(EventClass::Access);
        assert_eq!(first["resources"], json!([{"type": "topic", "name": TOPIC}]));
        assert_eq!(summary["count"], 2);
    });
}

#[test]
fn a_check_of_a_password_is_a_login() {
    with_events(async |cluster, events| {
        let admin = as_admin(cluster).await;
        events.0.lock().clear();
        for password in ["guess", "shop"] {
            let password = Some(password.to_owned());
            let request =
                wire::DescribeAccessRequest { user: Some("shop".to_owned()), password, ..Default::default() };
            admin.request(&request, LIMIT).await.unwrap();
        }

        let [failed, succeeded] = events.take_exactly(EventClass::Logins);
        assert_eq!(failed["status_id"], FAILURE);
        assert_eq!(failed["user"]["name"], "User:shop");
        assert_eq!(failed["actor"]["user"]["name"], "User:admin");
        assert!(!failed.to_string().contains("guess"));
        assert_eq!(succeeded["status_id"], SUCCESS);
    });
}

#[test]
fn a_refused_token_is_recorded_once_and_before_the_client_acknowledges_it() {
    with_events(async |cluster, events| {
        let stranger = cluster.connect(None).await.unwrap();
        stranger
            .request(&wire::SaslHandshakeRequest { mechanism: "OAUTHBEARER".to_owned() }, LIMIT)
            .await
            .unwrap();
        let send = async |text: &'static str| {
            stranger.request(&wire::SaslAuthenticateRequest { auth_bytes: text.into() }, LIMIT).await.unwrap()
        };

        send("n,,\x01auth=Bearer MARKED.MARKED.MARKED\x01\x01").await;
        let [failed] = events.take_exactly(EventClass::Logins);
        assert_eq!(failed["status_id"], FAILURE);
        assert!(!failed.to_string().contains("MARKED"), "{failed}");

        send("\x01").await;
        cluster.world.sleep(SUMMARY_INTERVAL).await;
        assert!(events.take(EventClass::Logins).iter().all(|event| event["status_id"] == SUCCESS));
    });
}
