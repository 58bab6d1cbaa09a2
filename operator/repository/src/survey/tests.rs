//! Surveys of small repositories. A stand-in renders, so these tests need no program; the stage `pull-requests` has
//! the real ones.

use std::rc::Rc;

use super::*;
use crate::file::File;
use crate::renderer::{Job, Program};
use crate::tree::Entry;

const TOPIC: &str =
    "{apiVersion: ottla.dev/v1alpha1, kind: KafkaTopic, metadata: {name: orders}, spec: {partitions: 1}}";
const CHANGED: &str =
    "{apiVersion: ottla.dev/v1alpha1, kind: KafkaTopic, metadata: {name: orders}, spec: {partitions: 2}}";
const CLUSTER: &str = "{apiVersion: ottla.dev/v1alpha1, kind: KafkaCluster, metadata: {name: main}}";
const DEPLOYMENT: &str = "{apiVersion: apps/v1, kind: Deployment, metadata: {name: shop}}";
const CHART: &str = "{apiVersion: v2, name: topics, version: 1.0.0}";

/// The text with which a change removes a file.
const REMOVED: &str = "removed";

/// Prints the Kubernetes objects among a job's files, and records the job.
#[derive(Default)]
struct StandIn {
    jobs: Vec<Job>,
}

impl Render for StandIn {
    fn render(&mut self, job: &Job) -> Result<Rc<File>, String> {
        self.jobs.push(job.clone());
        let objects = job.files.values().flat_map(|file| file.parsed().objects.clone());
        Ok(File::new(manifest("", objects).bytes))
    }
}

type Files<'a> = &'a [(&'a str, &'a str)];

fn survey_with_jobs(before: Files<'_>, change: Files<'_>) -> (Survey, Vec<Job>) {
    let mut new = Tree::from_texts(&[before, change].concat());
    new.entries.retain(|_, entry| *entry != Entry::File(File::new(REMOVED)));

    let mut renderer = StandIn::default();
    let settings =
        Settings { remotes: vec!["git@example.invalid:fork/fleet.git".to_owned()], ..Settings::default() };
    let survey = compare(&Tree::from_texts(before), &new, &settings, &mut renderer).unwrap();
    (survey, renderer.jobs)
}

fn survey(before: Files<'_>, change: Files<'_>) -> Survey {
    survey_with_jobs(before, change).0
}

/// The environments with Kafka resources, each with `+` if added, `-` if removed, and `*` if changed.
fn names(survey: &Survey) -> Vec<String> {
    let name = |environment: &Environment| {
        let mark = match (&environment.old, &environment.new) {
            (None, _) => "+",
            (_, None) => "-",
            _ if environment.is_changed => "*",
            _ => "",
        };
        format!("{mark}{}", environment.name)
    };
    survey.environments.iter().filter(|environment| environment.has_kafka).map(name).collect()
}

/// The changed files that fail a plan.
fn unreviewed(survey: &Survey) -> Vec<&str> {
    survey
        .gaps
        .iter()
        .filter(|gap| gap.concerns_kafka)
        .flat_map(|gap| &gap.files)
        .map(String::as_str)
        .collect()
}

fn text(side: &Option<Side>) -> String {
    side.iter().flat_map(|side| &side.files).map(|file| String::from_utf8_lossy(&file.bytes)).collect()
}

fn flux(name: &str, spec: &str) -> String {
    format!(
        "{{apiVersion: kustomize.toolkit.fluxcd.io/v1, kind: Kustomization, metadata: {{name: {name}, namespace: flux}}, \
         spec: {{sourceRef: {{kind: GitRepository, name: fleet}}, {spec}}}}}"
    )
}

fn helm_release(spec: &str) -> String {
    format!(
        "{{apiVersion: helm.toolkit.fluxcd.io/v2, kind: HelmRelease, metadata: {{name: a, namespace: shop}}, spec: {{{spec}}}}}"
    )
}

fn application(spec: &str) -> String {
    format!(
        "{{apiVersion: argoproj.io/v1alpha1, kind: Application, metadata: {{name: shop}}, spec: {{{spec}}}}}"
    )
}

#[test]
fn overlays_are_found_at_any_depth_and_their_base_is_none() {
    let before = [
        ("base/kustomization.yaml", "resources: [topic.yaml]"),
        ("base/topic.yaml", TOPIC),
        ("production/eu/kustomization.yaml", "resources: [../../base]"),
        (".hidden/-a\nb/Kustomization", "resources: [../../base]"),
    ];
    let survey = survey(&before, &[("base/topic.yaml", CHANGED)]);

    assert_eq!(names(&survey), ["*.hidden/-a\nb", "*production/eu"]);
    assert!(survey.gaps.is_empty() && survey.has_ottla);
}

