//! The rules and their messages, on policies that are read from JSON.

use serde_json::{Value, json};

use super::*;

/// One policy named `p` with these fields.
fn parse(mut fields: Value) -> Result<Policies, InvalidPolicies> {
    fields["name"] = json!("p");
    Policies::parse(&json!({"version": 1, "policies": [fields], "exemptTopics": ["registry"]}).to_string())
}

fn topic(configs: &[(&str, &str)]) -> Topic {
    let mut topic = Topic::new("t", 1, 1);
    for (key, value) in configs {
        topic
            .configs
            .insert((*key).to_owned(), Sourced { value: (*value).to_owned(), source: Source::Topic });
    }
    topic
}

fn broken_rules(policies: &Policies, before: Option<&Topic>, after: &Topic) -> Vec<Rule> {
    policies.check(before, after, &Totals::default()).into_iter().map(|violation| violation.rule).collect()
}

#[test]
fn a_violation_may_stay_or_shrink_but_not_grow() {
    let policies = parse(json!({"config": [{"name": "retention.bytes", "min": 10, "max": 20}]})).unwrap();
    let allows = |before, after| {
        let before = topic(&[("retention.bytes", before)]);
        broken_rules(&policies, Some(&before), &topic(&[("retention.bytes", after)])).is_empty()
    };

    for (before, after) in
        [("10", "20"), ("20", "10"), ("30", "30"), ("30", "25"), ("-1", "99"), ("5", "6"), ("-1", "-7")]
    {
        assert!(allows(before, after), "{before} to {after}");
    }
    for (before, after) in [
        ("20", "21"),
        ("10", "9"),
        ("30", " +31 "),
        ("5", "4"),
        ("5", "21"),
        ("9223372036854775807", "-1"),
        ("15", "-7"),
    ] {
        assert!(!allows(before, after), "{before} to {after}");
    }
}

#[test]
fn listed_values_are_compared_by_meaning() {
    let allows = |listed: &str, value| {
        let policies = parse(json!({"config": [{"name": "key", "oneOf": [listed]}]})).unwrap();
        policies.violations(&topic(&[("key", value)])).is_empty()
    };

    assert!(allows("compact,delete", "delete, compact,delete"));
    assert!(allows("false", " FALSE"));
    assert!(allows("0.5", "0.50"));
    assert!(!allows("compact,delete", "delete"));
    assert!(!allows("delete", ""));
    assert!(!allows("9223372036854775807", "9223372036854775806"));
}

#[test]
fn the_value_that_brokers_use_is_checked() {
    let rules = json!([{"name": "local.retention.ms", "max": 10}, {"name": "segment.bytes", "min": 10}]);
    let policies = parse(json!({"config": rules})).unwrap();
    let verdict = |configs| refusal(&policies.violations(&topic(configs)));

    assert_eq!(verdict(&[("local.retention.ms", "5"), ("retention.ms", "-1")]), None);
    assert_eq!(verdict(&[("local.retention.ms", "-2"), ("retention.ms", "5")]), None);
    assert_eq!(
        verdict(&[("local.retention.ms", "-2"), ("retention.ms", "-1")]).unwrap(),
        "topic 't' violates policy 'p': local.retention.ms is -1 (unlimited, from retention.ms, set on the topic), but \
         the maximum is 10"
    );
    assert!(verdict(&[("segment.bytes", "10"), ("internal.segment.bytes", "9")]).is_some());
    assert_eq!(policies.config_names().len(), 4);
}

#[test]
fn patterns_match_whole_names_and_exceptions_keep_the_counts() {
    let policies = parse(json!({
        "namePattern": "a|b", "exceptPattern": ".*-log", "allowDeletion": false,
        "partitions": {"max": 2}, "replicas": {"min": 2}, "totals": {"partitions": 2},
    }))
    .unwrap();

    assert_eq!(broken_rules(&policies, None, &Topic::new("b", 2, 2)), []);
    assert_eq!(broken_rules(&policies, None, &Topic::new("ab", 2, 2)), [Rule::Name]);
    assert_eq!(
        broken_rules(&policies, None, &Topic::new("x-log", 3, 1)),
        [Rule::Partitions, Rule::Replicas, Rule::TotalPartitions]
    );
    assert_eq!(policies.check_deletion("x-log"), []);
    assert_eq!(policies.check_deletion("x-logs").len(), 1);
}

#[test]
fn exemptions_are_exact_names() {
    let policies = parse(json!({})).unwrap();
    for name in ["__consumer_offsets", "__transaction_state", "__share_group_state", "_schemas", "registry"] {
        assert!(!policies.applies_to(name));
        assert!(policies.applies_to(&format!("{name}2")));
    }
}

#[test]
fn an_exceeded_total_blocks_only_its_own_growth() {
    let policies = parse(json!({"prefixes": ["a", "ab"], "totals": {"topics": 1, "partitions": 5}})).unwrap();
    let totals = policies.totals([("a", 2), ("ab", 2), ("other", 9)]);
    assert_eq!(totals.usage("p"), Usage { topics: 2, partitions: 4 });
    assert_eq!(policies.exceeded_totals(&totals).len(), 1);

    let before = Topic::new("a", 2, 1);
    assert_eq!(policies.check(Some(&before), &Topic::new("a", 3, 1), &totals), []);
    assert_eq!(policies.check(Some(&before), &Topic::new("a", 4, 1), &totals)[0].rule, Rule::TotalPartitions);
    assert_eq!(policies.check(None, &Topic::new("ac", 1, 1), &totals)[0].rule, Rule::TotalTopics);
}

