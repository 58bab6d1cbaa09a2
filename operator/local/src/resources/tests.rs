use super::*;

/// A cluster with a topic.
pub(crate) fn file() -> String {
    "apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: demo, namespace: here}
spec:
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 1Gi}}
  listeners:
  - {name: internal, port: 9092, type: internal}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaTopic
metadata: {name: orders}
spec: {cluster: demo, partitions: 3, config: {retention.ms: 5}}
"
    .to_owned()
}

fn error_of(text: &str) -> String {
    let errors = Resources::parse("f.yaml", text).unwrap_err();
    assert_eq!(errors.len(), 1, "{errors:?}");
    errors[0].to_string()
}

#[test]
fn a_cluster_and_its_topics() {
    let resources = Resources::parse("f.yaml", &file()).unwrap();
    let topic = &resources.topics["orders"];
    assert_eq!((topic.desired.partition_count, topic.desired.replication_factor), (3, None));
    assert_eq!(topic.desired.configs, [("retention.ms".to_owned(), "5".to_owned())].into());
    assert_eq!(resources.ignored_fields(), ["metadata.namespace"]);

    let more = file()
        .replace("size: 1Gi}", "size: 1Gi, class: fast}, resources: {limits: {cpu: 2}}")
        .replace("  pools:", "  deletionPolicy: Delete\n  rack: {topologyKey: zone}\n  pools:")
        .replace("partitions: 3", "partitions: 3, deletionPolicy: Delete");
    let more = Resources::parse("f.yaml", &more).unwrap().ignored_fields();
    for field in [
        "spec.pools[0].storage.class",
        "spec.pools[0].resources",
        "spec.rack.topologyKey",
        "spec.deletionPolicy",
        "spec.deletionPolicy of topic orders",
    ] {
        assert!(more.iter().any(|ignored| ignored == field), "no {field} in {more:?}");
    }
}

#[test]
fn inconsistent_resources_are_reported_with_file_line_and_field() {
    let (cluster, topic) = file().split_once("---\n").map(|(a, b)| (a.to_owned(), b.to_owned())).unwrap();
    let second = |spec: &str| {
        format!(
            "{}---\napiVersion: ottla.dev/v1alpha1\nkind: KafkaTopic\nmetadata: {{name: b}}\nspec: {spec}\n",
            file()
        )
    };
    for (text, start, expected) in [
        (file().replace("cluster: demo", "cluster: other"), "f.yaml:13: spec.cluster: ", "only 'demo'"),
        (
            file().replace("cluster: demo", "cluster: demo, replicas: 3"),
            "f.yaml:13: spec.replicas: ",
            "only 1 broker",
        ),
        (topic, "f.yaml:2: kind: ", "no KafkaCluster"),
        (format!("{cluster}---\n{cluster}"), "f.yaml:11: kind: ", "second KafkaCluster"),
        (
            second("{cluster: demo, topicName: orders}"),
            "f.yaml:18: spec.topicName: ",
            "second topic 'orders'",
        ),
        (
            second("{cluster: demo, topicName: a.b}").replace("name: orders", "name: orders-1").replace(
                "spec: {cluster: demo, partitions",
                "spec: {cluster: demo, topicName: a_b, partitions",
            ),
            "f.yaml:18: spec.topicName: ",
            "differ in '.' and '_'",
        ),
    ] {
        let error = error_of(&text);
        assert!(error.starts_with(start) && error.contains(expected), "{error}");
    }
}

#[test]
fn the_quickstart_is_valid() {
    let text = include_str!("../../../../examples/quickstart.yaml");
    let resources =
        &Declared::read(&Input::Text { name: "quickstart", text }, Registries::Declared).unwrap().clusters[0];
    assert_eq!(resources.cluster.metadata.name, "quickstart");
    assert_eq!(resources.cluster.spec.listeners[0].port, 9092);
    assert_eq!(resources.topics.keys().collect::<Vec<_>>(), ["greetings"]);
}

