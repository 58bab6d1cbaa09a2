//! Which keys sign a login. Each test has its own environment, so none reads the machine's.

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use serde_json::Value;

use super::*;
use crate::ClientProperties;
use crate::tests::serve;

const BROKER: &str = "b-1.shop.c2.kafka.eu-west-1.amazonaws.com";
const KEYS: [(&str, &str); 2] = [("AWS_ACCESS_KEY_ID", "ENV"), ("AWS_SECRET_ACCESS_KEY", "hunter2")];

fn read(text: &str, variables: &[(&str, &str)]) -> Result<Arc<dyn AwsSigner>, String> {
    let properties =
        model::properties::parse(format!("security.protocol=SASL_SSL\n{text}").as_bytes()).unwrap();
    let variable = |name: &str| variables.iter().find(|(known, _)| *known == name).map(|it| it.1.to_owned());
    let client = ClientProperties::read_in(&properties, &variable).map_err(|error| error.to_string())?;

    assert_eq!(client.warnings, [""; 0]);
    assert!(!format!("{client:?}").contains("hunter2"));
    let Some(Sasl::AwsIam(signer)) = client.sasl else { panic!("{client:?}") };
    Ok(signer)
}

fn login(options: &str, variables: &[(&str, &str)]) -> Result<Arc<dyn AwsSigner>, String> {
    let text = format!(
        "sasl.mechanism=AWS_MSK_IAM\n\
         sasl.jaas.config=software.amazon.msk.auth.iam.IAMLoginModule required {options};\n\
         sasl.client.callback.handler.class=software.amazon.msk.auth.iam.IAMClientCallbackHandler"
    );
    read(&text, variables)
}

/// The key and the region that sign for `host`.
async fn signed_by(signer: &Arc<dyn AwsSigner>, host: &str) -> Result<String, String> {
    let message: Value = serde_json::from_str(signer.sign(host).await?.expose()).unwrap();
    let scope: Vec<_> = message["x-amz-credential"].as_str().unwrap().split('/').collect();
    Ok(format!("{} {}", scope[0], scope[2]))
}

fn session(id: &str, expiry: &str) -> (u16, String) {
    let body = format!(
        "<R><Credentials><AccessKeyId>{id}</AccessKeyId><SecretAccessKey>s</SecretAccessKey>\
         <SessionToken>t</SessionToken><Expiration>{expiry}-01-01T00:00:00Z</Expiration></Credentials></R>"
    );
    (200, body)
}

#[tokio::test]
async fn the_region_is_the_option_then_the_host_then_the_variable() {
    let variables = [KEYS[0], KEYS[1], ("AWS_REGION", "us-east-2")];
    let signer = login("", &variables).unwrap();
    assert_eq!(signed_by(&signer, BROKER).await.unwrap(), "ENV eu-west-1");
    assert_eq!(signed_by(&signer, "kafka.example.com").await.unwrap(), "ENV us-east-2");

    let signer = login("ottla.awsRegion=ap-south-1", &variables).unwrap();
    assert_eq!(signed_by(&signer, BROKER).await.unwrap(), "ENV ap-south-1");

    let error = signed_by(&login("", &KEYS).unwrap(), "kafka.example.com").await.unwrap_err();
    assert!(error.contains("has no AWS region"), "{error}");
}

#[tokio::test]
async fn the_handler_for_oauthbearer_signs_a_token() {
    let text = "sasl.mechanism=OAUTHBEARER\nsasl.jaas.config=OAuthBearerLoginModule required;\n\
                sasl.login.callback.handler.class=software.amazon.msk.auth.iam.IAMOAuthBearerLoginCallbackHandler";
    let signer = read(text, &KEYS).unwrap();
    let url = URL_SAFE_NO_PAD.decode(signer.sign(BROKER).await.unwrap().expose()).unwrap();
    assert!(signer.is_bearer() && url.starts_with(b"https://kafka.eu-west-1.amazonaws.com/?"));
}

