//! The secured broker of the stage, and the files with which clients connect to it.

use std::path::{Path, PathBuf};

use anyhow::Result;

use super::oauth::{self, Provider};
use super::{SHARED_TOPIC, clients};
use crate::harness::broker::listeners::{AUTHORIZER, Listeners, PASSWORD};
use crate::harness::broker::pki::Authority;
use crate::harness::broker::{Broker, Volume};
use crate::harness::clients::probe::Acl;
use crate::harness::context::Context;

pub(super) const MECHANISMS: [&str; 4] = ["PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512", "OAUTHBEARER"];
/// The principal of every login of the clients. It has all permissions on topics and groups that start with `app.`.
pub(super) const USER: &str = "alice";
/// A topic on which only super users have permissions.
pub(super) const PRIVATE_TOPIC: &str = "private";

const MODULES: &str = "org.apache.kafka.common.security";
const LISTENERS: [(&str, &str); 6] = [
    ("SSL", "SSL"),
    ("MTLS", "SSL"),
    // Its certificate is replaced.
    ("REPLACED", "SSL"),
    ("SASL_PLAINTEXT", "SASL_PLAINTEXT"),
    ("SASL_SSL", "SASL_SSL"),
    // Its sessions are short.
    ("REAUTH", "SASL_SSL"),
];

/// How a client authenticates.
#[derive(Clone, Copy, Debug)]
pub(super) enum Login {
    Anonymous,
    /// A certificate whose subject the mapping rules turn into [`USER`].
    Certificate,
    /// The same subject, from a CA that the broker does not trust.
    ForeignCertificate,
    /// The mechanism, the user and the password.
    Password(&'static str, &'static str, &'static str),
    Token,
}

impl Login {
    /// A valid login of [`USER`].
    pub(super) fn with(mechanism: &'static str) -> Login {
        if mechanism == "OAUTHBEARER" { Login::Token } else { Login::Password(mechanism, USER, PASSWORD) }
    }
}

pub(super) struct Secured {
    pub(super) broker: Broker,
    pub(super) listeners: Listeners,
    pub(super) provider: Provider,
    dir: PathBuf,
}

impl Secured {
    pub(super) fn start(context: &Context) -> Result<Secured> {
        let dir = context.scratch("security")?;
        let kind = context.broker_kind();
        let provider = Provider::start()?;
        let authority = Authority::new("ca")?;
        authority.write_pkcs12(&dir.join("broker.p12"))?;
        std::fs::copy(dir.join("broker.p12"), dir.join("replaced.p12"))?;
        std::fs::write(dir.join("ca.pem"), &authority.certificate)?;
        std::fs::write(dir.join("broker.pem"), authority.issue("broker")?)?;
        std::fs::write(dir.join("user.pem"), authority.issue(&USER.to_uppercase())?)?;
        std::fs::write(dir.join("foreign.pem"), Authority::new("ca")?.issue(&USER.to_uppercase())?)?;
        std::fs::write(dir.join("token"), provider.valid_token()?)?;

        let listeners = listeners(&dir, &provider)?;
        let mut volume = Volume::new(context, &[])?;
        volume
            .add_java_option(&format!("-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls={}", provider.url()));
        let settings = [("offsets.topic.num.partitions", "1"), ("auto.create.topics.enable", "false")];
        listeners.configure(&volume, &[settings, AUTHORIZER].concat())?;
        let credentials = [("SCRAM-SHA-256", USER), ("SCRAM-SHA-512", USER), ("SCRAM-SHA-512", "admin")]
            .map(|(mechanism, user)| format!("{mechanism}=[name={user},password={PASSWORD}]"));
        let arguments: Vec<&str> = credentials.iter().flat_map(|text| ["--add-scram", text]).collect();
        volume.format_with(context, kind, &arguments)?.success("storage format")?;

        let broker = volume.start(context, kind)?;
        let acls = [Acl::TOPIC, Acl::GROUP].map(|resource_type| Acl {
            is_prefix: true,
            ..Acl::allow(USER, Acl::ALL, resource_type, "app.")
        });
        broker.probe()?.create_acls(&acls)?;
        // A broker that has the topics has the ACLs too.
        for topic in
            clients::names().map(clients::topic).chain([SHARED_TOPIC, PRIVATE_TOPIC].map(str::to_owned))
        {
            broker.create_topic(&topic, 1, &[("retention.ms", "-1")])?;
        }
        Ok(Secured { broker, listeners, provider, dir })
    }

    /// Writes the `client.properties` for a login on a listener.
    pub(super) fn client_file(&self, listener: &str, login: Login) -> Result<PathBuf> {
        self.write_client_file(listener, login, "ca.pem")
    }

