//! A list of networks in CSV, as IPAM tools and spreadsheets export it.

use std::collections::BTreeMap;
use std::net::IpAddr;

use ipnet::IpNet;
use wardmesh_common::id::SiteId;
use wardmesh_domain::state::inventory::networks::Network;
use wardmesh_files::{Choices, Faults, Layout, Sheet, boolean, is_blank, lines, plain, text};

use super::{ROWS_MAX, SITE};

const PREFIX: &[&str] = &[
    "prefix",
    "ipprefix",
    "cidr",
    "subnet",
    "subnetaddress",
    "network",
    "networkaddress",
    "address",
    "ipaddress",
    "scopeid",
];
const MASK: &[&str] =
    &["mask", "netmask", "subnetmask", "prefixlength", "maskbits", "cidr", "prefix"];
const NAME: &[&str] =
    &["name", "networkname", "subnetname", "displayname", "description", "comment"];
const VLAN: &[&str] = &["vlan", "vlanid", "vlannumber", "vid", "eavlan"];
const SHARED: &[&str] = &["shared"];
const ZONE: &[&str] = &["zone", "securityzone", "eazone", "role"];

/// The types of Infoblox's objects that are networks.
const INFOBLOX: [&str; 4] = ["networkcontainer", "ipv6networkcontainer", "ipv6network", "network"];

const SKIPPED_NAMED_MAX: usize = 1_000;

/// Values to set on a network. `None` keeps the stored value.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Draft {
    pub site: SiteId,
    pub prefix: IpNet,
    pub name: Option<String>,
    pub vlan: Option<Option<u16>>,
    pub zone: Option<String>,
    pub shared: Option<bool>,
}

impl Draft {
    /// The network that results from the draft and the stored one.
    pub fn over(&self, stored: Option<&Network>) -> Network {
        let mut network =
            stored.cloned().unwrap_or_else(|| Network::new(self.site.clone(), self.prefix));
        network.name = self.name.clone().unwrap_or(network.name);
        network.vlan = self.vlan.unwrap_or(network.vlan);
        network.zone = self.zone.as_deref().map_or(network.zone, str::to_lowercase);
        network.shared = self.shared.unwrap_or(network.shared);
        network
    }
}

/// Returns the distinct networks of a file and its layout. `site_of` resolves a site cell, which may be empty.
pub fn read(
    bytes: &[u8],
    choices: &Choices,
    site_of: impl Fn(&str) -> Result<SiteId, String>,
) -> Result<(Vec<Draft>, Layout), Faults> {
    let (mut drafts, mut layout) = (BTreeMap::new(), Layout::default());
    match text(bytes).ok().filter(|text| {
        text.trim_start_matches('"')
            .get(..7)
            .is_some_and(|start| start.eq_ignore_ascii_case("header-"))
    }) {
        None => layout = read_table(bytes, choices, &site_of, &mut drafts)?,
        Some(text) => {
            // Infoblox writes a header for each type of object, and starts every row with its type.
            let kind = |line: &str| {
                plain(line.split([',', ';', '\t']).next().unwrap_or_default())
                    .trim_start_matches("header")
                    .to_owned()
            };
            for wanted in
                INFOBLOX.into_iter().filter(|wanted| lines(&text).any(|line| kind(line) == *wanted))
            {
                let own = lines(&text).map(|line| if kind(line) == wanted { line } else { "" });
                let part = read_table(
                    own.collect::<Vec<_>>().join("\n").as_bytes(),
                    choices,
                    &site_of,
                    &mut drafts,
                )?;
                layout = Layout { remarks: [layout.remarks, part.remarks].concat(), ..part };
            }
            let others = (1..).zip(lines(&text)).filter(|(_, line)| {
                !INFOBLOX.contains(&kind(line).as_str()) && !line.trim().is_empty()
            });
            layout.remarks.extend(named(others.map(|(at, line)| {
                format!("line {at}: skipped, '{:.40}' is no network", kind(line))
            })));
        }
    }
    match drafts.is_empty() && !layout.remarks.is_empty() {
        true => Err(Faults::of_file(format!("no row has a network: {}", layout.remarks[0]))),
        false => Ok((drafts.into_values().map(|(_, draft)| draft).collect(), layout)),
    }
}

/// The first remarks, and the number of the others.
fn named(mut remarks: impl Iterator<Item = String>) -> Vec<String> {
    let mut first: Vec<_> = remarks.by_ref().take(SKIPPED_NAMED_MAX).collect();
    first.extend(
        Some(remarks.count())
            .filter(|rest| *rest > 0)
            .map(|rest| format!("{rest} more lines were skipped")),
    );
    first
}

