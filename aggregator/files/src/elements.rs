//! Walks through XML of any length, and holds only the elements that a reader asks for.

use std::fmt::Display;
use std::io::{Read, Take};

use quick_xml::escape::resolve_xml_entity;
use quick_xml::events::{BytesRef, BytesStart, Event};
use quick_xml::{Reader, XmlVersion};

use crate::xml::{DEPTH_MAX, ELEMENT_ATTRIBUTES_MAX};
use crate::{FILE_BYTES_MAX, Stream};

/// Elements and attributes within one element that is held.
const NODES_MAX: usize = 1_000_000;

const NAME_BYTES_MAX: usize = 1_000;

/// An element. Names have no namespace prefix.
#[derive(Debug, Default)]
pub struct Element {
    name: String,
    attributes: Vec<(String, String)>,
    /// The text before its first child.
    text: String,
    children: Vec<Element>,
}

impl Element {
    /// Empty if it has no such attribute.
    pub fn attribute(&self, name: &str) -> &str {
        self.attributes.iter().find(|(own, _)| own == name).map_or("", |(_, value)| value.trim())
    }

    pub fn own_text(&self) -> &str {
        self.text.trim()
    }

    pub fn children<'a>(&'a self, name: &'a str) -> impl Iterator<Item = &'a Self> {
        self.children.iter().filter(move |one| one.name == name)
    }

    /// The elements at a path such as `HOST_LIST/HOST`.
    pub fn all<'a>(&'a self, path: &'a str) -> Vec<&'a Self> {
        path.split('/').fold(vec![self], |level, name| {
            level.into_iter().flat_map(|one| one.children(name)).collect()
        })
    }

    /// The text of the first element at a path; empty if there is none.
    pub fn text<'a>(&'a self, path: &'a str) -> &'a str {
        let found = path.split('/').try_fold(self, |one, name| one.children(name).next());
        found.map_or("", Self::own_text)
    }
}

enum Step {
    Start(Element),
    End,
    /// A text, a comment or a declaration.
    Other,
    Finished,
}

/// Entities are never expanded, and a document type that declares any is refused.
pub struct Elements<'a> {
    reader: Reader<Take<Stream<'a>>>,
    buffer: Vec<u8>,
    /// The names of the open elements, each after a slash.
    path: String,
    /// The length of the path before each of them.
    parents: Vec<usize>,
    has_root: bool,
}

fn exceeded(limit: usize, unit: &str) -> String {
    format!("the XML exceeds the limit of {limit} {unit}")
}

fn invalid(stream: &Take<Stream<'_>>, cause: impl Display) -> String {
    match stream.limit() {
        0 => exceeded(FILE_BYTES_MAX >> 20, "MiB in one element"),
        _ => format!("invalid XML at line {}: {:.200}", stream.get_ref().line(), cause.to_string()),
    }
}

fn opened(tag: &BytesStart<'_>) -> Result<Element, String> {
    let mut element = Element { name: tag.local_name().as_ref().to_owned(), ..Element::default() };
    if tag.name().as_ref().len() > NAME_BYTES_MAX {
        return Err(format!("a name exceeds the limit of {NAME_BYTES_MAX} bytes"));
    }
    for attribute in tag.attributes() {
        if element.attributes.len() == ELEMENT_ATTRIBUTES_MAX {
            return Err(format!(
                "an element exceeds the limit of {ELEMENT_ATTRIBUTES_MAX} attributes"
            ));
        }
        let attribute = attribute.map_err(|cause| cause.to_string())?;
        let value = attribute
            .normalized_value(XmlVersion::Implicit1_0)
            .map_err(|cause| cause.to_string())?;
        element.attributes.push((attribute.key.as_ref().to_owned(), value.into_owned()));
    }
    Ok(element)
}

fn resolved(reference: &BytesRef<'_>) -> Option<char> {
    let named = || resolve_xml_entity(reference)?.chars().next();
    reference.resolve_char_ref().ok()?.or_else(named)
}

