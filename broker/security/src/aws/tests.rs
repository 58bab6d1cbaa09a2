//! The expected signatures are those of AWS's signer library for Python, for the same keys and time.

use super::*;
use crate::sasl::{ClientExchange, ClientStep};

const BROKER: &str = "b-1.shop.c2.kafka.eu-west-1.amazonaws.com";

fn keys(session_token: Option<&str>) -> Keys {
    Keys {
        access_key_id: "AKIDEXAMPLE".to_owned(),
        secret_access_key: "secret/key+1".into(),
        session_token: session_token.map(Secret::from),
    }
}

fn signer(keys: &Keys) -> Signer<'_> {
    Signer { keys, region: "eu-west-1", now: TimestampMs::parse_utc("2027-01-31T12:00:05.5Z").unwrap() }
}

#[test]
fn a_message_is_signed_for_its_broker() {
    let message = signer(&keys(None)).msk_message(BROKER);
    let expected = serde_json::json!({
        "version": "2020_10_22",
        "host": BROKER,
        "user-agent": "ottla",
        "action": "kafka-cluster:Connect",
        "x-amz-algorithm": "AWS4-HMAC-SHA256",
        "x-amz-credential": "AKIDEXAMPLE/20270131/eu-west-1/kafka-cluster/aws4_request",
        "x-amz-date": "20270131T120005Z",
        "x-amz-expires": "900",
        "x-amz-signedheaders": "host",
        "x-amz-signature": "d436f8837637cf2855bf919d73c7e48559e3e2c2a511f39830bfd4f626e25909",
    });
    assert_eq!(serde_json::from_str::<Value>(message.expose()).unwrap(), expected);

    let finish = |response: &str| ClientExchange::aws_iam(&message).0.step(response.as_bytes());
    assert_eq!(finish(r#"{"version": "2020_10_22", "request-id": "1"}"#), Ok(ClientStep::Done));
    assert!(finish("").unwrap_err().contains("malformed"));
}

#[test]
fn a_token_and_a_request_to_sts_are_signed_with_the_session_token() {
    let keys = keys(Some("to+ken/=="));
    let url = String::from_utf8(URL_SAFE_NO_PAD.decode(signer(&keys).msk_token().expose()).unwrap()).unwrap();
    for part in [
        "https://kafka.eu-west-1.amazonaws.com/?Action=kafka-cluster%3AConnect&",
        "&X-Amz-Security-Token=to%2Bken%2F%3D%3D&",
        "&X-Amz-Signature=30353c6eec7c7ee9f5a41a6401d9e383e412c7a130e697586265b12cfd44bf17&",
    ] {
        assert!(url.contains(part), "{url}");
    }

    let headers = signer(&keys).sts_headers("sts.eu-west-1.amazonaws.com", "/", "Action=AssumeRole");
    assert_eq!(
        headers[0].1.expose(),
        "AWS4-HMAC-SHA256 Credential=AKIDEXAMPLE/20270131/eu-west-1/sts/aws4_request, \
         SignedHeaders=host;x-amz-date;x-amz-security-token, \
         Signature=7cda1497dd359abd465114bc64465c6ed1f3d7277487bf3a2d5fc89cd8057ce7"
    );
}

#[test]
fn only_a_host_name_of_aws_has_a_region() {
    for (host, region) in [
        (BROKER, Some("eu-west-1")),
        ("boot-a1.c2.kafka-serverless.us-gov-east-1.amazonaws.com.", Some("us-gov-east-1")),
        ("b-1.us-east-1.c2.kafka.cn-north-1.amazonaws.com.cn", Some("cn-north-1")),
        ("my-kafka-1.example.com", None),
        // STS would otherwise be looked for in a bucket.
        ("kafka.s3-eu-west-1.amazonaws.com", None),
        ("kafka.s3.amazonaws.com", None),
    ] {
        assert_eq!(region_in_host(host), region, "{host}");
    }
}

#[test]
fn a_profile_is_read_as_people_write_it() {
    let text =
        "[default]\na=1\n[ profile  shop ] # x\r\n; a=2\n  A = 3=  # comment\nb=\n[profile shop2]\nc=4";
    let settings = profile_section(text, "profile shop");
    let settings: Vec<_> = settings.iter().map(|(name, value)| (name.as_str(), value.expose())).collect();
    assert_eq!(settings, [("a", "3="), ("b", "")]);
    assert_eq!(profile_section("[profile \"my shop\"]\na='1'", "profile my shop")["a"].expose(), "1");
}
