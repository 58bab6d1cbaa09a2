//! Refuses the parts of a pod template that would break the operator's own fields, or that no pod could be created with.
//!
//! The API server validates a pod completely only when it is created, which is after a running one was deleted for it.

use api::{Violation, thousandths};
use serde_json::{Value, json};

use super::template::{CONTAINERS, Target, items, merge_key, violation};

const ADDRESS: &str = "the operator derives the pod's address from its name: remove this field";
const ACCOUNT: &str = "the operator chooses the pods' ServiceAccount: remove this field";
const PRIORITY: &str = "Kubernetes derives this field from the priority class: use priorityClassName";

/// The fields of a pod spec that cannot be set.
const POD_FIELDS: [(&str, &str); 11] = [
    ("activeDeadlineSeconds", "the pods must keep running: remove this field"),
    ("ephemeralContainers", "a pod cannot be created with ephemeral containers: use kubectl debug"),
    ("hostname", ADDRESS),
    ("nodeName", "this field bypasses the scheduler: use nodeSelector or affinity"),
    ("overhead", "Kubernetes derives this field from the runtime class: use runtimeClassName"),
    ("priority", PRIORITY),
    ("restartPolicy", "the operator sets this field: remove it"),
    ("serviceAccount", ACCOUNT),
    ("serviceAccountName", ACCOUNT),
    ("setHostnameAsFQDN", ADDRESS),
    ("subdomain", ADDRESS),
];

/// The fields that can be set on the operator's containers.
const CONTAINER_FIELDS: [&str; 8] = [
    "name",
    "env",
    "envFrom",
    "imagePullPolicy",
    "resizePolicy",
    "resources",
    "securityContext",
    "volumeMounts",
];

/// The variables that the operator's programs take their inputs from, apart from those that begin with `OTTLA_`.
const VARIABLES: [&str; 4] = ["HOST_IP", "PATH", "POD_NAME", "POD_NAMESPACE"];
/// The variables that begin with `OTTLA_` and can be set.
const LOG_VARIABLES: [&str; 2] = ["OTTLA_LOG", "OTTLA_LOG_FORMAT"];

/// The directories of the operator's files and programs. Each also stands for those with a suffix such as `-1`.
const DIRECTORIES: [&str; 4] = ["/etc/ottla", "/run/ottla", "/usr/bin", "/var/lib/ottla"];

/// The fields through which a container reads a Secret, a token or another pod's volume.
const SECRET_FIELDS: [&str; 10] = [
    "azureFile",
    "dataSource",
    "dataSourceRef",
    "hostPath",
    "nodePublishSecretRef",
    "persistentVolumeClaim",
    "secret",
    "secretKeyRef",
    "secretRef",
    "serviceAccountToken",
];
/// The fields of a pod spec that give a container a token, or the files of other containers.
const SECRET_SWITCHES: [&str; 3] = ["automountServiceAccountToken", "hostPID", "shareProcessNamespace"];
const NO_SECRETS: &str = "the right to edit a link does not include reading the Secrets and PVCs of its namespace: remove \
                          this; credentials belong in spec.source and spec.target";

/// The least memory that one of the operator's containers starts with.
const MEMORY_BYTES_MIN: u128 = 16 << 20;

/// The violations of the pod spec at `path`, whose fields and types are correct.
pub(super) fn violations(path: &str, spec: &Value, target: &Target<'_>) -> Vec<Violation> {
    let mut check = Check { spec, own: json!(target.pod), target, violations: Vec::new() };
    check.pod(path);
    check.everywhere(path, "", spec);

    let mut names = Vec::new();
    for list in CONTAINERS {
        for (index, container) in items(&spec[list]).iter().enumerate() {
            let path = format!("{path}.{list}[{index}]");
            if names.iter().any(|(other, name)| *other != list && *name == &container["name"]) {
                check.refuse(&path, "name", "this container is also under containers: list it once");
            }
            names.push((list, &container["name"]));
            check.container(&path, list, container);
        }
    }
    check.violations
}

struct Check<'a> {
    /// The template's pod spec.
    spec: &'a Value,
    /// The operator's.
    own: Value,
    target: &'a Target<'a>,
    violations: Vec<Violation>,
}

