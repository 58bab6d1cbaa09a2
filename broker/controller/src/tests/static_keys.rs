//! The broker keys that only `server.properties` sets.

use super::tiering::{assert_refused, change};
use super::*;

#[test]
fn static_keys_are_refused_and_a_stored_value_blocks_nothing() {
    let world = &mut World::with_broker();
    for key in [
        "ottla.authorizer.enforce",
        "ottla.durability",
        "super.users",
        "allow.everyone.if.no.acl.found",
        "listener.name.users.ottla.sasl.scram.tokens.only",
        "listener.name.users.plain.ottla.sasl.plain.scram.credentials",
        "listener.name.users.ottla.remote.backup.enable",
    ] {
        for (name, resource) in
            [("", image::ConfigResource::cluster_default()), ("1", image::ConfigResource::broker(NodeId(1)))]
        {
            assert_refused(change(world, name, &format!("{key}=true")), "server.properties");

            // An earlier release has accepted it.
            world.image.apply(&crate::restore::config_record(resource, key, Some("true")).0);
            assert_refused(change(world, name, &format!("{key}=true")), "server.properties");
            change(world, name, "log.retention.ms=5").unwrap();
            change(world, name, key).unwrap();
        }
    }

    change(world, "1", "listener.name.ottla.max.connections=5 my.plugin.key=1 ottla.log.level=INFO").unwrap();
}
