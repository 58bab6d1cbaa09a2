//! What the User Operator does when a `KafkaUser`, or the Secret with its password, changes.

use std::collections::BTreeSet;

use api::Violation;
use security::acl::{Acl, CLUSTER_NAME, Operation, PatternType, Permission, ResourceType, WILDCARD};
use serde_json::Value;

use super::lines::Lines;
use super::resource::{Resource, is_unresolved, is_unresolved_text, items, text};
use super::side::{Cluster, Side};
use crate::Reason;
use crate::compare::{Pair, acls};

pub(super) const ACLS: &str = "spec.authorization.acls";
pub(super) const AUTHENTICATION_TYPE: &str = "spec.authentication.type";
pub(super) const PASSWORD_SOURCE: &str = "spec.authentication.password.valueFrom.secretKeyRef";

/// The principal of every ACL here. Each set belongs to one user, whose principal may change.
const OWNER: &str = "owner";

const OPERATIONS: [(&str, Operation); 11] = [
    ("All", Operation::All),
    ("Alter", Operation::Alter),
    ("AlterConfigs", Operation::AlterConfigs),
    ("ClusterAction", Operation::ClusterAction),
    ("Create", Operation::Create),
    ("Delete", Operation::Delete),
    ("Describe", Operation::Describe),
    ("DescribeConfigs", Operation::DescribeConfigs),
    ("IdempotentWrite", Operation::IdempotentWrite),
    ("Read", Operation::Read),
    ("Write", Operation::Write),
];
const RESOURCE_TYPES: [(&str, ResourceType); 4] = [
    ("cluster", ResourceType::Cluster),
    ("group", ResourceType::Group),
    ("topic", ResourceType::Topic),
    ("transactionalId", ResourceType::TransactionalId),
];
const PATTERN_TYPES: [(&str, PatternType); 2] =
    [("literal", PatternType::Literal), ("prefix", PatternType::Prefixed)];
const PERMISSIONS: [(&str, Permission); 2] = [("allow", Permission::Allow), ("deny", Permission::Deny)];

/// The rules of a user's spec.
#[derive(Default)]
pub(super) struct Rules {
    acls: BTreeSet<Acl>,
    /// The texts of the rules that have an unresolved value, or cannot be read.
    uncertain: BTreeSet<String>,
    /// Why Strimzi or the API server would refuse a rule.
    pub(super) violations: Vec<Violation>,
}

impl Rules {
    pub(super) fn read(user: Resource<'_>) -> Self {
        let mut rules = Self::default();
        for (index, rule) in items(user.get(ACLS)).iter().enumerate() {
            let acls = read_rule(rule);
            if acls.is_err() || is_unresolved(rule) {
                rules.uncertain.insert(rule.to_string());
            }

            match acls {
                Ok(acls) => rules.acls.extend(acls),
                Err(_) if is_unresolved(rule) => {}
                Err(Violation { path, message }) => {
                    rules.violations.push(Violation { path: format!("{ACLS}[{index}].{path}"), message });
                }
            }
        }
        rules
    }
}

/// The ACLs of one rule, with Strimzi's defaults. A violation's path starts within the rule.
fn read_rule(rule: &Value) -> Result<Vec<Acl>, Violation> {
    let violation =
        |path: &str, message: &str| Violation { path: path.to_owned(), message: message.to_owned() };
    let resource = &rule["resource"];

    let resource_type = choose(&RESOURCE_TYPES, &resource["type"], None, "resource.type")?;
    let (resource_name, pattern_type) = if resource_type == ResourceType::Cluster {
        (CLUSTER_NAME.to_owned(), PatternType::Literal)
    } else {
        let default = Some(PatternType::Literal);
        (
            text(&resource["name"]),
            choose(&PATTERN_TYPES, &resource["patternType"], default, "resource.patternType")?,
        )
    };
    if resource_name.is_empty() {
        return Err(violation("resource.name", "the name is missing: add it, or '*' for all"));
    }

    let (path, operations) = match (&rule["operations"], &rule["operation"]) {
        (Value::Array(operations), Value::Null) => ("operations", operations.as_slice()),
        (Value::Null, operation @ Value::String(_)) => ("operation", std::slice::from_ref(operation)),
        (Value::Array(_), _) => {
            return Err(violation("operation", "operations is set too: remove this field"));
        }
        _ => return Err(violation("operations", "expected a list, such as [Read, Describe]")),
    };

    let acl = Acl {
        resource_type,
        resource_name,
        pattern_type,
        principal: format!("User:{OWNER}"),
        host: rule["host"].as_str().unwrap_or(WILDCARD).to_owned(),
        operation: Operation::All,
        permission: choose(&PERMISSIONS, &rule["type"], Some(Permission::Allow), "type")?,
    };
    let with_operation = |name| Ok(Acl { operation: choose(&OPERATIONS, name, None, path)?, ..acl.clone() });
    operations.iter().map(with_operation).collect()
}

