//! Addresses and names of the network as values: MAC addresses, VLANs, transports.

use std::fmt;
use std::net::IpAddr;
use std::str::FromStr;

/// An IEEE 802 48-bit MAC address (EUI-48), in wire order.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct MacAddress(pub [u8; 6]);

impl MacAddress {
    /// `ff:ff:ff:ff:ff:ff`.
    pub const BROADCAST: Self = Self([0xff; 6]);

    /// Whether the address is one station's: the group bit (IEEE 802 section 8.2.2) is clear and the
    /// address is not all zeros.
    #[must_use]
    #[inline]
    pub const fn is_unicast(self) -> bool {
        self.0[0] & 1 == 0 && !matches!(self.0, [0, 0, 0, 0, 0, 0])
    }

    /// Whether the address is locally administered (U/L bit set), as randomised ones are.
    #[must_use]
    pub const fn is_local(self) -> bool {
        self.0[0] & 2 != 0
    }

    /// Whether stations of two sites may hold the address at once: it is [local](Self::is_local), or routers that share one
    /// make it from their group's number, which is 1 nearly everywhere (VRRP, RFC 9568 section 7.3, and CARP; Cisco's HSRP
    /// and GLBP).
    #[must_use]
    #[inline]
    pub const fn is_reused(self) -> bool {
        let of_group = matches!(
            self.0,
            [0, 0, 0x5e, 0, 1 | 2, _]
                | [0, 0, 0x0c, 0x07, 0xac, _]
                | [0, 0, 0x0c, 0x9f, 0xf0..=0xff, _]
                | [0, 0x05, 0x73, 0xa0, 0..=0x0f, _]
                | [0, 0x07, 0xb4, 0, _, _]
        );
        of_group || self.is_local()
    }

    /// Its text in ASCII, as `Display` writes it: digit by digit, since format strings take ten times as long.
    #[must_use]
    pub fn digits(self) -> [u8; 17] {
        let mut text = *b"00:00:00:00:00:00";
        for (place, byte) in text.chunks_mut(3).zip(self.0) {
            [place[0], place[1]] = hex_digits(byte);
        }
        text
    }
}

/// Whether an address is anybody's: neither private (RFC 1918, RFC 4193) nor on this link or machine.
#[must_use]
#[inline]
pub fn is_public(ip: &IpAddr) -> bool {
    match ip {
        IpAddr::V4(ip) => {
            let shared = matches!(ip.octets(), [100, 64..=127, ..]);
            !(ip.is_private()
                || ip.is_loopback()
                || ip.is_link_local()
                || ip.is_multicast()
                || ip.is_broadcast()
                || ip.is_unspecified()
                || ip.is_documentation()
                || shared)
        }
        IpAddr::V6(ip) => matches!(ip.segments(), [0x2000..=0x3fff, ..]),
    }
}

/// Whether no router forwards packets from an address (RFC 3927, RFC 4291).
#[must_use]
#[inline]
pub const fn is_link_local(ip: IpAddr) -> bool {
    match ip {
        IpAddr::V4(ip) => ip.is_link_local(),
        IpAddr::V6(ip) => ip.is_unicast_link_local(),
    }
}

/// Orders a device's addresses for display: routable before link-local, and then IPv4 before IPv6.
#[must_use]
pub fn display_rank(ip: IpAddr) -> impl Ord {
    (is_link_local(ip), ip.is_ipv6())
}

/// Whether an address is public, or in a documentation range, which stands for the internet in examples and tests.
#[must_use]
#[inline]
pub fn is_global(ip: &IpAddr) -> bool {
    is_public(ip) || matches!(ip, IpAddr::V4(ip) if ip.is_documentation())
}

/// A byte as two lower-case hexadecimal digits in ASCII.
#[must_use]
pub fn hex_digits(byte: u8) -> [u8; 2] {
    static BYTES: [[u8; 2]; 256] = {
        let (digits, mut bytes, mut byte) = (b"0123456789abcdef", [[0; 2]; 256], 0);
        while byte < 256 {
            bytes[byte] = [digits[byte >> 4], digits[byte & 15]];
            byte += 1;
        }
        bytes
    };
    BYTES[usize::from(byte)]
}

/// Each byte in decimal digits with a dot behind them, and how many characters these are.
static OCTETS: [([u8; 4], u8); 256] = {
    let (mut octets, mut octet) = ([([b'.'; 4], 0); 256], 0);
    while octet < 256 {
        let (text, length) = &mut octets[octet];
        let mut least = if octet >= 100 {
            100
        } else if octet >= 10 {
            10
        } else {
            1
        };
        while least > 0 {
            text[*length as usize] = b'0' + (octet / least % 10) as u8;
            *length += 1;
            least /= 10;
        }
        *length += 1;
        octet += 1;
    }
    octets
};

