//! Resource owners: a map of texts in the metadata log, which every recovery point saves.

use std::collections::BTreeMap;

use env::Env;
use security::claims::Revocation;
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
            self.send_owners(chunk.iter().map(altered).collect()).await?;
        }
        Ok(())
    }

    /// Changes the owner of a user, revokes something of that user and makes the `other` changes, all or none.
    ///
    /// # Errors
    /// [`ClientError::Unsupported`] if there is something to revoke, and the brokers are older than 0.6.0.
    pub async fn alter_user_owner(
        &self,
        change: &(String, Option<String>),
        revocation: Revocation,
        other: &[(String, Option<String>)],
    ) -> Result<(), ClientError> {
        let user = AlteredResourceOwner { revocation: revocation.code(), ..altered(change) };
        self.send_owners(other.iter().map(altered).chain([user]).collect()).await
    }

    async fn send_owners(&self, owners: Vec<AlteredResourceOwner>) -> Result<(), ClientError> {
        let build = |_| AlterResourceOwnersRequest { owners: owners.clone() };
        let check = |it: &AlterResourceOwnersResponse| {
            ClientError::check(subject, it.error_code, it.error_message.as_deref())
        };

        // During an upgrade, the broker may forward the request to a controller that knows only version 0.
        let revokes = owners.iter().any(|owner| owner.revocation != Revocation::Nothing.code());
        self.call(Route::Controller, if revokes { i16::MAX } else { 0 }, build, check).await.map(drop)
    }
}

fn altered((key, owner): &(String, Option<String>)) -> AlteredResourceOwner {
    AlteredResourceOwner { key: key.clone(), owner: owner.clone(), revocation: Revocation::Nothing.code() }
}

fn subject() -> String {
    "resource owners".to_owned()
}
