//! The keys of the bucket transport.

use std::ops::RangeInclusive;
use std::time::Duration;

use node::{RemoteConfig, TransportConfig};

use super::entries::Entries;
use super::keys::{TRANSPORT_ENABLE, TRANSPORT_MEMORY, TRANSPORT_PACK_MIN, TRANSPORT_URL, TRANSPORT_WINDOW};
use super::remote::warn_about_ignored;
use super::{ConfigError, MemoryBudget, Remark};

const MEMORY_BYTES: RangeInclusive<u64> = 1 << 20..=1 << 30;
const WINDOW_MS: RangeInclusive<u64> = 1..=1000;

/// `None` unless it is enabled.
pub(super) fn read(
    entries: &Entries<'_>,
    remote: Option<&RemoteConfig>,
    budget: Option<MemoryBudget>,
    remarks: &mut Vec<Remark>,
) -> Result<Option<TransportConfig>, ConfigError> {
    if !entries.own_boolean(TRANSPORT_ENABLE)? {
        warn_about_ignored(entries, ("ottla.transport.", TRANSPORT_ENABLE), remarks);
        return Ok(None);
    }
    let Some(remote) = remote else {
        return Err(entries
            .error(TRANSPORT_ENABLE, format!("{TRANSPORT_ENABLE} needs a bucket; set {}", bucket::URL)));
    };

    // Another bucket is in the same store, and takes the same credentials.
    let lookup = |key: &str| entries.given_text(if key == bucket::URL { TRANSPORT_URL } else { key });
    let own_bucket = bucket::open(&lookup).map_err(|error| {
        let key = if error.key == bucket::URL { TRANSPORT_URL } else { error.key };
        entries.error(key, format!("{key} {}", error.reason))
    })?;

    let shares_bucket = own_bucket.is_none();
    let defaults = TransportConfig::new(own_bucket.unwrap_or_else(|| remote.bucket.clone()));
    Ok(Some(TransportConfig {
        shares_bucket,
        memory_bytes: match entries.own_text(TRANSPORT_MEMORY) {
            "" => budget.map_or(defaults.memory_bytes, MemoryBudget::transport_bytes),
            _ => entries.own_number(TRANSPORT_MEMORY, MEMORY_BYTES)? as usize,
        },
        window: Duration::from_millis(entries.own_number(TRANSPORT_WINDOW, WINDOW_MS)?),
        pack_bytes_min: entries.own_number(TRANSPORT_PACK_MIN, 1..=defaults.pack_bytes_max as u64)? as usize,
        ..defaults
    }))
}
