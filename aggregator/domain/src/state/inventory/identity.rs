//! What makes a device the same one.
//!
//! Private addresses overlap between hospitals: an IP address or host name never joins devices over
//! sites, and a locally administered MAC address (IEEE 802 section 8.4) is unique on its segment only.

use std::fmt;
use std::hash::{Hash, Hasher};
use std::net::IpAddr;

use siphasher::sip128::{Hash128, Hasher128, SipHasher13};
use wardmesh_common::id::{SensorId, SiteId, TenantId};
use wardmesh_common::map::HashKey;
use wardmesh_common::net::MacAddress;

use crate::state::storage::record::Record;

/// What makes a device the same one; the tenant comes first.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Identity {
    /// A MAC address that is its device's alone, anywhere in the tenant.
    Mac {
        /// Whose it is.
        tenant: TenantId,
        /// The address.
        mac: MacAddress,
    },
    /// A [reused](MacAddress::is_reused) MAC address: on one VLAN of one site. Two sensors of a site that tap
    /// one segment name its interface differently, so the interface takes no part.
    LocalMac {
        /// Whose it is.
        tenant: TenantId,
        /// The facility.
        site: SiteId,
        /// The VLAN; `None` when untagged.
        vlan: Option<u16>,
        /// The address.
        mac: MacAddress,
    },
    /// An IP address without a MAC address of its own (a link without any, or behind a router): on
    /// one VLAN of one interface of one sensor. From apply version 2 on it holds for the whole site: `sensor` is zero,
    /// `vlan` is `None`, and `interface` counts the successive holders of the address.
    Address {
        /// Whose it is.
        tenant: TenantId,
        /// The facility.
        site: SiteId,
        /// Who sees it.
        sensor: SensorId,
        /// The interface's place in the sensor's list (`Sensor::interfaces`).
        interface: u16,
        /// The VLAN; `None` when untagged.
        vlan: Option<u16>,
        /// The address.
        ip: IpAddr,
    },
    /// An identifier that another device says when it reports for this one: anywhere in the tenant.
    Equipment {
        /// Whose it is.
        tenant: TenantId,
        /// As said: `P52814^^0012210000000000^EUI-64`.
        id: String,
    },
}

/// The keyed hash of an identity. Not one number of 128 bits: with its place in a table it would then take 32 bytes and not
/// 24, for each of a million devices.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(in crate::state) struct Mark([u64; 2]);

impl Mark {
    /// The keyed hash of a name that holds within one site.
    pub(in crate::state) fn within(
        key: HashKey,
        tenant: &TenantId,
        site: &SiteId,
        name: &[u8],
    ) -> Self {
        let mut hasher = SipHasher13::new_with_key(&key.0);
        for part in [tenant.as_str().as_bytes(), b"/", site.as_str().as_bytes(), b"/", name] {
            hasher.write(part);
        }
        let Hash128 { h1, h2 } = hasher.finish128();
        Self([h1, h2])
    }

    /// The key of an address within one site. Neighbouring addresses sort together, so a subnet's new hosts change few
    /// pages of a table.
    pub(super) fn of_address(key: HashKey, tenant: &TenantId, site: &SiteId, ip: IpAddr) -> Self {
        let (Self([network, _]), host) = match ip {
            IpAddr::V4(ip) => (Self::within(key, tenant, site, &[]), ip.to_bits().into()),
            IpAddr::V6(ip) => {
                (Self::within(key, tenant, site, &ip.octets()[..8]), ip.to_bits() as u64)
            }
        };
        Self([network, host])
    }
}

impl Record for Mark {
    fn write(&self, out: &mut Vec<u8>) {
        <(u64, u64)>::from(self.0).write(out);
    }

    fn read(from: &mut &[u8]) -> Option<Self> {
        <(u64, u64)>::read(from).map(|halves| Self(halves.into()))
    }
}

impl Hash for Mark {
    fn hash<H: Hasher>(&self, state: &mut H) {
        let [one, other] = self.0;
        state.write_u64(one ^ other);
    }
}

wardmesh_common::closed_set! {
    pub enum IdentityBasis {
        Mac = "mac",
        LocalMac = "local-mac",
        Address = "address",
        Equipment = "equipment",
        Listed = "listed",
    }
}

impl Identity {
    /// The MAC address, where that is what names it.
    #[must_use]
    pub const fn mac(&self) -> Option<MacAddress> {
        match self {
            Self::Mac { mac, .. } | Self::LocalMac { mac, .. } => Some(*mac),
            Self::Address { .. } | Self::Equipment { .. } => None,
        }
    }

