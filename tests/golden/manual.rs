//! Generates the manual's reference pages from the code, and checks that the committed ones are current.
//! `WARDMESH_WRITE_GOLDEN=1` writes them. `cli/src/help/reference.rs` generates the page of commands.

mod keys;
mod limits;

use std::fmt::Write;
use std::path::PathBuf;

use serde_json::Value;
use wardmesh_common::wording::{label, rule_name};

fn path(relative: &str) -> PathBuf {
    PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("..").join(relative)
}

fn read(relative: &str) -> String {
    std::fs::read_to_string(path(relative)).unwrap_or_else(|cause| panic!("{relative}: {cause}"))
}

fn check(name: &str, page: &str) {
    let file = path(&format!("docs/reference/{name}.md"));
    if std::env::var_os("WARDMESH_WRITE_GOLDEN").is_some() {
        std::fs::write(&file, page).unwrap();
    }
    let is_current = std::fs::read_to_string(&file).is_ok_and(|known| known == page);
    assert!(is_current, "docs/reference/{name}.md is outdated: run with WARDMESH_WRITE_GOLDEN=1");
}

fn table(headings: &[&str], rows: impl IntoIterator<Item = Vec<String>>) -> String {
    let line = |cells: Vec<String>| {
        format!(
            "| {} |\n",
            Vec::from_iter(cells.iter().map(|cell| cell.replace('|', "\\|"))).join(" | ")
        )
    };
    let head = line(headings.iter().map(|one| (*one).to_owned()).collect());
    format!(
        "\n{head}|{}\n{}",
        "---|".repeat(headings.len()),
        rows.into_iter().map(line).collect::<String>()
    )
}

fn text(value: &Value) -> String {
    match value {
        Value::Array(items) => Vec::from_iter(items.iter().map(text)).join(" "),
        other => other.as_str().unwrap_or_default().to_owned(),
    }
}

#[test]
fn the_rules_are_current() {
    let guides = crate::network::guides();
    let mut page = "# Detection rules\n\nEvery finding has one of these rules. Filters, exceptions and notifications use its identifier. \
        The console has the full response guide for each under **Help → Response guides**, and `wardmesh guides` prints it. \
        [Detection](detection.md) explains how a finding gets its severity. This page is generated from the guides.\n".to_owned();
    let mut listed = 0;
    for (topic, title) in
        [("attack", "Attacks"), ("device", "Devices"), ("platform", "Wardmesh itself")]
    {
        let rows =
            guides.iter().filter(|guide| guide["topic"] == topic).inspect(|_| listed += 1).map(
                |guide| {
                    let rule = text(&guide["rule"]);
                    vec![
                        format!("{} (`{rule}`)", rule_name(&rule)),
                        text(&guide["what"]),
                        text(&guide["false_positives"]),
                        text(&guide["attack"]),
                    ]
                },
            );
        write!(
            page,
            "\n## {title}\n{}",
            table(&["Rule", "Raised when", "Harmless causes", "MITRE ATT&CK"], rows)
        )
        .unwrap();
    }
    assert_eq!(listed, guides.len());
    check("rules", &page);
}

