//! The addresses that a DNS response gives for its question.

use std::net::{IpAddr, Ipv4Addr};

use super::message::Header;
use super::name::Name;
use crate::dissect::reader::Reader;

/// Answers that are read of one response.
const ANSWERS_MAX: usize = 32;

/// The name that was asked for and its wanted addresses, through any aliases. Allocates only if there are some.
pub(crate) fn resolved(
    response: &[u8],
    is_wanted: fn(&IpAddr) -> bool,
) -> Option<(String, Vec<IpAddr>)> {
    let addresses = addresses(response, is_wanted);
    if addresses.is_empty() {
        return None;
    }
    let (name, _) = Name::read(response, Header::BYTES).ok()?;
    Some((name.to_ascii_lower(), addresses))
}

/// A host's name and address in a response.
pub(crate) struct NamedHost {
    pub(crate) name: String,
    pub(crate) ip: IpAddr,
    /// The question was for the address's name.
    pub(crate) is_reverse: bool,
}

/// The host that a response names: the only address of its last alias, or that of a reverse lookup.
pub(crate) fn named_host(response: &[u8], is_wanted: fn(&IpAddr) -> bool) -> Option<NamedHost> {
    let mut all = records(response).filter(|record| matches!(record.kind, 1 | 12 | 28));
    let record = all.next().filter(|_| all.next().is_none())?;
    let name_at = |at| Some(Name::read(response, at).ok()?.0.to_ascii_lower());
    if let Some(ip) = address((record.kind, record.value)) {
        let name = name_at(is_wanted(&ip).then_some(record.name_at)?)?;
        return Some(NamedHost { name, ip, is_reverse: false });
    }
    let reversed: Ipv4Addr = name_at(Header::BYTES)?.strip_suffix(".in-addr.arpa")?.parse().ok()?;
    let ip = Some(Ipv4Addr::from_bits(reversed.to_bits().swap_bytes()).into()).filter(is_wanted)?;
    Some(NamedHost { name: name_at(record.value_at)?, ip, is_reverse: true })
}

/// An answer, with the offsets of its name and its value in the response.
struct Record<'a> {
    kind: u16,
    value: &'a [u8],
    name_at: usize,
    value_at: usize,
}

pub(super) fn addresses(response: &[u8], is_wanted: fn(&IpAddr) -> bool) -> Vec<IpAddr> {
    let all = records(response).filter_map(|record| address((record.kind, record.value)));
    all.filter(is_wanted).collect()
}

fn records(response: &[u8]) -> impl Iterator<Item = Record<'_>> {
    let header =
        Header::read(response).filter(|header| header.is_response() && header.is_ordinary());
    let mut reader = Reader::new(response.get(Header::BYTES..).unwrap_or_default());
    let count = header
        .and_then(|header| skip_name(&mut reader).and(reader.skip(4)).map(|()| header.answers()));
    let records = std::iter::from_fn(move || {
        let name_at = response.len() - reader.remaining();
        skip_name(&mut reader)?;
        let kind = reader.u16()?;
        reader.skip(6)?;
        let value = reader.prefixed_u16()?;
        Some(Record {
            kind,
            value,
            name_at,
            value_at: response.len() - reader.remaining() - value.len(),
        })
    });
    records.take(count.unwrap_or(0).min(ANSWERS_MAX))
}

/// The address in an A or AAAA record, given its type and value.
pub(in crate::dissect) fn address((kind, value): (u16, &[u8])) -> Option<IpAddr> {
    match kind {
        1 => <[u8; 4]>::try_from(value).ok().map(IpAddr::from),
        28 => <[u8; 16]>::try_from(value).ok().map(IpAddr::from),
        _ => None,
    }
}

fn skip_name(reader: &mut Reader<'_>) -> Option<()> {
    loop {
        match reader.u8()? {
            0 => return Some(()),
            length @ 1..=63 => reader.skip(length.into())?,
            _ => return reader.skip(1),
        }
    }
}
