//! The Secrets that a link names, and the objects of its workers.

use std::collections::BTreeMap;

use api::ManifestFile;
use k8s_openapi::api::core::v1::Pod;

use super::*;
use crate::objects::labels::{CREDENTIALS_LABEL, LINK};
use crate::objects::pki::CertifiedKey;
use crate::{Kind, Object};

const EXTERNAL: &str = r#"source: {bootstrapServers: 'old:9092',
    authentication: {type: plain, username: "a\"\n: b", password: {name: login, key: password}}}"#;
const RUNTIME: Runtime<'_> = Runtime { image: "ottla:1", upgrades: false, image_pull_secrets: &[] };

fn login(password: &str) -> Secret {
    secret(&format!(
        "{{metadata: {{labels: {{{CREDENTIALS_LABEL}: 'true'}}}}, stringData: {{password: '{password}', other: x}}}}"
    ))
}

fn external(link: &ManagedLink, secret: Option<Secret>) -> Result<Connection, Verdict> {
    let name = &link.spec.source.secret_refs().next().unwrap().1.name;
    let secrets: BTreeMap<_, _> = secret.map(|secret| (name.clone(), secret)).into_iter().collect();
    link.external_connection(
        Side::Source,
        &secrets,
        &crate::rules::secret_access::SecretRules::new(vec!["standby-certificates".to_owned()]),
    )
}

fn objects(
    fields: &str,
    password: &str,
    live: &WorkerObjects,
    runtime: &Runtime<'_>,
) -> Result<WorkerObjects, Verdict> {
    let link = link(&format!("{EXTERNAL}, {fields}"));
    let target = access(&link, Side::Target, OPEN, "")?.connection(None).unwrap();
    let desired =
        link.worker_objects(UID, [external(&link, Some(login(password)))?, target], live, runtime)?;
    let [secret, network_policy, deployment] = <[Object; 3]>::try_from(desired).unwrap().map(Some);
    Ok(WorkerObjects { secret, network_policy, deployment, ..WorkerObjects::default() })
}

fn running() -> WorkerObjects {
    objects("", "first", &WorkerObjects::default(), &RUNTIME).unwrap()
}

fn pod(objects: &WorkerObjects, replica_set: &str, status: Value) -> Pod {
    let mut pod = objects.deployment.as_ref().unwrap().to_json()["spec"]["template"].clone();
    pod["metadata"]["name"] = json!("worker");
    pod["metadata"]["labels"]["pod-template-hash"] = json!("abc");
    pod["metadata"]["ownerReferences"] = json!([{"kind": "ReplicaSet", "name": replica_set}]);
    pod["status"] = status;
    serde_json::from_value(pod).unwrap()
}

#[test]
fn a_link_reads_only_labelled_secrets_that_belong_to_nothing_else() {
    let reason = |secret| external(&link(EXTERNAL), secret).unwrap_err().reason.as_str();
    let changed = |change: &dyn Fn(&mut Secret)| {
        let mut secret = login("x");
        change(&mut secret);
        reason(Some(secret))
    };

    let label =
        |key: &str, value: &str| changed(&|secret| drop(secret.labels.insert(key.into(), value.into())));
    let data = |key: &str, value: &str| changed(&|secret| drop(secret.data.insert(key.into(), value.into())));
    assert_eq!(reason(None), "SecretNotFound");
    assert_eq!(changed(&|secret| secret.labels.clear()), "SecretNotLabelled");
    assert_eq!(label(CREDENTIALS_LABEL, "false"), "SecretNotLabelled");
    assert_eq!(data("password", ""), "SecretInvalid");

    let ca = CertifiedKey::new_ca("ca", jiff::Timestamp::UNIX_EPOCH, 1).unwrap();
    for found in [
        label("ottla.dev/cluster", "gone"),
        label(LINK, "other"),
        label("app.kubernetes.io/managed-by", "ottla-operator"),
        data("ca.key", "key"),
        data("username", &format!("ottla-mirror-{UID}-target")),
        changed(&|secret| secret.kind = "kubernetes.io/service-account-token".to_owned()),
        changed(&|secret| {
            secret.data.extend([
                ("tls.crt".into(), ca.certificate.clone().into()),
                ("tls.key".into(), ca.key.clone().into()),
            ]);
        }),
    ] {
        assert_eq!(found, "SecretForbidden");
    }

    for name in ["standby-certificates".to_owned(), link("").user_name(UID, Side::Target)] {
        let link = link(&EXTERNAL.replace("login", &name));
        assert_eq!(external(&link, Some(login("x"))).unwrap_err().reason.as_str(), "SecretForbidden");
    }
}

