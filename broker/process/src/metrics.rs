//! An encoder for the Prometheus text format, version 0.0.4.
//!
//! No crate can write the series that Kafka dashboards expect. `prometheus-client` writes only OpenMetrics and has no
//! summaries. `prometheus` adds a `_sum` to every summary, which is not measured for all of ours,
//! and allocates two strings for each label of each sample, of which there are many per partition.

use std::fmt::{Display, Write};

/// The content type of a [`Text`].
pub const CONTENT_TYPE: &str = "text/plain; version=0.0.4; charset=utf-8";

/// A metrics page, written one family at a time.
#[derive(Debug, Default)]
pub struct Text(String);

impl Text {
    /// The finished page.
    pub fn into_string(self) -> String {
        self.0
    }

    /// Starts a family of counters. By convention `name` ends in `_total`.
    pub fn counter(&mut self, name: &str, help: &str) -> Family<'_> {
        self.family(name, help, "counter")
    }

    /// Starts a family of gauges.
    pub fn gauge(&mut self, name: &str, help: &str) -> Family<'_> {
        self.family(name, help, "gauge")
    }

    /// Starts a family of summaries: quantiles, a count, and optionally a sum.
    pub fn summary(&mut self, name: &str, help: &str) -> Family<'_> {
        self.family(name, help, "summary")
    }

    /// Starts a family of histograms: cumulative buckets, a count and a sum.
    pub fn histogram(&mut self, name: &str, help: &str) -> Family<'_> {
        self.family(name, help, "histogram")
    }

    fn family(&mut self, name: &str, help: &str, kind: &str) -> Family<'_> {
        put(&mut self.0, format_args!("# HELP {name} {help}\n# TYPE {name} {kind}\n"));
        Family { out: &mut self.0, name: name.to_owned() }
    }
}

/// A metric family, to which samples are added.
#[derive(Debug)]
pub struct Family<'a> {
    out: &'a mut String,
    name: String,
}

/// Names and values of labels.
pub type Labels<'a> = [(&'a str, &'a dyn Display)];

impl Family<'_> {
    /// Adds one sample.
    pub fn sample(&mut self, labels: &Labels<'_>, value: impl Display) -> &mut Self {
        self.line("", labels, &value)
    }

    /// Adds a `_bucket` sample of a histogram, for the values up to `limit`.
    pub fn bucket(&mut self, limit: impl Display, count: u64) -> &mut Self {
        self.line("_bucket", &[("le", &limit)], &count)
    }

    /// Adds the `_count` sample of a summary or histogram.
    pub fn count(&mut self, labels: &Labels<'_>, value: impl Display) -> &mut Self {
        self.line("_count", labels, &value)
    }

    /// Adds the `_sum` sample of a summary or histogram.
    pub fn sum(&mut self, labels: &Labels<'_>, value: impl Display) -> &mut Self {
        self.line("_sum", labels, &value)
    }

    fn line(&mut self, suffix: &str, labels: &Labels<'_>, value: &dyn Display) -> &mut Self {
        put(self.out, format_args!("{}{suffix}", self.name));
        for (index, (label, value)) in labels.iter().enumerate() {
            let open = if index == 0 { '{' } else { ',' };
            put(self.out, format_args!("{open}{label}=\"{}\"", Escaped(*value)));
        }
        let close = if labels.is_empty() { "" } else { "}" };
        put(self.out, format_args!("{close} {value}\n"));
        self
    }
}

fn put(out: &mut String, text: std::fmt::Arguments<'_>) {
    out.write_fmt(text).expect("writing to a string cannot fail");
}

/// A label's value: backslash, quote and line break are escaped.
struct Escaped<'a>(&'a dyn Display);

impl Display for Escaped<'_> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        struct Escape<'a, 'b>(&'a mut std::fmt::Formatter<'b>);
        impl Write for Escape<'_, '_> {
            fn write_str(&mut self, text: &str) -> std::fmt::Result {
                text.chars().try_for_each(|c| match c {
                    '\\' => self.0.write_str("\\\\"),
                    '"' => self.0.write_str("\\\""),
                    '\n' => self.0.write_str("\\n"),
                    c => self.0.write_char(c),
                })
            }
        }
        write!(Escape(f), "{}", self.0)
    }
}
