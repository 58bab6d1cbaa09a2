//! A set of manifests that a test edits. Objects are found by their names, which are unique.

use api::ManifestFile;
use ottla_review::{Manifests, Plan, Pruning, Role, compare, report};
use serde_json::Value;

#[derive(Clone, Default)]
pub struct Repository(pub Vec<Value>);

pub fn shop() -> Repository {
    Repository::parse(include_str!("shop.yaml"))
}

pub fn file(text: &str) -> ManifestFile {
    ManifestFile { name: "f.yaml".to_owned(), bytes: text.into() }
}

impl Repository {
    pub fn parse(text: &str) -> Self {
        Self(file(text).objects().unwrap().iter().map(api::Place::to_json).collect())
    }

    /// Sets the field at a path such as `spec/pools/0/replicas` to a YAML value. `null` removes it.
    pub fn set(&self, name: &str, path: &str, value: &str) -> Self {
        let mut edited = self.clone();
        let mut field = edited.object(name);
        for step in path.split('/') {
            field = match step.parse::<usize>() {
                Ok(index) => &mut field[index],
                Err(_) => &mut field[step],
            };
        }
        *field = api::from_yaml(value).unwrap();
        edited
    }

    /// The topic of the resource `name` is deleted with it.
    pub fn deleting(&self, name: &str) -> Self {
        self.set(name, "spec/deletionPolicy", "Delete")
    }

    pub fn without_item(&self, name: &str, path: &str, index: usize) -> Self {
        let mut edited = self.clone();
        edited.object(name).pointer_mut(&format!("/{path}")).unwrap().as_array_mut().unwrap().remove(index);
        edited
    }

    pub fn with(&self, kind: &str, name: &str, spec: &str) -> Self {
        let object = format!(
            "{{apiVersion: ottla.dev/v1alpha1, kind: {kind}, metadata: {{name: {name}}}, spec: {spec}}}"
        );
        Self([self.0.clone(), Self::parse(&object).0].concat())
    }

    pub fn without(&self, name: &str) -> Self {
        Self(self.0.iter().filter(|object| object["metadata"]["name"] != name).cloned().collect())
    }

    pub fn only(&self, names: &[&str]) -> Self {
        Self(names.iter().map(|name| self.clone().object(name).take()).collect())
    }

    pub fn read(&self, role: Role) -> Manifests {
        let text: String = self.0.iter().map(|object| format!("{object}\n")).collect();
        Manifests::read(&[file(&text)], "shop", role)
    }

    pub fn plan(&self, new: &Self) -> Plan {
        compare(
            &self.read(Role::Reviewed),
            &new.read(Role::Reviewed),
            &Manifests::default(),
            Pruning::ManifestsOnly.into(),
        )
    }

    /// Asserts all lines of the plan, as [`assert_lines`] does.
    #[track_caller]
    pub fn expect(&self, new: &Self, expected: &[&str]) {
        assert_plan(&self.plan(new), expected);
    }

    fn object(&mut self, name: &str) -> &mut Value {
        self.0.iter_mut().find(|object| object["metadata"]["name"] == name).unwrap()
    }
}

#[track_caller]
pub fn assert_plan(plan: &Plan, expected: &[&str]) {
    let text = report::text(plan);
    let lines =
        text.lines().take(plan.changes.len()).map(|line| Vec::from_iter(line.split_whitespace()).join(" "));
    assert_lines(&Vec::from_iter(lines), expected);
}

/// Each line must start with its expected text, in which `…` stands for anything.
#[track_caller]
pub fn assert_lines(lines: &[String], expected: &[&str]) {
    let matches = |(line, expected): (&String, &&str)| {
        let mut parts = expected.split('…');
        let rest = line.strip_prefix(parts.next().unwrap());
        rest.and_then(|rest| parts.try_fold(rest, |rest, part| Some(rest.split_once(part)?.1))).is_some()
    };
    assert!(
        lines.len() == expected.len() && lines.iter().zip(expected).all(matches),
        "got {lines:#?}, expected {expected:#?}"
    );
}
