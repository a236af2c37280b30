//! Walks the files of publishers: gzip, zip and tar archives, feeds of any size, and single documents.

use std::cell::Cell;
use std::io::{self, BufReader, Cursor, Read, Seek};

use flate2::bufread::MultiGzDecoder;
use serde_json::value::RawValue;
use wardmesh_common::time::Timestamp;
use wardmesh_files::{FILE_BYTES_MAX, HEAD_BYTES, Packing, text};

use super::Layout;
use super::list::{List, TOO_LARGE};

/// Layers of packing. The CVE List has a zip file in a zip file.
const DEPTH_MAX: usize = 4;

/// The long names and extended headers of one tar member, which are read into memory whole.
const TAR_HEADERS_BYTES_MAX: u64 = 64 << 10;

/// Something in a file.
pub enum Item<'a> {
    /// The JSON of one record. It is `alone` if the file holds nothing else.
    Record { json: &'a str, layout: Option<Layout>, is_alone: bool },
    /// The end of one of NVD's feeds or API pages.
    Envelope { timestamp: Option<Timestamp>, records: u64, total: Option<u64> },
    /// Any other document. `name` is empty for the file itself.
    Document { name: &'a str, bytes: Vec<u8> },
}

#[derive(Debug)]
pub enum WalkError<E> {
    /// The file is damaged or exceeds a limit.
    Invalid(String),
    /// A list of records is malformed, or packed in a way that is not supported.
    Unreadable(String),
    /// The visitor failed.
    Stopped(E),
}

impl<E> From<io::Error> for WalkError<E> {
    fn from(cause: io::Error) -> Self {
        Self::Invalid(cause.to_string())
    }
}

impl<E> From<zip::result::ZipError> for WalkError<E> {
    fn from(cause: zip::result::ZipError) -> Self {
        Self::Invalid(format!("damaged zip archive: {cause}"))
    }
}

pub trait Seekable: Read + Seek {}

impl<T: Read + Seek> Seekable for T {}

pub struct Walker<'a, E> {
    /// The bytes that may still be unpacked, in all layers together.
    pub budget: &'a Cell<u64>,
    /// Copies a zip archive to a place where it can be read from its end.
    pub spool: fn(&mut dyn Read) -> io::Result<Box<dyn Seekable>>,
    pub visit: &'a mut dyn FnMut(Item<'_>) -> Result<(), E>,
}

/// A spool in memory, for files within the size limit of imports.
pub fn spool_in_memory(from: &mut dyn Read) -> io::Result<Box<dyn Seekable>> {
    let mut bytes = Vec::new();
    from.take(FILE_BYTES_MAX as u64 + 1).read_to_end(&mut bytes)?;
    match bytes.len() > FILE_BYTES_MAX {
        true => Err(io::Error::other(wardmesh_files::FileError::TooLarge)),
        false => Ok(Box::new(Cursor::new(bytes))),
    }
}

/// Whether a file is an archive or has records, and so is no single document of another kind.
pub fn is_bulk(
    from: &mut dyn Read,
    spool: fn(&mut dyn Read) -> io::Result<Box<dyn Seekable>>,
) -> bool {
    // Most feeds name their format first, which saves unpacking them twice.
    let (mut head, mut start) = (Vec::new(), Vec::new());
    _ = from.take(8 * HEAD_BYTES).read_to_end(&mut head);
    _ = MultiGzDecoder::new(head.as_slice()).take(HEAD_BYTES).read_to_end(&mut start);
    if starts_feed(&start) {
        return true;
    }
    let mut first = |item: Item<'_>| Err(!matches!(item, Item::Document { name: "", .. }));
    let budget = &Cell::new(2 * FILE_BYTES_MAX as u64);
    match (Walker { budget, spool, visit: &mut first }).walk(&mut head.as_slice().chain(from)) {
        Err(WalkError::Stopped(is_bulk)) => is_bulk,
        // A single document reaches its own limit first.
        Err(WalkError::Invalid(_)) => budget.get() == 0,
        Err(WalkError::Unreadable(_)) | Ok(()) => true,
    }
}

/// Fails once `left` is used up.
struct Limited<'a, R> {
    inner: R,
    left: &'a Cell<u64>,
}

impl<R: Read> Read for Limited<'_, R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let count = self.inner.read(buffer)?;
        let left = self.left.get().checked_sub(count as u64);
        self.left.set(left.unwrap_or(0));
        left.map(|_| count)
            .ok_or_else(|| io::Error::other("the unpacked content exceeds the limit"))
    }
}

