//! The types of listeners that need nothing but Services.

use std::net::{Ipv4Addr, SocketAddr, TcpStream};
use std::time::{Duration, Instant};

use anyhow::{Result, ensure};
use serde_json::{Value, json};

use super::cluster::{Cluster, RESOURCE, each, wait_reason};
use crate::harness::lab::{LIMIT, Lab, text};
use crate::harness::{timing, wait};

/// How long a connection that is dropped by a filter is waited for.
const CONNECT_LIMIT: Duration = Duration::from_secs(2);

pub fn direct(lab: &Lab) -> Result<()> {
    let fixed = "type: nodeport, bootstrap: {nodePort: 30009}, service: {baseNodePort: 30010}";
    let mut cluster = Cluster::create(lab, &format!("{fixed}, advertised: {{nodeAddressType: Hostname}}"))?;
    let mut names = Vec::new();
    let mut addresses = Vec::new();
    for id in 0..3 {
        let node = text(&lab.get(&format!("pod/c-nodes-{id}"))?, "/spec/nodeName").to_owned();
        let address = lab.kubernetes.node_address(&node)?;
        cluster.site.add_name(&node, address)?;
        cluster.site.add_name(&format!("c-nodes-{id}.example.test"), address)?;
        names.push(node);
        addresses.push(address.to_string());
    }
    let at = |hosts: &[String]| each(|id| format!("{}:{}", hosts[usize::from(id)], 30010 + id));
    let mut client = cluster.connect(&format!("{}:30009", names[0]), &at(&names))?;
    cluster.replace_pod(1)?;
    cluster.follows(&mut client, &at(&names))?;

    let started = Instant::now();
    cluster.change(fixed)?;
    cluster.follows(&mut client, &at(&addresses))?;
    timing::record(
        "listeners: kubectl apply to a client at the new addresses",
        started.elapsed(),
        Duration::from_secs(10),
    );

    let hosts = ["c-nodes-0.example.test".into(), "c-nodes-1.example.test".into(), addresses[0].clone()];
    let one = format!("brokers: [{{nodeId: 2, host: {}}}]", addresses[0]);
    cluster.change(&format!("{fixed}, advertised: {{host: '{{nodePodName}}.example.test'}}, {one}"))?;
    cluster.follows(&mut client, &at(&hosts))?;
    drop(client);

    let domain = format!("{}.svc", lab.namespace);
    cluster.change("type: cluster-ip")?;
    let brokers = each(|id| format!("c-external-{id}.{domain}:9094"));
    cluster.connect(&format!("c-external-bootstrap.{domain}:9094"), &brokers)?;

    cluster.change("type: internal, advertised: {clusterDomain: cluster.local}")?;
    let brokers = each(|id| format!("c-nodes-{id}.c-pods.{domain}.cluster.local:9094"));
    cluster.connect(&format!("c-bootstrap.{domain}.cluster.local:9094"), &brokers)?;
    let services = lab.kubectl(&["get", "services", "-o", "name"])?;
    ensure!(!services.contains("external"), "Services are left: {services}");
    Ok(())
}

