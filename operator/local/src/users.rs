//! Users as the manifest declares them, by the same plan as on Kubernetes ([`plan::kinds::users`]).
//!
//! A user's Secret is a directory of files. A user that has left the manifest is deleted. One that the data directory does
//! not know, as after a restore, is suspended by the [same rule](plan::kinds::users::claims) as there.

mod declared;
mod store;

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use accounts::{Catalog, Principal};
use api::{KafkaUserSpec, KafkaUserStatus, UserAuthenticationType, UserPart};
use client::Client;
use env::Env;
use env::machine::Machine;
use jiff::Timestamp;
use plan::Health;
use plan::kinds::users::claims::{self, ClaimChange};
use plan::kinds::users::{ClusterFacts, Facts, ManagedUser, Plan, UserCounts, refused};
use plan::objects::secret::Secret;
use plan::objects::verdict::Verdict;
use plan::rules::grants::Grants;
use plan::rules::recovery::{Inheritance, Owning};
use plan::rules::secret_access::SecretRules;
use serde::Serialize;

use crate::UpError;
pub(crate) use declared::{User, declared};
pub(crate) use store::token_file;
use store::{Record, Store, UID};

/// A user of the manifest.
#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct ReadyUser {
    /// The resource's name.
    pub name: String,
    /// Its principal in Kafka, for example `User:shop`.
    pub principal: String,
    /// Its `client.properties`, beside the other files of its credentials; `None` if it has no credentials.
    pub client_properties: Option<PathBuf>,
    /// The file with the token of its ServiceAccount, which is renewed while `up` runs.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub token_file: Option<PathBuf>,
}

/// The cluster that the users belong to.
pub(crate) struct Context<'a> {
    pub(crate) client: &'a Client<Machine>,
    /// The cluster's namespace; empty if it names none.
    pub(crate) namespace: &'a str,
    pub(crate) facts: ClusterFacts,
    pub(crate) grants: Grants,
    pub(crate) data_dir: &'a Path,
    /// Whether the accounts have just been restored, so that the manifest's users own them.
    pub(crate) is_restored: bool,
    /// The file from which the brokers read the serial numbers that they refuse.
    pub(crate) refused_serials: PathBuf,
}

/// The changes that make the users match the manifest.
pub(crate) struct UsersPlan<'a> {
    /// The users to delete, by the names of their directories.
    obsolete: BTreeMap<String, Record>,
    plans: Vec<(&'a String, &'a User, Plan)>,
    /// The entries of users among the resource owners, without those of the users to delete.
    owners: BTreeMap<String, String>,
}

