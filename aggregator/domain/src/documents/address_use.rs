//! A person's statement of how an address is used.

use std::fmt;
use std::net::IpAddr;
use std::str::FromStr;

use ipnet::IpNet;
use wardmesh_common::id::SiteId;
use wardmesh_common::net::MacAddress;

use super::Kind;
use crate::state::storage::record::{record, variants, words};

/// How many devices an address stands for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Use {
    /// One device.
    Single,
    /// Several devices at once.
    Relay,
    /// One device after another.
    Pool,
    /// One role on several machines.
    Service,
}

wardmesh_common::words_in_json!(Use);

words!(Use { Single => "single", Relay => "relay", Pool => "pool", Service => "service" });

/// The addresses that a statement covers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Addresses {
    /// A prefix, or one IP address.
    Prefix(IpNet),
    /// One MAC address.
    Mac(MacAddress),
}

variants!(Addresses { 0 => Prefix, 1 => Mac });

impl fmt::Display for Addresses {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Prefix(one) if one.prefix_len() == one.max_prefix_len() => one.addr().fmt(f),
            Self::Prefix(prefix) => prefix.fmt(f),
            Self::Mac(mac) => mac.fmt(f),
        }
    }
}

impl FromStr for Addresses {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let text = text.trim();
        match text.parse::<IpAddr>().map(IpNet::from).or_else(|_| text.parse::<IpNet>()) {
            Ok(prefix) if prefix != prefix.trunc() => {
                Err(format!("{prefix} has host bits set: the network is {}", prefix.trunc()))
            }
            Ok(prefix) if prefix.prefix_len() == 0 => {
                Err(format!("{prefix} covers every address: name the shared ones"))
            }
            Ok(prefix) => Ok(Self::Prefix(prefix)),
            Err(_) => match text.parse::<MacAddress>() {
                Ok(mac) if mac.is_unicast() => Ok(Self::Mac(mac)),
                Ok(mac) => Err(format!("{mac} is not the MAC address of one station")),
                Err(_) => Err(format!(
                    "'{text:.60}' is not an IP address, a prefix such as 10.8.0.0/24 or a MAC address"
                )),
            },
        }
    }
}

/// The use of some addresses of a site. It overrides all signs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AddressUse {
    /// The site.
    pub site: SiteId,
    /// The addresses.
    pub addresses: Addresses,
    /// Their use.
    pub kind: Use,
}

record!(AddressUse { site, addresses, kind });

impl AddressUse {
    /// A statement.
    pub const fn new(site: SiteId, addresses: Addresses, kind: Use) -> Self {
        Self { site, addresses, kind }
    }

    /// The key of the document about some addresses.
    pub fn key(site: &SiteId, addresses: Addresses) -> String {
        format!("{site} {addresses}")
    }
}

impl Kind for AddressUse {
    const NAME: &str = "address-use";
    const VERSION: u16 = 1;
}
