// Made from `schemas` by `cargo run --example generate`; not to be edited.

use crate::generated_code::*;

#[derive(Clone, Debug, Default, PartialEq)]
pub struct AccessBackupSecretRequest {
    pub name: String,
    pub is_write: bool,
    pub ciphertext: Bytes,
}

impl Message for AccessBackupSecretRequest {
    const NAME: &'static str = "AccessBackupSecretRequest";
    const VERSIONS: RangeInclusive<i16> = 0..=0;
    const FLEXIBLE: Option<i16> = Some(0);

    fn decode(d: &mut Decoder, version: i16) -> Result<Self, DecodeError> {
        known_version::<Self>(version)?;
        let name = d.string(true)?;
        let is_write = d.bool()?;
        let ciphertext = d.bytes(true)?;
        d.skip_tagged_fields()?;
        Ok(Self { name, is_write, ciphertext })
    }

    fn encode(&self, e: &mut Encoder, version: i16) -> Result<(), EncodeError> {
        encodable_version::<Self>(version)?;
        e.string(&self.name, true)?;
        e.bool(self.is_write);
        e.bytes(&self.ciphertext, true)?;
        e.no_tagged_fields();
        Ok(())
    }
}

impl Request for AccessBackupSecretRequest {
    const API_KEY: ApiKey = ApiKey::AccessBackupSecret;
    type Response = super::AccessBackupSecretResponse;
}