pub fn balancers(lab: &Lab) -> Result<()> {
    let slot = lab.kubernetes.instance.record.slot;
    let listener = |range: &str| {
        format!(
            "type: loadbalancer, service: {{annotations: {{example.test/scheme: internal}}, perBrokerAnnotations: \
             {{example.test/name: 'k{{nodeId}}'}}, externalTrafficPolicy: Local, ipFamilyPolicy: SingleStack, \
             ipFamilies: [IPv4], loadBalancerSourceRanges: [{range}]}}"
        )
    };
    let mut cluster = Cluster::create(lab, &listener(&format!("{}/32", slot.host())))?;
    wait_reason(lab, "Ready")?;
    let service = lab.get("service/c-external-2")?;
    let expected = json!({"example.test/scheme": "internal", "example.test/name": "k2"});
    let has = |(key, value): (&String, &Value)| service["metadata"]["annotations"][key] == *value;
    let has_annotations = expected.as_object().into_iter().flatten().all(has);
    ensure!(has_annotations && service["spec"]["externalTrafficPolicy"] == "Local", "{service}");
    let bootstrap = SocketAddr::from((address(lab, "bootstrap")?, 9094));
    let brokers = ["0", "1", "2"].map(|id| Ok(format!("{}:9094", address(lab, id)?)));
    let mut brokers = brokers.into_iter().collect::<Result<Vec<_>>>()?;
    let mut client = cluster.connect(&bootstrap.to_string(), &brokers)?;

    // The cloud gives one load balancer another address, and one a host name. The former addresses stop working.
    let moved = slot.balancer(200);
    let named = slot.balancer(201);
    cluster.site.add_name("lb.example.test", named)?;
    for (id, ingress) in [(0, json!({"ip": moved})), (1, json!({"ip": named, "hostname": "lb.example.test"}))]
    {
        let patch = json!({"status": {"loadBalancer": {"ingress": [ingress]}}}).to_string();
        lab.kubectl(&[
            "patch",
            &format!("service/c-external-{id}"),
            "--subresource=status",
            "--type=merge",
            "-p",
            &patch,
        ])?;
    }
    brokers[0] = format!("{moved}:9094");
    brokers[1] = "lb.example.test:9094".into();
    cluster.follows(&mut client, &brokers)?;
    drop(client);

    cluster.change(&listener("192.0.2.0/24"))?;
    wait::until_slowly("the source range to exclude this machine", LIMIT, || {
        Ok(TcpStream::connect_timeout(&bootstrap, CONNECT_LIMIT).err())
    })?;

    cluster.change("type: loadbalancer, service: {shared: true}, advertised: {basePort: 9100}")?;
    let shared = address(lab, "shared")?;
    let brokers = each(|id| format!("{shared}:{}", 9100 + id));
    let mut client = cluster.connect(&format!("{shared}:9094"), &brokers)?;
    let services =
        lab.kubectl(&["get", "services", "--field-selector=spec.type=LoadBalancer", "-o", "name"])?;
    ensure!(services.trim() == "service/c-external-shared", "the load balancers are {services}");
    cluster.replace_pod(2)?;
    cluster.follows(&mut client, &brokers)
}

pub fn scaling(lab: &Lab) -> Result<()> {
    let cluster = Cluster::create(lab, "type: loadbalancer")?;
    wait_reason(lab, "Ready")?;
    let patch = |patch: Value| lab.kubectl(&["patch", RESOURCE, "--type=json", "-p", &patch.to_string()]);
    let pool = json!({"name": "more", "roles": ["broker"], "replicas": 2, "firstNodeId": 3, "storage": {"size": "1Gi"}});
    patch(json!([{"op": "add", "path": "/spec/pools/-", "value": pool}]))?;
    lab.wait(RESOURCE, "jsonpath={.status.nodes}=5/5")?;
    wait_reason(lab, "Ready")?;

    let bootstrap = format!("{}:9094", address(lab, "bootstrap")?);
    let certificates = lab.get(RESOURCE)?["status"]["listeners"][1]["certificates"].take();
    lab.apply(
        "apiVersion: ottla.dev/v1alpha1\nkind: KafkaTopic\nmetadata: {name: wide}\n\
         spec: {cluster: c, partitions: 5, replicas: 1}\n",
    )?;
    lab.wait_ready("kafkatopic/wide")?;
    let brokers = (0..5).map(|id| Ok(format!("{}:9094", address(lab, &id.to_string())?)));
    let brokers = brokers.collect::<Result<Vec<_>>>()?;
    cluster.site.client(lab, &bootstrap, "wide", text(&certificates, "/0"))?.reaches(&brokers)?;

    patch(json!([{"op": "replace", "path": "/spec/pools/1/replicas", "value": 1}]))?;
    lab.wait("service/c-external-4", "delete")?;
    wait_reason(lab, "Ready")?;
    ensure!(lab.find("service/c-external-3")?.is_some(), "the Service of a remaining broker was deleted");
    Ok(())
}

/// The IP address of the load balancer of the Service `c-external-<suffix>`.
fn address(lab: &Lab, suffix: &str) -> Result<Ipv4Addr> {
    Ok(text(&lab.get(&format!("service/c-external-{suffix}"))?, "/status/loadBalancer/ingress/0/ip")
        .parse()?)
}
