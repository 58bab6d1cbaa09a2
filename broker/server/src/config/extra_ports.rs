//! Reads `ottla.listeners.extra.ports`.

use std::collections::BTreeMap;
use std::num::NonZeroU16;

use model::node_properties;
use node::ListenerConfig;

use super::ConfigError;
use super::entries::Entries;
use super::keys::EXTRA_PORTS;

/// The ports by the names of their listeners.
pub(super) fn read(
    entries: &Entries<'_>,
    listeners: &[ListenerConfig],
) -> Result<BTreeMap<String, u16>, ConfigError> {
    let mut ports = BTreeMap::new();
    for item in node_properties::list(entries.properties, EXTRA_PORTS) {
        let invalid =
            |reason: &str| entries.error(EXTRA_PORTS, format!("{EXTRA_PORTS} has '{item}', {reason}"));

        let (name, port) = item.split_once(':').unwrap_or_default();
        let port: NonZeroU16 = port.trim().parse().map_err(|_| invalid("which is not NAME:port"))?;

        let name = name.trim().to_uppercase();
        if !listeners.iter().any(|listener| listener.name == name) {
            return Err(invalid("whose name is not in listeners"));
        }
        if ports.insert(name, port.get()).is_some() {
            return Err(invalid("but a listener can have only one extra port"));
        }
    }
    Ok(ports)
}