#[tokio::test]
async fn a_profile_is_the_only_source_even_if_it_fails() {
    let home = tempfile::tempdir().unwrap();
    let dir = home.path().join(".aws");
    std::fs::create_dir(&dir).unwrap();
    let section =
        |name: &str| format!("[{name}]\r\naws_access_key_id = {name}\r\naws_secret_access_key = s\r\n");
    std::fs::write(
        dir.join("credentials"),
        "\u{feff}".to_owned() + &["default", "shop", "admin"].map(section).concat(),
    )
    .unwrap();
    std::fs::write(dir.join("config"), "[profile admin]\nrole_arn=arn\nsource_profile=admin").unwrap();

    let home = ("HOME", home.path().to_str().unwrap());
    for (options, variables, expected) in [
        ("", &[home][..], "default eu-west-1"),
        ("", &[home, ("AWS_PROFILE", "shop")], "shop eu-west-1"),
        ("", &[home, KEYS[0], KEYS[1]], "ENV eu-west-1"),
        ("awsProfileName=shop", &[home, KEYS[0], KEYS[1]], "shop eu-west-1"),
        ("awsProfileName=typo", &[home, KEYS[0], KEYS[1]], "the profile 'typo' has no aws_access_key_id"),
        ("awsProfileName=admin", &[home], "has role_arn, which is not supported"),
    ] {
        let signer = login(options, variables).unwrap();
        let outcome = signed_by(&signer, BROKER).await.unwrap_or_else(|error| error);
        assert!(outcome.contains(expected), "{options}: {outcome}");
    }
}

#[tokio::test]
async fn a_role_is_assumed_again_before_its_keys_expire_and_never_skipped() {
    let refusal = (403, "<Error><Code>AccessDenied</Code><Message>hunter2</Message></Error>".to_owned());
    let (url, mut requests) = serve(vec![refusal, session("OLD", "2020"), session("NEW", "2999")]).await;
    let options = "awsRoleArn=\"arn:role\" awsRoleSessionName=me awsRoleExternalId=x awsStsRegion=us-west-2";
    let signer = login(options, &[KEYS[0], KEYS[1], ("AWS_ENDPOINT_URL_STS", &url)]).unwrap();

    let error = signed_by(&signer, BROKER).await.unwrap_err();
    assert!(error.contains("the role arn:role") && error.ends_with("(AccessDenied)"), "{error}");
    for expected in ["OLD eu-west-1", "NEW eu-west-1", "NEW eu-west-1"] {
        assert_eq!(signed_by(&signer, BROKER).await.unwrap(), expected);
    }

    let request = requests.recv().await.unwrap();
    assert!(request.contains("Credential=ENV/") && request.contains("/us-west-2/sts/"), "{request}");
    assert!(request.ends_with("RoleArn=arn%3Arole&RoleSessionName=me&ExternalId=x"), "{request}");
}

#[tokio::test]
async fn a_pod_gets_keys_for_the_token_of_its_service_account() {
    let token = tempfile::NamedTempFile::new().unwrap().into_temp_path();
    std::fs::write(&token, "pod-token\n").unwrap();
    let token = token.to_str().unwrap();

    let (url, mut requests) = serve(vec![session("IRSA", "2999")]).await;
    let variables =
        [("AWS_WEB_IDENTITY_TOKEN_FILE", token), ("AWS_ROLE_ARN", "r"), ("AWS_ENDPOINT_URL_STS", &url)];
    assert_eq!(signed_by(&login("", &variables).unwrap(), BROKER).await.unwrap(), "IRSA eu-west-1");
    assert!(requests.recv().await.unwrap().ends_with("&WebIdentityToken=pod-token"));

    let keys = r#"{"AccessKeyId": "POD", "SecretAccessKey": "s", "Token": "t", "Expiration": "2999-01-01T00:00:00Z"}"#;
    let (url, mut requests) = serve(vec![(200, keys.to_owned())]).await;
    let variables =
        [("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE", token), ("AWS_CONTAINER_CREDENTIALS_FULL_URI", &url)];
    assert_eq!(signed_by(&login("", &variables).unwrap(), BROKER).await.unwrap(), "POD eu-west-1");
    assert!(requests.recv().await.unwrap().contains("authorization: pod-token\r\n"));
}

#[test]
fn an_incomplete_source_is_refused() {
    for (options, variables, expected) in [
        ("", &[][..], "no AWS credentials are configured"),
        ("", &KEYS[..1], "the environment lacks AWS_SECRET_ACCESS_KEY"),
        ("awsAddDefaultProviders=false", &KEYS, "needs awsProfileName or awsRoleArn"),
        ("awsRoleAccessKeyId=a awsRoleSecretAccessKey=b", &KEYS, "add awsRoleArn"),
        ("awsRoleArn=r awsRoleAccessKeyId=a", &KEYS, "set both awsRoleAccessKeyId"),
        ("awsRoleArn=r awsShouldUseFips=true", &KEYS, "the FIPS endpoint"),
        ("awsRoleArn=r awsStsRegion=\"example.com/\"", &KEYS, "awsStsRegion must be a region"),
    ] {
        let error = login(options, variables).unwrap_err();
        assert!(error.contains(expected), "{options}: {error}");
    }
}
