//! The rack of the pod's broker. The operator copies a label of the Kubernetes node to an annotation of the pod, and the
//! kubelet projects that annotation into a file.
//!
//! The annotation arrives shortly after the pod starts, and only while the operator is running. So that brokers can start
//! without the operator, the last rack is cached on the volume and used after a timeout: a volume rarely changes zones.

use std::fs;
use std::path::PathBuf;
use std::time::{Duration, Instant};

use tokio::time::sleep;

/// How long a new pod waits for the annotation before it falls back to the cached rack.
pub const TIMEOUT: Duration = Duration::from_secs(20);
const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// The sources of a broker's rack.
#[derive(Debug)]
pub struct RackSource {
    /// The key of the node label.
    pub label: String,
    /// The file with the projected annotation.
    pub annotation: PathBuf,
    /// The file with the last rack, as `label=rack`. A rack that was cached for another label is not used.
    pub cached: PathBuf,
    /// How long to wait for the annotation before using the cached rack.
    pub timeout: Duration,
}

impl RackSource {
    /// The message shown while the pod waits for its rack.
    pub fn reason(&self) -> String {
        format!(
            "waiting for the broker's rack, the label {} of the Kubernetes node, which the operator copies to the pod: \
             check that the operator is running, and check the status of the KafkaCluster",
            self.label
        )
    }

    /// Waits until the rack is known.
    pub async fn wait(&self) -> String {
        let started = Instant::now();
        let mut has_warned = false;
        loop {
            let waited = started.elapsed();
            if let Some(rack) = self.find(waited) {
                return rack;
            }
            if waited >= self.timeout && !has_warned {
                has_warned = true;
                tracing::warn!("{}", self.reason());
            }
            sleep(POLL_INTERVAL).await;
        }
    }

    fn find(&self, waited: Duration) -> Option<String> {
        // Without the annotation the file is empty.
        let annotation = fs::read_to_string(&self.annotation).unwrap_or_default();
        if !annotation.trim().is_empty() {
            return Some(annotation.trim().to_owned());
        }
        if waited < self.timeout {
            return None;
        }

        let cached = fs::read_to_string(&self.cached).ok()?;
        // A line without a line feed was only partially written.
        let (label, rack) = cached.strip_suffix('\n')?.split_once('=')?;
        (label == self.label).then(|| {
            tracing::warn!(
                rack,
                "the operator has not set the pod's rack annotation; using the broker's last known rack"
            );
            rack.to_owned()
        })
    }

    /// Caches the rack for the next start. If that fails, the next start only has to wait for the operator.
    pub fn cache(&self, rack: &str) {
        let line = format!("{}={rack}\n", self.label);
        if fs::read_to_string(&self.cached).is_ok_and(|found| found == line) {
            return;
        }
        if let Err(error) = fs::write(&self.cached, line) {
            tracing::warn!(
                %error,
                path = %self.cached.display(),
                "failed to cache the rack on the volume; the next start may have to wait for the operator"
            );
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_annotation_applies_at_once_and_the_cached_rack_after_the_timeout() {
        let dir = tempfile::tempdir().unwrap();
        let path = |name: &str| dir.path().join(name);
        let source_with = |label: &str| RackSource {
            label: label.to_owned(),
            annotation: path("annotation"),
            cached: path("rack"),
            timeout: TIMEOUT,
        };
        let source = source_with("zone");
        // Without an annotation or a cached rack there is no result, however long the wait.
        assert_eq!(source.find(TIMEOUT * 100), None);
        fs::write(path("annotation"), "").unwrap();
        assert_eq!(source.find(TIMEOUT * 100), None);

        source.cache("a");
        assert_eq!(source.find(TIMEOUT / 2), None);
        assert_eq!(source.find(TIMEOUT).as_deref(), Some("a"));
        assert_eq!(source_with("region").find(TIMEOUT), None);
        fs::write(path("annotation"), "b").unwrap();
        assert_eq!(source.find(Duration::ZERO).as_deref(), Some("b"));

        fs::write(path("annotation"), "").unwrap();
        fs::write(path("rack"), "zone=eu-we").unwrap();
        assert_eq!(source.find(TIMEOUT), None, "a partially written line was used");
    }
}
