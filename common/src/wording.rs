//! Labels and titles that the console, the CLI and notifications share.

use crate::rule::RuleName;

/// The advice for an imported table that lacks a required column heading. The console replaces it
/// with a reference to its own form.
pub const COLUMN_ADVICE: &str = "use --column FIELD=HEADING";

/// How a table is read without one of its fields.
pub const SKIP_ADVICE: &str = "with --column FIELD=";

/// How to go on after an import has stopped at its removals.
pub const REMOVALS_ADVICE: &str = "To remove them, repeat with --allow-removals. To keep both files, name another list with --list.";

/// The end of the warning about unknown statuses in a CMMS inventory. The console replaces it with
/// the name of its own table.
pub const STATUS_ADVICE: &str = "with --status TEXT=MEANING";

/// The end of the advice for a workbook with several tables. The console replaces it with the name
/// of its own field.
pub const SHEET_ADVICE: &str = "with --sheet";

/// The hint for a request without a token. The CLI replaces it with its own commands.
pub const TOKEN_HINT: &str =
    "Send 'Authorization: Bearer TOKEN' with an API token from your administrator.";

/// The hint for a read that needs a leader. The console performs this retry automatically.
pub const LOCAL_READ_HINT: &str = "Retry with consistency=local to read the last known state.";

const ACRONYMS: &[&str] = &[
    "ae", "api", "arp", "cdp", "cef", "cmms", "ct", "cve", "dhcp", "dicom", "dns", "ecg", "ecs",
    "eeg", "ehr", "epss", "fhir", "hl7", "hmi", "http", "https", "hvac", "id", "ip", "it", "json",
    "kev", "lis", "lldp", "mac", "mr", "mri", "mud", "ntp", "ocsf", "oidc", "ok", "os", "ot",
    "oui", "pacs", "pc", "plc", "pet", "poct1a", "rdp", "sbom", "smb", "snmp", "ssdp", "ssh",
    "syn", "tcp", "tls", "udi", "udp", "ups", "url", "vlan", "vnc", "vpn",
];

/// An API keyword as a label: `ct-scanner` becomes `CT scanner`.
pub fn label(keyword: &str) -> String {
    let words = keyword.split(['-', '_']).map(|word| match word {
        "iot" => "IoT".to_owned(),
        "voip" => "VoIP".to_owned(),
        word if ACRONYMS.contains(&word) => word.to_uppercase(),
        word => word.to_owned(),
    });
    let text = sentence(&words.collect::<Vec<_>>().join(" ").replace("x ray", "X-ray"));
    text.replace("Mdns", "mDNS").replace("mdns", "mDNS")
}

/// The display name of a detection rule, in standard security terms.
pub fn rule_name(rule: &str) -> String {
    label(match RuleName::find(rule) {
        Some(RuleName::UnlikeItsKind) => return "Peer-group anomaly".to_owned(),
        Some(RuleName::CertificateEnds) => "certificate_expiring",
        Some(RuleName::IdentityConcurrent) => "duplicate_identity",
        Some(RuleName::IdentityMoved) => "device_moved",
        Some(RuleName::SensorForked) => "sensor_history_conflict",
        Some(RuleName::NewOutsidePeer) => "new_external_peer",
        Some(RuleName::SinkFailing) => "notification_failing",
        _ => rule,
    })
}

/// Formats the day of an RFC 3339 date or time as `1 Mar 2026`. `None` if the text does not start
/// with a date.
pub fn date(text: &str) -> Option<String> {
    let mut parts = text
        .get(..10)
        .filter(|day| day.bytes().all(|byte| byte == b'-' || byte.is_ascii_digit()))?
        .split('-')
        .map(|part| part.parse::<usize>().ok());
    let (year, month, day) = (parts.next()??, parts.next()??, parts.next()??);
    let month =
        "Jan Feb Mar Apr May Jun Jul Aug Sep Oct Nov Dec".split(' ').nth(month.checked_sub(1)?)?;
    (year >= 1000 && (1..=31).contains(&day)).then(|| format!("{day} {month} {year}"))
}

/// Formats an RFC 3339 time as `1 Mar 2026, 10:14 UTC`. `None` unless the text is a time that ends
/// in `Z`.
pub fn minute(text: &str) -> Option<String> {
    let clock = text.get(10..16)?.strip_prefix('T').filter(|_| text.ends_with('Z'))?;
    Some(format!("{}, {clock} UTC", date(text)?))
}

