use super::*;

fn read<T>(text: &str, what: impl Fn(&Properties) -> Result<T, ConfigError>) -> Result<T, String> {
    what(&crate::properties::parse(text.as_bytes()).unwrap()).map_err(|error| error.to_string())
}

#[test]
fn node_ids() {
    for text in ["node.id=7", "broker.id : 7 ", "node.id=+07\nbroker.id=7"] {
        assert_eq!(read(text, node_id), Ok(NodeId(7)), "{text}");
    }
    for (text, expected) in [
        ("", "node.id is missing"),
        ("node.id=\nbroker.id=1", "line 1: invalid value '' for node.id: not a number of type INT"),
        ("node.id=1\nbroker.id=2", "line 2: broker.id=2 differs from node.id=1"),
        ("node.id=-1", "line 1: node.id must be at least 0"),
    ] {
        assert_eq!(read(text, node_id).unwrap_err(), expected);
    }
}

#[test]
fn process_roles() {
    assert_eq!(read("process.roles=controller , broker,broker", roles), Ok(Roles::Combined));
    assert_eq!(read("process.roles=broker", roles), Ok(Roles::Broker));
    assert_eq!(read("process.roles=controller", roles), Ok(Roles::Controller));
    assert_eq!(
        read("process.roles=Broker", roles).unwrap_err(),
        "line 1: process.roles has the unknown role 'Broker'; it must be broker, controller, or both"
    );
}

#[test]
fn directories() {
    for (text, all, has_dedicated_metadata_dir) in [
        ("", &["/tmp/kafka-logs"][..], false),
        ("log.dir=/a, /b", &["/a", "/b"], false),
        ("log.dir=/a\nlog.dirs=/c,/b,/c/,\nmetadata.log.dir=", &["/c", "/b"], false),
        ("log.dirs=/a,/b,/c\nmetadata.log.dir=/c/", &["/c", "/a", "/b"], false),
        ("log.dirs=/a\nmetadata.log.dir=/m", &["/m", "/a"], true),
    ] {
        let expected =
            Directories { all: all.iter().map(PathBuf::from).collect(), has_dedicated_metadata_dir };
        assert_eq!(read(text, Directories::read), Ok(expected), "{text}");
    }
    for (text, expected) in [
        ("log.dirs=\nlog.dir=/a", "line 1: log.dirs names no directory"),
        ("log.dirs=/a/b,/a-2,/a", "line 1: log.dirs names /a and /a/b; log directories must not be nested"),
    ] {
        assert_eq!(read(text, Directories::read).unwrap_err(), expected);
    }
}

#[test]
fn a_directory_that_kafka_formatted_under_its_own_spelling_is_found() {
    let formatted = ["/Ã¼/meta.properties", "/Ã¶/meta.properties", "/ö/meta.properties"].map(Path::new);
    let directories = read("log.dirs=/ü,/ö,/ä,/a", Directories::read).unwrap();
    let found = directories.find_kafkas_spelling(|file| formatted.contains(&file));
    assert_eq!(found.all, ["/Ã¼", "/ö", "/ä", "/a"].map(Path::new));
}
