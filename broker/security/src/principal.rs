//! The identity behind a request.

use std::collections::BTreeSet;
use std::fmt;
use std::net::IpAddr;
use std::sync::Arc;

/// An identity such as `User:alice`, as Kafka's `KafkaPrincipal`.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Principal {
    /// `type:name`, which is how ACLs refer to it.
    text: String,
    type_length: usize,
}

impl Principal {
    const USER_TYPE: &str = "User";
    const GROUP_TYPE: &str = "Group";
    const NODE: &str = "Ottla:node";
    const REGISTRY: &str = "Ottla:schema-registry";
    /// How the common name of the schema registry's certificate for an internal listener starts.
    pub const REGISTRY_COMMON_NAME: &str = "Ottla schema registry";

    /// A principal of any type.
    pub fn new(principal_type: &str, name: &str) -> Self {
        Self { text: format!("{principal_type}:{name}"), type_length: principal_type.len() }
    }

    /// `User:<name>`. Every SASL login and every client certificate maps to a principal of this type.
    pub fn user(name: &str) -> Self {
        Self::new(Self::USER_TYPE, name)
    }

    /// `Group:<name>`, a group of an identity provider. Nobody logs in as one: a session has its [`Groups`] beside its user.
    pub fn group(name: &str) -> Self {
        Self::new(Self::GROUP_TYPE, name)
    }

    /// `User:ANONYMOUS`, a client that has not authenticated.
    pub fn anonymous() -> Self {
        Self::user("ANONYMOUS")
    }

    /// `Ottla:node`, a peer on one of the cluster's internal listeners. It is always a super user, and no client can log in
    /// as it because its type is not `User`.
    pub fn node() -> Self {
        Self::parse(Self::NODE).expect("it has a type")
    }

    /// `Ottla:schema-registry`. It has fixed permissions, whether or not the cluster has an authorizer.
    pub fn registry() -> Self {
        Self::parse(Self::REGISTRY).expect("it has a type")
    }

    /// The peer on an internal listener whose certificate has this subject.
    pub fn for_internal_peer(subject: &str) -> Self {
        let mut names = subject.split(',').filter_map(|attribute| attribute.strip_prefix("CN="));
        if names.any(|name| name.starts_with(Self::REGISTRY_COMMON_NAME)) {
            Self::registry()
        } else {
            Self::node()
        }
    }

    /// Whether this is [`Principal::registry`].
    pub fn is_registry(&self) -> bool {
        self.text == Self::REGISTRY
    }

    /// Parses `type:name`; the name may contain further colons.
    pub fn parse(text: &str) -> Option<Self> {
        text.split_once(':').map(|(principal_type, name)| Self::new(principal_type, name))
    }

    /// Whether this is [`Principal::node`].
    pub fn is_node(&self) -> bool {
        self.text == Self::NODE
    }

    /// Whether the type is `User`.
    pub fn is_user(&self) -> bool {
        self.principal_type() == Self::USER_TYPE
    }

    /// Whether the type is `Group`.
    pub fn is_group(&self) -> bool {
        self.principal_type() == Self::GROUP_TYPE
    }

    /// The type, usually `User`.
    pub fn principal_type(&self) -> &str {
        &self.text[..self.type_length]
    }

    /// The name without the type, as quotas use it.
    pub fn name(&self) -> &str {
        &self.text[self.type_length + 1..]
    }

    /// How the status and the recorded owner of a `KafkaUser` name it: a user without `User:`, and a group with `Group:`.
    /// `None` for any other type, which no resource can have.
    pub fn account_name(&self) -> Option<&str> {
        if self.is_user() { Some(self.name()) } else { self.is_group().then_some(self.as_str()) }
    }

    /// `type:name`.
    pub fn as_str(&self) -> &str {
        &self.text
    }
}

impl fmt::Display for Principal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text)
    }
}

/// Removes spaces and control characters of ASCII from both ends. Other spaces are part of a name, as in Kafka.
pub fn trim_like_java(text: &str) -> &str {
    text.trim_matches(|character| character <= ' ')
}

/// The groups that a user's token lists, sorted and without duplicates. A clone shares them.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Groups(Arc<[Principal]>);

