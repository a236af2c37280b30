//! XML documents element by element, by where an element stands.
//!
//! Borrowed and lazy: a dissector asks for the texts of the elements that it names by their paths, and
//! passes over everything else. Linear in the document, whatever it holds: namespaces are not resolved,
//! which would search all of their declarations for each element, and no entities beyond XML's own.

use quick_xml::Reader;
use quick_xml::escape::resolve_xml_entity;
use quick_xml::events::{BytesRef, BytesStart, Event};

/// A document that is read from its front.
#[derive(Debug)]
pub struct Document<'a> {
    events: Reader<&'a [u8]>,
    /// The open elements.
    path: String,
    is_broken: bool,
}

impl<'a> Document<'a> {
    /// Begins before the first element.
    #[must_use]
    pub fn new(xml: &'a [u8]) -> Self {
        let mut events = Reader::from_reader(xml);
        events.config_mut().expand_empty_elements = true;
        Self { events, path: String::new(), is_broken: false }
    }

    /// Goes on to the next element that begins; `None` at the end, and where the document breaks.
    pub fn enter(&mut self) -> Option<BytesStart<'a>> {
        loop {
            if let Event::Start(tag) = self.step()? {
                return Some(tag);
            }
        }
    }

    /// The open elements from the root on, by their names without prefixes: `/Envelope/Body`.
    #[must_use]
    pub fn path(&self) -> &str {
        &self.path
    }

    /// The text of the element that was entered last, up to where it ends; white space around it and
    /// the elements in it are left out.
    pub fn text(&mut self) -> String {
        let (inside, mut text) = (self.path.len(), String::new());
        while self.path.len() >= inside {
            let is_own = self.path.len() == inside;
            match self.step() {
                Some(Event::Text(part)) if is_own => text.push_str(&part),
                Some(Event::CData(part)) if is_own => text.push_str(&part),
                Some(Event::GeneralRef(reference)) if is_own => text.extend(resolve(&reference)),
                Some(_) => {}
                None => break,
            }
        }
        super::text(text.trim().as_bytes())
    }

    /// Where the document breaks, if it did: its grammar is violated, or its end is missing.
    #[must_use]
    pub fn fault(&self) -> Option<usize> {
        let at = usize::try_from(self.events.buffer_position()).unwrap_or(usize::MAX);
        (self.is_broken || !self.path.is_empty()).then_some(at)
    }

    fn step(&mut self) -> Option<Event<'a>> {
        if self.is_broken {
            return None;
        }
        let event = self.events.read_event();
        match &event {
            Ok(Event::Start(tag)) => {
                self.path.push('/');
                self.path.push_str(tag.local_name().as_ref());
            }
            Ok(Event::End(_)) => {
                let parent = self.path.rfind('/').unwrap_or(0);
                self.path.truncate(parent);
            }
            Ok(Event::Eof) => return None,
            Ok(_) => {}
            Err(_) => self.is_broken = true,
        }
        event.ok()
    }
}

/// The character that a reference stands for (XML 1.0 sections 4.1 and 4.6).
fn resolve(reference: &BytesRef<'_>) -> Option<char> {
    let numbered = reference.resolve_char_ref().ok().flatten();
    numbered.or_else(|| resolve_xml_entity(reference)?.chars().next())
}

/// Resolves entities and character references (XML 1.0 section 4.1). A value with a bare `&` stays as it is.
pub(crate) fn unescape(text: &str) -> String {
    let text = text.trim();
    quick_xml::escape::unescape(text).unwrap_or(text.into()).into_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Each element's path and text.
    fn read(xml: &str) -> (Vec<String>, Option<usize>) {
        let (mut found, mut document) = (Vec::new(), Document::new(xml.as_bytes()));
        while document.enter().is_some() {
            let path = document.path().to_owned();
            let text = if path.ends_with('t') { document.text() } else { String::new() };
            found.push(format!("{path}={text}"));
        }
        (found, document.fault())
    }

    #[test]
    fn elements_are_told_by_their_paths() {
        let xml = "\u{feff}<?xml version='1.0'?><!-- <t/> -->\n<p:a x='>'><t> b<!-- c --> &amp;\
                   <![CDATA[<d>]]><e><t>f</t></e>&#x67;&h;\n</t ><q:i/><t/></p:a>\n";
        assert_eq!(
            read(xml),
            (vec!["/a=".into(), "/a/t=b &<d>g".into(), "/a/i=".into(), "/a/t=".into()], None)
        );
    }

    #[test]
    fn a_document_that_breaks_says_where() {
        for (xml, at) in [("<a><t>b", 7), ("<a><t>b</a>", 11), ("<a", 2), ("<a>&b", 5)] {
            assert_eq!(read(xml).1, Some(at), "{xml}");
        }
        assert_eq!(read("<a><t>b").0, ["/a=", "/a/t=b"]);
    }
}
