//! What has leaked of a user reads nothing once the user has left the manifest of `ottla up`.

use std::fs;

use serde_json::{Value, json};

use crate::home::{Home, Up};

const UP: &str = "ottla up -f shop.yaml --free-ports";

/// A file of client properties, and the index of the listener that takes it.
type Login = (&'static str, usize);

/// Writes the manifest. Without ACLs, every login reads everything.
fn declare(home: &Home, users: &[(&str, Value)]) {
    let resource = |kind: &str, name: &str, spec: Value| {
        json!({"apiVersion": "ottla.dev/v1alpha1", "kind": kind, "metadata": {"name": name}, "spec": spec})
            .to_string()
    };
    let cluster = json!({
        "pools": [{"name": "nodes", "roles": ["broker", "controller"], "replicas": 1, "storage": {"size": "1Gi"}}],
        "listeners": [
            {"name": "scram", "port": 9092, "type": "internal", "authentication": {"type": "scram-sha-512"}},
            {"name": "mutual", "port": 9093, "type": "internal", "tls": true, "authentication": {"type": "tls"}},
        ],
        "delegationTokens": {},
        "remoteStorage": {"url": format!("file://{}", home.path("bucket").display()), "backup": true},
    });

    let mut documents = vec![resource("KafkaCluster", "shop", cluster)];
    documents.extend(users.iter().map(|(name, spec)| resource("KafkaUser", name, spec.clone())));
    fs::write(home.path("shop.yaml"), documents.join("\n---\n")).unwrap();
}

fn user(authentication: &str, policy: &str) -> Value {
    json!({"cluster": "shop", "authentication": {"type": authentication}, "deletionPolicy": policy})
}

fn options(up: &Up, (file, listener): Login) -> String {
    format!("-b {} --command-config {file}", up.text(&format!("/listeners/{listener}/bootstrap")))
}

fn is_accepted(home: &Home, up: &Up, login: Login) -> bool {
    // A refused certificate only closes the connection, so the command retries until its time is over.
    let limit = if login.1 == 1 { "3s" } else { "60s" };
    home.output(&format!("ottla topics list --request-timeout {limit} {}", options(up, login)), "")
        .status
        .success()
}

fn keep_properties(home: &Home, up: &Up, user: &str, file: &str) {
    let users = up.ready["users"].as_array().unwrap();
    let ready = users.iter().find(|ready| ready["name"] == user).unwrap();
    fs::copy(home.0.path().join(ready["clientProperties"].as_str().unwrap()), home.path(file)).unwrap();
}

fn keep_token(home: &Home, up: &Up, login: Login, file: &str) {
    let created = home.run(&format!("ottla tokens create -o json {}", options(up, login)), "");
    let created: Value = serde_json::from_str(&created).unwrap();
    let token = created.pointer("/items/0").unwrap_or(&created);
    let properties = format!(
        "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=SCRAM-SHA-512\nsasl.jaas.config=\
         org.apache.kafka.common.security.scram.ScramLoginModule required username={} password={} tokenauth=true;\n",
        token["id"], token["hmac"]
    );
    fs::write(home.path(file), properties).unwrap();
}

#[test]
fn a_removed_user_stays_out_when_it_is_added_again_and_after_a_restore() {
    let home = Home::new();
    let [password, certificate, released] = [("password", 0), ("certificate", 1), ("released", 0)];
    let [password_token, certificate_token, released_token] =
        [("password-token", 0), ("certificate-token", 0), ("released-token", 0)];
    let leaked = [("app", user("scram-sha-512", "Delete")), ("scanner", user("tls", "Delete"))];

    declare(&home, &[leaked[0].clone(), leaked[1].clone(), ("legacy", user("scram-sha-512", "Retain"))]);
    let up = home.start(home.command(UP));
    for (user, (file, _)) in [("app", password), ("scanner", certificate), ("legacy", released)] {
        keep_properties(&home, &up, user, file);
    }
    keep_token(&home, &up, password, password_token.0);
    keep_token(&home, &up, certificate, certificate_token.0);
    home.run(
        &format!("ottla backups create --pin before --command-config {}", up.text("/adminProperties")),
        "",
    );
    keep_token(&home, &up, released, released_token.0);
    assert!([password_token, certificate_token].iter().all(|token| is_accepted(&home, &up, *token)));
    up.stop();

    declare(&home, &[]);
    home.start(home.command(UP)).stop();
    assert!(home.notes().contains("released User:legacy"), "{}", home.notes());

    declare(&home, &leaked);
    let up = home.start(home.command(UP));
    for login in [password, certificate, password_token, certificate_token] {
        assert!(!is_accepted(&home, &up, login), "{login:?}");
    }
    assert!(is_accepted(&home, &up, released) && is_accepted(&home, &up, released_token));
    up.stop();

    // A released user that returns gets a new password.
    declare(&home, &[("legacy", user("scram-sha-512", "Retain"))]);
    let up = home.start(home.command(UP));
    assert!(!is_accepted(&home, &up, released) && !is_accepted(&home, &up, released_token));
    up.stop();

    declare(&home, &[]);
    let up = home.start(home.command(&format!("{UP} --data-dir restored --restore --point before")));
    assert!(!is_accepted(&home, &up, password));
    assert!(home.notes().contains("user app: suspended"), "{}", home.notes());
    up.stop();

    // The suspended user is the manifest's to take back, without `adopt`.
    declare(&home, &leaked);
    let up = home.start(home.command(&format!("{UP} --data-dir restored")));
    keep_properties(&home, &up, "app", "new-password");
    assert!(is_accepted(&home, &up, ("new-password", 0)) && !is_accepted(&home, &up, password));
    up.stop();
}
