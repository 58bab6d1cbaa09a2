#[path = "../../../wire/tests/counting/mod.rs"]
mod counting;

use env::BucketErrorKind::{ConditionFailed, NoBucket, NotFound, Unavailable};

use super::*;

#[global_allocator]
static ALLOCATOR: counting::Counting = counting::Counting;

#[tokio::test]
async fn objects_are_written_read_and_deleted() {
    let root = tempfile::tempdir().unwrap();
    let bucket = Directory::new(root.path().into());
    let put = |condition| bucket.put("a/b/c", vec!["one".into(), "two".into()], condition);
    let version = put(PutCondition::IfAbsent).await.unwrap();
    assert_eq!(put(PutCondition::IfAbsent).await.unwrap_err().kind, ConditionFailed);
    assert_eq!(bucket.get("a/b/c").await, Ok(("onetwo".into(), version.clone())));
    assert_eq!(bucket.get_range("a/b/c", 2..9).await.unwrap(), "etwo");
    assert_eq!(bucket.get_range("a/b/c", 7..9).await.unwrap(), "");
    assert_eq!(bucket.list("a/", None).await.unwrap().folders, ["b"]);
    assert_eq!(bucket.get("a/../a/b/c").await.unwrap_err().kind, Unavailable);
    assert_eq!((bucket.delete("a/b/c").await, bucket.delete("a/b/c").await), (Ok(()), Ok(())));
    assert_eq!(put(PutCondition::IfMatch(version)).await.unwrap_err().kind, ConditionFailed);
    assert_eq!(bucket.list("a/", None).await, Ok(Listing::default()));
    assert_eq!(bucket.get("a/b/c").await.unwrap_err().kind, NotFound);

    root.close().unwrap();
    assert_eq!(put(PutCondition::Always).await.unwrap_err().kind, NoBucket);
    assert_eq!(bucket.list("a/", None).await.unwrap_err().kind, NoBucket);
}

#[tokio::test]
async fn the_caller_allocates_the_buffer_of_a_range() {
    let root = tempfile::tempdir().unwrap();
    let bucket = Directory::new(root.path().into());
    bucket.put("a", vec![vec![7; 300_000].into()], PutCondition::Always).await.unwrap();

    let (range, allocated_bytes) = counting::peak(|| bucket.get_range("a", 0..200_000));
    assert!(allocated_bytes >= 200_000, "{allocated_bytes}");
    assert_eq!(range.await.unwrap(), vec![7; 200_000]);

    assert_eq!(bucket.get_range("a", 100_000..u64::MAX).await.unwrap().len(), 200_000);
}

#[tokio::test]
async fn racing_writers_lose_no_update() {
    let root = tempfile::tempdir().unwrap();
    let bucket = Directory::new(root.path().into());
    bucket.put("count", vec![vec![0].into()], PutCondition::Always).await.unwrap();

    let add_ten = async || {
        let mut left = 10;
        while left > 0 {
            let (count, version) = bucket.get("count").await.unwrap();
            match bucket.put("count", vec![vec![count[0] + 1].into()], PutCondition::IfMatch(version)).await {
                Ok(_) => left -= 1,
                Err(error) => assert_eq!(error.kind, ConditionFailed),
            }
        }
    };
    tokio::join!(add_ten(), add_ten(), add_ten());
    assert_eq!(bucket.get("count").await.unwrap().0[0], 30);
}

#[test]
fn a_listing_continues_on_the_next_page() {
    let root = tempfile::tempdir().unwrap();
    (0..=PAGE_NAME_COUNT).for_each(|index| fs::write(root.path().join(format!("{index:04}")), "").unwrap());
    let first = list(root.path(), "").unwrap();
    assert_eq!(first.objects.len(), PAGE_NAME_COUNT);
    assert_eq!(
        list(root.path(), &first.next_page.unwrap()).unwrap(),
        Listing { objects: vec!["1000".into()], ..Listing::default() }
    );
}
