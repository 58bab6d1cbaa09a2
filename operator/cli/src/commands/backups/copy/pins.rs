//! The pins of a copy. The source can only add to them, because a pin that it removed or moved would expose its point to
//! pruning.

use remote::{Pins, keys};

use super::target::{Target, read_for_update};
use super::transfer::{Existing, corruption_in_copy};
use crate::commands::backups::points;
use crate::terminal::failure::{CommandError, note};

/// Removes the `unpinned`, and then adds the source's pins of the points that the copy has. Returns the problem if the
/// copy's pins are corrupt.
pub(super) async fn update(
    target: &Target,
    source_pins: &Pins,
    unpinned: &[String],
    existing: Existing,
) -> Result<Option<String>, CommandError> {
    let (stored, condition) = read_for_update(&target.bucket, keys::PINS, Pins::decode).await?;
    let mut pins = match &stored {
        Ok(pins) => pins.clone(),
        Err(corruption) if corruption.corruption.is_none() || existing == Existing::Repair => Pins::default(),
        Err(corruption) => return Ok(Some(corruption_in_copy(target, corruption))),
    };

    for pin in unpinned {
        if pins.remove(pin).is_none() {
            note(&format!("warning: {target} has no pin {pin}"));
        }
    }

    for (pin, point) in source_pins.iter() {
        if points::read(&target.bucket, point).await?.is_some()
            && let Err(error) = pins.add(pin, point)
        {
            note(&format!("warning: cannot pin {point} as {pin} in {target}: {error}, with --unpin NAME"));
        }
    }

    if stored.as_ref() != Ok(&pins) {
        target.confirm_claim().await?;
        target.put(keys::PINS, pins.encode(), condition).await?;
    }
    Ok(None)
}
