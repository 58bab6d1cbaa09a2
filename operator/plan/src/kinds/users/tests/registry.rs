use api::ListenerAuthenticationType as Listener;

use super::*;

const URL: &str = "schema.registry.url";

fn enable(world: &mut World, certificates: &str, authentication: Listener) {
    let url = "https://registry:8081".to_owned();
    let certificates = certificates.to_owned();
    world.cluster.registry =
        Some(UserRegistry { url, certificates, authentication: Some(authentication), ..Default::default() });
    world.reconcile();
}

#[test]
fn a_secret_has_the_settings_of_the_registry_while_it_is_enabled() {
    let mut world = World::ready(SCRAM);
    let before = world.secret().data.clone();
    let ca = world.listener_ca.certificate.clone();
    enable(&mut world, &ca, Listener::ScramSha512);

    let properties = world.properties();
    for (key, value) in [
        (URL, "https://registry:8081"),
        ("basic.auth.credentials.source", "USER_INFO"),
        ("basic.auth.user.info", &format!("app:{}", world.text("password"))),
        ("schema.registry.ssl.truststore.type", "PEM"),
        ("schema.registry.ssl.truststore.certificates", &ca),
    ] {
        assert_eq!(properties[key], value);
    }

    assert_eq!((world.text(URL).as_str(), world.text("ca.crt")), ("https://registry:8081", ca));
    world.cluster.registry = None;
    world.reconcile();
    assert_eq!(world.secret().data, before);
}

#[test]
fn a_user_whom_the_registry_cannot_check_gets_its_address_and_ca_but_no_login() {
    for (spec, listener) in
        [(TLS, Listener::ScramSha512), (SCRAM, Listener::ScramSha256), (SCRAM, Listener::OAuth)]
    {
        let mut world = World::ready(spec);
        let ca = CertifiedKey::new_ca("other", world.now, 100).unwrap().certificate;
        enable(&mut world, &ca, listener);
        let properties = world.properties();
        assert!(properties.contains_key(URL) && !properties.contains_key("basic.auth.user.info"), "{spec}");
        assert!(
            world.text("ca.crt").starts_with(&format!("{}{ca}", world.listener_ca.certificate)),
            "{spec}"
        );
    }
}

#[test]
fn the_url_of_a_registry_that_the_operator_does_not_run_is_kept() {
    let mut world = World::ready(SCRAM);
    world.edit_secret(|secret| secret.set(URL, "https://other"));
    world.reconcile();
    assert_eq!(world.text(URL), "https://other");
}

#[test]
fn a_user_of_any_listener_gets_a_login_and_the_url_for_where_it_runs() {
    for (spec, login) in [(TLS, "schema.registry.ssl.keystore.key"), (SCRAM, "basic.auth.user.info")] {
        let mut world = World::ready(spec);
        let ca = world.listener_ca.certificate.clone();
        enable(&mut world, &ca, Listener::OAuth);

        let registry = world.cluster.registry.as_mut().unwrap();
        registry.accepts_all_listeners = true;
        registry.external_url = Some("https://outside".to_owned());

        for (kind, url) in [
            (api::ListenerType::Internal, "https://registry:8081"),
            (api::ListenerType::NodePort, "https://outside"),
        ] {
            world.cluster.listeners.iter_mut().for_each(|listener| listener.spec.kind = kind);
            world.reconcile();
            assert!(world.properties().contains_key(login) && world.text(URL) == url, "{spec}");
        }

        world.cluster.registry.as_mut().unwrap().is_tls_terminated = true;
        world.reconcile();
        assert!(!world.text("client.properties").contains("schema.registry.ssl"), "{spec}");
    }
}
