//! Grants, listeners, ACLs and users.

use api::KafkaUserStatus;
use api::kafka_mirror_link::RecopyStatus;
use api::mirror_worker::TopicState;

use super::*;
use crate::kinds::links::scope::Names;
use crate::kinds::users::ManagedUser;

fn grant(prefixes: &str, access: &str) -> String {
    format!("mirrorNamespaces: [{{namespace: dr, prefixes: [{prefixes}], access: [{access}]}}]")
}

/// Each rule as `Type name[*] [operations]`.
fn lines(access: Result<Access, Verdict>) -> Vec<String> {
    let rules = access.unwrap().user.unwrap().authorization.unwrap().acls;
    let line = |rule: &api::AclRule| {
        let star = if rule.resource.pattern_type == api::AclPatternType::Prefix { "…" } else { "" };
        format!(
            "{:?} {}{star} {:?}",
            rule.resource.kind,
            rule.resource.name.as_deref().unwrap_or("-"),
            rule.operations
        )
    };
    rules.iter().map(line).collect()
}

fn with(operation: &str, lines: Vec<String>) -> Vec<String> {
    lines.into_iter().filter(|line| line.contains(operation)).collect()
}

#[test]
fn an_acl_covers_all_that_a_regular_expression_matches() {
    let prefix = |text: &str| Names::Prefix(text.to_owned());
    for (regex, names) in [
        ("orders", Names::Literal("orders".to_owned())),
        (r"^shop\.orders$", Names::Literal("shop.orders".to_owned())),
        (r"shop[.].*", prefix("shop.")),
        ("shop.orders", prefix("shop")),
        ("orders?", prefix("order")),
        (r"a\.{0,1}b", prefix("a")),
        ("orders|payments", prefix("")),
        ("(?i)orders", prefix("")),
        (r"a\d", prefix("a")),
        ("aé", prefix("a")),
        (".*", prefix("")),
        ("^$", prefix("")),
    ] {
        assert_eq!(Names::from_regex(regex), names, "{regex}");
    }
}

#[test]
fn a_link_gets_only_the_rights_that_its_filters_need() {
    let link = link(r"topics: {include: ['shop\..*', 'shop\.orders', audit]}, groups: {include: [web]}");
    let source = [
        "Topic shop.… [Read, DescribeConfigs]",
        "Topic audit [Read, DescribeConfigs]",
        "Group web [Describe, DescribeConfigs]",
        "Topic _schemas [Describe]",
        "Topic __ottla-origins.… [Read]",
        "Cluster - [Describe]",
    ];
    assert_eq!(lines(access(&link, Side::Source, SCRAM, ACLS)), source);

    let target = [
        "Topic shop.… [Create, Read, Write, DescribeConfigs, AlterConfigs, Alter]",
        "Topic audit [Create, Read, Write, DescribeConfigs, AlterConfigs, Alter]",
        "Group web [Read, Delete, AlterConfigs]",
        "Topic __ottla-mirror.dr.copy [Create, Read, Write]",
        "Group __ottla-mirror.dr.copy [Read]",
        "Topic __ottla-origins.… [Read]",
        "Cluster - [Describe]",
    ];
    assert_eq!(lines(access(&link, Side::Target, SCRAM, ACLS)), target);
}

#[test]
fn only_a_link_with_exactly_once_gets_its_transactional_ids_and_the_field() {
    for (value, expected) in [(true, &["TransactionalId __ottla-mirror.dr.copy/… [Write]"][..]), (false, &[])]
    {
        let link = link(&format!("mode: MirrorMaker2, mirrorMaker2: {{exactlyOnce: {value}}}"));
        let ids = |side| with("TransactionalId", lines(access(&link, side, SCRAM, ACLS)));
        assert_eq!(ids(Side::Target), expected);
        assert!(ids(Side::Source).is_empty());
        let file = serde_json::to_string(&link.unconnected_config()).unwrap();
        assert_eq!(file.contains("exactlyOnce"), value, "{file}");
    }
}