fn read_table(
    bytes: &[u8],
    choices: &Choices,
    site_of: &impl Fn(&str) -> Result<SiteId, String>,
    drafts: &mut BTreeMap<(SiteId, IpNet), (usize, Draft)>,
) -> Result<Layout, Faults> {
    let fields = [PREFIX, SITE, MASK, NAME, VLAN, ZONE, SHARED];
    let mut sheet = Sheet::open(bytes, &fields, &[PREFIX], choices)?.at_most(ROWS_MAX)?;
    let address = sheet.column_with(PREFIX, |cell| split(cell).0.parse::<IpAddr>().is_ok());
    let tag = sheet.column_with(VLAN, |cell| matches!(vlan(cell), Ok(Some(_))));
    let [site, mask, name, zone, shared] =
        [SITE, MASK, NAME, ZONE, SHARED].map(|names| sheet.column(names));
    let mut skipped = Vec::new();
    sheet.each(|row| {
        let text = |column| row.cell(column).unwrap_or_default();
        // Such as `N/A` or `layer 2 only`. A mistyped prefix is a fault.
        if !text(address).contains(['.', ':'])
            || !text(address).contains(|sign: char| sign.is_ascii_digit() || sign == ':')
        {
            skipped.push(row.line);
            return Ok(());
        }
        let draft = Draft {
            prefix: masked(text(address), text(mask))?,
            site: site_of(text(site))?,
            name: row.cell(name).map(str::to_owned),
            vlan: row.cell(tag).map(vlan).transpose()?,
            zone: row.cell(zone).map(str::to_owned),
            shared: row.cell(shared).map(is_shared).transpose()?,
        };
        let network = draft.over(None);
        let (line, first) =
            drafts.entry((draft.site.clone(), draft.prefix)).or_insert((row.line, draft));
        if first.over(None) != network {
            return Err(format!("{} is also on line {line}, with other values", network.prefix));
        }
        network.fault().map_or(Ok(()), Err)
    })?;
    let mut layout = sheet.layout();
    layout.remarks.extend(named(
        skipped.iter().map(|line| format!("line {line}: skipped, it has no subnet")),
    ));
    Ok(layout)
}

fn split(text: &str) -> (&str, &str) {
    let (address, mask) =
        text.split_once('/').or_else(|| text.split_once(' ')).unwrap_or((text, ""));
    (address.trim(), mask.trim())
}

/// Parses an address with a prefix length or a netmask.
pub fn prefix(text: &str) -> Result<IpNet, String> {
    let (address, mask) = split(text);
    let parsed = address.parse().ok().and_then(|address| match whole_number(mask) {
        Some(length) => IpNet::new(address, length.try_into().ok()?).ok(),
        None => IpNet::with_netmask(address, mask.parse().ok()?).ok(),
    });
    parsed.ok_or_else(|| {
        format!("'{text:.60}' is not a prefix such as 10.20.0.0/24 or 2001:db8::/48")
    })
}

/// The prefix of a row whose mask may be in a column of its own.
fn masked(text: &str, mask: &str) -> Result<IpNet, String> {
    if is_blank(mask) {
        return prefix(text);
    }
    let (address, own) = split(text);
    let joined = prefix(&format!("{address}/{}", mask.trim_start_matches('/')))?;
    if !own.is_empty() && prefix(text)? != joined {
        return Err(format!("'{text:.60}' contradicts the mask '{mask:.60}'"));
    }
    Ok(joined)
}

/// Reads `120`, `VLAN 120` and `ICU (120)`. Zero means untagged.
fn vlan(text: &str) -> Result<Option<u16>, String> {
    if is_blank(text) {
        return Ok(None);
    }
    let lower = text.to_lowercase();
    let mut parts = lower.rsplit(['(', ')']).map(|part| part.trim_start_matches("vlan").trim());
    let id = parts.find_map(whole_number);
    let id =
        id.ok_or_else(|| format!("VLAN '{text:.60}' must be one number between 1 and 4094"))?;
    Ok((id != 0).then_some(id))
}

/// A numeric column with empty cells is often exported as `120.0`.
fn whole_number(text: &str) -> Option<u16> {
    let whole = [".0", ",0", ".00", ",00"].iter().find_map(|zeros| text.strip_suffix(zeros));
    whole.unwrap_or(text).parse().ok()
}

fn is_shared(text: &str) -> Result<bool, String> {
    let value = boolean(text).or(is_blank(text).then_some(false));
    value.ok_or_else(|| format!("shared '{text:.60}' must be yes or no"))
}