/// Plans the users of `desired`, whose keys are the names of their directories, and changes nothing.
pub(crate) async fn check<'a>(
    context: &Context<'_>,
    desired: &'a BTreeMap<String, User>,
    mut note: impl FnMut(String),
) -> Result<UsersPlan<'a>, UpError> {
    let store = Store::open(context.data_dir, &context.refused_serials)?;
    let client = context.client;
    let mut owners = accounts::owners(client).await?;
    if desired.is_empty() && store.records.is_empty() {
        return Ok(UsersPlan { obsolete: BTreeMap::new(), plans: Vec::new(), owners });
    }
    let now = now(client);
    let is_kept = |id: &String, record: &Record| {
        desired.get(id).is_some_and(|user| owned_principal(&record.status) == user.resource.principal())
    };
    let mut obsolete = store.records.clone();
    obsolete.retain(|id, record| !is_kept(id, record));
    let deleted = Vec::from_iter(obsolete.iter().filter(|(_, record)| !record.is_retained));
    for (id, record) in &deleted {
        owners.remove(&removed_user(id, record, context.namespace).owner_key());
    }
    let inheritance = Inheritance::new::<ManagedUser>(&context.grants.recovery, &owners);

    if !context.is_restored {
        check_max_users(desired, &context.grants, |id| {
            store.records.get(id).is_some_and(|record| is_kept(id, record))
        })?;
    }

    let catalog = Catalog::read(client).await?;
    let refused = refused::RefusedList::parse(&store.refused()?, now);
    let mut plans = Vec::new();
    let mut errors = Vec::new();
    for (id, user) in desired {
        let principal = user.resource.principal();
        let mut account = catalog.account(client, &principal).await?;
        let former = deleted
            .iter()
            .map(|(_, record)| record)
            .filter(|record| owned_principal(&record.status) == principal);
        for part in former.flat_map(|record| &record.status.managed) {
            match part {
                UserPart::Credentials => account.credentials.clear(),
                UserPart::Acls => account.acls.iter_mut().for_each(|acls| acls.clear()),
                UserPart::Quotas => account.quotas.clear(),
            }
        }

        let record = store.records.get(id).filter(|record| is_kept(id, record));
        let secret =
            record.map(|record| store::read_secret(&store.directory(id), record)).transpose()?.flatten();
        let is_restored = context.is_restored && record.is_none();
        if is_restored && !account.credentials.is_empty() && user.password_secret.is_none() {
            note(format!("user {id}: the backup has no passwords, so {principal} gets new credentials"));
        }

        let status = record
            .map(|record| record.status.clone())
            .or(is_restored.then(|| user.restored_status(&inheritance)))
            .unwrap_or_default();
        let cluster_secrets =
            if user.resource.is_foreign() { Vec::new() } else { context.facts.secret_names.clone() };
        let token_file = token_file(context.data_dir, id).display().to_string();
        let plan = ManagedUser { status, ..user.resource.clone() }.plan_with(
            &Facts {
                uid: UID,
                cluster: &ClusterFacts { token_file, ..context.facts.clone() },
                grants: &context.grants,
                account: &account,
                secret: secret.as_ref(),
                password_secret: user.password_secret.as_ref(),
                secret_rules: &SecretRules::new(cluster_secrets),
                refused: &refused,
                now,
            },
            &inheritance,
        );
        match plan {
            Ok(plan) if plan.verdict.health == Health::Ready => plans.push((id, user, plan)),
            Ok(Plan { verdict, .. }) | Err(verdict) => errors.push(user.error(&verdict)),
        }
    }
    if !errors.is_empty() {
        return Err(UpError::File(errors));
    }
    Ok(UsersPlan { obsolete, plans, owners })
}

/// Carries out the plan.
pub(crate) async fn apply(
    context: &Context<'_>,
    UsersPlan { obsolete, plans, owners }: UsersPlan<'_>,
    mut note: impl FnMut(String),
) -> Result<Vec<ReadyUser>, UpError> {
    let client = context.client;
    let now = now(client);
    let mut store = Store::open(context.data_dir, &context.refused_serials)?;

    for (id, record) in &obsolete {
        note(format!("user {id}: {}", remove(context, &mut store, id, record).await?));
    }

    let recovery = &context.grants.recovery;
    let inheritance = Inheritance::new::<ManagedUser>(recovery, &owners);
    let mut owning = Vec::new();
    let mut ready = Vec::new();
    for (id, user, plan) in plans {
        let principal = user.resource.principal();
        let attribution =
            plan::objects::attribution::declared("KafkaUser", &user.resource.namespace, &user.resource.name);
        let client = &client.on_behalf_of(&attribution);
        record(
            client,
            user.resource.succession(&inheritance, &plan.claim, now).filter(|_| plan.is_succession),
        )
        .await?;

        let is_new = !store.records.contains_key(id);
        store.record(id, &user.resource, &plan.claim, None)?;
        if let Some(secret) = &plan.secret {
            store.write_secret(id, secret)?;
        }

        accounts::apply(client, &principal, &plan.changes, plan.secret.as_ref().and_then(Secret::password))
            .await?;
        // Files have no version, so the password is set on every start.
        let mut status = plan.record(None);
        record(client, user.resource.confirmation(recovery, &status, plan.revocation, now)).await?;
        store.revoke(&mut status, now)?;
        store.record(id, &user.resource, &status, plan.secret.as_ref())?;
        owning.push(ManagedUser { status, ..user.resource.clone() });
        notes(is_new, &plan).into_iter().for_each(|text| note(format!("user {id}: {text}")));

        let properties =
            plan.secret.filter(|secret| secret.data.contains_key(plan::objects::secret::CLIENT_PROPERTIES));
        ready.push(ReadyUser {
            name: user.resource.name.clone(),
            principal: principal.to_string(),
            token_file: user.resource.spec.service_account_name().map(|_| token_file(context.data_dir, id)),
            client_properties: properties
                .map(|_| store.directory(id).join(plan::objects::secret::CLIENT_PROPERTIES)),
        });
    }

    let mut others = owners;
    for (id, record) in &obsolete {
        others.remove(&removed_user(id, record, context.namespace).owner_key());
    }
    suspend_unclaimed(context, &others, &owning, &mut note).await?;
    if context.is_restored {
        report_undeclared(context, &owning, note).await?;
    }
    Ok(ready)
}