/// Reads one value of an enumeration.
fn choose<T: Copy>(
    choices: &[(&str, T)],
    value: &Value,
    default: Option<T>,
    path: &str,
) -> Result<T, Violation> {
    let chosen = choices.iter().find(|(name, _)| value == name).map(|(_, choice)| *choice);
    chosen.or(default.filter(|_| value.is_null())).ok_or_else(|| {
        let names = Vec::from_iter(choices.iter().map(|(name, _)| *name)).join(", ");
        Violation {
            path: path.to_owned(),
            message: format!("the value is missing or unknown: use one of {names}"),
        }
    })
}

pub(super) fn has_certificate(user: Resource<'_>) -> bool {
    matches!(user.get(AUTHENTICATION_TYPE).as_str(), Some("tls" | "tls-external"))
}

/// The user's name in Kafka.
fn principal(user: Resource<'_>) -> String {
    if has_certificate(user) { format!("CN={}", user.name()) } else { user.name().to_owned() }
}

fn is_super_user(user: Resource<'_>, cluster: Option<&Cluster<'_>>) -> bool {
    let names =
        cluster.map_or(&[][..], |cluster| items(cluster.kafka.get("spec.kafka.authorization.superUsers")));
    names.contains(&principal(user).into())
}

pub(super) fn creation(cluster: Option<&Cluster<'_>>, lines: &mut Lines<'_>) {
    lines.add(Reason::Created, "", "is created");
    if is_super_user(lines.resource, cluster) {
        lines.add(Reason::PermissionWidened, "", "is a super user, and may do everything");
    }
    add_acl_changes(&Pair { old: Rules::default(), new: Rules::read(lines.resource) }, lines);
}

pub(super) fn removal(lines: &mut Lines<'_>) {
    let message = if has_certificate(lines.resource) {
        "is removed, and loses its ACLs and quotas; its certificate stays valid until it expires"
    } else {
        "is removed, and loses its credentials, ACLs and quotas"
    };
    lines.add(Reason::UserRevoked, "", message);
}

pub(super) fn update<'a>(users: Pair<Resource<'a>>, sides: Pair<&Side<'a>>, lines: &mut Lines<'a>) {
    for field in lines.take(AUTHENTICATION_TYPE) {
        let change = format!("authentication {}", field.transition());
        if field.values.old.is_null() {
            let message =
                format!("{change}: it logs in as {}, and its ACLs belong to that name", principal(users.new));
            lines.add_at(Reason::AuthenticationChanged, &field, message);
        } else {
            let message = format!("{change}: its clients need other credentials");
            lines.add_at(Reason::CredentialsChanged, &field, message);
        }

        if is_super_user(users.new, sides.new.cluster_for(users.new)) && users.map(principal).differs() {
            lines.add_at(Reason::PermissionWidened, &field, "becomes a super user, and may do everything");
        }
    }

    // `simple` is the only type, so adding or removing it means no more than its ACLs do.
    let is_simple = |value: &Value| value.is_null() || value == "simple";
    lines.take_if(|field| {
        field.is_within("spec.authorization.type")
            && is_simple(field.values.old)
            && is_simple(field.values.new)
    });
    if !lines.take(ACLS).is_empty() {
        let rules = users.map(Rules::read);
        add_acl_changes(&rules, lines);
        if rules.old.uncertain != rules.new.uncertain && rules.new.violations.is_empty() {
            let message = "a changed rule has a ${VARIABLE} or was invalid, so not all effects are known";
            lines.add(Reason::UnresolvedValue, ACLS, message);
        }
    }

    add_password_change(users, sides, lines);
}

/// Compares only the key of the Secret that the user names.
fn add_password_change(users: Pair<Resource<'_>>, sides: Pair<&Side<'_>>, lines: &mut Lines<'_>) {
    let source = users.new.get(PASSWORD_SOURCE);
    let (Some(name), Some(key)) = (source["name"].as_str(), source["key"].as_str()) else { return };
    let id = users.new.secret(name);
    let Some(old) = sides.old.others.get(&id).filter(|_| users.old.get(PASSWORD_SOURCE) == source) else {
        return;
    };
    let Some(new) = sides.new.others.get(&id) else {
        return lines.add(
            Reason::CredentialsChanged,
            "",
            format!("Secret '{name}' with its password is removed"),
        );
    };

    let passwords =
        Pair { old, new }.map(|secret| ["data", "stringData"].map(|map| &secret.object[map][key]));
    if !passwords.differs() {
        return;
    }

    // SOPS may encrypt an unchanged value differently.
    let is_encrypted = passwords.new.iter().any(|password| password.as_str().is_some_and(is_unresolved_text));
    let verb = if is_encrypted { "may change" } else { "changes" };
    lines.add(
        Reason::CredentialsChanged,
        "",
        format!("its password, the key '{key}' of Secret '{name}', {verb}"),
    );
}

fn add_acl_changes(rules: &Pair<Rules>, lines: &mut Lines<'_>) {
    for (reason, message) in
        acls::changes(security::Principal::user(OWNER), rules.as_ref().map(|rules| &rules.acls))
    {
        lines.add(reason, ACLS, message);
    }
}
