//! Writes segments: from a memtable, or by merging those of one day.

use std::fs::{self, File};
use std::hash::Hasher;
use std::io::{self, BufWriter, Write};
use std::path::Path;
use std::sync::Arc;

use siphasher::sip::SipHasher13;

use super::memtable::Memtable;
use super::record::{Body, Key, put_body, put_key, put_record, subject, take_record};
use super::row::Counts;
use super::segment::{self, Footer, Reader, Segment};
use crate::fields::{Fields, seal};

/// A query by device expands whole blocks; at this size that takes a few microseconds.
const BLOCK_BYTES: usize = 8 * 1024;

/// Index entries in a 4 KiB page.
const PAGE_ENTRIES: usize = 512;

const DRAFT: &str = "segment.draft";

struct Writer<'a> {
    folder: &'a Path,
    out: BufWriter<File>,
    hasher: SipHasher13,
    footer: Footer,
    block: Vec<u8>,
    body: Vec<u8>,
    index: Vec<[u32; 2]>,
}

impl<'a> Writer<'a> {
    fn create(folder: &'a Path, footer: Footer) -> io::Result<Self> {
        let out = BufWriter::with_capacity(256 * 1024, File::create(folder.join(DRAFT))?);
        let (hasher, block, body, index) = Default::default();
        Ok(Self { folder, out, hasher, footer, block, body, index })
    }

    /// Adds the next record in key order, and empties `cells`.
    fn push(&mut self, key: &[u8], index: u64, cells: &mut Vec<(u64, Counts)>) -> io::Result<()> {
        if self.block.len() >= BLOCK_BYTES {
            self.end_block()?;
        }
        let ends = Key::read(key).ok_or_else(|| segment::damaged(self.folder))?.ends;
        self.index.extend(ends.map(|end| [subject(&end), self.footer.ends.len() as u32]));
        self.footer.index = self.footer.index.max(index);
        self.body.clear();
        put_body(&mut self.body, self.footer.day, index, cells);
        put_record(&mut self.block, key, &self.body);
        cells.clear();
        Ok(())
    }

    fn end_block(&mut self) -> io::Result<()> {
        let packed = lz4_flex::block::compress_prepend_size(&self.block);
        self.block.clear();
        self.part(packed).map(drop)
    }

    /// Returns the part's length.
    fn part(&mut self, bytes: Vec<u8>) -> io::Result<u32> {
        let bytes = seal(bytes);
        self.hasher.write(&bytes);
        self.footer.ends.push(self.footer.ends.last().unwrap_or(&0) + bytes.len() as u64);
        self.out.write_all(&bytes).map(|()| bytes.len() as u32)
    }

    fn finish(mut self) -> io::Result<Arc<Segment>> {
        self.end_block()?;
        let mut index = std::mem::take(&mut self.index);
        index.sort_unstable();
        index.dedup();
        for page in index.chunks(PAGE_ENTRIES) {
            self.footer.fences.push(page[0][0]);
            self.part(
                page.as_flattened().iter().flat_map(|number| number.to_le_bytes()).collect(),
            )?;
        }
        let length = self.part(self.footer.encode())?;
        self.out.write_all(&length.to_le_bytes())?;
        self.hasher.write(&length.to_le_bytes());
        self.out.into_inner()?.sync_all()?;
        // Peers ask for the manifest as file 0.
        let id = self.hasher.finish().max(1);
        let path = segment::path(self.folder, id);
        fs::rename(self.folder.join(DRAFT), &path)?;
        Segment::open(path, id).map(Arc::new)
    }
}

/// Writes one segment for each day of a memtable.
pub(super) fn write(folder: &Path, table: &Memtable) -> io::Result<Vec<Arc<Segment>>> {
    let (mut keys, mut order) = (Vec::new(), Vec::with_capacity(table.cells.len()));
    for cell in &table.cells {
        let (start, row) = (keys.len(), table.names.row(cell));
        put_key(&mut keys, table.names.tenant(cell), &row);
        order.push((row.from, start..keys.len(), cell));
    }
    let mut order: Vec<_> =
        order.into_iter().map(|(day, key, cell)| (day, &keys[key], cell)).collect();
    order.sort_unstable_by_key(|(day, key, _)| (*day, *key));
    let (mut segments, mut cells) = (Vec::new(), Vec::new());
    for of_day in order.chunk_by(|one, other| one.0 == other.0) {
        let day = of_day[0].0;
        let hours = table
            .hours()
            .filter(|(_, of, _)| *of == day)
            .map(|(site, _, hours)| (site.clone(), hours))
            .collect();
        let mut writer = Writer::create(
            folder,
            Footer { day, received: table.received, hours, ..Footer::default() },
        )?;
        for of_key in of_day.chunk_by(|one, other| one.1 == other.1) {
            let mut index = 0;
            for (.., cell) in of_key {
                let minute = cell.counts.first.since(day).as_secs() / 60;
                cells
                    .push((if cell.is_by_minute { minute } else { minute / 60 * 60 }, cell.counts));
                index = cell.index.max(index);
            }
            writer.push(of_key[0].1, index, &mut cells)?;
        }
        segments.push(writer.finish()?);
    }
    Ok(segments)
}

/// A position among a segment's records.
struct Cursor<'a> {
    reader: Reader<'a>,
    next_block: usize,
    block: Vec<u8>,
    offset: usize,
}

impl Cursor<'_> {
    fn record(&self) -> Option<(&[u8], &[u8])> {
        take_record(&mut Fields(&self.block[self.offset..]))
    }

    fn advance(&mut self) -> io::Result<()> {
        let mut rest = Fields(&self.block[self.offset..]);
        take_record(&mut rest);
        self.offset = self.block.len() - rest.0.len();
        if rest.0.is_empty() && self.next_block < self.reader.segment.blocks() {
            (self.block, self.offset) = (self.reader.block(self.next_block)?, 0);
            self.next_block += 1;
        }
        Ok(())
    }
}

/// Merges segments of one day, holding one block of each in memory.
pub(super) fn merge(folder: &Path, segments: &[Arc<Segment>]) -> io::Result<Arc<Segment>> {
    let (mut footer, mut cursors) = (Footer::default(), Vec::new());
    for segment in segments {
        footer.day = segment.footer.day;
        footer.received = footer.received.max(segment.footer.received);
        for (site, hours) in &segment.footer.hours {
            *footer.hours.entry(site.clone()).or_default() |= hours;
        }
        let mut cursor =
            Cursor { reader: segment.reader()?, next_block: 0, block: Vec::new(), offset: 0 };
        cursor.advance()?;
        cursors.push(cursor);
    }
    let (day, mut writer) = (footer.day, Writer::create(folder, footer)?);
    let (mut key, mut cells) = (Vec::new(), Vec::new());
    while let Some(least) = cursors.iter().filter_map(|cursor| Some(cursor.record()?.0)).min() {
        least.clone_into(&mut key);
        let mut index = 0;
        for cursor in &mut cursors {
            let Some((_, body)) = cursor.record().filter(|(own, _)| *own == key) else { continue };
            let body = Body::read(body, day).ok_or_else(|| cursor.reader.damaged())?;
            cells.extend(body.cells());
            index = body.index.max(index);
            cursor.advance()?;
        }
        writer.push(&key, index, &mut cells)?;
    }
    writer.finish()
}
