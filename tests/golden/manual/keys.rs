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
        "aggregator/query/src/access",
        "aggregator/connectors/src/clickhouse",
        "common/src",
    ];
    let mut page = "# Configuration keys\n\nEvery key of a node's and a sensor's TOML file. Sizes are given in bytes. \
        [Configuration](../administer/configuration.md) explains the files and their environment variables. This page is generated from the code.\n".to_owned();
    for (title, roots) in
        [("Node", &node[..]), ("Sensor", &["sensor/src/config", "sensor/src", "common/src"])]
    {
        let mut rows = Vec::new();
        keys(&sources(roots), "File", "", &mut rows);
        page += &format!("\n## {title}\n{}", table(&["Key", "Default", "Meaning"], rows));
    }
    check("configuration-keys", &page);
}
