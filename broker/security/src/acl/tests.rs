use proptest::prelude::*;
use proptest::sample::select;

use super::Operation::{All, Alter, AlterConfigs, Create, Delete, Describe, DescribeConfigs, Read, Write};
use super::PatternType::{Literal, Prefixed};
use super::Permission::{Allow, Deny};
use super::ResourceType::Topic;
use super::*;
use crate::{Principal, Requester};

fn acl(permission: Permission, operation: Operation, pattern_type: PatternType, name: &str) -> Acl {
    let principal = "User:alice".to_owned();
    let host = WILDCARD.to_owned();
    Acl {
        resource_type: Topic,
        resource_name: name.to_owned(),
        pattern_type,
        principal,
        host,
        operation,
        permission,
    }
}

fn requester(name: &str) -> Requester {
    Requester::new(Principal::user(name), [10, 0, 0, 1].into())
}

fn authorizer(config: AuthorizerConfig, acls: &[Acl]) -> Authorizer {
    let mut authorizer = Authorizer::new(config);
    acls.iter().for_each(|acl| authorizer.insert(acl));
    authorizer
}

fn is_allowed(acls: &[Acl], operation: Operation, topic: &str) -> bool {
    authorizer(AuthorizerConfig::default(), acls).authorize(&requester("alice"), operation, Topic, topic)
        == Decision::Allowed
}

#[test]
fn only_an_allow_implies_other_operations() {
    for operation in [Read, Write, Delete, Alter] {
        assert!(is_allowed(&[acl(Allow, operation, Literal, "t")], Describe, "t"));
        assert!(is_allowed(
            &[acl(Allow, All, Literal, "t"), acl(Deny, operation, Literal, "t")],
            Describe,
            "t"
        ));
    }
    assert!(is_allowed(&[acl(Allow, AlterConfigs, Literal, "t")], DescribeConfigs, "t"));
    assert!(!is_allowed(&[acl(Allow, Create, Literal, "t")], Describe, "t"));
    assert!(!is_allowed(&[acl(Allow, Describe, Literal, "t")], DescribeConfigs, "t"));
}

#[test]
fn a_subnet_applies_to_its_addresses() {
    let from = |host: &str, permission| Acl { host: host.to_owned(), ..acl(permission, Write, Literal, "t") };

    for (acls, expected) in [
        (vec![from("10.0.0.0/8", Allow)], true),
        (vec![from("11.0.0.0/8", Allow)], false),
        (vec![from("10.0.0.0/99", Allow)], false),
        (vec![from("*", Allow), from("10.0.0.0/31", Deny)], false),
        (vec![from("*", Allow), from("10.0.0.2/31", Deny)], true),
    ] {
        assert_eq!(is_allowed(&acls, Write, "t"), expected, "{acls:?}");

        let authorizer = authorizer(AuthorizerConfig::default(), &acls);
        assert_eq!(authorizer.authorize_any(&requester("alice"), Write, Topic), expected, "{acls:?}");
    }
}

#[test]
fn every_spelling_of_an_address_applies_to_it() {
    let from = |host: &str, permission| Acl { host: host.to_owned(), ..acl(permission, Write, Literal, "t") };

    for (host, client, applies) in [
        ("2001:db8::1", "2001:db8::1", true),
        ("2001:db8:0:0:0:0:0:1", "2001:db8::1", true),
        ("2001:0DB8:0000::0001", "2001:db8::1", true),
        ("[2001:db8::1]", "2001:db8::1", true),
        ("::ffff:10.0.0.1", "10.0.0.1", true),
        ("::ffff:a00:1", "::ffff:10.0.0.1", true),
        ("10.0.0.1", "::ffff:10.0.0.1", true),
        ("2001:db8::1", "2001:db8::2", false),
        ("::10.0.0.1", "10.0.0.1", false),
        ("localhost", "127.0.0.1", false),
    ] {
        let client = Requester::new(Principal::user("alice"), client.parse().unwrap());

        for (acls, expected) in
            [(vec![from(host, Allow)], applies), (vec![from("*", Allow), from(host, Deny)], !applies)]
        {
            let authorizer = authorizer(AuthorizerConfig::default(), &acls);
            let decision = authorizer.authorize(&client, Write, Topic, "t");
            assert_eq!(decision == Decision::Allowed, expected, "{acls:?}");
            assert_eq!(authorizer.authorize_any(&client, Write, Topic), expected, "{acls:?}");
        }
    }
}

#[test]
fn removing_one_spelling_of_an_address_keeps_the_other() {
    let from = |host: &str| Acl { host: host.to_owned(), ..acl(Deny, Write, Literal, "t") };
    let mut authorizer =
        authorizer(AuthorizerConfig::default(), &[from("10.0.0.1"), from("::ffff:10.0.0.1")]);

    authorizer.remove(&from("10.0.0.1"));
    assert_eq!(authorizer.authorize(&requester("alice"), Write, Topic, "t"), Decision::DeniedByAcl);
}

