//! `storage.volumeAttributesClassName`.

use super::*;

const PVC: &str = "data-demo-nodes-0";

fn set_class(world: &mut World, name: &str) {
    world.facts.cluster.spec.pools[0].storage.volume_attributes_class_name = Some(name.to_owned());
}

#[test]
fn a_new_class_waits_like_an_expansion_and_restarts_no_pod() {
    let mut world = World::new(demo());
    world.reconcile();
    world.start_pod("demo");
    world.reconcile();
    set_class(&mut world, "gold");
    world.facts.cluster.spec.paused = true;
    let change = world.reconcile().held.unwrap().volumes.remove(0);
    assert!(dropped_attributes_class(&change, &world.facts.objects[&change.id]).unwrap().is_stalled);

    world.facts.cluster.spec.paused = false;
    assert_eq!(world.reconcile().restarts, []);
    assert_eq!(dropped_attributes_class(&change, &world.facts.objects[&change.id]), None);
    for (state, target, health) in [
        ("InProgress", "gold", "False ModifyingVolume Reconciling"),
        ("Pending", "gold", "False VolumeNotModified Stalled"),
        ("Infeasible", "gold", "False VolumeNotModified Stalled"),
        ("Infeasible", "earlier", "True Ready -"),
    ] {
        world.edit(Kind::PersistentVolumeClaim, PVC)["status"] =
            json!({"modifyVolumeStatus": {"status": state, "targetVolumeAttributesClassName": target}});
        world.reconcile();
        assert_eq!(world.health(), health);
    }
}

#[test]
fn a_misspelt_class_of_a_new_pool_can_be_corrected() {
    let mut world = World::new(demo());
    set_class(&mut world, "glod");
    world.reconcile();
    let template =
        |world: &World| world.get(Kind::StatefulSet, "demo-nodes")["spec"]["volumeClaimTemplates"][0].take();
    world.put(Kind::PersistentVolumeClaim, PVC, template(&world));
    world.edit(Kind::PersistentVolumeClaim, PVC)["status"] = json!({"phase": "Pending"});
    set_class(&mut world, "gold");
    world.reconcile();
    assert_eq!(template(&world)["spec"]["volumeAttributesClassName"], "gold");
    assert!(!world.facts.objects.contains_key(&ObjectId::new(Kind::PersistentVolumeClaim, PVC)));
}
