//! `ottla whoami`: the caller's own session, ACLs and quotas. What it may not describe is unknown, never empty.

use std::collections::BTreeMap;

use admin::clients::format_age;
use admin::terminal::{printable, printable_json};
use clap::{Args, ValueEnum};
use client::{Client, ClientError, DescribedSession, QuotaEntity};
use env::machine::Machine;
use security::Principal;
use security::acl::{Acl, AclFilter, Enforcement, Operation};
use security::quota::{CLIENT_ID, USER};
use serde_json::{Value, json};

use crate::session::connect::Connect;
use crate::terminal::failure::{CommandError, CommandResult};
use crate::terminal::output::{self, join};

/// Show who the brokers take you for: your principal, groups, address, login, ACLs and quotas.
///
/// Needs no permission. The ACLs are shown with Describe on the cluster, and the quotas with DescribeConfigs on it.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  ottla whoami --command-config client.properties
  ottla whoami -o json")]
pub struct Whoami {
    #[command(flatten)]
    connect: Connect,
    /// Output format
    #[arg(short, long, value_enum, default_value_t)]
    output: Format,
}

#[derive(Clone, Copy, Debug, Default, ValueEnum)]
enum Format {
    /// Human-readable text
    #[default]
    Text,
    /// One JSON document
    Json,
}

type Quotas = BTreeMap<QuotaEntity, BTreeMap<String, f64>>;

/// An error says why that part is unknown.
struct Caller {
    session: DescribedSession,
    acls: Result<Vec<Acl>, String>,
    quotas: Result<Quotas, String>,
}

pub async fn run(env: Machine, args: Whoami) -> CommandResult {
    let client = args.connect.client(env)?;
    client.refresh().await?;
    let session = client.describe_session().await.map_err(|error| match error {
        ClientError::Unsupported { address, .. } => {
            let message = format!(
                "connected to {address}, but the principal is unknown: only Ottla 0.4.0 and later report it"
            );
            CommandError::new(message, "")
        }
        error => error.into(),
    })?;

    let acls = acls(&client, &session).await;
    let quotas = quotas(&client, &session).await;
    let caller = Caller { session, acls, quotas };
    output::write(&match args.output {
        Format::Text => caller.to_text(),
        Format::Json => printable_json(&format!("{:#}\n", caller.to_json())),
    })?;
    Ok(0)
}

/// The ACLs of the principal, of its groups and of all users, for any host.
async fn acls(client: &Client<Machine>, session: &DescribedSession) -> Result<Vec<Acl>, String> {
    let mut acls = Vec::new();
    if !session.has_authorizer {
        return Ok(acls);
    }

    require(client, Operation::Describe).await?;
    let groups = session.groups.iter().map(|name| Principal::group(name).to_string());
    for principal in [session.principal.clone(), "User:*".to_owned()].into_iter().chain(groups) {
        let filter = AclFilter { principal: Some(principal), ..AclFilter::default() };
        acls.extend(client.describe_acls(&filter).await.map_err(|error| error.to_string())?);
    }
    Ok(acls)
}

/// The quotas of the user and of the default user, and those that the client id has for every user.
async fn quotas(client: &Client<Machine>, session: &DescribedSession) -> Result<Quotas, String> {
    require(client, Operation::DescribeConfigs).await?;
    let mut quotas = client.describe_client_quotas().await.map_err(|error| error.to_string())?;

    let user = session.principal.strip_prefix("User:").unwrap_or(&session.principal);
    let client_id = &client.config().connection.client_id;
    let matches = |name: &Option<String>, own: &str| name.as_ref().is_none_or(|name| name == own);
    quotas.retain(|QuotaEntity(entity), _| match entity.get(USER) {
        Some(name) => matches(name, user),
        None => entity.get(CLIENT_ID).is_some_and(|name| matches(name, client_id)),
    });
    Ok(quotas)
}

/// Checks a permission without causing a denial in the audit log.
async fn require(client: &Client<Machine>, operation: Operation) -> Result<(), String> {
    if client.may_on_cluster(operation).await.map_err(|error| error.to_string())? {
        return Ok(());
    }
    Err(format!("listing them needs the permission {} on the cluster", operation.name()))
}

