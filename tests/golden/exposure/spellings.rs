//! Each product of CISA's medical advisories, typed as registers do. The spellings are seeded.

use std::collections::{BTreeMap, BTreeSet};

use sha2::{Digest, Sha256};
use wardmesh_cli::commands::vulnerabilities::advisories::files::documents;

use super::*;
use crate::inspected::say;

const SEED: u8 = 1;

/// The models of one list, so that a debug build answers well within the time limit of a request.
const LIST_LENGTH: usize = 100;

/// Words that registers shorten or leave out, and what remains.
const SHORT: [(&str, &str); 9] = [
    (" System", " Sys"),
    (" Systems", ""),
    (" Software", " SW"),
    (" Monitor", " Mon."),
    (" Monitors", ""),
    (" Workstation", " WS"),
    (" Ventilator", " Vent"),
    (" Manager", " Mgr"),
    (" Model", ""),
];

/// The advisories of each manufacturer and product name.
type Products = BTreeMap<(String, String), BTreeSet<String>>;

fn collect(branch: &Value, vendor: &str, id: &str, all: &mut Products) {
    let name = text(&branch["name"]).trim();
    if branch["category"] == "product_name" {
        all.entry((vendor.to_owned(), name.to_owned())).or_default().insert(id.to_owned());
    }
    let vendor = if branch["category"] == "vendor" { name } else { vendor };
    branch["branches"]
        .as_array()
        .into_iter()
        .flatten()
        .for_each(|one| collect(one, vendor, id, all));
}

/// The name without what an advisory adds in brackets or as an exception.
fn plain(name: &str) -> &str {
    let ends = [" (", ", not including"].into_iter().filter_map(|mark| name.find(mark));
    &name[..ends.min().unwrap_or(name.len())]
}

/// One member of a family such as `Paradigm 515/715 pumps`.
fn member(name: &str, choice: usize) -> String {
    let pick = |word: &str| {
        let members: Vec<_> = word.split('/').collect();
        let is_family = members.iter().all(|one| one.contains(|sign: char| sign.is_ascii_digit()));
        if is_family { members[choice % members.len()] } else { word }.to_owned()
    };
    name.split(' ').map(pick).collect::<Vec<_>>().join(" ")
}

/// The cells of the manufacturer and the model.
fn spell((vendor, name): &(String, String)) -> (String, String) {
    let dice = <[u8; 32]>::from(Sha256::digest(format!("{SEED} {vendor} {name}"))).map(usize::from);
    let initials = vendor.split_once('(').map(|(_, rest)| rest.trim_end_matches(')'));
    let short = initials.unwrap_or(vendor);
    let name = member(plain(name), dice[0]);
    let bare = name.strip_prefix(&format!("{short} ")).unwrap_or(&name);
    let model = match dice[1] % 5 {
        0 => bare.replacen(' ', "", 1),
        1 => bare.rsplit_once(' ').map_or(bare.to_owned(), |(start, end)| format!("{start}{end}")),
        2 => bare.replace(' ', "-"),
        3 => SHORT.iter().fold(format!("{bare} "), |name, (long, short)| {
            name.replace(&format!("{long} "), &format!("{short} "))
        }),
        _ => bare.to_owned(),
    };
    let (vendor, model) = match dice[2] % 6 {
        0 => (String::new(), format!("{short} {model}")),
        1 => (format!("{short} Inc."), model),
        2 => (short.to_owned(), format!("{short} {model}")),
        3 => (short.to_owned(), model),
        _ => (vendor.clone(), model),
    };
    if dice[3] % 3 == 0 { (vendor.to_uppercase(), model.to_uppercase()) } else { (vendor, model) }
}

/// The rows of a query for a unit of each model, each with the model's position.
fn ask(
    hospital: &Hospital,
    models: &[(String, String)],
    version: &str,
    query: &str,
) -> Vec<(usize, Value)> {
    let quoted = |cell: &str| format!("\"{}\"", cell.replace('"', "\"\""));
    let rows = models.iter().enumerate().map(|(at, (vendor, model))| {
        format!("T{at},{},{},{version}\n", quoted(vendor), quoted(model))
    });
    let mut all = Vec::new();
    for list in Vec::from_iter(rows).chunks(LIST_LENGTH) {
        hospital.list_equipment(format!(
            "Asset Tag,Manufacturer,Model,Software Version\n{}",
            list.concat()
        ));
        let rows = hospital.rows(&format!("{query}?limit=1000"));
        assert!(rows.len() < 1000);
        all.extend(
            rows.into_iter().map(|row| (text(&row["asset_tag"])[1..].parse().unwrap(), row)),
        );
    }
    all
}

#[test]
fn a_model_finds_its_advisory_or_is_not_checked() {
    let Some(folder) = shared("csaf", "icsma/2017/icsma-17-017-01.json") else { return };
    let (folder, mut products) = (folder.join("icsma"), Products::new());
    for path in documents(std::slice::from_ref(&folder)).unwrap() {
        let advisory: Value = serde_json::from_slice(&fs::read(path).unwrap()).unwrap();
        let id = text(&advisory["document"]["tracking"]["id"]).to_uppercase();
        collect(&advisory["product_tree"], "", &id, &mut products);
    }
    let (models, advisories): (Vec<_>, Vec<_>) =
        products.iter().map(|(one, ids)| (spell(one), ids)).unzip();
    let hospital = Hospital::new(None);
    hospital.import(&folder);
    let rows = ask(&hospital, &models, "", "exposures").into_iter();
    let own = rows.filter(|(at, row)| advisories[*at].contains(text(&row["advisory"])));
    let found: BTreeSet<_> = own.map(|(at, _)| at).collect();
    let missed = models.iter().enumerate().filter(|(at, _)| !found.contains(at));
    let mut doubtful: Vec<_> = missed.map(|(_, model)| model.clone()).collect();
    say(format!("{} of {} spellings find their advisory", found.len(), models.len()));
    assert!(found.len() * 100 >= models.len() * 95, "{doubtful:#?}");

    let vendors = BTreeSet::from_iter(products.keys().map(|(vendor, _)| vendor));
    let invented = ["Qwertzu 9000", "Zorvath Monitor", "XQ-77 Infusion System", "Blemo Software"];
    doubtful.extend(
        vendors.iter().flat_map(|vendor| invented.map(|name| ((*vendor).clone(), name.to_owned()))),
    );
    doubtful.push(("Smiths Medical".to_owned(), "Medfusion 4000".to_owned()));
    let units = ask(&hospital, &doubtful, "1.0", "risks").into_iter();
    let covered = units.filter(|(_, row)| row["risk"]["assessment"] != "not_checked");
    let covered: Vec<_> = covered.map(|(at, _)| doubtful[at].1.as_str()).collect();
    assert_eq!(covered, ["Medfusion 4000"]);
}
