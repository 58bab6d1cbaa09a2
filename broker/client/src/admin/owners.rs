//! Resource owners: a map of texts in the metadata log, which every recovery point saves.

use std::collections::BTreeMap;

use env::Env;
use wire::alter_resource_owners_request::AlteredResourceOwner;
use wire::{
    AlterResourceOwnersRequest, AlterResourceOwnersResponse, DescribeResourceOwnersRequest,
    DescribeResourceOwnersResponse,
};

use crate::client::Route;
use crate::{Client, ClientError};

const CHANGE_COUNT_MAX: usize = 1000;
/// Five times what a cluster can store.
const PAGE_COUNT_MAX: usize = 1000;

impl<E: Env> Client<E> {
    /// The owners of the keys that start with `prefix`. They may lag behind the latest change.
    pub async fn describe_resource_owners(
        &self,
        prefix: &str,
    ) -> Result<BTreeMap<String, String>, ClientError> {
        let mut owners = BTreeMap::<String, String>::new();
        for _ in 0..PAGE_COUNT_MAX {
            let after = owners.keys().next_back().cloned().unwrap_or_default();
            let build = |_| DescribeResourceOwnersRequest { prefix: prefix.to_owned(), after: after.clone() };
            let check = |it: &DescribeResourceOwnersResponse| {
                ClientError::check(subject, it.error_code, it.error_message.as_deref())
            };
            let page = self.call(Route::Any, i16::MAX, build, check).await?;
            owners.extend(page.owners.into_iter().map(|it| (it.key, it.owner)));
            if !page.has_more {
                return Ok(owners);
            }
        }
        Err(ClientError::Invalid(format!(
            "the broker returned more than {PAGE_COUNT_MAX} pages of resource owners"
        )))
    }

    /// Sets the owners of keys; `None` removes one. After an error, some of the changes may have been made.
    pub async fn alter_resource_owners(
        &self,
        changes: &[(String, Option<String>)],
    ) -> Result<(), ClientError> {
        for chunk in changes.chunks(CHANGE_COUNT_MAX) {
            let build = |_| AlterResourceOwnersRequest {
                owners: chunk
                    .iter()
                    .cloned()
                    .map(|(key, owner)| AlteredResourceOwner { key, owner })
                    .collect(),
            };
            let check = |it: &AlterResourceOwnersResponse| {
                ClientError::check(subject, it.error_code, it.error_message.as_deref())
            };
            self.call(Route::Controller, i16::MAX, build, check).await?;
        }
        Ok(())
    }
}

fn subject() -> String {
    "resource owners".to_owned()
}
