//! `ottla login` and `logout`, with a provider whose tokens expire at once and whose refresh tokens work once. The stage
//! `keycloak` has a real provider, and brokers.

use std::fs;
use std::io::{BufRead, BufReader, Read, Write};
use std::net::{TcpListener, TcpStream};
use std::os::unix::fs::PermissionsExt;
use std::process::Stdio;
use std::sync::mpsc;

use serde_json::{Value, json};

use crate::home::Home;

/// Starts the provider. Returns its issuer, and the forms of the revocations that it gets.
fn start_provider() -> (String, mpsc::Receiver<String>) {
    let (revoked, revocations) = mpsc::channel();
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let issuer = format!("http://{}", listener.local_addr().unwrap());
    let discovery = json!({
        "issuer": issuer,
        "authorization_endpoint": format!("{issuer}/authorize"),
        "token_endpoint": format!("{issuer}/token"),
        "revocation_endpoint": format!("{issuer}/revoke"),
    });

    std::thread::spawn(move || {
        let mut serial = 0;
        for stream in listener.incoming() {
            let mut stream = stream.unwrap();
            let form = read_body(&stream);
            let has = |field: &str| form.split('&').any(|other| other == field);

            let (status, document): (u16, Value) = if form.is_empty() {
                (200, discovery.clone())
            } else if has("token_type_hint=refresh_token") {
                revoked.send(form.clone()).unwrap();
                (200, json!({}))
            } else if has("code=right") && form.contains("code_verifier=")
                || has(&format!("refresh_token=r{serial}"))
            {
                serial += 1;
                let refresh = format!("r{serial}");
                (
                    200,
                    json!({"token_type": "Bearer", "access_token": "a", "refresh_token": refresh, "expires_in": 0}),
                )
            } else {
                (400, json!({"error": "invalid_grant"}))
            };
            write!(stream, "HTTP/1.1 {status} \r\ncontent-type: application/json\r\n\r\n{document}").unwrap();
        }
    });
    (issuer, revocations)
}

fn read_body(stream: &TcpStream) -> String {
    let mut reader = BufReader::new(stream);
    let head: Vec<_> =
        reader.by_ref().lines().map(Result::unwrap).take_while(|line| !line.is_empty()).collect();
    let length = head.iter().find_map(|line| line.strip_prefix("content-length: ")).unwrap_or("0");

    let mut body = String::new();
    reader.take(length.parse().unwrap()).read_to_string(&mut body).unwrap();
    body
}

/// Comes back from the provider as a browser would, and returns the response.
fn redirect(address: &str, state: &str) -> String {
    let mut stream = TcpStream::connect(address).unwrap();
    write!(stream, "GET /sign-in?code=right&state={state} HTTP/1.1\r\nhost: {address}\r\n\r\n").unwrap();
    std::io::read_to_string(stream).unwrap()
}

fn log_in(home: &Home) {
    let mut login =
        home.command("ottla login --request-timeout 10ms").stderr(Stdio::piped()).spawn().unwrap();
    let mut notes = BufReader::new(login.stderr.take().unwrap());
    let mut url = String::new();
    notes.read_line(&mut url).unwrap();
    let parameter = |name: &str| url.trim().split('&').find_map(|field| field.strip_prefix(name)).unwrap();
    let port = parameter("redirect_uri=http%3A%2F%2F127.0.0.1%3A").trim_end_matches("%2Fsign-in");
    let address = format!("127.0.0.1:{port}");

    assert!(redirect(&address, "wrong").starts_with("HTTP/1.1 400"));
    assert!(redirect(&address, parameter("state=")).starts_with("HTTP/1.1 200"));
    assert!(std::io::read_to_string(notes).unwrap().contains("saved the tokens, but cannot log in"));
    login.wait().unwrap();
}

#[test]
fn concurrent_commands_refresh_the_tokens_of_a_login_until_the_logout() {
    let home = Home::new();
    let (issuer, _revocations) = start_provider();
    let create = "ottla profiles create team --use -b 127.0.0.1:1 --sign-in-client-id ottla --sign-in-issuer";
    assert!(home.errors(&format!("{create} id.example.com"), 2).contains("--sign-in-issuer: must be"));
    home.run(&format!("{create} {issuer}"), "");
    assert!(home.errors("ottla whoami", 1).contains("ottla login --profile team"));

    log_in(&home);

    // Tab does not refresh the expired token, because its deadline could interrupt that.
    let tokens = || fs::read(home.path(".config/ottla/profiles/team.sign-in")).unwrap();
    let before_tab = tokens();
    assert_eq!(crate::completion::offers(&home, "ottla consume ^"), [""; 0]);
    assert_eq!(tokens(), before_tab);

    // They get as far as the cluster, which does not exist.
    std::thread::scope(|scope| {
        for _ in 0..6 {
            scope.spawn(|| {
                let output = home.output("ottla whoami --request-timeout 10ms", "");
                assert!(String::from_utf8_lossy(&output.stderr).contains("127.0.0.1:1"), "{output:?}");
            });
        }
    });

    let files =
        ["sign-in", "access-token"].map(|kind| home.path(&format!(".config/ottla/profiles/team.{kind}")));
    assert!(files.iter().all(|file| fs::metadata(file).unwrap().permissions().mode() & 0o777 == 0o600));
    assert!(home.errors("ottla logout", 0).contains("is signed out"));
    assert!(!files.iter().any(|file| file.exists()));
}

#[test]
fn deleting_or_replacing_a_profile_revokes_its_refresh_token() {
    let home = Home::new();
    let (issuer, revocations) = start_provider();
    let create = format!(
        "ottla profiles create team --replace --use -b 127.0.0.1:1 --sign-in-client-id ottla --sign-in-issuer {issuer}"
    );
    home.run(&create, "");

    let file = home.path(".config/ottla/profiles/team.sign-in");
    for removal in [create.as_str(), "ottla profiles delete team"] {
        log_in(&home);
        let saved: Value = serde_json::from_slice(&fs::read(&file).unwrap()).unwrap();
        let field = format!("&token={}", saved["refreshToken"].as_str().unwrap());

        assert!(home.errors(removal, 0).contains("is signed out"), "{removal}");
        assert!(revocations.try_recv().unwrap().ends_with(&field), "{removal}");
        assert!(!file.exists());
    }
}
