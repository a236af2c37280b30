//! Converts CycloneDX XML to the members of its JSON form.

use roxmltree::{Document, Node, ParsingOptions};
use serde_json::{Map, Value};

const DEPTH_MAX: usize = 100;
const NODES_MAX: u32 = 1_000_000;

/// Elements whose children form a JSON array.
const LISTS: [&str; 6] =
    ["affects", "components", "ratings", "references", "versions", "vulnerabilities"];

pub(super) fn to_json(text: &str) -> Result<Value, String> {
    if is_too_deep(text) == Some(true) {
        return Err(format!("the XML exceeds the limit of {DEPTH_MAX} nested elements"));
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

/// The parser recurses, so depth is measured first. `None` if the text ends before the limit.
fn is_too_deep(mut rest: &str) -> Option<bool> {
    let mut depth = 0_usize;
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
            let mut quote = None;
            let end = rest.find(|c| {
                quote = if quote == Some(c) {
                    None
                } else {
                    quote.or(matches!(c, '"' | '\'').then_some(c))
                };
                quote.is_none() && c == '>'
            })?;
            let (tag, after) = rest.split_at(end);
            (depth, rest) = (depth + usize::from(!tag.ends_with('/')), after);
        }
    }
    Some(true)
}