#[test]
fn a_prefix_of_an_asterisk_is_not_a_wildcard() {
    assert!(!is_allowed(&[acl(Allow, Read, Prefixed, "*")], Read, "t"));
    assert!(is_allowed(&[acl(Allow, Read, Literal, "*")], Read, "t"));
}

#[test]
fn super_users_pass_a_deny() {
    let config = AuthorizerConfig { super_users: [Principal::user("alice")].into(), ..Default::default() };
    let deny_all = Acl { principal: WILDCARD_PRINCIPAL.to_owned(), ..acl(Deny, All, Literal, "*") };
    let authorizer = authorizer(config, &[deny_all]);
    let node = Requester::new(Principal::node(), [10, 0, 0, 1].into());
    assert_eq!(authorizer.authorize(&requester("alice"), Read, Topic, "t"), Decision::Allowed);
    assert_eq!(authorizer.authorize(&node, Read, Topic, "t"), Decision::Allowed);
    assert_eq!(authorizer.authorize(&requester("bob"), Read, Topic, "t"), Decision::DeniedByAcl);
}

#[test]
fn write_on_any_topic_needs_an_allow_that_no_deny_covers() {
    let any = |acls: &[Acl]| {
        authorizer(AuthorizerConfig::default(), acls).authorize_any(&requester("alice"), Write, Topic)
    };
    let allow = acl(Allow, Write, Prefixed, "shop.");
    assert!(!any(&[]));
    assert!(!any(&[acl(Allow, Read, Literal, "*")]));
    assert!(any(&[allow.clone(), acl(Deny, Write, Literal, "shop.")]));
    assert!(any(&[allow.clone(), acl(Deny, Write, Prefixed, "shop.a")]));
    assert!(!any(&[allow.clone(), acl(Deny, All, Prefixed, "sh")]));
    assert!(!any(&[allow, acl(Deny, Write, Literal, "*")]));
    assert!(!any(&[acl(Allow, Write, Literal, "t"), acl(Deny, Write, Literal, "t")]));
}

#[test]
fn names_are_parsed_in_the_spellings_of_kafka_and_strimzi() {
    for name in ["DESCRIBE_CONFIGS", "DescribeConfigs", "describe-configs"] {
        assert_eq!(name.parse(), Ok(DescribeConfigs));
    }
    assert!("Reed".parse::<Operation>().unwrap_err().to_string().contains("use one of ALL, READ"));
}

fn any_acl() -> impl Strategy<Value = Acl> {
    let pattern = (select(vec![Literal, Prefixed]), select(vec!["*", "a", "ab", "abc", "b", "é"]));
    let subject =
        (select(vec!["User:alice", "User:bob", "User:*"]), select(vec!["*", "10.0.0.1", "10.0.0.2"]));
    (select(vec![Allow, Deny]), select(vec![All, Read, Write, Describe]), pattern, subject).prop_map(
        |(permission, operation, (pattern_type, name), (principal, host))| Acl {
            principal: principal.to_owned(),
            host: host.to_owned(),
            ..acl(permission, operation, pattern_type, name)
        },
    )
}

proptest! {
    #[test]
    fn the_index_agrees_with_a_scan_after_additions_and_removals(
        acls in prop::collection::vec((any_acl(), any::<bool>()), 0..12),
        allows_resources_without_acls: bool,
    ) {
        let all: Vec<Acl> = acls.iter().map(|(acl, _)| acl.clone()).collect();
        let mut authorizer = authorizer(AuthorizerConfig { allows_resources_without_acls, ..Default::default() }, &all);
        acls.iter().filter(|(_, is_removed)| *is_removed).for_each(|(acl, _)| authorizer.remove(acl));
        for name in ["a", "ab", "abcd", "b", "c", "éa"] {
            let filter = AclFilter { pattern_type: PatternType::Match, resource_name: Some(name.to_owned()), ..Default::default() };
            let matching: Vec<&Acl> = acls.iter().filter(|(acl, is_removed)| !is_removed && filter.matches(acl)).map(|(acl, _)| acl).collect();
            for operation in [Read, Write, Describe] {
                let has = |permission| matching.iter().any(|acl| {
                    let is_implied = permission == Allow && operation == Describe;
                    acl.permission == permission && acl.principal != "User:bob" && acl.host != "10.0.0.2"
                        && (acl.operation == All || acl.operation == operation || is_implied)
                });
                let expected = !has(Deny) && (has(Allow) || (allows_resources_without_acls && matching.is_empty()));
                prop_assert_eq!(authorizer.authorize(&requester("alice"), operation, Topic, name) == Decision::Allowed, expected);
            }
        }
    }
}
