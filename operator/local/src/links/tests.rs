use api::AclOperation;

use crate::resources::Declared;

const EXAMPLE: &str = include_str!("../../../../examples/mirror.yaml");
const EXTERNAL: &str = "source: {bootstrapServers: 'old:9092', \
                        authentication: {type: plain, username: u, password: {name: old, key: password}}}";

fn error_of(text: &str) -> String {
    let errors = Declared::parse("f.yaml", text).unwrap_err();
    assert_eq!(errors.len(), 1, "{errors:?}");
    errors[0].to_string()
}

fn secured() -> String {
    let listener = "type: internal, authentication: {type: scram-sha-512}}\n  authorization: {type: simple}";
    EXAMPLE.replace("type: internal}", listener)
}

#[test]
fn topics_belong_to_their_cluster() {
    let declared = Declared::parse("f.yaml", EXAMPLE).unwrap();
    let topics: Vec<usize> = declared.clusters.iter().map(|cluster| cluster.topics.len()).collect();
    assert_eq!(topics, [1, 0]);
    assert_eq!(declared.links[0].resource.id(), "default.main-to-standby");
    assert!(declared.links[0].users.is_empty());
}

#[test]
fn a_link_has_a_user_on_each_secured_cluster_and_deletes_only_with_an_approval() {
    let may_delete = |text: &str| {
        let declared = Declared::parse("f.yaml", text).unwrap();
        assert!(declared.clusters.iter().all(|cluster| cluster.users.len() == 1));
        let has_delete = |user: &api::KafkaUser| {
            let rules = &user.spec.authorization.as_ref().unwrap().acls;
            rules.iter().any(|rule| {
                rule.resource.kind == api::AclResourceType::Topic
                    && rule.operations.contains(&AclOperation::Delete)
            })
        };
        declared.links[0].users.iter().map(has_delete).collect::<Vec<_>>()
    };
    assert_eq!(may_delete(&secured()), [false, false]);

    let annotated = "  name: main-to-standby\n  annotations: {ottla.dev/approve-recopy: abc}";
    assert_eq!(may_delete(&secured().replace("  name: main-to-standby", annotated)), [false, true]);
    let accepting = annotated.replace("abc", "accept-1798556400000");
    assert_eq!(may_delete(&secured().replace("  name: main-to-standby", &accepting)), [false, false]);
}

#[test]
fn a_link_may_lift_the_fence_of_a_reverted_promotion() {
    let declared = Declared::parse("f.yaml", &secured()).unwrap();
    let rules = &declared.links[0].users[0].spec.authorization.as_ref().unwrap().acls;
    assert!(rules.iter().any(|rule| rule.operations == [AclOperation::Alter]), "{rules:?}");
}

#[test]
fn a_failover_needs_neither_the_source_nor_its_secret() {
    for source in ["source: {cluster: lost}", EXTERNAL] {
        let text = EXAMPLE
            .replace("source: {cluster: main}", source)
            .replace("state: Mirroring", "state: FailedOver");
        assert!(!Declared::parse("f.yaml", &text).unwrap().links[0].has_workers());
    }
}

#[test]
fn errors_name_the_field() {
    let secret = "---\napiVersion: v1\nkind: Secret\nmetadata: {name: old}\nstringData: {password: p}\n";
    let external = EXAMPLE.replace("source: {cluster: main}", EXTERNAL);
    let second = format!("{EXAMPLE}---\n{}", EXAMPLE.rsplit_once("---\n").unwrap().1);
    for (text, expected) in [
        (
            EXAMPLE.replace("{cluster: main}", "{cluster: x}"),
            "spec.source.cluster: there is no KafkaCluster 'x'",
        ),
        (
            EXAMPLE.replace("{cluster: standby}", "{cluster: x}"),
            "spec.target.cluster: there is no KafkaCluster 'x'",
        ),
        (
            EXAMPLE.replace("cluster: main  ", "cluster: x  "),
            "spec.cluster: there is no KafkaCluster 'x' in this file, only 'main', 'standby'",
        ),
        (EXAMPLE.replacen("\".*\"", "\"(\"", 1), "spec.topics.include[0]: "),
        (
            EXAMPLE.replace("{cluster: main}", "{cluster: main, clusterNamespace: prod}"),
            "spec.mirrorNamespaces",
        ),
        (external.clone(), "spec.source.authentication.password: there is no Secret 'old'"),
        (external.clone() + secret, "lacks the label ottla.dev/mirror-credentials=true"),
        (second, "metadata.name: there is a second KafkaMirrorLink"),
    ] {
        let error = error_of(&text);
        assert!(error.starts_with("f.yaml:") && error.contains(expected), "{error}");
    }

    let labelled = secret.replace("name: old", "name: old, labels: {ottla.dev/mirror-credentials: 'true'}");
    assert!(Declared::parse("f.yaml", &(external + &labelled)).unwrap().skipped.is_empty());
}
