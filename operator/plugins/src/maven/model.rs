//! What a POM says once its parents, active profiles, properties and imported BOMs are applied.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use super::xml::Element;
use super::{Artifact, Documents, version};

/// The longest chain of parents, and that of imports.
const NESTING_MAX: usize = 32;
const POM_COUNT_MAX: usize = 2000;
const POM_BYTES_TOTAL_MAX: usize = 32 << 20;
const SUBSTITUTIONS_MAX: usize = 32;
const VALUE_BYTES_MAX: usize = 1024;
/// The Java version for which profiles are activated: the oldest that Kafka Connect 4 runs on.
const JAVA: &str = "17";

#[derive(Clone, Debug)]
pub(super) struct Dependency {
    pub artifact: Artifact,
    /// Empty if the POM names none.
    pub scope: String,
    pub is_optional: bool,
    /// Groups and names, each of which can be `*`.
    pub exclusions: Vec<[String; 2]>,
}

#[derive(Debug, Default)]
pub(super) struct Model {
    pub dependencies: Vec<Dependency>,
    /// The POM's own and inherited `dependencyManagement`, by unversioned artifact.
    managed: BTreeMap<Artifact, Dependency>,
    /// The BOMs that it imports directly or indirectly, in their order of precedence.
    imports: Vec<Rc<Model>>,
    /// Where the artifact has moved.
    pub relocation: Option<Artifact>,
}

/// Builds models, and reads each POM once.
pub(super) struct Models<'a> {
    pub documents: &'a mut dyn Documents,
    poms: BTreeMap<Artifact, Rc<Element>>,
    pom_bytes: usize,
    built: BTreeMap<Artifact, Rc<Model>>,
}

struct Properties<'a>(BTreeMap<String, &'a str>);

impl Model {
    /// The entry of `dependencyManagement` for any version of an artifact.
    pub(super) fn managed(&self, artifact: &Artifact) -> Option<&Dependency> {
        let key = artifact.unversioned();
        self.managed.get(&key).or_else(|| self.imports.iter().find_map(|bom| bom.managed.get(&key)))
    }

    fn import(&mut self, bom: &Rc<Self>) {
        for model in [bom].into_iter().chain(&bom.imports) {
            if !self.imports.iter().any(|known| Rc::ptr_eq(known, model)) {
                self.imports.push(Rc::clone(model));
            }
        }
    }

    /// Fills in what a dependency leaves to `dependencyManagement`.
    fn complete(&self, dependency: &mut Dependency) {
        let Some(managed) = self.managed(&dependency.artifact) else { return };
        if dependency.artifact.version.is_empty() {
            dependency.artifact.version.clone_from(&managed.artifact.version);
        }
        if dependency.scope.is_empty() {
            dependency.scope.clone_from(&managed.scope);
        }
        if dependency.exclusions.is_empty() {
            dependency.exclusions.clone_from(&managed.exclusions);
        }
    }
}

impl<'a> Models<'a> {
    pub(super) fn new(documents: &'a mut dyn Documents) -> Self {
        Self { documents, poms: BTreeMap::new(), pom_bytes: 0, built: BTreeMap::new() }
    }

    pub(super) fn get(&mut self, artifact: &Artifact) -> Result<Rc<Model>, String> {
        self.build(&artifact.pom(), 0)
    }

    fn build(&mut self, pom: &Artifact, import_depth: usize) -> Result<Rc<Model>, String> {
        if let Some(model) = self.built.get(pom) {
            return Ok(Rc::clone(model));
        }
        if import_depth > NESTING_MAX {
            return Err(unusable(
                pom,
                &format!("its imports form a cycle, or more than {NESTING_MAX} levels"),
            ));
        }

        let lineage = self.lineage(pom)?;
        let sections: Vec<_> = lineage.iter().flat_map(|project| active_sections(project)).collect();
        let properties = Properties::new(pom, &lineage[0], &sections);
        let mut model = Model::default();

        for entry in properties.dependencies(&sections, "dependencyManagement/dependencies") {
            if entry.scope == "import" {
                model.import(&self.build(&entry.artifact.pom(), import_depth + 1)?);
            } else {
                model.managed.insert(entry.artifact.unversioned(), entry);
            }
        }
        for mut dependency in properties.dependencies(&sections, "dependencies") {
            model.complete(&mut dependency);
            model.dependencies.push(dependency);
        }
        let relocation = lineage[0].find("distributionManagement/relocation");
        model.relocation =
            relocation.map(|target| properties.coordinates(target, pom)).filter(|target| target != pom);

        let model = Rc::new(model);
        self.built.insert(pom.clone(), Rc::clone(&model));
        Ok(model)
    }

    /// A POM, and then its ancestors.
    fn lineage(&mut self, pom: &Artifact) -> Result<Vec<Rc<Element>>, String> {
        let mut lineage = Vec::new();
        let mut next = Some(pom.clone());
        while let Some(current) = next {
            if lineage.len() > NESTING_MAX {
                return Err(unusable(
                    pom,
                    &format!("its parents form a cycle, or more than {NESTING_MAX} levels"),
                ));
            }
            let project = self.read(&current)?;
            let properties = Properties::new(&current, &project, &[&project]);
            next = project.find("parent").map(|parent| properties.coordinates(parent, &current));
            lineage.push(project);
        }
        Ok(lineage)
    }

