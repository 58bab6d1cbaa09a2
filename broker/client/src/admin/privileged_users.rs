//! The users that a cluster depends on: its super users, and those as which its nodes log in to each other.
//!
//! The configs that name them are secrets in DescribeConfigs. An Ottla broker derives two others from them, which it
//! returns only when a principal with ALTER on the cluster requests them by name.

use std::collections::BTreeSet;

use env::Env;
use model::NodeId;
use security::sasl::Mechanism;

use super::ConfigResource;
use crate::{Client, ClientError};

/// The users that one broker depends on.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct PrivilegedUsers {
    /// The names in `super.users`, without `User:`.
    pub super_users: BTreeSet<String>,
    /// Its logins to other nodes that are verified against a SCRAM credential.
    pub node_logins: BTreeSet<(Mechanism, String)>,
}

impl PrivilegedUsers {
    const SUPER_USERS: &str = "ottla.super.user.names";
    const NODE_LOGINS: &str = "ottla.node.logins";

    /// The configs that carry these users. Each value has one entry a line.
    pub fn to_configs(&self) -> [(&'static str, String); 2] {
        let super_users = self.super_users.iter().map(|user| format!("{user}\n"));
        let logins = self.node_logins.iter().map(|(mechanism, user)| format!("{mechanism}:{user}\n"));
        [(Self::SUPER_USERS, super_users.collect()), (Self::NODE_LOGINS, logins.collect())]
    }
}

impl<E: Env> Client<E> {
    /// The users that a broker depends on; none if it is Apache Kafka, or if the client lacks ALTER on the cluster.
    pub async fn describe_privileged_users(&self, broker: NodeId) -> Result<PrivilegedUsers, ClientError> {
        let keys = [PrivilegedUsers::SUPER_USERS, PrivilegedUsers::NODE_LOGINS].map(str::to_owned);
        let mut configs = Vec::new();
        for (_, described) in self
            .describe_configs(
                &[ConfigResource::broker(Some(broker))],
                Some(&keys),
                /* with_documentation */ false,
            )
            .await
        {
            configs.extend(described?);
        }

        let lines = |key: &'static str| {
            let from_key = configs.iter().filter(move |config| config.name == key);
            from_key.filter_map(|config| config.value.as_deref()).flat_map(str::lines)
        };
        let login = |line: &str| {
            let (mechanism, user) = line.split_once(':')?;
            Some((mechanism.parse().ok()?, user.to_owned()))
        };
        Ok(PrivilegedUsers {
            super_users: lines(PrivilegedUsers::SUPER_USERS).map(str::to_owned).collect(),
            node_logins: lines(PrivilegedUsers::NODE_LOGINS).filter_map(login).collect(),
        })
    }
}
