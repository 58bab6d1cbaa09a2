//! `ottla mirror reverse`: prints the link in the other direction.

use std::path::PathBuf;

use api::{FileError, ManifestFile};
use clap::Args;
use serde_json::{Value, json};

use crate::terminal::failure::{CommandError, CommandResult};
use crate::terminal::output;

const KIND: &str = "KafkaMirrorLink";
const HELP: &str = "ottla mirror reverse --help";

/// Print the manifest of the link back, from the manifest or the worker's file of a link.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  kubectl get kafkamirrorlinks.ottla.dev dr -o yaml | ottla mirror reverse -f - --name back | kubectl apply -f -
  ottla mirror reverse -f link.yaml > back.yaml

The link back has the same filters, and no state or approval. The keys of configs.set were meant for the standby, so it
excludes them.")]
pub struct Reverse {
    /// The link's name, if the file has several
    link: Option<String>,
    /// The file, or - for standard input
    #[arg(short, long, value_name = "FILE")]
    file: PathBuf,
    /// The name of the link back [default: the link's, with -back]
    #[arg(long)]
    name: Option<String>,
}

pub fn run(args: &Reverse) -> CommandResult {
    let file = ManifestFile::read(&args.file).map_err(|error| CommandError::new(error.to_string(), HELP))?;
    let text = reverse(&file, args.link.as_deref(), args.name.as_deref());
    output::write(&text.map_err(|message| CommandError::new(message, HELP))?).map(|()| 0)
}

fn lines(errors: Vec<FileError>) -> String {
    Vec::from_iter(errors.into_iter().map(|error| error.to_string())).join("\n")
}

fn reverse(file: &ManifestFile, desired: Option<&str>, name: Option<&str>) -> Result<String, String> {
    // UTF-16 has a zero byte beside each ASCII character.
    let is_manifest = String::from_utf8_lossy(&file.bytes).replace('\0', "").contains("apiVersion")
        && file.parse_worker_config().is_err();
    let parse = |file: &ManifestFile| -> Result<Vec<Value>, Vec<FileError>> {
        if !is_manifest {
            return Ok(vec![file.parse_worker_config()?.1.to_json()]);
        }
        file.parse()?;
        Ok(file.objects()?.iter().map(api::Place::to_json).filter(|object| object["kind"] == KIND).collect())
    };

    let name_of =
        |link: &Value| link.get("metadata").unwrap_or(link)["name"].as_str().unwrap_or_default().to_owned();
    let links = parse(file).map_err(lines)?;
    let [link] = Vec::from_iter(
        links.iter().filter(|link| desired.is_none_or(|desired| name_of(link) == desired)),
    )[..] else {
        return Err(if links.is_empty() {
            format!("{} has no {KIND}; name the file of a link", file.name)
        } else {
            format!("name one of the links in {}: {}", file.name, output::join(links.iter().map(name_of)))
        });
    };

    let old_name = name_of(link);
    let mut back = link.get("spec").unwrap_or(link).clone();
    let name = name.map_or_else(|| format!("{old_name}-back"), str::to_owned);
    if back["mode"] != "OffsetPreserving" {
        return Err(format!(
            "link {old_name} has mode MirrorMaker2, which has no way back; see docs/operations/active-active.md"
        ));
    }

    if name == old_name {
        return Err(format!("the link back needs another name than {old_name}; change --name"));
    }

    if is_manifest && !back["source"]["bootstrapServers"].is_null() {
        return Err(format!(
            "link {old_name} reaches its source by bootstrapServers, and a link back writes only to a KafkaCluster. Reverse a \
             copy of the link whose source is {{cluster: NAME}}, and apply the result beside that cluster, with the standby's \
             bootstrapServers as its source if the standby runs in another Kubernetes cluster; see \
             docs/operations/disaster-recovery.md#1-create-the-link-back-and-promote-it"
        ));
    }

    turn_around(&mut back);
    if is_manifest {
        back =
            json!({"apiVersion": api::API_VERSION, "kind": KIND, "metadata": {"name": name}, "spec": back});
        if let Some(namespace) = link["metadata"].get("namespace") {
            back["metadata"]["namespace"] = namespace.clone();
        }
    } else {
        back["name"] = name.into();
    }

    let text = yaml(&back, "");
    parse(&ManifestFile { name: "the link back".to_owned(), bytes: text.clone().into_bytes() })
        .map_err(lines)?;
    Ok(text)
}