    fn read(&mut self, pom: &Artifact) -> Result<Rc<Element>, String> {
        if let Some(project) = self.poms.get(pom) {
            return Ok(Rc::clone(project));
        }
        let bytes = self.documents.pom(pom)?;
        self.pom_bytes += bytes.len();
        if self.poms.len() == POM_COUNT_MAX || self.pom_bytes > POM_BYTES_TOTAL_MAX {
            let cause =
                format!("a plugin may have {POM_COUNT_MAX} POMs of {} MiB in all", POM_BYTES_TOTAL_MAX >> 20);
            return Err(unusable(pom, &cause));
        }

        let mut project = Element::parse(&bytes).map_err(|cause| unusable(pom, &cause))?;
        if project.name != "project" {
            return Err(unusable(pom, "its root element is not <project>"));
        }
        // This is most of a parent's size.
        project.children.retain(|child| child.name != "build");
        let project = Rc::new(project);
        self.poms.insert(pom.clone(), Rc::clone(&project));
        Ok(project)
    }
}

impl<'a> Properties<'a> {
    /// The earlier of the `sections` take precedence.
    fn new(pom: &'a Artifact, project: &'a Element, sections: &[&'a Element]) -> Self {
        let declared = sections.iter().rev().flat_map(|section| section.children_at("properties"));
        let mut values: BTreeMap<_, _> =
            declared.map(|property| (property.name.clone(), property.text.as_str())).collect();

        for (field, own) in [("groupId", &pom.group), ("artifactId", &pom.name), ("version", &pom.version)] {
            let of_parent = project.text_at(&format!("parent/{field}")).unwrap_or_default();
            for (name, value) in [(field.to_owned(), own.as_str()), (format!("parent.{field}"), of_parent)] {
                values.insert(format!("project.{name}"), value);
                values.insert(format!("pom.{name}"), value);
                values.entry(name).or_insert(value);
            }
        }
        Self(values)
    }

    /// The text of a field with its placeholders replaced. One that is unknown or recursive stays, which is an error only
    /// if that dependency is needed.
    fn field(&self, element: &Element, name: &str) -> Option<String> {
        let mut text = element.text_at(name)?.to_owned();
        for _ in 0..SUBSTITUTIONS_MAX {
            let Some((before, rest)) = text.split_once("${") else { break };
            let Some((name, after)) = rest.split_once('}') else { break };
            match self.0.get(name) {
                Some(value) if text.len() + value.len() <= VALUE_BYTES_MAX => {
                    text = format!("{before}{value}{after}")
                }
                _ => break,
            }
        }
        Some(text)
    }

    fn coordinates(&self, element: &Element, default: &Artifact) -> Artifact {
        let default = default.clone();
        Artifact {
            group: self.field(element, "groupId").unwrap_or(default.group),
            name: self.field(element, "artifactId").unwrap_or(default.name),
            version: self.field(element, "version").unwrap_or(default.version),
            ..default
        }
    }

    /// The entries at `path` of all sections; for each artifact only the first.
    fn dependencies(&self, sections: &[&Element], path: &str) -> Vec<Dependency> {
        let entries = sections.iter().flat_map(|section| section.children_at(path));
        let mut seen = BTreeSet::new();
        entries
            .map(|entry| self.dependency(entry))
            .filter(|it| seen.insert(it.artifact.unversioned()))
            .collect()
    }

    fn dependency(&self, entry: &Element) -> Dependency {
        let kind = self.field(entry, "type").unwrap_or_default();
        let (extension, classifier) = match kind.as_str() {
            "" | "bundle" | "ejb" | "maven-plugin" => ("jar", ""),
            "test-jar" => ("jar", "tests"),
            other => (other, ""),
        };
        let file = Artifact {
            extension: extension.to_owned(),
            classifier: self.field(entry, "classifier").unwrap_or_else(|| classifier.to_owned()),
            ..Artifact::default()
        };

        let exclusion =
            |element| ["groupId", "artifactId"].map(|name| self.field(element, name).unwrap_or_default());
        Dependency {
            artifact: self.coordinates(entry, &file),
            scope: self.field(entry, "scope").unwrap_or_default(),
            is_optional: self.field(entry, "optional").as_deref() == Some("true"),
            exclusions: entry.children_at("exclusions").iter().map(exclusion).collect(),
        }
    }
}

/// A POM's active profiles and the POM itself, in their order of precedence.
fn active_sections(project: &Element) -> Vec<&Element> {
    let profiles = || project.children_at("profiles").iter().rev();
    let mut sections: Vec<_> = profiles().filter(|profile| is_activated(profile)).collect();
    if sections.is_empty() {
        sections.extend(
            profiles().filter(|profile| profile.text_at("activation/activeByDefault") == Some("true")),
        );
    }
    sections.push(project);
    sections
}

/// Whether a profile's conditions hold for a build without properties. Those on files and operating systems never do.
fn is_activated(profile: &Element) -> bool {
    let conditions = profile.children_at("activation").iter().filter(|it| it.name != "activeByDefault");
    let holds = |condition: &Element| match (condition.name.as_str(), condition.text.as_str()) {
        ("jdk", range) if version::is_range(range) => version::contains(range, JAVA),
        ("jdk", java) => java.strip_prefix('!').map_or(java == JAVA, |excluded| excluded != JAVA),
        ("property", _) => {
            condition.text_at("value").or(condition.text_at("name")).is_some_and(|it| it.starts_with('!'))
        }
        _ => false,
    };
    let results: Vec<_> = conditions.map(holds).collect();
    !results.is_empty() && !results.contains(&false)
}

fn unusable(pom: &Artifact, cause: &str) -> String {
    format!("cannot use the POM of {pom}: {cause}; use the plugin's archive instead")
}
