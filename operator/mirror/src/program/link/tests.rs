use super::*;

const LINK: &str = "name: dr\nmode: OffsetPreserving\ntarget: {bootstrapServers: '127.0.0.1:2'}\nsource:\n";
const LOGIN: &str = "  bootstrapServers: 127.0.0.1:1
  authentication:
    type: scram-sha-512
    username: 'a\" b=\\;'
    passwordFile: password
";

/// Loads a link with this source, next to these files, and returns the source's login.
fn load(source: &str, others: &[(&str, &[u8])]) -> Result<Option<Sasl>, String> {
    let dir = tempfile::tempdir().unwrap();
    let path = dir.path().join("link.yaml");
    std::fs::write(&path, format!("{LINK}{source}")).unwrap();
    others.iter().for_each(|(name, bytes)| std::fs::write(dir.path().join(name), bytes).unwrap());
    let link = env::machine::run(1, |env| async move { Link::load(&env, &path, &mut Files::default()) });
    let link =
        link.unwrap().map_err(|lines| lines.join("\n").replace(&format!("{}/", dir.path().display()), ""))?;
    assert!(link.target.config().connection.sasl.is_none(), "credentials go to their own side only");
    Ok(link.source.config().connection.sasl.clone())
}

#[test]
fn user_names_and_passwords_stay_text() {
    for bytes in [&b" p\"\\; "[..], b"\xef\xbb\xbf p\"\\; \r\n", b"\xff\xfe \0p\0\"\0\\\0;\0 \0\n\0"] {
        let Ok(Some(Sasl::Scram { mechanism, user, password })) = load(LOGIN, &[("password", bytes)]) else {
            panic!("{bytes:?}");
        };
        assert_eq!((mechanism, user.as_str()), (ScramMechanism::Sha512, "a\" b=\\;"));
        assert_eq!(password.expose(), " p\"\\; ");
    }
}

#[test]
fn a_properties_file_gives_the_login() {
    let properties = b"security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\n\
        sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required username=\"u\" password=\"p\";";
    let source = "  bootstrapServers: SASL_PLAINTEXT://127.0.0.1:1\n  propertiesFile: client.properties\n";
    let login = load(source, &[("client.properties", properties)]);
    assert!(matches!(login, Ok(Some(Sasl::Plain { user, .. })) if user == "u"));
}

#[test]
fn errors_name_the_line_and_the_field() {
    let with = |more: &str| format!("  bootstrapServers: 127.0.0.1:1\n{more}\n");
    let files: [(&str, &[u8]); 2] = [("password", b"secret\nsecret"), ("bad", b"security.protocol=TLS")];
    for (source, expected) in [
        (
            LOGIN.to_owned(),
            "link.yaml:9: source.authentication.passwordFile: password: the password must be one line",
        ),
        (
            LOGIN.replace(": password", ": gone"),
            "link.yaml:9: source.authentication.passwordFile: cannot read gone",
        ),
        (with("  tls: {caFile: gone}"), "link.yaml:6: source.tls.caFile: cannot read gone"),
        (with("  tls: {caFile: password}"), "link.yaml:6: source.tls: "),
        (with("  propertiesFile: bad"), "link.yaml:6: source.propertiesFile: bad: "),
        (
            with("  propertiesFile: ."),
            "link.yaml:6: source.propertiesFile: cannot read .: it must be a regular file",
        ),
        (with("topics: {include: ['(']}"), "link.yaml:6: topics.include[0]: "),
        ("  bootstrapServers: 'a:b'".to_owned(), "link.yaml:5: source.bootstrapServers: "),
        (
            "  bootstrapServers: SSL://a:1".to_owned(),
            "link.yaml:5: source.bootstrapServers: 'SSL://a:1' needs TLS",
        ),
    ] {
        let error = load(&source, &files).map(drop).unwrap_err();
        assert!(error.starts_with(expected) && !error.contains("secret"), "{error}");
    }
}
