//! Converts CycloneDX XML to the members of its JSON form.

use roxmltree::Node;
use serde_json::{Map, Value};

const NODES_MAX: u32 = 1_000_000;

/// Elements whose children form a JSON array.
const LISTS: [&str; 6] =
    ["affects", "components", "ratings", "references", "versions", "vulnerabilities"];

pub(super) fn to_json(text: &str) -> Result<Value, String> {
    let document = wardmesh_files::xml(text, NODES_MAX)?;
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
