//! Describing and updating feature levels (KIP-584).

use std::collections::BTreeMap;

use env::Env;
use wire::update_features_request::FeatureUpdateKey;
use wire::{ApiVersionsRequest, ApiVersionsResponse, UpdateFeaturesRequest, UpdateFeaturesResponse};

use super::timeout_ms;
use crate::client::Route;
use crate::{Client, ClientError};

/// The direction in which a feature level may change.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum UpgradeType {
    /// An upgrade.
    Upgrade = 1,
    /// A downgrade that loses no metadata.
    SafeDowngrade = 2,
}

/// The levels of a feature.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Feature {
    /// The finalized level of the cluster; 0 if the feature is disabled.
    pub finalized: i16,
    /// The lowest level that the responding broker supports.
    pub supported_min: i16,
    /// The highest level that the responding broker supports.
    pub supported_max: i16,
}

impl<E: Env> Client<E> {
    /// The features by name, as one broker knows them. It may lag behind the latest change.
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
            (
                supported.name.clone(),
                Feature {
                    finalized,
                    supported_min: supported.min_version,
                    supported_max: supported.max_version,
                },
            )
        });
        Ok(features.collect())
    }

    /// The cluster's `metadata.version`; `None` if it has no such feature.
    pub async fn metadata_version(&self) -> Result<Option<i16>, ClientError> {
        Ok(self.describe_features().await?.get("metadata.version").map(|feature| feature.finalized))
    }

    /// Finalizes feature levels atomically. The controller rejects a level that some node does not support, or that does
    /// not match its [`UpgradeType`].
    pub async fn update_features(
        &self,
        levels: &BTreeMap<String, (i16, UpgradeType)>,
    ) -> Result<(), ClientError> {
        self.request_feature_update(levels, /* validate_only */ false).await
    }

    /// Fails as [`Client::update_features`] would, and changes nothing.
    pub async fn validate_feature_update(
        &self,
        levels: &BTreeMap<String, (i16, UpgradeType)>,
    ) -> Result<(), ClientError> {
        self.request_feature_update(levels, /* validate_only */ true).await
    }

    async fn request_feature_update(
        &self,
        levels: &BTreeMap<String, (i16, UpgradeType)>,
        validate_only: bool,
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
            validate_only,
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
