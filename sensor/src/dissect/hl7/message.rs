//! Messages, segments, fields, repetitions and components (HL7 2.x section 2.3) as slices.
//!
//! It knows no field's meaning and copies nothing: what may leave is decided in `allowed.rs`.

use memchr::memchr_iter;

use super::encoding::text;
use super::pieces::piece;
use crate::dissect::reader::TEXT_BYTES_MAX;

/// Segments that are allocated at once for the first message of a frame.
const SEGMENTS_USUAL: usize = 32;

/// The number of the last header field that is read.
const HEADER_FIELDS_MAX: usize = 21;

/// One message: its delimiters and its segments.
#[derive(Debug)]
pub(super) struct Message<'a> {
    delimiters: Delimiters,
    segments: Vec<&'a [u8]>,
}

/// The five of MSH-1 and MSH-2; a missing one is the recommended one (HL7 2.x table 2-1).
#[derive(Clone, Copy, Debug)]
pub(super) struct Delimiters {
    field: u8,
    component: u8,
    repetition: u8,
    escape: u8,
    subcomponent: u8,
}

/// One segment with the delimiters of its message.
#[derive(Clone, Copy, Debug)]
pub(super) struct Segment<'a> {
    bytes: &'a [u8],
    delimiters: Delimiters,
}

/// The MSH segment. Many of its fields are read, so it is split only once.
pub(super) struct Header<'a> {
    /// Each field with all its repetitions, by its number.
    fields: [&'a [u8]; HEADER_FIELDS_MAX + 1],
    delimiters: Delimiters,
}

/// One repetition of a field.
#[derive(Clone, Copy, Debug)]
pub(super) struct Field<'a> {
    bytes: &'a [u8],
    delimiters: Delimiters,
}

/// The messages of a frame: one, or those of a batch.
///
/// Segments end with a carriage return; where the first one ends with a line feed, all do, so that a
/// line feed within a text cannot start a segment of its own.
pub(super) fn split(frame: &[u8]) -> Vec<Message<'_>> {
    let first = frame.iter().copied().find(|byte| matches!(byte, b'\r' | b'\n'));
    let end = first.unwrap_or(b'\r');
    let mut messages: Vec<Message<'_>> = Vec::new();
    let mut from = 0;
    for to in memchr_iter(end, frame).chain([frame.len()]) {
        let segment = frame.get(from..to).unwrap_or_default().trim_ascii_start();
        from = to + 1;
        if segment.starts_with(b"MSH") {
            let mut segments =
                Vec::with_capacity(if messages.is_empty() { SEGMENTS_USUAL } else { 1 });
            segments.push(segment);
            messages.push(Message { delimiters: Delimiters::of(segment), segments });
        } else if let Some(message) = messages.last_mut()
            && !segment.is_empty()
        {
            message.segments.push(segment);
        }
    }
    messages
}

impl Delimiters {
    fn of(header: &[u8]) -> Self {
        let at = |index: usize, usual: u8| match header.get(index) {
            Some(byte) if byte.is_ascii_punctuation() => *byte,
            _ => usual,
        };
        let field = at(3, b'|');
        let mut encoding = header.iter().skip(4).copied().take_while(|byte| *byte != field);
        let mut next = |usual: u8| encoding.next().unwrap_or(usual);
        Self {
            field,
            component: next(b'^'),
            repetition: next(b'~'),
            escape: next(b'\\'),
            subcomponent: next(b'&'),
        }
    }

    /// What an escape sequence stands for (HL7 2.x section 2.7.1); `None` for formatting.
    fn unescape(self, sequence: &[u8]) -> Option<Vec<u8>> {
        match sequence {
            b"F" => Some(vec![self.field]),
            b"S" => Some(vec![self.component]),
            b"T" => Some(vec![self.subcomponent]),
            b"R" => Some(vec![self.repetition]),
            b"E" => Some(vec![self.escape]),
            [b'X', digits @ ..] => digits
                .chunks(2)
                .map(|pair| u8::from_str_radix(std::str::from_utf8(pair).ok()?, 16).ok())
                .collect(),
            _ => None,
        }
    }
}

impl<'a> Message<'a> {
    pub(super) fn header(&self) -> Header<'a> {
        let bytes = self.segments.first().copied().unwrap_or_default();
        let mut fields = [&b""[..]; HEADER_FIELDS_MAX + 1];
        let ends = memchr_iter(self.delimiters.field, bytes).chain([bytes.len()]);
        let mut start = 0;
        // MSH-1 is the field separator itself, so MSH-2 follows the segment's name.
        for (field, end) in fields.iter_mut().skip(1).zip(ends) {
            *field = bytes.get(start..end).unwrap_or_default();
            start = end + 1;
        }
        Header { fields, delimiters: self.delimiters }
    }

    /// The segments of this name, such as `OBX`, in wire order.
    pub(super) fn segments<'m>(
        &'m self,
        name: &'static [u8; 3],
    ) -> impl Iterator<Item = Segment<'a>> + use<'a, 'm> {
        self.all().filter(move |segment| segment.is(name))
    }

    /// All segments, in wire order.
    pub(super) fn all(&self) -> impl Iterator<Item = Segment<'a>> + use<'a, '_> {
        self.segments.iter().map(|bytes| Segment { bytes, delimiters: self.delimiters })
    }
}

