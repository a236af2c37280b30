//! Generates the manual's reference pages from the code, and checks that the committed ones are current.
//! `WARDMESH_WRITE_GOLDEN=1` writes them.

mod keys;
mod limits;

use std::collections::BTreeMap;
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

/// Groups of tasks that need the same roles, each with one of its routes.
const TASKS: [(&str, &str); 12] = [
    ("Read devices, findings, exposures and reports", "get /api/v1/devices"),
    (
        "Triage findings, record decisions about exposures, manage work, and propose patches and blocks",
        "post /api/v1/findings/triage",
    ),
    (
        "Label and merge devices, and import equipment lists, SBOMs and scans",
        "post /api/v1/devices/labels",
    ),
    ("Define networks, and import leases and switch ports", "post /api/v1/networks"),
    (
        "Write policies and device groups, and confirm that rules are loaded",
        "put /api/v1/policies/{name}",
    ),
    ("Approve or withdraw a policy", "post /api/v1/policies/{name}/approve"),
    ("Manage sites, sensors, feeds, backups and nodes", "post /api/v1/sites"),
    ("See the state of connectors", "get /api/v1/connectors"),
    ("See the settings of access and notifications", "get /api/v1/sinks"),
    ("Read the audit log and the list of people", "get /api/v1/audit"),
    ("Add connectors and notifications, and set up the server", "post /api/v1/sinks"),
    ("Manage people and API tokens", "post /api/v1/people"),
];

#[test]
fn the_permissions_are_current() {
    let access = read("aggregator/golden/access.txt");
    let mut lines = access.lines().map(|line| Vec::from_iter(line.split_whitespace()));
    let callers = lines.next().unwrap();
    let roles = Vec::from_iter(callers.into_iter().take_while(|name| !name.contains('@')));
    let routes: BTreeMap<_, _> =
        lines.map(|line| (line[..2].join(" "), line[2..][..roles.len()].to_vec())).collect();
    for (route, cells) in &routes {
        assert!(
            TASKS.iter().any(|(_, own)| routes[*own] == *cells),
            "no task has the roles of {route}"
        );
    }
    let rows = TASKS.map(|(task, route)| {
        let marks = routes[route].iter().map(|cell| if *cell == "may" { "Yes" } else { "" });
        [task].into_iter().chain(marks).map(str::to_owned).collect()
    });
    let page = format!(
        "# Permissions\n\nThe roles that may do each task, in the console, the CLI and the API alike. This table is generated by calling the API with each role.\n{}\n\
         A task that concerns all sites, such as an import or writing a policy, is refused to a person who is limited to some sites. Nodes and backups also need the default tenant. \
         The [API's description](api.md) has the roles and the scope of each route, and [Access](../administer/access.md) explains how to grant them.\n",
        table(&[&["Task"], &roles[..]].concat(), rows)
    );
    check("permissions", &page);
}

#[test]
fn the_fields_are_current() {
    let mut page = "# Fields\n\nEach field of a list is a [filter](filters.md), a column, a sort key and a grouping. Its type decides which [values](filters.md#values) it takes. \
        A field of the type `device` also has every field of devices, as in `server.class`. This page is generated from `GET /lists`.\n".to_owned();
    for kind in crate::network::lists() {
        let rows = kind["fields"]
            .as_array()
            .unwrap()
            .iter()
            .filter(|field| field["superseded"] != true)
            .map(|field| {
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
            "\n## `{}`\n\nDefaults: {}.\n{fields}",
            text(&kind["name"]),
            Vec::from_iter(defaults).join(", ")
        )
        .unwrap();
    }
    check("fields", &page);
}
