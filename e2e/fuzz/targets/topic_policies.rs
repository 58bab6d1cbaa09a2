//! The JSON of topic policies, and the checks of what is accepted. The first byte is a topic's counts and config values.

#![no_main]

use libfuzzer_sys::fuzz_target;
use ottla_fuzz::seeds;
use security::topic_policy::{Policies, Source, Sourced, Topic, refusal};

const SEED: &[u8] = br#"{"version":1,"exemptTopics":["s"],"policies":[{"name":"p","prefixes":["a."],"action":"Deny",
"exceptPattern":".*-(x|y)","namePattern":"a\\.[a-z]{2,9}","partitions":{"max":4},"replicas":{"min":3},"allowDeletion":false,
"config":[{"name":"local.retention.ms","min":1,"max":2,"oneOf":["1","a,0.5"]}],"totals":{"topics":0,"partitions":9}}]}"#;

fuzz_target!(init: seeds::numbered(&[SEED]), |input: &[u8]| {
    let Some((number, json)) = input.split_first() else { return };
    let Ok(policies) = Policies::parse(&String::from_utf8_lossy(json)) else { return };
    assert_eq!(Policies::parse(&policies.to_json()).as_ref(), Ok(&policies));

    let number = i64::from(*number as i8);
    let mut topic = Topic::new("a.b", number, number);
    for key in policies.config_names() {
        topic.configs.insert(key.to_owned(), Sourced { value: number.to_string(), source: Source::Topic });
    }

    let totals = policies.totals([("a.b", number)]);
    assert_eq!(policies.check(Some(&topic), &topic, &totals), [], "an unchanged topic always passes");

    let as_new = policies.check(None, &topic, &totals);
    assert!(policies.violations(&topic).iter().all(|violation| as_new.contains(violation)));
    assert!(refusal(&as_new).unwrap_or_default().len() < i16::MAX as usize);
});
