//! Profiles and login options, and which cluster a command then means.

use std::fs;
use std::os::unix::fs::PermissionsExt;

use crate::home::Home;

#[test]
fn login_options_work_alone_and_in_a_profile() {
    let home = Home::new();
    let up = home.up("secure");
    let users = ".ottla/secure/users";

    let scram = format!("--sasl-username shop --sasl-password-file {users}/shop/password");
    let mutual = format!("--tls-client-cert {users}/audit/user.crt --tls-client-key {users}/audit/user.key");
    for (listener, login, principal) in [(0, scram, "User:shop"), (1, mutual, "User:CN=audit")] {
        let bootstrap = up.text(&format!("/listeners/{listener}/bootstrap"));
        let options = format!("-b {bootstrap} --tls-ca {users}/shop/ca.crt {login}");
        assert!(home.run(&format!("ottla whoami {options}"), "").contains(principal));

        home.run(&format!("ottla profiles create p{listener} {options}"), "");
        assert!(home.run(&format!("ottla whoami --profile p{listener}"), "").contains(principal));
    }

    let copy = format!("ottla profiles create p1 --command-config {users}/shop/client.properties");
    assert!(home.errors(&copy, 1).contains("add --replace"));
    home.run(&format!("{copy} --replace --use"), "");
    assert!(home.run("ottla whoami", "").contains("User:shop"));

    let file = fs::metadata(home.path(".config/ottla/profiles/p1.properties")).unwrap();
    assert_eq!(file.permissions().mode() & 0o777, 0o600);
    let password = fs::read_to_string(home.path(&format!("{users}/shop/password"))).unwrap();
    let listed = home.run("ottla profiles list -o json", "");
    assert!(listed.contains(r#""saslUsername": "shop""#) && !listed.contains(&password), "{listed}");
}

#[test]
fn a_deletion_shows_the_cluster_that_options_variables_and_the_default_choose() {
    let home = Home::new();
    home.run("ottla profiles create usual -b 127.0.0.1:1 --use", "");
    home.run("ottla profiles create other -b 127.0.0.1:2", "");

    let profile = ("OTTLA_PROFILE", "other");
    let address = ("OTTLA_BOOTSTRAP", "127.0.0.1:3");
    for (options, variables, expected) in [
        ("", vec![], "cluster: 127.0.0.1:1 (profile usual)\n"),
        ("", vec![profile], "cluster: 127.0.0.1:2 (profile other)\n"),
        ("", vec![address], "cluster: 127.0.0.1:3\n"),
        ("", vec![("OTTLA_BOOTSTRAP", "")], "ottla: no bootstrap server"),
        ("", vec![profile, address], "ottla: OTTLA_PROFILE is set beside OTTLA_BOOTSTRAP"),
        (" -b 127.0.0.1:4", vec![profile], "cluster: 127.0.0.1:4\n"),
        (" --profile usual", vec![profile, address], "cluster: 127.0.0.1:1 (profile usual)\n"),
        (" --profile usual -b 127.0.0.1:4", vec![], "cluster: 127.0.0.1:4 (profile usual)\n"),
        (" --profile missing", vec![], "ottla: there is no profile 'missing'"),
    ] {
        let mut command =
            home.command(&format!("ottla topics delete orders --request-timeout 10ms{options}"));
        let errors = String::from_utf8(command.envs(variables.clone()).output().unwrap().stderr).unwrap();
        assert!(errors.starts_with(expected), "{options} {variables:?}: {errors}");
    }

    assert!(home.errors("ottla schemas list", 2).contains("profile 'usual' has no schema registry"));
    assert!(home.errors("ottla profiles delete usual", 0).contains("now go to 127.0.0.1:9092"));
}

#[test]
fn a_command_that_changes_or_loads_a_cluster_names_it_first() {
    let home = Home::new();
    home.run("ottla profiles create usual -b 127.0.0.1:1 --use", "");
    fs::write(home.path("password"), "an-example\n").unwrap();
    let names_it = |command: &str| {
        let output = home.output(&format!("ottla {command} --request-timeout 10ms"), "");
        output.stderr.starts_with(b"cluster: 127.0.0.1:1 (profile usual)\n")
    };

    for command in [
        "perf",
        "produce orders",
        "consume orders --group billing",
        "topics create orders",
        "users set shop --password-file password",
        "acls add --deny shop --producer --topic orders",
        "quotas set --user shop producer_byte_rate=1",
        "reassign execute --all-topics",
        "elect --all-topics",
    ] {
        assert!(names_it(command), "{command}");
    }
    assert!(!names_it("consume orders") && !names_it("topics list"));

    let errors = home.errors("ottla restart orders -n shop --context prod", 1);
    assert!(errors.starts_with("cluster: orders (namespace shop, context prod)\n"), "{errors}");
}