    /// The identity of a MAC address. A reused one holds within its site, on any VLAN.
    pub(in crate::state) fn station(tenant: &TenantId, site: &SiteId, mac: MacAddress) -> Self {
        let tenant = tenant.clone();
        match mac.is_reused() {
            true => Self::LocalMac { tenant, site: site.clone(), vlan: None, mac },
            false => Self::Mac { tenant, mac },
        }
    }

    /// Whether an equipment id is itself an EUI-64, and not merely assigned by the owner of one.
    pub(in crate::state) fn is_own_eui64(&self) -> bool {
        let Self::Equipment { id, .. } = self else { return false };
        let entity = id.split('^').next().unwrap_or_default();
        eui64(id).is_some_and(|digits| entity.is_empty() || digits.eq_ignore_ascii_case(entity))
    }

    fn tenant(&self) -> &TenantId {
        match self {
            Self::Mac { tenant, .. }
            | Self::LocalMac { tenant, .. }
            | Self::Address { tenant, .. }
            | Self::Equipment { tenant, .. } => tenant,
        }
    }

    /// 128 bits that stand for it: keyed, so that nobody outside can make two the same.
    pub(in crate::state) fn hash(&self, key: HashKey) -> Mark {
        self.hash_after(of_tenant(key, self.tenant()))
    }

    /// The same, where the tenant has been hashed already.
    fn hash_after(&self, mut hasher: SipHasher13) -> Mark {
        match self {
            Self::Mac { mac, .. } => hasher.write_u64(number(*mac, 1)),
            Self::LocalMac { site, vlan, mac, .. } => {
                hasher.write_u64(number(*mac, 2));
                hash_segment(site, *vlan, &mut hasher);
            }
            Self::Address { site, sensor, interface, vlan, ip, .. } => {
                hasher.write_u64(3);
                hash_segment(site, *vlan, &mut hasher);
                hasher.write(&sensor.0);
                hasher.write(&interface.to_le_bytes());
                match ip {
                    IpAddr::V4(ip) => hasher.write(&ip.octets()),
                    IpAddr::V6(ip) => hasher.write(&ip.octets()),
                }
            }
            Self::Equipment { id, .. } => {
                hasher.write_u64(4);
                hasher.write(id.as_bytes());
            }
        }
        let Hash128 { h1, h2 } = hasher.finish128();
        Mark([h1, h2])
    }

    /// `mac`, `local-mac`, `address` or `equipment`.
    #[must_use]
    pub const fn kind(&self) -> IdentityBasis {
        match self {
            Self::Mac { .. } => IdentityBasis::Mac,
            Self::LocalMac { .. } => IdentityBasis::LocalMac,
            Self::Address { .. } => IdentityBasis::Address,
            Self::Equipment { .. } => IdentityBasis::Equipment,
        }
    }
}

const fn number(mac: MacAddress, kind: u8) -> u64 {
    let [a, b, c, d, e, f] = mac.0;
    u64::from_le_bytes([kind, 0, a, b, c, d, e, f])
}

/// Marks are stored, so their input is spelled out: that of `std::hash::Hash` may change with the compiler.
fn hash_segment(site: &SiteId, vlan: Option<u16>, hasher: &mut SipHasher13) {
    hasher.write(site.as_str().as_bytes());
    hasher.write(b"/");
    hasher.write(&vlan.map_or(u32::MAX, u32::from).to_le_bytes());
}

/// What every identity of a tenant is hashed after.
fn of_tenant(key: HashKey, tenant: &TenantId) -> SipHasher13 {
    let mut hasher = SipHasher13::new_with_key(&key.0);
    hasher.write(tenant.as_str().as_bytes());
    hasher.write(b"/");
    hasher
}

/// The address, and for what holds only within a site, the site and VLAN.
impl fmt::Display for Identity {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Mac { mac, .. } => write!(f, "{mac}"),
            Self::LocalMac { site, mac, .. } => write!(f, "{mac} at {site}"),
            Self::Address { site, ip, .. } => write!(f, "{ip} at {site}"),
            Self::Equipment { id, .. } => f.write_str(id),
        }
    }
}

impl Record for Identity {
    fn write(&self, out: &mut Vec<u8>) {
        match self {
            Self::Mac { tenant, mac } => {
                out.push(1);
                tenant.write(out);
                mac.write(out);
            }
            Self::LocalMac { tenant, site, vlan, mac } => {
                out.push(2);
                tenant.write(out);
                site.write(out);
                (*vlan, *mac).write(out);
            }
            Self::Address { tenant, site, sensor, interface, vlan, ip } => {
                out.push(3);
                tenant.write(out);
                site.write(out);
                (*sensor, *interface).write(out);
                (*vlan, *ip).write(out);
            }
            Self::Equipment { tenant, id } => {
                out.push(4);
                tenant.write(out);
                id.write(out);
            }
        }
    }

