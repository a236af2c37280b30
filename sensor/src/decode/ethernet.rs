//! IEEE 802.3: Ethernet II, LLC/SNAP and stacked 802.1Q / 802.1ad tags, vendors' tags and 802.1ah.

use wardmesh_common::net::MacAddress;

use super::Malformed;
use super::bytes::{at_most, header, malformed, split};
use super::link::Link;

/// EtherTypes (IEEE registry) that decoding itself knows.
pub(super) mod ethertype {
    pub(in crate::decode) const IPV4: u16 = 0x0800;
    pub(in crate::decode) const IPV6: u16 = 0x86dd;
    pub(in crate::decode) const PPP: u16 = 0x880b;
    /// Cisco's VN-Tag, TrustSec metadata and time tag.
    pub(super) const VN_TAG: u16 = 0x8926;
    pub(super) const TRUSTSEC: u16 = 0x8909;
    pub(super) const TIME_TAG: u16 = 0x8988;
    /// IEEE 802.1BR, the standard form of VN-Tag.
    pub(super) const E_TAG: u16 = 0x893f;
    /// IEEE 802.1ah: a service tag, then the customer's frame.
    pub(super) const BACKBONE: u16 = 0x88e7;
    /// A session's frames; those that find a server are 0x8863.
    pub(super) const PPPOE: u16 = 0x8864;
    pub(super) const MPLS: u16 = 0x8847;
    pub(super) const MPLS_MULTICAST: u16 = 0x8848;

    /// 802.1Q, 802.1ad, and two that switches used for stacked tags before 802.1ad.
    pub(super) fn is_tag(ethertype: u16) -> bool {
        matches!(ethertype, 0x8100 | 0x88a8 | 0x9100 | 0x9200)
    }
}

/// The largest value of the type field that is a length (IEEE 802.3 section 3.2.6).
const LENGTH_MAX: u16 = 1500;

/// The smallest that is an EtherType.
pub(super) const ETHERTYPE_MIN: u16 = 1536;

/// A QinQ pair, and as many again from a provider in between; more is an attack on parsers.
const TAGS_MAX: usize = 4;

/// Labels that one frame may bear: providers stack three or four.
const LABELS_MAX: usize = 16;

/// Reads a whole Ethernet frame.
#[inline(always)]
pub(super) fn read(bytes: &[u8]) -> Result<Link<'_>, Malformed> {
    let (head, rest) = header::<14>(bytes, "ethernet")?;
    let [d0, d1, d2, d3, d4, d5, s0, s1, s2, s3, s4, s5, t0, t1] = *head;
    Ok(Link {
        source: Some(MacAddress([s0, s1, s2, s3, s4, s5])),
        destination: Some(MacAddress([d0, d1, d2, d3, d4, d5])),
        ..payload(u16::from_be_bytes([t0, t1]), rest)?
    })
}

