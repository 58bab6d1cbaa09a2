//! Groups that read a topic and the other cluster's copy of it, and move between the clusters.

use serde_json::json;

use crate::link::Link;
use crate::*;

/// Links in both directions. Offsets in `b`'s topic are 100 higher than in its copy, and equal the numbers.
async fn pair(a: &Cluster, b: &Cluster, offset_syncs: &str) -> [Link; 2] {
    for cluster in [a, b] {
        cluster.create(TOPIC, 1, &[]).await;
    }

    b.write(TOPIC, 0, 0..110).await;
    b.delete_records(TOPIC, 0, 100).await;
    let settings = json!({
        "topics": {"include": [TOPIC]},
        "groups": {"intervalSeconds": 1},
        "mirrorMaker2": {"offsetSyncs": offset_syncs, "heartbeats": false},
    });
    let links = [(a, b), (b, a)].map(|(source, target)| Link::start(source, target, MM2, settings.clone()));
    links[1].copied(a, TOPIC, 0, 100..110).await;
    links
}

#[test]
fn a_group_that_reads_a_copy_gets_an_offset_in_the_original() {
    for offset_syncs in ["Source", "Target"] {
        with_clusters(1, 1, async |a, b| {
            let [mut there, back] = pair(a, b, offset_syncs).await;
            let copy = back.copy(TOPIC);
            let in_original = async || b.committed(GROUP, TOPIC, 0).await;
            a.commit(GROUP, &copy, 0, 10).await;
            there.expect(Some(110), in_original).await;
            b.write(TOPIC, 0, 110..120).await;
            back.copied(a, TOPIC, 0, 100..120).await;
            there.restart(json!({})).await;

            // Between two offset syncs, at one, and after a reset.
            for (offset, expected) in [(15, 110), (20, 120), (3, 100)] {
                a.commit(GROUP, &copy, 0, offset).await;
                a.world.sleep(8 * SECOND).await;
                assert_eq!(
                    (in_original().await, a.committed(GROUP, &copy, 0).await),
                    (Some(expected), Some(offset))
                );
            }
        });
    }
}

#[test]
fn a_reset_on_the_cluster_of_the_original_is_not_undone() {
    with_clusters(1, 1, async |a, b| {
        let [_there, mut back] = pair(a, b, "Target").await;
        let copy = back.copy(TOPIC);
        b.commit(GROUP, TOPIC, 0, 110).await;
        back.expect(Some(10), async || a.committed(GROUP, &copy, 0).await).await;

        // The offset in the copy stays ahead for as long as this link is stopped.
        back.stop().await;
        b.commit(GROUP, TOPIC, 0, 102).await;
        a.world.sleep(5 * SECOND).await;
        back.restart(json!({})).await;
        back.expect(Some(2), async || a.committed(GROUP, &copy, 0).await).await;
        a.world.sleep(5 * SECOND).await;
        assert_eq!(b.committed(GROUP, TOPIC, 0).await, Some(102));
    });
}
