//! A dedicated controller and two brokers that log in to each other, with an authorizer.

mod access;
mod audit;
mod authorization;
mod claims;
mod clients;
mod dead_letters;
mod delegation_tokens;
mod groups;
mod kerberos;
mod logins;
mod memory;
mod mirror;
mod quotas;
mod restarts;

use std::sync::Arc;
use std::time::Duration;

use client::{
    Client, ClientConfig, ClientError, Connection, ConnectionConfig, CreateTopic, Sasl, ScramChange,
};
use model::{ErrorCode, NodeId, Uuid};
use ottla_node::{
    ControllerAddress, ListenerConfig, ListenerRole, ListenerSecurity, NodeConfig, SecurityConfig,
    SecurityProtocol,
};
use security::Principal;
use security::acl::{Acl, AuthorizerConfig, Operation, PatternType, Permission, ResourceType};
use security::oauth::{ClaimPath, ClaimRules, Validator};
use security::sasl::{Mechanism, ServerConfig};
use security::scram::{Credential, ScramMechanism};
use sim::{Host, SimEnv, World};
use storage::{ControllerEndpoint, Format, InitialController, InitialControllers};
use wire::UserScramCredentialRecord;

use super::{DIR, TOPIC, start_with};

const MECHANISM: ScramMechanism = ScramMechanism::Sha256;
const SECOND: Duration = Duration::from_secs(1);
const LIMIT: Duration = Duration::from_secs(100);
/// Sessions of PLAIN last this long; those of SCRAM do not expire.
const PLAIN_LIFETIME: Duration = Duration::from_secs(10);
const BROKER: &str = "node-2";

/// Every user's password is its name.
fn scram(user: &str) -> Sasl {
    Sasl::Scram { mechanism: MECHANISM, user: user.to_owned(), password: user.into() }
}

fn config(node: i32) -> NodeConfig {
    let (name, role, port) = if node == 1 {
        ("CONTROLLER", ListenerRole::Controller, 9093)
    } else {
        ("CLIENTS", ListenerRole::Broker, 9092)
    };
    let oauth = Validator {
        is_unsecured: true,
        issuer: None,
        audiences: Vec::new(),
        required_scopes: Vec::new(),
        scope_claim: "scope".to_owned(),
        subject_claim: "sub".to_owned(),
        clock_skew: Duration::ZERO,
        service_accounts: Default::default(),
        claims: ClaimRules { groups_claim: ClaimPath::parse("groups").ok(), ..Default::default() },
    };

    let security = ListenerSecurity {
        sasl: ServerConfig {
            mechanisms: vec![Mechanism::Scram(MECHANISM), Mechanism::Plain, Mechanism::OAuthBearer],
            plain_uses_scram: true,
            oauth: Some(oauth),
            ..Default::default()
        },
        session_lifetimes: [(Mechanism::Plain, PLAIN_LIFETIME)].into(),
        ..Default::default()
    };

    NodeConfig {
        listeners: vec![ListenerConfig {
            name: name.to_owned(),
            role,
            security_protocol: SecurityProtocol::SaslPlaintext,
            host: String::new(),
            port,
            advertised_host: format!("node-{node}"),
            advertised_port: port,
        }],
        inter_broker_listener: "CLIENTS".to_owned(),
        static_voters: Default::default(),
        bootstrap_controllers: vec![ControllerAddress { host: "node-1".to_owned(), port: 9093 }],
        offsets_topic_replication_factor: 1,
        security: SecurityConfig {
            authorizer: Some(AuthorizerConfig {
                super_users: [Principal::user("admin")].into(),
                ..Default::default()
            }),
            listeners: [(name.to_owned(), Arc::new(security))].into(),
            broker_login: Some(scram("admin")),
            controller_login: Some(scram("admin")),
            unauthenticated_count_max: 8,
            ..Default::default()
        },
        ..NodeConfig::new(NodeId(node), DIR.into())
    }
}

struct Cluster<'a> {
    world: &'a World,
    env: SimEnv,
    admin: Client<SimEnv>,
}

