//! Who gets the login of an external cluster, and what a link may do there.

use super::*;
use crate::rules::secret_access::SecretRules;

const LOGIN: &str =
    "authentication: {type: scram-sha-512, username: ottla, password: {name: login, key: password}}";
const GRANT: &str = "mirrorNamespaces: [{namespace: dr, prefixes: [shop.], access: [Read, Fence]}]";

fn external(fields: &[&str]) -> (ClusterFacts, Grants) {
    let spec: api::KafkaExternalClusterSpec =
        api::from_yaml(&format!("{{bootstrapServers: 'old:9092', {}}}", fields.join(", "))).unwrap();
    (ClusterFacts::for_external(&spec, "", ""), (&spec).into())
}

#[test]
fn a_link_beside_an_observed_cluster_uses_its_login_and_never_fences() {
    let link = link("");
    let (_, grants) = external(&[LOGIN, "mode: Observe"]);
    let login = link.shared_login(Side::Source, &grants).unwrap().unwrap();

    let connect = |labels: &str| {
        let secret = secret(&format!("{{metadata: {{labels: {{{labels}}}}}, data: {{password: cHc=}}}}"));
        link.shared_connection(
            Side::Source,
            &login,
            &[("login".to_owned(), secret)].into(),
            &SecretRules::default(),
        )
    };
    assert_eq!(connect("").unwrap_err().reason, Reason::SecretNotLabelled);

    let connection = connect("ottla.dev/mirror-credentials: 'true'").unwrap();
    assert_eq!(connection.endpoint.bootstrap_servers, "old:9092");
    assert_eq!(connection.endpoint.fence, Some(false));
    assert_eq!(connection.files["source.authentication.password"], b"pw");
}

#[test]
fn a_link_in_another_namespace_gets_a_user_that_only_reads() {
    let link = link(&format!("{FOREIGN}, state: Promoted"));
    let (facts, grants) = external(&[LOGIN, GRANT, "allowDeletion: [Users]"]);
    assert_eq!(link.shared_login(Side::Source, &grants), Ok(None));

    let user = link.access(Side::Source, &facts, &grants, None).unwrap().user.unwrap();
    let rules = user.authorization.unwrap().acls;
    let operations = rules.iter().flat_map(|rule| &rule.operations).map(|operation| format!("{operation:?}"));
    assert_eq!(
        Vec::from_iter(std::collections::BTreeSet::from_iter(operations)),
        ["Describe", "DescribeConfigs", "Read"]
    );
}

#[test]
fn writes_and_users_that_could_not_be_revoked_are_refused() {
    let plain = LOGIN.replace("scram-sha-512", "plain");
    let writes_syncs = "mode: MirrorMaker2, mirrorMaker2: {offsetSyncs: Source}";

    for (fields, side, cluster, reason) in [
        (FOREIGN, Side::Source, vec![LOGIN, "allowDeletion: [Users]"], Reason::NotGranted),
        (FOREIGN, Side::Source, vec![LOGIN, GRANT], Reason::DeletionNotAllowed),
        (
            FOREIGN,
            Side::Source,
            vec![LOGIN, GRANT, "allowDeletion: [Users], mode: Observe"],
            Reason::ObserveOnly,
        ),
        (FOREIGN, Side::Source, vec![&plain, GRANT, "allowDeletion: [Users]"], Reason::NoListener),
        (writes_syncs, Side::Source, vec!["mode: Observe"], Reason::ObserveOnly),
        ("", Side::Target, vec![LOGIN], Reason::NeedsOttla),
        ("mode: MirrorMaker2", Side::Target, vec![LOGIN], Reason::TargetUnsupported),
    ] {
        let (facts, grants) = external(&cluster);
        let refusal = link(fields).shared_login(side, &grants).unwrap_err();
        assert_eq!(refusal.reason, reason, "{refusal:?}");
        assert_eq!(link(fields).access(side, &facts, &grants, None), Err(refusal));
    }
}