/// Deletes or releases a user that has left the manifest, and says what it has done.
async fn remove(
    context: &Context<'_>,
    store: &mut Store<'_>,
    id: &str,
    removed: &Record,
) -> Result<String, UpError> {
    let user = removed_user(id, removed, context.namespace);
    let principal = user.principal();
    let recovery = &context.grants.recovery;
    let attribution = plan::objects::attribution::declared("KafkaUser", &user.namespace, &user.name);
    let client = &context.client.on_behalf_of(&attribution);
    if removed.is_retained {
        record(client, user.release(recovery)).await?;
        store.remove(id)?;
        return Ok(format!("released {principal}, which is not in the file and keeps its access"));
    }

    let now = now(client);
    let remaining = accounts::delete(client, &principal, &user.status.managed).await?;
    let mut status = user.revoked(remaining, now);
    record(client, user.removal(recovery, &status, now)).await?;
    store.revoke(&mut status, now)?;
    store.remove(id)?;

    let kept =
        if status.managed.is_empty() { "" } else { "; its ACLs are suspended, because authorization is off" };
    Ok(format!("deleted {principal}, which is not in the file{kept}"))
}

/// Ends the claims among the `stored` ones that none of the manifest's `users` has.
async fn suspend_unclaimed(
    context: &Context<'_>,
    stored: &BTreeMap<String, String>,
    users: &[ManagedUser],
    mut note: impl FnMut(String),
) -> Result<(), UpError> {
    let client = context.client;
    for user in claims::review(&context.grants, stored, &Vec::from_iter(users), |_| true).unclaimed {
        record(client, user.end(&context.grants, users)).await?;
        note(format!(
            "user {}: suspended, because it is not in the file; a KafkaUser gives it access again",
            user.name()
        ));
    }

    let refusals = client.describe_resource_owners(claims::REFUSED_PREFIX).await?;
    Ok(client.alter_resource_owners(&claims::expired_refusals(&refusals, now(client))).await?)
}

/// Names the restored users that are in force without a resource. A point may not say which of them had one.
async fn report_undeclared(
    context: &Context<'_>,
    users: &[ManagedUser],
    mut note: impl FnMut(String),
) -> Result<(), UpError> {
    let stored = accounts::stored_access(context.client).await?;
    let counted = plan::kinds::unmanaged::users(&stored, context.grants.recovery.started_ms, users.iter());
    let mut names = counted.users.unwrap_or_default().names;
    names.retain(|name| !stored.suspended.contains(name));
    if !names.is_empty() {
        let names = names.join(", ");
        note(format!(
            "warning: these users are not in the file, and have their access of the recovery point: {names}"
        ));
    }
    Ok(())
}

