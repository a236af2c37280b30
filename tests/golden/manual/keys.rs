//! The page of configuration keys: the fields of the structs that read the files, with their doc comments.

use super::{check, path, table};

/// The files under some folders, in their order. The first struct of a name counts.
fn sources(roots: &[&str]) -> Vec<String> {
    fn walk(path: &std::path::Path, found: &mut Vec<String>) {
        match std::fs::read_dir(path) {
            Ok(entries) => {
                let paths: std::collections::BTreeSet<_> =
                    entries.map(|entry| entry.unwrap().path()).collect();
                paths.iter().for_each(|path| walk(path, found));
            }
            Err(_) => found.push(std::fs::read_to_string(path).unwrap()),
        }
    }
    let mut found = Vec::new();
    roots.iter().for_each(|root| walk(&path(root), &mut found));
    found
}

/// The lines of a struct that can be deserialised.
fn body<'a>(sources: &'a [String], name: &str) -> Option<&'a str> {
    sources.iter().find_map(|text| {
        let (before, after) = text.split_once(&format!("struct {name} {{\n"))?;
        before.rsplit("\n\n").next()?.contains("Deserialize").then(|| after.split("\n}").next())?
    })
}

fn keys(sources: &[String], name: &str, prefix: &str, rows: &mut Vec<Vec<String>>) {
    let mut comment = Vec::new();
    for line in
        body(sources, name).unwrap().lines().map(str::trim).filter(|line| !line.starts_with("#["))
    {
        if let Some(words) = line.strip_prefix("/// ") {
            comment.push(words);
            continue;
        }
        let (field, kind) = line.split_once(": ").unwrap_or_else(|| panic!("{name}: {line}"));
        let key = format!("{prefix}{}", field.rsplit([' ', '#']).next().unwrap());
        // A `[[source]]` is read as a `Table` first.
        let kind = if kind == "Vec<Entry>," {
            "Table"
        } else {
            kind.trim_end_matches([',', '>']).rsplit('<').next().unwrap()
        };
        let (text, is_section) =
            (std::mem::take(&mut comment).join(" "), body(sources, kind).is_some());
        assert!(is_section || !text.is_empty(), "{key} needs a doc comment");
        if !text.is_empty() {
            let (meaning, default) = text.rsplit_once("Default: ").unwrap_or((&text, ""));
            let (meaning, default) = meaning
                .strip_suffix(" Required.")
                .map_or((meaning, default), |meaning| (meaning, "required"));
            rows.push(vec![
                format!("`{key}`"),
                default.trim_end_matches('.').to_owned(),
                meaning.trim().to_owned(),
            ]);
        }
        if is_section {
            keys(sources, kind, &format!("{key}."), rows);
        }
    }
}

#[test]
fn the_configuration_keys_are_current() {
    let node = [
        "aggregator/node/src/config",
        "aggregator/node/src/config.rs",
        "aggregator/api/src/tls.rs",
        "aggregator/query/src/access",
        "aggregator/connectors/src/clickhouse",
        "common/src",
    ];
    let mut page = "# Configuration keys\n\nEvery key of a node's and a sensor's TOML file. Sizes are given in bytes. \
        [Configuration](../administer/configuration.md) explains the files and their environment variables. This page is generated from the code.\n".to_owned();
    for (title, roots) in [
        ("Node", &node[..]),
        ("Sensor", &["sensor/src/config.rs", "sensor/src/config", "sensor/src", "common/src"]),
    ] {
        let mut rows = Vec::new();
        keys(&sources(roots), "Config", "", &mut rows);
        page += &format!("\n## {title}\n{}", table(&["Key", "Default", "Meaning"], rows));
    }
    check("configuration-keys", &page);
}

/// A default of the page as `config show` prints it, unless it is described in words.
fn literal(default: &str) -> Option<String> {
    let bytes =
        |unit: &str, shift: u8| Some(default.strip_suffix(unit)?.parse::<u64>().ok()? << shift);
    let size = bytes(" GiB", 30).or_else(|| bytes(" MiB", 20)).map(|bytes| bytes.to_string());
    let code = default.strip_prefix('`').and_then(|rest| rest.strip_suffix('`'));
    size.or_else(|| code.filter(|code| !code.contains('`')).map(str::to_owned))
}

#[test]
fn config_show_prints_every_documented_default() {
    let endpoint = "listen = '127.0.0.1:0'\nadvertise = 'a:1'";
    let node = format!(
        "[node]\nname = 'n'\ndata = '/data'\n[ingest]\n{endpoint}\n[raft]\n{endpoint}\n\
        [http.oidc]\nissuer = 'https://login.example'\naudience = 'a'\n[history.clickhouse]\nurl = 'http://db.example'"
    );
    let page = super::read("docs/reference/configuration-keys.md");
    let (node_keys, sensor_keys) = page.split_once("## Sensor").unwrap();
    for (role, file, keys) in
        [("node", &*node, node_keys), ("sensor", "user = 'nobody'", sensor_keys)]
    {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("config.toml");
        std::fs::write(&path, file).unwrap();
        let show = |flags: &[&str]| {
            let mut command = std::process::Command::new(env!("CARGO_BIN_EXE_wardmesh-under-test"));
            command.args([role, "config", "show", "--origin", "--config"]).arg(&path).args(flags);
            let output = command.output().unwrap();
            assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
            String::from_utf8(output.stdout).unwrap()
        };
        let set = show(&[]);
        let all = show(&["--defaults"]);
        let not_default = all.lines().filter(|line| !line.ends_with("(default)"));
        assert_eq!(Vec::from_iter(not_default), Vec::from_iter(set.lines()));
        let all = all.replace(['"', '[', ']'], "");
        let rows = keys.lines().filter_map(|line| line.strip_prefix("| `")?.split_once("` | "));
        let rows = rows.filter(|(key, _)| !key.starts_with("source."));
        let documented = rows.filter_map(|(key, rest)| {
            Some(format!("{key} = {}  (default)", literal(rest.split(" | ").next()?)?))
        });
        let documented: Vec<_> = documented.collect();
        assert!(documented.len() > 12, "{documented:?}");
        for line in documented {
            assert!(all.lines().any(|own| own == line), "{role} lacks {line}:\n{all}");
        }
    }
}
