//! The properties file.

use ottla_registry::config::Config;

fn read(text: &str) -> Result<Config, String> {
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(file.path(), text).unwrap();
    Config::read(file.path())
}

#[test]
fn a_setting_that_would_leave_the_registry_open_is_refused() {
    let kafka = "kafkastore.bootstrap.servers=PLAINTEXT://a:9092\n";
    assert!(read(kafka).is_ok_and(|config| config.login.is_none() && config.address.host == "127.0.0.1"));
    for (more, expected) in [
        ("authentication.method=BASIC", "line 2: authentication.method: the registry has no such key"),
        ("authentication.bootstrap.servers=a:9093", "authentication.sasl.mechanism: is missing"),
        (
            "authentication.sasl.mechanism=PLAIN\nauthentication.security.protocol=SSL",
            "must be SASL_SSL or SASL_PLAINTEXT",
        ),
        ("listeners=https://:8081", "https needs ssl.keystore.location"),
        ("ssl.client.auth=required", "replace it with authentication.all.listeners=true"),
        ("authentication.all.listeners=yes", "must be true or false"),
        ("listeners=http://a:1,https://a:2", "must be one address"),
    ] {
        let error = read(&format!("{kafka}{more}")).unwrap_err();
        assert!(error.contains(expected), "{error}");
    }
}
