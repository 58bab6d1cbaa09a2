//! `encoding` in a build without the feature `schemas`: no option chooses a schema, so records stay as they are.

use clap::Args;
use client::ProducerRecord;

use crate::session::connect::Connect;
use crate::terminal::failure::CommandError;

#[derive(Debug, Args)]
pub struct SchemaArgs {}

#[derive(Default)]
pub struct Encoders {}

impl SchemaArgs {
    pub fn has_value_schema(&self) -> bool {
        false
    }

    pub async fn encoders(&self, _: &Connect, _topic: &str) -> Result<Encoders, CommandError> {
        Ok(Encoders {})
    }
}

impl Encoders {
    pub fn take_json(&self, _line: &[u8], _: &mut ProducerRecord) -> Result<(), String> {
        Ok(())
    }

    pub fn encode(&self, _: &mut ProducerRecord) -> Result<(), String> {
        Ok(())
    }
}
