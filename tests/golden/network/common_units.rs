//! The equipment that hospitals own most of, in a generated capture. The expected results are model-labelled.

use regex_automata::meta::Regex;
use regex_automata::util::syntax;

use super::cluster::Cluster;
use super::field::events;

/// A cell is a regular expression. `!` negates it, and `-` is not scored.
const CASES: &str = include_str!("../expected/common-units.tsv");

fn holds(cell: &str, shown: &str) -> bool {
    let syntax = syntax::Config::new().case_insensitive(true).unicode(false).utf8(false);
    let pattern = Regex::builder().syntax(syntax).build(cell.trim_start_matches('!')).unwrap();
    cell == "-" || pattern.is_match(shown) != cell.starts_with('!')
}

#[test]
fn each_unit_has_its_class_vendor_model_and_category() {
    let inventory = Cluster::of(&events("common-units")).inventory();
    let mut rows = CASES.lines().map(|line| line.split('\t').collect::<Vec<_>>());
    let members = rows.next().unwrap();
    let mut wrong = Vec::new();
    for cells in rows {
        let device = inventory.one("macs", cells[1]);
        for (member, cell) in members.iter().zip(&cells).skip(2) {
            let shown = device[*member].as_str().unwrap_or_default();
            if !holds(cell, shown) {
                wrong.push(format!("{}: {member} is '{shown}', expected {cell}", cells[0]));
            }
        }
    }
    assert!(wrong.is_empty(), "{wrong:#?}");
}
