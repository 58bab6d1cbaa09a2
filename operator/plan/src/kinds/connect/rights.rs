//! The permissions that the workers themselves need. Those of a connector depend on its plugin.

use std::collections::BTreeSet;
use std::net::Ipv4Addr;

use security::acl::Operation::{Create, Read, Write};
use security::acl::ResourceType::{Cluster, Group, Topic, TransactionalId};
use security::acl::{Acl, Authorizer, AuthorizerConfig, CLUSTER_NAME, Decision, Permission, WILDCARD};
use security::{Principal, Requester};

use super::ManagedConnect;
use crate::Reason;
use crate::objects::verdict::Verdict;

impl ManagedConnect {
    /// Names the permissions that the user `name`, who is no super user, lacks. `acls` include its own and those of `User:*`;
    /// `absent` are the storage topics that do not exist yet.
    pub fn missing_rights(&self, name: &str, acls: &BTreeSet<Acl>, absent: &[String]) -> Option<Verdict> {
        let mut authorizer = Authorizer::new(AuthorizerConfig::default());
        // The workers' addresses are not known, so a rule for one host counts only if it allows.
        for acl in acls.iter().filter(|acl| acl.host == WILDCARD || acl.permission == Permission::Allow) {
            authorizer.insert(&Acl { host: WILDCARD.to_owned(), ..acl.clone() });
        }

        let requester = Requester::new(Principal::user(name), Ipv4Addr::LOCALHOST.into());
        let may = |operation, kind, name: &str| {
            authorizer.authorize(&requester, operation, kind, name) == Decision::Allowed
        };
        let mut needed = vec![(vec![Read], Group, "group", self.group_id())];
        for topic in self.storage_topics() {
            let creates = absent.contains(&topic) && !may(Create, Cluster, CLUSTER_NAME);
            needed.push((
                creates.then_some(Create).into_iter().chain([Read, Write]).collect(),
                Topic,
                "topic",
                topic,
            ));
        }

        let exactly_once = self.spec.config.get("exactly.once.source.support");
        if exactly_once.is_some_and(|mode| !mode.to_string().eq_ignore_ascii_case("disabled")) {
            needed.push((
                vec![Write],
                TransactionalId,
                "transactionalId",
                format!("connect-cluster-{}", self.group_id()),
            ));
        }

        let missing = needed.into_iter().filter_map(|(operations, kind, noun, name)| {
            let denied: Vec<_> = operations
                .into_iter()
                .filter(|it| !may(*it, kind, &name))
                .map(|it| format!("{it:?}"))
                .collect();
            (!denied.is_empty()).then(|| format!("{} on {noun} '{name}'", denied.join(", ")))
        });

        let missing = Some(missing.collect::<Vec<_>>().join("; ")).filter(|text| !text.is_empty())?;
        let remedy = match &self.spec.user {
            Some(user) => format!("add these rights to spec.authorization.acls of KafkaUser '{user}'"),
            None => "name a KafkaUser with these rights in spec.user".to_owned(),
        };
        Some(Verdict::stalled(Reason::MissingRights, format!("User:{name} lacks {missing}: {remedy}")))
    }
}
