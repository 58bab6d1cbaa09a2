//! The registry's pod template. Its properties file is an annotation, so the file and the pod change together.

use api::{Listener, SchemaRegistry};
use k8s_openapi::api::core::v1::PodTemplateSpec;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use render::{Address, CertificateFiles, ListenerFile, ListenerPaths, REGISTRY_LISTENER, RegistryFacts};
use serde_json::json;

use crate::NamespacePolicy;
use crate::cluster::Facts;
use crate::cluster::build::exposure::addresses;
use crate::cluster::live::registry::{
    self, CONTAINER, Identity, REVISION, SECURITY, Security, deployment, selector,
};
use crate::cluster::live::restart_request;
use crate::cluster::names::{Names, REPLICATION_PORT};
use crate::cluster::own_pods::registry::{CERTIFICATES_DIR, CONFIG, PROGRAM, login_cas, pod_spec};
use crate::objects::labels::{MANAGED_BY, RESTART};
use crate::objects::object::{ObjectExt, string_map};
use crate::objects::pod_spec::deployment::{FITTED, customized, image, pod_template};
use crate::rules::workload::Settings;

/// The pod template. An operator upgrade restarts no pod: they get its image when they restart anyway, as they do with
/// the nodes' image or restart annotation, or when they are failing. The same goes for the namespace's policy, and for
/// their identity.
pub(in crate::cluster) fn template(facts: &Facts, registry: &SchemaRegistry) -> PodTemplateSpec {
    let live = deployment(facts)
        .and_then(pod_template)
        .filter(|live| Identity::from_template(live) == Identity::Node);
    let kept = live.filter(|_| registry::failure(facts).is_none()).and_then(|live| {
        let kept = template_as(facts, registry, Identity::Node);
        let image = |pod: &PodTemplateSpec| pod.spec.as_ref()?.containers.first()?.image.clone();
        let is_same = [REVISION, SECURITY].iter().all(|key| live.annotation(key) == kept.annotation(key));
        (is_same && image(live) == image(&kept)).then_some(kept)
    });
    kept.unwrap_or_else(|| template_as(facts, registry, Identity::Own))
}

pub(in crate::cluster) fn template_as(
    facts: &Facts,
    registry: &SchemaRegistry,
    identity: Identity,
) -> PodTemplateSpec {
    let cluster = &facts.cluster;
    let config = render::registry_properties(&cluster.spec, &registry_facts(facts, identity));
    let restart = restart(facts);
    let template = Settings::for_cluster(&cluster.spec).pod_template(registry.template.as_ref());
    let revision = json!([config, registry.resources, template, facts.image(), restart]).to_string();
    let revision = format!("{:08x}", crc32c::crc32c(revision.as_bytes()));
    let unchanged = deployment(facts).filter(|live| {
        pod_template(live).is_some_and(|pod| pod.annotation(REVISION) == Some(revision.as_str()))
            && registry::failure(facts).is_none()
    });
    let image =
        unchanged.filter(|_| !facts.upgrades_clusters).and_then(image).unwrap_or(&facts.operator_image);
    let unrestricted = NamespacePolicy::default();
    let is_plain = unchanged.and_then(pod_template).is_some_and(|pod| pod.annotation(FITTED).is_none());
    let policy = if is_plain { &unrestricted } else { &facts.namespace_policy };

    let name = cluster.metadata.name.as_str();
    let mut labels =
        string_map([("app.kubernetes.io/name", PROGRAM), ("app.kubernetes.io/instance", name), MANAGED_BY]);
    labels.extend(selector(cluster));
    let security = json!(Security::desired(cluster)).to_string();
    let annotations = string_map([(CONFIG, config.as_str()), (SECURITY, &security), (REVISION, &revision)]);
    let own = PodTemplateSpec {
        metadata: Some(ObjectMeta {
            labels: Some(labels),
            annotations: Some(annotations),
            ..Default::default()
        }),
        spec: Some(pod_spec(facts, registry, image, identity)),
    };
    customized(&own, template.as_ref(), (CONTAINER, registry.resources.as_ref()), policy)
}

/// The last restart request. The Deployment records it, so that its removal restarts no pod.
pub(super) fn restart(facts: &Facts) -> Option<String> {
    restart_request::value(facts).or_else(|| deployment(facts)?.annotation(RESTART).map(str::to_owned))
}

/// The registry reads its topic at the replication listener. The headless Service has the addresses of all nodes.
fn registry_facts(facts: &Facts, identity: Identity) -> RegistryFacts {
    let names = Names(&facts.cluster);
    let paths = ListenerPaths::for_pod();
    let login_bootstrap = |listener: &Listener| {
        let own = Address::new(format!("{}.{}.svc", names.bootstrap(), names.namespace()), listener.port);
        // A certificate from a Secret may have only the name that clients use.
        let is_given = listener.certificate.as_ref().is_some_and(|it| it.secret_name.is_some());
        addresses::for_bootstrap(facts, listener).pop().filter(|_| is_given).unwrap_or(own).to_string()
    };

    RegistryFacts {
        bind: Address::new("", SchemaRegistry::PORT),
        keystore: paths.file(REGISTRY_LISTENER, ListenerFile::Keystore),
        bootstrap: Address::new(names.domain(), REPLICATION_PORT).to_string(),
        certificates: Some(match identity {
            Identity::Own => CertificateFiles::for_registry(CERTIFICATES_DIR),
            Identity::Node => CertificateFiles::from_dir(CERTIFICATES_DIR),
        }),
        accepts_all_listeners: identity == Identity::Own,
        login_bootstrap: facts
            .cluster
            .spec
            .registry_login_listener()
            .map(login_bootstrap)
            .unwrap_or_default(),
        audit_file: None,
        login_truststore: login_cas(facts).map(|file| format!("{}/{file}", paths.dir)),
    }
}