#[test]
fn a_utf16_file_with_other_kinds_is_read() {
    let text = format!("\u{feff}apiVersion: v1\nkind: Namespace\n---\n{}", file()).replace('\n', "\r\n");
    let path = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&path, text.encode_utf16().flat_map(u16::to_le_bytes).collect::<Vec<u8>>()).unwrap();
    let Declared { clusters, skipped, .. } =
        Declared::read(&Input::Files(vec![ManifestFile::read(path.path()).unwrap()]), Registries::Declared)
            .unwrap();
    assert_eq!(clusters[0].topics["orders"].desired.partition_count, 3);
    assert!(skipped[0].to_string().contains(":1: skipped 1 Namespace"), "{skipped:?}");
}

#[test]
fn a_field_of_many_topics_is_noted_once() {
    let topic = |number| {
        format!(
            "---\napiVersion: ottla.dev/v1alpha1\nkind: KafkaTopic\nmetadata: {{name: t{number}}}\n\
             spec: {{cluster: demo, deletionPolicy: Delete}}\n"
        )
    };
    let resources =
        Resources::parse("f.yaml", &(file() + &(0..1100).map(topic).collect::<String>())).unwrap();
    assert_eq!(resources.topics.len(), 1101);
    assert_eq!(resources.ignored_fields()[1..], ["spec.deletionPolicy of 1100 topics"]);
}

/// [`file`] with a grant, a super user, and users that are given as their metadata and the rest of their spec.
fn with_users(users: &[(&str, &str)]) -> String {
    let security = "  authorization: {type: simple, superUsers: [admin]}\n  \
                    userNamespaces: [{namespace: shop, prefixes: [shop.]}]\n  pools:";
    let user = |(metadata, spec): &(&str, &str)| {
        format!(
            "---\napiVersion: ottla.dev/v1alpha1\nkind: KafkaUser\nmetadata: {{{metadata}}}\nspec: {{cluster: demo, {spec}}}\n"
        )
    };
    file().replace("  pools:", security) + &users.iter().map(user).collect::<String>()
}

#[test]
fn users_are_checked_against_their_cluster_and_each_other() {
    let given =
        "authentication: {type: scram-sha-512, password: {valueFrom: {secretKeyRef: {name: given, key: a}}}}";
    for (users, expected) in [
        (&[("name: admin", "")][..], "metadata.name: User:admin is a super user"),
        (&[("name: a", ""), ("name: a", "userName: b")], "metadata.name: there is a second KafkaUser 'a'"),
        (
            &[("name: a", ""), ("name: b", "userName: a")],
            "spec.userName: another KafkaUser has the principal User:a",
        ),
        (&[("name: a, namespace: shop", "clusterNamespace: here")], "use a name that starts with 'shop.'"),
        (&[("name: a, namespace: other", "clusterNamespace: here")], "add it to spec.userNamespaces"),
        (&[("name: a", given)], "secretKeyRef.name: there is no Secret 'given' in this file"),
    ] {
        let error = error_of(&with_users(users));
        assert!(error.contains(expected), "{error}");
    }

    let users = [
        ("name: shop.a", "authentication: {type: tls}"),
        ("name: b", given),
        ("name: shop.a, namespace: shop", "clusterNamespace: here"),
    ];
    let secret = "---\n{apiVersion: v1, kind: Secret, metadata: {name: given}, data: {a: c2VjcmV0}}\n";
    let declared = Declared::parse("f.yaml", &(with_users(&users) + secret)).unwrap();
    let resources = &declared.clusters[0];
    assert_eq!(resources.users.keys().collect::<Vec<_>>(), ["b", "shop.a", "shop.a@shop"]);
    assert_eq!(resources.users["b"].password_secret.as_ref().unwrap().data["a"], b"secret");
    assert_eq!(declared.skipped, []);
}

#[test]
fn no_resource_names_a_secret_of_the_cluster() {
    let password = "{valueFrom: {secretKeyRef: {name: demo-clients-ca, key: ca.key}}}";
    let readers = [
        ("KafkaUser", format!("authentication: {{type: scram-sha-512, password: {password}}}")),
        ("KafkaConnect", "secrets: [demo-clients-ca]".to_owned()),
    ];

    for (kind, field) in readers {
        let reader = format!(
            "apiVersion: ottla.dev/v1alpha1\nkind: {kind}\nmetadata: {{name: app, namespace: here}}\n\
             spec: {{cluster: demo, {field}}}\n"
        );
        let error = error_of(&format!("{}---\n{reader}", file()));
        assert!(error.contains("the Secret 'demo-clients-ca' belongs to a KafkaCluster"), "{error}");
    }
}
