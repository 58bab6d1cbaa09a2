// Made from `schemas` by `cargo run --example generate`; not to be edited.

use crate::generated_code::*;

#[derive(Clone, Debug, Default, PartialEq)]
pub struct AlterResourceOwnersRequest {
    pub owners: Vec<AlteredResourceOwner>,
}

impl Message for AlterResourceOwnersRequest {
    const NAME: &'static str = "AlterResourceOwnersRequest";
    const VERSIONS: RangeInclusive<i16> = 0..=1;
    const FLEXIBLE: Option<i16> = Some(0);

    fn decode(d: &mut Decoder, version: i16) -> Result<Self, DecodeError> {
        known_version::<Self>(version)?;
        let owners = d.array(true, |d| AlteredResourceOwner::decode(d, version))?;
        d.skip_tagged_fields()?;
        Ok(Self { owners })
    }

    fn encode(&self, e: &mut Encoder, version: i16) -> Result<(), EncodeError> {
        encodable_version::<Self>(version)?;
        e.array_len(self.owners.len(), true)?;
        for item in &self.owners {
            item.encode(e, version)?;
        }
        e.no_tagged_fields();
        Ok(())
    }
}

impl Request for AlterResourceOwnersRequest {
    const API_KEY: ApiKey = ApiKey::AlterResourceOwners;
    type Response = super::AlterResourceOwnersResponse;
}

#[derive(Clone, Debug, Default, PartialEq)]
pub struct AlteredResourceOwner {
    pub key: String,
    pub owner: Option<String>,
    pub revocation: i8,
}

impl AlteredResourceOwner {
    pub(super) fn decode(d: &mut Decoder, version: i16) -> Result<Self, DecodeError> {
        let key = d.string(true)?;
        let owner = d.nullable_string(true)?;
        let revocation = if version == 1 { d.i8()? } else { 0 };
        d.skip_tagged_fields()?;
        Ok(Self { key, owner, revocation })
    }

    pub(super) fn encode(&self, e: &mut Encoder, version: i16) -> Result<(), EncodeError> {
        e.string(&self.key, true)?;
        match &self.owner {
            None => e.null_string(true),
            Some(value) => {
                e.string(value, true)?;
            }
        }
        if version == 1 {
            e.i8(self.revocation);
        } else if self.revocation != 0 {
            return Err(EncodeError::FieldAbsent { field: "AlteredResourceOwner.revocation", version });
        }
        e.no_tagged_fields();
        Ok(())
    }
}
