//! Sets of IP addresses with union, intersection and complement.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};

use ipnet::IpNet;
use wardmesh_domain::state::resources::segmentation::{Family, Prefix};

/// Inclusive ranges, sorted, that neither overlap nor touch.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct AddressSet(Vec<(Family, u128, u128)>);

fn number(ip: IpAddr) -> u128 {
    match ip {
        IpAddr::V4(ip) => ip.to_bits().into(),
        IpAddr::V6(ip) => ip.to_bits(),
    }
}

fn address(family: Family, number: u128) -> IpAddr {
    family.choose(Ipv4Addr::from_bits(number as u32).into(), Ipv6Addr::from_bits(number).into())
}

fn highest(family: Family) -> u128 {
    family.choose(u32::MAX.into(), u128::MAX)
}

impl AddressSet {
    pub(crate) fn all() -> Self {
        Self::default().complement()
    }

    fn merged(mut ranges: Vec<(Family, u128, u128)>) -> Self {
        ranges.sort_unstable();
        ranges.dedup_by(|next, kept| {
            let touches = next.0 == kept.0 && next.1 <= kept.2.saturating_add(1);
            if touches {
                kept.2 = kept.2.max(next.2);
            }
            touches
        });
        Self(ranges)
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(crate) fn has_all(&self, family: Family) -> bool {
        self.0.contains(&(family, 0, highest(family)))
    }

    pub(crate) fn contains(&self, ip: IpAddr) -> bool {
        let key = (Family::of(ip), number(ip));
        let index = self.0.partition_point(|&(family, _, last)| (family, last) < key);
        self.0.get(index).is_some_and(|&(family, first, _)| (family, first) <= key)
    }

    pub(crate) fn has_prefix(&self, prefix: Prefix) -> bool {
        let own = Self::from_iter([prefix]);
        own.intersection(self) == own
    }

    pub(crate) fn only(&self, family: Family) -> Self {
        Self(self.0.iter().filter(|range| range.0 == family).copied().collect())
    }

    pub(crate) fn complement(&self) -> Self {
        let mut gaps = Vec::new();
        for family in Family::BOTH {
            let mut next = Some(0);
            for (_, first, last) in self.only(family).0 {
                gaps.extend(
                    next.filter(|next| *next < first).map(|next| (family, next, first - 1)),
                );
                next = (last < highest(family)).then(|| last + 1);
            }
            gaps.extend(next.map(|next| (family, next, highest(family))));
        }
        Self(gaps)
    }

    pub(crate) fn union(&self, other: &Self) -> Self {
        Self::merged(self.0.iter().chain(&other.0).copied().collect())
    }

    pub(crate) fn without(&self, other: &Self) -> Self {
        self.intersection(&other.complement())
    }

    /// Searches the larger set for each range of the smaller one.
    pub(crate) fn intersection(&self, other: &Self) -> Self {
        let (few, many) = if self.0.len() <= other.0.len() { (self, other) } else { (other, self) };
        let mut ranges = Vec::new();
        for &(family, first, last) in &few.0 {
            let before = many.0.partition_point(|&(own, _, end)| (own, end) < (family, first));
            let later = many.0[before..].iter();
            let overlapping = later.take_while(|&&(own, start, _)| (own, start) <= (family, last));
            ranges.extend(
                overlapping.map(|&(_, start, end)| (family, start.max(first), end.min(last))),
            );
        }
        Self(ranges)
    }

    pub(crate) fn ranges(&self) -> impl Iterator<Item = (IpAddr, IpAddr)> {
        self.0.iter().map(|&(family, first, last)| (address(family, first), address(family, last)))
    }

    /// The fewest prefixes that cover exactly this set.
    pub(crate) fn prefixes(&self) -> Vec<Prefix> {
        let mut prefixes = Vec::new();
        for &(family, first, last) in &self.0 {
            let mut next = Some(first);
            while let Some(first) = next {
                let fitting = (last - first).checked_add(1).map_or(u128::BITS, u128::ilog2);
                let length =
                    family.choose(u32::BITS, u128::BITS) - fitting.min(first.trailing_zeros());
                let net = IpNet::new_assert(address(family, first), length as u8);
                next = number(net.broadcast()).checked_add(1).filter(|next| *next <= last);
                prefixes.push(Prefix(net));
            }
        }
        prefixes
    }
}

impl<P: Into<Prefix>> FromIterator<P> for AddressSet {
    fn from_iter<I: IntoIterator<Item = P>>(prefixes: I) -> Self {
        let range =
            |Prefix(net)| (Family::of(net.addr()), number(net.network()), number(net.broadcast()));
        Self::merged(prefixes.into_iter().map(Into::into).map(range).collect())
    }
}
