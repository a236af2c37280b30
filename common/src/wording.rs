//! Labels and titles that the console, the CLI and notifications share.

const ACRONYMS: &[&str] = &[
    "ae", "api", "arp", "cdp", "cef", "cmms", "ct", "cve", "dhcp", "dicom", "dns", "ecg", "ecs",
    "eeg", "ehr", "epss", "fhir", "hl7", "http", "https", "hvac", "id", "ip", "it", "json", "kev",
    "lis", "lldp", "mac", "mr", "mri", "mud", "ntp", "ocsf", "oidc", "ok", "os", "ot", "oui",
    "pacs", "pet", "poct1a", "rdp", "sbom", "smb", "snmp", "ssdp", "ssh", "syn", "tcp", "tls",
    "udi", "udp", "ups", "url", "vlan", "vnc", "vpn",
];

/// An API keyword as a label: `ct-scanner` becomes `CT scanner`.
pub fn label(keyword: &str) -> String {
    let words = keyword.split(['-', '_']).map(|word| match word {
        "iot" => "IoT".to_owned(),
        word if ACRONYMS.contains(&word) => word.to_uppercase(),
        word => word.to_owned(),
    });
    sentence(&words.collect::<Vec<_>>().join(" ").replace("x ray", "X-ray"))
}

/// A number with a noun whose plural adds an `s`: `1 host`, `3 hosts`.
#[doc(hidden)]
pub fn counted(count: u64, noun: &str) -> String {
    format!("{count} {noun}{}", if count == 1 { "" } else { "s" })
}

/// A size in binary units: `1.5 MiB`.
#[doc(hidden)]
pub fn bytes(count: u64) -> String {
    let units = [(40, "TiB"), (30, "GiB"), (20, "MiB"), (10, "KiB")];
    match units.into_iter().find(|(bits, _)| count >> bits > 0) {
        Some((bits, unit)) => format!("{:.1} {unit}", count as f64 / 2_f64.powi(bits)),
        None => format!("{count} B"),
    }
}

/// The text with a capital first letter.
pub fn sentence(text: &str) -> String {
    let mut letters = text.chars();
    letters.next().into_iter().flat_map(char::to_uppercase).chain(letters).collect()
}

/// The title of a campaign, whose subject is a detection rule or an indicator. Without `sites`, the reader sees only a part.
pub fn campaign_title(subject: &str, sites: Option<usize>) -> String {
    let what = if is_rule(subject) { label(subject) } else { format!("Contact with {subject}") };
    match sites {
        Some(1) => format!("{what} at 1 site"),
        Some(count) => format!("{what} across {count} sites"),
        None => format!("{what}: your part of a campaign"),
    }
}

/// Whether a campaign's subject names a rule. Rule names have only letters and hyphens.
pub fn is_rule(subject: &str) -> bool {
    subject.chars().all(|c| c.is_ascii_lowercase() || c == '-')
}