#[test]
fn the_workers_get_a_valid_file_the_named_keys_and_no_token() {
    let objects = objects("mode: MirrorMaker2", "first", &WorkerObjects::default(), &RUNTIME).unwrap();
    let mut files = Secret::from_json(&objects.secret.as_ref().unwrap().to_json()).data;
    assert_eq!(
        files.keys().collect::<Vec<_>>(),
        ["revision.key", "source.authentication.password", "worker.yaml"]
    );

    let file = ManifestFile { name: "worker.yaml".to_owned(), bytes: files.remove("worker.yaml").unwrap() };
    let (config, _) = file.parse_worker_config().unwrap();
    let deployment = objects.own_deployment(UID).unwrap();
    assert_eq!((config.name.as_str(), config.revision.as_str()), ("dr.copy", revision(deployment)));
    assert_eq!(config.mirror_maker2_names().unwrap().target_alias, "standby");
    assert_eq!(config.source.authentication.unwrap().username.unwrap(), "a\"\n: b");
    assert_eq!(json!(deployment)["spec"]["template"]["spec"]["automountServiceAccountToken"], false);
}

#[test]
fn workers_restart_for_their_file_and_credentials_but_not_for_an_operator_upgrade() {
    let live = running();
    let template =
        |objects: &WorkerObjects| objects.deployment.as_ref().unwrap().to_json()["spec"]["template"].clone();
    let upgraded = Runtime { image: "ottla:2", ..RUNTIME };
    for (fields, password, runtime, restarts) in [
        ("", "first", upgraded, false),
        ("workers: {replicas: 3}", "first", upgraded, false),
        ("", "first", Runtime { upgrades: true, ..upgraded }, true),
        ("", "second", upgraded, true),
        ("state: Paused", "first", upgraded, true),
    ] {
        let after = template(&objects(fields, password, &live, &runtime).unwrap());
        assert_eq!(after != template(&live), restarts, "{fields} {password}");
        assert_eq!(after["spec"]["containers"][0]["image"] == "ottla:2", restarts);
    }
}

#[test]
fn objects_of_other_owners_are_not_touched() {
    for (owners, reason) in [
        (json!([]), "NameConflict"),
        (json!([{"kind": "KafkaMirrorLink", "uid": "old"}]), "WaitingForDeletion"),
    ] {
        let other = |kind| Object::from_json(kind, json!({"metadata": {"ownerReferences": owners}})).ok();
        for live in [
            WorkerObjects { secret: other(Kind::Secret), ..WorkerObjects::default() },
            WorkerObjects { deployment: other(Kind::Deployment), ..WorkerObjects::default() },
        ] {
            assert_eq!(objects("", "x", &live, &RUNTIME).err().unwrap().reason.as_str(), reason);
            assert!(live.own(Kind::Secret, UID).or(live.own(Kind::Deployment, UID)).is_none());
        }
    }
}

#[test]
fn only_the_present_pods_of_the_deployment_are_polled_and_reported() {
    let mut live = running();
    let at = |ip: &str| json!({"phase": "Running", "podIP": ip});
    let mut old = pod(&live, "copy-mirror-abc", at("10.0.0.3"));
    old.metadata.annotations = None;
    live.pods =
        vec![pod(&live, "copy-mirror-abc", at("10.0.0.1")), pod(&live, "other-abc", at("10.0.0.2")), old];
    assert_eq!(live.addresses(UID), ["10.0.0.1:9406".parse().unwrap()]);
    assert_eq!(live.problem(UID), None);

    let waiting = json!({"name": "mirror", "state": {"waiting": {"reason": "ImagePullBackOff", "message": "no such tag"}}});
    live.pods.push(pod(&live, "copy-mirror-abc", json!({"containerStatuses": [waiting]})));
    assert_eq!(
        live.problem(UID).unwrap().message,
        "worker pod worker is not running (ImagePullBackOff): mirror: no such tag"
    );
}

#[test]
fn a_restored_link_takes_over_its_objects_and_recognizes_its_former_users() {
    let mut live = running();
    for object in [&mut live.secret, &mut live.network_policy, &mut live.deployment].into_iter().flatten() {
        object.meta_mut().owner_references = None;
    }
    let taken = objects("", "first", &live, &RUNTIME).unwrap();
    assert!(crate::ObjectExt::is_owned_by(taken.deployment.as_ref().unwrap(), UID));

    let link = link(EXTERNAL);
    let former = "00000000-0000-0000-0000-00000000000f";
    let name = link.user_name(former, Side::Target);
    assert!(link.is_former_user(UID, &name) && !link.is_former_user(former, &name));
    assert!(!link.is_former_user(UID, &format!("{name}-of-another-namespace")));
}

#[test]
fn a_link_from_another_namespace_waits_if_it_shares_a_side_with_the_original() {
    let shared = link(EXTERNAL);
    assert_eq!(shared.copied_from(&shared.namespace), None);
    assert_eq!(shared.copied_from("elsewhere").unwrap().reason.as_str(), "CopiedLink");
    assert_eq!(link("source: {cluster: main}").copied_from("elsewhere"), None);
}