impl<E> Walker<'_, E> {
    pub fn walk(&mut self, from: &mut dyn Read) -> Result<(), WalkError<E>> {
        self.unpack(from, "", 0)
    }

    fn unpack(
        &mut self,
        from: &mut dyn Read,
        name: &str,
        depth: usize,
    ) -> Result<(), WalkError<E>> {
        if depth > DEPTH_MAX {
            return Err(WalkError::Invalid(format!("more than {DEPTH_MAX} nested archives")));
        }
        let mut head = Vec::new();
        from.take(HEAD_BYTES).read_to_end(&mut head)?;
        let mut all = head.as_slice().chain(from);
        match Packing::of(&head) {
            Some(Packing::Gzip) => {
                let inner = MultiGzDecoder::new(BufReader::new(all));
                self.unpack(&mut Limited { inner, left: self.budget }, name, depth + 1)
            }
            Some(Packing::Zip) => {
                let mut archive = zip::ZipArchive::new((self.spool)(&mut all)?)?;
                // A workbook with KEV or EPSS data is one document.
                if archive.index_for_name("[Content_Types].xml").is_some() {
                    let mut file = archive.into_inner();
                    file.rewind()?;
                    return self.document(&mut file, name);
                }
                for at in 0..archive.len() {
                    let member = archive.by_index(at)?;
                    let name = member.name().map(|name| name.to_string()).unwrap_or_default();
                    self.member(&mut Limited { inner: member, left: self.budget }, &name, depth)?;
                }
                Ok(())
            }
            Some(Packing::Xz) => {
                Err(WalkError::Unreadable("xz is not supported: unpack the file first".to_owned()))
            }
            Some(Packing::Tar) => self.tar(&mut all, depth),
            None => self.document(&mut all, name),
        }
    }

    fn tar(&mut self, from: &mut dyn Read, depth: usize) -> Result<(), WalkError<E>> {
        let left = &Cell::new(TAR_HEADERS_BYTES_MAX);
        for member in tar::Archive::new(Limited { inner: &mut *from, left }).entries()? {
            let mut member = member?;
            let name = String::from_utf8_lossy(&member.path_bytes()).into_owned();
            // The holes of a sparse file would not count towards the budget.
            if member.header().entry_type().is_gnu_sparse() {
                let cause = "sparse files are not supported: pack the archive without --sparse";
                return Err(WalkError::Unreadable(format!("{name:.200}: {cause}")));
            }
            left.set(u64::MAX);
            self.member(&mut member, &name, depth)?;
            io::copy(&mut member, &mut io::sink())?;
            left.set(TAR_HEADERS_BYTES_MAX);
        }
        // Only the end of a gzip stream shows that nothing was cut off.
        Ok(io::copy(&mut from.take(FILE_BYTES_MAX as u64), &mut io::sink()).map(drop)?)
    }

    fn member(
        &mut self,
        from: &mut dyn Read,
        name: &str,
        depth: usize,
    ) -> Result<(), WalkError<E>> {
        let lower = name.to_ascii_lowercase();
        let is_data =
            [".json", ".json.gz", ".json.xz", ".zip"].iter().any(|end| lower.ends_with(end));
        if !is_data || lower.starts_with("__macosx/") {
            return Ok(());
        }
        self.unpack(from, name, depth + 1).map_err(|cause| match cause {
            WalkError::Invalid(cause) | WalkError::Unreadable(cause) => {
                WalkError::Unreadable(format!("{name:.200}: {cause}"))
            }
            stopped => stopped,
        })
    }

    fn document(&mut self, from: &mut dyn Read, name: &str) -> Result<(), WalkError<E>> {
        let mut bytes = Vec::new();
        from.take(FILE_BYTES_MAX as u64 + 1).read_to_end(&mut bytes)?;
        if bytes.len() > FILE_BYTES_MAX {
            return match starts_feed(&bytes[..1 << 16]) {
                true => List::walk(&mut Cursor::new(bytes).chain(from), self.visit),
                false => Err(WalkError::Invalid(TOO_LARGE.to_owned())),
            };
        }
        let mut emit = |item: Item<'_>| (self.visit)(item).map_err(WalkError::Stopped);
        let Ok(json) = text(&bytes) else { return emit(Item::Document { name, bytes }) };
        if let layout @ Some(_) = Layout::of(&json) {
            return emit(Item::Record { json: &json, layout, is_alone: name.is_empty() });
        }
        if let Some(record) = only_record(&json).filter(|_| name.is_empty()) {
            let layout = Some(Layout::NvdItem);
            return emit(Item::Record { json: record.get(), layout, is_alone: true });
        }
        match json.trim_start().as_bytes().first() {
            Some(b'{') if is_feed(&json) => List::walk(&mut json.as_bytes(), self.visit),
            Some(b'[') if is_list(&json) => List::walk(&mut json.as_bytes(), self.visit),
            _ => emit(Item::Document { name, bytes }),
        }
    }
}

/// Whether a JSON object has a member that only lists of records have. It may be cut off.
fn is_feed(json: &str) -> bool {
    let ends = [
        &json[..json.floor_char_boundary(512)],
        &json[json.ceil_char_boundary(json.len().saturating_sub(512))..],
    ];
    let members =
        ["\"NVD_CVE\"", "\"resultsPerPage\"", "\"cve_items\"", "\"CVE_data_type\"", "\"vulns\""];
    ends.iter().any(|end| members.iter().any(|member| end.contains(member)))
}

fn starts_feed(start: &[u8]) -> bool {
    let start = String::from_utf8_lossy(start);
    start.trim_start().starts_with('{') && (is_feed(&start) || start.contains("open.fda.gov/terms"))
}

/// The record in the answer of NVD's API to a query for one CVE.
fn only_record(json: &str) -> Option<&RawValue> {
    #[derive(serde::Deserialize)]
    #[serde(rename_all = "camelCase")]
    struct Page<'a> {
        total_results: u64,
        #[serde(borrow)]
        vulnerabilities: [&'a RawValue; 1],
    }
    let Page { total_results, vulnerabilities: [record] } = serde_json::from_str(json).ok()?;
    (total_results == 1).then_some(record)
}

/// Whether a JSON array starts with a record.
fn is_list(json: &str) -> bool {
    let first = serde_json::Deserializer::from_str(&json.trim_start()[1..]).into_iter().next();
    first.is_some_and(|first: Result<&RawValue, _>| {
        first.is_ok_and(|one| Layout::of(one.get()).is_some())
    })
}
