// Made from `schemas` by `cargo run --example generate`; not to be edited.

use crate::generated_code::*;

#[derive(Clone, Debug, Default, PartialEq)]
pub struct DescribeRemoteStorageRequest {
    pub topics: Option<Vec<String>>,
    pub first_topic: String,
    pub first_partition: i32,
}

impl Message for DescribeRemoteStorageRequest {
    const NAME: &'static str = "DescribeRemoteStorageRequest";
    const VERSIONS: RangeInclusive<i16> = 0..=0;
    const FLEXIBLE: Option<i16> = Some(0);

    fn decode(d: &mut Decoder, version: i16) -> Result<Self, DecodeError> {
        known_version::<Self>(version)?;
        let topics = d.nullable_array(true, |d| d.string(true))?;
        let first_topic = d.string(true)?;
        let first_partition = d.i32()?;
        d.skip_tagged_fields()?;
        Ok(Self { topics, first_topic, first_partition })
    }

    fn encode(&self, e: &mut Encoder, version: i16) -> Result<(), EncodeError> {
        encodable_version::<Self>(version)?;
        match &self.topics {
            None => e.null_array(true),
            Some(value) => {
                e.array_len(value.len(), true)?;
                for item in value {
                    e.string(item, true)?;
                }
            }
        }
        e.string(&self.first_topic, true)?;
        e.i32(self.first_partition);
        e.no_tagged_fields();
        Ok(())
    }
}

impl Request for DescribeRemoteStorageRequest {
    const API_KEY: ApiKey = ApiKey::DescribeRemoteStorage;
    type Response = super::DescribeRemoteStorageResponse;
}