#[test]
fn the_source_can_be_altered_only_while_something_is_to_be_promoted() {
    let alters = |fields: &str, cluster: &str| {
        with("Alter", lines(access(&link(fields), Side::Source, SCRAM, cluster)))
    };
    assert_eq!(alters("state: Promoted", ACLS), ["Topic * [Alter]"]);
    let one = "topics: {overrides: [{name: a, state: Promoted}, {name: b, state: FailedOver}]}";
    assert_eq!(alters(one, ACLS), ["Topic a [Alter]"]);
    let (facts, grants) = cluster(SCRAM, ACLS);
    let stored = [("a".to_owned(), TopicState::Promoted)].into();
    assert!(with("Alter", lines(link(one).access(Side::Source, &facts, &grants, Some(&stored)))).is_empty());

    let promoted = format!("{FOREIGN}, state: Promoted");
    assert!(alters(&promoted, &format!("{ACLS}, {}", grant("shop.", "Read"))).is_empty());
    assert_eq!(
        alters(&promoted, &format!("{ACLS}, {}", grant("shop.", "Read, Fence"))),
        ["Topic shop.… [Alter]"]
    );
}

#[test]
fn only_an_approval_allows_deletion_and_only_within_the_grant() {
    let mut link = link("target: {cluster: standby, clusterNamespace: prod}");
    let topics = [("shop.orders".to_owned(), 3), ("salaries".to_owned(), 0)].into();
    link.status.recopy =
        Some(RecopyStatus { approval: "abc".to_owned(), records_lost: 3, topics, ranges: Vec::new() });
    let cluster = format!("{ACLS}, {}", grant("shop.", "Write"));
    for (request, expected) in
        [(None, &[][..]), (Some("old"), &[]), (Some("abc"), &["Topic shop.orders [Delete]"])]
    {
        link.request = request.map(str::to_owned);
        assert_eq!(with("[Delete]", lines(access(&link, Side::Target, SCRAM, &cluster))), expected);
    }
}

#[test]
fn another_namespace_needs_a_grant_and_stays_within_it() {
    let reason = |link: &ManagedLink, side, fields: &str| {
        access(link, side, OPEN, fields).unwrap_err().reason.as_str()
    };
    let reader = link(&format!(r"{FOREIGN}, topics: {{include: ['s.*', salaries, 'shop\.eu\..*']}}"));
    assert_eq!(reason(&reader, Side::Source, ""), "NotGranted");
    assert_eq!(reason(&reader, Side::Source, &grant("shop.", "Write, Fence")), "NotGranted");
    assert_eq!(reason(&reader, Side::Source, &grant("shop.", "Read").replace("dr", "other")), "NotGranted");
    let writer = link("target: {cluster: standby, clusterNamespace: prod}");
    assert_eq!(reason(&writer, Side::Target, &grant("shop.", "Read")), "NotGranted");
    let syncing = link(&format!("{FOREIGN}, acls: {{sync: true}}"));
    assert_eq!(reason(&syncing, Side::Source, &grant("''", "Read, Write, Fence")), "NotGranted");

    let granted = [
        "Topic shop.… [Read, DescribeConfigs]",
        "Group cart.… [Describe, DescribeConfigs]",
        "Group shop.… [Describe, DescribeConfigs]",
        "Topic __ottla-origins.… [Read]",
    ];
    let fields = format!("{ACLS}, {}", grant("shop., cart.", "Read"));
    assert_eq!(lines(access(&reader, Side::Source, SCRAM, &fields)), granted);
    // Without authorization, the workers' file is the limit.
    let open = access(&reader, Side::Source, OPEN, &grant("shop.", "Read")).unwrap();
    let endpoint = open.connection(None).unwrap().endpoint;
    assert_eq!(
        (open.user, endpoint.prefixes, endpoint.fence),
        (None, Some(vec!["shop.".to_owned()]), Some(false))
    );
}