    /// The key store of the listener `REPLACED`.
    pub(super) fn replaced_store(&self) -> PathBuf {
        self.dir.join("replaced.p12")
    }

    /// Gives `REPLACED` a certificate from a new CA. Returns a client's file that trusts only that CA.
    pub(super) fn replace_certificate(&self) -> Result<PathBuf> {
        let authority = Authority::new("new ca")?;
        std::fs::write(self.dir.join("new-ca.pem"), &authority.certificate)?;
        authority.write_pkcs12(&self.replaced_store())?;
        self.write_client_file("REPLACED", Login::Anonymous, "new-ca.pem")
    }

    fn write_client_file(&self, listener: &str, login: Login, trusted: &str) -> Result<PathBuf> {
        let path = |name: &str| self.dir.join(name).display().to_string();
        let store = |kind: &str, name| format!("ssl.{kind}.type=PEM\nssl.{kind}.location={}\n", path(name));
        let address = self.listeners.address(listener);
        let protocol = self.listeners.protocol(listener);
        let mut text = format!("bootstrap.servers={address}\nsecurity.protocol={protocol}\n");
        if protocol.ends_with("SSL") {
            text += &store("truststore", trusted);
        }

        text += &match login {
            Login::Anonymous => String::new(),
            Login::Certificate => store("keystore", "user.pem"),
            Login::ForeignCertificate => store("keystore", "foreign.pem"),
            Login::Password(mechanism, user, password) => {
                let module =
                    if mechanism == "PLAIN" { "plain.PlainLoginModule" } else { "scram.ScramLoginModule" };
                format!(
                    "sasl.mechanism={mechanism}\n\
                     sasl.jaas.config={MODULES}.{module} required username=\"{user}\" password=\"{password}\";\n"
                )
            }
            Login::Token => format!(
                "sasl.mechanism=OAUTHBEARER\n\
                 sasl.jaas.config={MODULES}.oauthbearer.OAuthBearerLoginModule required;\n\
                 sasl.login.callback.handler.class={MODULES}.oauthbearer.OAuthBearerLoginCallbackHandler\n\
                 sasl.oauthbearer.token.endpoint.url=file:{}\n",
                path("token")
            ),
        };

        let file = tempfile::Builder::new().suffix(".properties").tempfile_in(&self.dir)?.keep()?.1;
        std::fs::write(&file, text)?;
        Ok(file)
    }
}

fn listeners(dir: &Path, provider: &Provider) -> Result<Listeners> {
    let mut listeners = Listeners::reserve(&LISTENERS)?;
    let path = |name: &str| dir.join(name).display().to_string();
    for (name, store) in [("SSL", "broker.p12"), ("SASL_SSL", "broker.p12"), ("REPLACED", "replaced.p12")] {
        listeners.set(name, "ssl.keystore.type", "PKCS12");
        listeners.set(name, "ssl.keystore.location", path(store));
        listeners.set(name, "ssl.keystore.password", PASSWORD);
    }

    for name in ["MTLS", "REAUTH"] {
        listeners.set(name, "ssl.keystore.type", "PEM");
        listeners.set(name, "ssl.keystore.location", path("broker.pem"));
    }

    listeners.set("MTLS", "ssl.truststore.type", "PEM");
    listeners.set("MTLS", "ssl.truststore.location", path("ca.pem"));
    listeners.set("MTLS", "ssl.client.auth", "required");

    let rules = "RULE:^CN=(.*),OU=staff$/staff-$1/,RULE:^CN=([^,]+),OU=apps$/$1/L,DEFAULT";
    listeners.set("MTLS", "ssl.principal.mapping.rules", rules);
    // Apache Kafka allows one re-authentication a second.
    // The Java client re-authenticates at up to 95 % of this time; the rest must outlast a busy machine's delays.
    listeners.set("REAUTH", "connections.max.reauth.ms", 8000);

    for name in ["SASL_PLAINTEXT", "SASL_SSL", "REAUTH"] {
        listeners.enable_passwords(name, &[USER]);
        listeners.set(name, "sasl.enabled.mechanisms", MECHANISMS.join(","));
        let module = format!("{MODULES}.oauthbearer.OAuthBearerLoginModule required;");
        listeners.set(name, "oauthbearer.sasl.jaas.config", module);

        let validator = format!("{MODULES}.oauthbearer.OAuthBearerValidatorCallbackHandler");
        listeners.set(name, "oauthbearer.sasl.server.callback.handler.class", validator);
        let oauth = [
            ("jwks.endpoint.url", provider.url()),
            ("expected.issuer", oauth::ISSUER.to_owned()),
            ("expected.audience", oauth::AUDIENCE.to_owned()),
        ];
        for (key, value) in oauth {
            listeners.set(name, &format!("sasl.oauthbearer.{key}"), value);
        }
    }
    Ok(listeners)
}