fn pod_of(objects: &WorkerObjects) -> Value {
    objects.deployment.as_ref().unwrap().to_json()["spec"]["template"].clone()
}

#[test]
fn a_template_reaches_the_workers_and_an_invalid_one_leaves_them_running() {
    let valid = "workers: {template: {metadata: {labels: {team: data}}, spec: {nodeSelector: {a: b}}}}";
    let live = objects(valid, "first", &running(), &RUNTIME).unwrap();
    let pod = pod_of(&live);
    assert_eq!(pod["metadata"]["labels"]["team"], "data");
    assert_eq!(pod["spec"]["nodeSelector"], json!({"a": "b"}));

    for (spec, path) in [
        ("containers: [{name: mirror, image: other}]", "containers[0].image: the operator controls"),
        (
            "volumes: [{name: ca, secret: {secretName: main-certificates}}]",
            "volumes[0].secret: the right to edit",
        ),
        ("volumes: [{name: all, hostPath: {path: /}}]", "volumes[0].hostPath: the right to edit"),
        ("shareProcessNamespace: true", "shareProcessNamespace: the right to edit"),
        ("automountServiceAccountToken: true", "automountServiceAccountToken: the right to edit"),
        (
            "containers: [{name: x, image: x, securityContext: {privileged: true}}]",
            "containers[0].securityContext.privileged: the right to edit",
        ),
    ] {
        let invalid = format!("workers: {{template: {{spec: {{{spec}}}}}}}");
        let message = link(&invalid).template_problem().unwrap().message;
        assert!(message.starts_with(&format!("spec.workers.template.spec.{path}")), "{message}");
        assert_eq!(pod_of(&objects(&invalid, "first", &live, &RUNTIME).unwrap()), pod);
        let rotated = pod_of(&objects(&invalid, "second", &live, &RUNTIME).unwrap());
        assert!(rotated["spec"] == pod["spec"] && rotated != pod);
        assert!(objects(&invalid, "first", &WorkerObjects::default(), &RUNTIME).is_err());
    }
}

#[test]
fn only_new_and_refused_workers_are_fitted_to_a_quota() {
    let quota = json!({"metadata": {"name": "q"}, "spec": {"hard": {"limits.memory": "8Gi"}}});
    let policy = crate::NamespacePolicy::new(None, vec![serde_json::from_value(quota).unwrap()], Vec::new());
    let new = WorkerObjects { policy, ..WorkerObjects::default() };
    assert!(new.follow_policy(UID) && !running().follow_policy(UID));
    let fitted = objects("", "first", &new, &RUNTIME).unwrap();
    assert_eq!(pod_of(&fitted)["spec"]["containers"][0]["resources"]["limits"], json!({"memory": "512Mi"}));
    assert!(fitted.follow_policy(UID));
}

#[test]
fn workers_get_a_keytab_only_if_it_has_their_principal() {
    let link = link(
        "source: {bootstrapServers: 'old:1', authentication: {type: kerberos, principal: mirror@CORP, kdcs: [kdc], \
         keytab: {name: login, key: keytab}}}",
    );
    let connect = |keytab: &[u8]| {
        let mut secret = login("");
        secret.data.insert("keytab".to_owned(), keytab.to_vec());
        external(&link, Some(secret))
    };

    let keytab = crate::objects::kerberos::test_keytab(&["mirror@CORP"], 17);
    let Connection { endpoint, files } = connect(&keytab).unwrap();
    assert_eq!(files[&endpoint.authentication.unwrap().keytab_file.unwrap()], keytab);

    let verdict = connect(&crate::objects::kerberos::test_keytab(&["other@CORP"], 17)).unwrap_err();
    assert!(verdict.message.contains("no key for mirror@CORP (it has other@CORP)"));
    assert_eq!(connect(b"text").unwrap_err().reason, Reason::SecretInvalid);
}

#[test]
fn workers_get_aws_keys_only_from_a_labelled_secret() {
    let link = link(
        "source: {bootstrapServers: 'old:1', tls: {}, authentication: {type: aws-iam, \
         accessKeyId: {name: login, key: other}, secretAccessKey: {name: login, key: password}}}",
    );

    let Connection { endpoint, files } = external(&link, Some(login("key"))).unwrap();
    let authentication = endpoint.authentication.unwrap();
    assert_eq!(files[&authentication.access_key_id_file.unwrap()], b"x");
    assert_eq!(files[&authentication.secret_access_key_file.unwrap()], b"key");

    let unlabelled = Secret { labels: Default::default(), ..login("key") };
    assert_eq!(external(&link, Some(unlabelled)).unwrap_err().reason, Reason::SecretNotLabelled);
}

#[test]
fn the_operator_issues_no_credentials_for_a_kerberos_listener() {
    let listener = "{name: tickets, port: 3, type: internal, authentication: {type: kerberos}}";
    assert_eq!(access(&link(""), Side::Target, listener, "").unwrap_err().reason, Reason::NoListener);
}
