//! The definition of a configuration key, and validation of its values.

use model::{ConfigType, ConfigValue};

/// A key's default.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ConfigDefault {
    /// It must be set.
    Required,
    /// No value (`null` in Kafka).
    Null,
    /// This text.
    Value(&'static str),
}

/// How a broker's key can be changed while the broker runs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum UpdateMode {
    /// Only by a restart.
    ReadOnly,
    /// For one broker.
    PerBroker,
    /// For one broker or for all.
    ClusterWide,
}

impl UpdateMode {
    /// Kafka's name of the mode.
    pub fn name(self) -> &'static str {
        match self {
            UpdateMode::ReadOnly => "read-only",
            UpdateMode::PerBroker => "per-broker",
            UpdateMode::ClusterWide => "cluster-wide",
        }
    }
}

/// Which values a key accepts, beyond their type.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Valid {
    /// Any value.
    Any,
    /// A number of at least this.
    AtLeast(i64),
    /// A number in this inclusive range.
    Between(i64, i64),
    /// A floating-point number in this inclusive range.
    BetweenFractions(f64, f64),
    /// One of these strings, or a list of them.
    OneOf(&'static [&'static str]),
    /// One of these strings, ignoring case.
    OneOfIgnoreCase(&'static [&'static str]),
    /// A non-empty string or list.
    NotEmpty,
    /// 1 to 9, or -1 for the codec's own default.
    GzipLevel,
    /// `*`, or pairs of partition and broker such as `0:101,1:102`.
    ThrottledReplicas,
    /// `earliest`, `latest`, or `by_duration:` and an ISO 8601 duration.
    OffsetReset,
    /// A log level, or a list of levels and `logger=level` pairs.
    LogLevels,
    /// Zones with their subnets.
    ClientZones,
}

/// One configuration key.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct ConfigKey {
    /// Its name.
    pub name: &'static str,
    /// The type of its values.
    pub kind: ConfigType,
    /// Its default.
    pub default: ConfigDefault,
    /// Which values it accepts.
    pub valid: Valid,
    /// How it can be changed at run time; topic, group and client metrics keys always can.
    pub update: UpdateMode,
    /// For a topic or group key: the broker keys that supply its default, highest precedence first, each with the factor
    /// that converts its unit.
    pub synonyms: &'static [(&'static str, i64)],
    /// Whether it is internal in Kafka: accepted, but not listed.
    pub internal: bool,
    /// The description; empty if the key has no effect here.
    pub doc: &'static str,
}

/// A value that a key does not accept.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("invalid value '{value}' for {key}: {reason}")]
pub struct InvalidValue {
    /// The key.
    pub key: String,
    /// The value; empty for secrets.
    pub value: String,
    /// What is wrong with it.
    pub reason: String,
}

impl ConfigKey {
    pub(super) const fn new(name: &'static str, kind: ConfigType, default: ConfigDefault) -> ConfigKey {
        ConfigKey {
            name,
            kind,
            default,
            valid: Valid::Any,
            update: UpdateMode::ReadOnly,
            synonyms: &[],
            internal: false,
            doc: "",
        }
    }

    pub(super) const fn valid(self, valid: Valid) -> ConfigKey {
        ConfigKey { valid, ..self }
    }

    pub(super) const fn min(self, min: i64) -> ConfigKey {
        self.valid(Valid::AtLeast(min))
    }

    pub(super) const fn cluster_wide(self) -> ConfigKey {
        ConfigKey { update: UpdateMode::ClusterWide, ..self }
    }

    pub(super) const fn per_broker(self) -> ConfigKey {
        ConfigKey { update: UpdateMode::PerBroker, ..self }
    }

