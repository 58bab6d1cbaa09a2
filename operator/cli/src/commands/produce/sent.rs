//! The records that `ottla produce` has sent, and their results.

use std::collections::VecDeque;

use client::{ClientError, Delivered, Delivery};
use serde_json::{Value, json};

use super::Report;
use crate::terminal::failure::CommandError;
use crate::terminal::output;

/// Pending deliveries in input order, and counts of the completed ones.
#[derive(Default)]
pub(super) struct Sent {
    pub(super) deliveries: VecDeque<Delivery>,
    pub(super) written_count: u64,
    pub(super) failed_count: u64,
    /// The first timeout, or else the first error.
    pub(super) error: Option<ClientError>,
}

impl Sent {
    /// Waits for the oldest record. Cancel-safe.
    pub(super) async fn complete_one(&mut self, report: Report) -> Result<(), CommandError> {
        let Some(delivery) = self.deliveries.front().cloned() else { return Ok(()) };
        let outcome = delivery.wait().await;
        self.deliveries.pop_front();

        match outcome {
            Ok(delivered) => {
                self.written_count += 1;
                if report == Report::Jsonl {
                    output::write(&format!("{}\n", delivered_json(&delivered)))?;
                }
            }
            Err(error) => {
                self.failed_count += 1;
                if self.error.is_none() || (error.is_timeout() && !self.has_timed_out()) {
                    self.error = Some(error);
                }
            }
        }
        Ok(())
    }

    /// Whether a record was not acknowledged in time.
    pub(super) fn has_timed_out(&self) -> bool {
        self.error.as_ref().is_some_and(ClientError::is_timeout)
    }
}

fn delivered_json(delivered: &Delivered) -> Value {
    json!({
        "topic": delivered.partition.topic,
        "partition": delivered.partition.partition.0,
        "offset": delivered.offset.map(|offset| offset.0),
        "timestamp": delivered.timestamp.0,
    })
}
