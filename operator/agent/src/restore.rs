//! The agent's part in a restore: it reports what restored volumes hold, records the image on them, and refuses to start a
//! pod that was copied from another namespace.

use std::fs;

use render::{Placement, UNKNOWN_CLUSTER_ID, VolumeContents, VolumeReport};
use serde_json::Value;

use crate::exit::{ExitCode, FatalError};
use crate::volume::{Contents, Owner, Volume};

/// The limits of a reported file name and image. Kubernetes truncates a termination message at 4 KiB.
const FILE_CHARS_MAX: usize = 32;
const IMAGE_BYTES_MAX: usize = 512;

/// What a pod knows of itself beside its annotations. The pods of earlier operators have neither value.
#[derive(Debug, clap::Args)]
pub struct Origin {
    /// Namespace of the pod. The broker does not start with the annotations of a pod from another namespace.
    #[arg(long, value_name = "NAME", env = "POD_NAMESPACE")]
    namespace: Option<String>,
    /// The ottla.dev/broker annotation. Its image is recorded on the volumes, so that a cluster that is restored from
    /// them keeps it.
    #[arg(long, value_name = "JSON", env = "OTTLA_BROKER")]
    broker: Option<String>,
}

impl Origin {
    /// Writes nothing.
    ///
    /// # Errors
    /// The broker must not start. If the operator only wants to know the contents of the volumes, the failure reports them.
    pub async fn check(&self, placement: &Placement, volumes: &[Volume]) -> Result<(), FatalError> {
        self.check_namespace(&placement.domain)?;
        if placement.cluster_id != UNKNOWN_CLUSTER_ID {
            return Ok(());
        }
        let mut report = VolumeReport { volumes: Vec::new(), image: volumes.iter().find_map(recorded_image) };
        for volume in volumes {
            report.volumes.push(reported(volume.contents().await?));
        }
        Err(FatalError::new(ExitCode::Inspected, report.to_message()))
    }

    /// A copied pod has the addresses of the original's controllers, and may have its certificate too.
    fn check_namespace(&self, domain: &str) -> Result<(), FatalError> {
        match (self.namespace.as_deref(), domain.split('.').nth(1)) {
            (Some(own), Some(original)) if own != original => Err(FatalError::new(
                ExitCode::Configuration,
                format_args!(
                    "this pod was copied from namespace {original}, and would join the cluster there: create the \
                     KafkaCluster in namespace {own}, and the operator replaces the pod"
                ),
            )),
            _ => Ok(()),
        }
    }

    /// Records the image on volumes that belong to this node. A full volume must not keep the broker from starting.
    pub fn record_image(&self, volumes: &[Volume]) {
        let request = self.broker.as_deref().and_then(|text| serde_json::from_str::<Value>(text).ok());
        let Some(image) = request.as_ref().and_then(|request| request["image"].as_str()) else { return };
        for volume in volumes.iter().filter(|volume| recorded_image(volume).as_deref() != Some(image)) {
            if let Err(error) = fs::write(volume.image(), format!("{image}\n")) {
                let path = volume.image();
                tracing::warn!(path = %path.display(), %error, "failed to record the image; retrying at the next start");
            }
        }
    }
}

/// A file without its final newline was not written completely.
fn recorded_image(volume: &Volume) -> Option<String> {
    let text = fs::read_to_string(volume.image()).ok()?;
    text.strip_suffix('\n').filter(|image| (1..=IMAGE_BYTES_MAX).contains(&image.len())).map(str::to_owned)
}

fn reported(contents: Contents) -> VolumeContents {
    match contents {
        Contents::Nothing => VolumeContents::Empty,
        Contents::Logs(Owner { cluster_id, node_id }) => VolumeContents::Logs { cluster_id, node_id },
        Contents::Foreign(file) => {
            VolumeContents::Foreign { file: file.chars().take(FILE_CHARS_MAX).collect() }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_pod_from_another_namespace_does_not_start() {
        let check = |namespace: Option<&str>, domain| {
            Origin { namespace: namespace.map(str::to_owned), broker: None }.check_namespace(domain)
        };
        assert!(check(Some("shop"), "demo-pods.shop.svc").is_ok());
        assert!(check(None, "demo-pods.shop.svc").is_ok());
        let failure = check(Some("copy"), "demo-pods.shop.svc").unwrap_err();
        assert_eq!(failure.code, ExitCode::Configuration);
        assert!(failure.to_string().contains("copied from namespace shop"), "{failure}");
    }

    #[test]
    fn the_last_image_is_recorded_and_a_torn_record_is_ignored() {
        let dir = tempfile::tempdir().unwrap();
        let volumes = [Volume::new(0, &dir.path().join("data")).unwrap()];
        assert_eq!(recorded_image(&volumes[0]), None);
        for image in ["registry.example/ottla:1", "ottla:2"] {
            let broker = Some(serde_json::json!({"image": image}).to_string());
            Origin { namespace: None, broker }.record_image(&volumes);
            assert_eq!(recorded_image(&volumes[0]).as_deref(), Some(image));
        }
        fs::write(volumes[0].image(), "ottla:").unwrap();
        assert_eq!(recorded_image(&volumes[0]), None);
    }
}
