//! The users that a restore brings back, and the operator's secrets in the bucket.

use client::{ScramChange, Standing};
use security::scram::ScramMechanism::Sha512;

use super::backup::with_backup;
use super::*;

impl Cluster {
    async fn set_password(&self, user: &str) {
        let change = ScramChange::Set { mechanism: Sha512, password: "secret".into(), iterations: 4096 };
        client::first_error(self.client.alter_scram_credentials(&[(user.to_owned(), change)].into()).await)
            .unwrap();
        self.world.sleep(SECOND).await;
    }

    async fn suspended_users(&self) -> Vec<String> {
        let mut users = self.client.describe_stored_credentials().await.unwrap();
        assert_eq!(users.len(), 3, "nothing is deleted");
        users.retain(|_, credentials| credentials[&Sha512].1 == Standing::Suspended);
        users.into_keys().collect()
    }

    /// Gives the cluster three users, of whom resources own the passwords of two.
    async fn add_users(&self) {
        for user in ["by-hand", "kept", "revoked"] {
            self.set_password(user).await;
        }
        let owner = |user: &str, parts: &str| {
            (format!("user/{user}"), Some(format!(r#"{{"cluster":"1","name":"{user}","parts":[{parts}]}}"#)))
        };
        let owners = [
            owner("by-hand", r#""acls""#),
            owner("kept", r#""credentials""#),
            owner("revoked", r#""credentials","acls""#),
        ];
        self.client.alter_resource_owners(&owners).await.unwrap();
        self.point().await;
    }
}

fn take_over(config: &mut RestoreConfig) {
    config.takes_over = true;
}

#[test]
fn what_a_resource_owned_is_suspended_until_it_is_stated_again() {
    with_backup(async |first| {
        first.add_users().await;
        first.destroy().await;

        let second = first.restored("b", take_over).await;
        assert_eq!(second.suspended_users().await, ["kept", "revoked"]);
        assert_eq!(second.restore_warning().await, "");
        second.set_password("kept").await;
        assert_eq!(second.suspended_users().await, ["revoked"]);

        // A suspension outlasts the record of its owner, and the next disaster.
        let no_owners = ["user/kept", "user/revoked"].map(|key| (key.to_owned(), None));
        second.client.alter_resource_owners(&no_owners).await.unwrap();
        second.point().await;
        second.destroy().await;
        assert_eq!(second.restored("c", take_over).await.suspended_users().await, ["revoked"]);
    });
}

#[test]
fn a_drill_suspends_them_too() {
    with_backup(async |first| {
        first.add_users().await;
        assert_eq!(first.restored("b", |_| {}).await.suspended_users().await, ["kept", "revoked"]);
    });
}

#[test]
fn only_the_owner_of_the_bucket_changes_its_secrets() {
    with_backup(async |first| {
        let text = || Some(Bytes::from("ciphertext"));
        first.point().await;
        assert_eq!(first.client.read_backup_secret("cas").await, Ok(None));
        first.client.write_backup_secret("cas", text()).await.unwrap();
        assert!(first.client.write_backup_secret("../owner", text()).await.is_err());

        let drill = first.restored("b", |_| {}).await;
        assert!(drill.client.write_backup_secret("cas", None).await.is_err());
        assert_eq!(drill.client.read_backup_secret("cas").await, Ok(text()));

        first.client.write_backup_secret("cas", None).await.unwrap();
        assert_eq!(drill.client.read_backup_secret("cas").await, Ok(None));
    });
}
