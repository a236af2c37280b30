//! Masks the owner's name in host names such as `Annas-iPhone`, `iPad von Anna` or `ANNA-PC`.

use std::ops::Range;

use wardmesh_common::event::{Attribute, Event};

use super::words::{self, EMBEDDED, Kind};
use crate::dissect::reader::hex;

/// Domain suffixes that denote local hosts.
const LOCAL: [&str; 6] = ["local", "lan", "home", "localdomain", "internal", "home.arpa"];

/// NetBIOS cuts names to this length.
const NETBIOS_BYTES: usize = 15;

/// Masks owners' names in the attributes that are listed below as carrying a host name.
pub(crate) fn mask(event: &mut Event) {
    for Attribute { key, values } in &mut event.attributes {
        let masked = match &**key {
            "cdp.device_id" | "dhcp.fqdn" | "dhcp.hostname" | "dns.name" | "fox.host"
            | "kerberos.client" | "kerberos.host" | "ldap.host" | "lldp.chassis_id"
            | "lldp.system_name" | "llmnr.name" | "mdns.hostname" | "mdns.instance"
            | "mdns.query" | "mqtt.client_id" | "nbns.name" | "netbios.host" | "ntlm.domain"
            | "ntlm.host" | "profinet.station" | "rdp.client_name" | "smb.domain" | "smb.host"
            | "smtp.client" | "snmp.sysname" | "syslog.hostname" => host,
            "dns.query" | "dtls.sni" | "http.host" | "peer.name" | "quic.sni" | "tls.sni" => {
                requested
            }
            "ftp.banner"
            | "opcua.application_uri"
            | "opcua.endpoint"
            | "smtp.banner"
            | "snmp.sysdescr"
            | "ssdp.location"
            | "tls.issuer"
            | "tls.subject" => within_text,
            "calls.web" => web_service,
            "dhcp.client_id" => client_id,
            _ => continue,
        };
        for value in values {
            if let Some(masked) = masked(value) {
                *value = masked;
            }
        }
    }
}

/// Masks the first label of a host name, or the instance part of a DNS-SD service name, which may
/// contain dots. Returns `None` if nothing needs masking.
fn host(name: &str) -> Option<String> {
    let dots = || name.match_indices('.').map(|(at, _)| at);
    let end = dots().find(|at| name[*at..].starts_with("._")).or_else(|| dots().next());
    let (first, domain) = name.split_at(end.unwrap_or(name.len()));
    Some(label(first)? + domain)
}

/// Masks a name that a client asks for, if it looks like a local host's. Returns `None` for other
/// names, because threat indicators are matched against the names of internet servers.
fn requested(name: &str) -> Option<String> {
    let Some((first, domain)) = name.split_once('.') else { return host(name) };
    let is_possessive = || {
        let mut pairs = first.split('-').zip(first.split('-').skip(1));
        pairs.any(|(owner, product)| {
            owner.ends_with('s') && EMBEDDED.iter().any(|known| known.eq_ignore_ascii_case(product))
        })
    };
    let is_local = LOCAL.contains(&domain)
        || domain.ends_with(".local")
        || (is_possessive() && domain.contains('.'));
    if is_local { host(name) } else { None }
}

/// Masks the name in a `PORT NAME` value.
fn web_service(service: &str) -> Option<String> {
    let (port, name) = service.split_once(' ')?;
    Some(format!("{port} {}", requested(name)?))
}

/// Masks hyphenated, local-looking host names within a banner, URL or distinguished name.
fn within_text(text: &str) -> Option<String> {
    const BREAKS: [char; 5] = [' ', ',', '=', '/', ':'];
    text.find('-')?;
    let masked = |part: &str| {
        let name = part.trim_end_matches(BREAKS);
        Some(requested(Some(name).filter(|name| name.contains('-'))?)? + &part[name.len()..])
    };
    let parts = || text.split_inclusive(BREAKS);
    parts().find_map(masked)?;
    Some(parts().map(|part| masked(part).unwrap_or_else(|| part.to_owned())).collect())
}

/// Masks a DHCP client identifier of type 0, which is often the host name. Both `id` and the result
/// are in hexadecimal.
fn client_id(id: &str) -> Option<String> {
    let bytes = id.strip_prefix("00:")?.split(':').map(|byte| u8::from_str_radix(byte, 16).ok());
    let name = String::from_utf8(bytes.collect::<Option<_>>()?).ok()?;
    Some(format!("00:{}", hex(host(&name)?.as_bytes())))
}

/// A word of a label: a run of letters, or the part of one that is split off at a product name.
struct Word {
    place: Range<usize>,
    kind: Kind,
}

/// Replaces each run of words that may be the owner's name with `*`. Returns `None` if the label
/// names no owner.
fn label(label: &str) -> Option<String> {
    // A DNS-SD service type, such as `_apple-mobdev2`, names no owner.
    if label.starts_with('_') {
        return None;
    }
    let words = words(label);
    let is_personal = words.iter().any(|word| word.kind == Kind::Personal);
    let owner = if is_personal { 0..words.len() } else { owner(label, &words)? };
    let (mut masked, mut copied, mut follows_name) = (String::new(), 0, false);
    for (number, Word { place, kind }) in words.iter().enumerate().take(owner.end).skip(owner.start)
    {
        let is_ending = follows_name && is_possessive_ending(label, place);
        let is_name = is_ending
            || matches!(kind, Kind::Unknown | Kind::Equipment | Kind::Connector)
            || has_possessive(label, &words, number);
        if is_name && !follows_name {
            masked.extend([&label[copied..place.start], "*"]);
        }
        if is_name {
            copied = place.end;
        }
        follows_name = is_name;
    }
    (copied > 0).then(|| masked + &label[copied..])
}

