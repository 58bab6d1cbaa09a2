//! Makes the client of an external cluster, and checks which cluster responds. The credentials stay in memory.

use std::time::Duration;

use api::KafkaExternalClusterSpec;
use api::kafka_mirror_link::{LinkAuthentication, LinkAuthenticationType};
use client::{Client, ClientConfig, ClientError, Sasl};
use credentials::{AwsSettings, KerberosSettings, KeytabSource, ReloadingTls, TlsSettings};
use env::Env;
use env::machine::ClientAuth;
use plan::Reason;
use plan::kinds::external_clusters::{LiveCluster, SecretValues};
use plan::objects::verdict::Verdict;
use security::aws::Keys;
use security::kerberos::Keytab;
use security::scram::ScramMechanism;

use super::Resource;
use crate::context::Context;

/// How long a call may take, with its retries.
const CALL_TIMEOUT: Duration = Duration::from_secs(15);
/// After this time without a connection, the next address is tried too.
const CONNECT_STAGGER: Duration = Duration::from_millis(500);

/// A client that has reached the expected cluster.
pub(super) async fn probe<E: Env>(
    context: &Context<E>,
    resource: &Resource,
    values: &SecretValues,
) -> Result<(Client<E>, LiveCluster), Verdict> {
    let cluster = &resource.object;
    cluster.validate()?;

    // A new client, because open connections outlive a revoked password and a changed address. The catalog keeps its
    // own while nothing changes.
    let client = client(context, &cluster.spec, values)
        .map_err(|message| Verdict::stalled(Reason::SecretInvalid, message))?;
    let metadata = client.refresh().await.map_err(|error| connection_failed(&error))?;

    let Some(id) = metadata.cluster_id.clone() else {
        let message =
            "the brokers report no cluster ID, which the operator needs to tell what it owns: upgrade them";
        return Err(Verdict::stalled(Reason::KafkaRefuses, message));
    };
    let live =
        LiveCluster { id, broker_count: metadata.brokers.len(), certificates: values.certificates("tls.ca") };
    cluster.check_identity(&live, context.clusters.runs(&live.id))?;
    Ok((client, live))
}

/// The password in a field, without the line break that an editor or `echo` adds.
pub(crate) fn password(values: &SecretValues, field: &str) -> Result<security::Secret, String> {
    credentials::password_in(values.bytes(field).unwrap_or_default())
        .map_err(|reason| format!("spec.{field}: correct the value in the Secret: {reason}"))
}

fn connection_failed(error: &ClientError) -> Verdict {
    match error {
        ClientError::Deadline { last, .. } => connection_failed(last),
        ClientError::Authentication { .. } => Verdict::stalled(
            Reason::LoginFailed,
            format!("correct spec.tls, spec.authentication or their Secrets: {error}"),
        ),
        _ => {
            let message = format!(
                "the brokers do not respond; retrying. Check spec.bootstrapServers, spec.tls, spec.authentication, and \
                 that the operator's pod may reach every broker: {error}"
            );
            Verdict::reconciling(Reason::ConnectionFails, message)
        }
    }
}

fn client<E: Env>(
    context: &Context<E>,
    spec: &KafkaExternalClusterSpec,
    values: &SecretValues,
) -> Result<Client<E>, String> {
    let mut config = ClientConfig {
        bootstrap: vec![spec.bootstrap_servers.clone()],
        deadline: CALL_TIMEOUT,
        connect_stagger: Some(CONNECT_STAGGER),
        // For the topic controller a missing topic is a result, not an error to retry.
        unknown_topic_patience: Duration::ZERO,
        metadata_topics_max: usize::MAX,
        ..ClientConfig::default()
    };
    config.connection.client_id = "ottla-operator".to_owned();
    if let Some(login) = &spec.authentication {
        config.connection.sasl = sasl(login, values)?;
    }

    let env = match spec.tls {
        Some(_) => context.with_tls(tls(values)?.tls()),
        None => context.env.clone(),
    };
    Client::new(env, config).map_err(|error| format!("spec.bootstrapServers: {error}"))
}