#[test]
fn environments_are_added_removed_and_moved() {
    let before = [("a/topic.yaml", TOPIC), ("b/cluster.yaml", CLUSTER)];
    let other = TOPIC.replace("orders", "other");
    let change = [
        ("a/topic.yaml", REMOVED),
        ("b/cluster.yaml", REMOVED),
        ("c/topic.yaml", CHANGED),
        ("d/a.yaml", &other),
    ];
    let survey = survey(&before, &change);

    assert_eq!(names(&survey), ["-b", "*c", "+d"]);
    assert_eq!(survey.environments[1].old_name.as_deref(), Some("a"));
    assert_eq!(unreviewed(&survey), ["c"]);
}

#[test]
fn a_new_overlay_does_not_replace_an_environment_and_a_base_does_not_succeed_one() {
    let base = [("a/kustomization.yaml", "resources: [topic.yaml]"), ("a/topic.yaml", TOPIC)];
    let overlay = ("b/kustomization.yaml", "resources: [../a]");

    assert_eq!(names(&survey(&base, &[overlay, ("a/topic.yaml", CHANGED)])), ["*a", "*b"]);
    assert_eq!(names(&survey(&[base[0], base[1], overlay], &[(overlay.0, REMOVED)])), ["a", "-b"]);
}

#[test]
fn files_that_declare_the_same_resource_are_separate_environments() {
    let survey =
        survey(&[("production.yaml", TOPIC), ("staging.yaml", TOPIC)], &[("production.yaml", CHANGED)]);
    assert_eq!(names(&survey), ["*production.yaml", "staging.yaml"]);
}

#[test]
fn a_changed_file_that_nothing_reads_is_not_reviewed() {
    let before = [
        ("a/kustomization.yaml", "resources: [topic.yaml]"),
        ("a/topic.yaml", TOPIC),
        (
            "component/kustomization.yaml",
            "{kind: Component, patches: [{path: patches/a.json, target: {name: topic}}]}",
        ),
        ("component/patches/a.json", "[]"),
        ("generated/main.jsonnet", "{apiVersion: 'kafka.strimzi.io/v1'}"),
    ];
    let utf16 = String::from_iter(TOPIC.chars().flat_map(|character| [character, '\0']));

    for (path, contents) in [
        ("a/unlisted.yaml", TOPIC),
        ("b/topic.yaml.txt", TOPIC),
        ("b/topic.YAML", TOPIC),
        ("b/topic", &utf16),
        ("b/broken.yaml", "kind: KafkaTopic\n\t{"),
        ("b/out.yaml", "-> ../../kafka.yaml"),
        ("current", "-> a"),
        ("elsewhere", "-> /elsewhere"),
        ("component/patches/a.json", "[{}]"),
        ("lib/sizes.libsonnet", "{}"),
        ("generated/sizes.json", "{}"),
        ("values/production.yaml", "topics: []"),
        (".gitattributes", "a/* export-ignore"),
        ("a/.gitattributes", "*.yaml filter=other"),
    ] {
        assert_eq!(unreviewed(&survey(&before, &[(path, contents)])), [path]);
    }
}

#[test]
fn a_change_that_has_nothing_to_do_with_kafka_makes_no_noise() {
    let before = [
        ("a/topic.yaml", TOPIC),
        ("unchanged/kustomization.yaml", "resources: [a.yaml]"),
        ("unchanged/a.yaml", DEPLOYMENT),
    ];
    let change = [
        ("README.md", TOPIC),
        ("a/README.md", "More."),
        (".gitattributes", "*.png filter=lfs\n* text=auto"),
        (".github/workflows/test.yaml", "on: push"),
        ("shop/deployment.yaml", DEPLOYMENT),
        ("src/main.go", "package kafka"),
    ];
    let (survey, jobs) = survey_with_jobs(&before, &change);

    assert_eq!(names(&survey), ["a"]);
    assert!(survey.gaps.is_empty() && jobs.is_empty());
}

#[test]
fn a_refused_environment_is_not_rendered_and_fails_only_when_it_changes() {
    let before = [
        ("a/kustomization.yaml", "resources: [topic.yaml, 'https://example.invalid/a']"),
        ("a/topic.yaml", TOPIC),
    ];

    let (changed, jobs) = survey_with_jobs(&before, &[("a/topic.yaml", CHANGED)]);
    assert_eq!(unreviewed(&changed), ["a/topic.yaml"]);
    assert!(jobs.is_empty() && changed.environments.is_empty());

    let unchanged = survey(&before, &[]);
    assert!(unchanged.gaps.len() == 1 && unreviewed(&unchanged).is_empty());
}

