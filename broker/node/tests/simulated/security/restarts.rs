//! Logins and ACLs on a controller that has started and has not caught up with the metadata.

use wire::{ApiVersionsRequest, DescribeAclsRequest};

use super::*;

/// Three static voters, of which the first also is the broker. They are formatted with `admin`, `shop`, `gone` and `kept`.
pub(super) struct Quorum<'a> {
    pub(super) world: &'a World,
    pub(super) env: SimEnv,
}

pub(super) fn with_quorum(test: impl AsyncFnOnce(&Quorum<'_>)) {
    let world = World::new(1);
    world.limit_time(Duration::from_secs(600));
    world.block_on(async {
        let quorum = Quorum { world: &world, env: world.host("client").boot() };
        for node in 1..=3 {
            let users = ["admin", "shop", "gone", "kept"];
            format(&quorum.host(node), node, InitialControllers::External, &users).await;
        }
        test(&quorum).await;
    });
}

fn login(user: &str, password: &str) -> Sasl {
    Sasl::Scram { mechanism: MECHANISM, user: user.to_owned(), password: password.into() }
}

fn set(password: &str) -> ScramChange {
    ScramChange::Set { mechanism: MECHANISM, password: password.into(), iterations: 4096 }
}

pub(super) async fn is_served(connection: &Connection<SimEnv>) -> bool {
    connection.request_at(&ApiVersionsRequest::default(), 0, LIMIT).await.is_ok()
}

impl Quorum<'_> {
    fn host(&self, node: i32) -> Host {
        self.world.host(&format!("node-{node}"))
    }

    /// `password` is the one with which the nodes log in as `admin`.
    async fn start(&self, nodes: &[i32], password: &str) {
        self.start_changed(nodes, password, |_| {}).await;
    }

    pub(super) async fn start_changed(
        &self,
        nodes: &[i32],
        password: &str,
        change: impl Fn(&mut NodeConfig),
    ) {
        for &node in nodes {
            let broker = config(2);
            let mut config = config(1);
            config.node_id = NodeId(node);
            if node == 1 {
                config.listeners.extend(broker.listeners);
                config.security.listeners.extend(broker.security.listeners);
            }

            config
                .listeners
                .iter_mut()
                .for_each(|listener| listener.advertised_host = format!("node-{node}"));

            let voter = |id| (NodeId(id), ControllerAddress { host: format!("node-{id}"), port: 9093 });
            config.static_voters = (1..=3).map(voter).collect();
            config.bootstrap_controllers.clear();
            config.security.controller_login = Some(login("admin", password));
            change(&mut config);
            start_with(&self.host(node), config);
        }
        self.world.sleep(10 * SECOND).await;
    }

    pub(super) fn kill(&self, nodes: &[i32]) {
        nodes.iter().for_each(|node| self.host(*node).kill());
    }

    pub(super) fn admin(&self, password: &str) -> Client<SimEnv> {
        let connection = ConnectionConfig { sasl: Some(login("admin", password)), ..Default::default() };
        let config =
            ClientConfig { bootstrap: vec!["node-1:9092".to_owned()], connection, ..Default::default() };
        Client::new(self.env.clone(), config).unwrap()
    }

    async fn change(&self, user: &str, change: ScramChange) {
        let changes = [(user.to_owned(), change)].into();
        self.admin("admin").alter_scram_credentials(&changes).await.remove(0).1.unwrap();
        self.world.sleep(SECOND).await;
    }

    /// A session on the third controller; `None` if it refuses the login.
    async fn log_in(&self, user: &str, password: &str) -> Option<Connection<SimEnv>> {
        let config = ConnectionConfig { sasl: Some(login(user, password)), ..Default::default() };
        match Connection::connect(&self.env, "node-3", 9093, &config).await {
            Err(ClientError::Authentication { .. }) => None,
            connected => Some(connected.unwrap()),
        }
    }
}

#[test]
fn a_restarted_controller_verifies_logins_against_its_metadata() {
    with_quorum(async |quorum| {
        quorum.start(&[1, 2, 3], "admin").await;
        quorum.change("gone", ScramChange::Delete(MECHANISM)).await;
        quorum.change("added", set("added")).await;
        quorum.change("admin", set("new")).await;
        quorum.kill(&[1, 2, 3]);

        quorum.start(&[3], "new").await;
        assert!(quorum.log_in("admin", "admin").await.is_none());
        assert!(quorum.log_in("gone", "gone").await.is_none());
        let added = quorum.log_in("added", "added").await.unwrap();

        quorum.start(&[1, 2], "new").await;
        quorum.admin("new").refresh().await.expect("the quorum has formed again");
        assert!(is_served(&added).await);
    });
}

#[test]
fn catching_up_ends_the_sessions_of_replaced_credentials_and_no_others() {
    for is_brand_new in [false, true] {
        with_quorum(async |quorum| {
            quorum.start(if is_brand_new { &[1, 2] } else { &[1, 2, 3] }, "admin").await;
            quorum.kill(&[3]);
            quorum.change("shop", set("new")).await;
            quorum.change("gone", ScramChange::Delete(MECHANISM)).await;
            quorum.kill(&[1, 2]);

            quorum.start(&[3], "admin").await;
            let mut sessions = Vec::new();
            for user in ["shop", "gone", "kept"] {
                sessions.push(quorum.log_in(user, user).await.expect("the node knows of no change"));
            }
            quorum.start(&[1, 2], "admin").await;
            quorum.change("kept", set("new")).await;
            assert_eq!(futures::future::join_all(sessions.iter().map(is_served)).await, [false, false, true]);
            assert!(quorum.log_in("shop", "shop").await.is_none());
            assert!(quorum.log_in("shop", "new").await.is_some());
        });
    }
}

#[test]
fn only_super_users_are_authorized_until_a_controller_has_caught_up() {
    with_quorum(async |quorum| {
        quorum.start(&[1, 2, 3], "admin").await;
        let acl = allow(Operation::Describe, ResourceType::Cluster, security::acl::CLUSTER_NAME);
        quorum.admin("admin").create_acls(&[acl]).await.remove(0).1.unwrap();
        quorum.world.sleep(SECOND).await;
        quorum.kill(&[1, 2, 3]);

        quorum.start(&[3], "admin").await;
        let is_denied = async |user| {
            let session = quorum.log_in(user, user).await.unwrap();
            let response = session.request(&DescribeAclsRequest::default(), LIMIT).await.unwrap();
            response.error_code == ErrorCode::ClusterAuthorizationFailed.code()
        };
        assert_eq!([is_denied("shop").await, is_denied("admin").await], [true, false]);
        quorum.start(&[1, 2], "admin").await;
        assert!(!is_denied("shop").await);
    });
}
