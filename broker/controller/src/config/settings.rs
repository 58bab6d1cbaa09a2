//! The config keys that code reads, each as a constant with the type of its value.
//!
//! A constant is looked up in the table of keys while this crate is compiled. A name that is not there, another type, or a
//! missing default is a compile error, so reading a setting cannot fail.

pub mod broker;
pub mod group;
pub mod topic;

use std::fmt;
use std::marker::PhantomData;

use super::tables::{BROKER_TABLES, GROUP_TABLES, TOPIC_TABLES};
use super::{ConfigDefault, ConfigKey, ConfigType, ConfigValue};

/// A key of brokers.
pub type BrokerSetting<T> = Setting<Broker, T>;
/// A key of topics.
pub type TopicSetting<T> = Setting<Topic, T>;
/// A key of groups.
pub type GroupSetting<T> = Setting<Group, T>;

/// A key of the resources `R`, with values of type `T`. That is an `Option` if the key has no default.
pub struct Setting<R, T> {
    key: &'static ConfigKey,
    types: PhantomData<fn(R) -> T>,
}

/// A kind of resource that has configs.
pub trait Resource {
    /// All of its keys.
    const TABLES: &[&[ConfigKey]];
}

/// Marks the keys of brokers.
pub enum Broker {}

impl Resource for Broker {
    const TABLES: &[&[ConfigKey]] = BROKER_TABLES;
}

/// Marks the keys of topics.
pub enum Topic {}

impl Resource for Topic {
    const TABLES: &[&[ConfigKey]] = TOPIC_TABLES;
}

/// Marks the keys of groups.
pub enum Group {}

impl Resource for Group {
    const TABLES: &[&[ConfigKey]] = GROUP_TABLES;
}

/// The Rust type of a key's values.
pub trait SettingValue: Sized {
    /// The key's type in the table.
    const KIND: ConfigType;
    /// Whether the key may lack a default.
    const IS_OPTIONAL: bool = false;

    /// `None` if the value has another type, or is missing and not optional.
    fn from_value(value: Option<ConfigValue>) -> Option<Self>;
}

impl<R: Resource, T: SettingValue> Setting<R, T> {
    /// Call it only for a constant, so that its assertions are checked by the compiler.
    const fn named(name: &str) -> Self {
        let key = find(R::TABLES, name).expect("no key has this name");

        let kind = match key.kind {
            ConfigType::Class => ConfigType::String,
            other => other,
        };
        assert!(kind as u8 == T::KIND as u8, "the key has another type");
        assert!(T::IS_OPTIONAL || matches!(key.default, ConfigDefault::Value(_)), "the key has no default");

        Self { key, types: PhantomData }
    }

    /// The first of `texts` that is a valid value, or else the default.
    pub fn first_valid<'a>(self, texts: impl IntoIterator<Item = &'a str>) -> T {
        self.typed(texts.into_iter().find_map(|text| self.key.parse(text).ok()))
    }

    /// Converts a value that this key has parsed; without one, the default.
    pub(super) fn typed(self, value: Option<ConfigValue>) -> T {
        let value = value.or_else(|| self.key.default_value());
        T::from_value(value).expect("the type and the default were checked at compile time")
    }
}

impl<R, T> Setting<R, T> {
    /// The key's name.
    pub const fn name(self) -> &'static str {
        self.key.name
    }

    pub(super) fn key(self) -> &'static ConfigKey {
        self.key
    }
}

impl<R, T> Clone for Setting<R, T> {
    fn clone(&self) -> Self {
        *self
    }
}

impl<R, T> Copy for Setting<R, T> {}

impl<R, T> fmt::Display for Setting<R, T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

macro_rules! setting_value {
    ($type:ty, $kind:ident $(| $also:ident)?) => {
        impl SettingValue for $type {
            const KIND: ConfigType = ConfigType::$kind;

            fn from_value(value: Option<ConfigValue>) -> Option<Self> {
                match value? {
                    ConfigValue::$kind(value) $(| ConfigValue::$also(value))? => Some(value),
                    _ => None,
                }
            }
        }
    };
}

setting_value!(bool, Boolean);
setting_value!(i16, Short);
setting_value!(i32, Int);
setting_value!(i64, Long);
setting_value!(f64, Double);
setting_value!(String, String | Class);
setting_value!(Vec<String>, List);

impl<T: SettingValue> SettingValue for Option<T> {
    const KIND: ConfigType = T::KIND;
    const IS_OPTIONAL: bool = true;

    fn from_value(value: Option<ConfigValue>) -> Option<Self> {
        match value {
            Some(_) => T::from_value(value).map(Some),
            None => Some(None),
        }
    }
}

/// Constant functions have neither iterators nor `==` for strings.
const fn find(mut tables: &[&'static [ConfigKey]], name: &str) -> Option<&'static ConfigKey> {
    while let [table, later_tables @ ..] = tables {
        let mut keys = *table;
        while let [key, later_keys @ ..] = keys {
            if key.name.eq_ignore_ascii_case(name) {
                return Some(key);
            }
            keys = later_keys;
        }
        tables = later_tables;
    }
    None
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    #[should_panic = "no key has this name"]
    fn a_typo_is_refused() {
        TopicSetting::<i64>::named("retension.ms");
    }

    #[test]
    #[should_panic = "the key has another type"]
    fn another_type_is_refused() {
        TopicSetting::<i32>::named("retention.ms");
    }

    #[test]
    #[should_panic = "the key has no default"]
    fn a_key_without_a_default_must_be_optional() {
        BrokerSetting::<String>::named("broker.rack");
    }

    #[test]
    fn an_invalid_value_is_skipped() {
        assert_eq!(topic::MIN_INSYNC_REPLICAS.first_valid(["0", "two", "3"]), 3);
        assert_eq!(topic::MIN_INSYNC_REPLICAS.first_valid(["two"]), 1);
        assert_eq!(broker::BROKER_RACK.first_valid([]), None);
    }
}