#[test]
fn the_classes_are_current() {
    let file: toml::Table = read("aggregator/knowledge/classes.toml").parse().unwrap();
    let classes = file["class"].as_table().unwrap();
    let parent = |name: &&str| classes[*name].get("parent").and_then(toml::Value::as_str);
    let inherited = |name: &str, key: &str| {
        let own = classes.keys().map(String::as_str).find(|known| *known == name);
        std::iter::successors(own, parent).find_map(|one| classes[one].get(key)).cloned()
    };
    let mut page = "# Device classes\n\nEach device has at most one class, which filters, policies and labels name by its identifier. \
        Criticality, in per mille, weighs the [risk score](risk.md); the ratings are model-labelled. A policy for a life-support class needs two approvers. \
        A [knowledge pack](knowledge-packs.md) can add classes. This page is generated from the built-in pack.\n".to_owned();
    let mut listed = 0;
    for category in ["medical", "it", "network", "building", "personal"] {
        let own = classes
            .keys()
            .map(String::as_str)
            .filter(|name| inherited(name, "category") == Some(category.into()));
        let rows = own.inspect(|_| listed += 1).map(|name| {
            vec![
                format!("{} (`{name}`)", label(name)),
                parent(&name).map(label).unwrap_or_default(),
                inherited(name, "criticality")
                    .map_or_else(|| "600".to_owned(), |value| value.to_string()),
                if inherited(name, "life_support") == Some(true.into()) { "Yes" } else { "" }
                    .to_owned(),
            ]
        });
        write!(
            page,
            "\n## {}\n{}",
            label(category),
            table(&["Class", "Kind of", "Criticality", "Life support"], rows)
        )
        .unwrap();
    }
    assert_eq!(listed, classes.len());
    check("classes", &page);
}

#[test]
fn the_permissions_are_current() {
    let (access, api) = (
        read("aggregator/golden/access.txt"),
        serde_json::from_str::<Value>(&read("aggregator/openapi.json")).unwrap(),
    );
    let mut lines = access.lines().map(|line| Vec::from_iter(line.split_whitespace()));
    let (callers, mut areas) =
        (lines.next().unwrap(), std::collections::BTreeMap::<_, Vec<_>>::new());
    for line in lines {
        let ([method, route], cells) = line.split_first_chunk().unwrap();
        let may =
            |name: &str| cells[callers.iter().position(|caller| *caller == name).unwrap()] == "may";
        let all = callers.iter().take_while(|name| !name.contains('@'));
        let roles: Vec<_> = all.clone().filter(|name| may(name)).copied().collect();
        let scope = match (may("admin@site"), may("admin@tenant")) {
            (true, _) => "",
            (false, true) => "All sites",
            (false, false) => "The cluster",
        };
        let operation = &api["paths"][*route][*method];
        areas.entry(label(&text(&operation["tags"][0]))).or_default().push(vec![
            text(&operation["summary"]),
            if roles.len() == all.count() { "Every role".to_owned() } else { roles.join(", ") },
            scope.to_owned(),
            format!("`{} {}`", method.to_uppercase(), route.trim_start_matches("/api/v1")),
        ]);
    }
    let mut page = "# Permissions\n\nThe roles that may perform each operation, in the console, the CLI and the API alike. \
        \"All sites\" marks one that a caller limited to some sites cannot perform, and \"The cluster\" one that also needs the default tenant. \
        [Access](../administer/access.md) explains roles and site scope. This page is generated by calling each route with each role.\n".to_owned();
    for (area, rows) in areas {
        write!(
            page,
            "\n## {area}\n{}",
            table(&["Operation", "Roles", "Scope needed", "Route"], rows)
        )
        .unwrap();
    }
    check("permissions", &page);
}

#[test]
fn the_fields_are_current() {
    let mut page = "# Fields\n\nEach field of a list is a [filter](filters.md), a column, a sort key and a grouping. Its type decides which [values](filters.md#values) it takes. \
        A field of the type `device` also has every field of devices, as in `server.class`. This page is generated from `GET /lists`.\n".to_owned();
    for kind in crate::network::lists() {
        let rows = kind["fields"].as_array().unwrap().iter().map(|field| {
            vec![
                format!("`{}`", text(&field["name"])),
                text(&field["label"]),
                text(&field["type"]),
                text(&field["choices"]).replace(' ', ", "),
            ]
        });
        let defaults = ["filter", "sort", "columns"]
            .into_iter()
            .filter(|name| kind[name] != "")
            .map(|name| format!("{name} `{}`", text(&kind[name])));
        let fields = table(&["Field", "Heading", "Type", "Values"], rows);
        write!(
            page,
            "\n## {}\n\nDefaults: {}.\n{fields}",
            label(&text(&kind["name"])),
            Vec::from_iter(defaults).join(", ")
        )
        .unwrap();
    }
    check("fields", &page);
}