    pub(super) const fn like(self, synonyms: &'static [(&'static str, i64)]) -> ConfigKey {
        ConfigKey { synonyms, ..self }
    }

    pub(super) const fn internal(self) -> ConfigKey {
        ConfigKey { internal: true, ..self }
    }

    pub(super) const fn doc(self, doc: &'static str) -> ConfigKey {
        ConfigKey { doc, ..self }
    }

    /// Whether its values are secrets.
    pub fn is_sensitive(&self) -> bool {
        self.kind == ConfigType::Password
    }

    /// Whether it has an effect here. The other keys are accepted only for compatibility with Kafka.
    pub fn has_effect(&self) -> bool {
        !self.doc.is_empty()
    }

    /// The default as text; `None` when there is none.
    pub fn default_text(&self) -> Option<&'static str> {
        match self.default {
            ConfigDefault::Value(text) => Some(text),
            ConfigDefault::Null | ConfigDefault::Required => None,
        }
    }

    /// The parsed default; `None` when there is none.
    pub fn default_value(&self) -> Option<ConfigValue> {
        // A test parses every default of the table.
        self.kind.parse(self.default_text()?).ok()
    }

    /// Parses and validates a value.
    ///
    /// # Errors
    /// If the text has the wrong type or is not an accepted value.
    pub fn parse(&self, text: &str) -> Result<ConfigValue, InvalidValue> {
        let value = self.kind.parse(text).map_err(|reason| self.invalid(text, reason))?;
        self.check(&value).map_err(|reason| self.invalid(text, reason))?;
        Ok(value)
    }

    fn invalid(&self, text: &str, reason: String) -> InvalidValue {
        let value = if self.is_sensitive() { String::new() } else { text.to_owned() };
        InvalidValue { key: self.name.to_owned(), value, reason }
    }

    fn check(&self, value: &ConfigValue) -> Result<(), String> {
        let at_least = |min: i64| match value.as_i64() {
            Some(number) if number < min => Err(format!("must be at least {min}")),
            _ => Ok(()),
        };
        let parts: &[String] = match value {
            ConfigValue::List(parts) => parts,
            ConfigValue::String(text) => std::slice::from_ref(text),
            _ => &[],
        };
        match self.valid {
            Valid::Any => Ok(()),
            Valid::AtLeast(min) => at_least(min),
            Valid::Between(min, max) => {
                at_least(min)?;
                match value.as_i64() {
                    Some(number) if number > max => Err(format!("must be at most {max}")),
                    _ => Ok(()),
                }
            }
            Valid::BetweenFractions(min, max) => match value.as_f64() {
                Some(number) if (min..=max).contains(&number) => Ok(()),
                _ => Err(format!("must be from {min} to {max}")),
            },
            Valid::OneOf(known) => match parts.iter().find(|part| !known.contains(&part.as_str())) {
                Some(part) => Err(format!("'{part}' is not one of: {}", known.join(", "))),
                None => Ok(()),
            },
            Valid::OneOfIgnoreCase(known) => {
                match parts.iter().find(|part| !known.iter().any(|name| name.eq_ignore_ascii_case(part))) {
                    Some(part) => Err(format!("'{part}' is not one of: {}", known.join(", "))),
                    None => Ok(()),
                }
            }
            Valid::NotEmpty if parts.iter().all(String::is_empty) => Err("must not be empty".into()),
            Valid::NotEmpty => Ok(()),
            Valid::GzipLevel => match value.as_i64() {
                Some(-1 | 1..=9) => Ok(()),
                _ => Err("must be from 1 to 9, or -1".into()),
            },
            Valid::ThrottledReplicas => match parts {
                [] => Ok(()),
                [all] if all == "*" => Ok(()),
                _ if parts.iter().all(|part| is_partition_and_broker(part)) => Ok(()),
                _ => Err("must be '*' or partition:broker pairs such as 0:101,1:102".into()),
            },
            Valid::LogLevels => {
                parts.iter().try_for_each(|text| crate::loggers::parse_levels(text).map(drop))
            }
            Valid::ClientZones => {
                parts.iter().try_for_each(|text| text.parse::<model::zones::ClientZones>().map(drop))
            }
            Valid::OffsetReset => match parts {
                [text] if is_offset_reset(text) => Ok(()),
                _ => Err("must be 'earliest', 'latest' or 'by_duration:' and a duration such as PT1H".into()),
            },
        }
    }
}

fn is_partition_and_broker(text: &str) -> bool {
    let is_number = |text: &str| !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit());
    text.split_once(':').is_some_and(|(partition, broker)| is_number(partition) && is_number(broker))
}

fn is_offset_reset(text: &str) -> bool {
    matches!(text, "earliest" | "latest") || text.strip_prefix("by_duration:").is_some_and(is_duration)
}

/// The milliseconds of a valid `by_duration:PnDTnHnMn.nS`.
pub fn reset_duration_ms(text: &str) -> Option<i64> {
    let parts =
        text.strip_prefix("by_duration:").filter(|it| is_duration(it))?.split_inclusive(char::is_alphabetic);
    let seconds = parts.filter_map(|part| {
        let (number, unit) = part.split_at(part.len() - 1);
        Some(
            number.parse::<f64>().ok()?
                * [86_400.0, 3_600.0, 60.0, 1.0]["DHMS".find(&unit.to_uppercase())?],
        )
    });
    Some((seconds.sum::<f64>() * 1e3) as i64)
}

/// ISO 8601 `PnDTnHnMn.nS` with at least one part, as Java reads it; negative ones are rejected.
fn is_duration(text: &str) -> bool {
    let Some(rest) = text.strip_prefix(['P', 'p']) else { return false };
    let (days, time) = match rest.split_once(['T', 't']) {
        Some((days, time)) => (days, Some(time)),
        None => (rest, None),
    };
    fn parts(mut text: &str, units: &[char]) -> Option<usize> {
        let mut count = 0;
        let mut units = units.iter();
        while !text.is_empty() {
            let end = text.find(|c: char| c.is_ascii_alphabetic())?;
            let number = &text[..end];
            let unit = text[end..].chars().next()?.to_ascii_uppercase();
            units.find(|known| **known == unit)?;

            let seconds = unit == 'S';
            let valid = match number.split_once('.') {
                Some((whole, fraction)) if seconds => {
                    !whole.is_empty() && fraction.len() <= 9 && digits(fraction) && digits(whole)
                }
                Some(_) => false,
                None => !number.is_empty() && digits(number),
            };
            if !valid {
                return None;
            }

            count += 1;
            text = &text[end + 1..];
        }
        Some(count)
    }
    fn digits(text: &str) -> bool {
        text.len() <= 18 && text.bytes().all(|byte| byte.is_ascii_digit())
    }

    match (parts(days, &['D']), time.map(|time| parts(time, &['H', 'M', 'S']))) {
        (Some(days), None) => days > 0,
        (Some(_), Some(Some(times))) => times > 0,
        _ => false,
    }
}