/// Formats a time as `1 Mar 2026, 10:14 UTC`.
#[must_use]
pub fn minute_of(time: crate::time::Timestamp) -> String {
    minute(time.rfc3339_millis().as_str()).unwrap_or_default()
}

/// Rewrites an API sentence for display: formats its dates and times, and replaces site IDs with
/// names.
///
/// A site's ID may be an ordinary word, so it is replaced only after `at`, `site` or `Site`.
pub fn prose<'a>(text: &str, site_name: impl Fn(&str) -> Option<&'a str>) -> String {
    let mut before = "";
    let words = text.split(' ').map(|word| {
        let (core, previous) = (
            word.trim_end_matches([',', '.', ':', ';', ')']),
            std::mem::replace(&mut before, word),
        );
        let is_site = matches!(previous, "at" | "site" | "Site");
        let worded = match core.len() {
            10 if let Some(day) = date(core) => Some(day),
            _ => minute(core).or_else(|| site_name(core).filter(|_| is_site).map(str::to_owned)),
        };
        worded.map_or_else(|| word.to_owned(), |worded| worded + &word[core.len()..])
    });
    words.collect::<Vec<_>>().join(" ")
}

/// Whether a text contains an age or PEM private key, and so must not be quoted.
pub fn has_private_key(text: &str) -> bool {
    let text = text.to_ascii_uppercase();
    ["AGE-SECRET-KEY-1", "AGE-SECRET-KEY-PQ-1", "PRIVATE KEY-----"]
        .iter()
        .any(|mark| text.contains(mark))
}

/// A number with a noun whose plural adds an `s`: `1 host`, `3 hosts`.
pub fn counted(count: u64, noun: &str) -> String {
    format!("{count} {noun}{}", if count == 1 { "" } else { "s" })
}

/// Joins items as `a`, `a and b`, or, beyond `named_max` items, `a, b, c and 2 more`.
pub fn listed(items: &[String], named_max: usize) -> String {
    match items {
        _ if let Some((first, rest @ [_, ..])) = items.split_at_checked(named_max) => {
            format!("{} and {} more", first.join(", "), rest.len())
        }
        [before @ .., last] if !before.is_empty() => format!("{} and {last}", before.join(", ")),
        _ => items.concat(),
    }
}

/// A size in binary units: `1.5 MiB`.
pub fn bytes(count: u64) -> String {
    bytesize::ByteSize(count).display().iec().to_string()
}

/// The text with a capital first letter.
pub fn sentence(text: &str) -> String {
    let mut letters = text.chars();
    letters.next().into_iter().flat_map(char::to_uppercase).chain(letters).collect()
}

/// The title of a campaign finding, whose subject is a detection rule or an indicator. `sites` is
/// the number of affected sites, or `None` if the caller's scope covers only part of the campaign.
pub fn campaign_title(subject: &str, sites: Option<usize>) -> String {
    let what =
        if is_rule(subject) { rule_name(subject) } else { format!("Contact with {subject}") };
    match sites {
        Some(1) => format!("{what} at 1 site"),
        Some(count) => format!("{what} across {count} sites"),
        None => format!("{what}: your part of a campaign"),
    }
}

/// Whether a campaign's subject names a rule: it has only lower-case letters and hyphens.
pub fn is_rule(subject: &str) -> bool {
    subject.chars().all(|c| c.is_ascii_lowercase() || c == '-')
}

#[test]
fn prose_names_sites_and_times_and_leaves_other_words() {
    let name = |id: &str| (id == "a").then_some("Elm Road");
    assert_eq!(
        prose("pc-1 at a: opened a session (at 2026-03-01T10:14:09.5Z), then 2026-03-01.", name),
        "pc-1 at Elm Road: opened a session (at 1 Mar 2026, 10:14 UTC), then 1 Mar 2026."
    );
    assert_eq!(["plc", "hmi", "mdns-reflector"].map(label), ["PLC", "HMI", "mDNS reflector"]);
}

#[test]
fn sizes_have_binary_units() {
    let sizes = [1_023, 1_536, (1 << 20) - 1, 50 << 20].map(bytes);
    assert_eq!(sizes, ["1023 B", "1.5 KiB", "1.0 MiB", "50.0 MiB"]);
}
