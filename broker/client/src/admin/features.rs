//! Feature levels (KIP-584): what a cluster has agreed to use, of what its nodes can do.

use std::collections::BTreeMap;

use env::Env;
use wire::update_features_request::FeatureUpdateKey;
use wire::{ApiVersionsRequest, ApiVersionsResponse, UpdateFeaturesRequest, UpdateFeaturesResponse};

use super::timeout_ms;
use crate::client::Route;
use crate::{Client, ClientError};

/// In which direction a level may change.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum UpgradeType {
    /// Up.
    Upgrade = 1,
    /// Down, where no metadata is lost by that.
    SafeDowngrade = 2,
}

/// The levels of a feature.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Feature {
    /// The one that the cluster uses; 0 when the feature is off.
    pub finalized: i16,
    /// The highest that the broker supports that was asked.
    pub supported_max: i16,
}

impl<E: Env> Client<E> {
    /// The features that some broker knows, by name. It may not have heard of the latest change yet.
    pub async fn describe_features(&self) -> Result<BTreeMap<String, Feature>, ClientError> {
        let build = |_| ApiVersionsRequest {
            client_software_name: "ottla".to_owned(),
            client_software_version: env!("CARGO_PKG_VERSION").to_owned(),
            ..Default::default()
        };
        let check = |response: &ApiVersionsResponse| {
            ClientError::check(|| "features".to_owned(), response.error_code, None)
        };
        let response = self.call(Route::Any, i16::MAX, build, check).await?;
        let features = response.supported_features.iter().map(|supported| {
            let finalized = response.finalized_features.iter().find(|one| one.name == supported.name);
            let finalized = finalized.map_or(0, |one| one.max_version_level);
            (supported.name.clone(), Feature { finalized, supported_max: supported.max_version })
        });
        Ok(features.collect())
    }

    /// Finalizes levels, all or none. The controller refuses one that some node does not support, or that lies in the
    /// other direction.
    pub async fn update_features(
        &self,
        levels: &BTreeMap<String, (i16, UpgradeType)>,
    ) -> Result<(), ClientError> {
        let update = |(feature, (level, upgrade_type)): (&String, &(i16, UpgradeType))| FeatureUpdateKey {
            feature: feature.clone(),
            max_version_level: *level,
            upgrade_type: *upgrade_type as i8,
            ..Default::default()
        };
        let build = |_| UpdateFeaturesRequest {
            timeout_ms: timeout_ms(self.config().request_timeout),
            feature_updates: levels.iter().map(update).collect(),
            validate_only: false,
        };
        let check = |response: &UpdateFeaturesResponse| {
            let subject = || "features".to_owned();
            ClientError::check(subject, response.error_code, response.error_message.as_deref())?;
            let mut results = response.results.iter();
            results
                .try_for_each(|one| ClientError::check(subject, one.error_code, one.error_message.as_deref()))
        };
        self.call(Route::Controller, i16::MAX, build, check).await.map(drop)
    }
}
