//! Converts CycloneDX XML to the members of its JSON form.

use std::collections::BTreeSet;

use roxmltree::{Document, Node, ParsingOptions};
use serde_json::{Map, Value};

const DEPTH_MAX: usize = 100;
const NODES_MAX: u32 = 1_000_000;
const ATTRIBUTES_MAX: usize = 1_000_000;

/// The parser takes quadratic time in these two.
const ELEMENT_ATTRIBUTES_MAX: usize = 64;
const PREFIXES_MAX: usize = 32;

/// Elements whose children form a JSON array.
const LISTS: [&str; 6] =
    ["affects", "components", "ratings", "references", "versions", "vulnerabilities"];

pub(super) fn to_json(text: &str) -> Result<Value, String> {
    if let Some((limit, unit)) = exceeded_limit(text) {
        return Err(format!("the XML exceeds the limit of {limit} {unit}"));
    }
    let options = ParsingOptions { nodes_limit: NODES_MAX, ..ParsingOptions::default() };
    let document = Document::parse_with_options(text, options)
        .map_err(|cause| format!("invalid XML: {:.200}", cause.to_string()))?;
    let root = document.root_element();
    let version =
        root.tag_name().namespace().and_then(|uri| uri.split_once("cyclonedx.org/schema/bom/"));
    let mut members = members(root);
    if let Some((_, version)) = version {
        members.extend([
            ("bomFormat".to_owned(), "CycloneDX".into()),
            ("specVersion".to_owned(), version.into()),
        ]);
    }
    Ok(members.into())
}

fn members(element: Node<'_, '_>) -> Map<String, Value> {
    let attributes = ["bom-ref", "type"]
        .into_iter()
        .filter_map(|name| Some((name.to_owned(), element.attribute(name)?.into())));
    let children = element.children().filter(Node::is_element);
    attributes
        .chain(children.map(|child| (child.tag_name().name().to_owned(), convert(child))))
        .collect()
}

fn convert(element: Node<'_, '_>) -> Value {
    match element.first_element_child() {
        None => element.text().into(),
        Some(_) if LISTS.contains(&element.tag_name().name()) => {
            element.children().filter(Node::is_element).map(convert).collect()
        }
        Some(_) => members(element).into(),
    }
}

/// The first limit that a text exceeds, with its unit. The parser recurses, and checks none of these.
fn exceeded_limit(mut rest: &str) -> Option<(usize, &'static str)> {
    let (mut depth, mut attributes, mut prefixes) = (0_usize, 0, BTreeSet::new());
    while depth <= DEPTH_MAX {
        rest = rest.split_once('<')?.1;
        let skipped = [("!--", "-->"), ("![CDATA[", "]]>"), ("?", "?>")];
        if let Some((content, end)) =
            skipped.iter().find_map(|(start, end)| Some((rest.strip_prefix(start)?, end)))
        {
            rest = content.split_once(end)?.1;
        } else if rest.starts_with('/') {
            depth = depth.saturating_sub(1);
        } else {
            let (tag, own) = start_tag(rest);
            let declared = tag.split("xmlns:").skip(1).filter_map(|one| one.split('=').next());
            prefixes.extend(declared.take(ELEMENT_ATTRIBUTES_MAX));
            (depth, attributes) = (depth + usize::from(!tag.ends_with('/')), attributes + own);
            rest = &rest[tag.len()..];
            match () {
                () if own > ELEMENT_ATTRIBUTES_MAX => {
                    return Some((ELEMENT_ATTRIBUTES_MAX, "attributes in an element"));
                }
                () if attributes > ATTRIBUTES_MAX => return Some((ATTRIBUTES_MAX, "attributes")),
                () if prefixes.len() > PREFIXES_MAX => {
                    return Some((PREFIXES_MAX, "namespace prefixes"));
                }
                () => {}
            }
        }
    }
    Some((DEPTH_MAX, "nested elements"))
}

/// The text up to the end of a start tag, and its number of attributes.
fn start_tag(text: &str) -> (&str, usize) {
    let (mut quote, mut attributes) = (None, 0);
    let end = text.find(|c| {
        quote =
            if quote == Some(c) { None } else { quote.or(matches!(c, '"' | '\'').then_some(c)) };
        attributes += usize::from(quote.is_none() && c == '=');
        quote.is_none() && c == '>'
    });
    (&text[..end.unwrap_or(text.len())], attributes)
}
