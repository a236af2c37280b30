//! Documents are true in what a machine can check: links lead somewhere, the tests that
//! ARCHITECTURE.md names exist, and what it says of invariants is not a wish.

use std::collections::BTreeSet;
use std::path::Path;

use crate::source::{Source, places};

/// Links to files or headings that are not there.
pub(crate) fn link_faults(source: &Source, root: &Path) -> Vec<String> {
    if !source.path.ends_with(".md") {
        return Vec::new();
    }
    let folder = root.join(&source.path);
    let folder = folder.parent().unwrap_or(root);
    source
        .text
        .match_indices("](")
        .filter_map(|(at, _)| Some((at, source.text[at + 2..].split([')', '#']).next()?)))
        .filter(|(_, target)| !target.is_empty() && !target.contains("://"))
        .filter(|(_, target)| !folder.join(target).exists())
        .map(|(at, target)| source.fault(at, &format!("{target} is not there")))
        .chain(anchor_faults(source, folder))
        .collect()
}

/// Links to headings that the target page does not have.
fn anchor_faults(source: &Source, folder: &Path) -> Vec<String> {
    let fault = |(at, _)| {
        let link = source.text[at + 2..].split(')').next()?;
        let (page, anchor) = link.split_once('#')?;
        let text = match page {
            "" => source.text.clone(),
            _ if page.ends_with(".md") => std::fs::read_to_string(folder.join(page)).ok()?,
            _ => return None,
        };
        let exists = anchors(&text).any(|known| known == anchor);
        (!exists).then(|| source.fault(at, &format!("{link} matches no heading")))
    };
    source.text.match_indices("](").filter_map(fault).collect()
}

/// Paths of the manual in messages, guides, charts and comments that lead to no page or heading.
pub(crate) fn manual_path_faults(source: &Source, root: &Path) -> Vec<String> {
    // The bytes of these packs are released.
    if source.path.starts_with("aggregator/packs/") {
        return Vec::new();
    }
    let fault = |(at, _)| {
        let path = source.text[at..]
            .split(|c: char| !c.is_ascii_alphanumeric() && !"/-.#".contains(c))
            .next()?;
        let (page, anchor) = path.trim_end_matches('.').split_once(".md")?;
        let text = std::fs::read_to_string(root.join(format!("{page}.md")));
        let exists = text.is_ok_and(|text| {
            anchor
                .strip_prefix('#')
                .is_none_or(|anchor| anchors(&text).any(|known| known == anchor))
        });
        (!exists).then(|| source.fault(at, &format!("{path} is not in the manual")))
    };
    let is_own = |(at, _): &(usize, &str)| {
        !source.text[..*at].ends_with(['/', '-']) && !source.path.starts_with("tests/tidy/")
    };
    source.text.match_indices("docs/").filter(is_own).filter_map(fault).collect()
}

/// Words for developers on the manual's pages for users.
pub(crate) fn audience_faults(source: &Source) -> Vec<String> {
    let Some(page) = source.path.strip_prefix("docs/").filter(|page| !page.starts_with("develop/"))
    else {
        return Vec::new();
    };
    let words = [
        (".ci/", "reference/accuracy.md"),
        ("../shared", "reference/accuracy.md"),
        ("cargo test", "reference/accuracy.md"),
        ("pply version", "administer/upgrading.md"),
    ];
    let found = words
        .into_iter()
        .filter(|(_, home)| page != *home)
        .flat_map(|(word, _)| source.text.match_indices(word));
    found
        .map(|(at, word)| source.fault(at, &format!("'{word}' does not belong on this page")))
        .collect()
}

/// The anchors of a page's headings, ignoring comments in code blocks.
fn anchors(page: &str) -> impl Iterator<Item = String> {
    let prose = page.split("```").step_by(2).flat_map(str::lines);
    prose.filter(|line| line.starts_with('#')).map(|heading| {
        let words = heading.replace(|c: char| !c.is_alphanumeric() && !" -_".contains(c), "");
        words.trim().to_lowercase().replace(' ', "-")
    })
}

/// Tests that the table of invariants names and no file has; rows that name none of anything.
pub(crate) fn invariant_faults(document: &Source, sources: &[Source]) -> Vec<String> {
    let tests: BTreeSet<&str> = sources.iter().flat_map(|source| tests(&source.text)).collect();
    let mut faults = Vec::new();
    let (mut at, mut rows) = (0, 0);
    for line in document.text.split_inclusive('\n') {
        if let Some(held_by) = held_by(line) {
            rows += 1;
            if held_by.trim().is_empty() {
                faults.push(document.fault(at, "an invariant that nothing holds"));
            }
            for name in held_by.split('`').skip(1).step_by(2).filter(|name| is_test_name(name)) {
                if !tests.contains(name) {
                    faults.push(document.fault(at, &format!("there is no test {name}")));
                }
            }
        }
        at += line.len();
    }
    if rows == 0 {
        faults.push(document.fault(0, "there is no table of invariants"));
    }
    faults
}

