//! Which topics, groups and config keys a link copies.

use api::Violation;
use api::kafka_mirror_link::LinkSettings;
use regex::{RegexBuilder, RegexSet, RegexSetBuilder};

/// The size limit of one compiled expression, and of all expressions of a list.
const COMPILED_BYTES_MAX: (usize, usize) = (1 << 20, 8 << 20);

/// The compiled filters of a link.
pub(crate) struct Filters {
    topics: (RegexSet, RegexSet),
    groups: (RegexSet, RegexSet),
    excluded_configs: RegexSet,
}

impl Filters {
    pub(crate) fn new(settings: &LinkSettings) -> Result<Self, Violation> {
        let LinkSettings { topics, groups, configs, .. } = settings;
        Ok(Self {
            topics: (
                compile("topics.include", &topics.include)?,
                compile("topics.exclude", &topics.exclude)?,
            ),
            groups: (
                compile("groups.include", &groups.include)?,
                compile("groups.exclude", &groups.exclude)?,
            ),
            excluded_configs: compile("configs.exclude", &configs.exclude)?,
        })
    }

    pub(crate) fn includes_topic(&self, name: &str) -> bool {
        self.topics.0.is_match(name) && !self.topics.1.is_match(name)
    }

    /// Whether `topics.include` does not select the topic, and `topics.exclude` does not mention it either.
    pub(crate) fn overlooks_topic(&self, name: &str) -> bool {
        !self.topics.0.is_match(name) && !self.topics.1.is_match(name)
    }

    pub(crate) fn includes_group(&self, id: &str) -> bool {
        !id.starts_with("__") && self.groups.0.is_match(id) && !self.groups.1.is_match(id)
    }

    pub(crate) fn excludes_config(&self, key: &str) -> bool {
        self.excluded_configs.is_match(key)
    }
}

/// Whether a topic belongs to Kafka, to a link or to MirrorMaker 2, and is therefore never copied.
pub(crate) fn is_internal(topic: &str, separator: &str) -> bool {
    let ends_with = |words: &[&str]| [".", separator].iter().any(|dot| topic.ends_with(&words.join(dot)));
    topic.starts_with("__")
        || topic.starts_with('.')
        || (topic.starts_with("mm2") && ends_with(&["", "internal"]))
        || ends_with(&["", "checkpoints", "internal"])
}

/// Whether the filters of a link select a topic. Invalid filters count as selecting it, because
/// they may be meant to.
pub fn selects_topic(settings: &LinkSettings, topic: &str) -> bool {
    Filters::new(settings).ok().is_none_or(|filters| filters.includes_topic(topic))
}

/// Checks the regular expressions of a link. Paths start below `spec`.
pub fn check_filters(settings: &LinkSettings) -> Vec<Violation> {
    Filters::new(settings).err().into_iter().collect()
}

fn compile(path: &str, patterns: &[String]) -> Result<RegexSet, Violation> {
    for (index, pattern) in patterns.iter().enumerate() {
        // Each pattern is first compiled alone, because the added group would balance a malformed
        // one such as `a)|(b`.
        if let Err(error) = RegexBuilder::new(pattern).size_limit(COMPILED_BYTES_MAX.0).build() {
            let error = error.to_string();
            let cause = error.lines().last().unwrap_or_default().trim_start_matches("error: ");
            let advice = if cause.contains("look-around") {
                "use the list of exclusions instead"
            } else {
                "write, for example, 'orders\\..*' for all names that start with 'orders.'"
            };
            let message = format!("'{pattern}' is not a supported regular expression ({cause}): {advice}");
            return Err(Violation { path: format!("{path}[{index}]"), message });
        }
    }
    let whole = patterns.iter().map(|pattern| format!("^(?:{pattern})$"));
    RegexSetBuilder::new(whole).size_limit(COMPILED_BYTES_MAX.1).build().map_err(|error| Violation {
        path: path.to_owned(),
        message: format!("the regular expressions cannot be combined ({error}): use fewer or simpler ones"),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn settings(include: &[&str], exclude: &[&str]) -> LinkSettings {
        let mut settings = LinkSettings::default();
        settings.topics.include = include.iter().map(ToString::to_string).collect();
        settings.topics.exclude = exclude.iter().map(ToString::to_string).collect();
        settings
    }

    #[test]
    fn a_filter_matches_whole_names_and_exclusion_wins() {
        let filters = Filters::new(&settings(&["orders|shop\\..*"], &[".*\\.tmp"])).unwrap();
        let names = ["orders", "orders2", "xorders", "shop.a", "shop.a.tmp"];
        assert_eq!(names.map(|name| filters.includes_topic(name)), [true, false, false, true, false]);
        assert!(!Filters::new(&settings(&[], &[])).unwrap().includes_topic("orders"));
    }

    #[test]
    fn a_wrong_expression_is_named() {
        for wrong in ["*", "a)|(b", "(?!x).*", "(a{1000}){1000}"] {
            let violations = check_filters(&settings(&["ok", wrong], &[]));
            assert_eq!(violations[0].path, "topics.include[1]");
            assert!(violations[0].message.contains(wrong), "{}", violations[0].message);
        }
    }

    #[test]
    fn internal_topics_are_those_of_mirror_maker_2() {
        for name in [
            "__consumer_offsets",
            "mm2-offsets.a.internal",
            "a.checkpoints.internal",
            "a_checkpoints_internal",
        ] {
            assert!(is_internal(name, "_"), "{name}");
        }
        assert!(!is_internal("billing.internal", ".") && !is_internal("_schemas", "."));
    }
}