fn tls(values: &SecretValues) -> Result<ReloadingTls, String> {
    let lookup = |key: &str| match key {
        "ssl.truststore.certificates" => values.text("tls.ca"),
        "ssl.keystore.certificate.chain" => values.text("authentication.certificate"),
        "ssl.keystore.key" => values.text("authentication.key"),
        _ => None,
    };
    let settings = TlsSettings::read(&lookup, ClientAuth::None).map_err(|error| error.reason);
    settings.and_then(ReloadingTls::open).map_err(|reason| {
        format!(
            "the certificates and keys of spec.tls and spec.authentication must be in PEM format: {reason}"
        )
    })
}

fn sasl(login: &LinkAuthentication, values: &SecretValues) -> Result<Option<Sasl>, String> {
    let mechanism = match login.kind {
        LinkAuthenticationType::Tls => return Ok(None),
        LinkAuthenticationType::Kerberos => {
            return kerberos(login, values)
                .map(Some)
                .map_err(|reason| format!("spec.authentication: {reason}"));
        }
        LinkAuthenticationType::AwsIam => return aws(login, values).map(Some),
        LinkAuthenticationType::ScramSha512 => Some(ScramMechanism::Sha512),
        LinkAuthenticationType::ScramSha256 => Some(ScramMechanism::Sha256),
        LinkAuthenticationType::Plain => None,
    };

    let user = login.username.clone().unwrap_or_default();
    let password = password(values, "authentication.password")?;
    Ok(Some(match mechanism {
        Some(mechanism) => Sasl::Scram { mechanism, user, password },
        None => Sasl::Plain { user, password },
    }))
}

fn kerberos(login: &LinkAuthentication, values: &SecretValues) -> Result<Sasl, String> {
    let keytab = Keytab::parse(values.bytes("authentication.keytab").unwrap_or_default())?;
    let settings = KerberosSettings {
        principal: login.principal.clone().unwrap_or_default(),
        keytab: KeytabSource::Keys(keytab),
        service_name: login.service_name.as_deref().unwrap_or(api::DEFAULT_SERVICE_NAME).to_owned(),
        kdcs: login.kdcs.clone().unwrap_or_default(),
        service_realm: login.service_realm.clone(),
        service_kdcs: login.service_kdcs.clone().unwrap_or_default(),
    };
    settings.into_login()
}

/// Only the keys in the resource's Secrets sign. The operator's own AWS identity would be every tenant's.
fn aws(login: &LinkAuthentication, values: &SecretValues) -> Result<Sasl, String> {
    let session_token = login.session_token.as_ref().map(|_| password(values, "authentication.sessionToken"));
    let keys = Keys {
        access_key_id: password(values, "authentication.accessKeyId")?.expose().to_owned(),
        secret_access_key: password(values, "authentication.secretAccessKey")?,
        session_token: session_token.transpose()?,
    };

    let settings = AwsSettings { keys, region: login.region.clone(), role_arn: login.role_arn.clone() };
    settings.into_login().map_err(|reason| format!("spec.authentication: {reason}"))
}

#[cfg(test)]
mod tests {
    use plan::objects::labels::CREDENTIALS_LABEL;
    use plan::objects::secret::Secret;
    use serde_json::json;

    use super::*;

    #[test]
    fn the_keys_in_the_secret_sign_the_login_to_msk() {
        let spec: KafkaExternalClusterSpec = serde_json::from_value(json!({
            "bootstrapServers": "kafka:9098",
            "authentication": {
                "type": "aws-iam",
                "accessKeyId": {"name": "aws", "key": "id"},
                "secretAccessKey": {"name": "aws", "key": "secret"},
                "region": "eu-west-1",
            },
        }))
        .unwrap();
        let mut secret = Secret::default();
        secret.labels.insert(CREDENTIALS_LABEL.to_owned(), "true".to_owned());
        secret.data.insert("id".to_owned(), b"TENANT\n".to_vec());
        secret.data.insert("secret".to_owned(), b"s".to_vec());
        let values =
            SecretValues::read(&spec, &[("aws".to_owned(), secret)].into(), &Default::default()).unwrap();

        let Ok(Some(Sasl::AwsIam(signer))) = sasl(spec.authentication.as_ref().unwrap(), &values) else {
            panic!()
        };
        let message = futures::executor::block_on(signer.sign("kafka")).unwrap();
        assert!(message.expose().contains(r#""TENANT/"#) && message.expose().contains("/eu-west-1/"));
    }
}