#[test]
fn the_topics_of_mirror_maker_need_the_grant_too() {
    let target = "mode: MirrorMaker2, target: {cluster: standby, clusterNamespace: prod}";
    let refusal = access(&link(target), Side::Target, OPEN, &grant("main.", "Write")).unwrap_err();
    assert!(refusal.message.contains("mm2-offset-syncs.main.internal, heartbeats,"), "{refusal:?}");

    let enough = grant("main., heartbeats, mm2-offset-syncs.main.", "Write");
    assert!(access(&link(target), Side::Target, OPEN, &enough).is_ok());
    let taking = link(&format!("{target}, mirrorMaker2: {{takeOver: {{offsetsTopic: salaries}}}}"));
    assert_eq!(access(&taking, Side::Target, OPEN, &enough).unwrap_err().reason.as_str(), "NotGranted");

    let syncs = link(&format!("mode: MirrorMaker2, {FOREIGN}, mirrorMaker2: {{offsetSyncs: Source}}"));
    assert_eq!(
        access(&syncs, Side::Source, OPEN, &grant("''", "Read")).unwrap_err().reason.as_str(),
        "NotGranted"
    );
    assert!(access(&syncs, Side::Source, OPEN, &grant("''", "Read, Write")).is_ok());
}

#[test]
fn the_workers_use_the_best_listener_that_they_can() {
    const OAUTH: &str = "{name: oauth, port: 3, type: internal, tls: true, authentication: {type: oauth}}";
    const MUTUAL: &str = "{name: mutual, port: 4, type: nodeport, tls: true, authentication: {type: tls}}";
    for (listeners, fields, expected) in [
        (format!("{OPEN}, {SCRAM}"), "", Ok("scram")),
        (format!("{OPEN}, {MUTUAL}"), "", Ok("open")),
        (format!("{OPEN}, {OAUTH}, {MUTUAL}"), ACLS, Ok("mutual")),
        (OPEN.to_owned(), "authorization: {type: simple, enforce: false}", Ok("open")),
        (format!("{OPEN}, {OAUTH}"), ACLS, Err("NoListener")),
    ] {
        let found = access(&link(""), Side::Source, &listeners, fields);
        let found = found
            .as_ref()
            .map(|access| access.listener.spec.name.as_str())
            .map_err(|verdict| verdict.reason.as_str());
        assert_eq!(found, expected, "{listeners}");
    }

    let mutual = access(&link(""), Side::Target, MUTUAL, "").unwrap();
    assert_eq!(mutual.user.as_ref().unwrap().authorization, None);
    assert_eq!(mutual.connection(None), None);

    let connection =
        mutual.connection(Some(&secret("stringData: {user.crt: C, user.key: K, user.p12: P}"))).unwrap();
    let files = ["target.cluster.ca", "target.cluster.certificate", "target.cluster.key"];
    assert_eq!(connection.files.keys().collect::<Vec<_>>(), files);
}

#[test]
fn a_user_is_replaced_or_deleted_but_never_taken_from_another_owner() {
    let link = link(FOREIGN);
    let spec = access(&link, Side::Source, SCRAM, &grant("shop.", "Read")).unwrap().user.unwrap();
    let step = |desired, live| link.user_step(UID, Side::Source, desired, live);
    let UserStep::Apply(user) = step(Some(&spec), None) else { panic!("no user") };
    assert_eq!(user.to_json()["metadata"]["namespace"], "prod");
    assert_eq!(step(Some(&spec), Some(&user)), UserStep::Apply(user.clone()));
    assert_eq!(step(None, Some(&user)), UserStep::Delete);

    let moved = api::KafkaUserSpec { cluster: "other".to_owned(), ..spec.clone() };
    assert_eq!(step(Some(&moved), Some(&user)), UserStep::Delete);
    let mut foreign = user.to_json();
    foreign["metadata"]["labels"] = json!({});

    let foreign = LinkUser::from_json(&foreign);
    assert!(matches!(step(Some(&spec), Some(&foreign)), UserStep::Conflict(_)));
    assert_eq!(step(None, Some(&foreign)), UserStep::Skip);
}

