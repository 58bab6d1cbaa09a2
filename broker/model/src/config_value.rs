//! The types of configuration values, and parsed values.

/// The type of a config key, numbered as in DescribeConfigs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(i8)]
pub enum ConfigType {
    /// `true` or `false`.
    Boolean = 1,
    /// Text.
    String = 2,
    /// 32 bits.
    Int = 3,
    /// 16 bits.
    Short = 4,
    /// 64 bits.
    Long = 5,
    /// A floating-point number.
    Double = 6,
    /// Comma-separated strings.
    List = 7,
    /// The name of a Java class in Kafka.
    Class = 8,
    /// Text that is never shown.
    Password = 9,
}

impl ConfigType {
    /// The type with this number; `None` for 0 (unknown) and for types of a newer Kafka.
    pub fn from_id(id: i8) -> Option<Self> {
        use ConfigType::*;
        [Boolean, String, Int, Short, Long, Double, List, Class, Password]
            .into_iter()
            .find(|kind| *kind as i8 == id)
    }

    /// Kafka's name of the type.
    pub fn name(self) -> &'static str {
        match self {
            ConfigType::Boolean => "BOOLEAN",
            ConfigType::String => "STRING",
            ConfigType::Int => "INT",
            ConfigType::Short => "SHORT",
            ConfigType::Long => "LONG",
            ConfigType::Double => "DOUBLE",
            ConfigType::List => "LIST",
            ConfigType::Class => "CLASS",
            ConfigType::Password => "PASSWORD",
        }
    }

    /// Reads a value as Kafka does.
    ///
    /// # Errors
    /// The reason why the text is invalid, such as "not 'true' or 'false'".
    pub fn parse(self, text: &str) -> Result<ConfigValue, String> {
        let text = text.trim();
        let number = |_| format!("not a number of type {}", self.name());
        Ok(match self {
            ConfigType::Boolean if text.eq_ignore_ascii_case("true") => ConfigValue::Boolean(true),
            ConfigType::Boolean if text.eq_ignore_ascii_case("false") => ConfigValue::Boolean(false),
            ConfigType::Boolean => return Err("not 'true' or 'false'".to_owned()),
            ConfigType::String => ConfigValue::String(text.to_owned()),
            ConfigType::Int => ConfigValue::Int(text.parse().map_err(number)?),
            ConfigType::Short => ConfigValue::Short(text.parse().map_err(number)?),
            ConfigType::Long => ConfigValue::Long(text.parse().map_err(number)?),
            ConfigType::Double => {
                ConfigValue::Double(text.parse().map_err(|_| "not a number of type DOUBLE")?)
            }
            ConfigType::List if text.is_empty() => ConfigValue::List(Vec::new()),
            ConfigType::List => {
                ConfigValue::List(text.split(',').map(|part| part.trim().to_owned()).collect())
            }
            ConfigType::Class => ConfigValue::Class(text.to_owned()),
            ConfigType::Password => ConfigValue::Password(text.to_owned()),
        })
    }
}

/// A parsed value.
#[derive(Clone, Debug, PartialEq)]
#[allow(missing_docs)] // the types are those of `ConfigType`
pub enum ConfigValue {
    Boolean(bool),
    String(String),
    Int(i32),
    Short(i16),
    Long(i64),
    Double(f64),
    List(Vec<String>),
    Class(String),
    Password(String),
}

impl ConfigValue {
    /// Formats the value as Kafka does.
    pub fn to_text(&self) -> String {
        match self {
            ConfigValue::Boolean(value) => value.to_string(),
            ConfigValue::String(text) | ConfigValue::Class(text) | ConfigValue::Password(text) => {
                text.clone()
            }
            ConfigValue::Int(number) => number.to_string(),
            ConfigValue::Short(number) => number.to_string(),
            ConfigValue::Long(number) => number.to_string(),
            ConfigValue::Double(number) => java_double(*number),
            ConfigValue::List(parts) => parts.join(","),
        }
    }

    /// The value of any numeric type; very large integers are rounded.
    pub fn as_f64(&self) -> Option<f64> {
        match self {
            ConfigValue::Int(number) => Some(f64::from(*number)),
            ConfigValue::Short(number) => Some(f64::from(*number)),
            ConfigValue::Long(number) => Some(*number as f64),
            ConfigValue::Double(number) => Some(*number),
            _ => None,
        }
    }

    /// The value of any integer type.
    pub fn as_i64(&self) -> Option<i64> {
        match self {
            ConfigValue::Int(number) => Some(i64::from(*number)),
            ConfigValue::Short(number) => Some(i64::from(*number)),
            ConfigValue::Long(number) => Some(*number),
            _ => None,
        }
    }
}

/// Java's `Double.toString`: at least one digit after the point, and an exponent from 10^7 on and below 10^-3.
fn java_double(number: f64) -> String {
    let magnitude = number.abs();
    if number == 0.0 || (1e-3..1e7).contains(&magnitude) {
        return format!("{number:?}");
    }

    if !number.is_finite() {
        return if number.is_nan() {
            "NaN".into()
        } else if number > 0.0 {
            "Infinity".into()
        } else {
            "-Infinity".into()
        };
    }

    let text = format!("{number:e}");
    let (digits, exponent) = text.split_once('e').unwrap_or((&text, "0"));
    let point = if digits.contains('.') { "" } else { ".0" };
    format!("{digits}{point}E{exponent}")
}
