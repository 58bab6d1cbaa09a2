//! Principals and ACLs as commands read and print them.

use security::Principal;
use security::acl::Acl;
use serde_json::json;

use crate::terminal::output::Row;

/// Parses a principal. Every client's principal has the type `User`, so the type is optional.
pub fn principal(text: &str) -> Result<String, String> {
    match Principal::parse(text) {
        _ if text.is_empty() => Err("the principal is empty".to_owned()),
        None => Ok(Principal::user(text).to_string()),
        Some(principal) if principal.principal_type() == "User" => Ok(text.to_owned()),
        Some(_) => {
            Err("a name with a colon needs the principal type as a prefix; write User:NAME".to_owned())
        }
    }
}

/// Parses the principal of an ACL, which can also be a group of an identity provider.
pub fn user_or_group(text: &str) -> Result<String, String> {
    match text.strip_prefix("Group:") {
        Some("") => Err("the group's name is empty".to_owned()),
        Some(_) => Ok(text.to_owned()),
        None => principal(text),
    }
}

/// An ACL as `ottla acls list` prints it.
pub fn row(acl: &Acl) -> Row {
    let fields = [
        ("principal", acl.principal.as_str()),
        ("permission", acl.permission.name()),
        ("operation", acl.operation.name()),
        ("resourceType", acl.resource_type.name()),
        ("patternType", acl.pattern_type.name()),
        ("resourceName", &acl.resource_name),
        ("host", &acl.host),
    ];
    Row {
        name: acl.to_string(),
        cells: fields.map(|(_, value)| value.to_owned()).into(),
        json: fields.map(|(key, value)| (key, json!(value))).into_iter().collect(),
    }
}
