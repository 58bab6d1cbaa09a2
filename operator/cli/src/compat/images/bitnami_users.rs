//! The SASL users in the variables of Bitnami's image.
//!
//! Unlike in that image, no user has a default password. A JAAS entry that the user has written is never replaced.

use std::collections::BTreeMap;

use model::node_properties;
use security::jaas::quote;

use super::bitnami;
use super::configuration::Configuration;
use super::container::Container;

/// The variables that are read here, and are no keys.
pub(super) const VARIABLES: [&str; 6] =
    [CLIENT_USERS, CLIENT_PASSWORDS, BROKER_USER, BROKER_PASSWORD, CONTROLLER_USER, CONTROLLER_PASSWORD];

const CLIENT_USERS: &str = "KAFKA_CLIENT_USERS";
const CLIENT_PASSWORDS: &str = "KAFKA_CLIENT_PASSWORDS";
const BROKER_USER: &str = "KAFKA_INTER_BROKER_USER";
const BROKER_PASSWORD: &str = "KAFKA_INTER_BROKER_PASSWORD";
const CONTROLLER_USER: &str = "KAFKA_CONTROLLER_USER";
const CONTROLLER_PASSWORD: &str = "KAFKA_CONTROLLER_PASSWORD";
const MECHANISMS: &str = "sasl.enabled.mechanisms";

#[derive(Clone, Copy)]
struct User<'a> {
    name: &'a str,
    password: &'a str,
}

/// The users of one listener.
struct Logins<'a> {
    accepted: Vec<User<'a>>,
    /// The user as whom this node connects to the listener.
    own: Option<User<'a>>,
}

pub(super) fn apply(container: &Container, configuration: &mut Configuration) {
    let given: Vec<&str> = VARIABLES.into_iter().filter(|name| container.get(name).is_some()).collect();
    let has_jaas_file = bitnami::jaas_file(container).is_some();
    if given.is_empty() && !has_jaas_file {
        return;
    }

    let mut listeners = configuration.protocols();
    listeners.retain(|_, protocol| protocol.starts_with("SASL_"));
    if listeners.is_empty() {
        if !given.is_empty() {
            configuration.problems.push(format!(
                "{}: no listener asks for a password; give one the security protocol SASL_PLAINTEXT or SASL_SSL, or \
                 remove the users",
                given.join(", ")
            ));
        }
        return;
    }

    configuration.set_default(MECHANISMS, "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512");
    let clients = clients(container, configuration);
    let mut scram_passwords = BTreeMap::new();
    for listener in listeners.keys() {
        let logins = logins(listener, &clients, container, configuration);
        for mechanism in mechanisms(listener, configuration) {
            if mechanism.starts_with("SCRAM-") {
                scram_passwords.extend(
                    logins.accepted.iter().map(|user| ((mechanism.clone(), user.name), user.password)),
                );
            }
            if !has_jaas_file && let Some(entry) = logins.jaas_entry(&mechanism) {
                configuration
                    .set_default(&listener_key(listener, &format!("{mechanism}.sasl.jaas.config")), &entry);
            }
        }
    }

    for ((mechanism, name), password) in scram_passwords {
        let credential = format!("{mechanism}=[name=\"{name}\",password=\"{password}\"]");
        configuration.scram_users.push((&credential).into());
    }
}

fn clients<'a>(container: &'a Container, configuration: &mut Configuration) -> Vec<User<'a>> {
    let list = |variable| -> Vec<&str> {
        let items = container.get(variable).unwrap_or_default().split([',', ';', ' ', '\t', '\r', '\n']);
        items.filter(|item| !item.is_empty()).collect()
    };
    let passwords = list(CLIENT_PASSWORDS);
    let mut names = list(CLIENT_USERS);
    if names.is_empty() && !passwords.is_empty() {
        names.push("user");
    }

    if names.len() != passwords.len() {
        configuration.problems.push(format!(
            "{CLIENT_USERS} lists {}, and {CLIENT_PASSWORDS} {}; give each user one password, without commas, semicolons \
             or spaces",
            names.len(),
            passwords.len()
        ));
        configuration.is_incomplete = true;
    }
    names.into_iter().zip(passwords).map(|(name, password)| User { name, password }).collect()
}

fn logins<'a>(
    listener: &String,
    clients: &[User<'a>],
    container: &'a Container,
    configuration: &mut Configuration,
) -> Logins<'a> {
    let is_controller =
        node_properties::controller_listener_names(&configuration.properties).contains(listener);
    let inter_broker = configuration
        .get("inter.broker.listener.name")
        .or(configuration.get("security.inter.broker.protocol"));
    let is_inter_broker = inter_broker.unwrap_or("PLAINTEXT").eq_ignore_ascii_case(listener);

    let mut node_user = |name_variable: &str, default_name: &'static str, password_variable: &str| {
        let name = container.get(name_variable);
        let password = container.get(password_variable);
        if name.is_some() && password.is_none() {
            configuration
                .problems
                .push(format!("{name_variable} has no default password; set {password_variable}"));
        }
        Some(User { name: name.unwrap_or(default_name), password: password? })
    };

    if is_controller {
        let own = node_user(CONTROLLER_USER, "controller_user", CONTROLLER_PASSWORD);
        // With all mechanisms, the clients' SCRAM passwords would be valid here too.
        if let Some(mechanism) = configuration.get("sasl.mechanism.controller.protocol").map(str::to_owned) {
            configuration.set_default(&listener_key(listener, MECHANISMS), &mechanism);
        }
        Logins { accepted: own.into_iter().collect(), own }
    } else if is_inter_broker {
        let own = node_user(BROKER_USER, "user", BROKER_PASSWORD);
        Logins {
            accepted: clients.iter().copied().chain(own).collect(),
            own: own.or(clients.first().copied()),
        }
    } else {
        Logins { accepted: clients.to_vec(), own: None }
    }
}

impl Logins<'_> {
    fn jaas_entry(&self, mechanism: &str) -> Option<String> {
        let mut options = String::new();
        if let Some(user) = self.own {
            options += &format!(" username={} password={}", quote(user.name), quote(user.password));
        }

        let module = match mechanism {
            "PLAIN" => {
                for user in &self.accepted {
                    options +=
                        &format!(" {}={}", quote(&format!("user_{}", user.name)), quote(user.password));
                }
                "plain.PlainLoginModule"
            }
            "SCRAM-SHA-256" | "SCRAM-SHA-512" => "scram.ScramLoginModule",
            _ => return None,
        };
        (!options.is_empty()).then(|| format!("org.apache.kafka.common.security.{module} required{options};"))
    }
}

fn mechanisms(listener: &str, configuration: &Configuration) -> Vec<String> {
    let list = configuration.get(&listener_key(listener, MECHANISMS)).or(configuration.get(MECHANISMS));
    list.unwrap_or_default().split(',').map(|name| name.trim().to_uppercase()).collect()
}

fn listener_key(listener: &str, key: &str) -> String {
    format!("listener.name.{listener}.{key}").to_lowercase()
}
