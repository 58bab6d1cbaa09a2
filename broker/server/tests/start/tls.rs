//! Principals from client certificates, on the real broker.

use std::sync::Arc;

use client::{ClientError, Connection, ConnectionConfig};
use env::machine::{ClientAuth, Machine, Tls, TlsIdentity, TlsPolicy};
use model::ErrorCode;
use rcgen::{CertificateParams, DnType, KeyPair};

use super::*;

const LIMIT: Duration = Duration::from_secs(60);

/// A self-signed certificate, and the key store with it.
fn identity(name: &str, serial: u64) -> (String, String) {
    let mut params = CertificateParams::new(["127.0.0.1".to_owned()]).unwrap();
    params.distinguished_name.push(DnType::CommonName, name);
    params.serial_number = Some(serial.into());
    let key = KeyPair::generate().unwrap();
    let certificate = params.self_signed(&key).unwrap().pem();
    (certificate.clone(), key.serialize_pem() + &certificate)
}

async fn connect(
    env: &Machine,
    port: u16,
    keystore: &str,
    truststore: &str,
) -> Result<Connection<Machine>, ClientError> {
    let policy = TlsPolicy { client_auth: ClientAuth::None, checks_names: true };
    let tls =
        Tls::new(policy, TlsIdentity { keystore: keystore.as_bytes(), truststore: truststore.as_bytes() })
            .unwrap();
    Connection::connect(&env.with_tls(Arc::new(tls)), "127.0.0.1", port, &ConnectionConfig::default()).await
}

/// Whether the principal may describe the quorum, which no ACL allows.
async fn is_super_user(connection: &Connection<Machine>) -> Result<bool, ClientError> {
    let response = connection.request(&wire::DescribeQuorumRequest::default(), LIMIT).await?;
    Ok(response.error_code != ErrorCode::ClusterAuthorizationFailed.code())
}

#[test]
fn certificates_give_principals_until_their_serial_numbers_are_refused() {
    let place = Place::formatted();
    let dir = place.dir.path().to_owned();
    let [node, admin, impostor, unmapped] =
        [("node", 1), ("app-admin", 0xAB), ("app-Ottla:node", 3), ("other", 4)]
            .map(|(name, serial)| identity(name, serial));
    fs::write(dir.join("node.pem"), &node.1).unwrap();
    fs::write(dir.join("clients.pem"), [&*admin.0, &impostor.0, &unmapped.0].concat()).unwrap();

    let lines = format!(
        "listeners=NODES://127.0.0.1:0,APPS://127.0.0.1:0,CONTROLLER://127.0.0.1:0\ninter.broker.listener.name=NODES\n\
         listener.security.protocol.map=NODES:SSL,APPS:SSL,CONTROLLER:SSL\nottla.internal.listeners=NODES,CONTROLLER\n\
         ssl.keystore.location={0}/node.pem\nssl.truststore.location={0}/node.pem\nssl.client.auth=required\n\
         listener.name.apps.ssl.truststore.location={0}/clients.pem\nssl.principal.mapping.rules=RULE:CN=app-(.*)/$1/\n\
         listener.name.apps.ottla.ssl.refused.serials.location={0}/refused\n\
         authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer\nsuper.users=User:admin\n",
        dir.display()
    );
    fs::write(place.properties(), fs::read_to_string(place.properties()).unwrap() + &lines).unwrap();

    let mut broker = place.start(&[]);
    let nodes = broker.ports["NODES"];
    let apps = broker.ports["APPS"];
    machine::run(2, |env| async move {
        let rights =
            async |port, keystore: &str| is_super_user(&connect(&env, port, keystore, &node.0).await?).await;
        assert_eq!(rights(nodes, &node.1).await, Ok(true));
        assert_eq!(rights(apps, &impostor.1).await, Ok(false));
        assert!(rights(nodes, &admin.1).await.is_err(), "the clients' certificates are not trusted there");
        assert!(rights(apps, &unmapped.1).await.is_err());
        let error = rights(apps, "").await.unwrap_err().to_string();
        assert!(error.contains("requires a client certificate"), "{error}");
        let plaintext = Connection::connect(&env, "127.0.0.1", apps, &ConnectionConfig::default()).await;
        let error = plaintext.err().unwrap().to_string();
        assert!(error.contains("the listener uses TLS"), "{error}");

        let open = connect(&env, apps, &admin.1, &node.0).await.unwrap();
        assert_eq!(is_super_user(&open).await, Ok(true));
        fs::write(dir.join("refused"), "serial=AB\n").unwrap();
        broker.read_until("message", "loaded the serial numbers of refused certificates");
        let was_missed = |line: &Value| line["path"].as_str().is_some_and(|path| path.ends_with("/refused"));
        assert!(broker.log.iter().any(was_missed), "the missing file is logged");
        assert!(is_super_user(&open).await.is_err() && rights(apps, &admin.1).await.is_err());
        assert!(
            broker
                .log
                .iter()
                .any(|line| line["message"] == "authorization denied"
                    && line["principal"] == "User:Ottla:node")
        );
    })
    .unwrap();
}