#[test]
fn a_warning_refuses_nothing() {
    let violations =
        parse(json!({"action": "Warn", "replicas": {"min": 3}})).unwrap().violations(&topic(&[]));
    assert_eq!(violations.len(), 1);
    assert_eq!(refusal(&violations), None);
}

#[test]
fn the_stored_format_is_stable() {
    let stored = concat!(
        r#"{"version":1,"policies":[{"name":"p","prefixes":["a."],"exceptPattern":"x","action":"Warn","#,
        r#""namePattern":"[\\w.]{1,249}","partitions":{"max":4},"replicas":{"min":3},"#,
        r#""config":[{"name":"k","min":1,"max":2,"oneOf":["1"]}],"totals":{"topics":0,"partitions":9},"#,
        r#""allowDeletion":false}],"exemptTopics":["s"]}"#,
    );
    assert_eq!(Policies::parse(stored).unwrap().to_json(), stored);
}

#[test]
fn an_invalid_policy_is_refused_with_its_field() {
    for (fields, expected) in [
        (json!({"prefixes": ["a.*"]}), "policies[0].prefixes[0]: "),
        (json!({"namePattern": "a)|(b"}), "namePattern: invalid regular expression: unopened group"),
        (json!({"exceptPattern": "(a{999}){999}"}), "exceptPattern: invalid regular expression"),
        (json!({"replicas": {"min": 3, "max": 2}}), "replicas.max: must be at least 3"),
        (json!({"totals": {"topics": -1}}), "totals.topics: must be at least 0"),
        (json!({"config": [{"name": "k"}]}), "config[0]: needs min, max or oneOf"),
        (json!({"config": [{"name": "retention.ms", "max": -1}]}), "must not be negative"),
        (json!({"config": [{"name": THROTTLE_KEYS[0], "oneOf": [""]}]}), "cannot be restricted"),
        (json!({"partition": {"max": 1}}), "unknown field `partition`"),
        (json!({"prefixes": vec!["a"; 9000]}), "the maximum is 32767"),
    ] {
        let message = parse(fields).unwrap_err().to_string();
        assert!(message.contains(expected), "{message}");
    }

    assert_eq!(Policies::parse(r#"{"rules":[],"version":2}"#).unwrap_err().field, "version");
    let twins = vec![Policy { name: "p".to_owned(), ..Policy::default() }; 2];
    assert_eq!(Policies::new(twins, Vec::new()).unwrap_err().index, Some(1));
}

/// Whether a policy against deletions with these config rules allows a change. The pairs are those of `key=value`.
fn protection_allows(rules: &serde_json::Value, before: &str, after: &str) -> bool {
    let with_defaults = |pairs: &str| {
        let all = format!(
            "cleanup.policy=delete retention.ms=100 retention.bytes=-1 delete.retention.ms=100 min.compaction.lag.ms=100 {pairs}"
        );
        topic(&Vec::from_iter(all.split(' ').filter_map(|pair| pair.split_once('='))))
    };
    let policies = parse(json!({"allowDeletion": false, "config": rules})).unwrap();
    broken_rules(&policies, Some(&with_defaults(before)), &with_defaults(after)).is_empty()
}

#[test]
fn a_protected_topic_keeps_less_only_within_the_bounds_of_its_policy() {
    let none = json!([]);
    let maximum = json!([{"name": "retention.ms", "max": 200}]);
    let minimum = json!([{"name": "retention.ms", "min": 50}]);
    let cleanup = json!({"name": "cleanup.policy", "oneOf": ["compact", "delete"]});
    let both = json!([cleanup, minimum[0]]);
    let cleanup = json!([cleanup]);
    let compact = "cleanup.policy=compact";

    for (rules, before, after, is_allowed) in [
        (&none, "", "retention.ms=99", false),
        (&none, "", "retention.bytes=1000000", false),
        (&none, "", compact, false),
        (&none, compact, "", false),
        (&none, compact, "cleanup.policy=compact delete.retention.ms=1", false),
        (&none, compact, "cleanup.policy=compact min.compaction.lag.ms=1", false),
        (&none, "", "retention.ms=-1", true),
        (&none, "", "cleanup.policy=", true),
        (&none, compact, "retention.ms=-1", true),
        (&none, compact, "cleanup.policy=compact retention.ms=1", true),
        (&maximum, "", "retention.ms=1", false),
        (&minimum, "", "retention.ms=50", true),
        (&minimum, "", "retention.ms=49", false),
        (&minimum, "", "retention.bytes=1000000", false),
        (&minimum, compact, "", false),
        (&cleanup, "", compact, true),
        (&cleanup, "cleanup.policy=compact retention.ms=1", "retention.ms=1", false),
        (&both, compact, "", true),
        (&both, "cleanup.policy=compact retention.ms=1", "retention.ms=1", false),
    ] {
        assert_eq!(protection_allows(rules, before, after), is_allowed, "{rules}: {before} -> {after}");
    }
}

#[test]
fn the_bound_of_another_policy_allows_no_deletion() {
    let bounded = json!({"name": "bounded", "config": [{"name": "retention.ms", "min": 1}]});
    let document = json!({"version": 1, "policies": [bounded, {"name": "kept", "allowDeletion": false}]});
    let policies = Policies::parse(&document.to_string()).unwrap();

    let with_retention = |ms| topic(&[("cleanup.policy", "delete"), ("retention.ms", ms)]);
    assert_eq!(broken_rules(&policies, Some(&with_retention("9")), &with_retention("5")), [Rule::Deletion]);
}
