//! Splits a JSON list of records, bare or in a feed's envelope, while it is read.
//!
//! `serde_json` reads a stream byte by byte, which is five times slower than parsing each value in a buffer.

use std::io::Read;

use serde::de::DeserializeOwned;
use serde_json::value::RawValue;
use wardmesh_files::FILE_BYTES_MAX;

use super::archive::{Item, WalkError};
use super::{Layout, time};

pub(super) const TOO_LARGE: &str = "a document or record exceeds the limit of 50 MiB";

const CHUNK_BYTES: usize = 256 << 10;

pub(super) struct List<'a, E> {
    from: &'a mut dyn Read,
    visit: &'a mut dyn FnMut(Item<'_>) -> Result<(), E>,
    buffer: Vec<u8>,
    /// The first byte of the buffer that has not been parsed.
    at: usize,
    records: u64,
}

impl<'a, E> List<'a, E> {
    pub(super) fn walk(
        from: &'a mut dyn Read,
        visit: &'a mut dyn FnMut(Item<'_>) -> Result<(), E>,
    ) -> Result<(), WalkError<E>> {
        let mut list = Self { from, visit, buffer: Vec::new(), at: 0, records: 0 };
        match list.peek()? {
            Some(b'[') => list.records(None)?,
            _ => list.feed()?,
        }
        list.peek()?.map_or(Ok(()), |_| Err(list.invalid("trailing characters")))
    }

    fn feed(&mut self) -> Result<(), WalkError<E>> {
        let (mut timestamp, mut total) = (None, None);
        self.sequence(*b"{}", |list| {
            let name: String = list.parse()?;
            list.expect(b':')?;
            match name.as_str() {
                "vulnerabilities" => list.records(Some(Layout::NvdItem))?,
                "cve_items" | "vulns" | "results" => list.records(None)?,
                "timestamp" => timestamp = time(&list.parse::<String>()?),
                "totalResults" => total = Some(list.parse()?),
                "CVE_data_type" => {
                    return Err(list.invalid("NVD's 1.1 feeds are retired: use the 2.0 feeds"));
                }
                _ => _ = list.value()?,
            }
            Ok(())
        })?;
        (self.visit)(Item::Envelope { timestamp, records: self.records, total })
            .map_err(WalkError::Stopped)
    }

    fn records(&mut self, layout: Option<Layout>) -> Result<(), WalkError<E>> {
        self.sequence(*b"[]", |list| {
            let record = list.value()?;
            list.records += 1;
            (list.visit)(Item::Record { json: record.get(), layout, is_alone: false })
                .map_err(WalkError::Stopped)
        })
    }

    /// Calls `element` for each part of an array or object.
    fn sequence(
        &mut self,
        [open, close]: [u8; 2],
        mut element: impl FnMut(&mut Self) -> Result<(), WalkError<E>>,
    ) -> Result<(), WalkError<E>> {
        self.expect(open)?;
        let mut has_more = self.peek()? != Some(close);
        while has_more {
            element(self)?;
            has_more = self.peek()? == Some(b',');
            self.at += usize::from(has_more);
        }
        self.expect(close)
    }

    fn parse<T: DeserializeOwned>(&mut self) -> Result<T, WalkError<E>> {
        serde_json::from_str(self.value()?.get()).map_err(|cause| self.invalid(cause))
    }

    fn value(&mut self) -> Result<Box<RawValue>, WalkError<E>> {
        loop {
            let rest = &self.buffer[self.at..];
            let mut values = serde_json::Deserializer::from_slice(rest).into_iter();
            let cause = match values.next() {
                // A number at the end of the buffer may go on.
                Some(Ok(value)) if values.byte_offset() < rest.len() => {
                    self.at += values.byte_offset();
                    return Ok(value);
                }
                Some(Err(cause)) => Some(cause).filter(|cause| !is_at_end(cause, rest)),
                _ => None,
            };
            if let Some(cause) = cause {
                return Err(self.invalid(cause));
            }
            if !self.fill()? {
                return Err(self.invalid("the file is cut off"));
            }
        }
    }

    fn expect(&mut self, wanted: u8) -> Result<(), WalkError<E>> {
        match self.peek()? {
            Some(next) if next == wanted => self.at += 1,
            Some(_) => return Err(self.invalid(format_args!("expected `{}`", char::from(wanted)))),
            None => return Err(self.invalid("the file is cut off")),
        }
        Ok(())
    }

    /// The next byte that is not white space.
    fn peek(&mut self) -> Result<Option<u8>, WalkError<E>> {
        loop {
            let rest = self.buffer[self.at..].trim_ascii_start();
            let next = rest.first().copied();
            self.at = self.buffer.len() - rest.len();
            if next.is_some() || !self.fill()? {
                return Ok(next);
            }
        }
    }

    /// Reads at least as much again as is held, so that a long value takes linear time. Returns false at the end.
    fn fill(&mut self) -> Result<bool, WalkError<E>> {
        self.buffer.drain(..std::mem::take(&mut self.at));
        let held = self.buffer.len();
        if held > FILE_BYTES_MAX {
            return Err(WalkError::Invalid(TOO_LARGE.to_owned()));
        }
        let wanted = held.max(CHUNK_BYTES).min(FILE_BYTES_MAX + 1 - held);
        Ok(self.from.take(wanted as u64).read_to_end(&mut self.buffer)? > 0)
    }

    fn invalid(&self, cause: impl ToString) -> WalkError<E> {
        let (records, cause) = (self.records, cause.to_string());
        WalkError::Unreadable(format!("invalid JSON after {records} records: {cause:.200}"))
    }
}

