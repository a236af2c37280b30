//! One word for each thing: the manual, the help and the console do without the retired words. docs/reference/terms.md has the current ones.

use std::ops::Range;

use crate::source::{Source, places};

/// Each retired word or phrase in lower case, with its replacement. A plural is retired too.
const RETIRED: [(&str, &str); 13] = [
    ("unit", "device"),
    ("maker", "vendor"),
    ("manufacturer", "vendor"),
    ("flaw", "vulnerability"),
    ("equipment register", "equipment list"),
    ("asset register", "equipment list"),
    ("the register", "the equipment list"),
    ("cmms inventory", "equipment list"),
    ("cmms export", "equipment list"),
    ("cmms equipment", "listed device"),
    ("cmms entry", "listed device"),
    ("cmms entries", "listed devices"),
    ("cmms row", "row of an equipment list"),
];

/// Phrases in which a retired word means something else, or is another system's name for it.
const OTHER_MEANINGS: [&str; 13] = [
    "systemd unit",
    "care unit",
    "unit, integration",
    "decimal units",
    "largest unit",
    "electrosurgical unit",
    "modbus/tcp units",
    "manufacturer usage description",
    // DICOM's attributes
    "modality, manufacturer",
    "manufacturer's model name",
    // NetBox's objects
    "roles, manufacturers",
    // The columns of an equipment list
    "serial number,manufacturer",
    "name, manufacturer, model",
];

/// Retired words in a page of the manual, a command's help or a text of the console.
pub(crate) fn faults(source: &Source) -> Vec<String> {
    let mut text = source.text.to_ascii_lowercase();
    for phrase in OTHER_MEANINGS {
        text = text.replace(phrase, &" ".repeat(phrase.len()));
    }
    let prose = prose(source);
    let mut faults = Vec::new();
    for (retired, current) in RETIRED {
        let found = [places(&text, retired), places(&text, &format!("{retired}s"))].concat();
        let is_prose = |at: &usize| prose.iter().any(|range| range.contains(at));
        // A hyphen joins the parts of a released name, such as `work-units`.
        // A brace begins a placeholder.
        let is_word = |at: &usize| !text[..*at].ends_with(['-', '{']);
        for at in found.into_iter().filter(is_prose).filter(is_word) {
            faults.push(source.fault(at, &format!("write '{current}' instead of '{retired}'")));
        }
    }
    faults
}

/// The parts of a file that users read as sentences.
fn prose(source: &Source) -> Vec<Range<usize>> {
    let path = source.path.as_str();
    let is_manual = path == "README.md" || path.starts_with("docs/") && path.ends_with(".md");
    if is_manual {
        page_prose(&source.text)
    } else if path.starts_with("cli/src/") && !path.contains("/simulate/") && !source.is_test() {
        help_prose(&source.text)
    } else if path.starts_with("aggregator/console/src/") && !path.ends_with("tests.rs") {
        console_prose(&source.text)
    } else {
        Vec::new()
    }
}

/// A page without its literal names: code, links' targets, and the console's labels in bold.
fn page_prose(page: &str) -> Vec<Range<usize>> {
    let mut ranges = Vec::new();
    let mut start = 0;
    loop {
        let literals = [("```", "```"), ("`", "`"), ("](", ")"), ("**", "**")];
        let opened = literals.iter().filter_map(|pair| Some((page[start..].find(pair.0)?, pair)));
        let Some((offset, (opening, closing))) = opened.min_by_key(|(offset, _)| *offset) else {
            ranges.push(start..page.len());
            return ranges;
        };
        ranges.push(start..start + offset);
        let inside = start + offset + opening.len();
        let end = page[inside..].find(closing).map_or(inside, |length| inside + length);
        let is_sentence = *opening == "**" && page[inside..end].ends_with('.');
        ranges.extend(is_sentence.then_some(inside..end));
        start = page.len().min(end + closing.len());
    }
}

/// Doc comments, from which clap takes the help, and the texts of examples.
fn help_prose(code: &str) -> Vec<Range<usize>> {
    let comments = code
        .match_indices("/// ")
        .map(|(at, _)| at..code[at..].find('\n').map_or(code.len(), |length| at + length));
    let examples = code.match_indices("\"Example").map(|(at, _)| {
        let mut quotes = code[at + 1..].match_indices('"').map(|(offset, _)| at + 1 + offset);
        at..quotes.find(|quote| !code[..*quote].ends_with('\\')).unwrap_or(code.len())
    });
    comments.chain(examples).collect()
}

/// The string literals before a file's tests that are phrases or headings, and not names of members.
fn console_prose(code: &str) -> Vec<Range<usize>> {
    let product = code.split("#[cfg(test)]\nmod tests {").next().unwrap_or(code);
    let mut ranges = Vec::new();
    let mut start = 0;
    for line in product.split_inclusive('\n') {
        let quotes = line.match_indices('"').map(|(at, _)| at);
        let quotes = Vec::from_iter(quotes.filter(|at| !line[..*at].ends_with('\\')));
        for pair in quotes.as_chunks::<2>().0 {
            let text = &line[pair[0] + 1..pair[1]];
            if text.contains(' ') || text.starts_with(char::is_uppercase) {
                ranges.push(start + pair[0]..start + pair[1]);
            }
        }
        start += line.len();
    }
    ranges
}

#[test]
fn a_retired_word_is_a_fault_in_sentences_only() {
    let page = "Two Units.\n`unit` [a](x.md#unit) **Units**, a systemd unit.\n```\nflaw\n```\n**No flaw.**";
    assert_eq!(
        faults(&Source::of("docs/a.md", page)),
        [
            "docs/a.md:1: write 'device' instead of 'unit'",
            "docs/a.md:6: write 'vulnerability' instead of 'flaw'"
        ]
    );
    let code = "/// Name its maker\nlet unit = 1;\n#[command(after_help = \"Example:\n \\\"a\\\" flaw\")]\nflaw";
    assert_eq!(
        faults(&Source::of("cli/src/a.rs", code)),
        [
            "cli/src/a.rs:1: write 'vendor' instead of 'maker'",
            "cli/src/a.rs:4: write 'vulnerability' instead of 'flaw'"
        ]
    );
    let page = "// A unit.\nrow[\"units\"];\nstat(\"Units\", unit)";
    assert_eq!(
        faults(&Source::of("aggregator/console/src/a.rs", page)),
        ["aggregator/console/src/a.rs:3: write 'device' instead of 'unit'"]
    );
}
