//! Gives fuzzed bytes to the decoders of rollup files.

use std::hint::black_box;

use wardmesh_common::time::Timestamp;

use super::Manifest;
use super::record::{Body, Key, take_record};
use super::segment::Footer;
use crate::store::fields::{Fields, seal};

/// Whether the bytes are a manifest, a footer that follows one byte, or a block of records.
pub(crate) fn decode(bytes: &[u8]) -> bool {
    // A fuzzer would not find the checksum.
    let sealed = seal(bytes.to_vec());
    Manifest::decode(&sealed).is_ok() | Footer::decode(&sealed, 1).is_some() | (records(bytes) > 0)
}

fn records(block: &[u8]) -> usize {
    let mut fields = Fields(block);
    let row = |(key, body)| {
        let (key, body) = (Key::read(key)?, Body::read(body, Timestamp::EPOCH)?);
        black_box(body.cells().count());
        key.row(key.site.parse().ok()?, &body)
    };
    std::iter::from_fn(|| take_record(&mut fields)).filter_map(row).count()
}