impl<'a> Header<'a> {
    fn repeated(&self, number: usize) -> &'a [u8] {
        self.fields.get(number).copied().unwrap_or_default()
    }

    /// The repetitions of field `number`.
    pub(super) fn field(&self, number: usize) -> impl Iterator<Item = Field<'a>> + use<'a> {
        Field::each(self.repeated(number), self.delimiters)
    }

    /// The first repetition of field `number`.
    pub(super) fn first(&self, number: usize) -> Field<'a> {
        Field::first(self.repeated(number), self.delimiters)
    }
}

impl<'a> Segment<'a> {
    /// Field `number` with all its repetitions. [`Header`] numbers the fields of MSH.
    fn repeated(self, number: usize) -> &'a [u8] {
        piece(self.bytes, self.delimiters.field, number)
    }

    /// The repetitions of field `number`.
    pub(super) fn field(self, number: usize) -> impl Iterator<Item = Field<'a>> {
        Field::each(self.repeated(number), self.delimiters)
    }

    /// Whether the segment has this name.
    pub(super) fn is(self, name: &[u8; 3]) -> bool {
        self.bytes.starts_with(name) && self.bytes.get(3) == Some(&self.delimiters.field)
    }

    /// The first repetition of field `number`.
    pub(super) fn first(self, number: usize) -> Field<'a> {
        Field::first(self.repeated(number), self.delimiters)
    }
}

impl<'a> Field<'a> {
    fn each(repeated: &'a [u8], delimiters: Delimiters) -> impl Iterator<Item = Self> {
        let repetitions = repeated.split(move |byte| *byte == delimiters.repetition);
        repetitions.map(move |bytes| Self { bytes, delimiters })
    }

    fn first(repeated: &'a [u8], delimiters: Delimiters) -> Self {
        Self { bytes: piece(repeated, delimiters.repetition, 0), delimiters }
    }

    /// The components as they are on the wire, for comparisons.
    pub(super) fn parts(self) -> impl Iterator<Item = &'a [u8]> {
        self.bytes.split(move |byte| *byte == self.delimiters.component).map(<[u8]>::trim_ascii)
    }

    /// Component `number` of [`parts`](Self::parts), from 1.
    pub(super) fn part(self, number: usize) -> &'a [u8] {
        piece(self.bytes, self.delimiters.component, number.saturating_sub(1)).trim_ascii()
    }

    pub(super) fn is_empty(self) -> bool {
        self.parts().all(|part| matches!(part, b"" | b"\"\""))
    }

    /// The whole field with its component separators, escapes resolved, empty ones at its end cut.
    pub(super) fn whole(self) -> String {
        let end = self.bytes.iter().rposition(|byte| *byte != self.delimiters.component);
        self.render(self.bytes.get(..end.map_or(0, |at| at + 1)).unwrap_or_default())
    }

    /// Component `number`, from 1; empty where there is none.
    pub(super) fn component(self, number: usize) -> String {
        self.render(self.part(number))
    }

    /// The first component that says something.
    pub(super) fn name(self) -> String {
        let components = self.bytes.split(|byte| *byte == self.delimiters.component);
        let mut rendered = components.map(|bytes| self.render(bytes));
        rendered.find(|text| !text.is_empty()).unwrap_or_default()
    }

    /// Text with escapes resolved; `""` is HL7's way to say that a field is to be emptied.
    fn render(self, bytes: &[u8]) -> String {
        let bytes = bytes.trim_ascii();
        let bytes = bytes.get(..TEXT_BYTES_MAX).unwrap_or(bytes);
        if matches!(bytes, b"" | b"\"\"") {
            return String::new();
        }
        if !bytes.contains(&self.delimiters.escape) {
            return text(bytes);
        }
        let mut resolved = Vec::with_capacity(bytes.len());
        let mut rest = bytes;
        while let Some(at) = rest.iter().position(|byte| *byte == self.delimiters.escape) {
            let (plain, escaped) = rest.split_at(at);
            resolved.extend_from_slice(plain);
            let body = escaped.get(1..).unwrap_or_default();
            let end = body.iter().position(|byte| *byte == self.delimiters.escape);
            let sequence = end.and_then(|end| body.get(..end));
            if let Some((sequence, meaning)) =
                sequence.and_then(|s| Some((s, self.delimiters.unescape(s)?)))
            {
                resolved.extend(meaning);
                rest = body.get(sequence.len() + 1..).unwrap_or_default();
            } else {
                resolved.push(self.delimiters.escape);
                rest = body;
            }
        }
        resolved.extend_from_slice(rest);
        text(&resolved)
    }
}

impl PartialEq for Field<'_> {
    fn eq(&self, other: &Self) -> bool {
        self.bytes == other.bytes
    }
}
