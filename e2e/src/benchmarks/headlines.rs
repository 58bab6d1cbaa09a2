//! The figures that the README repeats. Each is a row of its table, found by its label.

use anyhow::{Result, bail};

use super::{logs, replication, sustained};

pub struct Headline {
    pub label: &'static str,
    pub case: &'static str,
    pub metric: &'static str,
}

pub const HEADLINES: [Headline; 5] = [
    Headline { label: "Highest produce rate", case: "sustained", metric: sustained::HIGHEST.rate },
    Headline {
        label: "From producer to consumer at 10 MB/s, p99",
        case: "sustained",
        metric: sustained::CONSUMED.p99,
    },
    Headline { label: "Peak memory of a broker", case: "sustained", metric: replication::MEMORY },
    Headline {
        label: "Highest rate with an fsync for every write",
        case: "durable",
        metric: sustained::HIGHEST.rate,
    },
    Headline { label: "Restart after `kill -9`, with 2 GB to recover", case: "recovery", metric: logs::TIME },
];

impl Headline {
    /// Returns `readme` with these figures in the headline's row.
    pub fn set(&self, readme: &str, [ottla, kafka]: [String; 2]) -> Result<String> {
        let start = format!("| {} |", self.label);
        let Some(row) = readme.lines().find(|line| line.starts_with(&start)) else {
            bail!("README.md must have a table row that starts with `{start}`");
        };
        Ok(readme.replacen(row, &format!("{start} {ottla} | {kafka} |"), 1))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_headline_replaces_one_row_of_the_readme() {
        let readme = std::fs::read_to_string("../README.md").unwrap();
        for headline in HEADLINES {
            let new = headline.set(&readme, ["1 s", "2 s"].map(str::to_owned)).unwrap();
            let changed: Vec<_> = new.lines().zip(readme.lines()).filter(|(new, old)| new != old).collect();
            assert_eq!(changed.len(), 1);
            assert_eq!(changed[0].0, format!("| {} | 1 s | 2 s |", headline.label));
        }
    }
}
