//! `maxQuotas` and `maxUsers` of a namespace's grant.
//!
//! Both cover the users of the namespace's mirror links too. A lower limit revokes no user: it caps the quotas of those
//! that exist, and refuses new ones.

use std::collections::BTreeMap;

use api::{Rate, UserNamespace, UserQuotas};

use super::ManagedUser;
use crate::Reason;
use crate::objects::verdict::Verdict;
use crate::rules::grants::Grants;

/// Introduces the quotas that come from the grant, at the end of a ready user's message.
const NOTE: &str = "; quotas from maxQuotas: ";

/// How many users each other namespace has in one cluster.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct UserCounts(BTreeMap<String, u32>);

impl UserCounts {
    /// Counts a user that exists, whatever the limit.
    pub fn add(&mut self, user: &ManagedUser) {
        if let Some(tenant) = user.tenant() {
            *self.0.entry(tenant.to_owned()).or_default() += 1;
        }
    }

    /// Counts a new user.
    ///
    /// # Errors
    /// Its namespace has reached `maxUsers`.
    pub fn admit(&mut self, user: &ManagedUser, grants: &Grants) -> Result<(), Verdict> {
        if let Some(UserNamespace { namespace, max_users: Some(max), .. }) = user.grant(grants) {
            let count = self.0.get(namespace).copied().unwrap_or_default();
            if count >= *max {
                let message = format!(
                    "namespace '{namespace}' has {count} user(s), and its maxUsers in spec.userNamespaces of cluster \
                     '{}' is {max}: delete a user, or have the limit raised",
                    user.spec.cluster
                );
                return Err(Verdict::stalled(Reason::TooManyUsers, message));
            }
        }

        self.add(user);
        Ok(())
    }
}

impl ManagedUser {
    /// Whether the user is new in a namespace with `maxUsers`.
    pub fn needs_admission(&self, grants: &Grants) -> bool {
        !self.is_owner() && self.grant(grants).is_some_and(|grant| grant.max_users.is_some())
    }

    /// The quotas that the user gets: each is the lower of its own and its namespace's maximum.
    pub fn effective_quotas(&self, grants: &Grants) -> Option<UserQuotas> {
        let Some(max) = self.max_quotas(grants) else { return self.spec.quotas.clone() };
        let own = self.spec.quotas.clone().unwrap_or_default();
        let mutation_rates = own.controller_mutation_rate.into_iter().chain(max.controller_mutation_rate);

        Some(UserQuotas {
            producer_byte_rate: lower(own.producer_byte_rate, max.producer_byte_rate),
            consumer_byte_rate: lower(own.consumer_byte_rate, max.consumer_byte_rate),
            request_percentage: lower(own.request_percentage, max.request_percentage),
            controller_mutation_rate: mutation_rates.map(|rate| rate.0).reduce(f64::min).map(Rate),
        })
    }

    /// The verdict on the first quota of the spec that exceeds its namespace's maximum.
    pub fn quota_refusal(&self, grants: &Grants) -> Option<Verdict> {
        let maxima = by_field(self.max_quotas(grants)?);

        by_field(self.spec.quotas.as_ref()?).into_iter().find_map(|(field, rate)| {
            let max = maxima.get(field).filter(|max| rate > **max)?;
            let message = format!(
                "spec.quotas.{field}: {rate} is above {max}, this namespace's maxQuotas in spec.userNamespaces of \
                 cluster '{}': lower it, or remove it to get the maximum",
                self.spec.cluster
            );
            Some(Verdict::stalled(Reason::QuotaNotGranted, message))
        })
    }

    /// The end of a ready user's message; empty if no quota comes from the grant.
    pub(super) fn quota_note(&self, grants: &Grants) -> String {
        let own = self.spec.quotas.as_ref().map(by_field).unwrap_or_default();
        let mut maxima = self.max_quotas(grants).map(by_field).unwrap_or_default();
        maxima.retain(|field, _| !own.contains_key(field));
        if maxima.is_empty() {
            return String::new();
        }

        let quotas: Vec<String> = maxima.iter().map(|(field, rate)| format!("{field} {rate}")).collect();
        format!("{NOTE}{}", quotas.join(", "))
    }

    /// Whether the grant has changed the user's quotas since its last status. That is not drift.
    pub(super) fn has_new_max_quotas(&self, grants: &Grants) -> bool {
        let mut messages = self.status.conditions.iter().map(|condition| &condition.message);
        let reported = messages.find_map(|message| Some(&message[message.find(NOTE)?..]));
        reported.unwrap_or_default() != self.quota_note(grants)
    }

    fn max_quotas<'a>(&self, grants: &'a Grants) -> Option<&'a UserQuotas> {
        self.grant(grants)?.max_quotas.as_ref().filter(|max| **max != UserQuotas::default())
    }

    fn grant<'a>(&self, grants: &'a Grants) -> Option<&'a UserNamespace> {
        let tenant = self.tenant()?;
        grants.user_namespaces.iter().find(|grant| grant.namespace == tenant)
    }
}

/// The lower of two limits, where `None` is no limit.
fn lower<T: Ord>(one: Option<T>, other: Option<T>) -> Option<T> {
    one.into_iter().chain(other).min()
}

fn by_field(quotas: &UserQuotas) -> BTreeMap<&'static str, f64> {
    let rates = [
        ("producerByteRate", quotas.producer_byte_rate.map(|rate| rate as f64)),
        ("consumerByteRate", quotas.consumer_byte_rate.map(|rate| rate as f64)),
        ("requestPercentage", quotas.request_percentage.map(f64::from)),
        ("controllerMutationRate", quotas.controller_mutation_rate.map(|rate| rate.0)),
    ];
    rates.into_iter().filter_map(|(field, rate)| Some((field, rate?))).collect()
}
