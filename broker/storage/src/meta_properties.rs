//! `meta.properties`: the cluster and node that own a log directory, in Java properties format as Kafka writes it.

use std::fmt::Write;
use std::path::Path;

use env::Env;
use model::{NodeId, TimestampMs, Uuid, properties};

use crate::error::StorageError;
use crate::small_file::{self, FileError};

const FILE_NAME: &str = "meta.properties";

/// The identity of a formatted log directory (version 1, KRaft).
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MetaProperties {
    /// The cluster's id; usually a UUID, but not necessarily.
    pub cluster_id: String,
    /// The node that owns the directory.
    pub node_id: NodeId,
    /// The directory's id; missing where Kafka before 3.7 formatted it.
    pub directory_id: Option<Uuid>,
}

impl MetaProperties {
    /// Reads the file of the log directory `dir`; `None` when it is not formatted.
    pub async fn read<E: Env>(env: &E, dir: &Path) -> Result<Option<MetaProperties>, FileError> {
        let path = dir.join(FILE_NAME);
        let Some(text) = small_file::read(env, &path).await? else { return Ok(None) };
        parse(&text).map(Some).map_err(|reason| FileError::corrupt(&path, reason))
    }

    /// Writes the file in the log directory `dir`, which marks it as formatted.
    pub async fn write<E: Env>(&self, env: &E, dir: &Path) -> Result<(), StorageError> {
        small_file::write(env, &dir.join(FILE_NAME), self.to_text(env.wall_clock())).await
    }

    fn to_text(&self, now: TimestampMs) -> String {
        let mut text = format!("#\n#{}\n", java_date(now));
        let mut put = |key: &str, value: &str| {
            let _ = writeln!(text, "{key}={}", properties::escape_value(value));
        };
        put("node.id", &self.node_id.to_string());
        if let Some(directory_id) = self.directory_id {
            put("directory.id", &directory_id.to_string());
        }
        put("version", "1");
        put("cluster.id", &self.cluster_id);
        text
    }
}

fn parse(text: impl AsRef<[u8]>) -> Result<MetaProperties, String> {
    let properties = properties::parse(text.as_ref()).map_err(|error| error.to_string())?;
    let get = |key: &str| properties.get(key).ok_or_else(|| format!("{key} is missing"));
    match get("version")?.value.as_str() {
        "1" => {}
        "0" => return Err("it belongs to a ZooKeeper-based broker, which is not supported".to_owned()),
        version => return Err(format!("unsupported version '{version}'")),
    }

    let node_id = &get("node.id")?.value;
    let directory_id = match properties.get("directory.id") {
        None => None,
        Some(id) => Some(id.value.parse::<Uuid>().map_err(|error| format!("directory.id: {error}"))?),
    };
    if directory_id.is_some_and(Uuid::is_reserved) {
        return Err("directory.id is a reserved id".to_owned());
    }

    Ok(MetaProperties {
        cluster_id: get("cluster.id")?.untrimmed.clone(),
        node_id: match node_id.parse() {
            Ok(id) if id >= 0 => NodeId(id),
            _ => return Err(format!("node.id '{node_id}' is not a node id")),
        },
        directory_id,
    })
}

/// Formats a time like the header comment of Java's properties files: `Sun Nov 22 17:55:25 UTC 2026`.
fn java_date(time: TimestampMs) -> String {
    const WEEKDAYS: [&str; 7] = ["Thu", "Fri", "Sat", "Sun", "Mon", "Tue", "Wed"];
    const MONTHS: [&str; 12] =
        ["Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"];
    let seconds = time.0.div_euclid(1000);
    let days = seconds.div_euclid(86_400);
    let second = seconds.rem_euclid(86_400);
    let (year, month, day) = time.utc_date();
    format!(
        "{} {} {day:02} {:02}:{:02}:{:02} UTC {year}",
        WEEKDAYS[days.rem_euclid(7) as usize],
        MONTHS[month as usize - 1],
        second / 3600,
        second / 60 % 60,
        second % 60,
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    fn properties(cluster_id: &str) -> MetaProperties {
        MetaProperties {
            cluster_id: cluster_id.to_owned(),
            node_id: NodeId(1),
            directory_id: Some("p5PvzBpESzKAnuKUDHfveQ".parse().unwrap()),
        }
    }

    #[test]
    fn the_text_is_kafkas() {
        let text = "#\n#Sun Nov 22 17:55:25 UTC 2026\nnode.id=1\ndirectory.id=p5PvzBpESzKAnuKUDHfveQ\nversion=1\n\
            cluster.id=4L6g3nShT-eMCtK--X86sw\n";
        let properties = properties("4L6g3nShT-eMCtK--X86sw");
        assert_eq!(properties.to_text(TimestampMs(1_795_370_125_582)), text);
        assert_eq!(parse(text), Ok(properties));
    }

    #[test]
    fn any_cluster_id_is_read_back() {
        for cluster_id in ["a=b:c#d!", " leading", "tab\tand \\u", "ümlaut \u{1f600}", "trailing "] {
            let properties = properties(cluster_id);
            let text = properties.to_text(TimestampMs(0));
            assert_eq!(parse(&text), Ok(properties), "{text}");
        }
    }

    #[test]
    fn all_java_properties_syntax_is_accepted() {
        let text = "\u{feff}! a comment\r  node.id : 7 \r\ncluster.id\tx\\\n  \\u0041\nversion=1\n\nunknown=ignored\n";
        let expected = MetaProperties { cluster_id: "xA".to_owned(), node_id: NodeId(7), directory_id: None };
        assert_eq!(parse(text), Ok(expected));
    }

    #[test]
    fn corruption_is_an_error() {
        for bad in [
            "",
            "version=1\nnode.id=1\n",
            "version=1\ncluster.id=x\n",
            "node.id=1\ncluster.id=x\n",
            "version=0\nbroker.id=1\ncluster.id=x\n",
            "version=2\nnode.id=1\ncluster.id=x\n",
            "version=1\nnode.id=-1\ncluster.id=x\n",
            "version=1\nnode.id=one\ncluster.id=x\n",
            "version=1\nnode.id=1\ncluster.id=x\ndirectory.id=x\n",
            "version=1\nnode.id=1\ncluster.id=x\ndirectory.id=AAAAAAAAAAAAAAAAAAAAAQ\n",
            "version=1\nnode.id=1\ncluster.id=x\0\0\0\0",
            "version=1\nnode.id=1\ncluster.id=\\u00g0\n",
        ] {
            assert!(parse(bad).is_err(), "{bad:?}");
        }
    }

    #[test]
    fn dates_are_javas() {
        for (time, text) in [
            (0, "Thu Jan 01 00:00:00 UTC 1970"),
            (951_782_400_000, "Tue Feb 29 00:00:00 UTC 2000"),
            (1_709_251_199_999, "Thu Feb 29 23:59:59 UTC 2024"),
            (4_107_542_400_000, "Mon Mar 01 00:00:00 UTC 2100"),
            (-1, "Wed Dec 31 23:59:59 UTC 1969"),
        ] {
            assert_eq!(java_date(TimestampMs(time)), text);
        }
    }
}