    fn read(from: &mut &[u8]) -> Option<Self> {
        let (kind, tenant) = (u8::read(from)?, TenantId::read(from)?);
        match kind {
            1 => Some(Self::Mac { tenant, mac: MacAddress::read(from)? }),
            2 => {
                let site = SiteId::read(from)?;
                let (vlan, mac) = Record::read(from)?;
                Some(Self::LocalMac { tenant, site, vlan, mac })
            }
            3 => {
                let site = SiteId::read(from)?;
                let (sensor, interface) = Record::read(from)?;
                let (vlan, ip) = Record::read(from)?;
                Some(Self::Address { tenant, site, sensor, interface, vlan, ip })
            }
            4 => Some(Self::Equipment { tenant, id: String::read(from)? }),
            _ => None,
        }
    }
}

/// The identities of one batch's events, one at a time: its names are written and hashed once.
#[derive(Debug)]
pub(in crate::state) struct Identities {
    mac: Identity,
    local: Identity,
    address: Identity,
    chosen: Chosen,
    of_tenant: SipHasher13,
}

/// Which of them is the current one.
#[derive(Clone, Copy, Debug)]
enum Chosen {
    /// A universal MAC address.
    Mac,
    /// A local one.
    Local,
    /// An IP address.
    Address,
}

impl Identities {
    pub(in crate::state) fn new(
        key: HashKey,
        tenant: &TenantId,
        site: &SiteId,
        sensor: SensorId,
    ) -> Self {
        let of_tenant = of_tenant(key, tenant);
        let (tenant, site) = (tenant.clone(), site.clone());
        let (mac, vlan, interface) = (MacAddress::default(), None, 0);
        let ip = IpAddr::from([0, 0, 0, 0]);
        Self {
            mac: Identity::Mac { tenant: tenant.clone(), mac },
            local: Identity::LocalMac { tenant: tenant.clone(), site: site.clone(), vlan, mac },
            address: Identity::Address { tenant, site, sensor, interface, vlan, ip },
            chosen: Chosen::Mac,
            of_tenant,
        }
    }

    pub(in crate::state) fn current(&self) -> &Identity {
        match self.chosen {
            Chosen::Mac => &self.mac,
            Chosen::Local => &self.local,
            Chosen::Address => &self.address,
        }
    }

    /// The hash of [`Identity::Mac`] for an address. The current identity stays.
    #[inline]
    pub(in crate::state) fn of_universal(&self, mac: MacAddress) -> Mark {
        let mut hasher = self.of_tenant;
        hasher.write_u64(number(mac, 1));
        let Hash128 { h1, h2 } = hasher.finish128();
        Mark([h1, h2])
    }

    /// The hash of the current one.
    pub(in crate::state) fn hash(&self) -> Mark {
        self.current().hash_after(self.of_tenant)
    }

    /// The identity of a party: by its MAC address, else by its IP address, else none. Answers its
    /// hash.
    pub(in crate::state) fn choose(
        &mut self,
        station: Option<MacAddress>,
        address: Option<IpAddr>,
        on_vlan: Option<u16>,
        seen_by: u16,
    ) -> Option<Mark> {
        self.chosen = match (station, address) {
            (Some(station), _) if station.is_reused() => Chosen::Local,
            (Some(_), _) => Chosen::Mac,
            (None, Some(_)) => Chosen::Address,
            (None, None) => return None,
        };
        match (self.chosen, &mut self.mac, &mut self.local, &mut self.address) {
            (Chosen::Mac, Identity::Mac { mac, .. }, ..) => *mac = station?,
            (Chosen::Local, _, Identity::LocalMac { mac, vlan, .. }, _) => {
                (*mac, *vlan) = (station?, on_vlan);
            }
            (.., Identity::Address { ip, vlan, interface, .. }) => {
                (*ip, *vlan, *interface) = (address?, on_vlan, seen_by);
            }
            _ => return None,
        }
        Some(self.hash())
    }
}

/// The digits of an identifier that names one device in the whole world (IEEE EUI-64).
pub(in crate::state) fn eui64(id: &str) -> Option<&str> {
    id.ends_with("^EUI-64").then(|| universal(id))
}

/// What identifies anywhere: the universal id of `entity^namespace^universal id^type`, or of `id^type`.
pub(in crate::state) fn universal(id: &str) -> &str {
    let parts: Vec<&str> = id.split('^').collect();
    match parts.as_slice() {
        [_, _, universal, ..] if !universal.is_empty() => universal,
        [first, ..] => first,
        [] => "",
    }
}
