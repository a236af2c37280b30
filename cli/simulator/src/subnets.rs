//! The address plan of a hospital with departments: subnet N is 10.20.N.0/24 on VLAN 100 + N.
//!
//! Other sites of a group have the same plan in another network, which is a /16 of 10.0.0.0/8.

use std::net::Ipv4Addr;

use crate::role::Role;

/// Hosts in one subnet, numbered from 2. A department with more gets another subnet.
const HOSTS_MAX: u8 = 250;

/// The second octet of a single hospital's addresses.
pub(super) const USUAL_NETWORK: u8 = 20;

/// A subnet, by the second and third octets of its addresses.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Subnet {
    pub(super) network: u8,
    number: u8,
}

impl Subnet {
    pub(super) const SERVERS: Self = Self::usual(0);
    pub(super) const BEDSIDE: Self = Self::usual(1);
    const IMAGING: Self = Self::usual(2);
    pub(super) const OFFICE: Self = Self::usual(3);
    const LABORATORY: Self = Self::usual(4);
    /// Beyond the subnets that the largest site needs.
    pub(super) const HELP_DESK: Self = Self::usual(253);
    pub(super) const DAY_WARD: Self = Self::usual(254);

    const fn usual(number: u8) -> Self {
        Self { network: USUAL_NETWORK, number }
    }

    /// The same department's subnet in another network.
    pub(super) const fn within(self, network: u8) -> Self {
        Self { network, ..self }
    }

    /// The subnet of an address; `None` for external and group addresses.
    pub(super) const fn of(ip: Ipv4Addr) -> Option<Self> {
        match ip.octets() {
            [10, network, number, _] => Some(Self { network, number }),
            _ => None,
        }
    }

    pub(super) const fn host(self, number: u8) -> Ipv4Addr {
        Ipv4Addr::new(10, self.network, self.number, number)
    }

    pub(super) const fn router(self) -> Ipv4Addr {
        self.host(1)
    }

    pub(super) fn vlan(self) -> u16 {
        100 + u16::from(self.number)
    }

    /// The first subnet of a role's department.
    const fn home(role: Role) -> Self {
        match role {
            Role::Gateway
            | Role::InternetRouter
            | Role::Switch
            | Role::NameServer
            | Role::Pacs
            | Role::Engine
            | Role::Ehr
            | Role::PumpServer
            | Role::Central
            | Role::FleetServer(_) => Self::SERVERS,
            Role::Pump | Role::Monitor | Role::Ventilator | Role::Unit(_) => Self::BEDSIDE,
            Role::Ct | Role::Mr | Role::Ultrasound | Role::Viewer => Self::IMAGING,
            Role::Pc | Role::Research | Role::Printer | Role::Camera => Self::OFFICE,
            Role::Analyser | Role::Meter => Self::LABORATORY,
        }
    }
}

/// Assigns addresses in order.
#[derive(Clone)]
pub(super) struct Allocator {
    /// Each department's current subnet and the number of hosts in it.
    departments: [(Subnet, u8); 5],
    newest: Subnet,
}

impl Allocator {
    pub(super) fn new(network: u8) -> Self {
        let departments = std::array::from_fn(|index| (Subnet { network, number: index as u8 }, 0));
        Self { departments, newest: Subnet::LABORATORY.within(network) }
    }

    pub(super) fn assign(&mut self, role: Role) -> Ipv4Addr {
        let (subnet, hosts) = &mut self.departments[usize::from(Subnet::home(role).number)];
        if role == Role::Gateway {
            return subnet.router();
        }
        if *hosts == HOSTS_MAX {
            self.newest.number += 1;
            (*subnet, *hosts) = (self.newest, 0);
        }
        *hosts += 1;
        subnet.host(1 + *hosts)
    }
}
