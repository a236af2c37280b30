//! Parses a fingerprint file (recog's `fingerprints.xsd`) without compiling or validating its
//! patterns.

use std::str;

use data_encoding::BASE64;
use roxmltree::{Document, Node, ParsingOptions};

/// Maximum file size in bytes. Recog's largest file has 500 KiB.
const FILE_BYTES_MAX: usize = 8 * 1024 * 1024;

/// Maximum number of XML nodes in a file. Recog's largest file has 25,000.
const NODES_MAX: u32 = 1_000_000;

/// An error in parsing a fingerprint file.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum FileError {
    /// The file exceeds the size limit. Holds its length.
    #[error("{0} bytes are over {FILE_BYTES_MAX}: divide it")]
    TooLarge(usize),
    /// The file is not valid UTF-8.
    #[error("it is not UTF-8")]
    NotText,
    /// The XML parser rejected the file.
    #[error("it is no XML: {0}")]
    NotXml(String),
    /// The root element is not `fingerprints`.
    #[error("its root is '{0}', not 'fingerprints'")]
    OtherRoot(String),
}

/// A fingerprint file.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct File {
    /// The kind of text that the file matches, such as `ssh.banner`.
    pub matches: Option<String>,
    /// The protocol that carries the text, such as `ssh`.
    pub protocol: Option<String>,
    /// Recog's category of the file, such as `service` or `util.os`.
    pub database_type: Option<String>,
    /// Recog's priority among files that match the same text, per mille; 100 by default. Matching
    /// in Wardmesh does not use it.
    pub preference: u16,
    /// The fingerprints in file order. The first match wins.
    pub fingerprints: Vec<Written>,
}

/// An uncompiled fingerprint.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Written {
    /// The fingerprint's line number in the file.
    pub line: u32,
    /// The description, with whitespace normalised.
    pub description: String,
    /// The regular expression, in Ruby syntax.
    pub pattern: String,
    /// The expression's comma-separated flags.
    pub flags: String,
    /// The stated certainty, per mille, if any.
    pub certainty: Option<u16>,
    /// The parameters that a match yields.
    pub params: Vec<WrittenParam>,
    /// Sample texts that the fingerprint must match.
    pub examples: Vec<Example>,
}

/// An uncompiled parameter.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct WrittenParam {
    /// The parameter's name, such as `service.version`.
    pub name: String,
    /// The capture group that supplies the value, or 0 to use `value`.
    pub group: usize,
    /// A fixed value, in which `{name}` stands for another parameter's value.
    pub value: String,
}

/// A sample text that a fingerprint must match, with the expected parameter values.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Example {
    /// The text.
    pub content: Content,
    /// The name and expected value of each parameter that the example checks.
    pub expected: Vec<(String, String)>,
}

/// An example's text, or the name of the file that holds it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Content {
    /// The text is in the XML file.
    Inline(Vec<u8>),
    /// The text is in the named file, in a folder named like the fingerprint file without `.xml`.
    File(String),
    /// The text has an unsupported encoding or cannot be decoded.
    Unreadable,
}

impl File {
    /// Parses a fingerprint file.
    ///
    /// # Errors
    /// [`FileError`] if the bytes exceed a size limit or are not a fingerprint file.
    pub fn read(bytes: &[u8]) -> Result<Self, FileError> {
        if bytes.len() > FILE_BYTES_MAX {
            return Err(FileError::TooLarge(bytes.len()));
        }
        let text = str::from_utf8(bytes).map_err(|_| FileError::NotText)?;
        let options = ParsingOptions { nodes_limit: NODES_MAX, ..ParsingOptions::default() };
        let document = Document::parse_with_options(text, options);
        let document = document.map_err(|cause| FileError::NotXml(cause.to_string()))?;
        let root = document.root_element();
        if !root.has_tag_name("fingerprints") {
            return Err(FileError::OtherRoot(root.tag_name().name().to_owned()));
        }
        let owned = |name| root.attribute(name).map(str::to_owned);
        let fingerprints = root.children().filter(|node| node.has_tag_name("fingerprint"));
        // Count lines incrementally: starting over for each fingerprint would take quadratic time.
        let mut counted = 0;
        let mut line = 1;
        let numbered = |node: Node<'_, '_>| {
            let start = node.range().start;
            line += text[counted..start].matches('\n').count() as u32;
            counted = start;
            fingerprint(node, line)
        };
        Ok(Self {
            matches: owned("matches"),
            protocol: owned("protocol"),
            database_type: owned("database_type"),
            preference: root.attribute("preference").and_then(per_mille).unwrap_or(100),
            fingerprints: fingerprints.map(numbered).collect(),
        })
    }
}

fn attribute(node: Node<'_, '_>, name: &str) -> String {
    node.attribute(name).unwrap_or_default().to_owned()
}

fn fingerprint(node: Node<'_, '_>, line: u32) -> Written {
    let named = |name| node.children().filter(move |child| child.has_tag_name(name));
    let description = named("description").next().map(text).unwrap_or_default();
    Written {
        line,
        description: description.split_whitespace().collect::<Vec<_>>().join(" "),
        pattern: attribute(node, "pattern"),
        flags: attribute(node, "flags"),
        certainty: node.attribute("certainty").and_then(per_mille),
        params: named("param").map(param).collect(),
        examples: named("example").map(example).collect(),
    }
}

fn param(node: Node<'_, '_>) -> WrittenParam {
    let group = node.attribute("pos").and_then(|at| at.trim().parse().ok()).unwrap_or(0);
    WrittenParam { name: attribute(node, "name"), group, value: attribute(node, "value") }
}

fn text(node: Node<'_, '_>) -> String {
    node.descendants().filter(Node::is_text).filter_map(|part| part.text()).collect()
}

fn example(node: Node<'_, '_>) -> Example {
    let inline = |text: String| match node.attribute("_encoding") {
        None => Content::Inline(text.into_bytes()),
        Some("base64") => {
            let digits: Vec<u8> = text.bytes().filter(|b| !b.is_ascii_whitespace()).collect();
            BASE64.decode(&digits).map_or(Content::Unreadable, Content::Inline)
        }
        Some(_) => Content::Unreadable,
    };
    let content = match node.attribute("_filename") {
        Some(name) => Content::File(name.to_owned()),
        None => inline(text(node)),
    };
    let said = node.attributes().filter(|said| !said.name().starts_with('_'));
    let expected = said.map(|said| (said.name().to_owned(), said.value().to_owned())).collect();
    Example { content, expected }
}

/// Converts a decimal such as `0.90`, `.8` or `1` to thousandths, dropping further digits. Returns
/// `None` if the text is not a decimal or the result exceeds 1,000.
fn per_mille(text: &str) -> Option<u16> {
    let (whole, part) = text.trim().split_once('.').unwrap_or((text.trim(), ""));
    let digits = format!("{part:0<3}");
    let part: u16 = digits.get(..3)?.parse().ok()?;
    let whole: u16 = if whole.is_empty() { 0 } else { whole.parse().ok()? };
    whole.checked_mul(1_000)?.checked_add(part).filter(|value| *value <= 1_000)
}
