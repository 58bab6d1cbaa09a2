//! The fields and types of requests, and the scopes of settings.

use ottla_registry::rules::settings;
use serde_json::{Value, json};

use crate::{Registry, code, record, request, with};

#[test]
fn scalars_are_coerced() {
    let mut registry = Registry::default();
    registry.add("5", &record(&["x"]));
    let references = json!([{"name": "R", "subject": 5, "version": "1"}]);
    let body = json!({"schema": "[\"R\"]", "references": references, "version": 1.0, "id": "", "propagateSchemaTags": "false"});
    let stored = registry.register("s", &body).unwrap().content;
    assert_eq!(json!(stored.references), json!([{"name": "R", "subject": "5", "version": 1}]));
}

#[test]
fn a_contract_has_only_confluents_fields() {
    let mut registry = Registry::default();
    registry.configure(None, &json!({"defaultMetadata": {"tags": {"x": ["OLD"]}, "rows": [1]}})).unwrap();
    let metadata = json!({"tags": {"x": ["B", "A", "B"]}, "properties": {"n": 1, "none": null}, "rows": [1]});
    let stored =
        registry.register("s", &with(record(&["x"]), json!({"metadata": metadata}))).unwrap().content;
    assert_eq!(json!(stored.metadata), json!({"tags": {"x": ["A", "B"]}, "properties": {"n": "1"}}));
    assert!(!format!("{:?}", registry.topic).contains("rows"));

    for (expected, more) in [
        (42209, json!({"metadata": {"properties": {"a": "x".repeat(1 << 20)}}})),
        (42201, json!({"metadata": {"properties": {"a": []}}})),
        (42210, json!({"ruleSet": {"domainRules": [{"name": "r", "kind": "GUESS"}]}})),
    ] {
        assert_eq!(code(registry.register("s", &with(record(&["x"]), more))), expected);
    }
}

#[test]
fn a_config_is_returned_whole_and_with_a_level() {
    let mut registry = Registry::default();
    let mut put = |body: Value| {
        json!(
            registry
                .write(Some("s"), |state, current, scope| settings::set_config(
                    state,
                    current,
                    scope,
                    &request(&body)
                ))
                .unwrap()
        )
    };
    assert_eq!(put(json!({"normalize": "true"})), json!({"normalize": true}));
    assert_eq!(put(json!({"compatibility": "full"})), json!({"normalize": true, "compatibility": "FULL"}));
    assert_eq!(put(json!({"compatibility": null})), json!({"normalize": true}));

    let config = settings::config(&registry.state, &registry.settings(Some("s")), &Some("s".into()), false);
    assert_eq!(json!(config.unwrap()), json!({"normalize": true, "compatibilityLevel": "BACKWARD"}));
}

#[test]
fn only_the_global_context_reaches_all_contexts() {
    let mut registry = Registry::default();
    let levels =
        |registry: &Registry| ["s", ":.team:s"].map(|subject| registry.settings(Some(subject)).level());
    registry.configure(Some(":.__GLOBAL:"), &json!({"compatibility": "FULL"})).unwrap();
    assert_eq!(levels(&registry), ["FULL", "FULL"]);
    registry.configure(None, &json!({"compatibility": "NONE"})).unwrap();
    assert_eq!(levels(&registry), ["NONE", "FULL"]);
    registry.set_mode(None, "READONLY", false).unwrap();
    assert_eq!(registry.add(":.team:s", &record(&[])), (1, 1));
    registry.set_mode(Some(":.__GLOBAL:"), "READONLY", false).unwrap();
    assert_eq!(code(registry.register(":.team:t", &record(&[]))), 42205);
}