fn remove(object: &mut Value, parent: &str, field: &str) -> Option<Value> {
    object.pointer_mut(parent)?.as_object_mut()?.remove(field)
}

/// Swaps the sides, and removes what applied only to the first direction.
fn turn_around(spec: &mut Value) {
    for field in ["state", "writersStopped", "approval", "revision"] {
        remove(spec, "", field);
    }

    remove(spec, "/source", "fence");
    remove(spec, "/topics", "startFrom");
    (spec["source"], spec["target"]) = (spec["target"].take(), spec["source"].take());

    if let Some(Value::Array(overrides)) = spec.pointer_mut("/topics/overrides") {
        overrides.retain(|entry| !entry["onGap"].is_null());
        overrides
            .iter_mut()
            .for_each(|entry| *entry = json!({"name": entry["name"], "onGap": entry["onGap"]}));
    }

    if let Some(Value::Object(set)) = remove(spec, "/configs", "set") {
        let excluded = spec["configs"]["exclude"].as_array().cloned().unwrap_or_default();
        let keys = set.keys().map(|key| key.replace('.', "\\.").into());
        spec["configs"]["exclude"] = excluded.into_iter().chain(keys).collect();
    }
}

/// Quotes every string value, because some YAML parsers read `on` as true.
fn yaml(object: &Value, indent: &str) -> String {
    let field = |(key, value): (&String, &Value)| match value.as_object() {
        // A pod template can have any keys.
        Some(fields) if !fields.is_empty() && key != "template" => {
            format!("{indent}{key}:\n{}", yaml(value, &format!("{indent}  ")))
        }
        _ => format!("{indent}{key}: {value}\n"),
    };
    object.as_object().into_iter().flatten().map(field).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn reversed(text: &str, name: Option<&str>) -> Result<Value, String> {
        let file = ManifestFile { name: "link.yaml".to_owned(), bytes: text.into() };
        reverse(&file, None, name).map(|text| api::from_yaml(&text).unwrap())
    }

    #[test]
    fn the_link_back_has_the_filters_and_nothing_that_was_meant_for_the_standby() {
        let manifest = "
apiVersion: ottla.dev/v1alpha1
kind: KafkaMirrorLink
metadata: {name: dr, namespace: kafka, annotations: {ottla.dev/approve-recopy: lose-1-0}}
spec:
  source: {cluster: main}
  target: {cluster: standby}
  mode: OffsetPreserving
  state: FailedOver
  topics: {include: [orders], startFrom: Latest, overrides: [{name: orders, state: Promoted}]}
  configs: {set: {retention.ms: '1000'}}";

        let back = reversed(manifest, None).unwrap();
        assert_eq!(back["metadata"], json!({"name": "dr-back", "namespace": "kafka"}));
        let expected = json!({
            "source": {"cluster": "standby"},
            "target": {"cluster": "main"},
            "mode": "OffsetPreserving",
            "topics": {"include": ["orders"], "overrides": []},
            "configs": {"exclude": ["retention\\.ms"]},
        });
        assert_eq!(back["spec"], expected);
        assert!(reversed(manifest, Some("Not A Name")).unwrap_err().contains("metadata.name"));
    }

    #[test]
    fn a_source_without_a_resource_is_refused_in_terms_of_the_users_file() {
        let manifest = "
apiVersion: ottla.dev/v1alpha1
kind: KafkaMirrorLink
metadata: {name: dr}
spec: {source: {bootstrapServers: 'main:9092'}, target: {cluster: standby}, mode: OffsetPreserving}";

        let message = reversed(manifest, None).unwrap_err();
        assert!(message.starts_with("link dr reaches its source by bootstrapServers"), "{message}");
    }

    #[test]
    fn a_workers_file_gives_a_workers_file() {
        let file = "{name: dr, mode: OffsetPreserving, approval: lose-1-0, \
                    source: {bootstrapServers: 'a:1', fence: false}, target: {bootstrapServers: 'b:1'}}";
        let expected = json!({
            "name": "back",
            "mode": "OffsetPreserving",
            "source": {"bootstrapServers": "b:1"},
            "target": {"bootstrapServers": "a:1"},
        });
        assert_eq!(reversed(file, Some("back")), Ok(expected));
    }
}