impl<'a> Elements<'a> {
    pub fn new(stream: Stream<'a>) -> Self {
        let mut reader = Reader::from_reader(stream.take(0));
        reader.config_mut().expand_empty_elements = true;
        Self {
            reader,
            buffer: Vec::new(),
            path: String::new(),
            parents: Vec::new(),
            has_root: false,
        }
    }

    /// The place of the latest element, such as `/SCAN/HEADER/KEY`.
    pub fn path(&self) -> &str {
        &self.path
    }

    /// The next element, with only its attributes. `None` at the end of a well-formed file.
    pub fn next_element(&mut self) -> Result<Option<Element>, String> {
        loop {
            self.reader.get_mut().set_limit(FILE_BYTES_MAX as u64);
            match self.step(None)? {
                Step::Start(element) => return Ok(Some(element)),
                Step::Finished => return Ok(None),
                Step::End | Step::Other => {}
            }
        }
    }

    /// Adds the content of the element that [`Self::next_element`] has just returned.
    pub fn whole(&mut self, mut element: Element) -> Result<Element, String> {
        let mut ancestors = Vec::new();
        let mut nodes = 0;
        while nodes <= NODES_MAX {
            let text = element.children.is_empty().then_some(&mut element.text);
            match self.step(text)? {
                Step::Start(child) => {
                    nodes += 1 + child.attributes.len();
                    ancestors.push(std::mem::replace(&mut element, child));
                }
                Step::End | Step::Finished => {
                    let Some(parent) = ancestors.pop() else { return Ok(element) };
                    let child = std::mem::replace(&mut element, parent);
                    element.children.push(child);
                }
                Step::Other => {}
            }
        }
        Err(exceeded(NODES_MAX, "elements and attributes in one element"))
    }

    /// Reads one event, and adds any text to `text`.
    fn step(&mut self, text: Option<&mut String>) -> Result<Step, String> {
        self.buffer.clear();
        let event = self.reader.read_event_into(&mut self.buffer);
        let stream = self.reader.get_ref();
        let event = event.map_err(|cause| match cause {
            quick_xml::Error::Io(cause) => cause.to_string(),
            cause => invalid(stream, cause),
        })?;
        let is_outside = self.parents.is_empty();
        match event {
            _ if stream.limit() == 0 => return Err(invalid(stream, "")),
            Event::Start(_) if is_outside && self.has_root => {
                return Err(invalid(stream, "a second root element"));
            }
            Event::Start(_) if self.parents.len() == DEPTH_MAX => {
                return Err(exceeded(DEPTH_MAX, "nested elements"));
            }
            Event::Start(tag) => {
                let element = opened(&tag).map_err(|cause| invalid(stream, cause))?;
                self.has_root = true;
                self.parents.push(self.path.len());
                self.path.extend(["/", &element.name]);
                return Ok(Step::Start(element));
            }
            Event::End(_) => {
                self.path.truncate(self.parents.pop().unwrap_or(0));
                return Ok(Step::End);
            }
            Event::Eof if is_outside => return Ok(Step::Finished),
            Event::Eof => return Err(invalid(stream, "the file is cut off")),
            Event::DocType(declaration) if declaration.contains('[') => {
                return Err(invalid(stream, "its document type has declarations"));
            }
            Event::Text(part) => {
                text.into_iter().for_each(|text| text.push_str(&part.xml10_content()))
            }
            Event::CData(part) => {
                text.into_iter().for_each(|text| text.push_str(&part.xml10_content()))
            }
            Event::GeneralRef(reference) => {
                let unknown = || invalid(stream, format!("unknown entity '{:.40}'", &*reference));
                let letter = resolved(&reference).ok_or_else(unknown)?;
                text.into_iter().for_each(|text| text.push(letter));
            }
            _ => {}
        }
        Ok(Step::Other)
    }
}
