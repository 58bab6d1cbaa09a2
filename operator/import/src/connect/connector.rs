//! Strimzi's `KafkaConnector`.

use serde_json::Value;

use super::{Providers, USES_RESOURCES};
use crate::field::{Source, object};
use crate::inventory::{Inventory, may_share};
use crate::metadata;

pub(super) fn belongs_to(connector: &Source, connect: &Source) -> bool {
    metadata::cluster_label(connector) == Some(connect.name())
        && may_share(connector.namespace(), connect.namespace())
}

pub(crate) fn convert(source: &Source, inventory: &Inventory<'_>) -> Value {
    let spec = source.root().get("spec");
    let connect = inventory.connects.iter().find(|it| belongs_to(source, it));
    let config = spec.get("config");
    let providers = connect.map_or(Providers::UNKNOWN, |it| Providers::for_connect(it));
    if metadata::cluster_label(source).is_none() {
        source
            .root()
            .get("metadata")
            .get("labels")
            .get("strimzi.io/cluster")
            .needs_edit("the label is missing, so the workers are unknown: set spec.connect");
    }

    if connect.is_some_and(|it| metadata::annotation(it, USES_RESOURCES).flag() != Some(true)) {
        spec.changed(format!(
            "Strimzi ignores this resource, because its KafkaConnect lacks {USES_RESOURCES}; Ottla runs it"
        ));
    }

    for request in ["listOffsets", "alterOffsets"] {
        spec.get(request).dropped("use 'ottla connectors offsets'");
    }
    for request in ["strimzi.io/restart", "strimzi.io/restart-task"] {
        metadata::annotation(source, request)
            .dropped("request restarts with the annotation ottla.dev/restart");
    }

    config.get("name").omit();
    let class = spec.get("class").text().or(config.get("connector.class").text());
    let tasks = [spec.get("tasksMax"), config.get("tasks.max")].map(|field| field.integer_or_variable());
    let state = match (spec.get("state").text(), spec.get("pause").flag()) {
        (Some("paused"), _) | (None, Some(true)) => Some("Paused"),
        (Some("stopped"), _) => Some("Stopped"),
        (other, _) => other.filter(|it| *it != "running"),
    };

    let entries = config.entries().into_iter().filter(|(_, field)| field.exists() && !field.is_read());
    let entries = entries.map(|(key, field)| (key, providers.value(&field)));
    let spec = object([
        ("connect", metadata::cluster_label(source).into()),
        ("class", class.into()),
        ("tasksMax", tasks.into_iter().find(|count| !count.is_null()).unwrap_or_default()),
        ("state", state.into()),
        ("autoRestart", spec.get("autoRestart").get("enabled").flag().filter(|is_on| !is_on).into()),
        ("config", object(entries.chain([("connector.plugin.version", spec.get("version").take())]))),
        // The workers find the connector in their config topic.
        ("adopt", true.into()),
    ]);
    metadata::resource(source, "KafkaConnector", source.name(), spec)
}