impl Groups {
    /// The most groups of one session.
    pub const COUNT_MAX: usize = 256;
    /// The longest name of a group.
    pub const NAME_BYTES_MAX: usize = 1024;

    /// The groups with these names, which have no `Group:`.
    ///
    /// # Errors
    /// A limit is exceeded. Leaving a group out instead could leave out a DENY.
    pub fn from_names<'a>(names: impl IntoIterator<Item = &'a str>) -> Result<Self, String> {
        let names = BTreeSet::from_iter(names);
        if names.len() > Self::COUNT_MAX {
            return Err(format!("{} groups, of which at most {} are allowed", names.len(), Self::COUNT_MAX));
        }
        if names.iter().any(|name| name.len() > Self::NAME_BYTES_MAX) {
            return Err(format!("a group whose name is longer than {} bytes", Self::NAME_BYTES_MAX));
        }
        Ok(Self(names.into_iter().map(Principal::group).collect()))
    }

    /// Whether there is none.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Each as `Group:<name>`.
    pub fn principals(&self) -> &[Principal] {
        &self.0
    }

    /// Their names, without `Group:`.
    pub fn names(&self) -> Vec<String> {
        self.0.iter().map(|group| group.name().to_owned()).collect()
    }
}

/// A principal, its groups, and the address that it connects from.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Requester {
    principal: Principal,
    groups: Groups,
    address: IpAddr,
    host: String,
    has_token_login: bool,
    token_id: Option<String>,
}

impl Requester {
    /// An IPv4 address that arrives mapped into IPv6 counts as IPv4, as in Java.
    pub fn new(principal: Principal, address: IpAddr) -> Self {
        let address = address.to_canonical();
        let host = crate::acl::Host::Address(address).to_string();
        Self { principal, groups: Groups::default(), address, host, has_token_login: false, token_id: None }
    }

    /// Records the groups, whose ACLs then apply beside the principal's.
    #[must_use]
    pub fn with_groups(self, groups: Groups) -> Self {
        Self { groups, ..self }
    }

    /// Records whether the client logged in with a delegation token.
    #[must_use]
    pub fn with_token_login(self, has_token_login: bool) -> Self {
        Self { has_token_login, ..self }
    }

    /// Records the id of that token.
    #[must_use]
    pub fn with_token_id(self, token_id: Option<String>) -> Self {
        Self { token_id, ..self }
    }

    /// The id of the client's delegation token. It is unknown if Apache Kafka or Ottla 0.3.0 has forwarded the request.
    pub fn token_id(&self) -> Option<&str> {
        self.token_id.as_deref()
    }

    /// Whether the client logged in with a delegation token, whose owner is then the principal.
    pub fn has_token_login(&self) -> bool {
        self.has_token_login
    }

    /// Who sends the request.
    pub fn principal(&self) -> &Principal {
        &self.principal
    }

    /// The groups that the client's token lists.
    pub fn groups(&self) -> &Groups {
        &self.groups
    }

    /// The client's address.
    pub fn address(&self) -> IpAddr {
        self.address
    }

    /// The address as Java prints it (IPv6 is not abbreviated).
    pub fn host(&self) -> &str {
        &self.host
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_may_contain_colons() {
        let principal = Principal::parse("User:system:serviceaccount:shop:app").unwrap();
        assert_eq!(
            (principal.principal_type(), principal.name()),
            ("User", "system:serviceaccount:shop:app")
        );
        assert_eq!(Principal::parse("alice"), None);
    }

    #[test]
    fn no_user_name_gives_the_node_principal() {
        assert!(Principal::node().is_node());
        for name in ["node", "Ottla:node", ""] {
            assert!(!Principal::user(name).is_node());
        }
    }

    #[test]
    fn hosts_have_javas_form() {
        for (address, host) in
            [("::1", "0:0:0:0:0:0:0:1"), ("::ffff:10.0.0.7", "10.0.0.7"), ("fd00::0a", "fd00:0:0:0:0:0:0:a")]
        {
            assert_eq!(Requester::new(Principal::anonymous(), address.parse().unwrap()).host(), host);
        }
    }
}
