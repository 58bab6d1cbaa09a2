//! The keys of the bucket, and of a restore from it.

use std::ops::RangeInclusive;
use std::time::Duration;

use controller::config::broker_settings;
use node::{RemoteConfig, RestoreConfig};

use super::entries::Entries;
use super::keys::{
    BACKUP_AT_SHUTDOWN, OWN_KEYS, REMOTE_DELETE_DELAY, REMOTE_MEMORY, REMOTE_OWNER, REMOTE_TAKEOVER,
    RESTORE_BROKERS, RESTORE_EXACT, RESTORE_EXCLUDED, RESTORE_IF_EXISTS, RESTORE_POINT, RESTORE_TAKEOVER,
    RESTORE_TOPICS, RESTORE_UNTIL,
};
use super::{ConfigError, MemoryBudget, Remark};

const KAFKAS_SWITCH: &str = broker_settings::REMOTE_LOG_STORAGE_SYSTEM_ENABLE.name();
const MEMORY_BYTES: RangeInclusive<u64> = 2 << 20..=2 << 30;
/// Ten years.
const DELETE_DELAY_MS_MAX: u64 = 3650 * 86_400_000;

/// `None` without a bucket.
pub(super) fn read(
    entries: &Entries<'_>,
    budget: Option<MemoryBudget>,
    remarks: &mut Vec<Remark>,
) -> Result<Option<RemoteConfig>, ConfigError> {
    let opened = bucket::open(&|key| entries.given_text(key));
    let Some(bucket) =
        opened.map_err(|error| entries.error(error.key, format!("{} {}", error.key, error.reason)))?
    else {
        return check_without_bucket(entries, remarks).map(|()| None);
    };

    let number = |key, range| entries.own_number(key, range);
    let restore = match restore(entries)? {
        Some(restore) => {
            Some(RestoreConfig { broker_count: number(RESTORE_BROKERS, 0..=10_000)? as usize, ..restore })
        }
        None => {
            warn_about_ignored(entries, ("ottla.restore.", RESTORE_POINT), remarks);
            None
        }
    };

    let defaults = RemoteConfig::new(bucket);
    Ok(Some(RemoteConfig {
        owner: entries.own_text(REMOTE_OWNER).to_owned(),
        takeover_generation: number(REMOTE_TAKEOVER, 0..=u32::MAX.into())? as u32,
        delete_delay: Duration::from_millis(number(REMOTE_DELETE_DELAY, 0..=DELETE_DELAY_MS_MAX)?),
        memory_bytes: match entries.own_text(REMOTE_MEMORY) {
            "" => budget.map_or(defaults.memory_bytes, MemoryBudget::remote_bytes),
            _ => number(REMOTE_MEMORY, MEMORY_BYTES)? as usize,
        },
        backs_up_at_shutdown: entries.own_boolean(BACKUP_AT_SHUTDOWN)?,
        restore,
        ..defaults
    }))
}

/// `None` unless a key asks for a restore.
fn restore(entries: &Entries<'_>) -> Result<Option<RestoreConfig>, ConfigError> {
    let invalid = |key, reason: &str| entries.error(key, format!("{key}: {reason}"));
    let names = |key| {
        entries.own_text(key).split(',').map(|it| it.trim().to_owned()).filter(|it| !it.is_empty()).collect()
    };

    let is_conditional = entries.own_boolean(RESTORE_IF_EXISTS)?;
    let until = match entries.own_text(RESTORE_UNTIL) {
        "" => None,
        text => {
            let reason = format!("{text:?} is no time in UTC such as 2027-01-31T12:00:00Z");
            Some(model::TimestampMs::parse_utc(text).ok_or_else(|| invalid(RESTORE_UNTIL, &reason))?)
        }
    };
    let point = match entries.own_text(RESTORE_POINT) {
        "" if is_conditional || until.is_some() => "latest",
        "" => return Ok(None),
        point => point,
    };

    let restore = RestoreConfig {
        takes_over: entries.own_boolean(RESTORE_TAKEOVER)?,
        is_conditional,
        is_exact: entries.own_boolean(RESTORE_EXACT)?,
        until,
        topics: names(RESTORE_TOPICS),
        excluded_topics: names(RESTORE_EXCLUDED),
        ..RestoreConfig::new(point.parse().map_err(|reason: String| invalid(RESTORE_POINT, &reason))?)
    };

    if until.is_some() && (restore.is_exact || point != "latest") {
        let reason =
            format!("the time chooses the point and the end; remove {RESTORE_POINT} and {RESTORE_EXACT}");
        return Err(invalid(RESTORE_UNTIL, &reason));
    }
    if is_conditional && !restore.topics.is_empty() {
        let reason =
            format!("a rebuild would lack every topic that is created later; remove {RESTORE_TOPICS}");
        return Err(invalid(RESTORE_IF_EXISTS, &reason));
    }
    Ok(Some(restore))
}

fn check_without_bucket(entries: &Entries<'_>, remarks: &mut Vec<Remark>) -> Result<(), ConfigError> {
    if entries.get(broker_settings::REMOTE_LOG_STORAGE_SYSTEM_ENABLE) {
        let message = format!(
            "{KAFKAS_SWITCH}: Apache Kafka's tiered storage is not supported; if a topic has remote.storage.enable=true, keep \
             Apache Kafka on this node and copy the cluster with a mirror link (docs/migrate/with-a-link.md), and otherwise \
             set ottla.remote.url, or this key to false"
        );
        return Err(entries.error(KAFKAS_SWITCH, message));
    }

    // The user would rely on a backup that does not exist, or get an empty cluster.
    let needs = [
        (controller::BACKUP_KEY, entries.get(broker_settings::OTTLA_REMOTE_BACKUP_ENABLE)),
        (RESTORE_POINT, !entries.own_text(RESTORE_POINT).is_empty()),
    ];
    if let Some((key, _)) = needs.into_iter().find(|(_, is_set)| *is_set) {
        return Err(entries.error(key, format!("{key} needs a bucket; set {}", bucket::URL)));
    }

    warn_about_ignored(entries, ("ottla.remote.", bucket::URL), remarks);
    warn_about_ignored(entries, ("ottla.restore.", RESTORE_POINT), remarks);
    Ok(())
}

pub(super) fn warn_about_ignored(
    entries: &Entries<'_>,
    (prefix, missing): (&str, &str),
    remarks: &mut Vec<Remark>,
) {
    let ignored = OWN_KEYS
        .iter()
        .filter(|key| key.name.starts_with(prefix) && entries.own_text(key.name) != key.default);
    remarks.extend(
        ignored.map(|key| Remark::Warning(format!("{} is ignored because {missing} is not set", key.name))),
    );
}