/// Appends an IP address as its `Display` writes it; IPv4 by the octet, since format strings take ten times as long.
pub(crate) fn write_ip(out: &mut Vec<u8>, ip: IpAddr) {
    let IpAddr::V4(ip) = ip else { return out.extend_from_slice(ip.to_string().as_bytes()) };
    let (mut text, mut length) = ([0; 16], 0);
    for octet in ip.octets() {
        let (digits, count) = OCTETS[usize::from(octet)];
        text[length..length + 4].copy_from_slice(&digits);
        length += usize::from(count);
    }
    // All of it, which is copied at once, and then what is too much off again.
    let end = out.len() + length - 1;
    out.extend_from_slice(&text);
    out.truncate(end);
}

/// An IP address as text: `192.0.2.9`.
#[must_use]
pub fn ip_text(ip: impl Into<IpAddr>) -> String {
    let mut text = Vec::with_capacity(15);
    write_ip(&mut text, ip.into());
    String::from_utf8(text).unwrap_or_default()
}

/// Lower-case hexadecimal with colons: `00:09:fb:12:34:56`.
impl fmt::Display for MacAddress {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(str::from_utf8(&self.digits()).unwrap_or_default())
    }
}

crate::text_in_json!(MacAddress);

/// A text that is no MAC address.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("'{0}' is not a MAC address such as 00:09:fb:12:34:56")]
pub struct NotAMac(String);

/// Reads twelve hexadecimal digits with `:`, `-`, `.` or nothing between them.
impl FromStr for MacAddress {
    type Err = NotAMac;

    fn from_str(text: &str) -> Result<Self, NotAMac> {
        let error = || NotAMac(text.to_owned());
        let mut digits = Vec::with_capacity(12);
        for character in text.chars().filter(|c| !matches!(c, ':' | '-' | '.')) {
            digits.push(character.to_digit(16).ok_or_else(error)? as u8);
        }
        let digits: [u8; 12] = digits.try_into().map_err(|_| error())?;
        Ok(Self(std::array::from_fn(|byte| digits[2 * byte] << 4 | digits[2 * byte + 1])))
    }
}

/// What carries a service: the IP protocol, or the link itself.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Transport {
    /// Frames without IP (ARP, LLDP).
    Link,
    /// RFC 9293.
    Tcp,
    /// RFC 768.
    Udp,
    /// RFC 792 and RFC 4443.
    Icmp,
    /// Any other IP protocol, by its IANA number.
    Other(u8),
}

crate::text_in_json!(Transport);

/// Reads what `Display` writes.
impl FromStr for Transport {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let numbered = text.strip_prefix("ip-").and_then(|number| number.parse().ok());
        let named = [Self::Link, Self::Tcp, Self::Udp, Self::Icmp];
        let named = || named.into_iter().find(|one| one.to_string() == text);
        numbered
            .map(Self::Other)
            .or_else(named)
            .ok_or_else(|| format!("'{text:.80}' is no transport"))
    }
}

impl fmt::Display for Transport {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Link => f.write_str("link"),
            Self::Tcp => f.write_str("tcp"),
            Self::Udp => f.write_str("udp"),
            Self::Icmp => f.write_str("icmp"),
            Self::Other(number) => write!(f, "ip-{number}"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reads_the_usual_spellings() {
        let mac = MacAddress([0, 9, 0xfb, 0x12, 0x34, 0x56]);
        for text in ["00:09:fb:12:34:56", "00-09-FB-12-34-56", "0009.fb12.3456", "0009FB123456"] {
            assert_eq!(text.parse(), Ok(mac));
        }
        assert_eq!(mac.to_string(), "00:09:fb:12:34:56");
        for text in ["", "00:09:fb:12:34", "00:09:fb:12:34:5g", "00:09:fb:12:34:56:78"] {
            assert!(text.parse::<MacAddress>().is_err(), "{text}");
        }
    }

    #[test]
    fn addresses_are_written_as_ever() {
        for octet in 0..=255_u8 {
            let ip = std::net::Ipv4Addr::new(octet, 0, 255 - octet, octet / 3);
            assert_eq!(ip_text(ip), ip.to_string());
        }
        assert_eq!(ip_text(std::net::Ipv6Addr::LOCALHOST), "::1");
    }

    #[test]
    fn knows_group_and_local_addresses() {
        assert!(!MacAddress::BROADCAST.is_unicast());
        assert!(!MacAddress::default().is_unicast());
        assert!(MacAddress([2, 0, 0, 0, 0, 1]).is_local());
        let reused = |text: &str| text.parse::<MacAddress>().is_ok_and(MacAddress::is_reused);
        for text in ["02:00:00:00:00:01", "00:00:5e:00:01:01", "00:00:0c:07:ac:01"] {
            assert!(reused(text), "{text}");
        }
        assert!(!reused("00:00:0c:07:ad:01") && !reused("00:00:5e:00:53:01"));
        assert!(MacAddress([0, 0, 0, 0, 0, 1]).is_unicast());
    }
}