async fn record(client: &Client<Machine>, change: Option<ClaimChange>) -> Result<(), UpError> {
    let Some(change) = change else { return Ok(()) };
    if accounts::record(client, &change).await? {
        return Ok(());
    }
    let message = format!("the brokers refused to record the owner of {}", change.entry.0);
    Err(UpError::other(message, "ottla-broker --version  # must be the same as that of ottla"))
}

fn now(client: &Client<Machine>) -> Timestamp {
    Timestamp::from_millisecond(client.env().wall_clock().0).unwrap_or_default()
}

fn owned_principal(status: &KafkaUserStatus) -> Principal {
    plan::kinds::users::typed_principal(status.username.as_deref().unwrap_or_default(), status.principal_type)
}

/// A user that is no longer in the file. Its `id` has a namespace only if that is not the cluster's.
fn removed_user(id: &str, record: &Record, cluster_namespace: &str) -> ManagedUser {
    let (name, namespace) = id.split_once('@').unwrap_or((id, cluster_namespace));
    ManagedUser {
        namespace: namespace.to_owned(),
        name: name.to_owned(),
        created_at: 0,
        generation: 1,
        is_deleting: true,
        has_finalizer: true,
        request: None,
        spec: KafkaUserSpec {
            cluster_namespace: Some(cluster_namespace.to_owned()),
            ..KafkaUserSpec::default()
        },
        status: record.status.clone(),
    }
}

/// Refuses the new users beyond their namespace's `maxUsers`.
fn check_max_users(
    desired: &BTreeMap<String, User>,
    grants: &Grants,
    exists: impl Fn(&String) -> bool,
) -> Result<(), UpError> {
    let (existing, new): (Vec<_>, Vec<_>) = desired.iter().partition(|(id, _)| exists(id));
    let mut counts = UserCounts::default();
    for (_, user) in existing {
        counts.add(&user.resource);
    }

    for (_, user) in new {
        counts.admit(&user.resource, grants).map_err(|verdict| user.error(&verdict))?;
    }
    Ok(())
}

/// The files of the user with this directory name, as its Secret; `None` if it has none.
pub(crate) fn secret(data_dir: &Path, id: &str) -> Result<Option<Secret>, UpError> {
    store::read_secret(&store::directory(data_dir, id), &Record::default())
}

/// What a plan has done, one line each.
fn notes(is_new: bool, plan: &Plan) -> Vec<String> {
    let mut notes = match (&plan.event, is_new) {
        (Some(news), _) => vec![news.note.clone()],
        (None, true) => return vec!["created".to_owned()],
        (None, false) => Vec::new(),
    };
    notes.extend(plan::kinds::users::Changes { set_credential: None, ..plan.changes.clone() }.describe());
    notes
}

impl User {
    /// The status with which it owns the parts that it declares, as it did before the restore.
    fn restored_status(&self, inheritance: &Inheritance) -> KafkaUserStatus {
        use UserAuthenticationType::{ScramSha256, ScramSha512};
        let spec = &self.resource.spec;
        let parts = [
            matches!(spec.authentication_type(), Some(ScramSha256 | ScramSha512))
                .then_some(UserPart::Credentials),
            spec.authorization.as_ref().map(|_| UserPart::Acls),
            spec.quotas.as_ref().map(|_| UserPart::Quotas),
        ];

        // An imported CA would accept the certificates that the restore has not brought back.
        let former = inheritance.owner(&self.resource.owner_key());
        let certificates = former.into_iter().flat_map(|owner| owner.certificates_to_revoke()).collect();
        KafkaUserStatus {
            managed: parts.into_iter().flatten().collect(),
            certificates,
            ..self.resource.claim()
        }
    }

    /// A verdict as an error of the manifest, at the field that its message starts with.
    fn error(&self, verdict: &Verdict) -> api::FileError {
        crate::error::at_field(&self.place, verdict)
    }
}