impl Caller {
    fn to_text(&self) -> String {
        let session = &self.session;
        let mut text = String::new();
        let mut line = |label: &str, value: &str| text += &format!("{label:<15}{}\n", printable(value));

        line("Principal:", &session.principal);
        for (index, group) in session.groups.iter().enumerate() {
            line(if index == 0 { "Groups:" } else { "" }, group);
        }
        line("Address:", &session.host);
        line("Listener:", &format!("{} ({})", session.listener, session.security_protocol));
        line("Mechanism:", session.sasl_mechanism.as_deref().unwrap_or("no SASL"));
        if let Some(id) = &session.delegation_token_id {
            line("Token:", id);
        }
        match session.lifetime {
            Some(lifetime) => line("Session:", &format!("expires in {}", format_age(lifetime))),
            None => line("Session:", "does not expire"),
        }
        line("Authorization:", authorization(session));

        let mut list = |label: &str, entries: Result<Vec<String>, &String>| match entries.as_deref() {
            Err(cause) => line(label, &format!("unknown: {cause}")),
            Ok([]) => line(label, "none"),
            Ok([first, others @ ..]) => {
                line(label, first);
                others.iter().for_each(|entry| line("", entry));
            }
        };
        if session.has_authorizer {
            list("ACLs:", self.acls.as_ref().map(|acls| acls.iter().map(Acl::to_string).collect()));
        }
        list("Quotas:", self.quotas.as_ref().map(quota_lines));
        text
    }

    fn to_json(&self) -> Value {
        let session = &self.session;
        let acls = self
            .acls
            .as_ref()
            .map(|acls| Vec::from_iter(acls.iter().map(|acl| crate::operations::acls::row(acl).json)));
        let quotas = self.quotas.as_ref().map(|all| {
            Vec::from_iter(all.iter().map(|(entity, quotas)| json!({"entity": entity.0, "quotas": quotas})))
        });
        json!({
            "apiVersion": output::API_VERSION,
            "kind": "Session",
            "principal": session.principal,
            "groups": session.groups,
            "host": session.host,
            "listener": session.listener,
            "securityProtocol": session.security_protocol,
            "saslMechanism": session.sasl_mechanism,
            "delegationTokenId": session.delegation_token_id,
            "expiresInMs": session.lifetime.map(|lifetime| lifetime.as_millis() as u64),
            "hasAuthorizer": session.has_authorizer,
            "enforcesAcls": enforces_acls(session),
            "allowsResourcesWithoutAcls": session.enforcement.map(|it| it != Enforcement::Everywhere),
            "isSuperUser": session.is_super_user,
            "acls": acls.as_ref().ok(),
            "aclsError": acls.as_ref().err(),
            "quotas": quotas.as_ref().ok(),
            "quotasError": quotas.as_ref().err(),
        })
    }
}

fn authorization(session: &DescribedSession) -> &'static str {
    if !session.has_authorizer {
        return "no authorizer: everything is allowed";
    }

    match session.enforcement {
        // This comes first, because it is usually a super user who has to correct it.
        Some(Enforcement::OnlyLogged) => {
            "ACLs are not enforced: everything is allowed for everyone, and denials are only logged"
        }
        _ if session.is_super_user => "super user: everything is allowed",
        Some(Enforcement::Everywhere) => "by ACLs",
        Some(Enforcement::WhereAclsExist) => "by ACLs; a resource without any ACL is open to everyone",
        None => "by ACLs, if they are enforced: only Ottla 0.5.0 and later report that",
    }
}

/// `None` if the broker does not report it.
fn enforces_acls(session: &DescribedSession) -> Option<bool> {
    if !session.has_authorizer {
        return Some(false);
    }
    Some(session.enforcement? != Enforcement::OnlyLogged)
}

fn quota_lines(quotas: &Quotas) -> Vec<String> {
    let lines = quotas.iter().map(|(entity, rates)| {
        format!("{entity}: {}", join(rates.iter().map(|(key, rate)| format!("{key}={rate}"))))
    });
    lines.collect()
}
