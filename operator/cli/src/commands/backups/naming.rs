//! How a command line names a recovery point: by whatever `ottla backups list` has printed for it.

use remote::PointChoice;

use crate::terminal::output::join;

/// What `-o name` prints before a point's name, in the commands that list points.
const KINDS: [&str; 3] = ["recoverypoint/", "recoverypointcopy/", "backupverification/"];

pub(super) fn parse_choice(text: &str) -> Result<PointChoice, String> {
    plain(text).parse()
}

/// The same, as the text that the brokers accept.
pub(super) fn parse_point(text: &str) -> Result<String, String> {
    parse_choice(text).map(|_| plain(text).to_owned())
}

/// A point's pins in a table. A pin whose bare name means something else, such as `latest`, gets the prefix `pin:`.
pub(super) fn pins_cell(pins: &[String]) -> String {
    join(pins.iter().map(|pin| match pin.parse() {
        Ok(PointChoice::Pinned(_)) if !pin.starts_with('-') => pin.clone(),
        _ => format!("pin:{pin}"),
    }))
}

/// Removes the kind of `-o name`. The pins in one cell keep the same point, so the first stands for all.
fn plain(text: &str) -> &str {
    if let Some(name) = KINDS.iter().find_map(|kind| text.strip_prefix(kind)) {
        return name;
    }

    let is_pin = |part: &str| matches!(part.parse(), Ok(PointChoice::Pinned(_)));
    match text.split_once(',') {
        Some((first, _)) if text.split(',').all(is_pin) => first,
        _ => text,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const NAME: &str = "20270131T120000Z-0123456789ab";

    #[test]
    fn a_cell_of_pins_names_their_point() {
        for first in ["audit", "latest", "-", NAME] {
            let pins = [first.to_owned(), "other".to_owned()];
            for cell in [pins_cell(&pins), pins_cell(&pins[..1])] {
                assert_eq!(parse_choice(&cell), Ok(PointChoice::Pinned(first.to_owned())), "{cell}");
            }
        }
    }

    #[test]
    fn a_kind_is_removed_and_a_list_of_points_is_refused() {
        assert_eq!(parse_point(&format!("recoverypoint/{NAME}")).unwrap(), NAME);
        assert!(parse_point(&format!("{NAME},{NAME}")).is_err() && parse_point("topic/orders").is_err());
    }
}
