//! What the commands share that change a running cluster's backup.

use client::ClientError;
use remote::PinError;
use serde_json::json;

use crate::terminal::failure::{CommandError, CommandResult};
use crate::terminal::output::{self, OutputArgs, Row, View};

pub(super) fn parse_pin(text: &str) -> Result<String, PinError> {
    // That is a point in the wrong place, and the newest would be pinned under its name.
    if remote::is_point_name(text) {
        return Err(PinError::NameOfPoint);
    }
    if remote::is_pin_name(text) { Ok(text.to_owned()) } else { Err(PinError::InvalidName) }
}

/// The failure of a ManageBackup request.
pub(super) fn failure(error: ClientError) -> CommandError {
    if matches!(error, ClientError::Unsupported { .. }) {
        return CommandError::new("this command needs brokers of Ottla 0.4.0 or later", "ottla status");
    }
    CommandError::from(error)
        .with_needed_right("this needs Alter on the cluster", "--operation Alter --cluster")
}

pub(super) fn print_pin(pin: &str, point: &str, state: &str, output: OutputArgs) -> CommandResult {
    let row = Row {
        name: pin.to_owned(),
        cells: [pin, point, state].map(str::to_owned).into(),
        json: json!({"pin": pin, "point": point, "state": state}),
    };
    let columns = &["PIN", "POINT", "STATE"];
    output::print(&View { kind: "RecoveryPointPin", columns, wide_columns: &[], rows: vec![row] }, output)?;
    Ok(0)
}
