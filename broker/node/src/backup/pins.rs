//! The pins are in the bucket, so that they outlast the cluster. The metadata has a copy, so that the loss of that one object
//! does not expire the pinned points. Callers hold the catalog's lock.

use std::collections::BTreeMap;

use env::{Env, ObjectVersion};
use remote::Pins;

use super::{Backup, Problem};
use crate::remote::RemoteErrorKind;

/// The name of a pin follows, and the value is its point.
const KEY_PREFIX: &str = "backup/pin/";

impl<E: Env> Backup<E> {
    /// The pins, with their object's version. An object that is missing or corrupt is first written again.
    pub(super) async fn pins(&self) -> Result<(Pins, Option<ObjectVersion>), Problem> {
        let copy = self.copied_pins();
        let has_copy = copy != Pins::default();

        match self.attempt(|| self.remote.store.read_pins()).await {
            Ok((_, None)) if has_copy => {}
            Ok((pins, version)) => {
                self.copy_pins(&pins).await?;
                return Ok((pins, version));
            }
            Err(error) if error.kind != RemoteErrorKind::Missing => return Err(error.into()),
            Err(_) if has_copy => {}
            Err(mut error) => {
                error.message += "; or delete it, which unpins all recovery points. None expires meanwhile";
                return Err(error.into());
            }
        }

        tracing::warn!(
            "the object `pins` is missing or corrupt; writing it again from the cluster's metadata"
        );
        self.remote.collector.rewrite_pins(&copy).await?;
        Ok(self.remote.store.read_pins().await?)
    }

    /// Replaces the pins that were read in this `version`.
    pub(super) async fn write_pins(
        &self,
        pins: &Pins,
        version: Option<ObjectVersion>,
    ) -> Result<(), Problem> {
        self.remote.collector.write_pins(pins, version).await?;
        self.copy_pins(pins).await
    }

    /// The pins as the metadata has them.
    pub(super) fn copied_pins(&self) -> Pins {
        let mut pins = Pins::default();
        for (pin, point) in self.metadata.image().backup_entries(KEY_PREFIX) {
            if !remote::is_point_name(point) || pins.add(pin, point).is_err() {
                tracing::debug!(pin, point, "ignoring an invalid pin in the metadata");
            }
        }
        pins
    }

    async fn copy_pins(&self, pins: &Pins) -> Result<(), Problem> {
        let copy = self.copied_pins();
        if copy == *pins {
            return Ok(());
        }

        let mut changes = BTreeMap::from_iter(copy.iter().map(|(pin, _)| (pin, "")));
        changes.extend(pins.iter());
        let values = Vec::from_iter(
            changes.into_iter().map(|(pin, point)| (format!("{KEY_PREFIX}{pin}"), point.to_owned())),
        );

        let phase = self.metadata.image().restore_phase();
        self.send_values(phase, values).await?;
        self.await_metadata(|_| self.copied_pins() == *pins).await
    }
}
