//! Selects topics by one of Java's regular expressions.

use fancy_regex::Regex;

use super::Error;

/// A pattern that a whole topic name must match.
#[derive(Debug)]
pub struct TopicFilter(Regex);

impl TopicFilter {
    /// A regular expression as it is.
    pub fn exact(pattern: &str) -> Result<Self, Error> {
        let regex = Regex::new(pattern).and_then(|_| Regex::new(&format!("^(?:{pattern})$")));
        regex.map(Self).map_err(|_| Error::failed(format!("{pattern} is an invalid regex.")))
    }

    /// The value of `--topic`, in which commas separate alternatives, and spaces and outer quotes mean nothing.
    pub fn from_list(list: &str) -> Result<Self, Error> {
        Self::exact(list.trim().replace(',', "|").replace(' ', "").trim_matches(['"', '\'']))
    }

    /// Whether `topic` is selected. A pattern that backtracks too much is an error.
    pub fn matches(&self, topic: &str) -> Result<bool, Error> {
        self.0.is_match(topic).map_err(|error| {
            Error::failed(format!(
                "cannot match topic {topic} against the pattern: {error}; simplify the pattern"
            ))
        })
    }

    /// The selected ones of `topics`.
    pub fn select<'a>(&self, topics: impl IntoIterator<Item = &'a String>) -> Result<Vec<String>, Error> {
        let mut selected = Vec::new();
        for topic in topics {
            if self.matches(topic)? {
                selected.push(topic.clone());
            }
        }
        Ok(selected)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_pattern_must_match_the_whole_name() {
        let topics = ["__internal", "a", "ab", "b"].map(str::to_owned);
        for (list, expected) in
            [("a", "a"), ("'a, b'", "a b"), ("a.*", "a ab"), ("(?!__).*", "a ab b"), ("", "")]
        {
            assert_eq!(TopicFilter::from_list(list).unwrap().select(&topics).unwrap().join(" "), expected);
        }
        assert!(TopicFilter::from_list("*").is_err() && TopicFilter::from_list("a)|(b").is_err());
    }
}