#[test]
fn a_chart_is_rendered_with_each_of_its_values_files() {
    let before = [
        (
            "chart/Chart.yaml",
            "{name: topics, dependencies: [{name: common, repository: 'file://../common'}]}",
        ),
        ("chart/values.yaml", "retention: 1"),
        ("chart/values-staging.yaml", "{}"),
        ("chart/values.schema.json", "{}"),
        ("common/Chart.yaml", CHART),
        ("common/templates/topic.yaml", TOPIC),
        ("environments/production.yaml", "retention: 2"),
        ("compose.yaml", "services: {}"),
    ];
    let (survey, jobs) = survey_with_jobs(&before, &[]);

    assert_eq!(
        names(&survey),
        ["chart", "chart with environments/production.yaml", "chart with values-staging.yaml"]
    );
    assert!(
        jobs.iter()
            .all(|job| job.program == Program::Helm && !job.files.contains_key("chart/values.schema.json"))
    );
}

#[test]
fn flux_is_followed_from_its_bootstrap_with_variables_from_another_kustomization() {
    let sync = flux("flux-system", "path: ./clusters/eu");
    let apps = flux("apps", "path: ./apps, postBuild: {substituteFrom: [{kind: ConfigMap, name: sizes}]}");
    let settings = flux("settings", "path: settings");
    let sizes =
        "{apiVersion: v1, kind: ConfigMap, metadata: {name: sizes, namespace: flux}, data: {COUNT: '7'}}";
    let topic = TOPIC.replace("partitions: 1", "partitions: '${COUNT}'");
    let before = [
        ("clusters/eu/flux-system/kustomization.yaml", "resources: [sync.yaml]"),
        ("clusters/eu/flux-system/sync.yaml", &sync),
        ("clusters/eu/apps.yaml", &apps),
        ("clusters/eu/settings.yaml", &settings),
        ("settings/sizes.yaml", sizes),
        ("apps/deep/topic.yaml", &topic),
    ];
    let survey = survey(&before, &[("settings/sizes.yaml", &sizes.replace('7', "8"))]);

    assert_eq!(names(&survey), ["*apps"]);
    let apps = &survey.environments[0];
    assert!(text(&apps.old).contains(r#""7""#) && text(&apps.new).contains(r#""8""#));
    assert!(apps.tool == Some(Tool::Flux) && survey.gaps.is_empty());
}

#[test]
fn what_flux_ignores_is_removed_and_is_kept_without_pruning() {
    for (prune, is_kept) in [("true", false), ("false", true)] {
        let apps = flux("apps", &format!("path: apps, prune: {prune}"));
        let before = [("flux/apps.yaml", &*apps), ("apps/topic.yaml", TOPIC), ("apps/cluster.yaml", CLUSTER)];
        let survey = survey(&before, &[(".sourceignore", "topic.*")]);

        let apps = &survey.environments[0];
        assert!(!text(&apps.new).contains("orders"));
        assert_eq!(text(&apps.old).matches("fluxcd.io/prune").count(), usize::from(is_kept));
    }
}

#[test]
fn a_renamed_kustomization_that_prunes_is_removed_and_added() {
    let [old, new] = ["apps", "renamed"].map(|name| flux(name, "path: apps, prune: true"));
    let survey = survey(&[("flux/apps.yaml", &old), ("apps/topic.yaml", TOPIC)], &[("flux/apps.yaml", &new)]);
    assert_eq!(names(&survey), ["-apps (Kustomization flux/apps)", "+apps (Kustomization flux/renamed)"]);
}

#[test]
fn a_release_gets_its_values_in_order_with_their_nulls() {
    let release = helm_release(
        "chart: {spec: {chart: ./chart, sourceRef: {kind: GitRepository, name: fleet}, valuesFiles: [chart/eu.yaml]}}, \
         valuesFrom: [{kind: Secret, name: more}], values: {c: null}",
    );
    let before = [
        ("flux/release.yaml", &*release),
        (
            "flux/more.yaml",
            "{apiVersion: v1, kind: Secret, metadata: {name: more}, data: {values.yaml: YjogMQ==}}",
        ),
        ("chart/Chart.yaml", CHART),
        ("chart/values.yaml", "a: 0"),
        ("chart/eu.yaml", "a: 1"),
        ("chart/templates/topic.yaml", TOPIC),
    ];
    let (survey, jobs) = survey_with_jobs(&before, &[]);
    assert_eq!(names(&survey), ["chart"]);

    let job = jobs.iter().find(|job| job.arguments.contains(&"--namespace=shop".to_owned())).unwrap();
    let values = [0, 1, 2].map(|index| job.files[&format!("values-{index}.yaml")].text());
    assert_eq!(values, ["a: 1", "b: 1", r#"{"c":null}"#]);
    assert!(!job.files.contains_key("chart/values.yaml"));
}

#[test]
fn an_application_selects_the_files_of_a_directory() {
    let source = "source: {path: apps, directory: {recurse: true}}, destination: {namespace: shop}";
    let [old, new] = [source, &source.replace("true", "true, exclude: '*/topic.yaml'")].map(application);
    let before = [("argo/shop.yaml", &*old), ("apps/deep/topic.yaml", TOPIC), ("apps/cluster.yaml", CLUSTER)];
    let survey = survey(&before, &[("argo/shop.yaml", &new)]);

    let apps = &survey.environments[0];
    assert!(text(&apps.old).contains("orders") && !text(&apps.new).contains("orders"));
    assert_eq!(apps.tool, Some(Tool::ArgoCd));
    assert_eq!(apps.new.as_ref().unwrap().namespace.as_deref(), Some("shop"));
}

#[test]
fn a_change_that_is_not_followed_is_not_reviewed() {
    let local_chart = "chart: {spec: {chart: chart, sourceRef: {kind: GitRepository, name: fleet}}}";
    let remote_chart =
        "chart: {spec: {chart: raw, sourceRef: {kind: HelmRepository, name: a}}}, values: {topics: [a]}";
    let encrypted = "{apiVersion: v1, kind: Secret, metadata: {name: a}, stringData: {SIZE: 'ENC[a]'}}\n---\n"
        .to_owned()
        + &flux("a", "path: apps, postBuild: {substituteFrom: [{kind: Secret, name: a}]}");
    let source = "{apiVersion: source.toolkit.fluxcd.io/v1, kind: GitRepository, metadata: {name: fleet}, \
                  spec: {url: 'https://example.invalid/fleet', ref: {branch: main}}}\n---\n"
        .to_owned()
        + &flux("a", "path: apps");
    let set = "{apiVersion: argoproj.io/v1alpha1, kind: ApplicationSet, metadata: {name: a}, \
               spec: {generators: [{list: {elements: [{a: b}]}}], template: {spec: {source: {path: 'apps/{{a}}'}}}}}";
    let embedding =
        format!("{{apiVersion: kubernetes.crossplane.io/v1, kind: Object, spec: {{manifest: {TOPIC}}}}}");

    for (old, from, to) in [
        (helm_release(local_chart), "chart: {spec", "postRenderers: [{}], chart: {spec"),
        (
            helm_release(local_chart),
            "chart: {spec",
            "valuesFrom: [{kind: Secret, name: absent}], chart: {spec",
        ),
        (helm_release(remote_chart), "[a]", "[]"),
        (flux("a", "path: apps"), "path", "newField: 1, path"),
        (flux("a", "path: apps"), "path", "kubeConfig: {secretRef: {name: a}}, path"),
        (flux("a", "path: apps"), "apps", "../outside"),
        (encrypted, "ENC[a]", "ENC[b]"),
        (source.clone(), "main", "other"),
        (source, "invalid/fleet", "invalid/other"),
        (application("source: {path: apps}"), "path", "plugin: {name: a}, path"),
        (application("source: {path: apps}"), "path", "targetRevision: other, path"),
        (set.to_owned(), "{a: b}", ""),
        (embedding, "partitions: 1", "partitions: 2"),
    ] {
        let topic = TOPIC.replace("partitions: 1", "partitions: '${SIZE}'");
        let before = [
            ("gitops/a.yaml", &*old),
            ("apps/topic.yaml", &topic),
            ("chart/Chart.yaml", CHART),
            ("chart/templates/a.yaml", TOPIC),
        ];
        let new = old.replace(from, to);
        assert!(!unreviewed(&survey(&before, &[("gitops/a.yaml", &new)])).is_empty(), "{new}");
        assert!(unreviewed(&survey(&before, &[])).is_empty(), "{old}");
    }
}

#[test]
fn a_change_of_what_a_resource_needs_is_not_reviewed() {
    let user = "{apiVersion: ottla.dev/v1alpha1, kind: KafkaUser, metadata: {name: a, namespace: shop}, \
                spec: {quota: '${QUOTA}', password: {secretKeyRef: {name: login, key: p}}}}";
    let object = |kind: &str, name: &str, spec: &str| {
        format!("{{apiVersion: example.com/v1, kind: {kind}, metadata: {{name: {name}}}, spec: {{{spec}}}}}")
    };
    let oci = |path: &str| flux("a", &format!("path: {path}")).replace("GitRepository", "OCIRepository");

    // Each file has a version that matters, and one that does not.
    for (path, needed, other) in [
        ("remote/a.yaml", object("Namespace", "shop", ""), object("Namespace", "web", "")),
        ("remote/a.yaml", object("Secret", "login", ""), object("Secret", "p", "")),
        ("b/a.yaml", object("SealedSecret", "login", ""), object("SealedSecret", "web", "")),
        (
            "b/a.yaml",
            object("ExternalSecret", "a", "target: {name: login}"),
            object("ExternalSecret", "a", ""),
        ),
        ("b/a.yaml", object("FluxInstance", "flux", "sync: {path: a}"), object("FluxInstance", "flux", "")),
        ("b/a.yaml", oci("./users"), oci("./")),
        ("production.env", "export QUOTA=1".to_owned(), "OTHER_QUOTA=1".to_owned()),
    ] {
        let fails = |old: &str, new: &str| {
            let remote = ("remote/kustomization.yaml", "resources: [a.yaml, 'https://example.invalid/a']");
            let before = [("users/a.yaml", user), remote, (path, old)];
            !unreviewed(&survey(&before, &[(path, new)])).is_empty()
        };
        assert!(fails(&needed, REMOVED), "{needed}");
        assert!(!fails(&needed, &needed), "{needed}");
        assert!(!fails(&other, REMOVED), "{other}");
    }

    let sealed = object("SealedSecret", "login", "");
    assert!(survey(&[], &[("a/user.yaml", user), ("a/secret.yaml", &sealed)]).gaps.is_empty());
}

#[test]
fn the_files_of_a_tool_that_installs_a_chart_are_not_reviewed() {
    let before = [
        ("chart/Chart.yaml", CHART),
        ("chart/templates/a.yaml", TOPIC),
        (
            "deploy/helmfile.yaml",
            "releases: [{chart: ../chart, values: ['sizes/{{ .Environment.Name }}.yaml']}]",
        ),
    ];

    for (path, contents, fails) in [
        ("deploy/helmfile.yaml", REMOVED, true),
        ("deploy/sizes/eu.yaml", "a: 1", true),
        ("eu.yaml.gotmpl", "a: 1", true),
        ("main.tf", "chart = \"${path.module}/chart\"", true),
        ("deploy/other.yaml", "a: 1", false),
        ("web/helmfile.yaml", "releases: [{chart: bitnami/nginx}]", false),
        ("renovate.json", r#"{"paths": ["chart/**"]}"#, false),
        ("chart/tests/a_test.yaml", "tests: [{asserts: [{isAPIVersion: {of: ottla.dev/v1alpha1}}]}]", false),
    ] {
        assert_eq!(unreviewed(&survey(&before, &[(path, contents)])), Vec::from_iter(fails.then_some(path)));
    }
}

#[test]
fn flux_builds_a_directory_with_a_local_object() {
    let local = TOPIC.replace("orders", "orders, annotations: {config.kubernetes.io/local-config: 'true'}");
    let before = [("flux/apps.yaml", &*flux("apps", "path: apps")), ("apps/topic.yaml", TOPIC)];

    assert!(survey_with_jobs(&before, &[]).1.is_empty());
    assert!(!survey_with_jobs(&before, &[("apps/topic.yaml", &local)]).1.is_empty());
}

#[test]
fn a_remote_chart_without_a_hint_of_kafka_is_listed_but_does_not_fail() {
    let old = helm_release(
        "chart: {spec: {chart: redis, version: 1.0.0, sourceRef: {kind: HelmRepository, name: a}}}, \
         values: {env: {KAFKA_BROKERS: 'kafka-0:9092,kafka-1:9092'}}",
    );
    let survey = survey(&[("a.yaml", &old)], &[("a.yaml", &old.replace("1.0.0", "2.0.0"))]);
    assert!(survey.gaps.len() == 1 && unreviewed(&survey).is_empty());
}

#[test]
fn a_cluster_of_another_environment_is_context_unless_there_is_a_choice() {
    let context_count = |before: Files<'_>| {
        let survey = survey(before, &[("topics/a.yaml", CHANGED)]);
        survey.environments.last().unwrap().context.len()
    };
    let all = [("topics/a.yaml", TOPIC), ("eu/a.yaml", CLUSTER), ("asia/a.yaml", CLUSTER)];

    assert_eq!(context_count(&all[..2]), 1);
    assert_eq!(context_count(&all), 0);
}