#[test]
fn no_other_user_can_have_the_principal_of_a_link() {
    let principal = format!("ottla-mirror-{UID}-source");
    let denial = |namespace: &str, name: &str, fields: &str, cluster_fields: &str| {
        let spec = format!("{{cluster: main, clusterNamespace: prod, userName: '{principal}', {fields}}}");
        let user = ManagedUser {
            namespace: namespace.to_owned(),
            name: name.to_owned(),
            created_at: 0,
            generation: 1,
            is_deleting: false,
            has_finalizer: false,
            request: None,
            spec: api::from_yaml(&spec).unwrap(),
            status: KafkaUserStatus::default(),
        };
        user.denial(&cluster(SCRAM, cluster_fields).1).map(|verdict| verdict.reason.as_str())
    };

    let own = link(FOREIGN).user_name(UID, Side::Source);
    let granted = grant("shop.", "Read");
    assert_eq!(denial("prod", &own, "", &granted), None);
    assert_eq!(denial("prod", &own, "", ""), Some("NotGranted"));
    assert_eq!(denial("prod", "other", "adopt: true", &granted), Some("ReservedName"));
    assert_eq!(denial("prod", "other", "authentication: {type: tls}", &granted), Some("ReservedName"));

    let tenant = format!("{granted}, userNamespaces: [{{namespace: dr, prefixes: [ottla-]}}]");
    assert_eq!(denial("dr", &own, "", &tenant), Some("ReservedName"));
}

#[test]
fn a_reverted_promotion_keeps_the_right_to_lift_its_fence() {
    let (facts, grants) = cluster(SCRAM, ACLS);
    let alters = |link: &ManagedLink, state: Option<TopicState>| {
        let stored: Option<Stored> = state.map(|state| [("a".to_owned(), state)].into());
        with("Alter", lines(link.access(Side::Source, &facts, &grants, stored.as_ref())))
    };
    let mut link = link("");
    assert_eq!(alters(&link, Some(TopicState::Promoting)), ["Topic a [Alter]"]);
    assert!(alters(&link, None).is_empty());
    link.status.topics_by_state.insert("Promoting".to_owned(), 1);
    assert_eq!(alters(&link, None), ["Topic * [Alter]"]);
    assert!(alters(&link, Some(TopicState::Mirroring)).is_empty());
}

#[test]
fn the_rights_to_translate_offsets_back_stay_within_the_grant() {
    let optional = |fields: &str, side, cluster: &str| {
        let link = link(&format!("mode: MirrorMaker2, topics: {{include: [orders]}}, {fields}"));
        let mut lines = with("Topic", lines(access(&link, side, SCRAM, &format!("{ACLS}, {cluster}"))));
        lines.retain(|line| !line.contains(", ") && !line.contains("__ottla"));
        lines
    };

    let source = [
        "Topic standby.orders [Describe]",
        "Topic mm2-offset-syncs.standby.internal [Read]",
        "Topic standby.checkpoints.internal [Read]",
    ];
    assert_eq!(optional("", Side::Source, ""), source);
    assert_eq!(
        optional("mirrorMaker2: {offsetSyncs: Source}", Side::Target, ""),
        ["Topic mm2-offset-syncs.main.internal [Read]", "Topic orders [Read]"]
    );
    assert!(optional(FOREIGN, Side::Source, &grant("orders", "Read")).is_empty());

    let target = "target: {cluster: standby, clusterNamespace: prod}";
    let prefixes = "main., heartbeats, mm2-offset-syncs.main., orders";
    assert!(optional(target, Side::Target, &grant(prefixes, "Write")).is_empty());
    assert_eq!(optional(target, Side::Target, &grant(prefixes, "Read, Write")), ["Topic orders [Read]"]);
}

#[test]
fn accepting_warnings_reaches_the_workers_and_allows_no_deletion() {
    let link = ManagedLink { request: Some("accept-1798556400000".to_owned()), ..link("") };
    let config = link.worker_config(Endpoint::default(), Endpoint::default()).unwrap();
    assert_eq!(config.approval, link.request);
    assert!(with("[Delete]", lines(access(&link, Side::Target, SCRAM, ACLS))).is_empty());
}
