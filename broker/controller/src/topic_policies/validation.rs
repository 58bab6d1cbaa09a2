//! When a cluster accepts policies: their config rules fit the table of keys, and every node enforces them.

use image::MetadataImage;
use model::ErrorCode;
use security::topic_policy::{CONFIG_KEY, ConfigRule, DOCUMENT_BYTES_MAX, InvalidPolicies, Policies};

use crate::ApiError;
use crate::alter_configs::invalid_config;
use crate::config::{ConfigType, topic_key};

/// Nodes that enforce topic policies list this feature in their registration. It is never finalized.
pub const POLICY_FEATURE: &str = "ottla.policy.version";

/// Checks the config rules against the topic keys.
///
/// # Errors
/// The first rule with an unknown key, or with a bound or value that its key cannot have.
pub fn validate_topic_policies(policies: &Policies) -> Result<(), InvalidPolicies> {
    for (index, policy) in policies.iter().enumerate() {
        for (position, rule) in policy.config.iter().enumerate() {
            check_rule(rule).map_err(|(field, message)| InvalidPolicies {
                index: Some(index),
                field: format!("config[{position}].{field}"),
                message,
            })?;
        }
    }
    Ok(())
}

/// Checks that every registered node enforces policies. Brokers count too, because they decide DeleteRecords.
///
/// # Errors
/// Names a node that would ignore them.
pub fn check_policy_support(image: &MetadataImage) -> Result<(), ApiError> {
    let brokers = image.cluster.brokers.iter().map(|(id, broker)| (id, &broker.features));
    let controllers = image.cluster.controllers.iter().map(|(id, controller)| (id, &controller.features));

    if let Some((id, _)) =
        brokers.chain(controllers).find(|(_, features)| !features.contains_key(POLICY_FEATURE))
    {
        let message =
            format!("node {id} would ignore topic policies; upgrade it, or unregister it if it was removed");
        return Err(ApiError::new(ErrorCode::UnsupportedVersion, message));
    }
    Ok(())
}

/// Checks a changed value of [`CONFIG_KEY`]. `broker` is the name of the config resource.
pub(crate) fn check_new_value(image: &MetadataImage, broker: &str, json: &str) -> Result<(), ApiError> {
    if !broker.is_empty() {
        return Err(invalid_config(format!(
            "{CONFIG_KEY} can be set only as a cluster-wide default, not for one broker"
        )));
    }

    // This is what `$(cat FILE)` gives for a mistyped name, and it must not lift every policy.
    if json.trim().is_empty() {
        return Err(invalid_config(format!(
            "the value of {CONFIG_KEY} is empty; to remove all policies, delete the config"
        )));
    }

    let policies = parse(json).map_err(|error| {
        // The error may quote the input, and must fit into a response.
        invalid_config(format!("invalid value for {CONFIG_KEY}: {:.1000}", error.to_string()))
    })?;
    if policies.is_empty() {
        return Ok(());
    }
    check_policy_support(image)
}

/// A blank value has no policies.
pub(super) fn parse(json: &str) -> Result<Policies, InvalidPolicies> {
    if json.len() <= DOCUMENT_BYTES_MAX && json.trim().is_empty() {
        return Ok(Policies::default());
    }

    let policies = Policies::parse(json)?;
    validate_topic_policies(&policies)?;
    Ok(policies)
}

/// The error has the rule's field and a message.
fn check_rule(rule: &ConfigRule) -> Result<(), (&'static str, String)> {
    let Some(key) = topic_key(&rule.name) else {
        return Err(("name", format!("'{}' is not a topic config", rule.name)));
    };

    let is_integer = matches!(key.kind, ConfigType::Short | ConfigType::Int | ConfigType::Long);
    for (field, bound) in [("min", rule.min), ("max", rule.max)] {
        if bound.is_some() && !is_integer {
            return Err((field, format!("{} is not an integer; use oneOf", key.name)));
        }
    }

    for value in &rule.one_of {
        key.parse(value).map_err(|error| ("oneOf", error.to_string()))?;
    }
    Ok(())
}
