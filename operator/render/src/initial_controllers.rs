//! The initial voters of a new quorum.

use model::{NodeId, Uuid};

use crate::Address;

/// The voters of a new quorum for `ottla storage format --initial-controllers`, each as `id@host:port:directory-id`. The
/// directory ids are derived from the cluster id, so that every node is formatted with the same list and nothing has to
/// be stored. Empty if `cluster_id` is not a UUID, since no directory can be formatted with it.
pub fn initial_controllers(cluster_id: &str, controllers: &[(NodeId, Address)]) -> Vec<String> {
    let Ok(cluster_id) = cluster_id.parse::<Uuid>() else { return Vec::new() };
    let voter =
        |(node, address): &(NodeId, Address)| format!("{node}@{address}:{}", directory_id(cluster_id, *node));
    controllers.iter().map(voter).collect()
}

/// A directory id that is as unlikely to collide as the cluster id is.
fn directory_id(Uuid(mut bytes): Uuid, node: NodeId) -> Uuid {
    for (byte, for_node) in bytes.iter_mut().zip(node.0.wrapping_add(1).to_be_bytes()) {
        *byte ^= for_node;
    }
    Uuid(bytes)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_directory_has_an_id_of_its_own() {
        let at = |node| (NodeId(node), Address::new("a", 9090));
        let voters = initial_controllers("MkU3OEVBNTcwNTJENDM2Qg", &[at(0), at(1), at(256)]);
        let expected = [
            "0@a:9090:MkU3OUVBNTcwNTJENDM2Qg",
            "1@a:9090:MkU3OkVBNTcwNTJENDM2Qg",
            "256@a:9090:MkU2OUVBNTcwNTJENDM2Qg",
        ];
        assert_eq!(voters, expected);
        assert!(initial_controllers("none", &[at(0)]).is_empty());
    }
}