/// Attributes that a dissector reports and the list of protocols does not have. Their keys are literals that begin
/// with a protocol's name, which are the first cells of the document's tables.
pub(crate) fn protocol_faults(document: &Source, sources: &[Source]) -> Vec<String> {
    let rows =
        document.text.lines().filter_map(|line| line.strip_prefix("| ")?.split(" | ").next());
    let protocols: BTreeSet<&str> = rows.collect();
    let dissectors =
        sources.iter().filter(|source| source.path.contains("/dissect/") && !source.is_test());
    let mut faults = Vec::new();
    for source in dissectors {
        for (at, _) in source.text.match_indices('"') {
            let literal = source.text[at + 1..].split('"').next().unwrap_or_default();
            let Some((protocol, what)) = literal.split_once('.') else { continue };
            let is_key =
                !what.is_empty() && what.chars().all(|c| c.is_ascii_lowercase() || c == '_');
            let told = format!("`{literal}`");
            if is_key && protocols.contains(protocol) && !document.text.contains(&told) {
                faults.push(source.fault(at, &format!("{literal} is not in {}", document.path)));
            }
        }
    }
    faults
}

/// Items of the security checklist that no test names, and such that tests name and the list does not have.
pub(crate) fn checklist_faults(list: &Source, files: &[Source]) -> Vec<String> {
    let rows = list.text.lines().filter(|line| line.starts_with("| C"));
    let listed: BTreeSet<u8> =
        rows.flat_map(|row| items(row.split(" | ").next().unwrap_or(row))).collect();
    // Those of this rule say numbers as well.
    let is_other = |file: &&Source| file.path != list.path && !file.path.starts_with("tests/tidy");
    let others = files.iter().filter(is_other);
    let named: BTreeSet<u8> = others
        .flat_map(|file| file.text.split("ecurity checklist ").skip(1))
        .flat_map(|rest| items(rest.split(['\n', ':', '.']).next().unwrap_or_default()))
        .collect();
    let fault = |item: &u8, what: &str| format!("{}: C{item} {what}", list.path);
    let untested = listed.difference(&named).map(|item| fault(item, "is named by no test"));
    let unlisted = named.difference(&listed).map(|item| fault(item, "is tested and not listed"));
    untested.chain(unlisted).collect()
}

/// The numbers in `C1, C3 and C8`.
fn items(text: &str) -> Vec<u8> {
    let words = text.split(|sign: char| !sign.is_alphanumeric());
    words.filter_map(|word| word.strip_prefix('C')?.parse().ok()).collect()
}

/// The last cell of a row whose first cell is a number.
fn held_by(line: &str) -> Option<&str> {
    let mut cells = line.trim_end().strip_prefix("| ")?.strip_suffix('|')?.split(" | ");
    cells.next()?.parse::<u32>().ok()?;
    cells.next()?;
    cells.next().filter(|_| cells.next().is_none())
}

fn is_test_name(name: &str) -> bool {
    name.matches('_').count() >= 2 && name.chars().all(|c| c.is_ascii_lowercase() || c == '_')
}

/// The names of the functions under `#[test]` or `#[tokio::test…]`.
fn tests(text: &str) -> Vec<&str> {
    let mut names = Vec::new();
    for marker in ["#[test]", "#[tokio::test"] {
        for at in places(text, marker) {
            let rest = &text[at..];
            let name = rest.split_once("fn ").and_then(|(_, rest)| rest.split(['(', '<']).next());
            names.extend(name);
        }
    }
    names
}

#[test]
fn a_dead_link_is_a_fault() {
    let root = crate::source::root();
    let text = "[a](README.md) [b](https://example.org/x) [c](README.md#licence) [d](missing.md)";
    let faults = link_faults(&Source::of("X.md", text), &root);
    assert_eq!(faults, ["X.md:1: missing.md is not there"]);
}

#[test]
fn a_dead_anchor_is_a_fault() {
    let text = "[a](#roles-rbac) [b](#note) [c](README.md#gone)\n## Roles (RBAC)\n```\n# note\n```";
    assert_eq!(
        link_faults(&Source::of("X.md", text), &crate::source::root()),
        ["X.md:1: #note matches no heading", "X.md:1: README.md#gone matches no heading"]
    );
}

#[test]
fn an_attribute_that_nobody_can_look_up_is_a_fault() {
    let table = Source::of("P.md", "| arp | addresses | `arp.ip` | RFC 826 |\n");
    let faults = |code| protocol_faults(&table, &[Source::of("a/dissect/arp.rs", code)]);
    assert!(faults("say(\"arp.ip\", \"os.name\", \"\")").is_empty());
    assert_eq!(faults("say(\"arp.mac\")"), ["a/dissect/arp.rs:1: arp.mac is not in P.md"]);
}

#[test]
fn an_invariant_without_its_test_is_a_fault() {
    let sources = [Source::of("a.rs", "#[test]\nfn what_is_so_stays() {}")];
    let table = |held_by| format!("| 1 | It is so | {held_by} |\n");
    let faults = |held_by| invariant_faults(&Source::of("A.md", &table(held_by)), &sources);
    assert_eq!(faults("`what_is_so_stays`; `tidy`"), Vec::<String>::new());
    assert_eq!(faults("`what_was_so_stays`"), ["A.md:1: there is no test what_was_so_stays"]);
    assert_eq!(faults("").len(), 1);
    assert_eq!(invariant_faults(&Source::of("A.md", "Words."), &sources).len(), 1);
}

#[test]
fn an_item_without_its_test_is_a_fault() {
    let list = Source::of("S.md", "| C1 | a |\n| C10, C14 | b |\n");
    let faults = |test| checklist_faults(&list, &[Source::of("a.rs", test)]);
    assert!(faults("/// Security checklist C1, C10 and C14: all.").is_empty());
    let missing = ["S.md: C10 is named by no test", "S.md: C3 is tested and not listed"];
    assert_eq!(faults("/// Security checklist C1, C3, C14.\n"), missing);
}
