//! The stamp of a blocking export, and the search for it in the listing of a router or firewall.

use std::net::{IpAddr, Ipv4Addr};

use data_encoding::HEXLOWER;
use ipnet::IpNet;
use sha2::{Digest, Sha256};
use wardmesh_common::id::SiteId;
use wardmesh_domain::state::resources::segmentation::{Peer, Prefix, Resolution, Revision};

use super::addresses::AddressSet;

/// Marks a simulation whose exports have a stamp. An approval without it keeps its exports unchanged.
const MARK: Peer = Peer::Network(Prefix(IpNet::new_assert(IpAddr::V4(Ipv4Addr::UNSPECIFIED), 32)));

const DIGEST_BYTES: usize = 8;

pub(super) fn mark(resolution: &mut Resolution) {
    resolution.peers.insert(MARK, Vec::new());
}

/// A digest of a revision, its site, its approved addresses and the export's limits. `None` for an unmarked approval.
///
/// Loaded rules are recognised by it, so its input must never change.
pub fn of(
    policy: &Revision,
    site: &SiteId,
    approved: &Resolution,
    limits: &[Prefix],
) -> Option<String> {
    approved.peers.get(&MARK)?;
    let mut digest = Sha256::new();
    let mut add = |line: String| digest.update(line + "\n");
    let definition = &policy.content.definition;
    add(format!("{site} {} {} {}", policy.number, definition.default, policy.name));
    definition.entries.iter().for_each(|entry| add(entry.to_string()));
    approved.devices.keys().for_each(|ip| add(format!("device {ip}")));
    for (peer, prefixes) in &approved.peers {
        prefixes.iter().for_each(|prefix| add(format!("{peer} {prefix}")));
    }
    for prefix in AddressSet::from_iter(limits.iter().copied()).prefixes() {
        add(format!("limit {prefix}"));
    }
    Some(format!("wardmesh-{}", HEXLOWER.encode(&digest.finalize()[..DIGEST_BYTES])))
}

fn is_comment(line: &str) -> bool {
    line.starts_with(['#', '!'])
}

/// Refuses a text that cannot show which rules are in force. Suricata has no listing but its rule files.
pub fn check_listing(listing: &str) -> Result<(), &'static str> {
    let lines = || listing.lines().map(str::trim);
    let is_title =
        |line: &str| is_comment(line) && line.contains(" Wardmesh ") && line.contains(", mode ");
    if listing.trim_start().starts_with("{\"nftables\"") {
        return Err(
            "nft's JSON does not always show a dormant table: give the output of 'nft list ruleset'",
        );
    }
    if lines().any(is_title) && !lines().any(|line| line.contains("(msg:\"WARDMESH ")) {
        return Err(
            "this is the export, which does not show what is loaded: give the equipment's own listing, such as the output of 'nft list ruleset'",
        );
    }
    Ok(())
}

/// Whether a listing has a stamp outside its comments and outside dormant nftables tables.
pub fn is_in(listing: &str, stamp: &str) -> bool {
    let mut is_dormant = false;
    listing.lines().map(str::trim).any(|line| {
        if line.starts_with("table ") {
            is_dormant = false;
        }
        is_dormant |= line.starts_with("flags ") && line.contains("dormant");
        !is_dormant && !is_comment(line) && line.contains(stamp)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    const STAMP: &str = "wardmesh-0123456789abcdef";

    fn table(flags: &str) -> String {
        format!(
            "table inet wards {{\n{flags}\tchain forward {{\n\t\tcounter packets 0 bytes 0 comment \"{STAMP}\"\n\t}}\n}}\n"
        )
    }

    #[test]
    fn only_a_rule_in_force_shows_the_stamp() {
        let dormant = "table inet other {\n\tflags dormant\n}\n";
        for (listing, is_loaded) in [
            (table(""), true),
            (table("").replace('\n', "\r\n"), true),
            (format!("{dormant}{}{dormant}", table("")), true),
            (table("\tflags dormant\n"), false),
            (table("").replace("0123", "3210"), false),
            (format!("ip access-list extended wards\n remark {STAMP}\n"), true),
            (format!("# drop tcp any any -> any 22 (metadata:wardmesh_stamp {STAMP};)"), false),
            (String::new(), false),
        ] {
            assert_eq!(check_listing(&listing), Ok(()));
            assert_eq!(is_in(&listing, STAMP), is_loaded, "{listing}");
        }
    }
}