/// Whether the word at `place` is the `s` of `Anna's`, or of `Anna-s-` as Android writes it.
fn is_possessive_ending(label: &str, place: &Range<usize>) -> bool {
    let (before, after) = (&label[..place.start], &label[place.end..]);
    match &label[place.clone()] {
        "s" | "S" if before.ends_with(['\'', '’']) => true,
        word => word == "s" && before.ends_with('-') && after.starts_with('-'),
    }
}

fn has_possessive(label: &str, words: &[Word], number: usize) -> bool {
    words[number].kind != Kind::Place
        && words.get(number + 1).is_some_and(|next| is_possessive_ending(label, &next.place))
}

/// The range of words that name the owner, in a label without a known personal product.
fn owner(label: &str, words: &[Word]) -> Option<Range<usize>> {
    let is_institution = |words: &[Word]| words.iter().any(|word| word.kind == Kind::Place);
    if let Some(last) = (0..words.len()).find(|number| has_possessive(label, words, *number)) {
        let is_saint = last > 0
            && ["st", "saint"]
                .iter()
                .any(|title| label[words[last - 1].place.clone()].eq_ignore_ascii_case(title));
        return (!is_saint).then_some(0..last + 2);
    }
    let device = words.iter().position(|word| matches!(word.kind, Kind::Generic | Kind::Model))?;
    if let Some(of) = words.iter().skip(device).position(|word| word.kind == Kind::Connector) {
        let name = &words[device + of + 1..];
        let is_name =
            !name.is_empty() && !is_institution(name) && label.ends_with(char::is_alphabetic);
        return is_name.then_some(device + of..words.len());
    }
    let (name, product) = words.split_at(device);
    let text = &label[..name.last()?.place.end];
    // These suffixes count as a device type only after a final `s`: `Annas-Air` names an owner, but
    // `Vscan-Air` is a product name.
    let is_product = |word: &Word| {
        let is_suffix = ["air", "mini", "tab", "watch"]
            .iter()
            .any(|suffix| label[word.place.clone()].eq_ignore_ascii_case(suffix));
        word.kind == Kind::Generic && (!is_suffix || text.ends_with(['s', 'S']))
    };
    let is_name = name.iter().all(|word| word.kind == Kind::Unknown)
        && text.len() >= 3
        && text.contains(|c: char| "aeiouy".contains(c.to_ascii_lowercase()))
        && (product.iter().any(is_product)
            || text.ends_with('s') && is_galaxy_model(&label[text.len()..]));
    // A digit indicates an asset name, such as `NORTH-PC-12`, unless the name ends in `s`.
    let is_numbered = label.contains(|c: char| c.is_ascii_digit()) && !text.ends_with('s');
    (is_name && !is_numbered && !is_institution(product)).then_some(0..device)
}

/// Whether the text's first word is `S10` to `S29` or `A10` to `A79`, as in Samsung Galaxy models.
/// Host names of these phones may omit `Galaxy`.
fn is_galaxy_model(text: &str) -> bool {
    let model = text.split(|c: char| !c.is_alphanumeric()).find(|word| !word.is_empty());
    matches!(
        model.unwrap_or_default().to_ascii_lowercase().as_bytes(),
        [b's', b'1' | b'2', b'0'..=b'9'] | [b'a', b'1'..=b'7', b'0'..=b'9']
    )
}

fn words(label: &str) -> Vec<Word> {
    let lower = label.to_ascii_lowercase();
    let (mut words, mut at) = (Vec::new(), 0);
    while let Some(skipped) = lower[at..].find(char::is_alphabetic) {
        let start = at + skipped;
        at = lower[start..]
            .find(|c: char| !c.is_alphabetic())
            .map_or(lower.len(), |length| start + length);
        match embedded(&label[start..at]) {
            Some(product) if product.start > 0 => at = start + product.start,
            Some(product) => at = start + product.end,
            None => {}
        }
        let word = &lower[start..at];
        let is_cut_product = at == NETBIOS_BYTES
            && at == label.len()
            && word.len() >= 3
            && EMBEDDED.iter().any(|product| product.to_ascii_lowercase().starts_with(word));
        let is_digit = |c: char| c.is_ascii_digit();
        let is_code = (lower[..start].ends_with(is_digit) || lower[at..].starts_with(is_digit))
            && (word.len() <= 2 || word.bytes().all(|byte| byte.is_ascii_hexdigit()));
        let kind = match (is_cut_product, is_code) {
            (true, _) => Kind::Personal,
            (_, true) => Kind::Model,
            _ => words::kind(word),
        };
        words.push(Word { place: start..at, kind });
    }
    words
}

/// The position of an [`EMBEDDED`] product name within a word. A name of up to four letters matches
/// only in its exact case, or at the end of the word after an `s`.
fn embedded(word: &str) -> Option<Range<usize>> {
    EMBEDDED.iter().find_map(|product| {
        let at = word
            .as_bytes()
            .windows(product.len())
            .position(|part| part.eq_ignore_ascii_case(product.as_bytes()))?;
        let place = at..at + product.len();
        let is_product = product.len() > 4
            || &word[place.clone()] == *product
            || (word[..at].ends_with(['s', 'S']) && place.end == word.len());
        is_product.then_some(place)
    })
}