impl Check<'_> {
    fn refuse(&mut self, path: &str, field: &str, message: impl Into<String>) {
        self.violations.push(violation(format!("{path}.{field}"), message));
    }

    fn pod(&mut self, path: &str) {
        let spec = self.spec;
        for (field, message) in POD_FIELDS.into_iter().filter(|(field, _)| spec.get(field).is_some()) {
            self.refuse(path, field, message);
        }

        for field in SECRET_SWITCHES {
            if !self.target.may_read_secrets && spec[field] == true {
                self.refuse(path, field, NO_SECRETS);
            }
        }

        if spec["hostNetwork"] == true {
            self.refuse(
                path,
                "hostNetwork",
                "the pods need addresses and ports of their own: remove this field",
            );
        }

        if spec["dnsPolicy"] == "Default" {
            self.refuse(path, "dnsPolicy", "the pods must resolve the names of Services: use ClusterFirst");
        }
        if spec.get("enableServiceLinks").is_some_and(|links| *links != false) {
            let message = "the variables of a Service could replace those of Ottla: remove this field";
            self.refuse(path, "enableServiceLinks", message);
        }

        let min = self.target.grace_seconds_min;
        if spec["terminationGracePeriodSeconds"].as_i64().is_some_and(|seconds| seconds < min) {
            let message = format!("this is too short for a clean shutdown: use at least {min}");
            self.refuse(path, "terminationGracePeriodSeconds", message);
        }

        for (index, volume) in items(&spec["volumes"]).iter().enumerate() {
            if self.is_own_volume(&volume["name"]) {
                let message = "the operator has a volume with this name: use another name";
                self.refuse(path, &format!("volumes[{index}].name"), message);
            }
        }
    }

    /// The rules that apply at any depth. `value` is that of the field `name`.
    fn everywhere(&mut self, path: &str, name: &str, value: &Value) {
        let list = items(value);
        for (index, item) in list.iter().enumerate() {
            let path = format!("{path}[{index}]");
            if let Some(key) = merge_key(name) {
                if item[key].as_str().is_none_or(str::is_empty) {
                    self.refuse(&path, key, "this required field is missing");
                } else if list[..index].iter().any(|earlier| earlier[key] == item[key]) {
                    self.refuse(&path, key, "duplicate entry: remove or rename it");
                }
            }
            self.everywhere(&path, "", item);
        }
        for (field, inner) in value.as_object().into_iter().flatten() {
            if !self.target.may_read_secrets && SECRET_FIELDS.contains(&field.as_str()) && inner.is_object() {
                self.refuse(path, field, NO_SECRETS);
            }
            let is_amount = matches!(name, "requests" | "limits") || field == "sizeLimit";
            if is_amount && (inner.is_string() || inner.is_number()) && amount(inner).is_none() {
                self.refuse(path, field, "not a quantity: use one such as 500m or 2Gi");
            }
            self.everywhere(&format!("{path}.{field}"), field, inner);
        }
    }

    fn is_own_volume(&self, name: &Value) -> bool {
        items(&self.own["volumes"]).iter().any(|own| own["name"] == *name)
            || self.target.claims.iter().any(|claim| name == claim)
    }

    fn own_containers(&self) -> impl Iterator<Item = &Value> {
        CONTAINERS.iter().flat_map(|list| items(&self.own[list]))
    }

    fn container(&mut self, path: &str, list: &str, container: &Value) {
        let is_own = self.own_containers().any(|own| own["name"] == container["name"]);
        if is_own {
            self.own_container(path, list, container)
        } else {
            self.extra_container(path, container)
        }

        for (index, mount) in items(&container["volumeMounts"]).iter().enumerate() {
            let field = format!("volumeMounts[{index}].name");
            let name = &mount["name"];
            if self.is_own_volume(name) {
                if !self.target.may_read_secrets {
                    self.refuse(path, &field, NO_SECRETS);
                }
            } else if items(&self.spec["volumes"]).iter().all(|volume| volume["name"] != *name) {
                self.refuse(
                    path,
                    &field,
                    "the pod has no volume with this name: add it to template.spec.volumes",
                );
            }
        }

        let resources = &container["resources"];
        for (name, request) in resources["requests"].as_object().into_iter().flatten() {
            if amount(&resources["limits"][name]).is_some_and(|limit| amount(request) > Some(limit)) {
                let message = "the request is larger than its limit: raise the limit";
                self.refuse(path, &format!("resources.requests.{name}"), message);
            }
        }
    }

    fn own_container(&mut self, path: &str, list: &str, container: &Value) {
        let is_main = container["name"] == self.own["containers"][0]["name"];
        if is_main && list != "containers" {
            self.refuse(path, "name", "this is not an init container: move it to template.spec.containers");
        }

        let fields = container.as_object().into_iter().flat_map(|fields| fields.keys());
        for field in fields.filter(|field| !CONTAINER_FIELDS.contains(&field.as_str())) {
            let allowed = CONTAINER_FIELDS[1..].join(", ");
            let message =
                format!("the operator controls this field: remove it; this container accepts {allowed}");
            self.refuse(path, field, message);
        }

        for (index, variable) in items(&container["env"]).iter().enumerate() {
            let name = variable["name"].as_str().unwrap_or_default();
            if VARIABLES.contains(&name) || name.starts_with("OTTLA_") && !LOG_VARIABLES.contains(&name) {
                let message = format!("the operator controls the variable {name}: remove it");
                self.refuse(path, &format!("env[{index}].name"), message);
            }
        }

        for (index, mount) in items(&container["volumeMounts"]).iter().enumerate() {
            if let Some(own) = mount["mountPath"].as_str().and_then(overlapped_directory) {
                let message = format!("this path overlaps the operator's files in {own}: use another path");
                self.refuse(path, &format!("volumeMounts[{index}].mountPath"), message);
            }
        }

        let resources = &container["resources"];
        if amount(&resources["limits"]["memory"]).is_some_and(|limit| limit < MEMORY_BYTES_MIN * 1000) {
            let message = "less than 16Mi of memory is not enough: is the unit missing, as in 128Mi?";
            self.refuse(path, "resources.limits.memory", message);
        }

        let target = self.target;
        let set = target.resources.filter(|_| is_main);
        for name in set.iter().flat_map(|set| set.requests.keys().chain(set.limits.keys())) {
            let is_set = |part: &&str| resources[*part].get(name).is_some();
            if let Some(part) = ["requests", "limits"].into_iter().find(is_set) {
                let message = format!("{name} is also set in {}.resources: set it in one place", target.path);
                return self.refuse(path, &format!("resources.{part}.{name}"), message);
            }
        }
    }

    fn extra_container(&mut self, path: &str, container: &Value) {
        if !self.target.may_read_secrets && container["securityContext"]["privileged"] == true {
            self.refuse(path, "securityContext.privileged", NO_SECRETS);
        }
        if container["image"].as_str().is_none_or(str::is_empty) {
            let own: Vec<&str> = self.own_containers().filter_map(|own| own["name"].as_str()).collect();
            let message = format!(
                "an additional container needs an image: set one, or name a container of the operator ({})",
                own.join(", ")
            );
            self.refuse(path, "image", message);
        }
        for (index, port) in items(&container["ports"]).iter().enumerate() {
            for field in ["containerPort", "name"].into_iter().filter(|_| port["protocol"] != "UDP") {
                if self
                    .own_containers()
                    .flat_map(|own| items(&own["ports"]))
                    .any(|own| own[field] == port[field])
                {
                    let message = "a container of the operator has this port: use another one";
                    self.refuse(path, &format!("ports[{index}].{field}"), message);
                }
            }
        }
    }
}

fn amount(value: &Value) -> Option<u128> {
    thousandths(&value.as_str().map_or_else(|| value.to_string(), str::to_owned))
}

/// The directory of the operator that a mount at `path` would hide or be inside of.
fn overlapped_directory(path: &str) -> Option<&'static str> {
    let mut parts = Vec::new();
    for part in path.split('/') {
        match part {
            "" | "." => {}
            ".." => drop(parts.pop()),
            part => parts.push(part),
        }
    }

    let path: String = parts.iter().map(|part| format!("/{part}")).chain(["/".to_owned()]).collect();
    DIRECTORIES.into_iter().find(|own| {
        own.starts_with(&path) || path.strip_prefix(own).is_some_and(|rest| rest.starts_with(['/', '-']))
    })
}