/// Whether more input could remove the error. A number that ends in `-`, `.` or `e` is reported as invalid.
fn is_at_end(cause: &serde_json::Error, input: &[u8]) -> bool {
    let lines = input.split(|byte| *byte == b'\n');
    cause.is_eof()
        || lines
            .enumerate()
            .last()
            .is_some_and(|(last, line)| (cause.line(), cause.column()) >= (last + 1, line.len()))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn records(json: &str) -> Result<Vec<String>, String> {
        let mut found = Vec::new();
        let mut visit = |item: Item<'_>| {
            found.push(match item {
                Item::Record { json, .. } => json.to_owned(),
                Item::Envelope { total, .. } => format!("{total:?}"),
                Item::Document { .. } => unreachable!(),
            });
            Ok::<_, ()>(())
        };
        List::walk(&mut json.as_bytes(), &mut visit).map_err(|cause| format!("{cause:?}"))?;
        Ok(found)
    }

    #[test]
    fn a_chunk_may_end_anywhere() {
        let record = "{\"a\": [-1.5e+3, true, null],\n \"b\": \"é\\u00e9\\\"\"}";
        let tail = format!(
            r#", "totalResults": 12345, "x": -0.5E-1, "vulns" : [ {record} , {record}]}} "#
        );
        for before in 0..=tail.len() {
            let json = format!(r#"{{"pad":"{}"{tail}"#, "x".repeat(CHUNK_BYTES - 9 - before));
            assert_eq!(records(&json).unwrap(), [record, record, "Some(12345)"], "{before}");
        }
    }

    #[test]
    fn malformed_lists_are_refused() {
        for json in [
            "[{},]",
            "[{} {}]",
            "[{}]x",
            "[{}",
            "[,]",
            r#"{"vulns":{}}"#,
            r#"{1:[]}"#,
            r#"{"a" 1}"#,
            "",
        ] {
            assert!(records(json).unwrap_err().contains("invalid JSON"), "{json}");
        }
        assert_eq!(records(" [ ] "), Ok(Vec::new()));
    }

    #[test]
    fn a_record_over_the_limit_is_refused() {
        let json = format!(r#"["{}"]"#, "x".repeat(FILE_BYTES_MAX));
        assert!(records(&json).unwrap_err().contains(TOO_LARGE));
    }
}
