//! When the active controller fences a broker before its session expires, and when it must not.

use env::Net;

use super::quorum::config_with;
use super::*;

const BROKERS: [i32; 2] = [4, 5];

/// A controller without the broker role, which has no inter-broker listener.
fn dedicated_controller(node: i32) -> NodeConfig {
    NodeConfig { inter_broker_listener: String::new(), ..config_with(node, &[ListenerRole::Controller]) }
}

/// Whether the committed metadata of any of `hosts` has shown `broker` as fenced, from this call on.
pub(super) fn watch_fencing(hosts: &[Host], broker: i32) -> impl Fn() -> bool + use<> {
    let was_fenced = Arc::new(Mutex::new(false));
    for host in hosts {
        let was_fenced = Arc::clone(&was_fenced);
        host.watch(move |_, state| {
            if let Some((_, image)) = state.downcast_ref::<(Offset, Arc<image::MetadataImage>)>() {
                *was_fenced.lock().unwrap() |= image.cluster.brokers[&NodeId(broker)].fenced;
            }
        });
    }
    move || *was_fenced.lock().unwrap()
}

/// Goal: dedicated controllers fence a killed broker within a second, with Kafka's default timeouts. That also holds right
/// after a controller failover, and when the broker has a second listener that no controller can reach.
#[test]
fn dedicated_controllers_fence_a_killed_broker_at_once() {
    for seed in 0..12 {
        let (world, controllers) = new_world(seed, 120);
        let brokers = BROKERS.map(|node| world.host(&name(node)));
        world.block_on(async {
            for (host, node) in controllers.iter().zip(NODES) {
                format(host, node).await;
                start_with(host, dedicated_controller(node));
            }

            for (host, node) in brokers.iter().zip(BROKERS) {
                format_with(host, node, &[]).await;
                let mut config = config_with(node, &[ListenerRole::Broker]);
                let external = ListenerConfig {
                    name: "EXTERNAL".to_owned(),
                    port: 9094,
                    advertised_port: 19094,
                    ..config.listeners[0].clone()
                };
                config.listeners.insert(0, external);
                start_with(host, config);
            }

            let client = client_of_all(&world, &BROKERS).await;
            create(&client, TOPIC, 2).await;
            world.sleep(Duration::from_secs(seed)).await;

            let is_fenced = watch_fencing(&controllers, BROKERS[1]);
            let active = client.describe_quorum().await.unwrap().leader;
            if seed % 3 > 0 {
                controllers[active.0 as usize - 1].kill();
            }

            if seed % 3 == 2 {
                while !client.describe_quorum().await.is_ok_and(|quorum| quorum.observers.len() == 2) {
                    world.sleep(Duration::from_millis(10)).await;
                }
            }

            assert!(!is_fenced(), "seed {seed}");
            brokers[1].kill();
            let killed_at = world.now();
            while !is_fenced() {
                world.sleep(Duration::from_millis(10)).await;
            }

            let took = world.now().saturating_since(killed_at);
            assert!(took < Duration::from_secs(1), "seed {seed}: {took:?}");
        });
    }
}

/// Goal: a broker that sends its heartbeats stays unfenced when its connections break and when the controller changes,
/// although its advertised port refuses the controllers: from the start, or since a proxy in front of it has stopped.
#[test]
fn a_refused_port_does_not_fence_a_healthy_broker() {
    const BROKER: i32 = 4;
    const ADVERTISED_PORT: u16 = 19092;
    for seed in 0..4 {
        let is_dedicated = seed % 2 == 0;
        let had_proxy = seed / 2 == 0;
        let (world, controllers) = new_world(seed, 120);
        let broker = world.host(&name(BROKER));
        world.block_on(async {
            let nodes = Nodes::default();
            for (host, node) in controllers.iter().zip(NODES) {
                format(host, node).await;
                let config = if is_dedicated { dedicated_controller(node) } else { config(node) };
                start_with_into(host, config, &nodes);
            }
            let proxy = broker.boot().net().listen("", ADVERTISED_PORT).await.ok().filter(|_| had_proxy);
            format_with(&broker, BROKER, &[]).await;
            let mut config = config_with(BROKER, &[ListenerRole::Broker]);
            config.listeners[0].advertised_port = ADVERTISED_PORT;
            start_with_into(&broker, config, &nodes);
            while nodes.lock().unwrap().len() < 4 {
                world.sleep(Duration::from_millis(100)).await;
            }
            world.sleep(Duration::from_secs(3)).await;
            let is_fenced = watch_fencing(&controllers, BROKER);
            if proxy.is_some() {
                drop(proxy);
                world.sleep(Duration::from_secs(10)).await;
            }

            broker.reset_connections();
            world.sleep(Duration::from_secs(3)).await;
            assert!(!is_fenced(), "seed {seed}: after a connection reset");
            let active = nodes.lock().unwrap()[0].cluster_view().quorum_leader.1.unwrap();
            controllers[active.0 as usize - 1].kill();
            world.sleep(Duration::from_secs(10)).await;
            assert!(!is_fenced(), "seed {seed}: after a controller failover");
        });
    }
}
