//! The derived configs from which `ottla users delete` learns which users this node depends on.

use client::{PrivilegedUsers, Sasl};
use controller::config::{ConfigEntry, ConfigSource};
use env::Env;
use image::ConfigResourceType;
use model::ConfigType;
use security::Principal;
use security::acl::Operation;
use wire::describe_configs_request::DescribeConfigsResource;

use super::Call;
use crate::config::SecurityConfig;

/// The configs of [`PrivilegedUsers`], if the request names keys of this node and its principal may delete users.
pub(super) fn describe<E: Env>(call: &Call<E>, resource: &DescribeConfigsResource) -> Vec<ConfigEntry> {
    let is_requested = ConfigResourceType::from_id(resource.resource_type) == ConfigResourceType::Broker
        && !resource.resource_name.is_empty()
        && resource.configuration_keys.as_ref().is_some_and(|keys| !keys.is_empty());
    if !is_requested || call.access().is_some_and(|access| !access.has_on_cluster(Operation::Alter)) {
        return Vec::new();
    }

    let entry = |(name, value): (&str, String)| ConfigEntry {
        name: name.to_owned(),
        value: Some(value),
        source: ConfigSource::StaticBroker,
        read_only: true,
        sensitive: false,
        kind: Some(ConfigType::String),
        synonyms: Vec::new(),
        doc: None,
    };
    privileged_users(&call.node().config.security).to_configs().map(entry).into()
}

fn privileged_users(config: &SecurityConfig) -> PrivilegedUsers {
    let principals = config.authorizer.iter().flat_map(|authorizer| &authorizer.super_users);
    let users = principals.filter(|principal| **principal == Principal::user(principal.name()));
    let plain_uses_scram = |user: &str| {
        let mut listeners = config.listeners.values().map(|listener| &listener.sasl);
        listeners.any(|sasl| sasl.plain_uses_scram && !sasl.plain_users.contains_key(user))
    };
    let logins = config.broker_login.iter().chain(&config.controller_login).filter_map(|login| match login {
        Sasl::Scram { user, .. } => Some((login.mechanism()?, user.clone())),
        Sasl::Plain { user, .. } if plain_uses_scram(user) => Some((login.mechanism()?, user.clone())),
        Sasl::Plain { .. }
        | Sasl::DelegationToken { .. }
        | Sasl::OAuthBearer { .. }
        | Sasl::Gssapi(_)
        | Sasl::AwsIam(_) => None,
    });
    PrivilegedUsers {
        super_users: users.map(|principal| principal.name().to_owned()).collect(),
        node_logins: logins.collect(),
    }
}
