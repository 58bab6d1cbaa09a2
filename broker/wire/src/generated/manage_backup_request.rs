// Made from `schemas` by `cargo run --example generate`; not to be edited.

use crate::generated_code::*;

#[derive(Clone, Debug, Default, PartialEq)]
pub struct ManageBackupRequest {
    pub action: String,
    pub point: String,
    pub pin: String,
    pub topics: Vec<String>,
}

impl Message for ManageBackupRequest {
    const NAME: &'static str = "ManageBackupRequest";
    const VERSIONS: RangeInclusive<i16> = 0..=0;
    const FLEXIBLE: Option<i16> = Some(0);

    fn decode(d: &mut Decoder, version: i16) -> Result<Self, DecodeError> {
        known_version::<Self>(version)?;
        let action = d.string(true)?;
        let point = d.string(true)?;
        let pin = d.string(true)?;
        let topics = d.array(true, |d| d.string(true))?;
        d.skip_tagged_fields()?;
        Ok(Self { action, point, pin, topics })
    }

    fn encode(&self, e: &mut Encoder, version: i16) -> Result<(), EncodeError> {
        encodable_version::<Self>(version)?;
        e.string(&self.action, true)?;
        e.string(&self.point, true)?;
        e.string(&self.pin, true)?;
        e.array_len(self.topics.len(), true)?;
        for item in &self.topics {
            e.string(item, true)?;
        }
        e.no_tagged_fields();
        Ok(())
    }
}

impl Request for ManageBackupRequest {
    const API_KEY: ApiKey = ApiKey::ManageBackup;
    type Response = super::ManageBackupResponse;
}
