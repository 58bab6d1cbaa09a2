//! The logins of a user that a resource has owned, in a cluster that has started from nothing.

use security::claims::Revocation;

use super::*;

const STARTED_MS: i64 = 20;

impl Cluster<'_> {
    async fn record_shop(&self, fields: &str, revocation: Revocation) {
        let entry = ("user/shop".to_owned(), Some(format!(r#"{{"parts":["credentials"],{fields}}}"#)));
        self.admin.alter_user_owner(&entry, revocation, &[]).await.unwrap();
        self.world.sleep(SECOND).await;
    }
}

#[test]
fn a_login_is_put_off_until_the_claim_is_confirmed_and_refused_after_its_end() {
    with_cluster(
        |config| config.security.started_ms = STARTED_MS,
        async |cluster| {
            let log_in = async || cluster.connect(Some(scram("shop"))).await.map(drop);

            cluster.record_shop(r#""confirmedFor":10"#, Revocation::Nothing).await;
            let error = log_in().await.unwrap_err();
            assert!(!matches!(error, ClientError::Authentication { .. }), "clients would give up: {error}");

            cluster.record_shop(r#""confirmedFor":20"#, Revocation::Nothing).await;
            let session = cluster.shop().await;
            assert_eq!(produce(&session).await, Ok(ErrorCode::TopicAuthorizationFailed));

            cluster.record_shop(r#""confirmedFor":20,"end":"suspended""#, Revocation::Access).await;
            assert!(matches!(log_in().await, Err(ClientError::Authentication { .. })));
            assert!(produce(&session).await.is_err(), "the open session has ended");
        },
    );
}
