//! One audit file: `"WMAU" · version u8 · head · body`. Each block is `length u32 · CRC-32C u32 · bytes`.
//!
//! The head is `first number u64 · newest time u64 · last hash [32] · (lowest place u64 · length u8 · tenant)…`. The body
//! is the records, as one LZ4 block after their length. Numbers are little-endian.

use std::collections::BTreeMap;
use std::io::{self, Read};

use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::audit::AuditRecord;

const START: [u8; 5] = *b"WMAU\x01";

/// More than the largest entries take.
pub(super) const BLOCK_BYTES_MAX: usize = 32 << 20;

pub(super) fn damaged() -> io::Error {
    io::Error::new(
        io::ErrorKind::InvalidData,
        "the audit file is damaged, or a newer release wrote it",
    )
}

/// A file's summary, by which a reader can skip it.
pub(super) struct Head {
    pub(super) first: u64,
    pub(super) newest: Timestamp,
    pub(super) last_hash: [u8; 32],
    /// By tenant.
    pub(super) lowest_places: BTreeMap<String, u64>,
}

/// A verified file.
pub(super) struct Segment {
    pub(super) head: Head,
    pub(super) bytes: Vec<u8>,
    body: usize,
}

fn write_block(out: &mut Vec<u8>, block: &[u8]) {
    out.extend((block.len() as u32).to_le_bytes());
    out.extend(crc32c::crc32c(block).to_le_bytes());
    out.extend(block);
}

pub(super) fn read_array<const N: usize>(from: &mut impl Read) -> io::Result<[u8; N]> {
    let mut bytes = [0; N];
    match from.read_exact(&mut bytes) {
        Err(cause) if cause.kind() == io::ErrorKind::UnexpectedEof => Err(damaged()),
        read => read.map(|()| bytes),
    }
}

fn read_block(from: &mut impl Read) -> io::Result<Vec<u8>> {
    let (length, sum) =
        (u32::from_le_bytes(read_array(from)?), u32::from_le_bytes(read_array(from)?));
    let mut block = Vec::new();
    from.by_ref().take(u64::from(length).min(BLOCK_BYTES_MAX as u64)).read_to_end(&mut block)?;
    let is_whole = block.len() == length as usize && crc32c::crc32c(&block) == sum;
    is_whole.then_some(block).ok_or_else(damaged)
}

impl Head {
    pub(super) fn read(mut from: impl Read) -> io::Result<Self> {
        if read_array(&mut from)? != START {
            return Err(damaged());
        }
        let block = read_block(&mut from)?;
        let from = &mut block.as_slice();
        let first = u64::from_le_bytes(read_array(from)?);
        let newest = Timestamp::from_nanos(u64::from_le_bytes(read_array(from)?));
        let mut head =
            Self { first, newest, last_hash: read_array(from)?, lowest_places: BTreeMap::new() };
        while !from.is_empty() {
            let (place, [length]) = (u64::from_le_bytes(read_array(from)?), read_array(from)?);
            let tenant = from.split_off(..usize::from(length)).ok_or_else(damaged)?;
            head.lowest_places.insert(String::from_utf8_lossy(tenant).into_owned(), place);
        }
        Ok(head)
    }

    fn encode(&self) -> Vec<u8> {
        let numbers = [self.first, self.newest.as_nanos()].map(u64::to_le_bytes);
        let mut out = [numbers.as_flattened(), &self.last_hash].concat();
        for (tenant, place) in &self.lowest_places {
            out.extend(place.to_le_bytes());
            out.push(tenant.len() as u8);
            out.extend(tenant.as_bytes());
        }
        out
    }
}

impl Segment {
    fn new(head: Head, body: &[u8]) -> Self {
        let mut bytes = START.to_vec();
        write_block(&mut bytes, &head.encode());
        write_block(&mut bytes, body);
        Self { head, body: bytes.len() - body.len(), bytes }
    }

    /// `None` without a record.
    pub(super) fn of(records: &[AuditRecord]) -> Option<Self> {
        let entries = || records.iter().map(|record| &record.entry);
        let head = Head {
            first: entries().next()?.number,
            newest: entries().map(|entry| entry.at).max()?,
            last_hash: entries().next_back()?.hash(),
            lowest_places: entries().rev().fold(BTreeMap::new(), |mut places, entry| {
                places.insert(entry.tenant.to_string(), entry.place);
                places
            }),
        };
        let mut body = Vec::new();
        records.iter().for_each(|record| record.encode(&mut body));
        let mut packed = vec![0; lz4_flex::block::get_maximum_output_size(body.len())];
        let length = lz4_flex::block::compress_into(&body, &mut packed).ok()?;
        Some(Self::new(head, &[&(body.len() as u32).to_le_bytes(), packed.get(..length)?].concat()))
    }

    pub(super) fn read(from: &mut impl Read) -> io::Result<Self> {
        let head = Head::read(&mut *from)?;
        Ok(Self::new(head, &read_block(from)?))
    }

    pub(super) fn records(&self) -> io::Result<Vec<AuditRecord>> {
        let from = &mut self.bytes.get(self.body..).unwrap_or_default();
        let length = u32::from_le_bytes(read_array(from)?) as usize;
        let mut body = vec![0; length.min(BLOCK_BYTES_MAX)];
        lz4_flex::block::decompress_into(from, &mut body).map_err(|_| damaged())?;
        let (mut from, mut records) = (body.as_slice(), Vec::new());
        while !from.is_empty() {
            records.push(AuditRecord::decode(&mut from).ok_or_else(damaged)?);
        }
        Ok(records)
    }
}
