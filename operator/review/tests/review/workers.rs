//! Links, Connect and schemas.

use crate::repository::shop;

#[test]
fn the_states_of_a_link() {
    let old = shop();
    old.expect(&old.set("copy", "spec/state", "FailedOver"), &["data-loss link"]);
    old.expect(
        &old.set("copy", "spec/state", "Promoted"),
        &["irreversible link", "disruptive …workers restart"],
    );
    old.expect(
        &old.set("copy", "spec/topics/overrides", "[{name: a, state: FailedOver}]"),
        &["data-loss …topic a", "disruptive", "safe"],
    );
}

#[test]
fn workers_restart_for_what_is_in_their_revision() {
    let old = shop();
    old.expect(&old.set("copy", "spec/workers/replicas", "2"), &["safe"]);
    old.expect(&old.set("copy", "spec/groups/intervalSeconds", "9"), &["disruptive link", "safe"]);
    old.expect(&old.set("workers", "spec/logging/level", "DEBUG"), &["safe"]);
    old.expect(&old.set("workers", "spec/image", "other"), &["disruptive connect …image changed", "safe"]);
    old.expect(
        &old.set("database", "stringData/password", "other"),
        &["disruptive connect …Secret 'database'"],
    );
    old.expect(
        &old.set("connect", "metadata/annotations", "{ottla.dev/renew-credentials: now}"),
        &["access user", "disruptive connect"],
    );
}

#[test]
fn a_schema_is_compared_with_the_one_before_also_through_a_reference() {
    let old = shop();
    let money = |field: &str| {
        let cents = r#"{"name": "cents", "type": "long"}"#;
        old.set(
            "money",
            "spec/schema",
            &format!(r#"'{{"type":"record","name":"Money","fields":[{cents}{field}]}}'"#),
        )
    };

    old.expect(
        &money(r#",{"name":"unit","type":"string"}"#),
        &["refused subject orders-value …BACKWARD", "safe subject money"],
    );
    old.expect(
        &money(r#",{"name":"unit","type":"string","default":""}"#),
        &["safe subject money", "safe …refers to"],
    );
}