/// Runs `test` on a cluster with the users `admin` and `shop`, and a topic on both brokers that [`BROKER`] leads.
fn with_cluster(change: impl Fn(&mut NodeConfig), test: impl AsyncFnOnce(&Cluster<'_>)) {
    let world = World::new(1);
    world.limit_time(Duration::from_secs(600));
    world.block_on(async {
        let endpoint =
            ControllerEndpoint { listener: "CONTROLLER".to_owned(), host: "node-1".to_owned(), port: 9093 };
        let voter = InitialController { node_id: NodeId(1), directory_id: Uuid([1; 16]), endpoint };
        for node in 1..=3 {
            let controllers = if node == 1 {
                InitialControllers::Listed(vec![voter.clone()])
            } else {
                InitialControllers::External
            };
            let host = world.host(&format!("node-{node}"));
            format(&host, node, controllers, &["admin"]).await;
            let mut config = config(node);
            change(&mut config);
            start_with(&host, config);
        }

        let env = world.host("client").boot();
        let cluster = Cluster { world: &world, admin: client(&env, Some(scram("admin"))), env };
        while cluster.admin.refresh().await.map_or(0, |metadata| metadata.brokers.len()) < 2 {
            world.sleep(SECOND / 10).await;
        }

        let topic = CreateTopic {
            name: TOPIC.to_owned(),
            assignments: vec![vec![NodeId(2), NodeId(3)]],
            ..Default::default()
        };
        cluster.admin.create_topics(&[topic], false).await.remove(0).1.unwrap();
        cluster
            .change_user(ScramChange::Set { mechanism: MECHANISM, password: "shop".into(), iterations: 4096 })
            .await;
        test(&cluster).await;
    });
}

/// Formats a node with `--add-scram` for each of `users`.
async fn format(host: &Host, node: i32, controllers: InitialControllers, users: &[&str]) {
    let record = |user: &&str| {
        let salted = MECHANISM.salt_password(user, b"salt", 4096);
        let Credential { salt, iterations, stored_key, server_key } =
            Credential::new(MECHANISM, &salted, b"salt", 4096);
        let salt = salt.into();
        let stored_key = stored_key.into();
        let server_key = server_key.into();
        let name = (*user).to_owned();
        let mechanism = MECHANISM.code();
        UserScramCredentialRecord { name, mechanism, salt, stored_key, server_key, iterations }.into()
    };
    let format = Format {
        cluster_id: "MkU3OEVBNTcwNTJENDM2Qg".to_owned(),
        node_id: NodeId(node),
        log_dirs: vec![DIR.into()],
        metadata_log_dir: DIR.into(),
        feature_levels: [("metadata.version".to_owned(), 30)].into(),
        controllers,
        ignore_formatted: false,
    };
    format.run_with_records(&host.boot(), &users.iter().map(record).collect::<Vec<_>>()).await.unwrap();
}

fn client(env: &SimEnv, sasl: Option<Sasl>) -> Client<SimEnv> {
    let connection = ConnectionConfig { sasl, ..Default::default() };
    Client::new(
        env.clone(),
        ClientConfig { bootstrap: vec![format!("{BROKER}:9092")], connection, ..Default::default() },
    )
    .unwrap()
}

fn allow(operation: Operation, resource_type: ResourceType, name: &str) -> Acl {
    Acl {
        resource_type,
        resource_name: name.to_owned(),
        pattern_type: PatternType::Literal,
        principal: "User:shop".to_owned(),
        host: "*".to_owned(),
        operation,
        permission: Permission::Allow,
    }
}

impl Cluster<'_> {
    async fn connect(&self, sasl: Option<Sasl>) -> Result<Connection<SimEnv>, ClientError> {
        Connection::connect(&self.env, BROKER, 9092, &ConnectionConfig { sasl, ..Default::default() }).await
    }

    async fn shop(&self) -> Connection<SimEnv> {
        self.connect(Some(scram("shop"))).await.unwrap()
    }

    async fn change_user(&self, change: ScramChange) {
        self.admin.alter_scram_credentials(&[("shop".to_owned(), change)].into()).await.remove(0).1.unwrap();
        self.world.sleep(SECOND).await;
    }

    async fn grant(&self, acls: &[Acl]) {
        self.admin.create_acls(acls).await.into_iter().for_each(|(_, created)| created.unwrap());
        self.world.sleep(SECOND).await;
    }
}

/// The last versions that name topics.
const PRODUCE_VERSION: i16 = 12;
const FETCH_VERSION: i16 = 12;

async fn produce(connection: &Connection<SimEnv>) -> Result<ErrorCode, ClientError> {
    let response = connection.request_at(&super::produce(), PRODUCE_VERSION, LIMIT).await?;
    Ok(ErrorCode::from_code(response.responses[0].partition_responses[0].error_code))
}
