//! What `allowDeletion: false` refuses in a commit.

use std::collections::BTreeMap;

use controller::config::{resolve_topic_config, topic_key};
use model::retention::Loss;
use plan::rules::retention_defaults::RetentionDefaults;

use crate::external::legacy;
use crate::repository::{Repository, shop};

const POLICY: &str = "[{name: keep, prefixes: [orders], allowDeletion: false}]";
const BOUNDED: &str =
    "[{name: keep, prefixes: [orders], allowDeletion: false, config: [{name: retention.ms, min: 1000}]}]";

fn protected(config: &str) -> Repository {
    shop().set("main", "spec/topicPolicies", POLICY).set("orders", "spec/config", config)
}

#[test]
fn a_shorter_retention_is_refused_unless_the_policy_bounds_it() {
    let old = protected("{retention.ms: -1}");
    let shorter = |repository: &Repository| repository.set("orders", "spec/config/retention.ms", "1000");
    old.expect(&shorter(&old), &["refused topic …is protected by policy 'keep'", "data-loss"]);

    let bounded = old.set("main", "spec/topicPolicies", BOUNDED);
    old.expect(&bounded, &["disruptive …now allows changes of retention.ms that delete records"]);
    bounded.expect(&shorter(&bounded), &["data-loss"]);
}

#[test]
fn a_lower_default_is_refused_if_a_protected_topic_inherits_it() {
    let old = protected("{}").only(&["main", "orders"]);
    let lower = old.set("main", "spec/config/log.retention.hours", "1");
    old.expect(
        &lower,
        &[
            "refused cluster …topic 'orders' is protected",
            "data-loss cluster",
            "data-loss topic",
            "disruptive …restart",
            "disruptive …restart",
        ],
    );
}

#[test]
fn the_policies_of_an_external_cluster_refuse_the_same() {
    let old = legacy().set("legacy", "spec/topicPolicies", POLICY);
    old.expect(
        &old.set("orders", "spec/config/retention.ms", "1000"),
        &["refused …is protected", "data-loss"],
    );
}

/// The operator cannot link the controller's tables, and has its own of these few keys.
#[test]
fn the_operator_resolves_the_defaults_as_a_broker_does() {
    let unset = RetentionDefaults::from_config(&BTreeMap::new());
    for key in Loss::ALL.map(Loss::key) {
        let synonyms = topic_key(key).unwrap().synonyms;
        for (synonym, _) in synonyms {
            let value = if key == "cleanup.policy" { "compact" } else { "3" };
            let config = BTreeMap::from([((*synonym).to_owned(), value.to_owned())]);
            let changed = RetentionDefaults::from_config(&config);

            for (defaults, other, config) in
                [(&changed, &unset, &config), (&unset, &changed, &BTreeMap::new())]
            {
                let (expected, _) = resolve_topic_config(key, &BTreeMap::new(), config).unwrap();
                assert_eq!(defaults.differing_from(other), [(synonyms[0].0.to_owned(), expected)].into());
            }
        }
    }
}