/// Removes the headers that switch fabrics put before or between VLAN tags.
pub(super) fn without_fabric_tags(mut link: Link<'_>) -> Result<Link<'_>, Malformed> {
    for _ in 0..=TAGS_MAX {
        let (protocol, length) = match (link.ethertype, link.bytes) {
            (ethertype::VN_TAG, _) => ("vntag", 4),
            (ethertype::E_TAG, _) => ("etag", 6),
            (ethertype::TIME_TAG, _) => ("ttag", 6),
            // A version, the number of words, and the words.
            (ethertype::TRUSTSEC, [_, words, ..]) => {
                ("trustsec", 2 + 4 * usize::from(*words).max(1))
            }
            (ethertype::BACKBONE, bytes) => {
                link = read(split(bytes, 4, "pbb")?.1)?;
                continue;
            }
            _ => return Ok(link),
        };
        let (next, rest) = header(split(link.bytes, length, protocol)?.1, protocol)?;
        let Link { vlan, outer_vlan, ethertype, bytes, .. } =
            payload(u16::from_be_bytes(*next), rest)?;
        let outer_vlan = link.outer_vlan.or(vlan.and(link.vlan)).or(outer_vlan);
        link = Link { vlan: vlan.or(link.vlan), outer_vlan, ethertype, bytes, ..link };
    }
    Err(malformed("ethernet", "tags_beyond_limit"))
}

/// Whether frames of this EtherType are known to carry no other hosts' traffic.
pub(crate) fn is_link_protocol(ethertype: u16) -> bool {
    matches!(
        ethertype,
        // LLC (spanning tree), ARP, wake-on-LAN, DEC MOP, RARP, AppleTalk, IPX.
        0 | 0x0806 | 0x0842 | 0x6001..=0x6004 | 0x8035 | 0x809b | 0x80f3 | 0x8137
        // Flow control, LACP, PPP control, PPPoE discovery, teaming and load-balancing heartbeats, EAPOL.
        | 0x8808 | 0x8809 | ethertype::PPP | 0x8863 | 0x886d | 0x886f | 0x888e
        // PROFINET, Realtek's loop detection, EtherCAT, GOOSE, LLDP, LLTD, MRP, MVRP to PTP, CFM, loopback.
        | 0x8892 | 0x8899 | 0x88a4 | 0x88b8 | 0x88cc | 0x88d9 | 0x88e3 | 0x88f5..=0x88f7 | 0x8902 | 0x9000
    )
}

/// Reads what follows a type field: tags, then a payload by EtherType or by length and LLC.
#[inline(always)]
pub(super) fn payload(first: u16, mut bytes: &[u8]) -> Result<Link<'_>, Malformed> {
    let (mut ethertype, mut vlan, mut tags) = (first, None, 0);
    let mut outer_vlan = None;
    while ethertype::is_tag(ethertype) {
        let (&[c0, c1, t0, t1], rest) = header::<4>(bytes, "vlan")?;
        tags += 1;
        if tags > TAGS_MAX {
            return Err(malformed("vlan", "tags_beyond_limit"));
        }
        let id = u16::from_be_bytes([c0, c1]) & 0x0fff;
        // A priority tag leaves the frame in the VLAN of the tag around it; 4095 is reserved (IEEE 802.1Q, table 9-2).
        if matches!(id, 1..=4094) {
            outer_vlan = outer_vlan.or(vlan);
            vlan = Some(id);
        }
        (ethertype, bytes) = (u16::from_be_bytes([t0, t1]), rest);
    }
    let (ethertype, bytes) = match ethertype {
        length @ 0..=LENGTH_MAX => llc(at_most(bytes, length.into()))?,
        ethertype::PPPOE => session(bytes),
        ethertype::MPLS | ethertype::MPLS_MULTICAST => below_labels(ethertype, bytes)?,
        ETHERTYPE_MIN.. => (ethertype, bytes),
        _ => return Err(malformed("ethernet", "neither_length_nor_type")),
    };
    Ok(Link { vlan, outer_vlan, ethertype, bytes, ..Link::default() })
}

/// PPP over Ethernet (RFC 2516): version and type, code, session, length, then PPP's protocol.
fn session(bytes: &[u8]) -> (u16, &[u8]) {
    match bytes {
        [0x11, 0, _, _, _, _, 0x00, 0x21, ip @ ..] => (ethertype::IPV4, ip),
        [0x11, 0, _, _, _, _, 0x00, 0x57, ip @ ..] => (ethertype::IPV6, ip),
        _ => (ethertype::PPPOE, bytes),
    }
}

/// MPLS (RFC 3032): what follows the label that is marked as the last tells itself by its first bits.
fn below_labels(labelled: u16, mut bytes: &[u8]) -> Result<(u16, &[u8]), Malformed> {
    let whole = bytes;
    for _ in 0..LABELS_MAX {
        let (&[_, _, last, _], rest) = header::<4>(bytes, "mpls")?;
        bytes = rest;
        if last & 1 == 1 {
            return Ok(match rest.first().map(|first| first >> 4) {
                Some(4) => (ethertype::IPV4, rest),
                Some(6) => (ethertype::IPV6, rest),
                _ => (labelled, whole),
            });
        }
    }
    Err(malformed("mpls", "labels_beyond_limit"))
}

/// IEEE 802.2; with SNAP and organisation 00-00-00 (RFC 1042) or 00-00-f8 (802.1H) an EtherType.
pub(super) fn llc(bytes: &[u8]) -> Result<(u16, &[u8]), Malformed> {
    match bytes {
        [0xaa, 0xaa, 0x03, 0x00, 0x00, 0x00 | 0xf8, high, low, rest @ ..] => {
            Ok((u16::from_be_bytes([*high, *low]), rest))
        }
        [_, _, _, ..] => Ok((0, bytes)),
        _ => Err(malformed("llc", "header_cut_short")),
    }
}
