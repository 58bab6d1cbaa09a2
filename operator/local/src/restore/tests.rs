use std::path::Path;

use api::{KafkaClusterSpec, Restore};

use super::defaults::is_edited;
use super::request::{BARE_MANIFEST, resolve};
use super::{RestoreBucket, RestoreOptions, Restored};
use crate::resources::{Declared, Resources};

fn options(url: &str, topic: &str) -> RestoreOptions {
    RestoreOptions {
        bucket: Some(RestoreBucket { url: url.to_owned(), ..Default::default() }),
        spec: Restore { topics: vec![topic.to_owned()], ..Default::default() },
        ..Default::default()
    }
}

fn start(
    options: Option<RestoreOptions>,
    recorded: &Restored,
) -> Result<(KafkaClusterSpec, Restored), String> {
    let mut resources = Resources::parse("a.yaml", BARE_MANIFEST).unwrap();
    let restored = resolve(&mut resources, Path::new("data"), options.as_ref(), recorded.clone());
    Ok((resources.cluster.spec, restored.map_err(|error| error.to_string())?))
}

#[test]
fn a_request_is_remembered_and_can_be_corrected_until_its_point_is_verified() {
    let (spec, mut recorded) = start(Some(options("s3://a", "t")), &Restored::default()).unwrap();
    assert_eq!(start(None, &recorded).unwrap().0, spec);
    assert!(start(Some(RestoreOptions::default()), &recorded).unwrap().0.restore.unwrap().topics.is_empty());
    recorded.point = Some("20270131T120000Z-0123456789ab".to_owned());
    assert_eq!(start(Some(RestoreOptions::default()), &recorded).unwrap().0, spec);
    for other in [options("s3://b", "t"), options("s3://a", "u")] {
        assert!(start(Some(other), &recorded).unwrap_err().contains("cannot be changed"));
    }
}

#[test]
fn a_drill_of_some_topics_takes_over_only_if_they_are_named_again() {
    let (_, mut drill) = start(Some(options("s3://a", "t")), &Restored::default()).unwrap();
    drill.point = Some("20270131T120000Z-0123456789ab".to_owned());
    let [all, named] = [RestoreOptions::default(), options("s3://a", "t")].map(|mut options| {
        options.spec.take_over = true;
        Some(options)
    });
    assert!(start(all, &drill).unwrap_err().contains("only some topics"));
    let (_, owner) = start(named, &drill).unwrap();
    assert!(owner.is_taking_over());
    assert!(!start(None, &owner).unwrap().1.is_taking_over());
}

#[test]
fn a_wrong_request_is_named() {
    for (wrong, says) in [
        (RestoreOptions::default(), "needs a bucket"),
        (options("ftp://a", "t"), "spec.remoteStorage.url"),
        (options("s3://a", "a b"), "spec.restore"),
        (options("file:records", "t"), "DATA-DIR/buckets/records"),
    ] {
        let error = start(Some(wrong), &Restored::default()).unwrap_err();
        assert!(error.contains(says), "{error}");
    }
}

#[test]
fn a_drill_runs_its_links_only_with_the_annotation() {
    for value in ["false", "true"] {
        let Declared { mut clusters, mut links, .. } =
            Declared::parse("a.yaml", include_str!("../../../../examples/mirror.yaml")).unwrap();
        clusters[0].restore = Some(Restored::default());
        clusters[0].cluster.metadata.annotations.insert(super::ALLOW_WORKERS.to_owned(), value.to_owned());
        super::hold_workers(&mut clusters, &mut links, drop);
        assert_eq!(links[0].has_workers().to_string(), value);
    }
}

#[test]
fn an_exact_restore_of_a_pin_is_remembered_and_no_other_becomes_exact() {
    let mut exact = options("s3://a", "t");
    exact.spec.point = Some("pin:before-upgrade".to_owned());
    let (_, mut inexact) = start(Some(exact.clone()), &Restored::default()).unwrap();

    exact.spec.exact = true;
    let (_, recorded) = start(Some(exact.clone()), &Restored::default()).unwrap();
    assert_eq!(*start(None, &recorded).unwrap().0.restore.unwrap(), exact.spec);

    inexact.point = Some("20270131T120000Z-0123456789ab".to_owned());
    assert!(start(Some(exact), &inexact).unwrap_err().contains("cannot be changed"));
}

#[test]
fn only_an_edit_after_the_restore_replaces_a_restored_default() {
    let mut restored = Restored::default();
    assert!(!is_edited(&restored, "log.retention.hours", "1"));

    restored.is_applied = true;
    assert!(is_edited(&restored, "log.retention.hours", "1"), "as in 0.3.0, which recorded no values");

    restored.config = Some([("log.retention.hours".to_owned(), "1".to_owned())].into());
    assert!(!is_edited(&restored, "log.retention.hours", "1"));
    assert!(is_edited(&restored, "log.retention.hours", "2"));
    assert!(is_edited(&restored, "ottla.remote.backup.keep.daily", "7"));
}

#[test]
fn a_relative_time_keeps_its_first_meaning() {
    let until = |text: &str, time: &str| {
        let mut options = options("s3://a", "t");
        options.until_text = Some(text.to_owned());
        options.spec.until = Some(format!("2027-01-31T{time}.000Z"));
        Some(options)
    };
    let (spec, mut recorded) = start(until("-1h", "11:00:00"), &Restored::default()).unwrap();
    assert_eq!(start(until("-1h", "11:05:00"), &recorded).unwrap().0, spec);
    assert_ne!(start(until("-2h", "10:05:00"), &recorded).unwrap().0, spec);

    recorded.point = Some("20270131T120000Z-0123456789ab".to_owned());
    assert_eq!(start(until("-1h", "11:05:00"), &recorded).unwrap().0, spec);
    assert!(start(until("-2h", "10:05:00"), &recorded).unwrap_err().contains("cannot be changed"));
}

fn start_conditional(
    url: &str,
    options: Option<&RestoreOptions>,
    recorded: Restored,
) -> Result<Restored, String> {
    let manifest =
        format!("{BARE_MANIFEST}  remoteStorage: {{url: '{url}'}}\n  restore: {{ifBackupExists: true}}\n");
    let mut resources = Resources::parse("a.yaml", &manifest).unwrap();
    resolve(&mut resources, Path::new("data"), options, recorded).map_err(|error| error.to_string())
}

#[test]
fn a_conditional_restore_takes_over_unless_it_is_a_drill() {
    let first_day = start_conditional("file:backup", None, Restored::default()).unwrap();
    assert!(first_day.may_start_empty() && !first_day.is_drill());

    let explicit =
        start_conditional("file:backup", Some(&options("s3://a", "t")), Restored::default()).unwrap();
    assert!(start_conditional("file:backup", None, explicit).unwrap().is_drill());

    let mut drill = Restored::default();
    drill.point = Some("20270131T120000Z-0123456789ab".to_owned());
    assert!(start_conditional("file:backup", None, drill).unwrap().is_drill());
}

#[test]
fn a_missing_directory_is_not_taken_for_an_empty_bucket() {
    let dir = tempfile::tempdir().unwrap();
    let url = format!("file://{}", dir.path().display());
    assert!(start_conditional(&url, None, Restored::default()).is_ok());

    let error = start_conditional(&format!("{url}/unmounted"), None, Restored::default()).unwrap_err();
    assert!(error.contains("mount it"), "{error}");
}
