//! Parses XML within limits on its structure.

use std::collections::BTreeSet;

use roxmltree::{Document, ParsingOptions};

pub(super) const DEPTH_MAX: usize = 100;
const ATTRIBUTES_MAX: usize = 1_000_000;

/// The parser takes quadratic time in these two.
pub(super) const ELEMENT_ATTRIBUTES_MAX: usize = 64;
const PREFIXES_MAX: usize = 32;

/// A document type declaration is refused, because its entities could expand without limit.
pub fn xml(text: &str, nodes_max: u32) -> Result<Document<'_>, String> {
    if let Some((limit, unit)) = exceeded_limit(text) {
        return Err(format!("the XML exceeds the limit of {limit} {unit}"));
    }
    let options = ParsingOptions { nodes_limit: nodes_max, ..ParsingOptions::default() };
    Document::parse_with_options(text, options).map_err(|cause| match cause {
        roxmltree::Error::NodesLimitReached => {
            format!("the XML exceeds the limit of {nodes_max} elements and texts")
        }
        _ => format!("invalid XML: {:.200}", cause.to_string()),
    })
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

#[test]
fn the_limit_on_nodes_is_named() {
    let cause = xml("<a><b/><b/><b/></a>", 3).err();
    assert_eq!(cause.as_deref(), Some("the XML exceeds the limit of 3 elements and texts"));
}
